"""Generates models that store and compare an ``Instant``."""

from random import Random

from conclave.loading.find_model import find_model
from tests.engines.zones import generated_timers

HEAD = """from conclave import *
class Generated(Election):
    own = Map(Election.Node, Instant, initial={initial})
    maybe = Var(Optional(Instant))
    row = Var(Record(since=Instant, is_set=Bool))
    at = Map(Election.Node, Range(3))
    def forget(self, i):
        self.own[i] = 0
    def is_leader(self, i):
        return self.at[i] > 0 and {test}
"""


def generated(seed, folder):
    """Return a model that also compares instants of the past, and with 0, None and ``START``."""
    random = Random(seed)
    stored = ["self.own[i]", "self.row.since", "(self.maybe or 0)"]

    def test():
        one, other, third = random.sample([*stored, "self.now(i)"], 3)
        sign = random.choice(["<", "<=", ">", ">=", "==", "!="])
        number = random.randint(-1, 2)
        return random.choice(
            [
                f"self.now(i) - {random.choice(stored)} {sign} {number}",
                f"{one} {sign} {other} + {number}",
                f"{one} {sign} {random.choice([0, 'START + 2'])}",
                f"abs({one} - {other}) {sign} 1",
                f"sorted([{one}, {other}, {third}])[1] + {number} {sign} self.now(i)",
                f"(self.maybe is None or self.maybe {sign} {one})",
                f"self.maybe == {one}",
            ]
        )

    def action():
        target = random.choice(["self.own[i]", "self.row.since", "self.maybe"])
        reading = f"self.now(i) + {random.randint(-1, 3)}"
        return random.choice(
            [
                *[f"{target} = {reading}"] * 3,
                f"{target} = {random.choice([0, 'START'])}",
                f"self.own[i] = {random.choice(['min', 'max'])}(self.own[i], {random.choice([reading, *stored])})",
                f"self.own[i] = self.row.since + {random.randint(-1, 1)}",
                f"self.maybe = {random.choice([None, 'self.row.since'])}",
            ]
        )

    source = HEAD.format(initial=random.choice([0, "START", "START + 2"]), test=test())
    for number in range(3):
        decorator = random.choice(["timeout(after=2, ", "timeout(after=(1, 2), ", *["rule(prompt=True, "] * number])
        guard = test() if random.random() < 0.3 else "self.n > 0"
        parts = {"guard": guard, "test": test(), "action": action(), "last_action": action()}
        source += generated_timers.STEP.format(decorator=decorator, number=number, at=number, **parts)
        source += generated_timers.INVARIANT.format(number=number, at=number, test=test(), other_test=test())
    path = folder / f"past_{seed}.py"
    path.write_text(source)
    faults = random.choice([{}, {"crashes": 1, "restarts": 1}, {"pauses": 1}, {"start_within": 1}])
    return find_model(str(path))(n=2, **faults)
