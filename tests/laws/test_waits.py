"""Splitting a wait changes no verdict, no count of races, and no fact about a run.

Each model reads time in several ways. A run is split into single ticks, which have no inside.
"""

import re
from collections.abc import Iterator
from fractions import Fraction
from math import ceil

import pytest

from conclave import (
    START,
    Election,
    Instant,
    Map,
    Network,
    Param,
    Timer,
    Truncation,
    Var,
    always,
    atom,
    eventually,
    invariant,
    receive,
    rule,
    temporal,
    timeout,
    when,
    with_probability_1,
)
from conclave.explaining.time_axis import TimeAxis
from conclave.explaining.timing.sums import Chains, format_sum
from conclave.explaining.why.counterfactual import Counterfactual, Intervention
from conclave.explaining.why.finding_rows import finding_rows
from conclave.explaining.why.questions.answering import WhyAnswerer
from conclave.explaining.why.questions.question import parse_question
from conclave.language.data.variant import ClockSetting, with_clocks
from conclave.language.timeouts.timer_clocks import SHARED_CLOCK
from conclave.language.timeouts.waits import is_wait, ticks_of, wait
from conclave.refuting.saved.judging import Undecided, judge
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import Trace, with_waits
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness


class ByClock(Election):
    n = Param(2)

    def elapsed(self):
        return self.now(0) - START

    def has_passed(self, time):
        return self.elapsed() >= time


class ByInstant(ByClock):
    begins = Var(Instant, initial=START + 3)

    def has_passed(self, time):
        return self.now(0) >= self.begins + (time - 3)


class ByTimer(Election):
    n = Param(2)
    left = Timer(most=97, initial=97)

    def has_passed(self, time):
        return self.left <= 97 - time


CLOCKS = pytest.mark.parametrize("clock", [ByClock, ByInstant, ByTimer])


def run_of(model, *steps: int | str, loop_start: int | None = None) -> Trace:
    """A number is a wait, and a text names a rule without parameters."""
    interpreter = Interpreter(model)
    initial = next(model.initial_states())
    named = {step.rule: step for step in interpreter.steps(initial)}
    taken = [wait(model, step) if isinstance(step, int) else named[step] for step in steps]
    return replay(model, initial, taken, loop_start)


def in_ticks(trace: Trace) -> Trace:
    model = trace.model
    parts = [[wait(model, 1)] * ticks_of(one.step) if is_wait(one.step) else [one.step] for one in trace]
    loop_start = None if trace.loop_start is None else sum(map(len, parts[: trace.loop_start]))
    return replay(model, trace.initial, [step for part in parts for step in part], loop_start)


# Facts.


def windows(clock):
    class Windows(clock):
        leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])

        @rule(by=None)
        def hand_over(self):
            when(self.has_passed(10) and not self.has_passed(20))
            self.leads[0] = False

        @timeout(by=None, after=9)
        def resign(self):
            when(self.has_passed(5) and not self.has_passed(12))
            self.leads[0] = False

        @timeout(by=None, after=23)
        def take_over(self):
            when(not self.leads[1] and (self.has_passed(8) or not self.has_passed(4)))
            self.leads[1] = True

        def is_leader(self, i):
            return self.leads[i] and not (self.has_passed(14) and not self.has_passed(17))

    return Windows()


def facts_of(trace: Trace) -> Iterator[str]:
    """Yield the answers of ``--why``, the entries of *Why*, and the sum of the waits."""
    answers = WhyAnswerer(trace)
    for question in ("hand_over", "resign", "take_over", "leads[0]", "leads[1]"):
        sections = answers.answer(parse_question(question, trace.model)).sections
        yield from (fact.text for section in sections for fact in section.facts)
    yield format_sum(Chains(trace).to(len(trace)))


def with_times(text: str, trace: Trace) -> str:
    """Put times in place of the numbers of steps, which a split changes."""
    text = re.sub(r", in step \d+;", ";", text)
    text = re.sub(r"step (\d+)", lambda found: f"time {TimeAxis(trace).times[int(found[1])]}", text)
    return text.replace("after time", "at time")


@CLOCKS
def test_a_split_changes_no_fact(clock) -> None:
    whole = run_of(windows(clock), 31, "take_over")
    facts, split_facts = ([with_times(text, run) for text in facts_of(run)] for run in (whole, in_ticks(whole)))
    assert facts == split_facts
    for expected in (
        "hand_over() is disabled since time 20; it was enabled from time 10 to 19",
        "but is not taken while it is enabled, from time 10 to 19",
        "its timer gets only to 6 of 9: it runs from time 5, and stops at time 12",
        "(timer ran 23 from time 8)",
        " 8 + take_over 23)",
    ):
        assert any(expected in fact for fact in facts), (expected, facts)


@pytest.mark.parametrize("rate", [Fraction(4, 5), Fraction(6, 5)])
def test_a_split_changes_no_fact_on_a_drifting_clock(rate) -> None:
    class Drifting(ByTimer):
        @rule(by=None)
        def hand_over(self):
            when(self.has_passed(60) and not self.has_passed(65))

        def is_leader(self, i):
            return False

    model = with_clocks(Drifting(drift_rate="20%"), ClockSetting(rates=((SHARED_CLOCK, rate),)))
    whole = run_of(model, int(90 / rate))
    opens, closes = (ceil((reading - Fraction(1, 2)) / rate) for reading in (60, 65))  # a clock shows the nearest tick
    for run in (whole, in_ticks(whole)):
        now, _ = WhyAnswerer(run).answer(parse_question("hand_over", model)).sections
        assert now.facts[0].text.endswith(f"enabled from time {opens} to {closes - 1}")


