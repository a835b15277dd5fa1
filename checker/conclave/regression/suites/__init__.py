"""Suites: TOML files that list configurations of a model together with their expected results.

Start with ``suite.py`` (the format) and ``check_suites.py``, which takes each configuration through these steps:

1. ``deciding.py`` asks saved runs and engines in turn, and ``empty_proofs.py`` tests their proofs.
   ``single_check.py`` takes over from an exact search of durations that is too large.
   ``missed_violations.py`` widens the limits of a ◐ that should fail. ``result_cache.py`` skips both for unchanged
   configurations. ``cross_check.py`` holds engines against each other.
2. ``compare.py`` writes an entry for each expectation into a ledger (``ledger.py``), from which alone the outcome is
   read. ``weaker_proofs.py`` notices a proof that assumes more than the recorded one.
   ``earlier_limits.py`` reads the limits that earlier versions stored.

With ``--record``, ``record.py`` writes the results back, through ``toml_editing.py``. ``weakenings.py`` finds what
they no longer guarantee, for which ``reasons.py`` spells the keys of ``because``.
``comparison_files.py`` compares the costs of two configurations. ``grid.py`` makes configurations of the ranges on a
command line, and ``several_models.py`` a grid of each model that it names. ``discovery.py`` finds the suites in a
folder, and ``unrun_code.py`` what no configuration runs.

If a change alters what a suite records, tell the earlier files by ``Configuration.may_predate``.
"""
