"""Emits ``step``, the successor function.

Rule instances are emitted in label order. Each tests its guard and runtime checks, then copies the state and rewrites
the words with updated cells. A successor that the caller wants to skip is overwritten by the next one.

With unbounded counters, all successors share one normalization function. It may rewrite nearly every cell, but usually
detects at once that the state is already in normal form.
"""

from collections.abc import Sequence
from itertools import groupby, pairwise
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.native.assembly import FunctionBuilder, ModuleBuilder, const_i32, const_i64
from conclave.native.changes import changed_words
from conclave.native.eager import add_reduced_step
from conclave.native.expressions import NativeTranslator
from conclave.native.kernels.structs import GROUP_BITS
from conclave.native.layout import StateLayout
from conclave.native.normalize import add_normalize
from conclave.native.probes import Probes
from conclave.native.short_circuit import emit_short_circuit
from conclave.transitions.expr import Expr, Op, subterms
from conclave.transitions.system import SHARED, Instance, TransitionSystem

INSTANCES_PER_FUNCTION = 32
"""LLVM compiles several small functions faster than one large function."""

_COUNTS = "{ i64, i64 }"

_ADVANCES_BIT = 1 << 63
"""The bit of ``skip``, unused by groups, with which ``advances`` switches the output of ``step``."""

MAX_CHEAP_NODES = 10
"""Conjuncts of a guard up to this size are evaluated first, without short-circuiting."""
MAX_EAGER_DISJUNCTION = 300
"""Disjunctions with more nodes, such as the horizon condition, are short-circuited."""


def add_step(
    module: ModuleBuilder, system: TransitionSystem, layout: StateLayout, probes: Probes | None = None
) -> None:
    """Emit ``int64 step(const uint64* state, uint64* out, uint32* labels, uint64 skip, const uint32* kinds)``.

    It writes the label of each enabled step to ``labels`` and the successor to ``out``. The successor is skipped if
    ``skip`` has the bit of the step's group, which is the low ``GROUP_BITS`` bits of ``kinds[instance.label]``. The
    result holds the number of labels in its low half and the number of skipped successors in its high half, or is -1 on
    a model error.

    With unbounded counters, also emit ``advances``, which writes ``Instance.advances`` instead of labels. With
    ``probes``, the functions record the branches taken.
    """
    if probes is not None:
        probes.add_observer(system)
    if system.normalizer is not None and any(is_normalized_separately(step, layout) for step in system.instances):
        add_normalize(module, system.normalizer(), layout)

    eager = {} if system.reduction is None else system.reduction.eager
    stubborn = {} if system.reduction is None else system.reduction.stubborn
    owners = [system.process_of(instance) if stubborn else SHARED for instance in system.instances]

    # An eager instance has a function of its own, which ``settle`` calls too. No two stubborn sets share one.
    starts = {*range(0, len(owners), INSTANCES_PER_FUNCTION), *eager, *(k + 1 for k in eager)}
    starts |= {k for k in range(1, len(owners)) if owners[k - 1] != owners[k]}
    chunks: dict[int, str] = {}
    for number, (first, end) in enumerate(pairwise(sorted({*starts, len(owners)}))):
        emitter = _ChunkEmitter(module, layout, number, has_counters=system.normalizer is not None, probes=probes)
        emitter.write(system.instances[first:end], first)
        chunks[first] = f"@chunk{number}"

    _add_calls(module, "i64 @step", [*chunks.values()], probes is not None)
    for process in stubborn:
        own = [chunk for first, chunk in chunks.items() if owners[first] == process]
        _add_calls(module, f"internal i64 @step_of_{process}", own, probes is not None)
    if system.reduction is not None:
        add_reduced_step(module, system, layout, {first: chunks[first] for first in eager})

    if system.normalizer is not None:
        _add_advances(module, "stubborn_step" if stubborn else "step")


def _add_advances(module: ModuleBuilder, step: str) -> None:
    """Emit ``advances`` as a call of the function ``step``, so that the code of the instances exists only once."""
    function = FunctionBuilder(module, "i64 @advances(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds)")
    arguments = f"ptr %state, ptr %out, ptr %labels, i64 {const_i64(_ADVANCES_BIT)}, ptr %kinds"
    count = function.emit(f"call i64 @{step}({arguments})")
    function.emit_void(f"ret i64 {count}")
    module.add(function)


