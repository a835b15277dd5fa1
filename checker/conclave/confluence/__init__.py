"""Partial-order reduction by confluence: finds the steps that a search may take at once, without storing a state.

Start with ``conditions.py``, which has the argument. It works on the steps of ``abstract_steps.py``, which are BDDs
over the variables of ``variables.py``, and within the invariant of ``invariant.py``. ``native/eager.py``
takes the steps.
"""
