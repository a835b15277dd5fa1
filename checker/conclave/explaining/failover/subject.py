"""What ``conclave failover`` needs of a subject: something that takes its runs."""

from typing import TYPE_CHECKING

from conclave.base.errors import UsageError
from conclave.language.timed_variants import timed_variants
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

    def assumptions(self) -> list[str]:
        """Return what the runs assume, besides their latencies and timeouts."""
        whole = "a Timer or a clock shows whole units, so now > t begins one unit later than now >= t"
        return [whole] * has_phases(self.model)

    def sampler(self, request: Request, experiment: Experiment, is_replayable: bool = False) -> Sampler:
        """is_replayable: the runs are those of ``conclave run``, with its ticks, and so bias the figures."""
        from conclave.explaining.failover.model_sampler import ModelSampler

        return ModelSampler(request, experiment, is_replayable)
