"""The constraints on the times of a path."""

import numpy as np
import pytest

from conclave.base.deadline import OutOfTime, under_deadline
from conclave.base.work import Allowance, spending
from conclave.engines.settings.machine_code import settings_kernels
from conclave.engines.settings.paths import TimeConstraints
from conclave.engines.settings.polytope import Face


def test_long_paths_use_up_a_budget_of_work() -> None:
    """Each of 10 000 times on a circle is to precede the next by 1, which no setting allows."""
    times = np.arange(10_000)
    rows = np.column_stack((times, np.roll(times, -1), np.zeros_like(times)))
    constraints = TimeConstraints(len(times), rows, [Face((-1, 0), False)])
    settings_kernels()
    with spending(Allowance(0.1)) as deadline, under_deadline(deadline), pytest.raises(OutOfTime):
        for _ in range(20):
            assert not constraints.allow((1, 1))
