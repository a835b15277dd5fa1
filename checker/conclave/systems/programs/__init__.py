"""Unmodified programs as actors: a virtual machine below a private copy of the standard library.

Start with ``program.py``, the user's interface, and ``process.py``, which turns events into steps of a ``Machine``.
``modules.py`` imports the code, ``library.py`` says what it stands on, and ``fingerprint.py`` identifies its states.
"""
