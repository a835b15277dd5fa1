"""Generates models that send bursts of messages, on unordered links or with partial sends."""

from random import Random

from conclave import ANY
from conclave.loading.find_model import find_model

UNORDERED = {"order": ANY}
PARTIAL = {"partial_sends": True, "crashes": 1}
FEATURES = [UNORDERED | PARTIAL, UNORDERED, PARTIAL]
FAULTS = [
    {},
    {"losses": 1},
    {"duplicates": 1},
    {"losses": 1, "duplicates": 1},
    {"crashes": 1, "restarts": 1},
    {"slow_links": 1},
    {"slow_links": 1, "losses": 1},
]

BURSTS = """
from conclave import Election, Map, Network, Range, invariant, receive, restart_timer, timeout, when


class Bursts(Election):
    sent = Map(Election.Node, Range(4))
    last = Map(Election.Node, Range(3))
    heard = Map(Election.Node, Range(4))
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    net = Network(Election.Node, carries=Range(3))

    @timeout(i=Election.Node, after={period})
    def beat(self, i):
        when(i == 0 and self.sent[i] < {rounds})
        for j in self.Node:
            if j != i:
                for offset in {offsets}:
                    self.net.send(i, j, (self.sent[i] + offset) % 3)
        self.sent[i] += 1

    @timeout(i=Election.Node, after={silence})
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    @receive(net)
    def on_beat(self, i, sender, number):
        when({guard})
        self.last[i] = number
        self.heard[i] = min(self.heard[i] + 1, 3)
        if {is_fresh}:
            restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leads[i]
"""
PROBE = """
    @invariant
    def probe_{0}(self):
        return not any(
            self.sent[0] == {1} and self.last[i] == {2} and self.heard[i] == {3} and {4} for i in self.Node if i != 0
        )
"""
GUARDS = ["True", "True", "number != self.last[i]", "number != 0 or self.leads[i]", "number == self.heard[i] % 3"]
OBSERVED = ["self.leads[i]", "not self.leads[i]", "self.net.count(0, i) == 0", "1 in self.net.between(0, i)"]


def bursts(seed, folder, **further):
    """Return a model whose invariants ask which messages can have arrived by which time."""
    random = Random(seed)
    n = random.choice([2, 2, 3])
    offsets = random.choice([(0,), (1,), (0, 1), (2, 1), (1, 1)][: 5 if n == 2 else 2])
    source = BURSTS.format(
        period=random.choice([1, 2, (1, 2), (2, 3)]),
        rounds=4 - len(offsets),
        offsets=offsets,
        silence=random.randint(3, 7),
        guard=random.choice(GUARDS),
        is_fresh=random.choice(["True", "number == 0", "number == 1"]),
    )
    for k in range(16):
        source += PROBE.format(k, random.randint(1, 3), random.randrange(3), k % 4, random.choice(OBSERVED))
    path = folder / f"bursts_{seed}.py"
    path.write_text(source)
    faults = {"slow_links": 0} | FEATURES[seed % len(FEATURES)] | random.choice(FAULTS)
    if faults["slow_links"]:
        faults["longest_stall"] = random.randint(1, 4)
    parameters = {"n": n, "latency": random.randrange(4)} | faults | further
    return find_model(str(path))(**parameters)
