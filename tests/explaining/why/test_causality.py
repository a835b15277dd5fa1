"""What each step of a run needed, found by undoing what was changed before."""

from __future__ import annotations

from conclave.explaining.why.causality import CausalGraph
from tests.command.reports.examples import Hasty, Served, run


def needs(causes: CausalGraph) -> set[tuple[int, int]]:
    return {(need.dependent, need.source) for need in causes.dependencies}


def test_step_depends_only_on_the_steps_that_enabled_it() -> None:
    causes = CausalGraph(run(Hasty(n=3), "ask(i=0)", "ask(i=1)", "win(i=0)", "on_message(i=1, sender=0", "win(i=1)"))
    assert needs(causes) == {(3, 1), (4, 1), (5, 2)}
    assert causes.backward_slice([5]) == {5, 2}
    assert causes.backward_slice([4, 3]) == {1, 3, 4}


def test_send_to_a_crashed_node_depends_on_the_crash() -> None:
    causes = CausalGraph(run(Hasty(n=2, crashes=1), "crash(i=1)", "ask(i=0)", "win(i=0)"))
    assert needs(causes) == {(2, 1), (3, 1), (3, 2)}


def test_critical_writes() -> None:
    model = Hasty(n=3)
    trace = run(model, "ask(i=2)", "ask(i=0)", "win(i=0)", "ask(i=1)", "win(i=1)")

    def is_bad(state: object) -> bool:
        return sum(bool(trace.view(state, "is_leader", i)) for i in range(3)) > 1  # type: ignore[arg-type]

    causes = CausalGraph(trace)
    assert list(causes.critical_writes(is_bad)) == [3, 5]
    assert causes.backward_slice(causes.critical_writes(is_bad)) == {2, 3, 4, 5}


def test_parties_that_are_no_nodes() -> None:
    causes = CausalGraph(run(Served(n=2), "ask(i=0)", "answer(server=server, sender=0", "on_answer(i=0"))
    assert needs(causes) >= {(2, 1), (3, 2)}
