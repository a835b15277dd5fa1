"""The state graph and the basic algorithms on it, shared by LTL, CTL and cost analysis.

Start with ``csr.py``, the data structure. States and labels are numbers, and everything about them is a NumPy array.

* Meaning: ``labels.py``, ``fairness.py`` and ``step_names.py`` for transitions, and ``valuation.py`` for atoms.
  ``spent_faults.py`` finds the faults that lie on no cycle, which ``RunGraph.core`` leaves out.
* Runs: ``lasso.py`` has paths and lassos, and ``stuttering.py`` lets a run stay where it may end.
* Algorithms: ``scc.py`` and ``shortest_paths.py``. Their inner loops are *kernels*, Python functions that are compiled
  to machine code: ``kernels_scc.py``, ``kernels_paths.py`` and ``kernels_csr.py``, called through ``kernel_calls.py``.
"""
