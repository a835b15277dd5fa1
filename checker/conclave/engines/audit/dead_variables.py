"""Gives dead variables other values in sampled states. No predicate and no step of the model's Python may notice.

The other audits cannot see a wrong reset, since their interpreter forgets the same values as the search.
A value is dead if a reset says so (``engines/confluence/dead_variables.py``), or if it is an ignored counter of a node
that is permanently down (``semantics/compiler/dead_counters.py``).
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import cycle, islice
from random import Random
from typing import Any, NoReturn

from conclave.base.errors import ModelFault
from conclave.base.stopwatch import AUDIT, activity
from conclave.base.work import unmetered
from conclave.engines.audit.budget import SampleBudget
from conclave.engines.search.dead_cells import Resets, dead_in, with_cells
from conclave.language.data.counters import dead_indices, map_counters
from conclave.language.data.types import CounterType, ScalarLeaf
from conclave.language.formulas.formula import Atom
from conclave.language.model import Model, State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.interpreter.waiting import prolonged
from conclave.semantics.transitions.system import Predicate, TransitionSystem

Reader = tuple[str, Callable[[Model], Any]]
"""The name of a predicate, and its Python."""

_STEPS_WITH_RESETS = 3_000
"""Only a long search has resets, so it can afford more steps than one that only ignores counters."""
_STEPS_WITH_COUNTERS = 200
_MOMENTS = 2
_RUN_LENGTH = 20


def readers_of(predicates: Iterable[Predicate]) -> list[Reader]:
    return [(predicate.name, predicate.python) for predicate in predicates if predicate.python is not None]


def reader_of(atom: Atom) -> Reader:
    """The atom must be resolved."""
    predicate = atom.predicate
    assert predicate is not None
    return atom.name, (lambda model: predicate(model, *atom.arguments)) if atom.arguments else predicate


@activity(AUDIT)
@unmetered()
def audit_dead_variables(
    system: TransitionSystem, model: Model, resets: Resets, readers: Sequence[Reader], stored: Iterable[State] | None
) -> None:
    """Raise ``AuditError`` if Python depends on a dead value, in the first ``stored`` states or on random runs."""
    if not resets and not any(variable.ignores_dead for variable in model.counting):
        return
    budget = SampleBudget(_STEPS_WITH_RESETS if resets else _STEPS_WITH_COUNTERS)
    twins = _Twins(system, model, resets, readers, budget)
    for state in _on_random_runs(model) if stored is None else cycle(stored):
        if budget.is_spent:
            break
        twins.compare_from(state)


def _on_random_runs(model: Model) -> Iterator[State]:
    interpreter = Interpreter(model)
    random = Random(0)
    while True:
        run = random_run(interpreter, random_initial_state(model, random), random, interpreter.perform)
        yield from (state for state, _ in islice(run, _RUN_LENGTH))


class _Twins:
    """Compares states with their twins, which differ from them only in dead values."""

    def __init__(
        self, system: TransitionSystem, model: Model, resets: Resets, readers: Sequence[Reader], budget: SampleBudget
    ) -> None:
        self._system = system
        self._model = model
        self._resets = resets
        self._readers = readers
        self._budget = budget
        self._interpreter = Interpreter(model)
        self._random = Random(0)  # a fixed seed, so that an error can be reproduced
        self._tested = {decision.cell for condition, _ in resets for decision in condition}
        """The cells that decide which others are dead."""
        compiled = [system.rules[rule].method for rule in {instance.rule for instance in system.instances}]
        self._rules = [rule for rule in model.rules if rule.method in compiled or rule.timing is Pace.TICK]
        """Most faults are never enabled, and would use up the budget."""
        self._ticks = {rule.name for rule in model.rules if rule.timing is Pace.TICK}

    def compare_from(self, state: State) -> None:
        """Compare a state, and some later moments of it: a stored state may have no ages, so no timeout is due."""
        for _ in range(_MOMENTS):
            self._budget.count_steps(1)
            state, twin = self._draw_twins(state)
            later = None if twin == state else self._compare(state, twin)
            if later is None:
                return
            state = later

    def _compare(self, state: State, twin: State) -> State | None:
        """Compare all predicates and steps. Return the state after a wait, if time can pass."""
        interpreter = self._interpreter
        self._budget.count_state()
        for reader in self._readers:
            if self._value(reader, state) != self._value(reader, twin):
                self._fail(state, twin, reader)

        # The interpreter remembers the clock of only one state, so the twin waits for its turn.
        steps = [prolonged(interpreter, state, step, self._random) for step in interpreter.steps(state, self._rules)]
        outcomes = [interpreter.perform(state, step) for step in steps]
        self._budget.count_steps(2 * len(steps))
        for step, outcome in zip(steps, outcomes, strict=True):
            if not self._agree(outcome, interpreter.perform(twin, step)):
                self._fail(state, twin, step)
        return next((one.state for one in reversed(outcomes) if one and one.step.rule in self._ticks), None)

    def _draw_twins(self, state: State) -> tuple[State, State]:
        dead = self._dead_cells(state).keys()
        # Of two flags in ``a or b``, each is dead only while the other keeps its value.
        tested = sorted(dead & self._tested)
        chosen = [*sorted(dead - self._tested), *self._random.sample(tested, min(len(tested), 1))]
        # A condition of a reset may also read a counter, so they do not change together.
        if chosen and (self._random.random() < 0.5 or not self._model.counting):
            cells = {cell: self._draw_value(cell) for cell in chosen}
            return state, with_cells(self._system, self._model, state, cells)
        return self._with_other_counters(state)

    def _draw_value(self, cell: int) -> int:
        leaf = self._system.cells[cell].leaf
        assert isinstance(leaf, ScalarLeaf)
        return self._random.randint(leaf.low, leaf.high)

    def _with_other_counters(self, state: State) -> tuple[State, State]:
        """A dead counter is stored as the lowest live one. So all counters may rise first, to let it fall below."""

        def draw(counter: CounterType, _: int) -> int:
            return self._random.randint(0, counter.spread)

        counting = self._model.counting
        self._model.load(state)
        dead = [(one, indices) for one in counting if (indices := dead_indices(self._model, one))]
        if dead and self._random.random() < 0.5:
            raised = {one.place: map_counters(one.type, state[one.place], lambda _, old: old + 1) for one in counting}
            if all(one.type.contains(raised[one.place]) for one in counting):
                state = tuple(raised.get(place, value) for place, value in enumerate(state))

        twin = [*state]
        for one, indices in dead:
            twin[one.place] = tuple(
                map_counters(one.type.element_type, entry, draw) if k in indices else entry
                for k, entry in enumerate(state[one.place])
            )
        return state, tuple(twin)

    def _dead_cells(self, state: State) -> dict[int, int]:
        """Return the cells that the resets call dead in a state, with their new values."""
        system = self._system
        values = dict(zip(self._model.variables, state, strict=True))
        cells = [0] * len(system.cells)
        for name in {system.cells[cell].variable for cell in self._tested}:
            for cell, leaf in zip(system.places[name][1], self._model.variables[name].split(values[name]), strict=True):
                cells[cell] = leaf
        return dead_in(system, self._resets, tuple(cells))

    def _agree(self, outcome: StepOutcome | None, other: StepOutcome | None) -> bool:
        """Return whether two steps are both disabled, both fail, or lead to twins."""
        if outcome is None or other is None:
            return outcome is other
        if outcome.state is None or other.state is None or outcome.state == other.state:
            return outcome.state == other.state
        dead = self._dead_cells(outcome.state)
        first, second = (with_cells(self._system, self._model, state, dead) for state in (outcome.state, other.state))
        return first == second

    def _value(self, reader: Reader, state: State) -> bool | None:
        try:
            return bool(self._interpreter.evaluate(reader[1], state))
        except ModelFault:
            return None

    def _fail(self, state: State, twin: State, reader: Step | Reader) -> NoReturn:
        from conclave.engines.audit.discrepancy import dead_variable_discrepancy

        raise dead_variable_discrepancy(self._model, state, twin, reader)