def _add_calls(module: ModuleBuilder, head: str, chunks: Sequence[str], is_probed: bool) -> None:
    """Emit a step function that consists of these chunks."""
    function = FunctionBuilder(module, f"{head}(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds)")
    count = skipped = "0"
    if is_probed:
        function.emit_void("call fastcc void @observe(ptr %state)")

    for chunk in chunks:
        counts = function.emit(
            f"call fastcc {_COUNTS} {chunk}"
            f"(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds, i64 {count}, i64 {skipped})"
        )
        count = function.emit(f"extractvalue {_COUNTS} {counts}, 0")
        skipped = function.emit(f"extractvalue {_COUNTS} {counts}, 1")
        failed = function.emit(f"icmp slt i64 {count}, 0")
        next_block = function.new_block("next")
        function.branch(failed, "error", next_block)
        function.start_block(next_block)

    upper = function.emit(f"shl i64 {skipped}, 32")
    function.emit_void(f"ret i64 {function.emit(f'or i64 {upper}, {count}')}")
    if chunks:
        function.start_block("error")
        function.emit_void("ret i64 -1")
    module.add(function)


def is_normalized_separately(instance: Instance, layout: StateLayout) -> bool:
    """Return whether the unnormalized successor can be stored. A cell that always normalizes to 0 has no bits."""
    return instance.raw_updates is not None and instance.raw_updates.keys() <= layout.places.keys()


class _ChunkEmitter:
    """Emits a batch of instances as a function that updates the counts of steps and of skipped successors.

    The step count is -1 on a model error.
    """

    def __init__(
        self, module: ModuleBuilder, layout: StateLayout, number: int, has_counters: bool, probes: Probes | None
    ) -> None:
        self.layout = layout
        self.has_counters = has_counters
        self.probes = probes
        self.function = FunctionBuilder(
            module,
            f"internal fastcc {_COUNTS} @chunk{number}(ptr noalias readonly %state, ptr noalias %out, "
            "ptr noalias %labels, i64 %skip, ptr noalias readonly %kinds, i64 %steps, i64 %skipped) noinline nounwind",
        )
        self.translator = NativeTranslator(self.function, layout)
        self.step_count = "%steps"
        self.skip_count = "%skipped"
        self.can_fail = False
        self.branches: dict[int, str] = {}
        """For each group, the mask of the branches that the current rule's instances have taken so far."""

    def write(self, instances: Sequence[Instance], first_index: int) -> None:
        function = self.function
        for _, numbered in groupby(enumerate(instances, first_index), key=lambda pair: pair[1].rule):
            rule_instances = dict(numbered)
            for index, instance in rule_instances.items():
                check_deadlines()
                self._emit_instance(index, instance)
            while self.probes is not None and self.branches:
                self.probes.add_probe(function, *self.branches.popitem(), list(rule_instances.values()))

        counts = function.emit(f"insertvalue {_COUNTS} poison, i64 {self.step_count}, 0")
        counts = function.emit(f"insertvalue {_COUNTS} {counts}, i64 {self.skip_count}, 1")
        function.emit_void(f"ret {_COUNTS} {counts}")
        if self.can_fail:
            function.start_block("error")
            function.emit_void(f"ret {_COUNTS} {{ i64 -1, i64 0 }}")
        function.module.add(function)

    def _emit_instance(self, index: int, instance: Instance) -> None:
        function = self.function
        cache = self.translator.cache
        done = function.new_block("done")
        parts = split_guard(instance)
        exits: list[str] = []
        mark = cache.mark()

        for conditions in filter(None, [*cheap_first(parts.shared), parts.error, *cheap_first(parts.rest)]):
            value = self._conjunction(conditions)
            next_block = function.new_block("on")
            if conditions is parts.error:
                self.can_fail = True
                function.branch(value, "error", next_block)
            else:
                if not exits:
                    mark = cache.mark()  # Values computed so far dominate the later instances, too.
                exits.append(function.block)
                function.branch(value, next_block, done)
                self.translator.assume(conditions)
            function.start_block(next_block)
        if not exits:
            mark = cache.mark()

        self._emit_successor(instance)
        step_count = function.emit(f"add i64 {self.step_count}, 1")
        skip_count = function.emit(f"add i64 {self.skip_count}, {self._skip_bit(instance)}")
        masks: dict[int, str] = {}
        if self.probes is not None:
            masks = dict(self.probes.branch_masks(self.translator, index, instance.rule))
        for group in masks.keys() & self.branches.keys():
            masks[group] = function.emit(f"or i64 {self.branches[group]}, {masks[group]}")

        last_block = function.block
        function.jump(done)
        function.start_block(done)
        cache.rollback(mark)

        # Wherever the guard has failed, the counts and the masks keep their values.
        step_inputs = "".join(f"[ {self.step_count}, %{block} ], " for block in exits)
        skip_inputs = "".join(f"[ {self.skip_count}, %{block} ], " for block in exits)
        self.step_count = function.emit(f"phi i64 {step_inputs}[ {step_count}, %{last_block} ]")
        self.skip_count = function.emit(f"phi i64 {skip_inputs}[ {skip_count}, %{last_block} ]")
        for group, mask in masks.items():
            unchanged = "".join(f"[ {self.branches.get(group, 0)}, %{block} ], " for block in exits)
            self.branches[group] = function.emit(f"phi i64 {unchanged}[ {mask}, %{last_block} ]")

    def _conjunction(self, conditions: Sequence[Expr]) -> str:
        values = [self._condition(condition) for condition in conditions]
        result = values[0]
        for value in values[1:]:
            result = self.function.emit(f"and i1 {result}, {value}")
        return result

    def _condition(self, condition: Expr) -> str:
        is_new_disjunction = condition.op is Op.OR and condition not in self.translator.cache
        if is_new_disjunction and len(subterms([condition])) > MAX_EAGER_DISJUNCTION:
            return emit_short_circuit(self.translator, condition)
        return self.translator.scalar(condition)

    def _skip_bit(self, instance: Instance) -> str:
        """Return 1 if the successor is skipped, else 0. Writing it anyway is cheaper than an unpredictable branch."""
        function = self.function
        pointer = function.emit(f"getelementptr i32, ptr %kinds, i64 {instance.label}")
        kind = function.emit(f"load i32, ptr {pointer}, align 4")
        group = function.emit(f"zext i32 {function.emit(f'and i32 {kind}, {(1 << GROUP_BITS) - 1}')} to i64")
        return function.emit(f"and i64 {function.emit(f'lshr i64 %skip, {group}')}, 1")

    def _emit_successor(self, instance: Instance) -> None:
        function = self.function
        words = self.layout.words
        unnormalized = instance.raw_updates if is_normalized_separately(instance, self.layout) else None
        changed = changed_words(self.translator, instance.updates if unnormalized is None else unnormalized)

        # A skipped successor does not count, so the next one overwrites it.
        written = function.emit(f"sub i64 {self.step_count}, {self.skip_count}")
        offset = function.emit(f"mul i64 {written}, {words}") if words > 1 else written
        target = function.emit(f"getelementptr i64, ptr %out, i64 {offset}")

        if len(changed) < words:
            function.module.declare("void @llvm.memcpy.p0.p0.i64(ptr, ptr, i64, i1)")
            function.emit_void(
                f"call void @llvm.memcpy.p0.p0.i64(ptr align 8 {target}, ptr align 8 %state, i64 {8 * words}, i1 false)"
            )
        for number, value in changed.items():
            pointer = function.emit(f"getelementptr i64, ptr {target}, i64 {number}") if number else target
            function.emit_void(f"store i64 {value}, ptr {pointer}, align 8")

        self._emit_label(instance, target, needs_normalizing=unnormalized is not None)

    def _emit_label(self, instance: Instance, target: str, needs_normalizing: bool) -> None:
        """Write the label of a step, or its advances. These come from normalizing the successor at ``target``."""
        function = self.function
        label = const_i32(instance.label)
        if instance.message_code is not None:
            code = function.emit(f"trunc i64 {self.translator.scalar(instance.message_code)} to i32")
            label = function.emit(f"add i32 {code}, {label}")

        if self.has_counters:
            if needs_normalizing:
                advances = function.emit(f"call fastcc i64 @normalize(ptr {target})")
            elif instance.advances is None:
                advances = "0"
            else:
                advances = self.translator.scalar(instance.advances)
            is_requested = function.emit("icmp slt i64 %skip, 0")  # ``_ADVANCES_BIT`` is the sign
            advances = function.emit(f"trunc i64 {advances} to i32")
            label = function.emit(f"select i1 {is_requested}, i32 {advances}, i32 {label}")

        pointer = function.emit(f"getelementptr i32, ptr %labels, i64 {self.step_count}")
        function.emit_void(f"store i32 {label}, ptr {pointer}, align 4")


