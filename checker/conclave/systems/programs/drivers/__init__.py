"""The drivers of PostgreSQL that are compiled: psycopg 3 gets libpq in Python, and the others cannot connect.

Compiled code would use the real network. Start with ``hooks.py``, by which the loader puts ``libpq.py`` in its place;
``conninfo.py`` parses connection strings for that. ``waiting.py`` and ``greenlets.py`` are executed within modules of
psycopg and SQLAlchemy, and replace how these wait.
"""
