"""Turning the raw results of searches and provers into verdicts, with counterexamples that the interpreter has
replayed.

Start with ``states.py`` (state properties), then read ``graph_analysis.py`` and ``temporal.py`` (temporal
properties). ``bdd.py``, ``termination.py`` and ``actors.py`` serve other engines. ``simplification.py`` prepares
traces for display.
"""
