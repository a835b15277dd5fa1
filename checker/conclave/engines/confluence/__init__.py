"""Partial-order reduction: finds the steps that a search may take at once, and those that it may put off.

Start with ``conditions.py`` and ``stubborn_sets.py``, which have the arguments. They compare steps
(``commutation.py``), which are BDDs (``abstract_steps.py``) over the variables of ``variables.py``, within the
invariant of ``invariant.py``. ``timing.py`` keeps timeouts out of the proof, and ``dead_variables.py`` finds what may
be reset. ``semantics/native/eager.py`` compiles the result.
"""
