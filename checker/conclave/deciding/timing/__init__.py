"""What the questions of a check need to know about time.

Start with ``assumptions.py``, which says on which timing a verdict rests. ``without_durations.py`` names what a ✓
assumes of timeouts that lack ``after=``, and ``urgency.py`` the steps with ``prompt=True``.
``common_start.py`` tells whether a ✓ assumes that all nodes start together.
``stored_readings.py`` lists the instants that a state holds.
"""
