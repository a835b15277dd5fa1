"""Which faults a model survives: the table of ``conclave faults``, with a row for each fault or pair of faults.

``faults.py`` finds the faults of a model, and ``rows.py`` has the result. Start with ``schedule.py``, which shares
the cores and the time among the rows. ``job.py`` checks one row in a process of its own, and ``trial.py`` decides
when a row is final. ``suite_text.py`` writes the table as a suite.
"""
