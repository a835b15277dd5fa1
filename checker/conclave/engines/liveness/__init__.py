"""Decides LTL and CTL properties on the explicit state graph, under fairness, and bounds the costs of runs.

Start with ``decide.py``, which checks one formula on one graph, and ``run_graph.py``, which builds that graph from an
exploration. ``graph/`` has the data structures and basic algorithms, ``ltl/`` and ``ctl.py`` the two logics,
``horizon/`` the treatment of bounded models, ``symmetry/`` liveness under symmetry reduction, and ``costs/`` the bounds
on messages and steps.
"""
