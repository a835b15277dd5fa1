"""Suites: TOML files that list configurations of a model together with their expected results.

Start with ``suite.py`` (the format) and ``check_suites.py``, which takes each configuration through these steps:

1. ``deciding.py`` asks saved runs and engines in turn, and ``empty_proofs.py`` tests their proofs.
   ``result_cache.py`` skips this for unchanged configurations.
2. ``compare.py`` writes an entry for each expectation into a ledger (``ledger.py``), from which alone the outcome is
   read. ``limits.py`` notices a proof that covers less than the recorded one.
3. ``excuses.py`` excuses the differences that a correction of Conclave explains in an older suite.

With ``--record``, ``record.py`` writes the results back. ``comparison_files.py`` compares the costs of two
configurations.

If a correction changes recorded verdicts, add a function for it to ``excuses.py``, with its version, and raise
``RULES_VERSION`` in ``suite.py`` to that version.
"""
