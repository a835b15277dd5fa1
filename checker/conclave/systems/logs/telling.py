"""What formats have in common that make steps of the lines of one member, one after the other."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar

from conclave.systems.logs.acts import Evidence
from conclave.systems.logs.event import RESTARTED, SEEN, UNTOLD, Event, Fact, Logs, What, add
from conclave.systems.logs.format import Found, Members


class Telling:
    """Makes the steps of one member. A format has a method ``on_NAME(told)`` for each of its patterns.

    Most lines belong to the step that the line before began. ``begin`` starts a new one, ``before`` and ``after`` note
    what a line tells of the member's variables. What no earlier line has told is taken from the first that does, so
    that logs may begin anywhere.
    """

    ignored: tuple[str, ...] = ()
    """The patterns whose lines are no step, and have no method."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.steps: list[Event] = []
        self.facts: list[Fact] = []
        self.known: set[str] = set()
        """Variables whose value is known from here on, since a line has told it."""
        self.known_before: set[str] = set()
        """The same before the last step."""
        self.found: Found
        """The line that is read."""
        self.following = ""
        """What the next line is."""
        self.term = 0
        """The last one that a line told, where the system has terms."""
        self.leads = False

    def read(self, lines: Sequence[Found]) -> None:
        """All lines, in order."""
        for found, following in zip(lines, [*(one.name for one in lines[1:]), ""], strict=False):
            self.found, self.following = found, following
            self.interpret(found)

    def interpret(self, found: Found) -> None:
        """Call the method for the pattern of a line."""
        if found.name not in self.ignored:
            getattr(self, f"on_{found.name}")(found.told)

    def begin(self, step: str | None = None, sender: Any = None, message: Any = UNTOLD, **more: Any) -> Event:
        """The line is the first of a step."""
        line = self.found.line
        self.known_before = {*self.known}
        event = Event(self.name, step, sender, message, time=line.time, lines=[line], **more)
        self.steps.append(event)
        return event

    def seen(self) -> Event:
        """The line is about no step: it only shows the state of the member."""
        return self.begin(SEEN)

    def go_on(self) -> Event:
        """The line belongs to the last step."""
        if not self.steps:
            return self.seen()
        if self.steps[-1].lines[-1] is not self.found.line:
            self.steps[-1].lines.append(self.found.line)
        return self.steps[-1]

    def before(self, **told: Any) -> None:
        """What the member had before the step."""
        for name, value in told.items():
            add(self.steps[-1].had if name in self.known_before else self.steps[-1].given, name, value)
            self.known.add(name)

    def after(self, **told: Any) -> None:
        """What the member has after the step. All lines of a step have to tell the same."""
        for name, value in told.items():
            add(self.steps[-1].has, name, value)
        self.known.update(told)

    def then(self, **told: Any) -> None:
        """What the member has in the end, whatever earlier lines of the step have told."""
        self.steps[-1].has.update(told)
        self.known.update(told)

    def tell(self, what: What, term: int = 0, why: str = "") -> None:
        """Note a fact for the table of leaders."""
        self.facts.append(Fact(what, self.name, self.found.line, term, why))

    def end(self, why: str) -> None:
        """Whoever led does so no more."""
        if self.leads:
            self.tell(What.ENDS, self.term, why)
        self.leads = False

    def restart(self) -> None:
        """The line shows that the member crashed and was restarted."""
        self.end(RESTARTED)
        self.begin("crash")
        self.begin("restart")
        self.tell(What.STARTS, why="again")


Member = TypeVar("Member", bound=Telling)


def read_each(members: Members, begin: Callable[[str], Member]) -> list[Member]:
    """Each member with its lines read. begin: makes one of its name."""
    made = []
    for name, lines in members.found.items():
        member = begin(name)
        member.read(lines)
        made.append(member)
    return made


def logs_of(
    members: Sequence[Telling], missing: Sequence[str], parameters: Mapping[str, Any], evidence: Evidence
) -> Logs:
    """What members have done. missing: those that others speak of, and that have no log."""
    return Logs(
        {one.name: one.steps for one in members} | {name: [] for name in missing},
        parameters,
        complete=True,
        facts=tuple(fact for one in members for fact in one.facts),
        missing=tuple(missing),
        evidence=evidence,
    )
