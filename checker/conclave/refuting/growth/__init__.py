"""Runs that outgrow a size. ``checking/sizing.py`` takes its guesses from them.

A wrong guess costs time or gives *unknown*: the search itself notices an overflow, and a ◐ names a chosen bound.

Start with ``sampling.py``, whose short runs save some rounds of sizing. ``pumping.py`` finds a loop that enlarges a
queue or a number, and ``timed_growth.py`` the numbers that grow without a short loop, since timers are out of phase.
``climbing.py`` drives the numbers up before the first search, so that a term gets its gaps at once.
"""
