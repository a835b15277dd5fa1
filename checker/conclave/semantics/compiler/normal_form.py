"""Normalizes unbounded counters after each compiled step, by shifting each kind down until its minimum is 0.

For example, the terms (3, 5, 4) become (0, 2, 1). This is the symbolic counterpart of ``normal_form`` in
``language/data/counters.py``.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import combinations
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.data import types
from conclave.language.data.counters import CounterVariable, counter_minima, counter_types, counters_in
from conclave.language.data.types import CounterType
from conclave.language.model import Model
from conclave.semantics.compiler.context import Cells, Context
from conclave.semantics.compiler.environment import never_returns
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.packing import pack, queue_of, slot_content, unpack
from conclave.semantics.compiler.symbolic_execution import SymbolicExecution
from conclave.semantics.compiler.symbolic_values import Value
from conclave.semantics.compiler.typed_values import constant, field_of, first_value, map_values, unwrap
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import LinkNormalizer, Normalizer


class _Occurrence(NamedTuple):
    """A counter in the state. It is dead if its node is permanently down."""

    kind: CounterType
    is_dead: Expr
    is_present: Expr
    value: Expr


def normalize_counters(evaluator: Evaluator) -> tuple[Expr, Mapping[int, Expr] | None]:
    """Normalize the state after a step, unless the step cannot have affected the normal form.

    Return ``Instance.advances`` and ``Instance.raw_updates``.
    """
    context = evaluator.context
    cells = evaluator.context.cells
    before = evaluator.with_context(Context(cells, writable=False))
    rows = (cells.places[variable.name].rows[0] for variable in evaluator.model.counting)
    dead = _dead_nodes(evaluator)

    # The state before the step is normal, and stays so unless a counter changes or a node dies.
    if not any(number in context.changes for row in rows for number in row) and dead == _dead_nodes(before):
        context.usage.assumed |= before.context.usage.assumed
        return evaluator.terms.int(0), None

    raw_updates = context.updates()
    minima = _minima(evaluator.terms, _occurrences(evaluator, evaluator.model.counting, dead))
    return _shift_variables(evaluator, evaluator.model.counting, dead, minima), raw_updates


def build_normalizer(model: Model, cells: Cells) -> Normalizer:
    """Build the normalization of an arbitrary state. The constant cells must be known by then."""
    evaluator = SymbolicExecution(model, Context(cells, writable=True))
    terms = evaluator.terms
    dead = _dead_nodes(evaluator)
    kinds = counter_types(model)

    queued = [name for name, links in model.networks.items() if isinstance(links.link, types.FifoType)]
    counting_links = [variable.name for variable in model.counting if variable.name in queued]
    unqueued = [variable for variable in model.counting if variable.name not in queued]
    counters = list(_occurrences(evaluator, unqueued, dead))

    # A state is normal if each kind has a live counter that is 0, and all dead counters are 0.
    zeros: dict[CounterType, list[Expr]] = {kind: [] for kind in kinds}
    dead_are_zero = []
    for counter, is_dead, present, number in (*counters, *_counters_at_heads(evaluator, counting_links)):
        is_zero = terms.eq(number, terms.int(0))
        zeros[counter].append(terms.and_(terms.not_(is_dead), present, is_zero))
        dead_are_zero.append(terms.or_(terms.not_(is_dead), terms.not_(present), is_zero))
    is_normal = terms.and_(*dead_are_zero, *(terms.or_(*tests) for tests in zeros.values()))

    # The shifts are placeholders, since the minima also depend on the messages in the queues.
    shifts = {kind: _fresh_int(terms, k + 1, kind.spread.bit_length()) for k, kind in enumerate(kinds)}
    advances = _shift_variables(evaluator, unqueued, dead, shifts)
    links = tuple(_link_normalizer(evaluator, name, shifts) for name in counting_links)

    minima = _minima_by_kind(terms, kinds, counters)
    return Normalizer(is_normal, minima, tuple(shifts.values()), evaluator.context.updates(), advances, links, dead)


def _counters_at_heads(evaluator: Evaluator, networks: Sequence[str]) -> Iterator[_Occurrence]:
    """Yield the counters in the oldest message of each link. Counters grow, so the lowest is usually among them."""
    terms = evaluator.terms
    cells = evaluator.context.cells
    for network in networks:
        for queue in _queues(evaluator, network):
            has_head = terms.lt(terms.int(0), terms.length(queue))
            head = unpack(terms, evaluator.model.networks[network].carries, terms.item(queue, terms.int(0)))
            for kind, present, number in counters_of(cells, head):
                yield _Occurrence(kind, terms.false, terms.and_(has_head, present), number)


def _queues(evaluator: Evaluator, network: str) -> tuple[Expr, ...]:
    cells = evaluator.context.cells
    variable_cells = (cell for cell in cells.places[network].rows[0] if cell not in cells.constants)
    return tuple(map(evaluator.context.current, variable_cells))


def _fresh_int(terms: Terms, index: int, bits: int) -> Expr:
    """Return a placeholder integer that belongs to no cell."""
    return terms.item(terms.fifo_cell(-1 - index, bits, 1), terms.int(0))


def _minima_by_kind(terms: Terms, kinds: Sequence[CounterType], counters: Iterable[_Occurrence]) -> tuple[Expr, ...]:
    minima = _minima(terms, counters)
    return tuple(minima.get(kind) or terms.int(kind.spread) for kind in kinds)


def _link_normalizer(evaluator: Evaluator, network: str, shifts: Mapping[CounterType, Expr]) -> LinkNormalizer:
    terms = evaluator.terms
    cells = evaluator.context.cells
    carries = evaluator.model.networks[network].carries
    packed = _fresh_int(terms, 0, carries.bits)
    message = unpack(terms, carries, packed)
    counters = [_Occurrence(kind, terms.false, has, number) for kind, has, number in counters_of(cells, message)]
    shifted = pack(terms, Value(carries, change_counters(cells, message, partial(_shift, terms, shifts))))

    minima = _minima_by_kind(terms, list(shifts), counters)
    return LinkNormalizer(_queues(evaluator, network), packed, minima, shifted)


def _occurrences(
    evaluator: Evaluator, counting: Sequence[CounterVariable], dead: Mapping[str, list[Expr]]
) -> Iterator[_Occurrence]:
    cells = evaluator.context.cells
    for variable in counting:
        whole = evaluator.context.load(cells.places[variable.name])
        for is_dead, value in _per_node(evaluator.terms, whole, dead.get(variable.name)):
            for counter, present, number in counters_of(cells, value):
                yield _Occurrence(counter, is_dead, present, number)


def _minima(terms: Terms, counters: Iterable[_Occurrence]) -> dict[CounterType, Expr]:
    """Return the minimum of each kind, ignoring dead and absent counters. It is the spread if none remain."""
    minima: dict[CounterType, Expr] = {}
    for counter, is_dead, present, number in counters:
        number = terms.ite(terms.and_(terms.not_(is_dead), present), number, terms.int(counter.spread))
        minimum = minima.get(counter, number)
        minima[counter] = terms.ite(terms.lt(number, minimum), number, minimum)
    return minima


def _shift(terms: Terms, minima: Mapping[CounterType, Expr], counter: CounterType, number: Expr) -> Expr:
    return terms.narrow(terms.sub(number, minima[counter]), 0, counter.spread)


def _shift_variables(
    evaluator: Evaluator,
    counting: Sequence[CounterVariable],
    dead: Mapping[str, list[Expr]],
    minima: Mapping[CounterType, Expr],
) -> Expr:
    """Subtract from each counter the minimum of its kind, and zero dead counters. Return ``Instance.advances``."""
    context = evaluator.context
    terms = evaluator.terms
    cells = evaluator.context.cells
    shift = partial(_shift, terms, minima)
    for variable in counting:
        place = cells.places[variable.name]
        leaves: list[Expr] = []
        for is_dead, value in _per_node(terms, context.load(place), dead.get(variable.name)):
            shifted = change_counters(cells, value, shift)
            if is_dead is not terms.false:
                zeroed = change_counters(cells, value, lambda *_: terms.int(0), is_shift=False)
                shifted = tuple(map(partial(terms.ite, is_dead), zeroed, shifted))
            leaves += shifted

        for cell, leaf in zip(place.rows[0], leaves, strict=True):
            if leaf is not context.current(cell):
                context.put(cell, leaf)

    context.result.shifts = tuple(minima[kind] for kind in counter_types(evaluator.model))
    return terms.concat([(terms.number(terms.lt(terms.int(0), number)), 1) for number in context.result.shifts])


def check_initial_counters(model: Model) -> None:
    """Raise ``ModelMistake`` unless the minimum of each kind of counter is 0 in every initial state.

    Variables that cannot affect this are not enumerated.
    """
    if not model.counting:
        return

    methods = reachable_names(type(model), ("never_returns", *model.initial_names))
    before = model.dump()
    try:
        for state in model.initial_states(by={*methods, *(variable.name for variable in model.counting)}):
            check_deadlines()
            model.load(state)
            for counter, number in counter_minima(model).items():
                if number:
                    raise ModelMistake(f"the lowest {counter} is {number} at first", "let one begin with 0")
    finally:
        model.load(before)


def _dead_nodes(evaluator: Evaluator) -> dict[str, list[Expr]]:
    """For each variable with counters per node, return the condition that each node is permanently down."""
    terms = evaluator.terms
    per_node = (variable for variable in evaluator.model.counting if variable.ignores_dead)
    return {
        variable.name: [never_returns(evaluator, constant(terms, variable.type.domain, i)) for i in variable.type.keys]
        for variable in per_node
    }


def _per_node(terms: Terms, value: Value, dead: list[Expr] | None) -> Iterator[tuple[Expr, Value]]:
    """Yield each node's entry with the condition that it is dead, or the whole value if ``dead`` is None."""
    if dead is None:
        yield terms.false, value
        return
    yield from zip(dead, map_values(value), strict=True)


