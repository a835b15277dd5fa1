"""Small models whose verdicts depend on one condition of an abstraction. Without it, a run is lost, or a ✓ is false.

Each expected verdict follows from the model's docstring, or from the real Python or server.
``python -m tests.mutation`` finds conditions that lack a witness.
"""
