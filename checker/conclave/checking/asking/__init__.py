"""How the questions of ``plan.py`` are put to the engines.

Start with ``log.py``, which calls an engine and notes what that took. ``follow_up.py`` derives a further question from
the user's, with its sizes and its share of the time. ``background.py`` lets an idle core answer one ahead of its turn.
``attempt.py`` abandons a search for a cheaper one.
"""
