"""Says on which clock each instant ages, if the model has a ``drift_rate``.

A reading ages on the clock that it was taken from (``semantics/compiler/provenance.py``). ``START`` ages on the clock
that it is compared with. A cell has one age, so it cannot serve as the ``START`` of two clocks that drift apart.
"""

from collections.abc import Callable, Collection, Iterator, Mapping

from conclave.base.errors import ModelMistake
from conclave.engines.zones.comparisons import TimeCell
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.instants import is_reading
from conclave.language.timeouts.stretching import fixed_rates
from conclave.language.timeouts.timer_clocks import monotonic_clocks
from conclave.semantics.compiler.time_forms import Sums
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import TransitionSystem

VARYING_CLOCK = "several clocks"
"""Stands for the clock of a cell that holds a reading of one clock at one time, and of another later."""


class InstantRates:
    """Tells at which rate each instant ages, if the rates are fixed. A cell whose clock varies gets a flag for each.

    clocks: one clock for each rate other than 1. Clocks with the same rate show the same.
    """

    def __init__(
        self, control: TransitionSystem, times: Mapping[int, TimeCell], new_flag: Callable[[str, int], Expr]
    ) -> None:
        self._terms = control.terms
        self._rates = fixed_rates(control.model)
        monotonic = _monotonic_cells(control)
        self._names = monotonic | {cell: time.clock for cell, time in times.items()}
        by_rate = {self._rates.get(clock, 1): clock for clock in monotonic.values()}
        self.clocks = [clock for rate, clock in by_rate.items() if rate != 1]
        self.flags = {
            cell: {clock: new_flag(f"ages at {self._rates[clock]}", cell) for clock in self.clocks}
            for cell, time in times.items()
            if time.clock == VARYING_CLOCK
        }

    def ages_like(self, cell: int, clock: str) -> Expr:
        """Return the condition that an instant or a present has the rate of one of ``clocks``."""
        if cell in self.flags:
            return self.flags[cell][clock]
        return self._terms.bool(self._rates.get(self._names.get(cell, "")) == self._rates[clock])

    def updates(self, cell: int, new: Sums[Expr]) -> Iterator[tuple[int, Expr]]:
        """Yield the updates of the flags of a cell that gets a new value."""
        terms = self._terms
        sources = [(source, condition) for one, condition in new.items() for source, _ in one.times]
        for clock, flag in self.flags.get(cell, {}).items():
            cases = (terms.and_(condition, self.ages_like(source, clock)) for source, condition in sources)
            yield flag.data, terms.or_(*cases)


def _monotonic_cells(control: TransitionSystem) -> dict[int, str]:
    return {
        cell: clock
        for variable, clocks in monotonic_clocks(control.model).items()
        for cell, clock in zip(control.places[variable][1], clocks, strict=True)
    }


def instant_clocks(control: TransitionSystem, instants: Collection[int]) -> dict[int, str]:
    """Return the name of the clock of each cell; empty for a wall clock. Raise ``ModelMistake`` for a shared START."""
    provenance = control.provenance
    assert provenance is not None
    names = _monotonic_cells(control)
    clocks = {}
    for cell in instants:
        possible = {names.get(clock, "") for clock in provenance.clocks_of(cell)}
        if len(possible) > 1 and _may_begin_as_start(control, cell):
            raise _shared_start(control, cell)
        clocks[cell] = VARYING_CLOCK if len(possible) > 1 else min(possible, default="")
    return clocks


def _may_begin_as_start(control: TransitionSystem, cell: int) -> bool:
    variable = control.cells[cell].variable
    typ, cells = control.places[variable]
    return any(is_reading(typ.split(value)[cells.index(cell)]) for value in control.model.initial_values[variable])


def _shared_start(control: TransitionSystem, cell: int) -> ModelMistake:
    declaration = control.model.declared_variables.get(control.cells[cell].variable)
    subject = "START" if declaration is None else f"{control.cells[cell].name}, which begins at START,"
    return ModelMistake(
        f"{subject} is used with several clocks, which drift_rate lets drift apart",
        "give each clock its own copy, as in started = Map(Election.Node, Instant, initial=START)",
        class_position(type(control.model)) if declaration is None else declaration.position,
    )
