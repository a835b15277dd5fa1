"""Which faults a model survives: the table of ``conclave faults``.

``faults.py`` finds the faults of a model, and ``rows.py`` has the result. ``job.py`` checks one row in a process of its
own, and ``schedule.py`` shares the cores and the time among such jobs. ``suite_text.py`` writes the table as a suite.
"""
