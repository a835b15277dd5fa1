"""``Narrator``: describes a run in seconds and lines of source, if the steps of a subject mean nothing to its author.

Where it returns None, the caller describes the run in steps and variables.
"""

from typing import TYPE_CHECKING

from conclave.semantics.interpreter.subject import SubjectInterface
from conclave.semantics.traces.step_wording import BY_NUMBER, StepWording

if TYPE_CHECKING:
    from conclave.language.model import Rule
    from conclave.language.steps import Step
    from conclave.semantics.traces.timeline import Timeline
    from conclave.semantics.traces.trace import Trace


class Narrator(SubjectInterface):
    def timeline(self, trace: Trace, everything: bool = False) -> Timeline | None:
        return None

    def stepwise_timeline(self, trace: Trace, first: int = 1) -> Timeline | None:
        """Like ``timeline``, with exactly one entry for each step from number ``first`` on."""
        return None

    def logs(self, trace: Trace, everything: bool = False) -> list[str]:
        """Return the lines that show what the processes have logged in a run, if its timeline lacks that."""
        return []

    def describe_step(self, rule: Rule, step: Step) -> tuple[str, str] | None:
        """Return who takes a step and what it does, in the words of a timeline, but without its message."""
        return None

    def step_wording(self, trace: Trace) -> StepWording:
        """Return the words for the steps of a run, in the terms in which the run is shown."""
        return BY_NUMBER