def counters_of(cells: Cells, value: Value) -> Sequence[tuple[CounterType, Expr, Expr]]:
    """Return the kind, presence condition and value of every counter that may occur in a value."""
    value_type = value.type
    if isinstance(value_type, CounterType):
        return [(value_type, cells.terms.true, value.leaf)]
    result = cells.counters.get(value) if counters_in(value_type) else []
    if result is None:
        result = cells.counters[value] = [
            (counter, cells.terms.and_(has_part, present), number)
            for part, has_part in _cached_parts(cells, value)
            for counter, present, number in counters_of(cells, part)
        ]
    return result


def _cached_parts(cells: Cells, value: Value) -> tuple[tuple[Value, Expr], ...]:
    """Return the parts of a compound value with their presence conditions. Most values recur in many steps."""
    result = cells.parts.get(value)
    if result is None:
        result = cells.parts[value] = tuple(_parts_of(cells.terms, value))
    return result


def _parts_of(terms: Terms, value: Value) -> Iterator[tuple[Value, Expr]]:
    value_type = value.type
    if isinstance(value_type, types.OptionalType):
        yield unwrap(terms, value)
    elif isinstance(value_type, types.RecordType):
        yield from ((field_of(value, k), terms.true) for k in range(len(value_type.types)))
    elif isinstance(value_type, types.MapType):
        yield from ((part, terms.true) for part in map_values(value))
    elif isinstance(value_type, types.BagType):
        for slot in value.leaves:
            yield unpack(terms, value_type.element_type, slot_content(terms, slot)), terms.truth(slot)
    elif isinstance(value_type, types.FifoType):
        with terms.quantifying():  # normalization treats all elements alike, however many there are
            items = [terms.item(value.leaf, terms.int(k)) for k in range(value_type.capacity)]
        for k, item in enumerate(items):
            yield unpack(terms, value_type.element_type, item), terms.lt(terms.int(k), terms.length(value.leaf))


