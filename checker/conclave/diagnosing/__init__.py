"""Finds what an author should know about a model, without a search of its own. No proof trusts this layer.

A check puts these words into its notes and reasons, through the doors that ``tests/trusted_core.py`` lists.
Whatever needs further checks, such as advice, is in ``explaining/``.

Start with ``hints/``, which flags what is legal but suspicious.

* ``faults/`` finds the faults of a model, and names those that a check has left out.
* ``easier_answers.py`` words what the attempts of a check have found in easier scopes.
* ``recording/`` records what the author's code does in a step, for a hint and for ``explaining/why/``.
"""
