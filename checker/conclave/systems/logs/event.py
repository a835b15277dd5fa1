"""What the log of a node says about one atomic step, whatever format it was written in."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from functools import cached_property
from math import inf
from typing import Any

from conclave.systems.logs.acts import Evidence

UNTOLD: Any = object()
"""The log does not say whether the step took a message."""


@dataclass(frozen=True)
class Line:
    """A line of a log; numbers count from 1.

    message: what the program said, without what wraps the line. time: in seconds; 0 if the line tells none. clock: the
    time of day as the line has it. origin: the container, pod or host that the line names. fields: those of a
    structured log. broken: whether the line holds an object that cannot be read.
    """

    file: str
    number: int
    text: str
    message: str = ""
    time: float = 0
    clock: str = ""
    origin: str = ""
    fields: Mapping[str, Any] = field(default_factory=dict, compare=False)
    broken: bool = False


@dataclass
class Event:
    """A step of a node, as its log tells it. All but ``node`` may be left out.

    node, sender: as logs call them. step: a rule of the model; ``SEEN`` or ``HEARD`` for lines about none. message:
    what the step took, or some fields of it; None for a step that takes none. sent: what it sent, or some fields of it.
    had, has: variables of the node, or predicates of the model, before and after the step. given: variables that
    changed before the step, by what the model leaves out, or that no earlier line tells. under: parameters of the model
    that are others for this node. unlogged: whether the message may have been sent though no line tells so: by a member
    whose log is missing, or begins later. time: which of two steps to try first. is_glued: it is only taken together
    with the next event of its node. is_inferred: it left no line; ``lines`` are those from which it follows.
    """

    node: Any
    step: str | None = None
    sender: Any = None
    message: Any = UNTOLD
    sent: Any = UNTOLD
    had: dict[str, Any] = field(default_factory=dict)
    has: dict[str, Any] = field(default_factory=dict)
    given: dict[str, Any] = field(default_factory=dict)
    time: float = 0
    lines: list[Line] = field(default_factory=list)
    under: dict[str, Any] = field(default_factory=dict)
    unlogged: bool = False
    is_inferred: bool = False
    is_glued: bool = False


SEEN = "seen"
"""The step of an event that is none: its lines only show the state."""

HEARD = "heard"
"""The same for a message that has come, and that the node deals with later, or never."""


def add(told: dict[str, Any], name: str, value: Any) -> None:
    """Note what a line says. Two lines of one step that contradict each other are what no model has."""
    known = told.setdefault(name, value)
    if isinstance(known, dict) and isinstance(value, dict):
        told[name] = dict(known)
        for part, one in value.items():
            add(told[name], part, one)
    elif known != value:
        told[name] = f"both {known} and {value}"


RESTARTED = "was restarted"
"""Why a node leads no more that has died before, and said nothing of that."""


PERHAPS_AGAIN = "perhaps again"
"""Why a node starts whose log does not tell whether it has run before."""


class What(Enum):
    """What an operator wants to know of an election."""

    STARTS = "starts"
    SEEKS = "begins an election"
    GIVES_UP = "follows again"
    LEADS = "leads"
    ENDS = "leads no more"


@dataclass(frozen=True)
class Fact:
    """A fact for the table of leaders. term: 0 if the system has none.

    why: in words, as far as the line tells. Of ``ENDS``, what the node did, such as "lost its majority"; of ``SEEKS``,
    a sentence such as "c handed over", or nothing for a time-out.
    """

    what: What
    node: Any
    line: Line
    term: int = 0
    why: str = ""
    is_implied: bool = False
    """Whether the line only implies a leader that was elected at an unknown time before it."""


@dataclass(frozen=True)
class Logs:
    """The logs of a system: for each node, by the name that they call it, its steps in order.

    parameters: those of the model that can be told from the logs. complete: whether every step leaves a line or is
    inferred, so that none has to be guessed.

    facts: who led when. missing: members without a log. unread: lines that look like ones about elections, and cannot
    be read. about: how many lines are about elections, of ``total``. hint: why the logs do not tell enough, and what to
    do. format: what the format of the logs is called.
    """

    nodes: Mapping[Any, list[Event]]
    parameters: Mapping[str, Any] = field(default_factory=dict)
    complete: bool = False
    facts: tuple[Fact, ...] = ()
    missing: tuple[str, ...] = ()
    unread: tuple[Line, ...] = ()
    about: int = 0
    total: int = 0
    hint: str = ""
    format: str = ""
    ends: Mapping[Any, float] = field(default_factory=dict)
    """When the log of each node ends."""
    untold: tuple[str, ...] = ()
    """Members that the logs speak of, and of which nobody knows which log is theirs: that log says nothing."""
    begins: Mapping[Any, float] = field(default_factory=dict)
    """When it begins."""
    down: tuple[str, ...] = ()
    """Members without a log from which no message has arrived: they may have been down all the time."""
    evidence: Evidence | None = None
    """What the lines say, for the rules of the protocol; None for a system's own steps."""
    model: str = ""
    """The shipped model of the system."""
    notes: tuple[str, ...] = ()
    """What was left out, or read in a special way."""
    needs_order: bool = False
    """Whether the steps of the shipped model depend on the state of other nodes, so that wrong clocks matter."""
    term: str = "term"
    """What the terms of ``facts`` are called."""
    older: Mapping[Line, str] = field(default_factory=dict)
    """The ``unread`` lines that are intact, each with the version whose wording it has."""
    is_size_unknown: bool = False
    """Whether the logs have one member, and nothing shows that the cluster has no others."""

    @cached_property
    def joined(self) -> dict[Any, Line]:
        """The members that already ran when their logs began, with the first line that tells something of each.

        Empty for formats that tell no starts.
        """
        starts = {one.node: one.line.time for one in reversed(self.facts) if one.what is What.STARTS}
        return {
            node: steps[0].lines[0]
            for node, steps in self.nodes.items()
            if self.facts and steps and not steps[0].is_inferred and starts.get(node, inf) > steps[0].lines[-1].time
        }
