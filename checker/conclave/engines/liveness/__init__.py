"""Decides LTL and CTL properties on the explicit state graph, under fairness, and bounds the costs of runs.

Start with ``decide.py``, which checks one formula on one graph, and ``run_graph.py``, which builds that graph from a
finished search. ``resolve.py`` binds the atoms of a formula to the model.

* ``graph/``: the graph, fairness groups, strongly connected components (SCCs), paths and lassos.
* ``ltl/``: Büchi automata, and the search for a fair loop that violates a formula.
* ``ctl.py``: the fixpoints of CTL.
* ``horizon/``: runs that a bound (``within``) cuts off.
* ``symmetry/``: the same questions on the graph of representatives.
* ``costs/``: exact bounds on the messages and steps until a goal.
"""
