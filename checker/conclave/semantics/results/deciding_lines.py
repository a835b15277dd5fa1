"""The lines of the author's source that decide a violation, with their values and last writers.

All texts name a step as "step 12", with the number that the printed trace gives it. Reports link these words.
"""

from dataclasses import dataclass

from conclave.base.errors import Position


@dataclass(frozen=True)
class Reading:
    """A value that a line has read, such as ``is_leased = False since step 15, expire``.

    origin: the words after the value, which say where it comes from.
    step, position: the step and the line that wrote it last, if any.
    is_detail: whether brief output leaves the value out.
    """

    name: str
    value: str
    origin: str = ""
    step: int | None = None
    position: Position | None = None
    is_detail: bool = False

    def __str__(self) -> str:
        return f"{self.name} = {self.value} {self.origin}".rstrip()


@dataclass(frozen=True)
class DecidingLine:
    """One execution of a condition, a write, a send or a restart of a timer.

    result: the value of a condition; None for a statement.
    step: the step that executed the line; None if the run has no such step, as with a guard that is false.
    note: a further fact about the line.
    is_detail: whether brief output leaves the line out.
    false_part: the operand that makes a conjunction false.
    """

    position: Position
    source: str
    result: bool | None = None
    readings: tuple[Reading, ...] = ()
    step: int | None = None
    note: str = ""
    is_detail: bool = False
    false_part: str = ""


@dataclass(frozen=True)
class DecidingFact:
    """A fact of the run, such as "is_leader(1) = True", with the lines that decide it.

    text: has no final punctuation.
    is_detail: whether brief output leaves the finding out.
    is_heading: whether it only introduces the findings that follow.
    label: for a property's own lines, whose values these are, such as "node 1". Each line is then printed once, with
        a row for each label, and ``text`` is left out.
    columns: for a row in the table of rules, the parts of ``text``: the rule, its nodes, and what it does.
    """

    text: str
    lines: tuple[DecidingLine, ...] = ()
    is_detail: bool = False
    is_heading: bool = False
    label: str | None = None
    columns: tuple[str, str, str] | None = None
