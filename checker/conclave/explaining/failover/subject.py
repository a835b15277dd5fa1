"""What ``conclave failover`` needs of a subject: something that takes its runs."""

from fractions import Fraction
from typing import TYPE_CHECKING

from conclave.base.errors import UsageError
from conclave.base.exact import as_fraction
from conclave.language.faults.skew import SKEW, skew_of
from conclave.language.properties import Property, Scope
from conclave.language.timed_variants import timed_variants
from conclave.language.timeouts.parameters import leader_limit
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_phases
from conclave.semantics.interpreter.subject import SubjectInterface, Traits

if TYPE_CHECKING:
    from conclave.explaining.failover.experiment import Experiment
    from conclave.explaining.failover.sampler import Sampler
    from conclave.semantics.requests.request import Request


class Failovers(SubjectInterface):
    def require_durations(self) -> None:
        """Raise ``UsageError`` if the subject has no failover that runs could measure."""
        model = self.model
        if not Traits.of(model).has_editable_rules:
            problem = "a failover is measured on a model of rules or on executable nodes, not on actors or programs"
            raise UsageError(f"{problem}: use conclave run")
        if not timing_of(model).has_durations and not has_phases(model):
            remedy = next((f"try {name}" for name in timed_variants(type(model))), "give its timeouts after=")
            raise UsageError(f"{type(model).__name__} has no durations, so its failover takes no time: {remedy}")

    def has_latency(self) -> bool:
        return bool(timing_of(self.model).links)

    def deadline(self) -> Fraction | None:
        """Return ``leader_within``, in the unit of the runs."""
        limit = leader_limit(self.model)
        return None if limit is None else as_fraction(limit)

    def can_check(self, prop: Property) -> bool:
        """Return whether the runs can check a state property."""
        return prop.is_plain and prop.scope is Scope.ALWAYS

    def assumptions(self) -> list[str]:
        """Return what the runs assume, besides their latencies and timeouts."""
        whole = "a Timer or a clock shows whole units, so now > t begins one unit later than now >= t"
        skewed = f"each wall clock is exact or ahead by the whole {SKEW}, with equal probability"
        return [whole] * has_phases(self.model) + [skewed] * bool(skew_of(self.model))

    def sampler(self, request: Request, experiment: Experiment, is_replayable: bool = False) -> Sampler:
        """is_replayable: the runs are those of ``conclave run``, with its ticks, and so bias the figures."""
        from conclave.explaining.failover.model_sampler import ModelSampler

        return ModelSampler(request, experiment, is_replayable)
