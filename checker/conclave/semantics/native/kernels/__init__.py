"""Compiles kernels, the inner loops of the search, from a subset of Python to machine code.

Start with ``kernel_language.py``, which defines the subset; ``kernel_machine.py`` adds intrinsics, and ``fields.py``
structs. ``kernel_compiler.py`` translates kernels to LLVM IR. ``load_kernels.py`` compiles that for the host
(``processor.py``) and caches it, and ``optimizer.py`` optimizes it in the background.

The kernels themselves belong to the engines, most to ``engines/search/memory/``. ``structs.py`` declares the memory
that those of the search share with Python.
"""
