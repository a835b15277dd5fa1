"""What a check adds for a model with ``@timeout``.

``more_early_timeouts.py`` checks safety under any timing, ``assumptions.py`` says on which timing a verdict rests, and
``starvation.py`` withholds the verdicts that a starved timeout puts in doubt. ``rivals.py`` lets candidates compete
in the shipped models whose timeouts are guards.

``without_durations.py`` names what a ✓ assumes of timeouts that lack ``after=``, and ``unordered.py`` what a ✗ owes to
them. ``urgency.py`` names the steps with ``prompt=True``, and ``link_guards.py`` the bounds that stop time.
``races.py`` says what timers with durations contribute to a ✗.
"""
