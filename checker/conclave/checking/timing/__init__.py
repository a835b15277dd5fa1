"""What a check adds for a model with ``@timeout``.

``more_early_timeouts.py`` checks safety under any timing, ``assumptions.py`` says on which timing a verdict rests, and
``starvation.py`` withholds the verdicts that a starved timeout puts in doubt.
"""
