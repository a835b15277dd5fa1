"""The sentences beside a verdict. Each is a ``Fact`` of its run, or the ``TrialResult`` of a trial that has ended.

``in_words`` accepts nothing else, and only ``trial_results.py`` makes the second kind. So a cause or a remedy gets into
a result only as the outcome of a check or a replay.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum
from typing import Self

from conclave.semantics.traces.trace import Trace


class FactForm(Enum):
    EVENT = "{event}"
    """A step or a fault, as ``FaultEvents`` or a timeline describes it."""
    NO_FAULT = "no fault is needed"
    ALWAYS_LED = "{node} has led from the start"
    NO_TIME = "no time passes in the loop, although a timer runs"
    SAME_NUMBERS = "the loop draws the same random numbers forever"
    SOME_DURATIONS = (
        "the loop repeats certain random durations of {timeouts}; "
        "Conclave cannot tell whether it needs bad luck, or the violation lasts with probability 1"
    )
    OUTAGE = "counted from {beginning}, this run can stay without a leader for {time}"
    ENDLESS_WAIT = "at the end, {wait}"
    LEADERLESS = "by {end}, no node{counted} has led for more than {limit}, and no fault has happened in that time"


class ReplayForm(Enum):
    WITHOUT_ONE = "this run needs that event, and has no violation without it"
    WITHOUT_EACH = "this run needs each of these events, and has no violation if one is missing"
    EARLIEST = "this run needs its order of steps, and has no violation if each happens as soon as it is enabled"
    OTHER_DURATIONS = "the loop needs bad luck: with other random durations of {timeouts}, this run elects a leader"
    ANY_DURATIONS = (
        "once in the loop, the violation lasts with probability 1: "
        "without a further fault, no random durations of {timeouts} end it"
    )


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
        return cls._made(as_sentence(form.value.format(**parts)), form, repeats_rows)


def in_words(statements: Iterable[Statement], beside_rows: bool = False) -> str:
    """Return the text of some statements, each once."""
    texts = []
    for statement in statements:
        if not isinstance(statement, Statement):
            raise TypeError(f"neither a fact nor the result of a trial: {statement!r}")
        if not (beside_rows and statement.repeats_rows):
            texts.append(statement.text)
    return " ".join(dict.fromkeys(texts))


def as_sentence(clause: str) -> str:
    first, _, rest = clause.partition(" ")
    is_name_in_code = not first.isalpha() or rest.startswith(("from ", "(", "expires ", "becomes "))
    if first == "counted" or not is_name_in_code:
        clause = clause[0].upper() + clause[1:]
    return f"{clause}."