def test_a_split_changes_no_fact_about_a_boundary() -> None:
    class Truncating(ByClock):
        truncate = Truncation(10)

        @rule(by=None)
        def hand_over(self):
            when(START + 30 <= self.truncate(self.now(0)) < START + 40)

        def is_leader(self, i):
            return False

    whole = run_of(Truncating(), 60)
    answers = (WhyAnswerer(run).answer(parse_question("hand_over", run.model)) for run in (whole, in_ticks(whole)))
    window, split_window = (answer.sections[0].facts[0].text.partition("; ")[2] for answer in answers)
    first, last = map(int, re.findall(r"\d+", window))
    assert window == split_window and last - first == 9


@CLOCKS
def test_a_leadership_with_a_gap_is_not_said_to_last(clock) -> None:
    whole = run_of(windows(clock), 31, "take_over")
    for run in (whole, in_ticks(whole)):
        shown = with_waits(run)
        (uniqueness,) = select_properties(shown.model, ["uniqueness"]).states
        (section,) = WhyAnswerer(shown, uniqueness).of_property("uniqueness").sections
        rows = " ".join(finding_rows(section.facts, 300))
        assert "not self.has_passed(17))  → true" in rows
        assert "leads since" not in rows and "leads from" not in rows


@CLOCKS
def test_a_violation_within_a_wait_is_not_prevented(clock) -> None:
    class Hurried(clock):
        is_hurried = Var(bool)

        @rule(by=None)
        def hurry(self):
            self.is_hurried = True

        @timeout(by=None, after=91)
        def rest(self):
            self.is_hurried = False

        def is_leader(self, i):
            return i == 0

        @invariant
        def calm(self):
            return not self.has_passed(30) if self.is_hurried else self.has_passed(20) or not self.has_passed(10)

    whole = run_of(Hurried(), "hurry", 30)
    (calm,) = select_properties(whole.model, ["calm"]).states
    for run in (whole, in_ticks(whole)):
        assert Counterfactual(run, calm).persists_with(Intervention(without=frozenset({1})))


# Verdicts.


class Rounds(Election):
    """Node 0 stands after a random 10 to 30, if the round is still open."""

    n = Param(2)
    open_for = Param(20)
    claims = with_probability_1("termination")
    closes = Var(Instant, initial=START)
    is_elected = Var(bool)

    def is_open(self):
        return self.now(0) < self.closes

    def open(self):
        self.closes = self.now(0) + self.open_for

    @timeout(by=None, after=47)
    def open_round(self):
        when(not self.is_elected)
        self.open()

    @timeout(by=None, after=(10, 30), random=True)
    def stand(self):
        when(not self.is_elected and self.is_open())
        self.is_elected = True

    def is_leader(self, i):
        return i == 0 and self.is_elected

    @temporal
    def closes_for_good(self):
        return eventually(always(~atom(type(self).is_open)))


class RoundsByTimer(Rounds):
    left = Timer(most=40, initial=0)

    def is_open(self):
        return self.left > 0

    def open(self):
        self.left = self.open_for


class LateRounds(RoundsByTimer):
    """A round is open only in the middle of the wait."""

    def is_open(self):
        return 0 < self.left <= self.open_for

    def open(self):
        self.left = self.open_for + 7


def one_round(model) -> Trace:
    return run_of(model, 47, "open_round", 47, "open_round", loop_start=2)


@pytest.mark.parametrize("rounds", [Rounds, RoundsByTimer, LateRounds])
@pytest.mark.parametrize("open_for", [10, 11, 20])
def test_a_split_changes_no_need_for_luck(rounds, open_for) -> None:
    """The shortest draw elects a leader if the round is open for longer."""
    whole = one_round(rounds(open_for=open_for))
    for run in (whole, in_ticks(whole)):
        if open_for > 10:
            with pytest.raises(Undecided, match="random choices"):
                judge(run, "termination")
        else:
            assert judge(run, "termination").sign == "✗"


@pytest.mark.filterwarnings("ignore:no node leads")
@pytest.mark.parametrize(("open_for", "mark"), [(10, "✗"), (11, "?")])
def test_no_search_refutes_a_claim_by_bad_luck(open_for, mark) -> None:
    """The second case searches until its time is over."""
    assert marks(Rounds, "termination", open_for=open_for) == mark


def test_a_loop_violates_a_formula_within_a_wait() -> None:
    whole = one_round(LateRounds(open_for=5))
    assert [judge(run, "closes for good").sign for run in (whole, in_ticks(whole))] == ["✗", "✗"]


# Races.


def late_grant(clock):
    class LateGrant(clock):
        """Node 1 accepts in time, but its only message arrives after the offer has ended. There is no timeout."""

        slow_links = Param(0)
        if clock is ByInstant:  # with only a Timer, a delivery takes any time
            latency = Param(5)
        has_accepted = Var(bool)
        fell_back = Var(bool)
        net = Network(Election.Node, carries=None)

        @rule(by=None)
        def accept(self):
            when(not self.has_accepted and not self.has_passed(30))
            self.has_accepted = True
            self.net.send(1, 0, None)

        @receive(net)
        def on_accept(self, i, sender, message):
            self.fell_back = self.has_passed(31) and self.has_passed(32)

        def is_leader(self, i):
            return self.has_accepted if i else self.fell_back

    return LateGrant


@pytest.mark.parametrize("clock", [ByInstant, ByTimer])
def test_time_that_passes_during_a_delivery_is_no_race(clock) -> None:
    assert marks(late_grant(clock), "uniqueness", races=0) == "✗"
