"""Coverage probes in the generated code, which record the first state in which each branch is taken.

A probe evaluates a decision tree (``branches.py``) to a mask of branches, mostly from conditions
that the step has already computed. It calls ``record`` to copy the state only if one of these branches is still
pending. All reachable states are thus observed without a second pass.
"""

import ctypes
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import groupby
from typing import TYPE_CHECKING, NamedTuple

from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder, const_i64
from conclave.semantics.native.branches import Branch, BranchFinder, BranchGroup, DecisionTree
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.transitions.execution_log import RuleExecution
from conclave.semantics.transitions.expr import Expr, Op, Sort, subterms
from conclave.semantics.transitions.system import Instance, Predicate, TransitionSystem

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

# Threads claim bits atomically, so each branch is recorded once and no two of them write the same record.
_RECORD = """
@pending = internal global [{groups} x i64] [{pending}], align 64
@records = internal global [{size} x i64] zeroinitializer, align 64
define ptr @recorded() {{
  ret ptr @records
}}
define ptr @awaited() {{
  ret ptr @pending
}}
define internal void @record(i64 %group, i64 %probe, i64 %mask, ptr %state) noinline nounwind {{
  %pending = getelementptr i64, ptr @pending, i64 %group
  %others = xor i64 %mask, -1
  %old = atomicrmw and ptr %pending, i64 %others monotonic
  %new = and i64 %old, %mask
  %is_late = icmp eq i64 %new, 0
  br i1 %is_late, label %done, label %write
write:
  %start = atomicrmw add ptr @records, i64 {width} monotonic
  %record = getelementptr i64, ptr @records, i64 %start
  %at_probe = getelementptr i64, ptr %record, i64 1
  store i64 %probe, ptr %at_probe
  %at_mask = getelementptr i64, ptr %record, i64 2
  store i64 %new, ptr %at_mask
  %at_state = getelementptr i64, ptr %record, i64 3
  call void @llvm.memcpy.p0.p0.i64(ptr align 8 %at_state, ptr align 8 %state, i64 {bytes}, i1 false)
  br label %done
done:
  ret void
}}
"""

_HEADER_WORDS = 2
"""A record has the number of its probe and the mask of the branches, and then the state."""

_MAX_SUBJECTS = 32
"""Maximum number of instances that share a probe; the audit compares all of them in a recorded state."""

Subject = Instance | RuleExecution | Predicate
"""The owner of a branch: a transition, a disabled step or a predicate."""


class BranchSample(NamedTuple):
    """The first packed state in which one of the ``subjects`` took the ``branches``."""

    state: NDArray[np.uint64]
    subjects: Sequence[Subject]
    branches: Sequence[Branch]


class Probe:
    """A variable of a function, which collects the branches of a group that have been taken."""

    def __init__(self, function: FunctionBuilder, group: int) -> None:
        self.group = group
        self.variable = function.variable("0")

    def add_tree(self, translator: NativeTranslator, tree: DecisionTree) -> None:
        """Emit code that adds the mask of a tree."""
        translator.function.update(self.variable, "or", _mask(translator, tree, 0))


