"""Partial-order reduction: finds the steps that a search may take at once, and those that it may put off.

Nothing is declared. Each reduction is proved with BDDs for the model at hand, before the search starts:

* ``conditions.py`` finds *confluent* steps, which commute with all others. The search takes them without storing the
  state before them. Start here.
* ``stubborn_sets.py`` finds *partial* states, from which the search takes only the steps of one process.
* ``dead_variables.py`` finds the variables that may be reset.

Each of these files has its argument, and ``README.md`` says why they are sound together, and with symmetry and the
other reductions. The proofs compare steps (``commutation.py``), which are BDDs (``abstract_steps.py``) over the
variables of ``variables.py``, within the invariant of ``invariant.py``. ``timing.py`` keeps timeouts out of them.

``reduction.py`` is the entry point. It returns the ``Reduction`` of a ``TransitionSystem``, which
``semantics/native/confluent.py`` compiles.

``ignored_messages.py`` is a smaller proof on the same diagrams. The explorer uses it for models with durations.
``orders.py`` makes its conditions independent of saturated gaps.
"""