def change_counters(
    cells: Cells, value: Value, change: Callable[[CounterType, Expr], Expr], is_shift: bool = True
) -> tuple[Expr, ...]:
    """Return the leaves with ``change`` applied to each counter. Only a uniform shift leaves a bag sorted."""
    value_type = value.type
    terms = cells.terms
    if not counters_in(value_type):
        return value.leaves
    if isinstance(value_type, CounterType):
        return (change(value_type, value.leaf),)

    parts = [
        (Value(part.type, change_counters(cells, part, change, is_shift)), has)
        for part, has in _cached_parts(cells, value)
    ]
    if isinstance(value_type, types.RecordType | types.MapType):
        return tuple(leaf for part, _ in parts for leaf in part.leaves)
    if isinstance(value_type, types.BagType):
        slots = [terms.ite(has, terms.add(pack(terms, part), terms.int(1)), terms.int(0)) for part, has in parts]
        return tuple(slots) if is_shift or isinstance(value_type.element_type, CounterType) else _sorted(terms, slots)
    if isinstance(value_type, types.FifoType):
        packed = ((pack(terms, part), has_part) for part, has_part in parts)
        return (queue_of(terms, value_type.element_type.bits, value_type.capacity, packed),)

    # What remains is an optional value, whose only part is its payload.
    part, has_part = parts[0]
    blank = first_value(terms, value_type)
    leaves = (terms.add(part.leaf, terms.int(1)),) if value_type.is_scalar else (terms.true, *part.leaves)
    return tuple(terms.ite(has_part, x, y) for x, y in zip(leaves, blank.leaves, strict=True))


def _sorted(terms: Terms, slots: list[Expr]) -> tuple[Expr, ...]:
    """Return the slots of a bag in descending order."""
    for i, k in combinations(range(len(slots)), 2):
        is_less = terms.lt(slots[i], slots[k])
        slots[i], slots[k] = terms.ite(is_less, slots[k], slots[i]), terms.ite(is_less, slots[i], slots[k])
    return tuple(slots)
