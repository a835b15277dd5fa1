"""Base classes of the parsers that turn one member's log entries into events."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from conclave.language.network import Order
from conclave.language.params import UNLIMITED
from conclave.systems.logs.acts import Evidence
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import SEEN, UNSPECIFIED, Event, Fact, FactKind, Logs, merge_value
from conclave.systems.logs.format import LogEntry, MemberLogs

RAFT: Mapping[str, Any] = {"lease": False, "check_quorum": True, "order": Order.ANY, "losses": UNLIMITED}
"""The parameters of the model for all these formats. No log shows when a lease expires, so the model has none."""

RULES = {"VOTE": "on_request", "PRE_VOTE": "on_request", "APP": "on_leader"}
"""The rule that receives each kind of message; ``on_answer`` receives all other kinds."""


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
            self.entry = entry
            self.next_name = next_name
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

    def observe(self, **values: Any) -> Event:
        """Add a pseudo-step for a line that only shows the member's state, with ``values`` as for ``before``."""
        event = self.begin(SEEN)
        self.before(**values)
        return event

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
            step = self.steps[-1]
            # ``had`` is checked against the model; ``given`` is assumed.
            merge_value(step.had if name in self.known_before else step.given, name, value)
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

    def add_fact(self, kind: FactKind, term: int = 0, why: str = "", is_late: bool = False) -> None:
        self.facts.append(Fact(kind, self.name, self.entry.line, term, why, is_late=is_late))

    def end_lead(self, why: str, is_late: bool = False) -> None:
        if self.is_leader:
            self.add_fact(FactKind.ENDS, self.term, why, is_late)
        self.is_leader = False

    def restart(self) -> None:
        self.end_lead(Ending.RESTARTED)
        self.begin("crash")
        self.begin("restart")
        self.add_fact(FactKind.STARTS, why="again")


def parse_members[Parser: EventParser](members: MemberLogs, new_parser: Callable[[str], Parser]) -> list[Parser]:
    parsers = [new_parser(name) for name in members.entries]
    for parser in parsers:
        parser.read(members.entries[parser.name])
    return parsers


def build_logs(
    parsers: Sequence[EventParser], missing: Sequence[str], parameters: Mapping[str, Any], evidence: Evidence
) -> Logs:
    """Collect the events and facts of all parsers. ``missing`` lists the members without a log."""
    nodes = {parser.name: parser.steps for parser in parsers}
    nodes |= {name: [] for name in missing if name not in nodes}
    facts = tuple(fact for parser in parsers for fact in parser.facts)
    return Logs(nodes, parameters, complete=True, facts=facts, missing=tuple(missing), evidence=evidence)


class RaftParser(EventParser):
    """Produces steps of ``models/raft.py``."""

    def __init__(self, name: str, names: Sequence[str]) -> None:
        super().__init__(name)
        self.names = names
        self.role = ""
        self.leader: str | None = None
        self.candidacy_term = 0
        """The last term in which the member was a candidate."""
        self.first_term: int | None = None
        """Up to this term, the member may have sent messages that its log does not show."""
        self.heard: list[tuple[Event, int]] = []
        """All messages that the member received, each with the term of its sender."""

    def receive(self, sender: str | None, kind: str, term: int, unlogged: bool = False) -> Event:
        """Begin a step that receives a message. A pre-vote carries the term after that of its sender."""
        event = self.begin(RULES.get(kind, "on_answer"), sender, {"kind": kind, "term": term}, unlogged=unlogged)
        sender_term = term - 1 if kind.startswith("PRE_") else term
        self.heard.append((event, sender_term))
        return event

    def hear_term(self, term: int, sender: str | None = None) -> Event:
        """Begin a step in which the member learns of a later term, from any other member if no line names one."""
        sender = sender or next((name for name in self.names if name != self.name), self.name)
        self.term = term
        self.role = "FOLLOWER"
        return self.receive(sender, "APP_RESP", term, unlogged=True)

    def time_out(self, **extra: Any) -> Event:
        """Begin a step in which the member times out, which makes a leader step down."""
        return self.begin("early_timeout", message=None, **extra)
