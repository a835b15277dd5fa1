"""What ``conclave failover`` is asked: a bound model, the faults that strike, and where a run begins."""

from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction

from conclave.engines.zones.failovers import Strike
from conclave.language.election import Election
from conclave.language.properties import Property
from conclave.language.timeouts.parameters import LATENCY
from conclave.language.units import time_unit_of, unit_of_code

CRASHES = "crashes"


@dataclass(frozen=True)
class Experiment:
    """The runs to take.

    strikes: by the parameter or the step that the user has named, in the order in which they strike.
    is_cold: the runs count from the start of the cluster. Otherwise a leader settles first.
    least_latency: in the model's unit.
    added: the parameters that Conclave has chosen.
    deadline: the longest time without a working leader that ``leader_within`` allows, in the model's unit.
    invariants: those that the runs check besides ``uniqueness``.
    unchecked: the further properties of the model's own, or that it claims by name.
    """

    model: Election
    strikes: Mapping[str, Strike]
    is_cold: bool
    least_latency: Fraction
    added: Mapping[str, int]
    deadline: Fraction | None
    invariants: tuple[Property, ...]
    unchecked: tuple[str, ...]

    @property
    def unit(self) -> str | None:
        return unit_of_code(type(self.model), LATENCY) or time_unit_of(type(self.model))

    def with_unit(self, time: float) -> str:
        return f"{time} {self.unit}" if self.unit else str(time)

    @property
    def own_faults(self) -> list[str]:
        """The strikes that are named by their step."""
        return [name for name in self.strikes if name not in self.model.parameters]
