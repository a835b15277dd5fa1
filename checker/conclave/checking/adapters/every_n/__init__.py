"""The engine ``every-n``: verdicts from the proofs for every number of nodes that ``engines/every_n/`` finds.

Start with ``proving.py``. ``invariants.py`` proves invariants, and ``termination.py`` properties of the ends of runs.
``small_instances.py`` tests each proof, and refutes what has none, by searches with few nodes. ``failed_proofs.py``
explains why a proof fails, ``lemma_file.py`` writes guessed lemmas to a file, and ``timeouts.py`` adapts models with
``@timeout``. ``model_errors.py`` looks for the errors that a proof leaves out.
"""
