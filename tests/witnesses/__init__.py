"""Small models whose verdicts depend on one condition of an abstraction. Without it, a run is lost, or a ✓ is false.

Each expected verdict follows from the arithmetic in the model's docstring. The tests use only the public API.
``python -m tests.mutation`` finds conditions that lack a witness.
"""
