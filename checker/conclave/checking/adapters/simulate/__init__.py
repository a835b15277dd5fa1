"""The engine ``simulate``: random runs, which find violations in models of any size but prove nothing.

``simulation.py`` takes the runs in machine code and checks state properties. ``lassos.py`` examines some of them for
counterexamples to LTL formulas.
"""
