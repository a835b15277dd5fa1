"""Suites: TOML files that list configurations of a model together with their expected results.

Start with ``suite.py`` (the format) and ``check_suites.py``, which takes each configuration through these steps:

1. ``deciding.py`` asks saved runs and engines in turn, and ``empty_proofs.py`` tests their proofs.
   ``missed_violations.py`` widens the limits of a ◐ that should fail. ``result_cache.py`` skips both for unchanged
   configurations.
2. ``compare.py`` writes an entry for each expectation into a ledger (``ledger.py``), from which alone the outcome is
   read. ``weaker_proofs.py`` notices a proof that assumes more than the recorded one.
3. For an older suite, ``earlier_questions.py`` asks what its version asked, and ``excuses.py`` turns what only a later
   version finds into warnings. ``corrected_results.py`` says why a recorded result was wrong.

With ``--record``, ``record.py`` writes the results back, through ``toml_editing.py``. ``comparison_files.py`` compares
the costs of two configurations. ``grid.py`` makes configurations of the ranges on a command line.
``discovery.py`` finds the suites of a project.

If a change alters recorded verdicts, raise ``RULES_VERSION`` in ``suite.py``. Keep the earlier form of a property for
``earlier_questions.py``, give a new reason for *unknown* its ``Stop.since``, or else add a function to ``excuses.py``.
"""
