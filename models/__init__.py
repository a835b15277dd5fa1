"""The shipped models of election algorithms, one per file.

Each module's docstring gives the source, the assumptions and the properties. Start with ``plain/``, which has the five
classic algorithms without options. ``mistakes/`` has variants with the bugs of real systems.
"""
