"""What the shrinking of a counterexample adds to its explanation, which reports show as *Why*."""

from dataclasses import dataclass
from itertools import permutations

from conclave.base.text import join_explanations
from conclave.language.faults.crashes import Crashes
from conclave.language.model import Model
from conclave.language.partitions import Partitions
from conclave.language.timeouts.budget import AnyTiming, budget_of
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.trace import Trace


def is_faultless(trace: Trace) -> bool:
    """Not every fault is a step: a run may begin with one, and those without a budget may be part of other steps."""
    model = trace.model
    if any(step.is_fault_of_environment for step in trace) or isinstance(budget_of(model), AnyTiming):
        return False
    if any(links.is_monotonic for links in model.networks.values()):
        return False
    model.load(trace.initial)
    if isinstance(model, Partitions) and not all(
        Partitions.reaches(model, i, j) for i, j in permutations(model.Node, 2)
    ):
        return False
    return not isinstance(model, Crashes) or all(model.alive[i] for i in model.Node)


@dataclass(frozen=True)
class Diagnosis:
    """The findings about one counterexample. Each text is a sentence, or empty.

    alternative: describes a longer run that does without some faults of a shortest one.
    timing: says how many early timeouts the violation needs.
    model: the model of the new run, if that is another binding.
    """

    alternative: str = ""
    timing: str = ""
    model: Model | None = None

    def complete(self, verdict: Verdict) -> str:
        """Return the *Why* of a verdict with these findings."""
        trace = verdict.trace
        assert trace is not None
        may_fail = any(
            trace.model.parameters.get(rule.bound or "") or rule.function is None for rule in trace.model.rules
        )
        faultless = "No fault is needed." if may_fail and is_faultless(trace) else ""
        return join_explanations(faultless, verdict.why, self.alternative, self.timing)
