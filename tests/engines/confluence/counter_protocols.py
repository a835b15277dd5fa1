"""Random protocols whose messages carry unbounded counters, on links without a capacity."""

from __future__ import annotations

from random import Random
from typing import NamedTuple

from hypothesis import strategies as st

from tests.generation.drawing import strategy_of
from tests.random_models import RandomModel


class Format(NamedTuple):
    """A type of messages, with the source text that builds a message and that takes it apart.

    build: an expression in ``kind``, which is 0 or 1, and ``i``, the sender.
    kind, term: expressions in the message ``m`` and its receiver ``i``.
    """

    carries: str
    build: str
    kind: str
    term: str


FORMATS = (
    Format("Term", "self.term[i]", "1", "m"),
    Format("Pair", "self.Pair(kind=kind, term=self.term[i])", "m.kind", "m.term"),
    Format(
        "Optional(Term)", "self.term[i] if kind else None", "int(m is not None)", "self.term[i] if m is None else m"
    ),
    Format("Ask | Tell", "Tell(self.term[i]) if kind else Ask(self.term[i])", "int(isinstance(m, Tell))", "m.term"),
    Format(
        "Nudge | Tell",
        "Tell(self.term[i]) if kind else Nudge()",
        "int(isinstance(m, Tell))",
        "m.term if isinstance(m, Tell) else self.term[i]",
    ),
    Format("Stamped", "self.Stamped(kind=kind, term=self.term[i], mark=self.mark[i])", "m.kind", "m.term"),
)

PARITY = "sum(self.phase[i] + self.budget[i] + self.ticks[i] for i in self.Node) % 2 == 0"
"""Reads these variables in every state, so that none is reset, and the numbers of terminal states can be compared."""

TEMPLATE = """
from dataclasses import dataclass
from typing import Annotated

from conclave import *

Term = Counter(spread={spread})
Mark = {mark}


@dataclass(frozen=True)
class Ask:
    term: Annotated[int, Term]


@dataclass(frozen=True)
class Tell:
    term: Annotated[int, Term]


@dataclass(frozen=True)
class Nudge:
    pass


class M(Crashes):
    n = Param({n})
    crashes = Param({crashes})
    restarts = Param({restarts})
    Pair = Record(kind=Range(2), term=Term)
    Stamped = Record(kind=Range(2), term=Term, mark=Mark)
    term = Map(Crashes.Node, Term)
    phase = Map(Crashes.Node, Range(3))
    budget = Map(Crashes.Node, Range(4), initial=lambda m: {budgets})
    ticks = Map(Crashes.Node, Range(4), initial=lambda m: {ticks})
    {marks}
    net = Network(Crashes.Node, carries={format.carries}{faults})

    def say(self, i, j, kind):
        self.net.send(i, j % self.n, {format.build})

    @rule(i=Crashes.Node)
    def start(self, i):
        when(self.budget[i] > 0)
        self.budget[i] -= 1
        {start}

    @rule(i=Crashes.Node)
    def tick(self, i):
        when(self.ticks[i] > 0)
        self.ticks[i] -= 1
        self.term[i] += 1

    @rule(i=Crashes.Node{fairness})
    def expire(self, i):
        when({expires})
        {expire}

    @receive(net)
    def hear(self, i, sender, m):
        kind = {format.kind}
        seen = {format.term}
        {hear}

    @{scope}
    def safe(self):
        return {safe}

    def settled(self):
        return {settled}

    @temporal
    def claim(self):
        return {formula}(self.settled)
"""


