"""Symbolic model checking with binary decision diagrams (BDDs).

The reachable states give an inductive invariant, and a fair-cycle search gives a lexicographic ranking function. Z3
then checks both without BDDs. Start reading at ``prover.py``, then ``encoding.py`` and ``reachable.py``.
"""
