"""The state graph and the basic algorithms on it, shared by LTL, CTL and cost analysis.

Start with ``csr.py``, the data structure. ``labels.py`` and ``fairness.py`` give transitions their meaning, and
``valuation.py`` the atoms theirs. ``scc.py`` and ``shortest_paths.py`` wrap the compiled kernels.
"""
