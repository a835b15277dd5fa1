"""Proofs for one configuration from the model's lemmas, and from the fact that all runs end.

``claims.py`` has the argument, and says what must be shown. ``invariant.py`` and ``ranking.py`` show it with a SAT
solver, ``prover.py`` puts them together, and ``certificate.py`` states it again for Z3 and cvc5.
"""
