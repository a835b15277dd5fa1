"""No verdict is due to runs that a horizon, a starved timeout or a failing assertion removes."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from conclave import check
from conclave.loading.find_model import find_model
from conclave.semantics.results.verdict import Outcome, Run, Verdict

pytestmark = pytest.mark.filterwarnings("ignore::conclave.base.errors.ConclaveWarning")


def checked(folder: Path, body: str, name: str, **arguments: Any) -> Run:
    path = folder / f"drawn_{len(list(folder.iterdir()))}.py"
    path.write_text(f"from conclave import *\n\nLAST = 2\n\nclass Drawn(Election):{body}")
    return check(find_model(str(path)), properties=name, **arguments)


def first_by_default(cases: Iterable[tuple[Any, ...]]) -> list[Any]:
    return [pytest.param(*case, marks=[pytest.mark.middle] if k else []) for k, case in enumerate(cases)]


FLAPPING = """
    epoch = Var(int)
    owner = Var(Election.Node)
    shocks = Param(0)
    is_shocked = Var(bool)

    @fault
    def shock(self):
        self.is_shocked = True

    @rule(i=Election.Node)
    def seize(self, i):
        when((self.suspects(i, self.owner) or i {relation} self.owner) and {trigger})
        within(self.epoch < {bound})
        self.epoch += 1
        self.owner = i

    def is_leader(self, i):
        return self.owner == i

    def leader_of(self, i):
        return self.owner
"""
TRIGGERS = [
    ("self.suspects(i, 0)", {"crashes": 1}),
    ("self.suspects(i, 0)", {"crashes": 2}),
    ("self.is_shocked", {"shocks": 1}),
    ("(self.suspects(i, self.owner) or self.is_shocked and self.suspects(i, 0))", {"shocks": 1, "crashes": 1}),
]


@pytest.mark.soundness
@pytest.mark.parametrize(("trigger", "bound"), first_by_default(product(TRIGGERS, (3, 6))))
def test_flapping_after_a_fault_does_not_hold_for_a_bound(trigger: Any, bound: int, tmp_path: Path) -> None:
    def outcome(relation: str, engine: str) -> Outcome:
        body = FLAPPING.format(relation=relation, trigger=trigger[0], bound=bound)
        result = checked(tmp_path, body, "recovery", bounded=True, engine=engine, **trigger[1])
        return result.verdict("recovery").outcome

    assert outcome(">", "explorer") is Outcome.HOLDS
    for engine in ("explorer", "por", "bdd", "induction"):
        assert outcome("!=", engine) is Outcome.UNKNOWN, engine


COINS = """
    claims = with_probability_1("termination", "recovery")
    Try = {kind}
    tries = Map(Election.Node, Try)
    heads = Map(Election.Node, bool)
    leader = Var(Optional(Election.Node))

    @rule(i=Election.Node, heads=Uniform(bool))
    def toss(self, i, heads):
        when(self.leader is None)
        {bound}
        if {wins}:
            self.leader = i
        self.tries[i] += 1
        self.heads[i] = heads

    def is_leader(self, i):
        return self.leader == i
"""
TRIES = [("Counter(spread=3)", "pass"), ("int", "within(self.tries[i] < 3)"), ("Range(6)", "within(self.tries[i] < 5)")]


@pytest.mark.soundness
@pytest.mark.parametrize(("tries", "name"), first_by_default(product(TRIES, ("termination", "recovery"))))
def test_a_horizon_does_not_break_a_trap(tries: tuple[str, str], name: str, tmp_path: Path) -> None:
    """If each node in turn tosses until it shows heads, none tosses while it alone shows heads."""

    def verdict(wins: str, engine: str) -> Verdict:
        body = COINS.format(kind=tries[0], bound=tries[1], wins=wins)
        return checked(tmp_path, body, name, n=2, engine=engine).verdict(name)

    assert verdict("heads", "explorer").outcome is Outcome.HOLDS
    for engine in ("explorer", "por"):
        trapped = verdict("self.heads[i] and not self.heads[1 - i]", engine)
        assert trapped.sign != "✓", engine
        assert trapped.outcome is not Outcome.HOLDS or "within" in tries[1], engine  # a spread does not end the trap


BALLOTS = """
    Round = Range(LAST + 1)
    round = Var(int)
    leads = Map(Election.Node, bool)

    @rule(fair=None)
    def time_out(self):
        when(self.round < 4 and not any(self.leads.values()))
        within(self.round < LAST)
        self.round += 1

    @rule(ballot={kind}, by=None)
    def win(self, ballot):
        when({fits} and not any(self.leads.values()))
        self.leads[0] = True

    def is_leader(self, i):
        return self.leads[i]
