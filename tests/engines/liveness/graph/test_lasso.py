"""Lassos: the independent check refuses what is none, and lassos are short."""

from __future__ import annotations

from dataclasses import replace

import pytest

from conclave.base.errors import UsageError
from conclave.engines.liveness import decide
from conclave.engines.liveness.graph.csr import STUTTER, Graph
from conclave.engines.liveness.graph.lasso import Lasso, fold_lasso
from conclave.engines.liveness.ltl.lasso_check import ObservedRun, Position, check_lasso, check_run, evaluate
from conclave.language.formulas.formula import (
    EF,
    Formula,
    always,
    atom,
    eventually,
    leads_to,
    next_,
    release,
    step,
    until,
    weak_until,
)
from conclave.language.rules import Fairness
from tests.engines.liveness import oracle
from tests.engines.liveness.generate import arrays, fairness_of, formulas, graph_of, graphs
from tests.engines.liveness.oracle import Case
from tests.generation.examples import map_examples
from tests.random_cases import cases

pytestmark = pytest.mark.quick

EXAMPLES = cases(400)
"""Random cases."""


def moment(state: int, atoms: str = "", steps: str = "", enabled: tuple = (), taken: tuple = ()) -> Position:
    return Position(state, frozenset(atoms), frozenset(steps), frozenset(enabled), frozenset(taken))


# p, then q and r in turn, for ever
RUN = ObservedRun((moment(0, "p", "a"), moment(1, "q", "b"), moment(2, "r", "a")), 1, 1)


@pytest.mark.parametrize(
    ("claim", "values"),
    [
        (atom("p"), [True, False, False]),
        (next_("q"), [True, False, True]),
        (eventually("p"), [True, False, False]),
        (always(atom("q") | "r"), [False, True, True]),
        (always(eventually("r")), [True, True, True]),
        (until("p", "q"), [True, True, False]),
        (until(atom("q") | "r", "p"), [True, False, False]),
        (weak_until(atom("q") | "r", "p"), [True, True, True]),
        (release("q", atom("p") | "q"), [True, True, False]),
        (release("p", atom("q") | "r"), [False, True, True]),
        (leads_to("q", "r"), [True, True, True]),
        (leads_to("q", "p"), [False, False, False]),
        (always(step("a") | step("b")), [True, True, True]),
        (eventually(always(step("b"))), [False, False, False]),
    ],
)
def test_formulas_on_a_lasso(claim, values: list[bool]) -> None:
    assert evaluate(RUN, claim) == values


def test_a_counterexample_is_confirmed() -> None:
    assert check_lasso(RUN, always(eventually("p")), ()) == []


def test_a_satisfying_run_is_no_counterexample() -> None:
    assert check_lasso(RUN, eventually("q"), ()) == ["the run satisfies eventually(q)"]


def test_a_loop_must_close() -> None:
    assert check_lasso(replace(RUN, final_state=2), eventually("x"), ()) == ["the loop does not close"]
    assert check_lasso(replace(RUN, loop_start=3), eventually("x"), ()) == ["the loop has no steps"]


def test_a_loop_must_be_fair() -> None:
    always_enabled = ObservedRun((moment(0, enabled=(0,)), moment(1, enabled=(0,))), 0, 0)
    at_times = ObservedRun((moment(0, enabled=(0,)), moment(1)), 0, 0)
    taken = ObservedRun((moment(0, enabled=(0,), taken=(0,)), moment(1)), 0, 0)
    before = ObservedRun((moment(0, enabled=(0,), taken=(0,)), moment(1, enabled=(0,))), 1, 1)
    unfair = "the loop is unfair: group 0 ({}) is enabled but never taken"
    for run, weak, strong in [
        (always_enabled, False, False),
        (at_times, True, False),
        (taken, True, True),
        (before, False, False),
    ]:
        assert check_lasso(run, eventually("x"), (Fairness.WEAK,)) == ([] if weak else [unfair.format("weak")])
        assert check_lasso(run, eventually("x"), (Fairness.STRONG,)) == ([] if strong else [unfair.format("strong")])


def test_ctl_has_no_lassos() -> None:
    with pytest.raises(UsageError, match="not a formula of linear time"):
        evaluate(RUN, EF("p"))


def test_a_lasso_must_be_a_run() -> None:
    graph = Graph.from_arrays([0, 1, 2, 2], [1, 2], [7, 8], [0])
    assert check_run(graph, Lasso(0, ((7, 1), (8, 2)), ((STUTTER, 2),))) == []
    assert check_run(graph, Lasso(1, ((8, 2),), ((STUTTER, 2),))) == ["state 1 is not initial"]
    assert check_run(graph, Lasso(0, ((8, 1), (8, 2)), ((STUTTER, 2),))) == ["no step 8 leads from state 0 to state 1"]
    assert check_run(graph, Lasso(0, (), ((STUTTER, 0),))) == ["no step -1 leads from state 0 to state 0"]
    assert check_run(graph, Lasso(0, ((7, 1),), ((8, 2),))) == ["the loop does not close"]


def test_folding_gives_the_shortest_equivalent_lasso() -> None:
    once = ((1, 5), (2, 6))
    assert fold_lasso(Lasso(6, (), once * 3)) == Lasso(6, (), once)
    assert fold_lasso(Lasso(6, once * 2, once)) == Lasso(6, (), once)
    # the last step of the prefix is that of the loop, but it comes from elsewhere
    assert fold_lasso(Lasso(0, ((2, 6),), once)) == Lasso(0, ((2, 6),), once)
    assert fold_lasso(Lasso(0, ((3, 5), (2, 6)), once)) == Lasso(0, ((3, 5),), ((2, 6), (1, 5)))


def shortest(case: oracle.Case, claim, most: int) -> int | None:
    """The length of a shortest counterexample of at most ``most`` steps, by trying all."""
    for length in range(1, most + 1):
        waiting: list[tuple[int, tuple]] = [(state, ()) for state in case.initial]
        while waiting:
            initial, steps = waiting.pop()
            state = steps[-1][1] if steps else initial
            if len(steps) < length:
                waiting += [(initial, (*steps, move)) for move in case.moves(state)]
                continue
            states = [initial, *(target for _, target in steps)]
            for start in range(length):
                if states[start] == state:
                    lasso = Lasso(initial, steps[:start], steps[start:])
                    if oracle.is_fair_run(case, lasso) and not oracle.satisfies(case, lasso, claim):
                        return length
    return None


def excess(case: Case, claim: Formula) -> int | None:
    """By how many steps a counterexample is longer than a shortest one; None if the formula holds."""
    result = decide.check(graph_of(case), claim, arrays(case.atoms), arrays(case.steps), fairness_of(case))
    if result.lasso is None:
        return None
    length = len(result.lasso.labels)
    return length - (shortest(case, claim, min(length - 1, 5)) or length)


def test_lassos_are_nearly_as_short_as_can_be() -> None:
    excesses = map_examples(excess, graphs(), formulas(1, 2), seeds=range(EXAMPLES))
    found = [more for more in excesses if more is not None]
    assert len(found) > EXAMPLES / 4
    assert sum(found) / len(found) < 0.1
