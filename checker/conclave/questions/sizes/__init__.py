"""Finite sizes for the queues, links and numbers that a model leaves open.

Sizes never change an answer: a step that needs more room ends in an ``Overflow``, and the engine is asked again about
a larger model. Start with ``checking/sizing.py``, which does that; ``refuting/growth/`` saves it some rounds by short
runs. ``unrolling.py`` chooses how far each ``while`` loop is unrolled.
A long search of zones learns of an overflow early, from ``checking/adapters/explorer/zones/overflows.py``.

An ``int`` that grows forever gets saturated gaps: ``growing_numbers.py`` finds those that qualify, and
``saturation.py`` searches with them. Any other gets a bound, as does one that ends too late (``affordable.py``).
Numbers that cannot be as wide as the others, such as an exponent, get their own sizes from ``growing_numbers.py``.
An attempt begins with the sizes of the other searches (``inherited_sizes.py``).
"""
