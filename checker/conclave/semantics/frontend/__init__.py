"""Lowers the Python methods of a model to a small core language, for the compiler and the proofs for every n.

The core language makes truth tests and evaluation order explicit, so the meaning of Python's syntax is decided once,
here. Start with ``core.py`` (the nodes), then ``lowering.py`` (syntax) and ``library.py`` (built-in functions).
"""
