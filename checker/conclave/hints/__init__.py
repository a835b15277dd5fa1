"""Finds what an author should know about a model, without a search of its own. No proof trusts this layer.

A check puts these words into its notes and reasons, through the doors that ``tests/trusted_core.py`` lists.
Whatever needs further checks, such as what to do about a ✗, is in ``explaining/``.

Start with ``lints.py``, which flags suspicious rules, invariants and declarations.

* ``idle_parameters.py`` finds parameters without effect, and ``replaced_faults.py`` faults without effect.
* ``recovery.py`` says what a ✓ means, and ``ranges.py`` how to make room for a number that has left its ``Range``.
* If no size suffices for a collection, or a search does not end, ``growth_text.py`` explains why.
* ``faults/`` finds the faults of a model, and names those that a check has left out.
* ``easier_answers.py`` words what the attempts of a check have found in easier scopes.
* ``recording/`` records what the author's code does in a step, for a hint and for ``explaining/why/``.
"""
