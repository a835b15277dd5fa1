"""The sentences beside a verdict. Each is a ``Fact`` of its run, or the ``TrialResult`` of a trial that has ended.

The wordings are all here, and ``in_words`` accepts nothing else. So a cause or a remedy has no way into a result, other
than as the outcome of a check or a replay.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import TYPE_CHECKING, Self

from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and

if TYPE_CHECKING:
    from conclave.semantics.results.verdict import Verdict


class FactForm(Enum):
    EVENT = "{event}"
    """A step or a fault, as ``FaultEvents`` or a timeline describes it."""
    EVENTS = "in this run, {events}"
    NO_FAULT = "no fault is needed"
    ALWAYS_LED = "{node} has led from the start"
    WRITE_BETWEEN = "{change}, between {first} and {second}"
    NO_TIME = "no time passes in the loop, although a timer runs"
    SAME_NUMBERS = "the loop draws the same random numbers forever"
    TIE = "in every round, {first} and {second} expire {together}"
    NOT_RESTARTED = "in step {number}, {timeout} expires after {time}: {node} leads, but has not restarted it"
    UNORDERED = "{first} expires while {second} is still waiting; timeouts without after= have no order"
    OUTAGE = "counted from {beginning}, this run can stay without a leader for {time}"
    ENDLESS_WAIT = "at the end, {wait}"
    LEADERLESS = "by {end}, no node has led for more than {limit}, and no fault has happened in that time"
    NO_MAJORITY = "at the end, no majority is {condition}"
    UNDECLARED_MAJORITY = "at the end, no majority is {condition}. If an election needs one, declare that: {line}"


class ReplayForm(Enum):
    WITHOUT_ONE = "a replay without that avoids the violation"
    WITHOUT_EACH = "a replay without any one of these avoids the violation"
    EAGER = "a replay that takes each step as soon as it can reaches the goal"
    OTHER_DURATIONS = "a replay from the loop with other random durations of {timeouts} elects a leader"


@dataclass(frozen=True, init=False)
class Statement:
    """A sentence. If it ``repeats_rows``, reports omit it beside the deciding lines."""

    text: str
    form: FactForm | ReplayForm | None
    repeats_rows: bool

    def __init__(self) -> None:
        raise TypeError("a statement comes from Fact.of, TrialResult.of_check or TrialResult.of_replay")

    @classmethod
    def _made(cls, text: str, form: FactForm | ReplayForm | None, repeats_rows: bool = False) -> Self:
        statement = object.__new__(cls)
        vars(statement).update(text=text, form=form, repeats_rows=repeats_rows)
        return statement


class Fact(Statement):
    @classmethod
    def of(cls, trace: Trace, form: FactForm, repeats_rows: bool = False, **parts: object) -> Fact:
        """Fill in a form with the parts of a run."""
        if not isinstance(trace, Trace) or not isinstance(form, FactForm):
            raise TypeError("a fact needs a run and a form")
        return cls._made(_sentence(form.value.format(**parts)), form, repeats_rows)


class TrialResult(Statement):
    """Both constructors return a list, which is empty if the trial has no result."""

    @classmethod
    def of_check(cls, change: str, verdicts: Sequence[Verdict], scope: str = "", sums: str = "") -> list[TrialResult]:
        """State the verdicts on a changed model. A vacuous proof has tested nothing, so it is no result.

        change: such as "with ttl=31".
        scope: the limits of the proofs, such as " up to term 12".
        sums: the race from which the change was computed. Only a proof confirms it.
        """
        holding = [verdict.property for verdict in verdicts if verdict.is_proof and not verdict.vacuous]
        if holding:
            result = _sentence(f"{change}, {join_with_and(holding)} {'hold' if holding[1:] else 'holds'}{scope}")
            return [cls._made(f"{_sentence(sums)} {result}" if sums else result, None)]

        from conclave.semantics.results.verdict import Outcome

        failing = [verdict for verdict in verdicts if verdict.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)]
        return [cls._made(_sentence(f"{change}, {verdict.property} fails, too"), None) for verdict in failing]

    @classmethod
    def of_replay(cls, form: ReplayForm, replay: Callable[[], bool | None], **parts: object) -> list[TrialResult]:
        """Run a replay, and state its result if it ends as ``form`` says."""
        if not isinstance(form, ReplayForm):
            raise TypeError("the result of a replay needs a form")
        return [cls._made(_sentence(form.value.format(**parts)), form)] if replay() is True else []


def in_words(statements: Iterable[Statement], beside_rows: bool = False) -> str:
    """Return the text of some statements, each once."""
    texts = []
    for statement in statements:
        if not isinstance(statement, Fact | TrialResult):
            raise TypeError(f"neither a fact nor the result of a trial: {statement!r}")
        if not (beside_rows and statement.repeats_rows):
            texts.append(statement.text)
    return " ".join(dict.fromkeys(texts))


def _sentence(clause: str) -> str:
    first, _, rest = clause.partition(" ")
    is_name_in_code = not first.isalpha() or rest.startswith(("from ", "(", "expires ", "becomes "))
    if first == "counted" or not is_name_in_code:
        clause = clause[0].upper() + clause[1:]
    return f"{clause}."
