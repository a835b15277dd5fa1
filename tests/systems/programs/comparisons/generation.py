"""What the state machines share: lines from templates, seeds, and the number of examples."""

import re
import sys

from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, run_state_machine_as_test

from tests.random_cases import cases, large, middle

SEEDS = [0, middle(1), middle(2), large(3), large(4)]
_PLACEHOLDER = re.compile(r"<([a-z_]+)>")


class Templates:
    """Lines in which each ``<name>`` stands for one of the words of that name. A word may have placeholders, too."""

    def __init__(self, text, words):
        self.lines = [line for line in text.splitlines() if line]
        self._words = words

    def strategy(self):
        return st.one_of([self._filled(line) for line in self.lines])

    def _filled(self, template):
        parts = _PLACEHOLDER.split(template)
        if len(parts) == 1:
            return st.just(template)
        strategies = [self._word(part) if k % 2 else st.just(part) for k, part in enumerate(parts)]
        return st.tuples(*strategies).map("".join)

    def _word(self, name):
        words = [*map(str, self._words[name])]
        if not any(map(_PLACEHOLDER.search, words)):
            return st.sampled_from(words)
        return st.deferred(lambda: st.one_of([*map(self._filled, words)]))

    def simplest(self):
        """Return each line with the first of each word."""
        lines = self.lines
        while any(map(_PLACEHOLDER.search, lines)):
            lines = [_PLACEHOLDER.sub(lambda name: str(self._words[name[1]][0]), line) for line in lines]
        return lines


class Collecting(RuleBasedStateMachine):
    """Its rules only collect steps, which are compared at the end. So a seed gives the same steps everywhere."""

    def __init__(self):
        super().__init__()
        self.steps = []

    def compare(self):
        raise NotImplementedError

    def teardown(self):
        if sys.exception() is None:  # else Hypothesis has abandoned the example
            self.compare()


def run_machine(factory, number, examples, steps=25, shrinks=True):
    """Run a state machine with a seed. ``examples`` are those of a full test."""
    limits = settings(
        max_examples=cases(examples),
        stateful_step_count=steps,
        database=None,
        phases=[Phase.generate, Phase.shrink] if shrinks else [Phase.generate],
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
    )
    run_state_machine_as_test(seed(number)(lambda: factory()), settings=limits)
