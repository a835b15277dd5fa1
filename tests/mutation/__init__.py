"""Mutation testing of the code that proofs trust: ``python -m tests.mutation --help``.

``areas.py`` names that code and its tests, and ``mutants.py`` draws conditions from it.
``checkout.py`` runs the tests in a temporary copy: once with a ``probe.py`` around each condition, and then per mutant.
"""
