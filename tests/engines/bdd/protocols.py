"""Random protocols on links that keep their order, with properties of states and of runs."""

from __future__ import annotations

from random import Random

from hypothesis import strategies as st

from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from tests.generation.drawing import strategy_of
from tests.random_models import RandomModel

HEADER = """
from conclave import *


class M(Crashes):
    n = Param(2)
    crashes = Param({crashes})
    phase = Map(Crashes.Node, Range(3))
    budget = Map(Crashes.Node, Range(3), initial={budget})
    net = Network(Crashes.Node, carries=Range(3), {network})

    def wake(self, i):
        self.say(i, 0, False)

    def say(self, i, message, is_free):
        if is_free:
            if not any(m == message for m in self.net.between(i, 1 - i)):
                self.net.send(i, 1 - i, message)
        elif self.budget[i] > 0:
            self.budget[i] -= 1
            self.net.send(i, 1 - i, message)
"""

FORMULAS = (
    "eventually(self.p)",
    "eventually_always(self.p)",
    "always_eventually(self.p)",
    "leads_to(self.p, self.q)",
    "recoverable(self.p)",
    "implies(always_eventually(self.q), eventually(self.p))",
    "eventually_always(self.p) | always_eventually(self.q)",
    "implies(eventually_always(~step('first')), always_eventually(self.p))",
    "always(implies(self.p, eventually_always(self.q)))",
    "until(self.p, self.q)",
)


def protocol(rng: Random) -> RandomModel:
    def test(i: str, of_links: int) -> str:
        k, link = rng.randrange(3), rng.choice([f"{i}, 1 - {i}", f"1 - {i}, {i}"])
        if rng.randrange(100) < 100 - of_links:
            return f"self.phase[{i}] {rng.choice(['==', '!=', '<=', '>='])} {k}"
        return rng.choice(
            [
                f"self.net.count({link}) == 0",
                f"any(m == {k} for m in self.net.between({link}))",
                f"all(m != {k} for m in self.net.between({link}))",
                f"self.net.count({link}) >= 2",
                f"sum(m == {k} for m in self.net.between({link})) <= 1",
            ]
        )

    def action() -> str:
        parts = [f"self.phase[i] = {rng.choice(['0', '1', '2', '2', 'min(self.phase[i] + 1, 2)'])}"]
        parts += [f"self.say(i, {rng.randrange(3)}, {rng.random() < 0.4})"] * (rng.random() < 0.7)
        return "; ".join(parts + ["self.net.drop(i, 1 - i)"] * (rng.random() < 0.05))

    def fair() -> str:
        return rng.choice(["", "", "", "", ", fair=None", ", fair='strong'", ", fair='weak per node'"])

    faults = rng.choice(["", "", "losses=1, ", "duplicates=1, ", "losses=UNLIMITED, "])
    network = faults + rng.choice(["capacity=6", "capacity=6", "capacity=2", ""])
    lines = [HEADER.format(crashes=int(rng.random() < 0.3), budget=rng.choice([1, 2]), network=network)]
    for name in ("first", "second")[: rng.choice([1, 2])]:
        lines += [f"    @rule(i=Crashes.Node{fair()})", f"    def {name}(self, i):"]
        lines += [f"        when(self.phase[i] == {rng.randrange(2) * (name != 'first')} and {test('i', 50)})"]
        lines += [f"        {action()}"]
    lines += [f"    @receive(net{fair()})", "    def on_message(self, i, sender, message):"]
    lines += [f"        when(message != {rng.randrange(3)} or {test('i', 0)})"] * (rng.random() < 0.3)
    for k in range(3):
        lines += [f"        if message == {k} and {test('i', 15)}:", f"            {action()}"]
    for name in "pq":
        lines += [
            f"    def {name}(self):",
            f"        return {test('0', 20)} {rng.choice(['or', 'and'])} {test('1', 20)}",
        ]
    lines += ["    @invariant", "    def safe(self):", f"        return self.p() or {test('1', 40)}"]
    for k, formula in enumerate(rng.sample(FORMULAS, 4)):
        lines += ["    @temporal", f"    def claim_{k}(self):", f"        return {formula}"]
    return RandomModel("\n".join(lines) + "\n", ())


def protocols() -> st.SearchStrategy[RandomModel]:
    return strategy_of(protocol)


def explored(made: RandomModel, memory: int) -> tuple[Request, Run | None]:
    """The request for a protocol, and the explorer's answer unless that has a model error or leaves something open."""
    request = Request(made.model(), memory=memory, threads=1, options={"exhaustive": True}, max_states=20_000)
    truth = run_engine(request)
    if any(one.outcome in (Outcome.MODEL_ERROR, Outcome.UNKNOWN) for one in truth.verdicts):
        return request, None
    return request, truth
