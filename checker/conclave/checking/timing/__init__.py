"""What a check adds for a model with ``@timeout``.

``more_early_timeouts.py`` checks safety under any timing, ``assumptions.py`` says on which timing a verdict rests, and
``starvation.py`` withholds the verdicts that a starved timeout puts in doubt. ``rivals.py`` lets candidates compete
in the shipped models whose timeouts are guards.

``without_durations.py`` names what a ✓ assumes of timeouts that lack ``after=``, and ``unordered.py`` what a ✗ owes to
them. ``urgency.py`` names the steps with ``prompt=True``.

With durations, ``patience.py`` finds how long a stall has to last, ``stopped_time.py`` withholds a ✓ if a bound stops
time, and ``tied_outages.py`` decides what *leader within* says of ties. ``races.py`` says what timers add to a ✗.
"""
