"""However often a run repeats its steps, its diagram fits a screen, and shows all that is no routine."""

import re
from itertools import chain

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import Election, Map, Network, Param, Range, Var, receive, rule, timeout, when
from conclave.command.reports.flow import message_flow
from conclave.command.reports.folding import routine_steps
from conclave.command.reports.sequence.text import diagram_text
from conclave.command.reports.text import trace_text
from conclave.command.show import violations_text
from conclave.language.params import UNLIMITED
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.replay import replay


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


@settings(max_examples=8)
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
    text = violations_text([verdict])
    assert len(text.splitlines()) <= 36
    assert all(word in text for word in (" beat ", "on_beat", "✗ crash", "★ take_over", "--all"))

    rows = re.findall(r"^ *\d+  (?!time)", text, re.M)
    folded = sum(map(int, re.findall(r"⋮ (\d+) step", text)))
    assert len(rows) + folded == sum(step.rule != "tick" for step in steps)
    assert "⋮" not in violations_text([verdict], everything=True)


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
    folded = routine_steps(message_flow(trace))
    return trace_text(trace, 120, folded), diagram_text(trace, 120, folded)


@pytest.mark.parametrize("n", [2, 3, 5])
@pytest.mark.parametrize(("tells", "keeps_log"), [(False, False), (True, False), (False, True)])
def test_repeated_changes_of_leader_fold(n, tells, keeps_log):
    rounds = [[f"hand_over(i={k % n})", *["on_news"] * tells] for k in range(1, 151)]
    trace = run_of(Rotation(n=n, tells=tells, keeps_log=keeps_log), chain.from_iterable(rounds))
    listed, drawn = views_of(trace)
    assert len(listed.splitlines()) < 70 and len(drawn.splitlines()) < 40
    assert "epoch: 0 → 1" in listed and "epoch: 149 → 150" in listed


@pytest.mark.parametrize("loop_start", [None, 0, 60])
def test_a_repeated_fault_folds_and_a_rare_one_stays(loop_start):
    flapping = ["crash(i=1)", "restart(i=1)"] * 30
    model = Rotation(n=3, crashes=UNLIMITED, restarts=UNLIMITED)
    trace = run_of(model, [*flapping, *flapping[:20], "crash(i=2)", "restart(i=2)", *flapping], loop_start)
    listed, drawn = views_of(trace)
    assert len(drawn.splitlines()) < 30
    assert "crash(i=2)" in listed and "(crash, restart)" in listed.replace("restart, crash", "crash, restart")


def test_a_fold_of_partitions_names_only_the_last():
    model = Rotation(n=3, partitions=UNLIMITED)
    listed, _ = views_of(run_of(model, ["partition", "heal"] * 50))
    assert len(listed.splitlines()) < 20
