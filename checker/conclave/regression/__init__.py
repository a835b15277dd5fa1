"""Many checks at once, to guard a model against changes and to learn what it survives.

Start with ``suites/``, whose format the other two use.

* ``suites/`` (``conclave check``): files that list configurations with their expected results.
* ``faults/`` (``conclave faults``): a table with a check for each fault, or pair of faults, that a model has.
* ``comparing/`` (``conclave diff`` and ``conclave mutate``): whether two versions of a model have the same runs, and
  whether a suite notices small changes.
"""
