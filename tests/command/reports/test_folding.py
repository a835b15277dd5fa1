"""A long run shows its faults, its end and its decisive steps, and counts the other steps to fit 16 lines."""

import re
from collections import Counter
from itertools import chain

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from conclave import Election, Instant, Map, Network, Param, Range, Var, check, receive, rule, timeout, when
from conclave.command.reports.flow import message_flow
from conclave.command.reports.sequence.text import flow_text
from conclave.command.reports.short_list import ShortList
from conclave.command.show_trace import format_timeline, format_trace
from conclave.language.params import UNLIMITED
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.timeline import Timeline, TimelineEntry
from tests.command.reports.examples import Hasty, random_run


class Impatient(Election):
    """Node 0 leads and beats. Node 1 takes over all the same."""

    patience = Param(10)
    period = Param(1)
    counts = Param(False)

    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    heard = Map(Election.Node, Range(100))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=period)
    def beat(self, i):
        when(i == 0)
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    @timeout(i=Election.Node, after=patience)
    def take_over(self, i):
        when(i == 1)
        self.leads[i] = True

    @receive(net)
    def on_beat(self, i, sender, message):
        if self.counts:
            self.heard[i] += 1

    def is_leader(self, i):
        return self.leads[i]


@settings(max_examples=8, phases=[Phase.generate])
@given(st.integers(12, 18), st.integers(1, 2), st.booleans(), st.integers(0, 30), st.randoms(use_true_random=True))
def test_rounds_of_heartbeats_fold(rounds, period, counts, crash_at, random):
    model = Impatient(n=3, crashes=1, slow_links=0, patience=rounds * period + 1, period=period, counts=counts)
    interpreter = Interpreter(model)
    state = initial = next(model.initial_states())
    steps = []
    while not steps or steps[-1].rule != "take_over":
        enabled = interpreter.enabled_steps(state)
        crash = [step for step in enabled if str(step) == "crash(i=2)" and len(steps) == crash_at]
        steps.append(random.choice(crash or [step for step in enabled if step.rule != "crash"]))
        state = interpreter.perform(state, steps[-1]).state

    verdict = Verdict("uniqueness", Outcome.VIOLATED, "", "explorer", trace=replay(model, initial, steps))
    text = format_trace(verdict, verdict.trace, everything=False, diagram=False)
    assert len(text.splitlines()) <= 16
    assert all(word in text for word in ("beat", "on_beat", "✗ crash", "★ take_over", "--all"))
    assert_accounts_for_each_step(text, verdict.trace)
    assert "⋮" not in format_trace(verdict, verdict.trace, everything=True, diagram=False)


def assert_accounts_for_each_step(text, trace):
    """A step has a row with its number, or lies in one fold, which counts the rules of its steps rightly."""
    lines = text.splitlines()
    heading = next((line for line in lines if re.match(r" *(time|tick) +step", line)), "")
    rows = []
    for line in lines:
        if fold := re.search(r"⋮  steps? (\d+)(?: to (\d+))?:? ?(.*?)(?: \(--all.*)?$", line):
            steps = trace.steps[int(fold[1]) - 1 : int(fold[2] or fold[1])]
            rows += [step.number for step in steps]
            counts = Counter(step.rule.name for step in steps)
            for count, name in re.findall(r"(?:(\d+) × )?(\w+)(?:, |$)", fold[3]):
                assert counts[name] == int(count or 1)
            assert trace.loop_start is None or not steps[0].number <= trace.loop_start < steps[-1].number
        elif number := re.match(r"[╭│╰]? *(\d+)  ", line[heading.find("step") - 1 :] if heading else line):
            rows.append(int(number[1]))
    assert rows == sorted(set(rows)) and rows[-1] == len(trace)
    assert {step.number for step in trace if step.rule.name != "tick"} <= set(rows)


@pytest.mark.parametrize("n", [2, 3, 5])
@pytest.mark.parametrize("width", [80, 100])
def test_a_random_run_fits_and_keeps_its_faults(n, width):
    for seed in range(3):
        trace = random_run(Hasty(n=n, crashes=1, restarts=1), 40, seed)
        flow = message_flow(trace)
        for text in (flow_text(flow, width, 16), ShortList(flow, width, 16).text):
            assert len(text.splitlines()) <= 16 and max(map(len, text.splitlines())) <= width
            assert_accounts_for_each_step(text, trace)
            for step in trace:
                assert not step.is_fault_of_environment or re.search(rf"(?m)^ *{step.number}  .*{step.rule.name}", text)


