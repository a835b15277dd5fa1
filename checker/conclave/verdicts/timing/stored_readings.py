"""The readings of a clock that a state holds in the variables of its author."""

from typing import NamedTuple

from conclave.language.instants import is_reading, map_instants
from conclave.language.model import Model, State


class StoredReading(NamedTuple):
    variable: str
    instant: int


def stored_readings(model: Model, state: State) -> list[StoredReading]:
    """Return the readings in the author's variables, each with the name of its variable."""
    readings: list[StoredReading] = []
    for (name, typ), value in zip(model.variables.items(), state, strict=True):
        if name in model.declared_variables and name not in model.networks:
            instants: list[int] = []
            map_instants(typ, value, instants.append)
            readings += (StoredReading(name, instant) for instant in instants if is_reading(instant))
    return readings
