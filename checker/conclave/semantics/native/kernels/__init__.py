"""Compiles kernels, the inner loops of the search, from a subset of Python to machine code.

Start with ``kernel_language.py``, which defines the subset. ``kernel_compiler.py`` translates it to LLVM IR.
"""
