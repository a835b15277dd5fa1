"""Lowers the Python methods of a model to a small core language, which ``compiler/`` and ``every_n/`` read.

The core language makes truth tests and evaluation order explicit, so the meaning of Python's syntax is decided once,
here. Start with ``core.py`` (the nodes), then ``lowering.py`` (syntax) and ``library.py`` (built-in functions).
"""
