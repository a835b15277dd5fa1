"""Finite sizes for the queues, links and numbers that a model leaves open.

Sizes never change an answer: a step that needs more room ends in an ``Overflow``, and the engine is asked again about
a larger model. Start with ``sizing.py``, which does that; ``sampling.py`` saves it some rounds by short runs. If no
size suffices or a search does not end, ``growth_text.py`` explains what grows, and ``own_limits.py`` tests whether
the model limits that by itself.
"""
