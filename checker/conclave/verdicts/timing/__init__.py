"""What a proof assumes of time.

Start with ``without_durations.py``, which names what a ✓ assumes of timeouts that lack ``after=``.
``urgency.py`` names the steps with ``prompt=True``.
``common_start.py`` tells whether a ✓ assumes that all nodes start together.
``stored_readings.py`` lists the instants that a state holds.
"""
