"""Compiles a transition system to machine code with LLVM, over states that are bit-packed into 64-bit words.

Start with ``compiled.py``. ``layout.py`` defines the packing, ``step.py`` emits the successor function, and
``expressions.py`` translates expressions. ``kernels/`` compiles the search routines themselves.
"""
