"""Random protocols of three nodes in which some messages commute, and others matter only if they are late."""

from __future__ import annotations

import re
from pathlib import Path
from random import Random
from string import ascii_lowercase

from hypothesis import strategies as st

from tests.generation.chooser import Chooser
from tests.generation.drawing import in_turn, strategy_of
from tests.random_models import RandomModel

HEADER = """
from conclave import *


class M(Crashes):
    n = Param(3)
    crashes = Param({crashes})
    restarts = Param({restarts})
    Time = {time}
    Message = Record(kind=Range(3), time=Time)
    phase = Map(Crashes.Node, Range(3))
    heard = Map(Crashes.Node, Set(Crashes.Node))
    total = Map(Crashes.Node, {total})
    clock = Map(Crashes.Node, Time)
    budget = Map(Crashes.Node, Range(3), initial=lambda m: {budgets})
    net = Network(Crashes.Node, carries=Message, {network})
    flag = Var(Bool)
    log = Var(Fifo(Range(3), capacity=2))

    def say(self, i, j, kind):
        self.net.send(i, j % 3, self.Message(kind=kind, time=self.clock[i]))

    def spend(self, i, kind, targets):
        if self.budget[i] > 0:
            self.budget[i] -= 1
            for j in targets:
                self.say(i, j, kind)
"""

FORMULAS = (
    "eventually(self.p)",
    "eventually_always(self.p)",
    "always_eventually(self.p)",
    "leads_to(self.p, self.q)",
    "recoverable(self.p)",
    "AG(implies(self.p, EF(self.q)))",
    "eventually(self.q) | eventually_always(self.p)",
    "until(self.p, self.q)",
    "always(self.p)",
)

RACES = {
    "variables": ("if message.kind == 0:", "    self.phase[i] = (sender - i) % 3"),
    "links": (
        "if message.kind == 0:",
        "    self.say(i, i + 1, (sender - i) % 3)",
        "else:",
        "    self.phase[i] = message.kind",
    ),
    "guards": ("when(message.kind != 0 or len(self.heard[i]) == 0)", "self.heard[i].add(sender)"),
}
"""Endings of a handler, by where the order of two senders shows. The random actions rarely tell senders apart."""


