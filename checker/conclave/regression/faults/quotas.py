"""Divides a budget of work among the jobs of a table, by weighted max-min fairness.

Each job may work up to its *quota*. What a job leaves when it ends raises the quotas of the others. So whether a job
gets to its end depends on the work that all need, and not on the order of their turns or the number of cores.
"""

from collections.abc import Collection
from math import inf

from conclave.regression.faults.trial import Job


def quotas(budget: float, ready: Collection[Job], others: Collection[Job]) -> dict[Job, float]:
    """Return the quota of each job that is ``ready``. The work of the ``others`` is gone."""
    sharing = sorted((job for job in ready if job.share < inf), key=lambda job: job.spent / job.share)
    left = budget - sum(job.spent for job in others)
    level = 0.0
    while sharing:
        level = left / sum(job.share for job in sharing)
        if sharing[-1].spent <= level * sharing[-1].share:
            break
        left -= sharing.pop().spent  # it has had more than its quota
    return {job: level * job.share if job.share < inf else inf for job in ready}
