"""Which faults a model has, and what a user should know about those of a check.

Start with ``faults.py``, which finds the faults of a model and the parameters that switch them on.
``untried.py`` names those that a check has left out although the model is meant to survive them; every command that
prints a ✓ or proposes a check asks it. ``clock_reads.py`` tells it which clocks the compiled model reads.
"""
