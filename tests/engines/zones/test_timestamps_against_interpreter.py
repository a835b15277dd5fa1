"""Zones reach the same conditions as a search of the interpreter, in generated models with instants in messages.

Each model sends a few requests and then falls silent, so a search up to ``END`` finds all that it can do.
"""

from random import Random

import pytest

from conclave import ANY
from conclave.checking.dispatch import dispatch
from conclave.language.data.sizes import resized
from conclave.language.instants import elapsed
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness

END = 19
"""Two periods of 2, two latencies of 2, a stall of 3, 3 for the guards, and 5 until the last probe changes."""
FAULTS = [
    {"slow_links": 1, "longest_stall": 3},
    {"losses": 1},
    {"duplicates": 1},
    {"order": ANY},
    {"partial_sends": True, "crashes": 1},
    {"order": ANY, "duplicates": 1},
    {"order": ANY, "partial_sends": True, "crashes": 1},
    {"order": ANY, "slow_links": 1, "longest_stall": 2},
    {"slow_links": 1, "longest_stall": 2, "losses": 1},
    {"order": ANY, "losses": 1},
    {"partitions": 1},
]
SOURCE = """
from conclave import Election, Instant, Network, Optional, Range, Record, Var, invariant, receive, timeout, when


class Requests(Election):
    Message = Record(is_reply=bool, at=Instant, seen=Optional(Instant))
    net = Network(Election.Node, carries=Message)
    rounds = Var(Range(3))
    replies = Var(Range(4))
    heard = Var(Instant)
    until = Var(Instant)
    seen = Var(Optional(Instant))

    @timeout(i=Election.Node, after={period})
    def ask(self, i):
        when(i == 0 and self.rounds < {rounds})
        self.rounds += 1
        if {drops}:
            self.net.drop(0, 1)
        for offset in {offsets}:
            self.net.send(0, 1, self.Message(is_reply=False, at=self.now(0) + offset, seen=None))

    @receive(net)
    def on_message(self, i, sender, message):
        now = self.now(i)
        when({guard})
        if message.is_reply:
            self.until = {until}
            self.seen = message.seen
            self.replies = min(self.replies + 1, 3)
        elif {accepts}:
            self.heard = message.at
            self.net.send(i, sender, self.Message(is_reply=True, at=message.at + {added}, seen={seen}))

    def is_leader(self, i):
        return i == 0 and self.now(0) < self.until
"""
CHOICES = {
    "period": [1, 2, (1, 2)],
    "drops": [False, False, False, True],
    "guard": ["True", "True", "True", "now > message.at"],
    "until": ["message.at", "max(self.until, message.at)", "min(now, message.at)"],
    "accepts": ["True", "message.at > self.heard", "now - message.at < 2", "message.at != self.heard"],
    "added": [0, 1],
    "seen": ["None", "now", "now if now > message.at else None"],
}
PROBE = """
    @invariant
    def {name}(self):
        return not (self.replies == {replies} and self.net.count(1, 0) == {count} and {condition})
"""
CONDITIONS = [
    "self.now(0) - self.until == {}",
    "self.now(0) - self.heard == {}",
    "self.heard - self.until == {}",
    "self.seen is not None and self.seen - self.until == {}",
]
PROBES = [f"probe_{k}" for k in range(16)]


def generated(seed, folder):
    random = Random(seed)
    offsets = random.choice([(0,), (0,), (1,), (1, 0), (0, 0)])
    chosen = {name: random.choice(options) for name, options in CHOICES.items()}
    source = SOURCE.format(offsets=offsets, rounds=3 - len(offsets), **chosen)
    for name in PROBES:
        condition = random.choice(CONDITIONS).format(random.randint(-1, 2))
        replies = random.choice([1, 1, 2, 2, 3])
        source += PROBE.format(name=name, replies=replies, count=random.randrange(2), condition=condition)
    path = folder / f"requests_{seed}.py"
    path.write_text(source)
    parameters = {"n": 2, "latency": random.randint(1, 2), "slow_links": 0} | FAULTS[seed % len(FAULTS)]
    return find_model(str(path))(**parameters)


def violated_probes(model):
    """Return the probes that fail in some state up to the time ``END``."""
    interpreter = Interpreter(model)
    states = [*interpreter.initial_states()]
    known = set(states)
    for state in states:  # the list grows during the loop
        for outcome in interpreter.outcomes(state):
            assert outcome.state is not None, outcome.fault
            if outcome.state not in known and elapsed(model, outcome.state) <= END:
                known.add(outcome.state)
                states.append(outcome.state)
    probes = {name: getattr(type(model), name) for name in PROBES}
    return {name for name, probe in probes.items() if not all(interpreter.evaluate(probe, one) for one in states)}


@pytest.mark.middle
@batches(5, full=330)
def test_requests_and_replies(seeds: range, tmp_path) -> None:
    for seed in seeds:
        model = generated(seed, tmp_path)
        violated = violated_probes(resized(model, {"net": 4}))
        result = dispatch(Request(model, properties=PROBES), "explorer")
        expected = {name: Outcome.VIOLATED if name in violated else Outcome.HOLDS for name in PROBES}
        assert {name: result.verdict(name).outcome for name in PROBES} == expected, seed
