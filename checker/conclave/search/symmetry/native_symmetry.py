"""Compiles a symmetry group to native code that permutes and canonicalizes states."""

from __future__ import annotations

import ctypes
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.compiler.evaluate_expr import evaluate
from conclave.compiler.expr import Expr, Op, Terms, cells_in
from conclave.compiler.system import TransitionSystem
from conclave.language.domains import Domain
from conclave.language.types import ScalarLeaf
from conclave.native.assembly import FunctionBuilder, ModuleBuilder
from conclave.native.changes import changed_words
from conclave.native.compiled import NativeSystem
from conclave.native.expressions import NativeTranslator
from conclave.native.jit import JitModule
from conclave.native.kernels.load_kernels import load_kernels
from conclave.search.symmetry.group import Permutation, SymmetryGroup, names_along, plain_changes
from conclave.search.symmetry.kernels_symmetry import Symmetry
from conclave.search.symmetry.node_keys import node_keys
from conclave.search.symmetry.renaming import Renaming, cells_of

_RENAME = ctypes.CFUNCTYPE(ctypes.c_int64, ctypes.c_void_p, ctypes.c_void_p)

_PERMUTATIONS_PER_CHUNK = 1 << 24
"""Maximum number of permutations tried between two checks of the deadlines."""

_MAX_TABLE_SIZE = 256
"""A cell with at most this many values is permuted by table lookup."""


class NativeSymmetry:
    """Native code for a symmetry group. Its addresses are valid as long as this object lives.

    step, names_step: addresses of step functions that wrap the kernels ``canonical_step`` and ``names_step``.
    """

    def __init__(self, native: NativeSystem, node: Domain[Any], group: SymmetryGroup) -> None:
        self.kernels = load_kernels()
        system, layout = native.system, native.layout
        terms, module = Terms(), ModuleBuilder()
        cells = cells_of(terms, system)
        permutations = [*group.transpositions.values(), *group.generators]
        names = {permutation: f"rename{k}" for k, permutation in enumerate(permutations)}
        for permutation, name in names.items():
            renaming = Renaming(terms, node, permutation, lambda expr: _tabulate(terms, system, expr))
            function = FunctionBuilder(module, f"i64 @{name}(ptr %state, ptr %out)")
            renamed = renaming.state(system, cells, system.places)
            changed = {number: renamed[number] for number in system.variable_cells}
            for word, value in changed_words(NativeTranslator(function, layout), changed).items():
                _store(function, word, value)
            function.emit_void("ret i64 0")
            module.add(function)
        if group.transpositions:
            function = FunctionBuilder(module, "i64 @keys(ptr %state, ptr %out)")
            translator = NativeTranslator(function, layout)
            for index, key in enumerate(node_keys(terms, system, node, group.nodes)):
                _store(function, index, translator.scalar(key))
            function.emit_void("ret i64 0")
            module.add(function)
        self.fields = Symmetry.new(step=native.step, words=layout.words, nodes=group.nodes)
        for name in ("canonical_step", "names_step"):
            _add_step(module, name, self.kernels.slot(name), self.fields.address)
        self._code = JitModule(module.text(), optimized=True)
        self.group = group
        self.step = self._code.address("canonical_step")
        self.names_step = self._code.address("names_step")
        self._renamings = {permutation: self._code.address(name) for permutation, name in names.items()}
        self._init_struct(group, self._renamings)

    def _init_struct(self, group: SymmetryGroup, renamings: dict[Permutation, int]) -> None:
        nodes = group.nodes
        exchanges = np.zeros(nodes * nodes, np.int64)
        for (i, j), permutation in group.transpositions.items():
            exchanges[i * nodes + j] = renamings[permutation]
        rounds = [plain_changes(count) for count in range(max(map(len, group.classes)) + 1)]
        self._arrays = {
            "orbits": group.size // np.maximum(np.arange(group.size + 1), 1),
            "following": np.array(group.next_in_class, np.int64),
            "exchanges": exchanges,
            "rounds": np.cumsum([0, *map(len, rounds)]),
            "moves": np.array([*(move for cycle in rounds for move in cycle), 0], np.int64),
            "steps": np.array([*(renamings[permutation] for permutation in group.walk), 0], np.int64),
            "reached": np.array([*(pack_names(names) for names in names_along(group.walk, nodes)), 0], np.uint64),
        }
        self.fields.set(keys=self._code.address("keys") if group.transpositions else 0, **self._arrays)

    @property
    def extra_states(self) -> int:
        """The buffer that canonicalization needs after the successors, measured in states."""
        return 1 + -(-self.fields.nodes // self.fields.words)

    def canonicalize(self, states: NDArray[np.uint64]) -> tuple[NDArray[np.uint64], NDArray[np.uint64]]:
        """Return the representatives of packed states and, for each, the packed old names of its nodes."""
        representatives, names = np.array(states, np.uint64, order="C"), np.empty(len(states), np.uint64)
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


def _store(function: FunctionBuilder, index: int, value: str) -> None:
    address = function.emit(f"getelementptr i64, ptr %out, i64 {index}")
    function.emit_void(f"store i64 {value}, ptr {address}, align 8")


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
