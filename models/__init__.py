"""The shipped models of election algorithms, one per file.

Each module's docstring gives the source, the assumptions and the properties. Start with ``chang_roberts.py``, or with
``bully.py`` for crashes and timeouts. ``mistakes/`` has variants with the bugs of real systems.
"""
