"""The engine ``bdd``: verdicts from the proofs with decision diagrams that ``engines/bdd/`` finds.

``engine.py`` declares the engine, and ``verdicts.py`` does the work: it runs the prover, has Z3 confirm each proof,
and writes certificates, which ``certificates.py`` checks. ``vacuity.py`` finds the properties that hold vacuously.
"""
