"""Searches a model with durations by *zones*, whose number does not depend on how large the durations are.

A *location* is a state without its times. A zone is a location with bounds on its clocks and on their differences, in
whole ticks. So zones have exactly the runs of the ticks, which remain the reference. Start with ``search.py``.

* The automaton: ``clocks.py`` says which clocks a location has, and ``automaton.py`` when each step may happen.
  ``symmetry.py`` proves which nodes are interchangeable, and ``space.py`` makes machine code of it all.
* The search: ``kernels_search.py`` stores a zone unless another one covers it. ``kernels_locations.py`` finds the
  successors of a location, and ``kernels_matrix.py`` computes with bounds.
* A stall of any length: ``folding.py`` says how links fold, and ``kernels_folding.py`` does it.
* Liveness: ``graph.py`` has a path for each run, but also cycles that no run follows. ``loops.py`` tells them apart.
* Runs: ``schedule.py`` gives times to a path, and ``concrete.py`` has the model's own Python take it. ``audit.py``
  goes the other way, and finds random runs of the Python in the zones.
"""
