"""The ledger of a configuration: an entry for each expectation, from which the outcome of a check is read."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum, auto

from conclave.base.exact import with_rounded_times
from conclave.semantics.results.outage import AFTER_LAST_FAULT
from conclave.semantics.results.passing import Status, passes
from conclave.semantics.results.verdict import Outcome

WITHOUT_LEADER = "longest time without a leader"


class Topic(Enum):
    """What an expectation is about."""

    COVERAGE = auto()
    """That something is checked at all."""
    OUTCOME = auto()
    VACUITY = auto()
    LIMITS = auto()
    REASON = auto()
    """That a recorded violation or weakening comes with an explanation."""
    SIZE = auto()
    """A number of states or steps, or a rule that is never enabled."""
    COST = auto()
    REPLAY = auto()


@dataclass(frozen=True)
class LedgerEntry:
    """One expectation, and what was found.

    about: the property that it belongs to, if any.
    is_permanent: whether recording would not resolve a difference.
    guess: the renaming for which an unrecorded difference is taken.
    """

    topic: Topic
    subject: str
    expected: str
    actual: str
    status: Status
    about: str = ""
    is_permanent: bool = False
    guess: str = ""

    @property
    def is_new_violation(self) -> bool:
        is_refuted = self.topic is Topic.OUTCOME and self.actual in (Outcome.VIOLATED.value, Outcome.MODEL_ERROR.value)
        return is_refuted and self.status is Status.DIFFERS

    def __str__(self) -> str:
        subject = self.subject
        expected = self.expected
        actual = self.actual
        if self.subject == WITHOUT_LEADER:
            expected, actual = with_rounded_times(expected, actual)
            subject += f" {AFTER_LAST_FAULT}"
        return f"{subject}: expected {expected}, found {actual}"


@dataclass(frozen=True)
class Ledger:
    entries: tuple[LedgerEntry, ...] = ()

    def __iter__(self) -> Iterator[LedgerEntry]:
        return iter(self.entries)

    def extended(self, entries: Iterable[LedgerEntry]) -> Ledger:
        return Ledger((*self.entries, *entries))

    def having(self, status: Status) -> tuple[LedgerEntry, ...]:
        return tuple(entry for entry in self.entries if entry.status is status)

    @property
    def failures(self) -> tuple[LedgerEntry, ...]:
        """The differences. Without any, what is unchecked: a difference often ends a check before it is complete.

        New violations come first, since the other differences tend to follow from them.
        """
        differences = sorted(self.having(Status.DIFFERS), key=lambda entry: not entry.is_new_violation)
        return tuple(differences) or self.having(Status.UNCHECKED)

    @property
    def passes(self) -> bool:
        return passes(entry.status for entry in self.entries)


def compared(topic: Topic, subject: str, expected: str, actual: str, about: str = "") -> LedgerEntry:
    return LedgerEntry(topic, subject, expected, actual, Status.of(actual == expected), about)


def unchecked(topic: Topic, subject: str, expected: str, reason: str, about: str = "") -> LedgerEntry:
    return LedgerEntry(topic, subject, expected, f"nothing, since {reason}", Status.UNCHECKED, about, is_permanent=True)
