"""What a format of logs is.

A format is a file in ``conclave/systems/logs/formats`` with a ``FORMAT``. It speaks of messages alone: what a program
says, without times, prefixes, colors or JSON around it. To add one:

1. ``PATTERNS``: a name and a regular expression for each message about elections. Named groups are what it tells. The
   group ``me`` tells who writes, if the message does; ``members`` lists the groups that name members.
2. ``words``: a few words, one of which is in each of these lines. All other lines are skipped at the speed of a search.
3. ``looks``: what looks like a message about elections. If no pattern matches such a line, the line is named, and the
   logs are never called right. ``NOTHING`` is the pattern of messages that tell nothing.
4. ``read``: makes an ``Event`` of each step, from the ``Found`` lines of each member.
   ``older`` recognizes the intact lines of versions that the format does not read.
5. ``Logs.evidence``: the same lines as acts (``acts.py``), in a file of its own. Only these can accuse a system.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from pkgutil import iter_modules
from typing import Any

from conclave.systems.logs.event import Line, Logs

NOTHING = "nothing"
"""The name of a pattern for messages that look like one about elections, and tell nothing of them."""

UNNAMED = "member "
"""The prefix of the name of a member that must exist, although no line names it."""

UNREAD = "cut off, changed, or in the wording of an unknown version"

Told = Mapping[str, Any]
"""What a message tells, by the names of the groups of its pattern."""


@dataclass(frozen=True)
class Found:
    """A line about elections, the name of the pattern that it matches, and what that found."""

    line: Line
    name: str
    told: Told


ByFile = Mapping[str, Sequence[Found]]


@dataclass(frozen=True)
class Members:
    """What the logs of a system hold: the lines of each member, by its name, in order.

    missing: members that the logs speak of, and that have no log. ids: what members call themselves, by their names.
    down: those of the missing members from which no message has arrived.
    """

    found: Mapping[str, Sequence[Found]]
    missing: tuple[str, ...] = ()
    ids: Mapping[str, str] = field(default_factory=dict)
    down: tuple[str, ...] = ()

    @property
    def lines(self) -> list[Found]:
        """The lines of all members."""
        return [line for lines in self.found.values() for line in lines]

    @property
    def told(self) -> list[Told]:
        """What all lines tell."""
        return [line.told for line in self.lines]

    @property
    def unsure(self) -> frozenset[str]:
        """The members whose lines never say who wrote them."""
        return frozenset(name for name, lines in self.found.items() if not any(line.told.get("me") for line in lines))

    def has(self, *names: str) -> bool:
        """Whether any line matches a pattern with one of these names."""
        return any(line.name in names for lines in self.found.values() for line in lines)


def matching(patterns: Mapping[str, re.Pattern[str]]) -> Callable[[Line], tuple[str, Told] | None]:
    """Finds the first pattern that a message matches."""

    def find(line: Line) -> tuple[str, Told] | None:
        for name, pattern in patterns.items():
            if found := pattern.search(line.message):
                return name, found.groupdict()
        return None

    return find


@dataclass(frozen=True)
class Format:
    """A format of logs.

    words: each line about elections has one of them. find: what a line tells, if anything. looks: whether a line looks
    like one about elections. read: the steps of each member. members: the groups of patterns that name members, one or
    several, with spaces between them. addressed: those of them that do not show that the member runs. nobody: names
    that stand for no member. model: the shipped model of the system. prepare: adds what only other lines can tell of a
    line, such as its ``group``. older: for each version that is not read, a description that completes
    "in the wording of", and a pattern of its lines about elections.
    """

    name: str
    words: tuple[str, ...]
    find: Callable[[Line], tuple[str, Told] | None]
    looks: Callable[[Line], bool]
    read: Callable[[Members], Logs]
    members: tuple[str, ...] = ()
    addressed: tuple[str, ...] = ()
    nobody: tuple[str, ...] = ("0", "-1")
    model: str = ""
    prepare: Callable[[ByFile], ByFile] | None = None
    older: Mapping[str, str] = field(default_factory=dict)

    def older_version(self, line: Line) -> str:
        """Return the version in whose wording a line is, or an empty string if it is none of ``older``."""
        versions = (version for version, pattern in self.older.items() if re.search(pattern, line.message))
        return "" if line.broken else next(versions, "")


@cache
def formats() -> tuple[Format, ...]:
    """All formats."""
    from conclave.systems.logs import formats as package

    modules = (import_module(f"{package.__name__}.{one.name}") for one in iter_modules(package.__path__))
    return tuple(module.FORMAT for module in modules if hasattr(module, "FORMAT"))
