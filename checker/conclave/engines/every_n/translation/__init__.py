"""Translates a model's methods to first-order formulas over a symbolic number of nodes, by symbolic execution.

``signature.py`` defines the types and function symbols, ``translator.py`` executes the core language, and
``transitions.py`` builds a guarded transition for each rule. Start reading at ``transitions.py``.
"""
