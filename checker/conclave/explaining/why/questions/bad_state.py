"""The rows for a bad state, a forbidden step or a model error: the lines that fail, with the values that they read.

A standard property is Conclave's code, so its rows are those of the views that it calls, such as ``is_leader``.
For ``uniqueness`` and ``validity``, only the nodes that break the property get rows.
"""

import linecache
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import combinations
from typing import Any

from conclave.base.errors import ModelFault, Position
from conclave.engines.counterexamples.confirm import Observer, atom_function
from conclave.explaining.why.questions.listing import Listing
from conclave.explaining.why.questions.reads import calls_by_node, cells_behind, questions_about
from conclave.explaining.why.slicing.wording import false_part
from conclave.hints.recording.cells import cell_name, changed_cells
from conclave.hints.recording.events import BranchKind, Cell, Recording, Site, cells_read
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.data.shallow_copy import shallow_copy
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.election import Election, is_suspended
from conclave.language.formulas.formula import Always, Formula, atoms_of, is_propositional, steps_of
from conclave.language.properties import Property
from conclave.semantics.interpreter.interpreter import as_model_error
from conclave.semantics.results.deciding_lines import DecidingFact, DecidingLine, Reading
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.step_properties import EveryStep, Refinement
from conclave.specs import election

_Call = tuple[Callable[..., Any], tuple[Any, ...]]
"""A function of the model, and its further arguments."""


class BadState:
    def __init__(self, listing: Listing, target: Property | Formula | None) -> None:
        self._listing = listing
        self._wording = listing.wording
        self._recorder = listing.wording.history.recorder
        self._trace = listing.wording.trace
        self._model = listing.wording.model
        self._target = target
        function = target.function if isinstance(target, Property) else None
        self._step_property = function if isinstance(function, EveryStep) else None

    def rows(self) -> Iterator[DecidingFact]:
        if self._trace.fault is not None:
            yield from self._of_failed_step(self._trace.fault)
        elif self._step_property is not None:
            yield from self._of_forbidden_step(self._step_property)
        else:
            for call, recording in self._recordings:
                yield from self._of_call(call, recording)
            yield from self._writes()

    @cached_property
    def questions(self) -> list[str]:
        """The last step if that is at fault; else the values that the property reads, the last written first."""
        if self._trace.fault is not None or self._step_property is not None:
            return [f"@{len(self._trace)}"] if len(self._trace) else []
        return questions_about(self._wording, self._read_cells, self._at)

    # A state.

    @cached_property
    def _at(self) -> int:
        """The state that violates the property. The run for a formula may go on after it."""
        target = self._target
        last = len(self._trace.states) - 1
        if not (isinstance(target, Always) and is_propositional(target.operand)) or steps_of(target):
            return last
        holds = partial(Observer(self._model).holds, target.operand)
        return next((at for at, state in enumerate(self._trace.states) if not holds(state)), last)

    @cached_property
    def _recordings(self) -> list[tuple[_Call, Recording]]:
        state = self._trace.states[self._at]
        return [(call, self._recorder.call(call[0], state, *call[1])) for call in self._calls()]

    def _calls(self) -> list[_Call]:
        if self._target is None:
            return []
        if not isinstance(self._target, Property):
            return [(atom_function(atom), ()) for atom in atoms_of(self._target).values()]
        views_at_fault = _VIEWS_AT_FAULT.get(self._target.function)
        calls = self._recorder.call(views_at_fault, self._trace.states[self._at]).result if views_at_fault else None
        return calls or [(self._target.function, ())]

    @cached_property
    def _read_cells(self) -> list[Cell]:
        return [*dict.fromkeys(cell for call, recording in self._recordings for cell in self._cells(call, recording))]

    def _writes(self) -> Iterator[DecidingFact]:
        """Yield the lines that have written these cells, as details: a report marks them in the source."""
        for cell in self._read_cells:
            number, write = self._wording.writer(cell, self._at)
            if write is not None:
                text = f"step {number} writes {cell_name(self._model, cell)}"
                yield DecidingFact(text, self._listing.of_effect(write, number), is_detail=True)

    def _cells(self, call: _Call, recording: Recording) -> list[Cell]:
        return cells_read(recording.values) or cells_behind(self._wording, self._at, call[0], *call[1])

    def _of_call(self, call: _Call, recording: Recording) -> Iterator[DecidingFact]:
        if recording.obstacle is not None:
            position = getattr(as_model_error(recording.obstacle), "position", None)
            readings = self._wording.readings(recording.values, self._at)
            if position is not None:
                yield DecidingFact("the property fails", (replace(_line_at(position), readings=readings),), label="")
            return

        is_listed = False
        for label, value in calls_by_node(self._wording, recording.values):
            if lines := self._listing.of_values([value], self._at):
                is_listed = True
                yield DecidingFact(f"{value.name} = {value.shown}", _innermost_values(lines), label=label)
        if not is_listed and call[0] is not Election.term_of:  # as for a lambda, or a method of Conclave
            yield from (DecidingFact(str(self._wording.cell(cell, self._at))) for cell in self._cells(call, recording))

    # A step.

    def _of_forbidden_step(self, prop: EveryStep) -> Iterator[DecidingFact]:
        """Yield the line of a step property with the values that the last step has changed, before and after."""
        number = len(self._trace)
        if not number:
            return
        before, after = self._trace.states[-2:]
        hidden = hidden_names(self._model).union(self._model.networks)
        variables = [Cell(name) for name in self._model.variables if name not in hidden]
        changed = [cell for whole in variables for cell in changed_cells(self._model, whole, before, after)]
        names = reachable_names(type(self._model), [prop.method.__name__])
        read = [cell for cell in changed if cell.variable in names and not isinstance(prop, Refinement)]
        line = self._failing_line(prop)
        if not line:
            return
        for label, at in (("before", number - 1), ("after", number)):
            readings = tuple(self._wording.cell(cell, at) for cell in read or changed)
            yield DecidingFact(f"the values {label} step {number}", (replace(line, readings=readings),), label=label)

    def _failing_line(self, prop: EveryStep) -> DecidingLine | None:
        if not isinstance(prop, Refinement):
            before, after = self._trace.states[-2:]
            successor = shallow_copy(self._model)
            successor.load(after)
            values = self._recorder.call(prop.method, before, successor).values
            if (value := next((value for value in values if value.site), None)) and (site := value.site):
                parts = (false_part(branch) for branch in value.branches if branch.site.text == site.text)
                return DecidingLine(site.position, site.text, False, false_part=next(parts, ""))
        position = position_of(prop.method)
        return None if position is None else _line_at(position)

    def _of_failed_step(self, fault: ModelFault) -> Iterator[DecidingFact]:
        number = len(self._trace)
        at = number - 1
        recording = self._wording.history.recording(number)
        effects = [effect for effect in recording.effects if _contains(effect.site, fault.position)]
        assertions = [one for one in recording.branches if one.kind is BranchKind.ASSERTION and not one.result]
        if assertions and _contains(assertions[0].site, fault.position):
            values = assertions[0].deciding_values
            line = self._wording.condition(assertions[0], at, number)
        elif effects:  # A step goes on after a value that is out of range.
            values = tuple(value for effect in effects for value in effect.sources)
            site = effects[0].site
            line = DecidingLine(site.position, site.text, None, self._wording.readings(values, at, site), number)
        elif fault.position is not None:
            values = recording.values
            line = replace(_line_at(fault.position), readings=self._wording.readings(values, at), step=number)
        else:
            return
        lines = [line, *(replace(one, step=number) for one in self._listing.of_values(values, at))]
        yield DecidingFact(f"step {number} fails, {self._wording.trigger(number)}", _innermost_values(lines), label="")


