"""What the shrinking of a counterexample adds to its explanation, which reports show as *Why*."""

from dataclasses import dataclass

from conclave.language.model import Model
from conclave.semantics.results.verdict import Verdict


def keeps_its_length(verdict: Verdict) -> bool:
    """Return whether the run is a shortest one, whose length suites record."""
    return verdict.is_shortest and verdict.trace is not None and verdict.trace.loop_start is None


@dataclass(frozen=True)
class Diagnosis:
    """The findings about one counterexample. Each text is a sentence, or empty.

    needless: the faults of a shortest run that a longer one does without, by step number.
    alternative: describes that longer run.
    contrast: says with which lower budgets the property holds.
    hint: names the fairness or the urgency that ends the loop.
    timing: says how many early timeouts the violation needs.
    model: the model of the new run, if that is another binding.
    """

    needless: frozenset[int] = frozenset()
    alternative: str = ""
    contrast: str = ""
    hint: str = ""
    timing: str = ""
    model: Model | None = None

    def complete(self, verdict: Verdict) -> str:
        """Return the *Why* of a verdict with these findings. A loop always gets one."""
        trace = verdict.trace
        assert trace is not None
        causes = [text for text in (verdict.why or self.contrast, self.hint) if text]
        if not causes and trace.loop_start not in (None, len(trace)):
            from conclave.engines.counterexamples.why_temporal import explain_fair_loop  # it imports NumPy

            causes.append(explain_fair_loop(trace))

        may_fail = any(
            trace.model.parameters.get(rule.bound or "") or rule.function is None for rule in trace.model.rules
        )
        if may_fail and not any(step.is_fault_of_environment for step in trace):
            causes.insert(0, "No fault is needed.")
        return " ".join([self.alternative, *causes, self.timing]).strip()
