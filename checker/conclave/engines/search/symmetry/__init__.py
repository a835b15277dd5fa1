"""Symmetry reduction: explores one representative of each orbit under permutations of the nodes.

Symmetries are not declared, but guessed (``group.py``) and proved (``proof.py``) for the model at hand. Start with
``symmetry_reduction.py``. ``kernels_symmetry.py`` canonicalizes states, and ``quotient_search.py`` reports counts and
paths in terms of the unreduced model.
"""