def _rivals(model: Election) -> list[_Call]:
    """Return the views by which the nodes break ``uniqueness``."""
    leaders = [i for i in model.Node if election.leads(model, i) and not is_suspended(model, i)]
    pairs = (pair for pair in combinations(leaders, 2) if model.term_of(pair[0]) == model.term_of(pair[1]))
    nodes = sorted({i for pair in pairs for i in pair})
    return [(view, (i,)) for view in (type(model).is_leader, type(model).term_of) for i in nodes]


def _usurpers(model: Election) -> list[_Call]:
    """Return the views by which the nodes break ``validity``."""
    nodes = [i for i in model.Node if election.leads(model, i) and not model.is_rightful(i)]
    return [(view, (i,)) for view in (type(model).is_leader, type(model).is_rightful) for i in nodes]


_VIEWS_AT_FAULT: dict[Callable[..., Any], Callable[[Election], list[_Call]]] = {
    election.uniqueness: _rivals,
    election.validity: _usurpers,
}


def _innermost_values(lines: Sequence[DecidingLine]) -> tuple[DecidingLine, ...]:
    """A caller has the values of its helpers, too. Keep each with the last line that reads it, and drop the notes."""
    whole = [line for line in lines if not any(_is_within(line, other) for other in lines)]
    shown = [line for line in whole if not line.is_detail] or whole
    reader = {reading.name: line for line in shown for reading in line.readings}

    def own_readings(line: DecidingLine) -> Iterable[Reading]:
        return (replace(one, is_detail=one.is_detail or reader.get(one.name) is not line) for one in line.readings)

    return tuple(
        replace(line, readings=tuple(own_readings(line)), note="", is_detail=line not in shown) for line in lines
    )


def _is_within(part: DecidingLine, line: DecidingLine) -> bool:
    """Return whether a condition is a part of a statement, as in a comprehension."""
    is_later = part.position.file == line.position.file and part.position.line >= line.position.line
    return is_later and part.source != line.source and part.source in line.source


def _line_at(position: Position) -> DecidingLine:
    return DecidingLine(position, linecache.getline(position.file, position.line).strip())


def _contains(site: Site, position: Position | None) -> bool:
    return position is not None and position.file == site.file and site.line <= position.line <= site.node.end_lineno
