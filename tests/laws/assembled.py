"""Generates elections from parts that use the whole language. Some fault or declaration decides each part's verdict.

An ``Assembly`` keeps the meaning of a model apart from its spelling: the names, the class that has each part, and the
place of each default. So a law can change the one and keep the other.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from random import Random
from textwrap import dedent, indent
from typing import Any

from conclave import ANY
from tests.laws.question import Question

OFF = {"losses": "0", "duplicates": "0", "order": "FIFO"}
"""The fault arguments of a network."""

GIVEN, PARAM, PLAIN, INHERITED = SPELLINGS = ("given", "param", "plain", "inherited")
"""Where the value of a parameter stands: in the call, as a ``Param`` or a plain value in the class, or in its base."""


@dataclass(frozen=True)
class Part:
    """Members of a class. ``$name`` is a name that may be replaced, and ``READS`` a place for idle statements.

    faults: the parameters that bear on the part, each with a value that turns it on.
    same: another spelling of some text.
    """

    text: str
    faults: dict[str, Any] = field(default_factory=dict)
    same: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True)
class Assembly:
    parts: tuple[Part, ...]
    values: dict[str, Any]
    spellings: dict[str, str]
    inherited: int
    """So many of the parts are in a base class."""
    names: dict[str, str] = field(default_factory=dict)
    reads: tuple[str, ...] = ()

    @property
    def faults(self) -> dict[str, Any]:
        return {name: value for part in self.parts for name, value in part.faults.items()}

    @property
    def own_names(self) -> list[str]:
        return list(dict.fromkeys(re.findall(r"\$(\w+)", "".join(part.text for part in self.parts))))

    def with_values(self, **values: Any) -> Assembly:
        return replace(self, values=self.values | values)

    @property
    def question(self) -> Question:
        base = self._body(self.parts[: self.inherited], self._defaults(INHERITED))
        own = self._body(self.parts[self.inherited :], self._defaults(PARAM, PLAIN))
        source = f"from conclave import *\n\nclass Base(Election):\n{base}\n\nclass Assembled(Base):\n{own}\n"
        given = {name: value for name, value in self.values.items() if self.spellings.get(name, GIVEN) == GIVEN}
        return Question(source, tuple(given.items()))

    def _defaults(self, *spellings: str) -> list[str]:
        chosen = (name for name in self.values if self.spellings.get(name) in spellings)
        shown = {name: "ANY" if self.values[name] is ANY else repr(self.values[name]) for name in chosen}
        return [
            f"{name} = {v}" if self.spellings[name] == PLAIN else f"{name} = Param({v})" for name, v in shown.items()
        ]

    def _body(self, parts: tuple[Part, ...], defaults: list[str]) -> str:
        text = "\n".join([*defaults, *(dedent(part.text) for part in parts)]) or "pass"
        text = text.replace("READS", "; ".join(f"_ = self.{name}" for name in self.reads) or "pass")
        return indent(re.sub(r"\$(\w+)", lambda name: self.names.get(name[1], name[1]), text), "    ")


def _greeting(random: Random, k: int) -> Part:
    """Two messages on a network of their own, which may have fault arguments."""
    arguments = ""
    for name in random.sample(sorted(OFF), random.choice((0, 0, 1, 2))):
        arguments += f", {name}={random.choice((OFF[name], f'Election.{name}'))}"
    passed = "".join(f", {name}=Election.{name}" for name in OFF if name not in arguments and random.random() < 0.5)
    text = f"""
        $net{k} = Network(Election.Node, carries=Range(1, 3){arguments})
        $greeted{k} = Var(bool)
        $heard{k} = Var(Range(3))
        $confused{k} = Var(bool)

        @rule(by=None)
        def $greet{k}(self):
            READS
            when(not self.$greeted{k})
            self.$greeted{k} = True
            self.$net{k}.send(0, 1, 1)
            self.$net{k}.send(0, 1, 2)

        @receive($net{k})
        def $on_greeting{k}(self, i, sender, message):
            self.$confused{k} = self.$confused{k} or message != self.$heard{k} + 1
            self.$heard{k} = message

        @invariant
        def in_sequence{k}(self):
            return not self.$confused{k}
    """
    return Part(text, {"losses": 1, "duplicates": 1, "order": ANY}, (("Range(1, 3)", f"Range(1, 3){passed}"),))


def _copy(random: Random) -> Part:
    """A variable starts with a value that it reads from another, which may be declared after it."""
    start = random.choice(("1", "2", "2", "Among([0, 2])"))
    lines = [f"$term = Var(Range(3), initial={start})", "$seen = Var(Range(3), initial=lambda m: m.$term)"]
    random.shuffle(lines)
    text = f"""
        {lines[0]}
        {lines[1]}

        @invariant
        def has_seen_little(self):
            return self.$seen < 2
    """
    condition = "Anything)\n        @initial\n        def is_copy(self): return self.$seen == self.$term"
    return Part(
        text, same=(("lambda m: m.$term)", random.choice((condition, f"{start})")) if start.isdigit() else condition),)
    )


def _slips(random: Random) -> Part:
    """A fault of the model's own, which a parameter counts."""
    text = f"""
        slips = Param({random.choice((0, 1))})
        $slipped = Var(Range(3))

        @fault
        def slip(self):
            READS
            self.$slipped = min(self.$slipped + 1, 2)

        @invariant
        def is_steady(self):
            return self.$slipped < {random.choice((1, 2))}
    """
    return Part(text, {"slips": 2})


