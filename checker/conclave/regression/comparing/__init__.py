"""Comparing two versions of a model (``conclave diff``), and mutation testing (``conclave mutate``).

Start with ``versions.py``, which chooses the method. ``difference.py`` labels both state graphs with what is observable
(``observations.py``), and looks for a run that only one version has (``trace_inclusion.py``). ``by_rules.py`` needs no
graph. ``changed_models.py`` finds the versions in a Git repository. For mutants, start with ``mutation_testing.py``.
"""
