"""Looks beyond the horizon, to refute or prove a property that holds up to it.

The *horizon* is the states in which a bound (``within``) cuts off a step. A bug may lie just behind it, or in a loop
in which terms grow forever, so such verdicts are tested on two copies of the model:

- The *unbounded copy* saturates the numbers that only grow, and lacks their bounds.
  ``questions/lifted/unbounded_copy.py`` makes it, and ``unbounded_search.py`` searches it.
- The *lifted model* ignores its bounds (``questions/lifted/``), and has too many states to search. ``refuting/walks/``
  takes the walks in it that ``questions/lifted/walks.py`` describes.

``widening.py`` makes a third kind of copy, with a more distant horizon, for ``scopes/wider_limits.py``.

Start with ``revision.py``, the entry point.
"""
