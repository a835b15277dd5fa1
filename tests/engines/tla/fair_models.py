"""Small random models with every kind of fairness, and formulas that TLA+ can state."""

from random import Random

from tests.random_models import RandomModel

FAIRNESS = ['"weak"', '"strong"', "None", '"weak per rule"', '"strong per rule"']
TESTS = ["self.x == 0", "self.x != 1", "self.x == 2", "self.x == k", "self.flag", "not self.flag", "True"]
EFFECTS = ["self.x = k", "self.x = (self.x + 1) % 3", "self.flag = not self.flag", "self.flag = k == 0", "pass"]
EFFECTS += ["within(self.count < 2); self.count += 1", "when(self.net.count(0, 1) < 2); self.net.send(0, 1, k == 0)"]
GF, FG = "always(eventually({}))", "eventually(always({}))"
SHAPES = [
    "eventually(P)",
    "leads_to(P, Q)",
    FG.format("P"),
    f"{GF.format('P')} | {FG.format('Q')}",
    f"implies({GF.format('P')}, {GF.format('Q')})",
    f"implies({FG.format('P')} | {FG.format('Q')}, {GF.format('R')})",
    f"implies({GF.format('P')} & ({FG.format('Q')} | {FG.format('~Q')}), eventually(R))",
    f"implies({FG.format('~step("slip")')}, {GF.format('P')})",
]


def fair_model(seed):
    rng = Random(seed)
    order = rng.choice(["FIFO", "ANY"])
    lines = [
        "from conclave import *",
        "class M(Model):",
        "    Node = Range(2)",
        "    x = Var(Range(3))",
        "    flag = Var(bool)",
        "    count = Var(Range(3))",
        f"    net = Network(Node, carries=bool, order={order}, capacity=2, losses={rng.choice(['0', 'UNLIMITED'])})",
        f"    @receive(net, fair={rng.choice(FAIRNESS[:2])})",
        "    def take(self, i, sender, message):",
        "        self.flag = message",
        "    @fault",
        "    def slip(self):",
        "        when(self.x == 2); self.x = 1",
        "    def is_at(self, k):",
        "        return self.flag if k == 3 else self.x == k",
    ]
    for k in range(rng.randint(2, 4)):
        lines += [f"    @rule(k=Range(2), by=None, fair={rng.choice(FAIRNESS)})", f"    def step_{k}(self, k):"]
        lines.append(f"        when({rng.choice(TESTS)}); {rng.choice(EFFECTS)}")
    for k, shape in enumerate(rng.sample(SHAPES, 4)):
        for letter, place in zip("PQR", rng.sample(range(4), 3), strict=True):
            shape = shape.replace(letter, f"{rng.choice(['', '~'])}atom(self.is_at, arguments=({place},))")
        lines += ["    @temporal", f"    def claim_{k}(self):", f"        return {shape}"]
    return RandomModel("\n".join(lines) + "\n", ()).model()
