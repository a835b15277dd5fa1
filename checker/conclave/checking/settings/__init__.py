"""Answers ``conclave settings``: for which durations in a box do the invariants hold? No other check imports this.

Start with ``answer.py``, which goes this way:

1. ``ranges.py`` reads the box. ``question.py`` chooses the properties, and has ``opening.py`` compile the model.
2. ``engines/settings/`` covers the box with proofs and runs. ``replaying.py`` lets the interpreter take each run.
3. ``spot_checks.py`` holds the formula against the ordinary search, and ``scope.py`` names its limits and assumptions.
   ``standstills.py`` cuts off the settings at which time stops.

``result.py`` has the answer and its sentences.

If the model cannot be opened, ``sampling.py`` checks single settings (``sample_checks.py``). ``axes.py`` says which
parameters vary, ``bisection.py`` chooses their values, and ``sampled.py`` has that answer.
"""
