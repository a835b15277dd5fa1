"""Automata-theoretic LTL model checking under weak and strong fairness.

A formula is violated if the product of the state graph and the automaton of its negation has a fair, accepting strongly
connected component (SCC).

* ``emptiness.py`` builds the product (``kernels_product.py``) and finds these SCCs. Start here.
* ``buchi.py`` builds the automaton. ``shapes.py`` avoids it for common formulas, and ``streett.py`` keeps fairness
  premises out of it. ``audit.py`` compares the result of each with the formula.
* ``short_lassos.py`` and ``fair_loops.py`` extract a counterexample, and ``lasso_check.py`` validates it independently.
"""
