"""What accompanies an *unknown*: the answers with shorter stalls, or fewer nodes or faults, and what was tried."""

from collections.abc import Mapping
from enum import Enum
from typing import NamedTuple

from conclave.base.exact import Time
from conclave.base.numerals import plural
from conclave.language.model import Model
from conclave.language.timeouts.parameters import LONGEST_STALL, SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.language.units import time_unit_of


class Delays(NamedTuple):
    """What ``longest_stall`` limits in a model, such as "stalls and pauses", and the unit of their length."""

    name: str
    unit: str | None = None


STALLS = Delays("stalls")


class WeakerAnswer(NamedTuple):
    """parameters: those that differ from the user's. qualifier: as in a verdict."""

    parameters: dict[str, Time]
    holds: bool
    qualifier: str

    @property
    def assignments(self) -> str:
        return _assignments(self.parameters)


class TrialKind(Enum):
    """What a ``Trial`` counts, the strongest first. Each value has the noun, and the words around its count."""

    RACES = "race", "with up to {}"
    RUNS_WITH_STALL = "random run", "in {} with a stall"
    RUNS_WITH_FAULT = "random run", "in {} with a fault"
    RUNS_WITHOUT_FAULT = "random run", "in {} without a fault"


class Trial(NamedTuple):
    """A search of some runs of the user's own scope that has found no violation. It proves nothing."""

    kind: TrialKind
    amount: int
    bounds: str = ""
    """The conditions of the bounds that have cut its runs short."""

    def as_dict(self) -> dict[str, object]:
        return {"kind": self.kind.name.lower(), "count": self.amount}

    def __str__(self) -> str:
        noun, words = self.kind.value
        within = f" while {self.bounds}" if self.bounds else ""
        return f"no violation {words.format(plural(self.amount, noun))}{within}"


def delays_of(model: Model) -> Delays:
    timing = timing_of(model)
    unit = time_unit_of(type(model))
    if not timing.pauses:
        return Delays(STALLS.name, unit)
    can_stall = model.parameters.get(SLOW_LINKS) and any(map(timing.must_be_received, model.rules))
    return Delays("stalls and pauses" if can_stall else "pauses", unit)


def describe_scope(parameters: Mapping[str, Time], delays: Delays = STALLS) -> str:
    if parameters == {SLOW_LINKS: 0}:
        return "without stalls"
    if LONGEST_STALL in parameters:
        return f"for {delays.name} up to {parameters[LONGEST_STALL]} {delays.unit or ''}".rstrip()
    return f"with {_assignments(parameters)}"


def _assignments(parameters: Mapping[str, Time]) -> str:
    return " ".join(f"{name}={value}" for name, value in parameters.items())
