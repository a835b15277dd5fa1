"""Parameterized verification: proofs that hold for every number of nodes, in the style of Ivy and mypyvy.

``translation/`` turns the rules into first-order formulas over a symbolic n, ``invariants/`` finds inductive
invariants, ``termination/`` checks ranking functions, and ``validation/`` compares the formulas with the compiled
model. Start reading at ``prover.py``.
"""
