"""Liveness in bounded models. The horizon is the set of states in which a bound cuts off a step.

Start with ``sink.py``, which redirects those steps to a sink state, and ``formulas.py``, which weakens formulas so
that the sink cannot refute them. ``no_progress.py`` looks for livelocks that the bounds would otherwise hide.
"""