class Rotation(Election):
    """The nodes lead in turn, each in a new epoch, and may tell the next one."""

    tells = Param(False)
    keeps_log = Param(False)

    epoch = Var(Range(200))
    log = Map(Range(200), bool)
    net = Network(Election.Node, carries=Range(200))

    @rule(i=Election.Node)
    def hand_over(self, i):
        self.epoch += 1
        self.log[self.epoch] = self.keeps_log
        if self.tells:
            self.net.send(i, (i + 1) % self.n, self.epoch)

    @receive(net)
    def on_news(self, i, sender, message):
        pass

    def is_leader(self, i):
        return self.epoch % self.n == i


def run_of(model, beginnings, loop_start=None):
    """Take for each text the first enabled step whose name begins with it."""
    interpreter = Interpreter(model)
    state = initial = next(model.initial_states())
    steps = []
    for beginning in beginnings:
        steps.append(next(step for step in interpreter.enabled_steps(state) if str(step).startswith(beginning)))
        state = interpreter.perform(state, steps[-1]).state
    return replay(model, initial, steps, loop_start)


def views_of(trace):
    flow = message_flow(trace)
    views = ShortList(flow, 120, 16).text, flow_text(flow, 120, 16)
    assert all(len(view.splitlines()) <= 16 for view in views)
    return views


@pytest.mark.parametrize("n", [2, 3, 5])
@pytest.mark.parametrize(("tells", "keeps_log"), [(False, False), (True, False), (False, True)])
def test_repeated_changes_of_leader_fold(n, tells, keeps_log):
    rounds = [[f"hand_over(i={k % n})", *["on_news"] * tells] for k in range(1, 151)]
    trace = run_of(Rotation(n=n, tells=tells, keeps_log=keeps_log), chain.from_iterable(rounds))
    listed, drawn = views_of(trace)
    assert_accounts_for_each_step(drawn, trace)
    assert "epoch = 0" in listed and "epoch: 149 → 150" in listed


@pytest.mark.parametrize("loop_start", [None, 0, 60])
def test_a_repeated_fault_folds_and_a_rare_one_stays(loop_start):
    flapping = ["crash(i=1)", "restart(i=1)"] * 30
    model = Rotation(n=3, crashes=UNLIMITED, restarts=UNLIMITED)
    trace = run_of(model, [*flapping, *flapping[:20], "crash(i=2)", "restart(i=2)", *flapping], loop_start)
    listed, drawn = views_of(trace)
    assert_accounts_for_each_step(drawn, trace)
    assert "node 2: crash" in listed and "× crash" in listed and "× restart" in listed


class Regroup(Election):
    """Node 1 takes over once it has dropped node 0, unless it is on hold. Meanwhile, the nodes exchange news."""

    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    misses = Var(Range(9))
    has_dropped = Var(bool)
    is_on_hold = Var(bool)
    news = Var(Range(99))
    net = Network(Election.Node, carries=None)

    @rule(i=Election.Node)
    def tell(self, i):
        self.net.send(i, 1 - i, None)

    @receive(net)
    def on_news(self, i, sender, message):
        self.news += 1

    @rule(i=Election.Node)
    def miss(self, i):
        self.misses += 1

    @rule(i=Election.Node)
    def drop(self, i):
        when(self.misses >= 6)
        self.has_dropped = True

    @rule(i=Election.Node)
    def hold(self, i):
        self.is_on_hold = not self.is_on_hold

    @rule(i=Election.Node)
    def regroup(self, i):
        when(self.has_dropped and not self.is_on_hold)
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def shown_rules(trace, name):
    text = format_trace(Verdict(name, Outcome.VIOLATED, "", "explorer", trace=trace), trace, False, False)
    assert_accounts_for_each_step(text, trace)
    return [trace[int(number) - 1].rule.name for number in re.findall(r"(?m)^[╭│╰]? *(\d+)  ", text)]


