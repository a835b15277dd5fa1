"""How a proof from lemmas treats unbounded counters.

They are not normalized, since then every step would change all of them. They are numbers up to a *limit* above their
spread. Each obligation is about one step from any state, and nothing can observe a shift of all counters. So the proof
covers every state whose counters are at most that far apart, however large they are.

The model ignores the counters of permanently crashed nodes if nothing reads them, and they then fall behind without
bound. In the proof they *catch up* with the lowest live one, by a step of their own that the lemmas have to survive.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from conclave.language.data import types
from conclave.language.data.counters import counter_types, counters_in
from conclave.language.data.types import CounterType, Type
from conclave.language.faults.crashes import Crashes
from conclave.language.model import Model
from conclave.semantics.compiler.context import Cells
from conclave.semantics.compiler.normal_form import change_counters, counters_of
from conclave.semantics.compiler.symbolic_values import Value
from conclave.semantics.interpreter.horizon import HORIZON_BY_FAULT
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import Instance, TransitionSystem

CATCH_UP = replace(HORIZON_BY_FAULT, name="catch up dead counters", doc="Dead counters follow the lowest live one.")

_MAX_INCREMENTS = 3
"""Adding 1 to a counter more often than this in one step counts as a use of distances."""


def narrow_limit(model: Model) -> int:
    """Return the largest value of a counter that has just enough bits to pass its spread."""
    spread = max(kind.spread for kind in counter_types(model))
    return (1 << (spread + 1).bit_length()) - 1


def counter_limit(model: Model) -> int:
    """Return the largest value of a counter. There is room for a step even if all outside of links differ."""
    stored = sum(_most_counters(var.type) for var in model.counting if var.name not in model.networks)
    return max(narrow_limit(model), (1 << (stored + _MAX_INCREMENTS).bit_length()) - 1)


def _most_counters(value_type: Type) -> int:
    """Return how many counters a value can hold."""
    if isinstance(value_type, types.RecordType):
        return sum(map(_most_counters, value_type.types))
    if isinstance(value_type, types.MapType):
        return len(value_type.keys) * _most_counters(value_type.element_type)
    if isinstance(value_type, types.FifoType):
        return value_type.capacity * _most_counters(value_type.element_type)
    if isinstance(value_type, types.BagType):
        return len(value_type.leaves) * _most_counters(value_type.element_type)
    if isinstance(value_type, types.OptionalType):
        return _most_counters(value_type.element_type)
    return int(isinstance(value_type, CounterType))


class CounterTerms(Terms):
    """Records whether the compiled code uses distances of counters, and not just their order and their successors."""

    def __init__(self, limit: int) -> None:
        super().__init__()
        self._limit = limit
        self.uses_distances = False

    def counter_distance(self, a: Expr, b: Expr) -> Expr:
        self.uses_distances = True
        return super().counter_distance(a, b)

    def increase_counter(self, counter: Expr, increment: Expr) -> Expr:
        total = super().increase_counter(counter, increment)
        is_repeated = total.low > _MAX_INCREMENTS or total.high > self._limit + _MAX_INCREMENTS
        self.uses_distances |= increment.high > 1 or is_repeated
        return total


class AbsoluteCounters:
    """The counters of ``model`` in a ``system`` that was compiled with absolute ones."""

    def __init__(self, model: Model, system: TransitionSystem) -> None:
        self._model = model
        self._system = system
        self._terms = system.terms
        self._cells = Cells(list(system.cells), {}, system.constants, system.terms)

        kinds = {kind for value_type, _ in system.places.values() for kind in counters_in(value_type)}
        self._kinds = sorted(kinds, key=lambda kind: kind.kind)
        self._entries = list(self._find_entries())
        self._catch_ups = [self._catch_up(kind) for kind in self._kinds]

    @property
    def is_shifted(self) -> Expr:
        """The condition that a kind of counter could be shifted down, so that the state stands for a lower one."""
        return self._terms.or_(*(self._are_positive(kind, ignores_dead=False) for kind in self._kinds))

    @property
    def cannot_catch_up(self) -> Expr:
        """The condition that a dead counter is left behind, since the compiler has made it a constant."""
        terms = self._terms
        conditions = [
            terms.and_(guard, terms.not_(terms.eq(value, self._read(cell))))
            for guard, updates in self._catch_ups
            for cell, value in updates.items()
            if cell in self._system.constants
        ]
        return terms.or_(*conditions)

    def with_catching_up(self) -> TransitionSystem:
        """Return the system with the instances of ``CATCH_UP`` after all others."""
        system = self._system
        steps = [
            Instance(
                rule=len(system.rules),
                label=system.labels,
                arguments=(),
                guard=guard,
                checks=(),
                error=self._terms.false,
                updates={cell: value for cell, value in updates.items() if cell not in system.constants},
                sends=self._terms.int(0),
            )
            for guard, updates in self._catch_ups
            if updates
        ]
        return replace(system, rules=(*system.rules, CATCH_UP), instances=(*system.instances, *steps))

    def _catch_up(self, kind: CounterType) -> tuple[Expr, dict[int, Expr]]:
        """Return the guard and the updates of the step that raises dead counters from 0 to 1 if no live one is 0."""
        terms = self._terms

        def raised(is_dead: Expr, other: CounterType, number: Expr) -> Expr:
            if other != kind:
                return number
            return terms.ite(terms.and_(is_dead, terms.eq(number, terms.int(0))), terms.int(1), number)

        updates: dict[int, Expr] = {}
        for is_dead, cells, value in self._entries:
            if is_dead is not terms.false:
                leaves = change_counters(self._cells, value, partial(raised, is_dead), is_shift=False)
                updates |= {cell: new for cell, new in zip(cells, leaves, strict=True) if new is not self._read(cell)}
        return self._are_positive(kind, ignores_dead=True), updates

    def _are_positive(self, kind: CounterType, ignores_dead: bool) -> Expr:
        """Return the condition that there is a counter of this kind, and that none is 0."""
        terms = self._terms
        present = []
        zeros = []
        for is_dead, _, value in self._entries:
            counts = terms.not_(is_dead) if ignores_dead else terms.true
            for other, is_present, number in counters_of(self._cells, value):
                if other == kind:
                    present.append(terms.and_(counts, is_present))
                    zeros.append(terms.and_(counts, is_present, terms.eq(number, terms.int(0))))
        return terms.and_(terms.or_(*present), terms.not_(terms.or_(*zeros)))

    def _find_entries(self) -> Iterator[tuple[Expr, tuple[int, ...], Value]]:
        """Yield each variable with counters, or its entry for each node: when it is dead, its cells, and its value."""
        for variable in self._model.counting:
            value_type, cells = self._system.places[variable.name]
            if not variable.is_per_node:
                yield self._terms.false, cells, self._value(value_type, cells)
                continue

            assert isinstance(value_type, types.MapType)
            width = len(value_type.element_type.leaves)
            for k, node in enumerate(value_type.keys):
                own = cells[k * width : (k + 1) * width]
                is_dead = self._system.compile_predicate("never returns", _never_returns, [node])
                yield is_dead.value, own, self._value(value_type.element_type, own)

    def _value(self, value_type: Type, cells: tuple[int, ...]) -> Value:
        return Value(value_type, tuple(map(self._read, cells)))

    def _read(self, cell: int) -> Expr:
        return self._cells.read(cell, set())


def _never_returns(m: Crashes, i: int) -> bool:
    return m.never_returns(i)
