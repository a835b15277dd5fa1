"""The causal dependencies between the steps of a trace, used to slice a counterexample.

Dependencies are found by experiment, without analyzing rules: a step depends on an earlier write if the interpreter
executes it differently once that write is undone.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property

from conclave.base.work import TRIAL_STEP, portion, spend
from conclave.explaining.why.arrows import Arrow, arrows_of
from conclave.hints.recording.cells import StatePath, value_at, with_values
from conclave.language.data.types import MapType, Plain, Type
from conclave.language.model import Model, State
from conclave.semantics.interpreter.interpreter import Interpreter, Message
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import budget_names

_SHARE = 0.4
"""Each step is executed once for every earlier write. A trace that takes more of the work gets no dependencies."""
_MAX_STEPS = 400
"""A longer trace would only use up that share."""


@dataclass(frozen=True)
class Dependency:
    """Step ``dependent`` depends on the earlier step ``source``, through the written ``cells`` or a message."""

    dependent: int
    source: int
    cells: tuple[StatePath, ...] = ()
    arrow: Arrow | None = None


class CausalGraph:
    """The dependency graph of a trace. Steps are identified by number."""

    def __init__(self, trace: Trace) -> None:
        self.trace = trace
        self.arrows = arrows_of(trace)
        self._interpreter = Interpreter(trace.model)
        self._names = list(trace.model.variables)
        self.links = {self._names.index(name) for name in trace.model.networks}

        budgets = budget_names(trace.model)
        self._variables = {k: typ for k, (name, typ) in enumerate(trace.model.variables.items()) if name not in budgets}
        self.writes = {step.number: list(self._writes_of(step)) for step in trace}
        """By step, the cells that it changes, with their previous values."""
        self._history: dict[StatePath, list[tuple[int, Plain]]] = {}
        for number, writes in self.writes.items():
            for cell, old in writes:
                self._history.setdefault(cell, []).append((number, old))

    def _writes_of(self, step: TraceStep) -> Iterator[tuple[StatePath, Plain]]:
        for k, value_type in self._variables.items():
            yield from differences(value_type, step.before[k], (step.state or step.before)[k], (k,))

    def sending_step(self, receipt: TraceStep) -> int:
        """Return the number of the step that has sent what a step receives, or 0 if it was there from the start."""
        return next((a.sent for a in self.arrows if a.end == receipt.number and a.message == receipt.received), 0)

    @cached_property
    def dependencies(self) -> tuple[Dependency, ...]:
        """All dependencies, in order of the dependent step."""
        if len(self.trace) > _MAX_STEPS:
            return ()
        is_spent = portion(_SHARE)
        found: list[Dependency] = []
        for step in self.trace:
            if is_spent():
                return ()
            found += self.dependencies_of(step)
        return tuple(found)

    def dependencies_of(self, step: TraceStep) -> Iterator[Dependency]:
        for arrow in self.arrows:
            if arrow.end == step.number and step.received == arrow.message and arrow.sent:
                yield Dependency(step.number, arrow.sent, arrow=arrow)

        for writer, changed in self.live_writes(step.number).items():
            relevant = [cell for cell, old in changed.items() if self.behaves_differently(step, {cell: old})]
            yield from (Dependency(step.number, writer, (cell,)) for cell in relevant)

            # Writes may matter only together, although undoing any single one changes nothing.
            non_link = {cell: old for cell, old in changed.items() if cell[0] not in self.links}
            if not relevant and len(non_link) > 1 and self.behaves_differently(step, non_link):
                yield Dependency(step.number, writer, tuple(non_link))

    def live_writes(self, number: int) -> dict[int, dict[StatePath, Plain]]:
        """Map each step before ``number`` to the cells that it wrote last, with their previous values."""
        by_writer: dict[int, dict[StatePath, Plain]] = {}
        for cell, writes in self._history.items():
            if earlier := bisect_left(writes, (number,)):
                writer, old = writes[earlier - 1]
                by_writer.setdefault(writer, {})[cell] = old
        return dict(sorted(by_writer.items()))

    def behaves_differently(self, step: TraceStep, earlier: Mapping[StatePath, Plain]) -> bool:
        """Return whether the step has a different effect if some cells have other values."""
        is_link = any(cell[0] in self.links for cell in earlier)
        if is_link and step.received is not None and any(step.rule.network == self._names[cell[0]] for cell in earlier):
            return False  # The arrow already records this dependency.

        spend(TRIAL_STEP)
        outcome = self._interpreter.perform(with_values(step.before, earlier), step.step)
        if outcome is None:
            return True
        if outcome.state is None or step.state is None:
            return (outcome.state is None) != (step.state is None) and not is_link

        # A reset cell that the step does not write differs afterwards, too. That is no difference in behavior.
        kept = {cell: value_at(step.state, cell) for cell in earlier}
        untouched = {cell: value for cell, value in kept.items() if is_link or value == value_at(step.before, cell)}
        return with_values(outcome.state, untouched) != step.state or outcome.sent != step.sent

    def critical_writes(self, is_bad: Callable[[State], bool]) -> dict[int, list[StatePath]]:
        """Return, by step, the writes whose undoing makes the last state satisfy the property."""
        critical: dict[int, list[StatePath]] = {}
        for writer, changed in self.live_writes(len(self.trace) + 1).items():
            for cell, old in changed.items():
                if cell[0] not in self.links and not is_bad(with_values(self.trace.states[-1], {cell: old})):
                    critical.setdefault(writer, []).append(cell)
        return critical

    def backward_slice(self, steps: Iterable[int]) -> frozenset[int]:
        """Return the given steps and their transitive dependencies."""
        closure = set(steps)
        # Dependencies point backwards, so one pass from the last step finds the closure.
        for dependency in reversed(self.dependencies):
            if dependency.dependent in closure:
                closure.add(dependency.source)
        return frozenset(closure)


def differences(value_type: Type, old: Plain, new: Plain, cell: StatePath) -> Iterator[tuple[StatePath, Plain]]:
    """Yield each location in which two values differ, with its old value."""
    if old == new:
        return
    if type(value_type) is MapType:
        for k, (old_item, new_item) in enumerate(zip(old, new, strict=True)):
            yield from differences(value_type.element_type, old_item, new_item, (*cell, k))
    else:
        yield cell, old


def link_of(model: Model, message: Message) -> StatePath:
    ends = model.networks[message.network].type.keys
    return list(model.variables).index(message.network), ends.index(message.source), ends.index(message.target)
