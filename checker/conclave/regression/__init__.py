"""Many checks at once, to guard a model against changes and to learn what it survives.

Start with ``suites/``, whose format the other two use.

* ``suites/`` (``conclave check``): files that list configurations with their expected results.
* ``faults/`` (``conclave faults``): a table with a check for each fault, or pair of faults, that a model has.
* ``comparing/`` (``conclave diff``, ``upgrade`` and ``mutate``): whether two versions of a model have the same runs,
  whether they can run side by side, and whether a suite notices small changes.
"""