"""
CHOICES = [
    ("Record(round=Round, node=Election.Node)", "ballot.round == self.round"),
    ("Optional(Round)", "ballot == self.round"),
    ("Record(flag=bool, inner=Record(round=Optional(Round)))", "ballot.inner.round == self.round"),
    ("Record(old=Round, new=Round)", "ballot.old == ballot.new == self.round"),
    ("Set(Round)", "any(number == self.round for number in ballot)"),
    ("bool", "any(number == self.round for number in range(LAST + 1))"),
    ("bool", "any(number == self.round for number in self.Round)"),
]


@pytest.mark.parametrize(("kind", "fits"), first_by_default(CHOICES))
def test_a_run_that_lacks_a_ballot_beyond_the_bound_refutes_nothing(kind: str, fits: str, tmp_path: Path) -> None:
    assert not checked(tmp_path, BALLOTS.format(kind=kind, fits=fits), "termination", n=2).violated
    faulty = BALLOTS.format(kind=kind, fits=f"self.round != 3 and {fits}")
    assert checked(tmp_path, faulty, "termination", n=2).verdict("termination").sign != "✓"


WORK = """
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    jobs = Var(int)

    @rule({work})
    def work(self):
        {job}

    @timeout(i=Election.Node, {timeout})
    def take_over(self, i):
        when(not self.leads[i] and self.suspects(i, 0))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""
TOGGLE = "self.jobs = 1 - self.jobs"
LOOPS = [
    *((TOGGLE, "", "", engine) for engine in ("explorer", "auto", "por", "bdd", "pdr")),
    ("within(self.jobs < 3); self.jobs += 1", "", "", "explorer"),
    (TOGGLE, "", "fair=None", "explorer"),
    (TOGGLE, "prompt=True", "after=2", "explorer"),
]


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(("job", "work", "timeout", "engine"), first_by_default(LOOPS))
def test_a_starved_timeout_proves_no_safety(job: str, work: str, timeout: str, engine: str, tmp_path: Path) -> None:
    def run(job: str, **faults: int) -> Run:
        body = WORK.format(job=job, work=work, timeout=timeout)
        return checked(tmp_path, body, "uniqueness", n=2, early_timeouts=0, engine=engine, **faults)

    finite = "when(self.jobs == 0); self.jobs = 1"
    assert run(finite, crashes=1).holds
    assert run(finite, partitions=1).violated
    assert run(job, partitions=1).verdict("uniqueness").outcome is Outcome.UNKNOWN


GRABBING = """
    leads = Map(Election.Node, bool)

    @{decorator}(i=Election.Node)
    def grab(self, i):
        when(not self.leads[i] and ({is_greedy} or not any(self.leads[j] for j in self.Node)))
        self.leads[i] = True
        assert not any(self.leads[j] for j in self.Node if j != i)

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.parametrize(("least", "decorator"), first_by_default(product((2, 4, 6), ("rule", "timeout"))))
def test_a_failing_assertion_is_no_guard_for_every_n(least: int, decorator: str, tmp_path: Path) -> None:
    def run(is_greedy: str) -> Run:
        body = GRABBING.format(decorator=decorator, is_greedy=is_greedy)
        return checked(tmp_path, body, "uniqueness", engine="every-n")

    result = run(f"self.n >= {least}")
    assert result.verdict("no model error").outcome is Outcome.MODEL_ERROR
    assert result.verdict("uniqueness").outcome is Outcome.UNKNOWN
    assert run("False").holds