def amid_news(*names):
    return [step for name in names for step in (*["tell(i=0)", "on_news"] * 3, f"{name}(i=1)")]


def test_no_fold_hides_a_change_on_which_a_violation_depends():
    causes = [*["miss"] * 6, "drop", "hold", "hold", "regroup"]
    shown = shown_rules(run_of(Regroup(n=2), amid_news(*causes)), "uniqueness")
    assert shown == causes


class GivesUp(Regroup):
    leads = Map(Election.Node, bool)


def test_no_fold_hides_the_change_that_keeps_a_leader_away():
    causes = [*["miss"] * 6, "drop", "hold"]
    steps = [*amid_news(*causes), *["tell(i=0)", "on_news"] * 9]
    shown = shown_rules(run_of(GivesUp(n=2), steps), "termination")
    assert "hold" in shown and "tell" not in shown


def test_a_long_loop_is_folded_inside_its_bracket():
    trace = run_of(Rotation(n=3, crashes=UNLIMITED, restarts=UNLIMITED), ["crash(i=1)", "restart(i=1)"] * 30, 2)
    lines = views_of(trace)[1].splitlines()
    assert re.findall(r"(?m)^([╭╰]) *(\d+)", "\n".join(lines)) == [("╭", "3"), ("╰", "60")]
    assert any(line.startswith("│") and "⋮" in line for line in lines)


def test_a_fold_is_not_marked_with_a_partition_that_holds_in_a_part_of_it():
    _, drawn = views_of(run_of(Rotation(n=3, partitions=UNLIMITED), ["partition", "heal"] * 50))
    folds = [line for line in drawn.splitlines() if "⋮" in line]
    assert folds and not any("╎" in line for line in folds)


def test_a_long_timeline_folds_its_beginning_and_does_not_call_that_a_repetition():
    entries = [
        TimelineEntry(1000 * k, [k], 0, f"call {k}.", is_fault=k == 7, is_folded=k in (55, 56)) for k in range(60)
    ]
    timeline = Timeline(["node 0"], entries)
    text = format_timeline(timeline, everything=False, diagram=False)
    shown = [int(number) for number in re.findall(r"call (\d+)\.", text)]
    assert len(text.splitlines()) == 25 and shown[0] == 7 and shown[-1] == 59
    assert len(shown) + sum(map(int, re.findall(r"⋮  (\d+) line", text))) == 60
    assert "like those above" not in text
    assert "2 lines like those above" in format_timeline(Timeline(["node 0"], entries[50:]), False, False)


class Leased(Election):
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=lambda m, i: 1000 + 6000 * i)
    def take(self, i):
        when(self.until[i] == 0)
        self.until[i] = self.now(i) + 5000

    def is_leader(self, i):
        return self.now(i) < self.until[i]


def test_a_wait_has_a_row_if_a_lease_ends_in_it():
    trace = check(Leased, n=2, properties="recovery").violated["recovery"].trace
    listed, drawn = views_of(trace)
    times = r"(?m)^ *(\d+) +\d+  .*"
    assert (
        re.findall(f"{times}stops leading", drawn) == re.findall(f"{times}stops leading", listed) == ["6000", "12000"]
    )
    assert re.findall(f"{times}★ take", drawn) == ["1000", "7000"] and "time passes" not in drawn


class Bidding(Election):
    has_bid = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=(0, 3), random=True)
    def bid(self, i):
        when(not self.has_bid[i])
        self.has_bid[i] = True

    def is_leader(self, i):
        return self.has_bid[i]


def test_the_ways_to_expire_read_as_plain_words():
    trace = run_of(Bidding(n=2, slow_links=0), ["bid_at_once", "bid_together"])
    for text in views_of(trace):
        assert "bid at once" in text and "bid in a tie" in text and "bid_" not in text


def test_faults_read_as_plain_words():
    model = Impatient(n=2, early_timeouts=1, period=50, patience=500)
    trace = run_of(model, ["beat_early", "slow_link(source=0, target=1"])
    for text in views_of(trace):
        assert "beat too early" in text and "link from 0 stalls" in text and "slow_link" not in text
