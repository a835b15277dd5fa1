"""Any number of properties: each is answered for itself, in memory and from disk."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from conclave import Model, Range, Var, fault, invariant, rule, when
from conclave.checking.run_engine import run_engine
from conclave.engines.search.exploration import explore
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.persistence import Persistence
from conclave.engines.search.search import SearchStatus
from conclave.language.properties import Property, Scope
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.search.memory.machines import table_machine

MANY = 200


class Chain(Model):
    """Counts up, and may give up on the way; where it has given up there is a fault in every second state."""

    at = Var(Range(MANY))
    given_up = Var(Range(3))

    @rule
    def go_on(self) -> None:
        when(self.given_up == 0 and self.at < MANY - 1)
        self.at += 1

    @rule
    def give_up(self) -> None:
        when(self.given_up == 0)
        self.given_up = 1

    @fault
    def fail(self) -> None:
        when(self.given_up == 1 and self.at % 2 == 0)
        self.given_up = 2


def is_not_at(k: int) -> Callable[[Chain], bool]:
    return lambda m: m.at != k


def expected(k: int, scope: Scope) -> int:
    """Steps to the first state at ``k`` in which a property of a scope is asked."""
    return k + {Scope.ALWAYS: 0, Scope.QUIESCENT: 1, Scope.STUCK: 1 + (k % 2 == 0)}[scope]


@pytest.mark.parametrize("from_disk", [False, True])
def test_each_property_is_checked(tmp_path: Path, from_disk: bool) -> None:
    scopes = [list(Scope)[k // 7 % 3] for k in range(MANY)]
    asked = [Property(f"not at {k}", scope, is_not_at(k + 1000 * (k % 5 == 0))) for k, scope in enumerate(scopes)]
    keep = Persistence(disk=tmp_path) if from_disk else None
    exploration = explore(Request(Chain(), memory=1 if from_disk else 1 << 28), asked, persistence=keep)
    search = exploration.search
    assert isinstance(search, MemorySearch) is not from_disk
    for k, number in enumerate(search.first_violation):
        is_violated = k < MANY and k % 5 != 0
        assert (number >= 0) == is_violated
        if is_violated:
            assert search.level(number) == expected(k, scopes[k])
            assert exploration.state(number)[0] == k
    if exploration.persistent is not None:
        exploration.persistent.close(is_done=True)


@pytest.mark.middle
def test_the_reported_counterexample_violates_the_property() -> None:
    body = {f"p{k}": invariant(is_not_at(k)) for k in range(100)}
    run = run_engine(Request(type("Many", (Chain,), body)(), "many", [], 1 << 28))
    for k in range(100):
        verdict = run.verdict(f"p{k}")
        assert verdict.outcome is Outcome.VIOLATED and verdict.trace is not None and len(verdict.trace) == k


@pytest.mark.parametrize("last", [5, 20])
def test_a_search_ends_when_all_is_decided(last: int) -> None:
    """The properties of the first state are violated at once, one of the second part only at the last one."""
    steps: list[list[tuple[int, int]] | None] = [[(0, k + 1)] for k in range(30)]
    machine = table_machine([*steps, []], [1, *(3 if k == last else 1 for k in range(1, 31))], [0], [0, 1], [False])
    search = MemorySearch(SearchProblem(*machine.arguments(), 1 | 2 << 62, 0, 0), 1 << 28, decided_after=0)
    while search.advance(1) is SearchStatus.RUNNING:
        pass
    assert search.status is SearchStatus.DECIDED
    assert last <= search.states <= last + 3
    assert (search.first_violation[0], search.first_violation[63]) == (0, last)
