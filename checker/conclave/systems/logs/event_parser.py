"""Base class of the parsers that turn one member's log entries into events."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar

from conclave.systems.logs.acts import Evidence
from conclave.systems.logs.event import RESTARTED, SEEN, UNSPECIFIED, Event, Fact, FactKind, Logs, merge_value
from conclave.systems.logs.format import LogEntry, MemberLogs


class EventParser:
    """Builds the events of one member. A subclass has a method ``on_NAME(fields)`` for each pattern.

    Most lines continue the current step. ``begin`` starts a new one; ``before`` and ``after`` record logged values of
    the member's variables. The first logged value of a variable is assumed rather than checked, so logs may begin
    anywhere.
    """

    ignored: tuple[str, ...] = ()
    """Patterns that are no step and have no method."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.steps: list[Event] = []
        self.facts: list[Fact] = []
        self.known: set[str] = set()
        """The variables whose values have been logged."""
        self.known_before: set[str] = set()
        """``known`` before the current step."""
        self.entry: LogEntry
        self.next_name = ""
        """The pattern name of the next entry."""
        self.term = 0
        """The last logged term, if the system has terms."""
        self.is_leader = False

    def read(self, entries: Sequence[LogEntry]) -> None:
        for entry, next_name in zip(entries, [*(later.name for later in entries[1:]), ""], strict=False):
            self.entry, self.next_name = entry, next_name
            self.dispatch(entry)

    def dispatch(self, entry: LogEntry) -> None:
        if entry.name not in self.ignored:
            getattr(self, f"on_{entry.name}")(entry.fields)

    def begin(self, step: str | None = None, sender: Any = None, message: Any = UNSPECIFIED, **extra: Any) -> Event:
        """Start a new step with the current line."""
        line = self.entry.line
        self.known_before = {*self.known}
        event = Event(self.name, step, sender, message, time=line.time, lines=[line], **extra)
        self.steps.append(event)
        return event

    def observe(self) -> Event:
        """Add a pseudo-step for a line that only shows the member's state."""
        return self.begin(SEEN)

    def extend(self) -> Event:
        """Add the current line to the current step."""
        if not self.steps:
            return self.observe()
        if self.steps[-1].lines[-1] is not self.entry.line:
            self.steps[-1].lines.append(self.entry.line)
        return self.steps[-1]

    def before(self, **values: Any) -> None:
        """Record values before the step."""
        for name, value in values.items():
            merge_value(self.steps[-1].had if name in self.known_before else self.steps[-1].given, name, value)
            self.known.add(name)

    def after(self, **values: Any) -> None:
        """Record values after the step. All lines of a step must agree on them."""
        for name, value in values.items():
            merge_value(self.steps[-1].has, name, value)
        self.known.update(values)

    def overwrite(self, **values: Any) -> None:
        """Record values after the step, replacing those of its earlier lines."""
        self.steps[-1].has.update(values)
        self.known.update(values)

    def add_fact(self, kind: FactKind, term: int = 0, why: str = "") -> None:
        self.facts.append(Fact(kind, self.name, self.entry.line, term, why))

    def end_lead(self, why: str) -> None:
        """Record the end of the member's leadership, if it leads."""
        if self.is_leader:
            self.add_fact(FactKind.ENDS, self.term, why)
        self.is_leader = False

    def restart(self) -> None:
        self.end_lead(RESTARTED)
        self.begin("crash")
        self.begin("restart")
        self.add_fact(FactKind.STARTS, why="again")


Parser = TypeVar("Parser", bound=EventParser)


def parse_members(members: MemberLogs, new_parser: Callable[[str], Parser]) -> list[Parser]:
    """Run a new parser on the entries of each member."""
    parsers = [new_parser(name) for name in members.entries]
    for parser in parsers:
        parser.read(members.entries[parser.name])
    return parsers


def build_logs(
    parsers: Sequence[EventParser], missing: Sequence[str], parameters: Mapping[str, Any], evidence: Evidence
) -> Logs:
    """Collect the events and facts of all parsers. ``missing`` lists the members without a log."""
    return Logs(
        {parser.name: parser.steps for parser in parsers} | {name: [] for name in missing},
        parameters,
        complete=True,
        facts=tuple(fact for parser in parsers for fact in parser.facts),
        missing=tuple(missing),
        evidence=evidence,
    )
