"""The answers to questions about a run.

As in ``semantics/results/deciding_lines.py``, texts name a step as "step 12".
"""

from dataclasses import dataclass

from conclave.semantics.results.deciding_lines import DecidingFact


@dataclass(frozen=True)
class Section:
    title: str
    facts: tuple[DecidingFact, ...]

    @property
    def heading(self) -> str:
        return self.title[0].upper() + self.title[1:]


@dataclass(frozen=True)
class WhyAnswer:
    """``text`` is the value that was asked about, or says why there is no answer.

    step: the step that it is about, or after which it reads the state; None if there is no answer.
    further: some questions about the values that its lines read.
    """

    question: str
    text: str
    step: int | None = None
    sections: tuple[Section, ...] = ()
    further: tuple[str, ...] = ()
