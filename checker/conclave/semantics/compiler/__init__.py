"""Compiles a model with bound parameters to a ``TransitionSystem``, by symbolic execution of the core language.

Calls are inlined, loops unrolled, and the two sides of each branch merged. Start with ``system.py`` (the result) and
``expr.py`` (its expressions), then ``compile.py`` (the driver), ``symbolic_values.py``, ``context.py`` and
``evaluator.py``. ``kinds.py`` tells symbolic values apart, and ``typed_values.py`` builds them. Most other modules
implement the operations of one Python type.
"""
