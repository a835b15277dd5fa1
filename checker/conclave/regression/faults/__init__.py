"""Which faults a model survives: the table of ``conclave faults``, with a row for each fault or pair of faults.

Start with ``schedule.py``, which shares the cores and the time among the rows.
Without a time limit, ``quotas.py`` divides a budget of work among them.

1. ``hints/faults/faults.py`` finds the faults of a model, and ``plan.py`` makes a trial for each row.
2. ``job.py`` checks one row in a process of its own. ``trial.py`` takes its reports, and decides when the row is final.
3. ``table.py`` builds the result, whose classes are in ``rows.py``. ``suite_text.py`` writes it as a suite.
"""
