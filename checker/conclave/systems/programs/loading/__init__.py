"""Imports the code of programs onto the virtual machine, apart from the checker's own modules.

Start with ``modules.py``, which decides whether processes share a module or each executes it. ``importer.py`` is the
private ``importlib`` that it uses, and ``code.py`` compiles the files, rewritten so that their state can be read.

* The standard library: ``library.py`` says which modules are virtual, shared or adjusted; ``stand_ins.py`` makes them.
  Of a shared module, a program gets only the names that ``members.py`` finds in its list.
* ``lazy.py`` gives ``lazy import`` its meaning on these modules.
* Shared imports: ``at_import.py``, ``footprints.py`` and ``ambient.py`` notice a library that each process has to
  import for itself.
* Compiled packages: ``compiled.py`` withholds or admits them, and ``kernel.py`` keeps them from real input and output.
* Adjustments of libraries: ``packages.py``, ``kazoo.py``, ``pydantic.py`` and ``logs.py``. ``versions.py`` lists the
  versions for which they are written, and each needs an entry in ``programs/departures.py``.
"""
