"""Finds the choices of initial values that a counterexample needs. Each is confirmed by a run with another choice."""

from collections.abc import Sequence
from itertools import islice
from operator import itemgetter

from conclave.explaining.why.counterfactual import Counterfactual, Intervention
from conclave.explaining.why.slicing.wording import own_names
from conclave.hints.recording.cells import cell_name, changed_cells, show_cell, with_cell
from conclave.hints.recording.events import Cell
from conclave.language.model import Model, State
from conclave.semantics.results.deciding_lines import DecidingFact
from conclave.semantics.traces.trace_text import join_with_and

_Cells = tuple[Cell, ...]

_MAX_VALUES = 256
"""The initial values of one variable that are looked at."""
_MAX_NAMED = 4
"""Of more cells, the whole variables are named."""


def chosen_variables(model: Model) -> list[str]:
    """Return the author's variables that have several initial values. Sentences tell of initial faults and clocks."""
    own = own_names(model)
    return [name for name, values in model.initial_values.items() if name in own and values.count > 1]


def needed_choice(trials: Counterfactual) -> list[DecidingFact]:
    """Return a finding for the cells of which another initial value prevents the violation, if there are any."""
    model = trials.trace.model
    initial = trials.trace.initial
    if trials.is_prevented_by(Intervention(initial=initial)):  # Then a trial says nothing about another choice.
        return []
    witnesses: dict[_Cells, State] = {}
    for name in chosen_variables(model):
        for cells, states in _alternatives(model, initial, name).items():
            extremes = dict.fromkeys([states[-1], states[0]])
            preventing = (state for state in extremes if trials.is_prevented_by(Intervention(initial=state)))
            if (state := next(preventing, None)) is not None:
                witnesses[cells] = state
    if not witnesses:
        return []

    needed = sorted({cell for cells in witnesses for cell in cells})
    changed, other = min(witnesses.items(), key=itemgetter(0))
    text = f"the run needs the initial choice {_describe(model, needed, initial)}"
    return [DecidingFact(f"{text}, and does not fail with {_describe(model, changed, other)}")]


def _alternatives(model: Model, initial: State, name: str) -> dict[_Cells, list[State]]:
    """Return the initial states that differ from one in the fewest cells of a variable, by these cells."""
    whole = Cell(name)
    others: dict[_Cells, list[State]] = {}
    for value in islice(model.initial_values[name], _MAX_VALUES):
        state = with_cell(model, whole, initial, value)
        if state != initial and model.may_start(state):
            others.setdefault(tuple(changed_cells(model, whole, initial, state)), []).append(state)
    fewest = min(map(len, others), default=0)
    return {cells: states for cells, states in others.items() if len(cells) == fewest}


def _describe(model: Model, cells: Sequence[Cell], state: State) -> str:
    if len(cells) > _MAX_NAMED:
        cells = list(dict.fromkeys(Cell(cell.variable) for cell in cells))
    return join_with_and([f"{cell_name(model, cell)} = {show_cell(model, cell, state)}" for cell in cells])
