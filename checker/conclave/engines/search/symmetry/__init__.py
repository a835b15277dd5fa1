"""Symmetry reduction: explores one representative of each orbit under permutations of the nodes.

Symmetries are not declared, but guessed and proved for the model at hand. Start with ``symmetry_reduction.py``, which
does that once a search grows long, and then restarts the search.

* The guess: ``group.py`` tries permutations, and ``renaming.py`` applies one to a state.
* The proof: ``proof.py`` has the argument. It pairs the steps (``step_matching.py``) and compares them in a normal form
  (``normal_terms.py``). ``resets.py`` adds the resets of dead variables.
* The search: ``native_symmetry.py`` and ``kernels_symmetry.py`` map each state to its representative.
  ``quotient_search.py`` reports counts and paths in terms of the unreduced model.
"""