def protocol(rng: Random, is_symmetric: bool = False, is_ring: bool = False, race: str | None = None) -> RandomModel:
    """A random protocol. A symmetric one stays the same if the nodes are rotated.

    In a ring, each node sends only to the next one. With one of ``RACES``, two messages compete for a node.
    """
    chance = Chooser(rng).chance
    has_counter, has_timer, has_cycles = chance(20), chance(8), chance(30 if is_ring else 12)

    def test(i: str, of_links: int = 0) -> str:
        k, link = rng.randrange(3), rng.choice([f"{i}, ({i} + 1) % 3", f"({i} + 2) % 3, {i}"])
        if chance(of_links):
            return rng.choice(
                [
                    f"self.net.count({link}) == 0",
                    f"any(m.kind == {k} for m in self.net.between({link}))",
                    f"all(m.kind != {k} for m in self.net.between({link}))",
                    f"all(m.kind != self.phase[{i}] for m in self.net.between({link}))",
                    f"self.net.count({link}) <= 1",
                    f"sum(m.kind == {k} for m in self.net.between({link})) <= 1",
                ]
            )
        return rng.choice(
            [
                *[f"self.phase[{i}] {rng.choice(['==', '!=', '<=', '>='])} {k}"] * 4,
                f"len(self.heard[{i}]) {rng.choice(['<', '=='])} {rng.choice([1, 2])}",
                f"self.total[{i}] != {rng.choice([1, 2])}",
                f"self.budget[{i}] == 0",
                rng.choice(["self.flag", "not self.flag", "len(self.log) < 1", f"self.alive[({i} + 1) % 3]"]),
            ]
        )

    def send() -> str:
        targets = rng.choice(
            ["[i + 1]", "[i + 2]", "[i + 1, i + 2]", "[i + 1, i + 1]", "[i + 2]" if is_symmetric else "[0]"]
        )
        targets = rng.choice(["[i + 1]", "[i + 1]", "[i + 1, i + 1]"]) if is_ring else targets
        return f"self.spend(i, {rng.randrange(3)}, [j for j in {targets} if j % 3 != i])"

    def action(kind: int | None) -> str:
        commuting = [f"self.phase[i] = max(self.phase[i], {rng.randrange(1, 3)})", "self.total[i] += 1", send()]
        other = [f"self.phase[i] = {rng.randrange(3)}"] * 3 + [
            "self.total[i] = 0",
            "self.flag = True",
            "self.log.append(self.phase[i])",
            "self.net.drop((i + 2) % 3, i)",
            f"assert {test('i')} or {test('i')}",
        ]
        if kind is not None:
            commuting += ["pass", "self.heard[i].add(sender)", "self.clock[i] = max(self.clock[i], message.time)"]
            target = rng.choice(["i + 1" if is_ring else "sender", "i + 1"])
            commuting += [f"self.say(i, {target}, {(kind + 1) % 3})"] * 3 * (kind < 2 or has_cycles)
        if has_counter:
            commuting += ["self.clock[i] += 1"] * 2
        return rng.choice(commuting if chance(50 if is_ring else 75) else other)

    def fair() -> str:
        return rng.choice([""] * 8 + [", fair=None", ", fair='strong'"] + [", prompt=True"] * 10 * has_timer)

    def budgets() -> list[int]:
        if race and not is_symmetric:
            return rng.sample([0, 1, 1], 3)
        return [rng.choice([0, 1, 1, 2]) for _ in range(3)] if chance(60) and not is_symmetric else [1, 1, 1]

    crashes = int(chance(40))
    faults = rng.choice(["", "", "", "", "", "losses=1, ", "duplicates=1, ", "order=ANY, "])
    lines = [
        HEADER.format(
            crashes=crashes,
            restarts=int(crashes and chance(25)),
            time=f"Counter(spread={rng.choice([1, 2])})" if has_counter else "Range(1)",
            total=rng.choice(["Range(8)" if has_cycles else "int", "Range(8)", "Range(3)"]),
            budgets=budgets(),
            network=faults + rng.choice(["capacity=5", "capacity=2", *["", ""] * (not has_cycles)]),
        )
    ]
    lines += ["    timer = Timer(Crashes.Node, most=1)"] * has_timer
    if chance(50):
        lines += [
            "    def forget(self, i):",
            "        self.phase[i] = self.total[i] = 0",
            "        self.heard[i].clear()",
        ]
    lines += [f"    @rule(i=Crashes.Node{fair()})", "    def start(self, i):", "        when(self.budget[i] > 0)"]
    lines += [f"        when({test('i')})"] * chance(0 if race else 30) + [f"        {action(None)}"] * chance(40)
    lines += ["        self.timer[i] = 1"] * has_timer
    lines += ["        self.spend(i, 0, [i + 1, i + 2])" if race else f"        {send()}"]
    if chance(60):
        lines += [f"    @rule(i=Crashes.Node{fair()})", "    def expire(self, i):"]
        lines += [f"        when(self.phase[i] == {rng.randrange(2)} and {test('i', 60)})"]
        lines += ["        when(self.timer[i] == 0)"] * has_timer + [f"        within({test('i')})"] * chance(20)
        lines += ["        self.phase[i] += 1"] + [f"        {action(None)}"] * chance(50)
    lines += [f"    @receive(net{fair()})", "    def on_message(self, i, sender, message):"]
    lines += [f"        when(message.kind != {rng.randrange(3)} or {test('i')})"] * chance(15)
    for kind in range(3):
        lines += [f"        if message.kind == {kind} and {test('i', 10) if chance(50) else True}:"]
        lines += [f"            {action(kind)}" for _ in range(rng.choice([1, 1, 2]))]
    if race:
        lines += [f"        {line}" for line in RACES[race]]
    for name in "pqr":
        first, second = (test(str(rng.randrange(3)), 10) for _ in range(2))
        if chance(40) or is_symmetric:
            first, second = f"{rng.choice(['all', 'any'])}({test('i')} for i in self.Node if self.alive[i])", "False"
        lines += [f"    def {name}(self):", f"        return {first} or {second}"]
    if chance(60):
        lines += [f"    @{rng.choice(['invariant', 'invariant', 'reachable'])}", "    def safe(self):"]
        lines += ["        return self.r()" if lines[-2].endswith("invariant") else "        return not self.r()"]
    if race:  # the search forgets variables that nothing reads, and with them the winner
        lines += ["    @temporal", "    def claim_outcome(self):", "        return eventually_always(self.outcome)"]
        lines += ["    def outcome(self):"]
        weight = "self.phase[i] + self.total[i] + self.budget[i] + len(self.heard[i]) + self.flag"
        lines += [f"        return all(({weight}) % 2 == {rng.randrange(2)} for i in self.Node)"]
    if chance(10):
        lines += ["    @step_property", "    def steady(self, after):", "        return after.r() or not self.r()"]
    for k, formula in enumerate(rng.sample(FORMULAS, 2)):
        lines += ["    @temporal", f"    def claim_{k}(self):", f"        return {formula}"]
    return RandomModel("\n".join(lines) + "\n", ())


