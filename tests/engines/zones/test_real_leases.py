"""Timers with realistic numbers: borders to the unit, waits in counterexamples, and the uses that need ticks."""

import pytest

from conclave import (
    Election,
    Model,
    Param,
    Timer,
    always,
    atom,
    check,
    eventually,
    implies,
    invariant,
    next_,
    rule,
    temporal,
    timeout,
    when,
)
from conclave.engines.counterexamples.confirm import confirm_lasso
from conclave.engines.zones.symmetry import find_renamings
from conclave.engines.zones.undecided import UnsupportedTime
from conclave.language.steps import Step
from conclave.language.timeouts.waits import ticks_of, wait
from conclave.loading.find_model import find_model
from conclave.refuting.saved.judging import judge
from conclave.regression.comparing.mutants import mutants_of
from conclave.regression.comparing.mutation_testing import NOT_PROVED, MutantStatus, run_mutants
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.replay import ReplayError, replay
from tests.engines.zones.timed_models import automaton_of


class Row(Election):
    held = Param(15_000)
    row = Timer(most=15_000)
    lease = Timer(Election.Node, most=held)

    @timeout(i=Election.Node, after=(4000, 5000))
    def acquire(self, i):
        if self.row == 0 or self.lease[i] > 0:
            self.row = 15_000
            self.lease[i] = self.held

    def is_leader(self, i):
        return self.lease[i] > 0


class Window(Model):
    left = Timer(most=10**8)

    @rule
    def start(self):
        when(self.left == 0)
        self.left = 10**8

    @invariant
    def is_outside(self):
        return self.left != 777


class Copy(Model):
    row = Timer(most=1000, initial=1000)
    lease = Timer(most=1000)

    @rule
    def read(self):
        self.lease = self.row

    @invariant
    def expires_in_time(self):
        return self.row > 0 or self.lease == 0


class Roomy(Model):
    length = Param(30)
    left = Timer(most=3_600_000)

    @rule
    def start(self):
        when(self.left == 0)
        self.left = self.length

    @temporal
    def counts_down(self):
        return always(implies(atom(lambda m: m.left == 5, "five"), next_(atom(lambda m: m.left == 4, "four"))))


def with_body(body, folder, decorator="rule(i=Election.Node)", most=100):
    path = folder / "uses.py"
    path.write_text(f"""from conclave import *
class Uses(Election):
    own = Timer(Election.Node, most={most}, initial={most})
    row = Timer(most={most}, initial={most} - 10)
    noted = Var(Range({most} + 1))
    @{decorator}
    def use(self, i):
        {body}
    def is_leader(self, i):
        return self.own[i] > 0
""")
    return find_model(str(path))


@pytest.mark.parametrize(("held", "outcome"), [(15_000, Outcome.HOLDS), (15_001, Outcome.VIOLATED)])
def test_the_border_is_exact(held, outcome):
    result = check(Row(n=2, pauses=1, held=held), properties=["uniqueness"])
    assert result.figures.has_zones
    assert result.verdict("uniqueness").outcome is outcome


@pytest.mark.soundness
def test_a_copy_expires_with_its_source():
    result = check(Copy(), properties=["expires_in_time"])
    assert result.figures.has_zones
    assert result.verdict("expires in time").outcome is Outcome.HOLDS


def test_failover_takes_a_lease_and_a_period():
    # The standby polls one unit before the row expires.
    assert check(Row(n=2, crashes=1), properties=["recovery"]).failover.time == 15_000 - 1 + 5000


@pytest.mark.parametrize("length", [30, pytest.param(2000, marks=pytest.mark.middle)])
def test_few_ticks_decide_what_zones_leave_open(length):
    assert check(Roomy(length=length)).verdict("counts down").outcome is Outcome.HOLDS


def test_a_long_wait_is_one_step():
    trace = check(Window(), properties=["is_outside"]).verdict("is outside").trace
    assert [ticks_of(taken.step) for taken in trace] == [1, 10**8 - 777]


@pytest.mark.soundness
def test_a_wait_hides_no_state_from_a_property():
    model = Window()
    lasso = replay(model, next(model.initial_states()), [Step("start", ()), wait(model, 10**8)], loop_start=0)
    assert judge(lasso, "is outside").outcome is Outcome.VIOLATED
    with pytest.raises(ReplayError):
        confirm_lasso(lasso, always(eventually(~atom(Window.is_outside))))


@pytest.mark.parametrize(
    ("guard", "ticks"),
    [("self.row % 50 == 7", 33), ("self.row in {3, 60}", 30), ("self.row & 64 == 0", 27), ("3 * self.row < 100", 57)],
)
def test_a_wait_ends_at_an_urgent_step(guard, ticks, tmp_path):
    model = with_body(f"when({guard})", tmp_path, "rule(i=Election.Node, prompt=True)")(n=1)
    start = next(model.initial_states())
    assert Interpreter(model).perform(start, wait(model, ticks)) is not None
    assert Interpreter(model).perform(start, wait(model, ticks + 1)) is None


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("when(self.row % 7 == 0)", "use takes a remainder of the timer row"),
        ("self.noted = self.row", "use uses the value of the timer row as a plain number"),
        ("self.row = max(self.row - 1, 0)", "use makes more than 64 values of the timer row matter"),
        ("when(self.row + self.own[i] < 50)", r"use compares a sum of the timer own\[0\] and row"),
    ],
)
def test_other_uses_are_named_and_left_to_ticks(body, message, tmp_path):
    model = with_body(body, tmp_path)(n=1)
    with pytest.raises(UnsupportedTime, match=message):
        automaton_of(model)
    result = check(model, properties=["uniqueness"])
    assert result.is_complete
    assert not result.figures.has_zones


@pytest.mark.parametrize(("offset", "renamings"), [("0", 6), ("(i == 0)", 2)])
def test_copies_and_order_bits_are_renamed(offset, renamings, tmp_path):
    body = f"self.own[i] = self.row if self.own[i] > self.row + {offset} else 100"
    assert len(find_renamings(automaton_of(with_body(body, tmp_path)(n=3)), [])) == renamings


@pytest.mark.middle
def test_a_mutant_that_differs_only_in_unreachable_states_is_equivalent(tmp_path):
    # The row begins 10 ticks lower, so the second condition implies the first.
    cls = with_body("when(self.row == 0 and self.own[i] == 0); self.own[i] = 24", tmp_path, most=24)
    results = run_mutants(str(tmp_path / "uses.py"), mutants_of(cls), [], {"n": 1}, None)
    evidence = {result.evidence for result in results if result.status is not MutantStatus.CAUGHT}
    assert "" in evidence
    assert not any(NOT_PROVED in text for text in evidence)
