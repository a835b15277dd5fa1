"""The explorer's verdicts from zones (``engines/zones/``). What they leave undecided goes to the ticks.

Start with ``check.py``, which searches and decides the properties of states. ``temporal.py`` decides those of runs,
with the tests of ``horizon.py``, and ``outages.py`` finds the time without a leader.
``ahead.py`` lets a second core help. ``checking/questions.py`` says when zones are used.
"""