class GuardParts(NamedTuple):
    """The conjunctions that decide a step, in evaluation order. ``shared`` is common to the guard and the error."""

    shared: list[Expr]
    error: list[Expr]  # one element, or none if the step cannot fail
    rest: list[Expr]


def split_guard(instance: Instance) -> GuardParts:
    guard = _operands(instance.guard, Op.AND)
    if instance.error.is_const and not instance.error.data:
        return GuardParts(guard, [], [])
    shared = [c for c in guard if all(c in _operands(case, Op.AND) for case in _operands(instance.error, Op.OR))]
    return GuardParts(shared, [instance.error], [c for c in guard if c not in shared])


def cheap_first(conditions: Sequence[Expr]) -> list[list[Expr]]:
    """Split conditions into a cheap and an expensive group, so that the second is evaluated only if the first holds."""
    costs = {condition: len(subterms([condition])) for condition in conditions}
    cheap = [condition for condition in conditions if costs[condition] <= MAX_CHEAP_NODES]
    expensive = [condition for condition in conditions if condition not in cheap]
    return [group for group in (cheap, expensive) if group]


def _operands(expr: Expr, op: Op) -> list[Expr]:
    """View an expression as an AND or OR and return its operands. The neutral constant has none."""
    if expr.op is op:
        return list(expr.args)
    if expr.is_const and bool(expr.data) is (op is Op.AND):
        return []
    return [expr]
