"""Small elections whose nodes ask each other and try again, so that their runs end only by fairness or chance."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

from hypothesis import strategies as st

LEADS = 3
"""The last phase."""

TIMEOUT = "@timeout(i=Election.Node)"
RANDOM_TIMEOUT = "@timeout(i=Election.Node, random=True)"
WEAK_TIMEOUT = "@timeout(i=Election.Node, fair='weak')"
RULE = "@rule(i=Election.Node)"
STRONG_RULE = "@rule(i=Election.Node, fair='strong')"
UNFAIR_RULE = "@rule(i=Election.Node, fair=None)"
RANDOM_RULE = "@rule(i=Election.Node, coin=Uniform(Bool))"


@dataclass(frozen=True)
class Action:
    """In ``phase``, and if ``condition`` holds, go to ``then`` (on heads to ``lucky``), and perhaps ask the others."""

    decorator: str
    phase: int
    condition: str
    then: int
    lucky: int
    asks: bool

    def lines(self, name: str) -> list[str]:
        is_random = self.decorator == RANDOM_RULE
        lines = [self.decorator, f"def {name}(self, i{', coin' * is_random}):"]
        lines.append(f"    when(self.phase[i] == {self.phase} and {self.condition})")
        lines.append(f"    self.phase[i] = {f'{self.lucky} if coin else ' * is_random}{self.then}")
        if self.asks and not self.decorator.startswith("@timeout"):  # that keeps the links short
            lines.append("    when(not self.waiting[i])")
        return [*lines, "    self.ask(i)"] if self.asks else lines


@dataclass(frozen=True)
class Retries:
    parameters: dict[str, int]
    is_almost_sure: bool
    asked: str
    actions: tuple[Action, ...]
    on_question: tuple[int, ...]
    on_answer: tuple[int, ...]
    avoided: str = "False"

    @property
    def source(self) -> str:
        claims = "with_probability_1('termination')" if self.is_almost_sure else "('termination',)"
        body = [
            f"claims = {claims}",
            f"phase = Map(Election.Node, Range({LEADS + 1}))",
            "waiting = Map(Election.Node, bool)",
            "net = Network(Election.Node, carries=bool)",
            "def is_leader(self, i):",
            f"    return self.phase[i] == {LEADS}",
            "@temporal",
            "def stays(self):",
            "    return eventually_always(self.has_leader)",
            "def has_leader(self):",
            "    return any(self.is_leader(i) for i in self.Node)",
            "@invariant",
            "def avoids(self):",
            f"    return not ({self.avoided})",
            "def ask(self, i):",
            "    self.waiting[i] = True",
            f"    self.net.send(i, {self.asked}, True)",
            "@receive(net)",
            "def on_message(self, i, sender, is_question):",
            "    if is_question:",
            f"        self.phase[i] = {self.on_question}[self.phase[i]]",
            "        self.net.send(i, sender, False)",
            "    else:",
            f"        self.phase[i] = {self.on_answer}[self.phase[i]]",
            "        self.waiting[i] = False",
        ]
        body += [line for k, action in enumerate(self.actions) for line in action.lines(f"act_{k}")]
        return "\n    ".join(["from conclave import *\nclass Retries(Election):", *body]) + "\n"

    def __repr__(self) -> str:
        return f"{self.parameters}\n{self.source}"

    def _repr_pretty_(self, printer: Any, is_cycle: bool) -> None:
        printer.text(repr(self))  # Hypothesis would print the fields of a dataclass


_early_phases = st.integers(0, LEADS - 1)
_CONDITIONS = [
    "True",
    "True",
    "not self.waiting[i]",
    "not any(self.waiting[j] for j in self.Node)",
    "self.phase[(i + 1) % self.n] != 1",
    "self.phase[(i + 1) % self.n] != 0",
]
_AVOIDED = [
    "self.waiting[0] and self.waiting[1]",  # with timeouts, that needs a tie or an early one
    "self.phase[0] == self.phase[1] == 2",
    f"self.phase[0] == {LEADS} and self.phase[1] == 1",
]


def _handlers() -> st.SearchStrategy[tuple[int, ...]]:
    """Most messages leave the phase alone, which makes them confluent."""
    return st.tuples(*(st.sampled_from([k, k, k, k, 0, 1, 2]) for k in range(LEADS)), st.just(LEADS))


@st.composite
def retries(draw: st.DrawFn) -> Retries:
    """Nodes go round the first two phases, until a step takes them to the last one, in which they lead."""
    has_timeouts = draw(st.booleans())
    kinds = [RULE, RANDOM_RULE, STRONG_RULE]
    if has_timeouts:
        kinds = [TIMEOUT, TIMEOUT, TIMEOUT, RANDOM_TIMEOUT, WEAK_TIMEOUT, *kinds]

    def action(decorators: list[str], phase: int, then: int, conditions: list[str]) -> Action:
        decorator = draw(st.sampled_from(decorators))
        condition = draw(st.sampled_from(conditions))
        return Action(decorator, phase, condition, then, draw(st.sampled_from([LEADS, 0, 1])), draw(st.booleans()))

    actions = [replace(action(kinds, 0, 1, _CONDITIONS[:3]), asks=True), action(kinds, 1, 0, _CONDITIONS[:3])]
    actions.append(action([*kinds[:3], STRONG_RULE], draw(st.integers(0, 1)), LEADS, _CONDITIONS))
    actions.append(action([*kinds, UNFAIR_RULE], 2, draw(st.integers(0, LEADS)), _CONDITIONS[:3]))
    if draw(st.booleans()):
        actions.append(action([*kinds, UNFAIR_RULE], draw(_early_phases), draw(_early_phases), _CONDITIONS))
    if has_timeouts and draw(st.booleans()):  # heartbeats
        actions.append(action([TIMEOUT], LEADS, draw(st.sampled_from([LEADS, LEADS, 2])), ["True"]))

    parameters = {"n": draw(st.sampled_from([2, 2, 3])), "crashes": draw(st.sampled_from([0, 0, 1]))}
    if any(action.decorator.startswith("@timeout") for action in actions):
        parameters["early_timeouts"] = draw(st.integers(0, 1))
    is_almost_sure = any(action.decorator == RANDOM_RULE for action in actions) and draw(st.booleans())
    asked = draw(st.sampled_from(["(i + 1) % self.n", "0"]))
    handlers = draw(_handlers()), draw(_handlers())
    return Retries(parameters, is_almost_sure, asked, tuple(actions), *handlers, draw(st.sampled_from(_AVOIDED)))
