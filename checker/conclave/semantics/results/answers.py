"""The answers to questions about a run. As in ``deciding_lines.py``, texts name a step as "step 12"."""

from dataclasses import dataclass

from conclave.semantics.results.deciding_lines import Finding


@dataclass(frozen=True)
class Fact(Finding):
    """``step`` is the step that it is about, or 0."""

    step: int = 0


@dataclass(frozen=True)
class Section:
    title: str
    facts: tuple[Fact, ...]


@dataclass(frozen=True)
class Answer:
    """``text`` is the value that was asked about, or says why there is no answer.

    step: the step that it is about, or after which it reads the state; None if there is no answer.
    further: some questions about the values that its lines read.
    """

    question: str
    text: str
    step: int | None = None
    sections: tuple[Section, ...] = ()
    further: tuple[str, ...] = ()
