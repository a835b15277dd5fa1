"""The public import paths for actors, in ``blocking.py``, ``runtime.py`` and ``serve.py``.

The code is in ``systems/actors/``.
"""
