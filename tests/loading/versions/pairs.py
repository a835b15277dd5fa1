"""Generates two versions of an election, which differ in their hooks, constants, types and helpers."""

from random import Random

_TEXT = """
from dataclasses import dataclass
from enum import Enum, IntEnum
from typing import NamedTuple

from conclave import *

Mode = {enum}("Mode", {modes})
QUIET = (Mode.IDLE,)
QUIET += {quiet}
{record}


def seat_of(model, i, /):
    return (model.seat + {by_node}) % 2


class Base(Election):
    n = Param(2)
    seat = {seat}
    patience = Param({patience})
    taken = Map(Range(2), bool)
    mode = Map(Election.Node, Mode)
    last = Var(Optional(Note))
    has_sent = Var(bool)
    net = Network(Election.Node, carries=Note)

    def place(self, i, *, shift={shift}):
        return (seat_of(self, i) + shift) % 2

    @{step}
    def take(self, i):
        when(self.mode[i] in QUIET and not self.taken[self.place(i)])
        self.taken[self.place(i)] = True
        self.mode[i] = Mode.LEAD

    @rule(i=Election.Node, mode=Mode)
    def tell(self, i, mode):
        when(not self.has_sent and mode != self.mode[i])
        self.has_sent = True
        self.net.broadcast(i, Note(mode=mode, seat=self.place(i){extra}))

    @receive(net)
    def on_note(self, i, sender, message):
        if self.last != message:
            self.last = message
        if message.mode is not Mode.LEAD and {heeds}:
            self.mode[i] = message.mode

    def is_leader(self, i):
        return self.mode[i] {leads}


class Seats(Base):
    def on_note(self, i, sender, message):
        super().on_note(i, sender, message)
        self.taken[message.seat] = {keeps}
{hooks}
"""
_RECORDS = (
    "@dataclass(frozen=True)\nclass Note:\n{fields}",
    "@dataclass\nclass Note:\n{fields}",
    "class Note(NamedTuple):\n{fields}",
)
_HOOKS = (
    "    def forget(self, i):\n        self.mode[i] = Mode.IDLE",
    "    def wake(self, i):\n        self.taken[self.place(i)] = False",
    "    def is_rightful(self, i):\n        return i == self.seat",
)


def _version(rng, is_timed, modes, has_more):
    fields = ["    mode: Mode", "    seat: Range(2)"]
    rng.shuffle(fields)
    fields += ["    is_urgent: bool = True"] * has_more
    return _TEXT.format(
        enum=rng.choice(["Enum", "IntEnum"]),
        modes=modes,
        quiet=rng.choice(["()", "(Mode.WAIT,)"]),
        record=rng.choice(_RECORDS).format(fields="\n".join(fields)),
        by_node=rng.choice("0i"),
        seat=rng.choice(["0", "1", "Param(0)", "Param(1)"]),
        patience=rng.choice([1, 2]),
        shift=rng.choice([0, 1]),
        step="timeout(i=Election.Node, after=lambda m, i: m.patience + i)" if is_timed else "rule(i=Election.Node)",
        extra=", is_urgent=i == 0" * has_more,
        heeds="message.is_urgent" if has_more else rng.choice(["True", "message.seat == 0"]),
        leads=rng.choice(["== Mode.LEAD", "not in (Mode.IDLE, Mode.WAIT)"]),
        keeps=rng.choice(["True", "False"]),
        hooks="\n\n".join(hook for hook in _HOOKS if rng.random() < 0.5),
    )


def pair(seed):
    """Return the texts of an old and a new version. The new one's types may have grown, but begin alike."""
    rng = Random(seed)
    is_timed = seed % 3 == 2
    modes = [("IDLE", 1), ("WAIT", 2), ("LEAD", 3)]
    grown = [modes[0], *rng.sample([*modes[1:], *[("HOLD", 4)] * (seed % 2 == 0)], k=2 + (seed % 2 == 0))]
    return _version(rng, is_timed, modes, False), _version(rng, is_timed, grown, seed % 4 < 2)
