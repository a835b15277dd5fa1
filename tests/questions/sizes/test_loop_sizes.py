"""A ``while`` loop is unrolled as far as it needs, and its size changes no answer."""

import pytest

from conclave import Model, Param, Range, Var, check, invariant, rule, timeout, when
from conclave.language.data.loop_sizes import loop_sizes
from conclave.language.data.sizes import Overflow, resized
from conclave.language.steps import Step
from conclave.questions.sizes.unrolling import unsized_loops, with_room_for_loops
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.timer_guards import has_sized_loops

pytestmark = pytest.mark.soundness


class Countdown(Model):
    """In the state x, the loop takes x iterations. Its condition is too wide to be enumerated."""

    most = Param(2)
    hangs_at = Param(-1)
    forbidden = Param(-1)

    x = Var(Range(0, 1000))
    counted = Var(Range(0, 1000))

    def count(self):
        done = 0
        while done != self.x or self.x == self.hangs_at:
            done += 1
        return done

    @rule
    def advance(self):
        self.counted = self.count()
        self.x = (self.x + 1) % (self.most + 1)

    @invariant
    def allowed(self):
        return self.counted != self.forbidden

    @invariant
    def exact(self):
        return self.count() == self.x if self.x != self.hangs_at else True


@pytest.mark.parametrize(("most", "largest"), [(2, 4), (9, 25), (64, 64)])
def test_a_loop_gets_the_room_that_it_needs(most, largest):
    result = check(Countdown(most=most), engine="explorer", threads=1)
    assert result.holds
    assert result.figures.states == most + 2  # x=0 is reached with counted=0 and with counted=most
    assert most <= min(loop_sizes(result.model).values(), default=64) <= largest


def test_a_violation_beyond_the_first_size_is_found():
    verdict = check(Countdown(most=9, forbidden=7), engine="explorer", threads=1).verdict("allowed")
    assert len(verdict.trace.steps) == 8


@pytest.mark.parametrize("parameters", [{"hangs_at": 1}, {"most": 65}])
def test_a_loop_that_does_not_end_is_a_model_error(parameters):
    verdict = check(Countdown(**parameters), engine="explorer", threads=1).verdict("no model error")
    assert verdict.overflow is None
    assert verdict.trace.fault.problem == "a while loop takes more than 64 turns"


def test_other_engines_enlarge_a_size_too():
    model = with_room_for_loops(Countdown(most=6, forbidden=5))
    assert len(check(model, engine="bmc", threads=1).verdict("allowed").trace.steps) == 6


def test_the_interpreter_counts_iterations_and_overflows_with_the_compiled_step():
    (name,) = unsized_loops(Countdown())
    interpreter = Interpreter(resized(Countdown(most=9), {name: 3}))
    assert interpreter.perform((3, 0), Step("advance", ())).fault is None
    assert interpreter.loop_counts.needed == {name: 3}
    assert isinstance(interpreter.perform((4, 0), Step("advance", ())).fault, Overflow)
    assert loop_sizes(with_room_for_loops(Countdown(), {name: 8})) == {name: 10}


class Timers(Model):
    """The guard of ``never`` is false, which takes up to six iterations to see."""

    x = Var(Range(0, 1000))
    counted = Var(Range(0, 1000))

    def count(self):
        done = 0
        while done != self.x:
            done += 1
        return done

    @timeout(after=2)
    def advance(self):
        when(self.x < 7)
        self.counted = self.count()
        self.x += 1

    @timeout(after=9)
    def never(self):
        when(self.count() > self.x)
        self.counted = 999

    @invariant
    def follows(self):
        return self.counted == max(self.x - 1, 0)


def test_a_size_applies_to_a_timeout_only_after_its_guards():
    model = Timers()
    assert {rule.method: has_sized_loops(model, rule) for rule in model.rules if rule.expiry} == {
        "advance": True,
        "never": False,
    }
    result = check(model, engine="explorer", threads=1)
    assert result.holds
    assert 6 <= min(loop_sizes(result.model).values()) <= 10
