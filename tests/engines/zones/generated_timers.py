"""Generates models that set, copy and compare a ``Timer``."""

from random import Random

from conclave.language.network import ANY
from conclave.loading.find_model import find_model

HEAD = """from conclave import *
class Generated(Election):
    own = Timer(Election.Node, most=30)
    row = Timer(most=30, initial={initial})
    at = Map(Election.Node, Range(3))
"""
RECEIPT = """    net = Network(Election.Node, carries=Bool, capacity=2)
    @receive(net, prompt={is_prompt})
    def hear(self, i, sender, message):
        if message and {test}:
            {action}
"""
SENDING = """        for j in self.Node:
            if j != i and self.net.count(i, j) < 2:
                self.net.send(i, j, {test})
"""
STEP = """    @{decorator}i=Election.Node)
    def step{number}(self, i):
        when(self.at[i] == {at} and {guard})
        if {test}:
            {action}
        {last_action}
        self.at[i] = ({at} + 1) % 3
"""
INVARIANT = """    @invariant
    def avoids{number}(self):
        return not any(self.at[i] == {at} and {test} and {other_test} for i in self.Node)
"""


def generated(seed, folder):
    """Return a model that sets, copies and compares timers. They may run for 30 ticks, but are set to at most 6."""
    random = Random(seed)
    has_timeouts = seed % 4 >= 2
    has_network = random.random() < 0.25
    has_offsets = random.random() < 0.5  # with copies in both directions, these would make every value a cut

    def timer():
        return random.choice(["self.own[i]", "self.own[i]", "self.row"])

    def test():
        sign = random.choice(["<", "<=", ">", ">=", "==", "!="])
        if random.random() < 0.25:
            return f"self.own[i] {sign} self.row + {random.randint(-1, 1)}"
        return f"{random.choice(['', '', '2 * '])}{timer()} {sign} {random.choice([0, 1, 2, 3, 'self.at[i]'])}"

    def action():
        length = random.randint(1, 6)
        copy = f"self.own[i] = max(self.row - {random.randint(1, 2)}, 0)" if has_offsets else "self.row = self.own[i]"
        extreme = f"self.own[i] = {random.choice(['min', 'max'])}(self.own[i], {random.choice([length, 'self.row'])})"
        return random.choice([*[f"{timer()} = {length}"] * 4, f"{timer()} = 0", copy, extreme])

    def decorator(number):
        least = random.randint(1, 4)
        durations = [least, (least, least + 2), f"lambda m, i: {least} + sum(m.at[j] == 1 for j in m.Node)"]
        if has_timeouts and (number % 3 == 0 or random.random() < 0.5):
            return f"timeout(after={random.choice(durations)}, "
        if number != 1 and seed % 8 == 5 and random.random() < 0.6:
            return "timeout("
        if number != 1 and random.random() < 0.1:
            return "rule(fair=None, "
        return f"rule(prompt={number == 1 or (number % 3 != 0 and random.random() < 0.6)}, "

    source = HEAD.format(initial=random.choice([0, 0, 3]))
    if has_network:
        source += RECEIPT.format(is_prompt=random.random() < 0.5, test=test(), action=action())
    for number in range(5):
        guard = test() if number > 2 or (number and random.random() < 0.4) else "self.n > 0"
        parts = {"guard": guard, "test": test(), "action": action(), "last_action": action()}
        source += STEP.format(decorator=decorator(number), number=number, at=number % 3, **parts)
        if has_network and number == 0:
            source += SENDING.format(test=test())
    for number in range(3):
        source += INVARIANT.format(number=number, at=number, test=test(), other_test=test())
    source += f"    def is_leader(self, i):\n        return self.at[i] != {random.randrange(3)} and {test()}\n"

    path = folder / f"timers_{seed}.py"
    path.write_text(source)
    faults = [{}, {"crashes": 1}, {"pauses": 1}]
    if has_network:
        faults = [{}, {"order": ANY}, {"crashes": 1, "partial_sends": True}]
    parameters = random.choice(faults)
    if has_timeouts and has_network:
        parameters |= {"longest_stall": 2, "latency": random.randrange(2)}
    elif has_timeouts and random.random() < 0.3:
        parameters["leader_within"] = random.randint(2, 8)
    return find_model(str(path))(n=2, **parameters)