def protocols(is_symmetric: bool = False, is_ring: bool = False) -> st.SearchStrategy[RandomModel]:
    """Half of them have a race, except in a ring, in which a node hears from only one other."""
    races = st.none() if is_ring else in_turn(None, *RACES, None, None)
    return races.flatmap(lambda race: strategy_of(protocol, is_symmetric, is_ring, race))


def pinned_protocol(name: str) -> RandomModel:
    return RandomModel((Path(__file__).parent / "pinned" / f"{name}.py").read_text(), ())


VARIABLES = ("phase", "heard", "total", "clock", "budget", "net", "flag", "log", "lamp", "stage", "hour")
EXCUSES = ("self.q()", "self.hour < 3", "self.hour < 3")
"""A violation that needs more than confluent steps is met only after a state has been stored and permuted."""


def observed_protocol(rng: Random) -> RandomModel:
    """A protocol, mostly a symmetric one, with a ``lamp`` that only properties read, and with random names.

    A property may be about a single node, which makes its lamp live while those of other nodes are dead.
    """
    source = protocol(rng, is_symmetric=rng.random() < 0.8).source
    is_lit = rng.choice([True, False])
    dark_phase = rng.choice([1, 1, 2])
    lines = [
        f"    lamp = Map(Crashes.Node, Bool, initial={is_lit})",
        "    stage = Map(Crashes.Node, Range(3))",
        "    @rule(i=Crashes.Node)",
        "    def advance(self, i):",
        "        when(self.stage[i] < 2)",
        "        self.stage[i] += 1",
        f"        self.lamp[i] = (self.stage[i] != {dark_phase}) == {is_lit}",
        "    hour = Var(Range(4))",
        "    @rule(fair=None)",
        "    def strike(self):",
        "        when(self.hour < 3)",
        "        self.hour += 1",
        "    @invariant",
        "    def apart(self):",
        f"        waiting = sum(self.stage[i] == {rng.choice([1, 1, 1, 2])} for i in self.Node)",
        f"        return waiting < {rng.choice([2, 3, 3])} or {rng.choice(EXCUSES)}",
        "    def shines(self):",
        f"        return self.lamp[{rng.randrange(3)}] != {is_lit}",
    ]
    if rng.random() < 0.2:
        lines[-1] = f"        return {rng.choice(['any', 'all'])}(self.lamp[i] != {is_lit} for i in self.Node)"
    formula = rng.choice(FORMULAS).replace("self.p", "self.shines")
    lines += ["    @temporal", "    def claim_lamp(self):", f"        return {formula}"]
    source += "\n".join(lines) + "\n"

    # Names decide the order of the cells, and so which state represents an orbit.
    for name in VARIABLES:
        source = re.sub(rf"(?<![=\w])(?<!message\.){name}\b", f"{rng.choice(ascii_lowercase)}_{name}", source)
    return RandomModel(source, ())


def observed_protocols() -> st.SearchStrategy[RandomModel]:
    return strategy_of(observed_protocol)
