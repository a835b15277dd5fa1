"""Random runs find mistakes by themselves, also those that are not there the next time."""

from __future__ import annotations

from conclave.models.bully import Bully
from conclave.systems.conformance.conform import check_random_runs
from conclave.systems.conformance.setup import ConformanceSetup
from tests.systems.conformance.bully_system import LosesCount, System, with_nodes


def test_a_run_ends_at_the_message_that_a_node_ignores() -> None:
    difference = check_random_runs(ConformanceSetup(Bully(n=3, crashes=1), with_nodes(LosesCount)), 100, "bully")
    last = difference.path[-1]
    heard = 0
    for step in difference.path:
        if step.arguments[0] == last.arguments[0]:
            heard = 0 if step.rule == "restart" else heard + (step.rule == "on_message")
    assert (last.rule, heard) == ("on_message", 3)


def test_a_flaky_difference_is_reported_at_its_step() -> None:
    skipped = []

    class Moody(System):
        timeouts_so_far = 0

        def step(self, rule: str, i: int) -> None:
            Moody.timeouts_so_far += 1
            if Moody.timeouts_so_far == 20:
                skipped.append((rule, i))
            else:
                super().step(rule, i)

    last = check_random_runs(ConformanceSetup(Bully(n=3, crashes=1), Moody), 100, "bully").path[-1]
    assert [(last.rule, last.arguments[0].value)] == skipped


def test_a_conforming_system_passes() -> None:
    pair = ConformanceSetup(Bully(n=3, crashes=1), System)
    assert check_random_runs(pair, 20, "bully") is None
    assert pair.steps > 100
