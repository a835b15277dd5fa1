"""An invariant of zones: a set of locations, each with a formula about its clocks in SMT-LIB.

Nothing here needs trust. ``obligations.py`` takes any formulas, and a wrong one fails an obligation.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.zones.kernels_matrix import UNBOUNDED

TIED = "tied"
"""The Boolean that says whether the present outage has had a tie."""


def clock_name(slot: int, place: int) -> str:
    return f"x{slot}_{place}"


def sort_name(variable: str) -> str:
    return "Bool" if variable == TIED else "Int"


class ClockFormula(NamedTuple):
    """A formula, and the variables that it may read."""

    variables: tuple[str, ...]
    body: str

    def definition(self, name: str) -> str:
        parameters = " ".join(f"({variable} {sort_name(variable)})" for variable in self.variables)
        return f"(define-fun {name} ({parameters}) Bool {self.body})"


@dataclass(frozen=True)
class ZoneInvariant:
    """The states whose location is listed, and whose clocks satisfy its formula.

    locations: the name of the formula for the code of each location. Many locations share a formula.
    reaches_horizon: if False, it is also to be proved that no bound cuts off a step.
    """

    locations: Mapping[int, str]
    formulas: Mapping[str, ClockFormula]
    reaches_horizon: bool

    def applied(self, location: int, values: Mapping[str, str]) -> str:
        """Return the formula of a location, with ``values`` in place of some variables."""
        name = self.locations.get(location)
        if name is None:
            return "false"
        arguments = [values.get(variable, variable) for variable in self.formulas[name].variables]
        return f"({name} {' '.join(arguments)})" if arguments else name


def all_of(parts: Sequence[str]) -> str:
    return _joined("and", parts, "true")


def any_of(parts: Sequence[str]) -> str:
    return _joined("or", parts, "false")


def _joined(operator: str, parts: Sequence[str], neutral: str) -> str:
    needed = [part for part in parts if part != neutral] or [neutral]
    return needed[0] if len(needed) == 1 else f"({operator} {' '.join(needed)})"


def zone_formula(dbm: Int64Array, clocks: Sequence[str]) -> str:
    """Return the formula of a canonical DBM, given a term for each clock from 1 on."""
    bounds = []
    for i, j in _needed_entries(dbm):
        ticks = int(dbm[i, j])
        if i == 0:
            bounds.append(f"(>= {clocks[j - 1]} {_numeral(-ticks)})")
        elif j == 0:
            bounds.append(f"(<= {clocks[i - 1]} {_numeral(ticks)})")
        else:
            bounds.append(f"(<= (- {clocks[i - 1]} {clocks[j - 1]}) {_numeral(ticks)})")
    return all_of(bounds)


def _needed_entries(dbm: Int64Array) -> Iterator[tuple[int, int]]:
    """Yield entries of a canonical DBM that imply all others.

    Among clocks with fixed differences, any entry follows from two others. So the first stands for all of them.
    """
    first = np.argmax(dbm + dbm.T == 0, axis=1).tolist()
    for clock, representative in enumerate(first):
        if clock != representative:
            yield clock, representative
            yield representative, clock

    kept = sorted(set(first))
    direct = np.where(dbm == UNBOUNDED, np.inf, dbm)[kept][:, kept]
    np.fill_diagonal(direct, np.inf)
    shortest_detour = (direct[:, :, None] + direct[None, :, :]).min(axis=1)
    for i, j in np.argwhere(direct < shortest_detour).tolist():
        yield kept[i], kept[j]


def _numeral(number: int) -> str:
    return str(number) if number >= 0 else f"(- {-number})"
