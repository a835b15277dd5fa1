"""Finds the steps that change a variable on which a verdict depends. No fold may hide these.

Every change counts, unless an experiment clears it, in one of two ways:

* Its variable only keeps a record: with its initial or its previous value, all steps and the property do the same.
* It is overwritten before it has any effect.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress

from conclave.base.errors import ConclaveError
from conclave.engines.counterexamples.confirm import atom_function
from conclave.explaining.why.causality import CausalGraph
from conclave.hints.recording.cells import StatePath, value_at, with_values
from conclave.language.data.types import Plain
from conclave.language.formulas.formula import Formula, atoms_of
from conclave.language.model import Model, State
from conclave.language.properties import Property
from conclave.language.rules import Pace
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.step_properties import EveryStep
from conclave.semantics.traces.trace import Trace, TraceStep

_MAX_EXPERIMENTS = 4000
"""So many steps are executed again, in a second or two. Any change that they have not cleared counts."""

type _Values = Mapping[StatePath, Plain]


def decisive_steps(trace: Trace, target: Property | Formula | None) -> frozenset[int]:
    """Return the numbers of these steps. ``target`` is None if the run ends in a model error."""
    return frozenset(_Experiments(trace, target).decisive_steps())


class _Experiments:
    def __init__(self, trace: Trace, target: Property | Formula | None) -> None:
        self._trace = trace
        self._target = target
        self._interpreter = Interpreter(trace.model)
        self._left = _MAX_EXPERIMENTS

        self._graph = CausalGraph(trace)
        self._writes = {step.number: dict(self._writes_of(step)) for step in trace}
        """By step, the cells that it changes, with their previous values."""

    def _writes_of(self, step: TraceStep) -> Iterator[tuple[StatePath, Plain]]:
        """Leave out the links, and the timers and instants that only follow the time."""
        model = self._trace.model
        unwritten = set(self._graph.links)
        if step.rule.timing is Pace.TICK:
            if timing_of(model).has_durations:
                return
            unwritten |= {list(model.variables).index(timer.variable) for timer in bound_timers(model)}
        yield from ((cell, old) for cell, old in self._graph.writes[step.number] if cell[0] not in unwritten)

    def decisive_steps(self) -> Iterator[int]:
        records = self._records()
        for number, writes in reversed(self._writes.items()):
            changes = ((cell, old) for cell, old in writes.items() if cell[:1] not in records)
            if number not in self._trace.aside and not all(self._is_overwritten(number, *one) for one in changes):
                yield number

    def _records(self) -> Collection[StatePath]:
        """Return variables that only keep records. They are tried together, since one may stand in for another."""
        records: dict[StatePath, Plain] = {}
        for variable in sorted({cell[:1] for writes in self._writes.values() for cell in writes}):
            frozen = {**records, variable: value_at(self._trace.initial, variable)}
            if all(self._is_same(step, frozen, frozen) for step in reversed(self._trace.steps)) and all(
                self._is_same(step, stale, stale) for step, stale in self._previous_values(variable)
            ):
                records = frozen
        return records

    def _previous_values(self, variable: StatePath) -> Iterator[tuple[TraceStep, _Values]]:
        """Yield each step after the first change of a variable, with its cells as before their latest changes."""
        previous: dict[StatePath, Plain] = {}
        for step in self._trace:
            if previous:
                yield step, previous
            previous = previous | {cell: old for cell, old in self._writes[step.number].items() if cell[:1] == variable}

    def _is_overwritten(self, number: int, cell: StatePath, old: Plain) -> bool:
        """Return whether a later step writes a cell anew, and no step until then needs the change of this one."""
        later = range(number + 1, len(self._trace) + 1)
        end = next((other for other in later if cell in self._writes.get(other, ())), None)
        if end is None or not self._is_same(self._trace[end - 1], {cell: old}, ()):
            return False
        return all(self._is_same(step, {cell: old}, [cell]) for step in self._trace[number : end - 1])

    def _is_same(self, step: TraceStep, values: _Values, ignored: Collection[StatePath]) -> bool:
        """Return whether a step has the same effect with other values before it, except on the ``ignored`` cells."""
        self._left -= 1
        if self._left < 0:
            return False
        before = with_values(step.before, values)
        outcome = self._interpreter.perform(before, step.step)
        if outcome is None or outcome.state is None or step.state is None:
            return outcome is not None and outcome.state is step.state
        restored = with_values(outcome.state, {cell: value_at(step.state, cell) for cell in ignored})
        if restored != step.state or outcome.sent != step.sent:
            return False

        after = with_values(step.state, {cell: values[cell] for cell in ignored})
        with suppress(ConclaveError):  # The property may fail in a state that no run reaches.
            return self._observed(step, before, after) == self._observed(step, step.before, step.state)
        return False

    def _observed(self, step: TraceStep, before: State, after: State) -> list[object]:
        """Return what the verdict takes from a step: the values of the property, and what else could have happened."""
        target = self._target
        if isinstance(target, Property) and isinstance(target.function, EveryStep):
            return [target.function.allows(self._trace.model, before, after)]
        observed = [self._interpreter.evaluate(predicate, after) for predicate in _predicates_of(target)]
        if step.number >= (len(self._trace) if self._trace.loop_start is None else self._trace.loop_start):
            observed.append(self._interpreter.enabled_steps(after))
        return observed


def _predicates_of(target: Property | Formula | None) -> list[Callable[[Model], object]]:
    if isinstance(target, Property):
        return [target.function]
    return [] if target is None else [atom_function(atom) for atom in atoms_of(target).values() if atom.predicate]
