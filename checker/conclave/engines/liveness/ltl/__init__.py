"""Automata-theoretic LTL model checking under weak and strong fairness.

``buchi.py`` translates the negated formula, and ``emptiness.py`` combines it with the state graph and
finds the fair SCCs; start there. ``shapes.py`` and ``streett.py`` avoid the automaton for common formulas.
``short_lassos.py`` extracts a counterexample, and ``lasso_check.py`` validates it independently.
"""
