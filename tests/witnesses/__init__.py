"""Small models whose verdicts depend on one condition of an abstraction. Without it, a run is lost, or a ✓ is false.

Each expected verdict follows from the arithmetic in the model's docstring. The tests use only the public API.
Only the first case of a test is a default test, so each witness has a function of its own.
``python -m tests.mutation`` finds conditions that lack a witness.
"""
