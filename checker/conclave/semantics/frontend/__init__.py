"""Lowers the Python methods of a model to a small core language, for the compiler and the proofs for every n.

The core language makes truth tests and evaluation order explicit, so the meaning of Python's syntax is decided once,
here. Start with ``core.py`` (the nodes), then ``lowering.py`` (syntax) and ``library.py`` (built-in functions).
``grammar.py`` lists the syntax that is understood, and ``classes.py`` has Python's rules for patterns.
``source.py`` finds the syntax tree of a function, and ``binding.py`` matches arguments to parameters. ``names.py``,
``class_body.py``, ``constant_tests.py`` and ``drawn_values.py`` find mistakes without executing anything.

To add a construct of Python:

1. Lower it: syntax in ``grammar.py`` and ``lowering.py``, a built-in function in ``library.py``. If existing nodes can
   express it, as they do chained comparisons, no back end changes. The interpreter runs the Python itself.
2. Otherwise add a node to ``core.py``, and give it a meaning in ``compiler/evaluate.py`` or ``compiler/execute.py``.
   Translate or refuse it in ``engines/every_n/translation/``.
3. Add a case to ``tests/semantics/frontend/test_idioms.py``, which compares it with CPython. Add it to the random
   programs of ``tests/generation/node_programs.py``: ``tests/test_one_reading.py`` requires that all back ends take
   the same step.
"""
