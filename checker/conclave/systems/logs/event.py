"""Events: the atomic steps of a node as its log records them, independent of the log format."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import Enum
from functools import cached_property
from math import inf
from typing import Any

from conclave.systems.logs.acts import Evidence
from conclave.systems.logs.log_line import Line

UNSPECIFIED: Any = object()
"""Marks that the log does not say which message, if any, a step received or sent."""


@dataclass
class Event:
    """A step of a node as its log records it. Only ``node`` is required; nodes have their names from the logs.

    step: a rule of the model, or ``SEEN`` or ``HEARD``.
    message: the message received, or None. Here and in ``sent``, fields may be omitted.
    had: values of the node's variables, or of predicates, before the step; ``has`` holds those after it.
    given: variables to set before the step, since unmodeled behavior changed them or no earlier line shows them.
    time: decides which of two steps is tried first.
    overrides: model parameters that differ for this node.
    unlogged: whether the sender's log may lack the message, because that log is missing or begins later.
    is_inferred: whether the step left no line, and follows from ``lines``.
    is_glued: whether the step is only taken together with the node's next event.
    """

    node: Any
    step: str | None = None
    sender: Any = None
    message: Any = UNSPECIFIED
    sent: Any = UNSPECIFIED
    had: dict[str, Any] = field(default_factory=dict)
    has: dict[str, Any] = field(default_factory=dict)
    given: dict[str, Any] = field(default_factory=dict)
    time: float = 0
    lines: list[Line] = field(default_factory=list)
    overrides: dict[str, Any] = field(default_factory=dict)
    unlogged: bool = False
    is_inferred: bool = False
    is_glued: bool = False


SEEN = "seen"
"""Pseudo-step for lines that only show the state."""

HEARD = "heard"
"""Pseudo-step for the arrival of a message that the node handles later or never."""


def merge_value(values: dict[str, Any], name: str, value: Any) -> None:
    """Record a logged value. Conflicting values within one step become a string that no model can match."""
    existing = values.setdefault(name, value)
    if isinstance(existing, dict) and isinstance(value, dict):
        values[name] = dict(existing)
        for part, item in value.items():
            merge_value(values[name], part, item)
    elif existing != value:
        values[name] = f"both {existing} and {value}"


MAYBE_RESTART = "perhaps again"
"""Reason for a start if the log does not show whether the node ran before."""


class FactKind(Enum):
    STARTS = "starts"
    TIMES_OUT = "says that it has waited for a leader in vain"
    SEEKS = "begins an election"
    GIVES_UP = "follows again"
    LOSES = "is no longer known to be a candidate"
    YIELDS = "does what no leader does"
    LEADS = "leads"
    HOLDS = "still leads"
    ENDS = "leads no more"


@dataclass(frozen=True)
class Fact:
    """A fact for the table of leaders. ``term`` is 0 if the system has no terms.

    ``why`` is the logged reason: for ``ENDS`` an ``Ending`` or another predicate; for ``SEEKS`` a sentence such as
    "c handed over", or empty if no line gives one.
    """

    kind: FactKind
    node: Any
    line: Line
    term: int = 0
    why: str = ""
    is_implied: bool = False
    """Whether the line only implies a leader that was elected at an unknown time before it."""
    is_late: bool = False
    """Whether the line shows only the result of a change, which happened at an unknown time before it."""
    is_hearsay: bool = False
    """Whether only a follower names this leader."""
    latest_term: int = 0
    """For an implied leader, the latest term in which it may have been elected; 0 if no line gives one."""


@dataclass(frozen=True)
class Logs:
    """The parsed logs of a system: the events of each node in order, by its name in the logs.

    parameters: the model parameters that the logs determine.
    complete: whether every step is logged or inferred, so that no hidden steps must be guessed.
    missing: members without a log.
    unread: lines that seem to concern elections but cannot be parsed, each with the older version in whose wording
        it is, if any.
    relevant: the number of lines that concern elections, out of ``total``.
    hint: why the logs are insufficient, and the remedy.
    findings: what an operator should know although it breaks no rule, each with the lines that say it.
    """

    nodes: Mapping[Any, list[Event]]
    parameters: Mapping[str, Any] = field(default_factory=dict)
    complete: bool = False
    facts: tuple[Fact, ...] = ()
    missing: tuple[str, ...] = ()
    unread: Mapping[Line, str] = field(default_factory=dict)
    relevant: int = 0
    total: int = 0
    hint: str = ""
    findings: tuple[str, ...] = ()
    format: str = ""
    ends: Mapping[Any, float] = field(default_factory=dict)
    """Time of the last line of each node's log."""
    unidentified: tuple[str, ...] = ()
    """Members that the logs mention, but whose own log contains nothing that identifies it."""
    begins: Mapping[Any, float] = field(default_factory=dict)
    """Time of the first line of each node's log."""
    down: tuple[str, ...] = ()
    """Members without a log from which no message has arrived: they may have been down all the time."""
    evidence: Evidence | None = None
    """The input of the protocol rules; None for logs in the ``steps`` format."""
    model: str = ""
    """The shipped model of the system."""
    timed_model: str = ""
    """The shipped model of the system's timeouts, if any."""
    notes: tuple[str, ...] = ()
    needs_order: bool = False
    """Whether the steps of the shipped model depend on the state of other nodes, so that wrong clocks matter."""
    term: str = "term"
    """The system's word for a term."""
    is_size_unknown: bool = False
    """Whether the logs have one member, and nothing shows that the cluster has no others."""
    possible_owners: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """For each address that no line ties to a log, the logs to which it may belong."""
    guessed_owners: Mapping[str, str] = field(default_factory=dict)
    """The logs that ``nodes``, ``facts`` and ``evidence`` assume for such addresses."""
    unguessed: Logs | None = None
    """The same lines, parsed without these guesses, if there are any."""

    @property
    def stated(self) -> Logs:
        """These logs with only the facts and acts that need no guessed address."""
        if self.unguessed is None:
            return self
        plain = self.unguessed
        return replace(self, facts=plain.facts, evidence=plain.evidence, missing=plain.missing, unguessed=None)

    @cached_property
    def already_running(self) -> dict[Any, Line]:
        """The members that were running before their logs began, each with its first relevant line.

        Empty for formats that do not log starts.
        """
        starts = {fact.node: fact.line.time for fact in reversed(self.facts) if fact.kind is FactKind.STARTS}
        return {
            node: steps[0].lines[0]
            for node, steps in self.nodes.items()
            if node not in self.missing
            if self.facts and steps and not steps[0].is_inferred and starts.get(node, inf) > steps[0].lines[-1].time
        }
