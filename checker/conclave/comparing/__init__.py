"""Comparing two versions of a model (``conclave diff``), and mutation testing (``conclave mutate``).

Start with ``difference.py``. It labels both state graphs with what is observable (``observations.py``), and looks for a
run that only one version has (``trace_inclusion.py``). ``changed_models.py`` finds the versions in
a Git repository. For mutants, start with ``mutation_testing.py``.
"""
