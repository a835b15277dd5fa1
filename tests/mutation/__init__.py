"""Mutation testing of the code that proofs trust: ``python -m tests.mutation --help``.

``mutants.py`` draws conditions from the files that ``tests/trusted_core.py`` lists, and ``checkout.py`` freezes a copy.
``recording.py`` runs its tests once, with a ``probe.py`` around each drawn condition.
``trials.py`` then runs, for each mutant, only a few of the tests that it may affect.
"""
