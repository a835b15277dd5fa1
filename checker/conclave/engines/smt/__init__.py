"""SAT- and SMT-based engines for one configuration: bounded model checking, k-induction and IC3/PDR.

Start with ``symbolic_engines.py``, the entry point, and ``encoding.py``, which translates a transition system to Z3.
The methods are in ``bmc.py``, ``lasso_search.py``, ``k_induction.py`` and ``spacer.py``; ``portfolio.py`` schedules
them. ``certificate.py`` exports proofs as SMT-LIB. All calls into Z3 go through ``solvers.py``.
"""
