"""Compiles a symmetry group to native code that permutes and canonicalizes states.

The algorithm is in ``kernels_symmetry.py``, and is the same for all models. ``NativeSymmetry`` generates what depends
on the model, as LLVM IR: a function that renames a packed state for each generator of the group, and one that computes
a sort key for each node. It also wraps the model's step function in one whose successors are representatives, which an
ordinary search can run.

A key must stay the same when its node is renamed. It may leave out any part of the state, which only causes more ties.
"""

import ctypes
from collections.abc import Sequence
from hashlib import blake2b
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.engines.search.symmetry.group import Permutation, SymmetryGroup, names_along, plain_changes
from conclave.engines.search.symmetry.kernels_symmetry import Symmetry
from conclave.engines.search.symmetry.renaming import Renaming, cells_of, declaration_of
from conclave.language.data import domains, types
from conclave.language.data.domains import Domain, is_same_domain
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import ScalarLeaf
from conclave.language.network import Network
from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder
from conclave.semantics.native.changes import changed_words
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.jit import JitModule
from conclave.semantics.native.kernels.load_kernels import load_kernels
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Expr, Op, Terms, cells_in
from conclave.semantics.transitions.system import TransitionSystem

_RENAME = ctypes.CFUNCTYPE(ctypes.c_int64, ctypes.c_void_p, ctypes.c_void_p)

_PERMUTATIONS_PER_CHUNK = 1 << 24
"""Maximum number of permutations tried between two checks of the deadlines."""

_MAX_TABLE_SIZE = 256
"""A cell with at most this many values is permuted by table lookup."""

MAX_VALUES = 256
"""Cells with more values do not contribute to keys."""

_BITS = 31
"""Width of the hash of one fact. A key is a sum of many, which must not overflow."""

Fact = tuple[Any, tuple[int, ...]]
"""A description that names no node, and the nodes that it refers to."""


