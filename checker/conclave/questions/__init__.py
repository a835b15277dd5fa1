"""Puts one question to an engine. ``checking/`` says which are asked, and passes an ``Ask`` that knows the engines.

Start with ``search.py``, which searches or samples a variant in time. ``follow_up.py`` derives its request from the
user's, ``ahead.py`` lets an idle core answer early, and ``unknown.py`` gives a reason and a remedy if it has no answer.

* ``time_method.py`` says how time is searched, and ``tie_tick.py`` makes a tick fine enough for ties.
* The variants of a model: ``sizes/`` makes its queues and numbers finite, and ``lifted/`` removes its bounds.
  ``search_sequence.py`` asks a list of such stand-ins what is still open.
* ``ledger.py`` receives each violation as soon as it is replayed, and keeps it however the check ends.
* ``extras.py`` adds hints and advice to a result, which they can never cost.
"""
