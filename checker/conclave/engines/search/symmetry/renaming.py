"""Applies a permutation of the nodes to a state, symbolically or concretely.

Declarations determine which values are nodes: those declared with the very same domain as the nodes. This is only a
guess and need not be right, since ``proof.py`` decides whether the result is a symmetry.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import lru_cache, partial
from typing import Any

from conclave.engines.search.symmetry.normal_terms import NormalTerms
from conclave.language.data import domains, types
from conclave.language.data.data_types import LiteralType, WideSetType
from conclave.language.data.domains import Domain, is_same_domain
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import FifoLeaf, Type
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.faults.party_cuts import cut_declarations
from conclave.language.model import Model
from conclave.language.network import Network
from conclave.language.timeouts.expansion import DUE, due_declaration
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import AWAITS_START
from conclave.semantics.compiler.packing import pack, queue_elements, queue_of, slot_content, unpack
from conclave.semantics.compiler.symbolic_values import Value
from conclave.semantics.compiler.typed_values import leaf_expr
from conclave.semantics.transitions.expr import Expr, Op, Terms, cell_of
from conclave.semantics.transitions.substitution import with_args
from conclave.semantics.transitions.system import TransitionSystem


class UnsupportedType(Exception):
    """The effect of a permutation on this type is not defined."""


Cells = dict[int, Expr]
"""An expression for each cell."""


def declaration_of(model: Model, name: str) -> Any:
    """Return the declaration of a variable; None for the counters of a network, which mention no node."""
    if name in (DUE, AWAITS_START) and name not in model.declared_variables:
        return due_declaration(model)
    if suspends_of(model):
        from conclave.language.faults.suspends import SUSPEND_VARIABLES, suspend_declaration

        if name in SUSPEND_VARIABLES:
            return suspend_declaration(model, name)
    clock = timing_of(model)
    if name in clock.variables:
        return clock.variables[name].declaration
    declared = model.declared_variables | cut_declarations(model, domains.Bool)  # any type that holds no node
    return declared.get(last_sent_variables(model).get(name, name))


def message_types(system: TransitionSystem, label: int) -> tuple[Any, Type]:
    """Return the declaration and the type of the message that a step takes from a link or a bag."""
    block = system.block_of(label)
    name = block.bag or system.rules[block.rule].network
    assert name is not None and block.message is not None
    declared = declaration_of(system.model, name)
    while not isinstance(declared, Network | domains.Bag):
        declared = declared.of
    return declared.carries if isinstance(declared, Network) else declared.of, block.message[1]


class Renaming:
    """Renames value k of the domain ``node`` to ``permutation[k]``. Methods may raise ``UnsupportedType``.

    simplify: returns a cheaper equivalent of the expression for a cell's new value.
    """

    def __init__(
        self,
        terms: Terms,
        node: Domain[Any],
        permutation: Sequence[int],
        simplify: Callable[[Expr], Expr] = lambda expr: expr,
    ) -> None:
        self.terms = terms
        self.node = node
        self.permutation = tuple(permutation)
        self._simplify = simplify
        self._queues: dict[tuple[Any, Expr], Expr] = {}
        self._attached: dict[int, int] = {}

    def state(self, system: TransitionSystem, cells: Mapping[int, Expr], names: Iterable[str]) -> Cells:
        """Return the cells of the variables ``names`` after the renaming, in terms of ``cells``."""
        renamed = self._variables(system, cells, names)
        for (_, described), number in system.attached.items():
            if described[0] in renamed:
                renamed[number] = cells[self.attached_sources(system)[number]]
        return renamed

    def attached_sources(self, system: TransitionSystem) -> dict[int, int]:
        """Return for each attached cell the one whose value it gets."""
        if system.attached and not self._attached:
            names = {system.cells[cell].variable for _, described in system.attached for cell in described}
            moved = self._variables(system, cells_of(self.terms, system), sorted(names))
            numbers: Mapping[Any, int] = system.attached
            sources = {}
            for (role, described), number in system.attached.items():
                source = role, tuple(cell_of(moved[cell]) for cell in described)
                if source not in numbers:
                    raise UnsupportedType(f"{system.cells[number].name} has no counterpart")
                sources[number] = numbers[source]
            self._attached = sources
        return self._attached

    def _variables(self, system: TransitionSystem, cells: Mapping[int, Expr], names: Iterable[str]) -> Cells:
        renamed: Cells = {}
        for name in names:
            value_type, numbers = system.places[name]
            leaves = [cells[number] for number in numbers]
            declared = declaration_of(system.model, name)
            if declared is not None:
                leaves = self.leaves(declared, value_type, leaves)
            renamed.update(zip(numbers, leaves, strict=True))
        return renamed

    # The following methods traverse a declaration and its resolved type in parallel.

    def leaves(self, declared: Any, value_type: Any, leaves: Sequence[Expr]) -> list[Expr]:
        """Rename the leaves of a symbolic value."""
        terms = self.terms
        if not mentions_nodes(declared, self.node):
            return list(leaves)

        if isinstance(declared, domains.Variable | domains.Uniform):
            return self.leaves(declared.of, value_type, leaves)
        # A network is a matrix of links, so both its rows and its columns are permuted.
        if isinstance(declared, Network):
            ends = [self.endpoint_index(declared, value_type.domain, k) for k in range(value_type.domain.size)]
            rename_link = partial(self._link, declared.carries, value_type.element_type.element_type)
            return _permute_entries(ends, leaves, lambda row: _permute_entries(ends, row, rename_link))

        if isinstance(value_type, types.MapType):
            images = self._images(declared.domain, value_type.domain)
            return _permute_entries(images, leaves, partial(self.leaves, declared.of, value_type.element_type))
        if isinstance(value_type, types.FifoType | types.BagType):
            return self._messages(declared.of, value_type, leaves)
        if isinstance(value_type, types.RecordType):
            starts = value_type.starts
            fields = zip(declared.fields.values(), value_type.types, starts, starts[1:], strict=False)
            return [leaf for field, field_type, a, b in fields for leaf in self.leaves(field, field_type, leaves[a:b])]

        if isinstance(value_type, types.SetType):
            return self._set(declared, value_type, leaves)

        if value_type.is_scalar:
            images = self._images(declared, value_type)
            if images == sorted(images):
                return list(leaves)
            low = value_type.leaves[0].low
            return [terms.pick(terms.sub(leaves[0], terms.int(low)), [terms.int(low + image) for image in images])]
        if isinstance(value_type, types.OptionalType):  # None has the leaves of the first value
            inner = self.leaves(declared.of, value_type.element_type, leaves[1:])
            return [leaves[0], *(terms.ite(leaves[0], a, b) for a, b in zip(inner, leaves[1:], strict=True))]
        raise UnsupportedType(str(value_type))

    def _set(self, declared: Any, value_type: Any, leaves: Sequence[Expr]) -> list[Expr]:
        """Rename the elements of a symbolic set, which is a mask or, if it is wide, a leaf for each element."""
        images = self._images(declared.of, value_type.element_type)
        if images == sorted(images):  # the identity
            return list(leaves)
        if isinstance(value_type, WideSetType):
            return _permute_entries(images, leaves, list)

        bits = [(self.terms.extract(leaves[0], images.index(k), 1), 1) for k in range(len(images))]
        return [self._simplify(self.terms.concat(bits))]

    def value(self, declared: Any, value_type: Any, value: Any) -> Any:
        """Rename a concrete value, in agreement with ``leaves``."""
        if not mentions_nodes(declared, self.node):
            return value

        if isinstance(declared, domains.Variable | domains.Uniform):
            return self.value(declared.of, value_type, value)
        if isinstance(declared, Network):
            ends = [self.endpoint_index(declared, value_type.domain, k) for k in range(value_type.domain.size)]
            rename_link = partial(self._concrete_messages, declared.carries, value_type.element_type.element_type)
            return _permute_values(ends, [_permute_values(ends, list(map(rename_link, row))) for row in value])

        if isinstance(value_type, types.MapType):
            images = self._images(declared.domain, value_type.domain)
            return _permute_values(images, [self.value(declared.of, value_type.element_type, entry) for entry in value])
        if isinstance(value_type, types.FifoType | types.BagType):
            return self._concrete_messages(declared.of, value_type, value)
        if isinstance(value_type, types.RecordType):
            fields = zip(declared.fields.values(), value_type.types, value, strict=True)
            return tuple(self.value(field, field_type, item) for field, field_type, item in fields)
        if isinstance(value_type, types.SetType):
            return frozenset(self._image(declared.of, value_type.element_type, element) for element in value)
        if value_type.is_scalar:
            return self._image(declared, value_type, value)
        if isinstance(value_type, types.OptionalType):
            return None if value is None else self.value(declared.of, value_type.element_type, value)
        raise UnsupportedType(str(value_type))

    def _concrete_messages(self, declared: Any, value_type: Any, value: Any) -> Any:
        """Rename the concrete contents of a link, queue or bag."""
        if value_type.is_scalar or not value:  # a scalar is what the clock notes about a link
            return value
        if isinstance(value_type, SentSetType):
            renamed = {self._image(declared, value_type.domain, message) for message in value}
            return tuple(message for message in value_type.keys if message in renamed)
        elements = tuple(self.value(declared, value_type.element_type, element) for element in value)
        return value_type.canonical(elements) if isinstance(value_type, types.BagType) else elements

    def _image(self, declared: Any, value_type: Any, value: Any) -> Any:
        return value_type.at(self.image_index(declared, value_type, value_type.index(value)))

    def _images(self, declared: Any, value_type: Any) -> list[int]:
        return [self.image_index(declared, value_type, k) for k in range(value_type.size)]

    def image_index(self, declared: Any, value_type: Any, index: int) -> int:
        """Return the index of the image of the value at ``index`` of an enumerable type."""
        if is_same_domain(declared, self.node):
            return self.permutation[index]
        if isinstance(value_type, types.OptionalType):
            if index == 0:  # None
                return 0
            return 1 + self.image_index(declared.of, value_type.element_type, index - 1)
        if isinstance(value_type, types.RecordType):
            fields = zip(declared.fields.values(), value_type.types, value_type.at(index), strict=True)
            return int(value_type.index(tuple(self._image(*field) for field in fields)))
        if isinstance(value_type, types.IntType | types.BoolType | types.EnumType | types.CounterType | LiteralType):
            return index
        raise UnsupportedType(str(value_type))

    def endpoint_index(self, network: Network[Any, Any], value_type: Any, index: int) -> int:
        """Return the image of a link endpoint. Other parties are numbered after the nodes and stay fixed."""
        if len(network.ends) == 1:
            return self.image_index(network.ends[0], value_type, index)
        if value_type.least != 0:
            raise UnsupportedType(str(value_type))
        is_node = index < len(self.permutation) and any(is_same_domain(end, self.node) for end in network.ends)
        return self.permutation[index] if is_node else index

    def _link(self, declared: Any, value_type: Any, leaves: Sequence[Expr]) -> list[Expr]:
        """Rename the symbolic contents of a link."""
        if value_type.is_scalar:  # what the clock notes about it
            return list(leaves)
        if not isinstance(value_type, SentSetType):
            return self._messages(declared, value_type, leaves)
        if not value_type.domain.is_numbered:
            raise UnsupportedType(str(value_type))
        images = [self._image(declared, value_type.domain, message) for message in value_type.keys]
        return _permute_entries([value_type.keys.index(message) for message in images], leaves, list)

    def _messages(self, declared: Any, value_type: Any, leaves: Sequence[Expr]) -> list[Expr]:
        """Rename every element of a symbolic queue or bag."""
        if not mentions_nodes(declared, self.node):
            return list(leaves)
        if isinstance(value_type, types.BagType):
            return self._bag(declared, value_type, leaves)
        return self._queue(declared, value_type, leaves)

    def _bag(self, declared: Any, value_type: Any, leaves: Sequence[Expr]) -> list[Expr]:
        terms = self.terms
        contents = [self._packed(declared, value_type.element_type, slot_content(terms, slot)) for slot in leaves]
        if all(new is old for new, old in contents):
            return list(leaves)

        # A slot holds its element plus 1, or 0 if it is empty.
        none = terms.int(0)
        one = terms.int(1)
        filled = [terms.add(new, one) for new, _ in contents]
        slots = [terms.ite(terms.eq(old, none), none, new) for old, new in zip(leaves, filled, strict=True)]
        return _sort_descending(terms, [self._simplify(slot) for slot in slots])

    def _queue(self, declared: Any, value_type: Any, leaves: Sequence[Expr]) -> list[Expr]:
        terms = self.terms

        def rename_item(item: Expr) -> Expr:
            new, old = self._packed(declared, value_type.element_type, item)
            return item if new is old else new

        def rename(queue: Expr) -> Expr:
            key = declared, queue
            if key not in self._queues:
                self._queues[key] = rebuilt(queue)
            return self._queues[key]

        def rebuilt(queue: Expr) -> Expr:
            # Renaming commutes with the operations on queues, so both sides of a proof get the same form.
            if queue.op is Op.ITE:
                return terms.ite(queue.args[0], *map(rename, queue.args[1:]))
            if queue.op in (Op.PUSH, Op.PREPEND, Op.POP):
                return with_args(terms, queue, [rename(queue.args[0]), *map(rename_item, queue.args[1:])])

            elements = queue_elements(terms, queue, value_type.capacity)
            renamed = [(rename_item(item), is_present) for item, is_present in elements]
            if renamed == elements:
                return queue
            image = queue_of(terms, *terms.shape(queue), renamed)
            if isinstance(terms, NormalTerms):
                terms.renamed_queues[image] = queue, rename_item
            return image

        return [rename(leaves[0])]

    def message(self, declared: Any, value_type: Type, packed: Expr) -> Expr:
        """Rename a packed message."""
        new, old = self._packed(declared, value_type, packed)
        return packed if new is old else new

    def _packed(self, declared: Any, value_type: Type, packed: Expr) -> tuple[Expr, Expr]:
        """Return a packed element renamed, and repacked without renaming. They are identical if it holds no node."""
        terms = self.terms
        value = unpack(self.terms, value_type, packed)
        renamed = Value(value_type, tuple(self.leaves(declared, value_type, value.leaves)))
        return pack(terms, renamed), pack(terms, value)


@lru_cache(maxsize=4096)
def mentions_nodes(declared: Any, node: Domain[Any]) -> bool:
    """Return whether a declared type may contain nodes or be indexed by them."""
    if is_same_domain(declared, node) or isinstance(declared, Network):
        return True

    parts: list[object] = [getattr(declared, "domain", None), getattr(declared, "of", None)]
    if isinstance(declared, domains.Record):
        parts = [*declared.fields.values(), *parts]
    return any(mentions_nodes(part, node) for part in parts if isinstance(part, Domain))


def _permute_values(images: Sequence[int], values: Sequence[Any]) -> tuple[Any, ...]:
    permuted = list(values)
    for image, value in zip(images, values, strict=True):
        permuted[image] = value
    return tuple(permuted)


def _permute_entries(
    images: Sequence[int], leaves: Sequence[Expr], rename_entry: Callable[[Sequence[Expr]], list[Expr]]
) -> list[Expr]:
    """Move entry k of a map to ``images[k]``, and rename its leaves."""
    width = len(leaves) // len(images)
    permuted = list(leaves)
    for k, image in enumerate(images):
        permuted[image * width : (image + 1) * width] = rename_entry(leaves[k * width : (k + 1) * width])
    return permuted


def cells_of(terms: Terms, system: TransitionSystem) -> Cells:
    """Return an expression for each cell: its value if it is constant, otherwise a variable."""
    cells: Cells = {}

    for cell in system.cells:
        constant = system.constants.get(cell.number)
        if isinstance(cell.leaf, FifoLeaf):
            queue = terms.fifo_cell(cell.number, cell.leaf.bits, cell.leaf.capacity)
            if constant is not None:
                queue = terms.fifo_empty(cell.leaf.bits, cell.leaf.capacity)
                for element in constant:
                    queue = terms.push(queue, terms.int(element))
            cells[cell.number] = queue
        elif constant is None:
            cells[cell.number] = leaf_expr(terms, cell.leaf, cell.is_bool, cell.number)
        else:
            cells[cell.number] = terms.bool(bool(constant)) if cell.is_bool else terms.int(int(constant))
    return cells


def _sort_descending(terms: Terms, slots: Sequence[Expr]) -> list[Expr]:
    """Sort symbolic numbers with an insertion network, since the slots of a bag must descend."""
    result: list[Expr] = []
    for carry in slots:
        for k, slot in enumerate(result):
            is_smaller = terms.lt(slot, carry)
            result[k] = terms.ite(is_smaller, carry, slot)
            carry = terms.ite(is_smaller, slot, carry)
        result.append(carry)
    return result