class Probes:
    """The probes of one module. Call ``finish`` after emitting the last one."""

    def __init__(self, module: ModuleBuilder, layout: StateLayout, branches: BranchFinder) -> None:
        self._module = module
        self._layout = layout
        self._branches = branches
        self._groups: list[BranchGroup] = []
        self._probes: list[tuple[BranchGroup, Sequence[Subject]]] = []
        self._groups_of_rule: defaultdict[int, list[int]] = defaultdict(list)

    def add_observer(self, system: TransitionSystem) -> None:
        """Plan the probes of transitions, and emit ``void observe(state)`` for disabled steps and predicates."""
        for rule, instances in groupby(enumerate(system.instances), key=lambda numbered: numbered[1].rule):
            self._groups_of_rule[rule] = list(map(self._add_group, self._branches.for_transitions(instances)))

        function = FunctionBuilder(self._module, "internal fastcc void @observe(ptr %state) nounwind")
        translator = NativeTranslator(function, self._layout)
        executions = sorted(enumerate(system.executions), key=lambda numbered: numbered[1].rule)
        for _, rule_executions in groupby(executions, key=lambda numbered: numbered[1].rule):
            for group in self._branches.for_disabled_steps(rule_executions):
                self._while_pending(translator, group, system.executions)
        for predicate in system.predicates:
            self.add_predicate(translator, predicate)

        function.emit_void("ret void")
        self._module.add(function)

    def trees_of(self, index: int, rule: int) -> Iterator[tuple[int, DecisionTree]]:
        """Yield the decision trees of an instance with their groups. They assume that its guard holds."""
        for number in self._groups_of_rule[rule]:
            tree = self._groups[number].trees.get(index)
            if tree is not None:
                yield number, tree

    def follow_from_step(self, index: int, instance: Instance) -> bool:
        """Return whether the branches of an instance depend only on what its guard and its updates read.

        Its probes may then be skipped with its successor: a step is skipped only if it was enabled in a shallower state
        in which it reads the same values. See ``engines/search/memory/sleep_sets.py``.
        """
        conditions = (condition for _, tree in self.trees_of(index, instance.rule) for condition in tree.conditions())
        # To append to a queue is not to read it, so it is not enough that a queue occurs in the step.
        probed = {expr for expr in subterms(conditions) if _is_read(expr)}
        probed.difference_update(subterms([instance.guard]))

        # Sleep sets may go by the updates before normalization, or after it.
        variants = (updates for updates in (instance.raw_updates, instance.updates) if updates is not None)
        return not probed or all(probed.issubset(subterms(updates.values())) for updates in variants)

    def add_predicate(self, translator: NativeTranslator, predicate: Predicate, with_value: bool = False) -> None:
        """Emit the probes of a predicate. ``with_value`` also probes its truth value."""
        for group in self._branches.for_predicate(predicate, with_value):
            self._while_pending(translator, group, [predicate])

    def add_probe(self, function: FunctionBuilder, probe: Probe, subjects: Sequence[Subject]) -> None:
        """Emit code that records the state if the probe has collected a pending branch."""
        group = probe.group
        mask = function.load(probe.variable)
        pending = function.emit(f"load i64, ptr {_pending(group)}, align 8")
        new = function.emit(f"and i64 {pending}, {mask}")

        done = function.new_block("done")
        function.continue_if(function.emit(f"icmp ne i64 {new}, 0"), done, is_rare=True)
        function.emit_void(f"call void @record(i64 {group}, i64 {len(self._probes)}, i64 {new}, ptr %state)")
        function.jump(done)
        function.start_block(done)
        self._probes.append((self._groups[group], subjects))

    def finish(self) -> None:
        """Emit the probes' global arrays and their accessors ``recorded`` and ``awaited``."""
        pending = [(1 << len(group.branches)) - 1 for group in self._groups]

        width = _HEADER_WORDS + self._layout.words
        self._module.declare("void @llvm.memcpy.p0.p0.i64(ptr, ptr, i64, i1)")
        masks = ", ".join(f"i64 {const_i64(mask)}" for mask in pending)
        # The first word counts the words in use. Each record claims at least one pending bit, so they all fit.
        size = 1 + width * sum(mask.bit_count() for mask in pending)
        state_bytes = 8 * self._layout.words
        record = _RECORD.format(groups=len(pending), pending=masks, size=size, width=width, bytes=state_bytes)
        self._module.define(record)

    def samples(self, records: bytes) -> Iterator[BranchSample]:
        import numpy as np

        for record in np.frombuffer(records, np.uint64).reshape(-1, _HEADER_WORDS + self._layout.words):
            group, subjects = self._probes[int(record[0])]
            mask = int(record[1])
            taken = [branch for bit, branches in enumerate(group.branches) if mask >> bit & 1 for branch in branches]
            yield BranchSample(record[_HEADER_WORDS:], subjects, taken)

    @contextmanager
    def suspended(self, awaited: int) -> Iterator[None]:
        """Disable recording temporarily. ``awaited`` is the address of the generated function of that name."""
        address = ctypes.CFUNCTYPE(ctypes.c_void_p)(awaited)()
        size = 8 * len(self._groups)
        pending = ctypes.string_at(address, size)
        ctypes.memset(address, 0, size)
        try:
            yield
        finally:
            ctypes.memmove(address, pending, size)

    def _add_group(self, group: BranchGroup) -> int:
        self._groups.append(group)
        return len(self._groups) - 1

    def _while_pending(self, translator: NativeTranslator, group: BranchGroup, subjects: Sequence[Subject]) -> None:
        """Emit probes that are skipped once all branches of their group have been taken."""
        function = translator.function
        number = self._add_group(group)
        indexes = list(group.trees)

        pending = function.emit(f"load i64, ptr {_pending(number)}, align 8")
        with translator.only_if(function.emit(f"icmp ne i64 {pending}, 0")):
            for start in range(0, len(indexes), _MAX_SUBJECTS):
                batch = indexes[start : start + _MAX_SUBJECTS]
                probe = Probe(function, number)
                for index in batch:
                    probe.add_tree(translator, group.trees[index])
                self.add_probe(function, probe, [subjects[index] for index in batch])


def read_records(recorded: int) -> bytes:
    """Copy a module's probe records. ``recorded`` is the address of the generated function of that name."""
    address = ctypes.CFUNCTYPE(ctypes.c_void_p)(recorded)()
    return ctypes.string_at(address + 8, 8 * ctypes.c_uint64.from_address(address).value)


def _pending(group: int) -> str:
    return f"getelementptr (i64, ptr @pending, i64 {group})"


def _is_read(expr: Expr) -> bool:
    """Return whether an expression reads a scalar from a cell or from a queue."""
    return expr.op is Op.CELL or (expr.kind is not Sort.FIFO and any(arg.kind is Sort.FIFO for arg in expr.args))


def _mask(translator: NativeTranslator, tree: DecisionTree, inherited: int) -> str:
    """Emit the value of a tree, ORed with ``inherited``. Constants sink to the leaves, so each decision is one
    select.
    """
    function = translator.function

    bits = inherited | tree.bits
    mask = None
    for condition in dict.fromkeys(condition for condition, _ in tree.subtrees):
        sides = [tree.subtrees.get((condition, value)) for value in (True, False)]
        known = translator.known(condition)
        if known is not None:
            sides = [tree.subtrees.get((condition, known))]
        masks = [const_i64(bits) if side is None else _mask(translator, side, bits) for side in sides]
        then = masks[0]
        otherwise = masks[-1]
        chosen = then
        if then != otherwise:
            chosen = function.emit(f"select i1 {translator.scalar(condition)}, i64 {then}, i64 {otherwise}")
        mask = chosen if mask is None else function.emit(f"or i64 {mask}, {chosen}")
        bits = 0  # the first select carries them
    return const_i64(bits) if mask is None else mask