def _outage(random: Random) -> Part:
    """Node 0 leads, and a fault of the model's own takes it from the others for good."""
    effect = random.choice(
        (
            "self.break_link(0, j); self.break_link(j, 0)",
            "self.break_link(0, j); self.break_link(j, 0)",
            "self.broken[0][j] = True",
            "self.alive[0] = False",
        )
    )
    text = f"""
        n = Param(3)
        $is_out = Var(bool)

        @fault
        def $cut_off(self):
            READS
            when(not self.$is_out)
            self.$is_out = True
            for j in (1, 2):
                {effect}

        def is_leader(self, i):
            return i == 0

        def leader_of(self, i):
            return 0

        def can_elect(self):
            return self.majority_is_up()
    """
    return Part(text, {"partitions": 1, "broken_links": 1, "cut_links": 1, "crashes": 1, "restarts": 1})


def _detector(random: Random) -> Part:
    """Node 1 takes over if it suspects node 0, which may remember after a restart that it leads."""
    text = f"""
        n = Param(2)
        $leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])

        @rule(i=Election.Node)
        def $take_over(self, i):
            READS
            when(i == 1 and not self.$leads[i] and self.$misses_leader(i))
            self.$leads[i] = True

        def $misses_leader(self, i):
            return self.suspects(i, 0)

        def forget(self, i):
            self.$leads[i] = {random.choice(("False", "self.$leads[i]"))}

        def is_leader(self, i):
            return self.$leads[i]
    """
    return Part(text, {"crashes": 1, "restarts": 1, "wrong_suspicions": 1, "partitions": 1, "cut_links": 1})


def _lease(random: Random) -> Part:
    """Node 0 steps down a little before node 1 takes over, if their clocks are right and neither stands still."""
    text = f"""
        n = Param(2)
        claims = ("uniqueness",)
        $leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])

        @timeout(i=Election.Node, after={random.choice((90, 95))})
        def $step_down(self, i):
            READS
            when(i == 0 and self.$leads[i])
            self.$leads[i] = False

        @timeout(i=Election.Node, after=100)
        def $take_over(self, i):
            when(i == 1 and not self.$leads[i])
            self.$leads[i] = True

        def is_leader(self, i):
            return self.$leads[i]
    """
    return Part(text, {"pauses": 1, "drift_rate": "10%", "suspends": 1, "crashes": 1})


def assembly(seed: int) -> Assembly:
    """Consecutive seeds take the kinds of election in turn."""
    random = Random(seed)
    election = (_outage, _lease, _detector)[seed % 3](random)
    networks = random.choice((0, 0, 1)) if "@timeout" in election.text else random.choice((1, 2, 2))
    parts = [election, *(_greeting(random, k) for k in range(networks))]
    parts += [make(random) for make in (_copy, _slips) if random.random() < 0.5]
    random.shuffle(parts)

    values = {}
    for part in parts:
        if part.faults and random.random() < 0.8:
            values |= [random.choice(sorted(part.faults.items()))]
    return Assembly(
        tuple(parts), values, spellings(random, values, (GIVEN, PARAM, INHERITED)), random.randint(0, len(parts))
    )


def spellings(random: Random, values: dict[str, Any], choices: tuple[str, ...]) -> dict[str, str]:
    """Choose where each value stands. A part declares the parameter of its own fault."""
    return {name: random.choice(choices) for name in values if name != "slips"}
