"""The user interfaces: the ``conclave`` command, the Python API and the pytest plugin.

Start with ``main.py``, which dispatches to one module per subcommand. Each has ``add_to``, which adds its parser, and
``run``, which returns the exit status; ``run.py`` is typical. The ``show*.py`` modules format results for the terminal.
``api.py`` is the Python interface. Imports are local to functions to keep start-up fast.
"""
