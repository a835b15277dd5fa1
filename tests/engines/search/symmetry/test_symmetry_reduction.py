"""Nodes are looked at only where a search gets long, and never for longer than it has taken."""

from __future__ import annotations

import pytest

from conclave import Map, Model, Optional, Param, Range, Var, check, rule, when
from conclave.base.deadline import GaveUp
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.engines.search.exploration import explore
from conclave.engines.search.memory import memory_search
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.search import Search, SearchStatus
from conclave.engines.search.symmetry import quotient_search, symmetry_reduction
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.engines.search.symmetry.quotient_search import QuotientSearch
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.request import Request
from tests.engines.search.symmetry.raft_election import RaftElection
from tests.language.snippets import load_class
from tests.random_cases import large


def search_of(model: RaftElection | ChangRoberts, may_reduce: bool = True) -> Search:
    request = Request(model, "model", ("uniqueness",), 256 << 20)
    found = explore(request, list(select_properties(model, ("uniqueness",)).states), may_reduce=may_reduce).search
    assert found.status is SearchStatus.DONE
    return found


def test_a_small_search_is_left_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(SymmetryProver, "is_symmetry")
    assert isinstance(search_of(ChangRoberts(n=5)), MemorySearch)


def test_a_long_search_restarts_on_the_quotient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(symmetry_reduction, "MIN_DETECTION_SECONDS", 100.0)
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 10_000)
    found, whole = search_of(RaftElection(n=4)), search_of(RaftElection(n=4), may_reduce=False)
    assert isinstance(found, QuotientSearch) and isinstance(whole, MemorySearch)
    assert found.representatives < found.states == whole.states
    assert whole.transitions > 10_000, "the first search had begun"


@pytest.mark.parametrize(("factor", "is_retried"), [(1, True), (10**9, False)])
def test_slow_detection_is_retried_only_with_more_time(factor, is_retried, at_once, monkeypatch) -> None:
    asked = []

    def is_symmetry(self: SymmetryProver, to: tuple[int, ...]) -> bool:
        asked.append(to)
        raise GaveUp("out of time")

    monkeypatch.setattr(SymmetryProver, "is_symmetry", is_symmetry)
    monkeypatch.setattr(symmetry_reduction, "RETRY_FACTOR", factor)
    assert isinstance(search_of(ChangRoberts(n=6)), MemorySearch)
    assert (len(asked) > 1) == is_retried


def test_no_proof_starts_that_the_budget_cannot_finish(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(SymmetryProver, "is_symmetry")
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 0)
    monkeypatch.setattr(symmetry_reduction, "PROOF_SECONDS_PER_TERM", 1.0)
    assert isinstance(search_of(RaftElection(n=3)), MemorySearch)


def test_detection_is_paid_from_the_budget(at_once: None) -> None:
    request = Request(RaftElection(n=3), memory=256 << 20)
    assert explore(request, may_reduce=True).is_reduced
    assert request.tactics.history.spent > 0


class Broadcast(Model):
    """One of two values is announced, and each node picks it up: 1 + 2 * 2^n states."""

    n = Param(10)
    Node = Range(n)
    said = Var(Optional(Range(2)))
    got = Map(Node, Optional(Range(2)))

    @rule(v=Range(2))
    def announce(self, v):
        when(self.said is None)
        self.said = v

    @rule(i=Node)
    def pick_up(self, i):
        when(self.said is not None and self.got[i] is None)
        self.got[i] = self.said


class Pairs(Model):
    """Nodes choose partners; those that have one look alike, but are not exchangeable. 764 matchings of 8 nodes."""

    n = Param(8)
    Node = Range(n)
    partner = Map(Node, Optional(Node))

    @rule(i=Node, j=Node)
    def pair(self, i, j):
        when(i != j and self.partner[i] is None and self.partner[j] is None)
        self.partner[i] = j
        self.partner[j] = i


@pytest.fixture
def at_once(monkeypatch):
    monkeypatch.setattr(symmetry_reduction, "MIN_DETECTION_SECONDS", 100.0)
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 0)


@pytest.mark.usefixtures("at_once")
def test_none_and_the_first_value_are_distinguished():
    found = explore(Request(Broadcast(), memory=256 << 20), may_reduce=True).search
    assert (found.states, found.symmetry.fields.tried) == (1 + 2 * 2**10, 0)


@pytest.mark.usefixtures("at_once")
@pytest.mark.parametrize(("free", "kind"), [(10**12, QuotientSearch), (0, MemorySearch)])
def test_symmetry_that_costs_more_than_it_saves_is_given_up(free, kind, monkeypatch):
    monkeypatch.setattr(quotient_search, "FREE_PERMUTATIONS", free)
    monkeypatch.setattr(memory_search, "FIRST_MILESTONE", 1)
    found = explore(Request(Pairs(), memory=256 << 20), may_reduce=True).search
    assert isinstance(found, kind) and found.states == 764


@pytest.mark.middle
@pytest.mark.parametrize("threads", [large(1), 2])
def test_paused_rounds_give_the_same_result(threads, monkeypatch):
    def found():
        run = check("bully", n=3, crashes=1, restarts=1, properties="uniqueness", engine="explorer", threads=threads)
        return run.figures.states, run.figures.transitions, repr(run.verdict("uniqueness").trace)

    whole = found()
    monkeypatch.setattr(memory_search, "_MAX_SLICE", 1e-4)
    assert found() == whole


def test_the_nodes_that_are_due_are_renamed_too(monkeypatch: pytest.MonkeyPatch) -> None:
    source = """
from conclave import *
class Ties(Election):
    stands = Map(Election.Node, bool)
    @timeout(i=Election.Node)
    def stand(self, i):
        when(not self.stands[i])
        self.stands[i] = True
    def is_leader(self, i):
        return self.stands[i]
"""
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    figures = check(load_class(source), engine="explorer", properties="no model error", early_timeouts=0).figures
    assert (figures.states, figures.representatives) == (8, 4)  # sets of candidates, and their sizes