class NativeSymmetry:
    """Native code for a symmetry group. Its addresses are valid as long as this object lives.

    step, names_step: addresses of step functions that wrap the kernels ``canonical_step`` and ``names_step``.
    """

    def __init__(self, native: NativeSystem, node: Domain[Any], group: SymmetryGroup) -> None:
        self.kernels = load_kernels()
        layout = native.layout
        module = ModuleBuilder()

        permutations = [*group.transpositions.values(), *group.generators]
        names = {permutation: f"rename{k}" for k, permutation in enumerate(permutations)}
        for permutation, name in names.items():
            add_renaming(module, name, layout, node, permutation)
        if group.transpositions:
            add_keys(module, native, node, group.nodes)

        self.fields = Symmetry.new(step=native.step, words=layout.words, nodes=group.nodes)
        for name in ("canonical_step", "names_step"):
            _add_step(module, name, self.kernels.slot(name), self.fields.address)
        self._code = JitModule(module.text(), optimized=True)

        self.group = group
        self.concrete_step = native.unpruned_step
        self.step = self._code.address("canonical_step")
        self.names_step = self._code.address("names_step")
        self._renamings = {permutation: self._code.address(name) for permutation, name in names.items()}
        self._arrays = self._kernel_tables()  # kept alive here, since the struct holds only their addresses
        keys = self._code.address("keys") if group.transpositions else 0
        self.fields.set(keys=keys, **self._arrays)

    def _kernel_tables(self) -> dict[str, NDArray[Any]]:
        """Return the arrays that describe the group to the kernels, by their field in ``Symmetry``."""
        group = self.group
        nodes = group.nodes
        exchanges = np.zeros(nodes * nodes, np.int64)
        for (i, j), permutation in group.transpositions.items():
            exchanges[i * nodes + j] = self._renamings[permutation]

        rounds = [plain_changes(count) for count in range(max(map(len, group.classes)) + 1)]
        return {
            "orbits": group.size // np.maximum(np.arange(group.size + 1), 1),
            "following": np.array(group.next_in_class, np.int64),
            "exchanges": exchanges,
            "rounds": np.cumsum([0, *map(len, rounds)]),
            "moves": np.array([*(move for cycle in rounds for move in cycle), 0], np.int64),
            "steps": np.array([*(self._renamings[permutation] for permutation in group.walk), 0], np.int64),
            "reached": np.array([*(pack_names(names) for names in names_along(group.walk, nodes)), 0], np.uint64),
        }

    @property
    def extra_states(self) -> int:
        """The buffer that canonicalization needs after the successors, measured in states."""
        return 1 + -(-self.fields.nodes // self.fields.words)

    def canonicalize(self, states: NDArray[np.uint64]) -> tuple[NDArray[np.uint64], NDArray[np.uint64]]:
        """Return the representatives of packed states and, for each, the packed old names of its nodes."""
        representatives = np.array(states, np.uint64, order="C")
        names = np.empty(len(states), np.uint64)
        buffer = np.empty(self.fields.words + self.fields.nodes, np.uint64)

        chunk_size = max(1, _PERMUTATIONS_PER_CHUNK // self.group.size)
        for begin in range(0, len(representatives), chunk_size):
            if begin:
                check_deadlines()
            chunk = representatives[begin : begin + chunk_size]
            self.kernels.canonicalize_states(self.fields, chunk, len(chunk), names[begin:], buffer)
        return representatives, names

    def permute(self, state: NDArray[np.uint64], permutation: Permutation) -> NDArray[np.uint64]:
        """Return a copy of a packed state in which each node k is renamed to ``permutation[k]``."""
        permuted = np.array(state, np.uint64)
        for factor in self.group.decompose(permutation):
            _RENAME(self._renamings[factor])(permuted.ctypes.data, permuted.ctypes.data)
        return permuted


def pack_names(names: Sequence[int]) -> int:
    """Pack node names into one word, four bits each."""
    return sum((name & 15) << 4 * k & (1 << 64) - 1 for k, name in enumerate(names))


def unpack_names(names: NDArray[Any], nodes: int) -> NDArray[np.uint8]:
    """Unpack each word into a row of node names."""
    shifts = np.arange(0, 4 * nodes, 4, dtype=np.uint64)
    return (names.astype(np.uint64)[:, None] >> shifts & np.uint64(15)).astype(np.uint8)


def add_renaming(
    module: ModuleBuilder, name: str, layout: StateLayout, node: Domain[Any], permutation: Permutation
) -> None:
    """Emit ``NAME(state, out)``, which writes the words that a permutation changes. Both may be the same."""
    system = layout.system
    terms = Terms()
    renaming = Renaming(terms, node, permutation, lambda expr: _tabulate(terms, system, expr))
    function = FunctionBuilder(module, f"i64 @{name}(ptr %state, ptr %out)")
    renamed = renaming.state(system, cells_of(terms, system), system.places)
    changed = {number: renamed[number] for number in system.variable_cells}
    for word, value in changed_words(NativeTranslator(function, layout), changed).items():
        _store(function, word, value)
    function.emit_void("ret i64 0")
    module.add(function)


def _store(function: FunctionBuilder, index: int, value: str) -> None:
    address = function.emit(f"getelementptr i64, ptr %out, i64 {index}")
    function.emit_void(f"store i64 {value}, ptr {address}, align 8")


def add_keys(module: ModuleBuilder, native: NativeSystem, node: Domain[Any], nodes: int) -> None:
    """Emit ``keys(state, out)``, which writes the sort key of each node."""
    function = FunctionBuilder(module, "i64 @keys(ptr %state, ptr %out)")
    translator = NativeTranslator(function, native.layout)
    for index, key in enumerate(_NodeKeys(Terms(), native.system, node, nodes).keys):
        _store(function, index, translator.scalar(key))
    function.emit_void("ret i64 0")
    module.add(function)


def _add_step(module: ModuleBuilder, name: str, slot: int, fields: int) -> None:
    """Emit a step function that passes ``fields`` to the kernel whose address is stored in ``slot``."""
    function = FunctionBuilder(module, f"i64 @{name}(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds)")
    address = function.emit(f"load ptr, ptr inttoptr (i64 {slot} to ptr), align 8")
    arguments = "ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds"
    function.emit_void(f"ret i64 {function.emit(f'call i64 {address}(i64 {fields}, {arguments})')}")
    module.add(function)


def _tabulate(terms: Terms, system: TransitionSystem, expr: Expr) -> Expr:
    """Turn an expression over one small cell into a table lookup. Other expressions are returned unchanged."""
    numbers = cells_in([expr])
    if len(numbers) != 1 or expr.op is Op.CELL:
        return expr

    (number,) = numbers
    leaf = system.cells[number].leaf
    if not isinstance(leaf, ScalarLeaf) or leaf.high - leaf.low >= _MAX_TABLE_SIZE:
        return expr

    values: Sequence[int] = [int(evaluate([expr], {number: k})[0]) for k in range(leaf.low, leaf.high + 1)]  # type: ignore[arg-type]
    cell = terms.cell(number, leaf.low, leaf.high, expr.kind)
    return terms.pick(terms.sub(cell, terms.int(leaf.low)), [terms.int(value) for value in values])


class _NodeKeys:
    """Permutation-invariant sort keys: for each node, a hash of the facts that a state holds about it.

    A renamed node keeps its key. Sorting nodes by key thus maps all states of an orbit to the same state, up to the
    order of nodes with equal keys.
    """

    def __init__(self, terms: Terms, system: TransitionSystem, node: Domain[Any], nodes: int) -> None:
        self.terms = terms
        self.node = node
        self.keys = [terms.int(0)] * nodes
        cells = cells_of(terms, system)
        for name, (value_type, numbers) in system.places.items():
            declared = declaration_of(system.model, name)
            if declared is not None:
                self._visit(declared, value_type, [cells[number] for number in numbers], (name, ()), terms.true)

    def _visit(self, declared: Any, value_type: Any, leaves: Sequence[Expr], prefix: Fact, is_present: Expr) -> None:
        """Add the facts in the leaves of one value, under the condition ``is_present``."""
        terms = self.terms
        if all(leaf.is_const for leaf in leaves):
            return

        if isinstance(declared, domains.Variable):
            self._visit(declared.of, value_type, leaves, prefix, is_present)
        elif isinstance(value_type, SentSetType):
            for message, leaf in zip(value_type.keys, leaves, strict=True):
                fact = self._value_fact(declared.carries, value_type.domain, value_type.domain.index(message), prefix)
                self._add(leaf, 0, [[], [fact]], is_present)
        elif isinstance(value_type, types.MapType):
            is_network = isinstance(declared, Network)
            width = len(value_type.element_type.leaves)
            inner = declared if is_network else declared.of
            for k in range(len(value_type.keys)):
                if is_network:
                    key = self._endpoint_fact(declared, k, prefix)
                else:
                    key = self._value_fact(declared.domain, value_type.domain, k, prefix)
                self._visit(inner, value_type.element_type, leaves[k * width : (k + 1) * width], key, is_present)
        elif isinstance(value_type, types.RecordType):
            for k, (name, field) in enumerate(declared.fields.items()):
                field_leaves = leaves[value_type.starts[k] : value_type.starts[k + 1]]
                self._visit(field, value_type.types[k], field_leaves, ((prefix[0], name), prefix[1]), is_present)
        elif isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
            self._add(leaves[0], 0, [[], [prefix]], is_present)
            self._visit(declared.of, value_type.element_type, leaves[1:], prefix, terms.and_(is_present, leaves[0]))
        elif isinstance(value_type, types.SetType):
            if value_type.size <= MAX_VALUES:
                element_type = value_type.element_type
                facts = [self._value_fact(declared.of, element_type, k, prefix) for k in range(element_type.size)]
                masks = ([fact for k, fact in enumerate(facts) if mask >> k & 1] for mask in range(value_type.size))
                self._add(leaves[0], 0, list(masks), is_present)
        elif isinstance(value_type, types.FifoType):
            # Only the length counts. A key may leave facts out: that causes more ties, but no wrong result.
            length = terms.length(leaves[0])
            self._add(length, 0, [[((prefix[0], k), prefix[1])] for k in range(value_type.capacity + 1)], is_present)
        elif isinstance(value_type, types.BagType):
            self._visit_bag(declared, value_type, leaves, prefix, is_present)
        elif value_type.size <= MAX_VALUES:
            by_value = [[self._value_fact(declared, value_type, k, prefix)] for k in range(value_type.size)]
            self._add(leaves[0], value_type.leaves[0].low, by_value, is_present)

    def _visit_bag(self, declared: Any, value_type: Any, slots: Sequence[Expr], prefix: Fact, is_present: Expr) -> None:
        inner = declared.carries if isinstance(declared, Network) else declared.of
        element_type = value_type.element_type
        if not (element_type.is_numbered and 1 << element_type.bits < MAX_VALUES):
            return

        by_value: list[list[Fact]] = [[] for _ in range(1 + (1 << element_type.bits))]
        for value in element_type.values():
            fact = self._value_fact(inner, element_type, element_type.index(value), prefix)
            by_value[1 + element_type.pack(value)] = [fact]

        # All slots share the same facts, since renaming changes their order.
        for slot in slots:
            self._add(slot, 0, by_value, is_present)

    def _endpoint_fact(self, network: Network[Any, Any], index: int, prefix: Fact) -> Fact:
        """Extend ``prefix`` by an endpoint of a link, which is a node or another party."""
        path, nodes = prefix
        if index < len(self.keys) and any(is_same_domain(end, self.node) for end in network.ends):
            return (path, "node"), (*nodes, index)
        return (path, index), nodes

    def _value_fact(self, declared: Any, value_type: Any, index: int, prefix: Fact) -> Fact:
        """Extend ``prefix`` by the value at ``index`` of an enumerable type."""
        path, nodes = prefix
        if is_same_domain(declared, self.node):
            return (path, "node"), (*nodes, index)
        if isinstance(value_type, types.OptionalType) and index:
            return self._value_fact(declared.of, value_type.element_type, index - 1, ((path, "some"), nodes))
        if isinstance(value_type, types.RecordType):
            fields = zip(declared.fields.values(), value_type.types, value_type.at(index), strict=True)
            for field, field_type, value in fields:
                path, nodes = self._value_fact(field, field_type, field_type.index(value), (path, nodes))
            return path, nodes
        return (path, index), nodes

    def _add(self, number: Expr, low: int, by_value: Sequence[Sequence[Fact]], is_present: Expr) -> None:
        """Add the facts ``by_value[number - low]`` to the keys of the nodes that they mention."""
        terms = self.terms
        for node in range(len(self.keys)):
            weights = [sum(_weight(path, nodes, node) for path, nodes in facts if node in nodes) for facts in by_value]
            if any(weights):
                index = terms.sub(terms.number(number), terms.int(low))
                weight = terms.ite(is_present, terms.pick(index, [terms.int(value) for value in weights]), terms.int(0))
                self.keys[node] = terms.add(self.keys[node], weight)


def _weight(path: Any, nodes: tuple[int, ...], node: int) -> int:
    """Hash a fact as seen from ``node``. Other nodes are distinguished by position, not by name."""
    pattern = tuple(-1 if other == node else nodes.index(other) for other in nodes)
    digest = blake2b(repr((path, pattern)).encode(), digest_size=8).digest()
    return int.from_bytes(digest, "little") >> 64 - _BITS