def counter_protocol(rng: Random, form: Format) -> RandomModel:
    """A random protocol. Its counters may grow forever, but its links stay short."""
    has_marks = form.carries == "Stamped"
    n = rng.choice([2, 2, 2, 3])
    crashes = rng.choice([0, 0, 1])

    def send() -> str:
        return f"self.say(i, i + {rng.randrange(1, n)}, {rng.randrange(2)})"

    def local_action() -> str:
        actions = ["self.term[i] += 1"] * 3 + ["self.term[i] += 2", f"self.phase[i] = {rng.randrange(3)}"]
        return rng.choice(actions + ["self.mark[i] = self.term[i]" if is_one_kind else "self.mark[i] += 1"] * has_marks)

    def reaction() -> str:
        tests = [f"seen {rng.choice(['<', '==', '>', '>=', '!='])} self.term[i]"] * 4
        tests += ["True", "seen > self.term[i] + 1", f"kind == {rng.randrange(2)}", "self.phase[i] == 1"]
        tests += ["m.mark < self.mark[i]"] * 2 * has_marks
        actions = ["self.term[i] = max(self.term[i], seen)"] * 3 + ["self.term[i] = seen", local_action()]
        actions += [f"self.phase[i] = max(self.phase[i], {rng.randrange(1, 3)})", "self.phase[i] = 2"]
        actions += ["self.mark[i] = max(self.mark[i], m.mark)"] * 2 * has_marks
        actions += ["assert self.phase[i] < 2"] * (rng.randrange(4) == 0)
        return f"if {rng.choice(tests)}: {rng.choice(actions)}"

    def observation() -> str:
        phase = f"self.phase[{rng.randrange(n)}] != {rng.randrange(1, 3)}"
        terms = f"self.term[0] {rng.choice(['<=', '>=', '=='])} self.term[1] + {rng.randrange(2)}"
        return rng.choice([phase, phase, terms, f"not (self.alive[0] and self.alive[1]) or {terms}"])

    is_one_kind = rng.randrange(2) == 0
    start = [local_action() for _ in range(rng.randrange(2))] + [send() for _ in range(rng.choice([1, 1, 4 - n]))]
    rng.shuffle(start)

    # A handler sends at most one message, so that the number in transit is bounded.
    hear = [reaction() for _ in range(rng.choice([1, 2, 2, 3]))]
    answers = rng.choice(["False", "kind == 0", "seen < self.term[i]", "seen <= self.term[i]", "True"])
    hear.insert(rng.randrange(len(hear) + 1), f"if {answers}: self.say(i, {rng.choice(['sender', 'i + 1'])}, 1)")

    link = "(i + 1) % self.n, i"
    waits = ["True", "True", "self.budget[i] == 0", f"self.net.count({link}) == 0"]
    waits += [f"all({form.kind} == 0 for m in self.net.between({link}))"]
    expire = [f"self.phase[i] = {rng.randrange(3)}", local_action()]

    source = TEMPLATE.format(
        format=form,
        spread=rng.choice([1, 1, 1, 2]),
        mark="Term" if is_one_kind else "Counter(spread=1)",
        marks="mark = Map(Crashes.Node, Mark)" * has_marks,
        n=n,
        crashes=crashes,
        restarts=crashes * rng.choice([0, 0, 1]),
        budgets=[rng.choice([1, 4 - n]), *(rng.randrange(2) for _ in range(n - 1))],
        ticks=[rng.randrange(4) for _ in range(2)] + [1] * (n - 2),
        faults=rng.choice(["", "", "", ", losses=1", ", duplicates=1"]),
        start="\n        ".join(start),
        fairness=rng.choice(["", ", fair=None"]),
        expires=f"self.phase[i] == {rng.randrange(3)} and {rng.choice(waits)}",
        expire="\n        ".join(expire),
        hear="\n        ".join(hear),
        scope=rng.choice(["invariant", "invariant", "reachable"]),
        safe=f"{observation()} or {observation()}",
        settled=rng.choice([observation(), PARITY, PARITY]),
        formula=rng.choice(["eventually", "eventually_always", "recoverable"]),
    )
    return RandomModel(source, ())


def counter_protocols(form: Format) -> st.SearchStrategy[RandomModel]:
    return strategy_of(counter_protocol, form)
