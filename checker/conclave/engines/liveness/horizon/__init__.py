"""Liveness in bounded models. The *horizon* is the set of states in which a bound (``within``) cuts off a step.

A run that ends there has not really ended, and must not count as a counterexample. Start with ``sink.py``, which
redirects those steps to a sink state, and ``formulas.py``, which weakens formulas so that the sink cannot refute them.
That could hide a livelock in which a number keeps growing, so ``no_progress.py`` looks for states that can no longer
reach the goals of a formula (``obligations.py``), and ``doomed.py`` for those whose fair runs are all cut off.
"""
