"""Says what time contributes to a counterexample.

Start with ``timer_causes.py``, which says what timers add to a ✗. For that, ``sums.py`` writes the time of a step as a
sum of waits, ``lost_contests.py`` compares two such sums, and ``outage_sums.py`` explains a failover.
``lasting_loops.py`` proves that no random durations end a violation.
``clock_rates.py`` and ``clock_readings.py`` say what the clocks of a run show.
"""
