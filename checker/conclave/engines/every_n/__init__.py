"""Parameterized verification: proofs that hold for every number of nodes, in the style of Ivy and mypyvy.

Since n has no value, there is no ``TransitionSystem``, and this engine reads the core language itself. A proof has
these stages, and a test keeps each from importing a later one:

1. ``translation/`` turns the rules into first-order formulas over a symbolic n.
2. ``invariants/`` proves that every step preserves a set of lemmas.
3. ``validation/`` compares the formulas with the model for some values of n. No proof is reported without it.
4. ``guessing/`` guesses lemmas, for invariants and for termination, if the stated ones do not suffice.
5. ``termination/`` proves that all runs end, by measures that every step decreases.

Start with ``prover.py``, which combines the stages for invariants. ``theory.py`` pairs a translation with the model's
lemmas, ``coverage.py`` says which runs a proof covers, and ``certificate.py`` writes and checks it as SMT-LIB, with the
question of ``consistency.py``. If a proof fails, ``diagnosis/`` finds a counterexample to induction to show.
"""
