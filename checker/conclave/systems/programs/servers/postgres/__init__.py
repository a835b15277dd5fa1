"""PostgreSQL as a party. pglast parses statements and SQLite evaluates expressions; transactions and locks are here.

``server.py`` is the party. Start with ``backend.py``, whose steps are pure functions on the state in ``database.py``.
``tuning.py`` takes a step again until it has all the choices (``choices.py``) and the time (``clock.py``) that it
needs.

A statement arrives through ``wire.py``, and ``syntax.py`` parses it. If it uses rows, ``plans.py`` and
``expressions.py`` translate it, and ``execution.py`` runs it at the level READ COMMITTED, with ``evaluation.py`` for
each expression. ``commands.py`` runs the other statements. A statement fails as in PostgreSQL, or else the check is
refused because the model lacks something (``errors.py``).
"""
