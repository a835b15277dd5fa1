"""However many heartbeats a run has, its diagram fits a screen, and shows all that is no routine."""

import re

from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import Election, Map, Network, Param, Range, receive, timeout, when
from conclave.command.show import violations_text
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
