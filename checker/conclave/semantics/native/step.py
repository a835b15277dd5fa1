"""Emits ``step``, the successor function.

Rule instances are emitted in label order. Each tests its guard and runtime checks, then copies the state and rewrites
the words with updated cells. A successor that the caller wants to skip is overwritten by the next one, or not computed.

With unbounded counters, all successors share one normalization function. It may rewrite nearly every cell, but usually
detects at once that the state is already in normal form.
"""

from collections.abc import Mapping, Sequence
from itertools import groupby, pairwise

from conclave.base.deadline import check_deadlines
from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder, const_i32, const_i64
from conclave.semantics.native.branches import DecisionTree
from conclave.semantics.native.effects import Effects, emit_effects
from conclave.semantics.native.errors import plan_error
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.guards import HorizonFlags, Stage, cheap_first, is_within
from conclave.semantics.native.kernels.structs import GROUP_BITS, MARK_BIT
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.probes import Probe, Probes
from conclave.semantics.transitions.expr import Expr, Op
from conclave.semantics.transitions.system import SHARED, Instance, TransitionSystem

INSTANCES_PER_FUNCTION = 32
"""LLVM compiles several small functions faster than one large function."""

_COUNTS = "{ i64, i64 }"

_ADVANCES_BIT = 1 << 63
"""The bit of ``skip``, unused by groups, with which ``advances`` switches the output of ``step``."""

_FIRST_FLAG = 1 << 32
"""The flags of ``HorizonFlags`` are passed along in the upper half of the count of skipped successors."""

MAX_UNSKIPPED_NODES = 40
"""Updates up to this size are computed even if the successor is skipped."""
MAX_UNFILTERED_NODES = 30
"""Tests for overflow up to this size are evaluated even if no queue is nearly full."""
MAX_EAGER_DISJUNCTION = 300
"""Disjunctions with more nodes are short-circuited."""


def add_step(
    module: ModuleBuilder, system: TransitionSystem, layout: StateLayout, probes: Probes | None = None
) -> None:
    """Emit ``int64 step(const uint64* state, uint64* out, uint32* labels, uint64 skip, const uint32* kinds)``.

    It writes the label of each enabled step to ``labels`` and the successor to ``out``. The successor is skipped if
    ``skip`` has the bit of the step's group, which is the low ``GROUP_BITS`` bits of ``kinds[instance.label]``. The
    result holds the number of labels in its low half and the number of skipped successors in its high half, or is -1 on
    a model error.

    With unbounded counters, also emit ``advances``, which writes ``Instance.advances`` instead of labels. If
    ``skip`` has the ``MARK_BIT``, ``step`` adds ``system.labels`` to the label of each written successor in which a
    minimum grows. With ``probes``, the functions record the branches taken.
    """
    if probes is not None:
        probes.add_observer(system)
    needs_normalize = system.ignored or any(is_normalized_separately(step, layout) for step in system.instances)
    if system.normalizer is not None and needs_normalize:
        from conclave.semantics.native.normalize import add_normalize

        add_normalize(module, system.normalizer(), layout)

    confluent = {} if system.reduction is None else system.reduction.confluent
    stubborn = {} if system.reduction is None else system.reduction.stubborn
    owners = [system.process_of(instance) if stubborn else SHARED for instance in system.instances]

    # A confluent instance has a function of its own, which ``forward`` calls too. No two stubborn sets share one.
    starts = {*range(0, len(owners), INSTANCES_PER_FUNCTION), *confluent, *(k + 1 for k in confluent)}
    starts |= {k for k in range(1, len(owners)) if owners[k - 1] != owners[k]}
    horizon = HorizonFlags(system)
    chunks: dict[int, str] = {}
    for number, (first, end) in enumerate(pairwise(sorted({*starts, len(owners)}))):
        emitter = _ChunkEmitter(module, system, layout, number, horizon, probes)
        emitter.write(system.instances[first:end], first)
        chunks[first] = f"@chunk{number}"

    _add_calls(module, "i64 @step", [*chunks.values()], probes is not None)
    for process in stubborn:
        own = [chunk for first, chunk in chunks.items() if owners[first] == process]
        _add_calls(module, f"internal i64 @step_of_{process}", own, probes is not None)
    if system.reduction is not None:
        from conclave.semantics.native.confluent import add_reduced_step

        add_reduced_step(module, system, layout, {first: chunks[first] for first in confluent})

    if system.normalizer is not None:
        _add_advances(module, "stubborn_step" if stubborn else "step")
    if system.ignored:
        from conclave.semantics.native.obsolete import add_dropping_step

        add_dropping_step(module, layout)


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
        self,
        module: ModuleBuilder,
        system: TransitionSystem,
        layout: StateLayout,
        number: int,
        horizon: HorizonFlags,
        probes: Probes | None,
    ) -> None:
        self.layout = layout
        self.labels = system.labels
        self.has_counters = system.normalizer is not None
        self.horizon = horizon
        self.probes = probes
        self.function = FunctionBuilder(
            module,
            f"internal fastcc {_COUNTS} @chunk{number}(ptr noalias readonly %state, ptr noalias %out, "
            "ptr noalias %labels, i64 %skip, ptr noalias readonly %kinds, i64 %steps, i64 %skipped) noinline nounwind",
        )
        self.translator = NativeTranslator(self.function, layout)
        self.can_fail = False

        # The counts are on the stack. As values, they would be copied at each false guard in unoptimized code.
        self.step_count = self.function.variable("%steps")
        self.skip_count = self.function.variable("%skipped")
        self.branches: dict[int, Probe] = {}
        """For each group, the probe that collects the branches that the current rule's instances take."""

    def write(self, instances: Sequence[Instance], first_index: int) -> None:
        function = self.function
        for _, numbered in groupby(enumerate(instances, first_index), key=lambda pair: pair[1].rule):
            rule_instances = dict(numbered)
            for index, instance in rule_instances.items():
                check_deadlines()
                self._emit_instance(index, instance)
            while self.probes is not None and self.branches:
                _, probe = self.branches.popitem()
                self.probes.add_probe(function, probe, list(rule_instances.values()))

        counts = function.emit(f"insertvalue {_COUNTS} poison, i64 {function.load(self.step_count)}, 0")
        counts = function.emit(f"insertvalue {_COUNTS} {counts}, i64 {function.load(self.skip_count)}, 1")
        function.emit_void(f"ret {_COUNTS} {counts}")
        if self.can_fail:
            function.start_block("error")
            function.emit_void(f"ret {_COUNTS} {{ i64 -1, i64 0 }}")
        function.module.add(function)

    def _emit_instance(self, index: int, instance: Instance) -> None:
        function = self.function
        cache = self.translator.cache
        done = function.new_block("done")
        mark = None

        for stage in self.horizon.stages(index, instance):
            if index >= self.horizon.first:
                self._read_flags(stage.conjuncts)
            for conditions in cheap_first(stage.conjuncts):
                value = self._conjunction(conditions)
                if mark is None:
                    mark = cache.mark()  # Values computed so far dominate the later instances, too.
                self.function.continue_if(value, done)
                self.translator.assume(conditions)
            if stage.cases:
                self._emit_cases(stage)
        if mark is None:
            mark = cache.mark()

        self._emit_step(index, instance)
        function.jump(done)
        function.start_block(done)
        cache.rollback(mark)

    def _emit_cases(self, stage: Stage) -> None:
        """Return an error or set the flag of a stage, if one of its cases holds."""
        function = self.function
        if stage.flag is None:
            self._emit_error(*stage.cases)
        else:
            holds = self.translator.any_of(stage.cases)
            flag = function.emit(f"select i1 {holds}, i64 {_FIRST_FLAG << stage.flag}, i64 0")
            function.update(self.skip_count, "or", flag)

    def _emit_error(self, error: Expr) -> None:
        translator = self.translator
        plan = plan_error(error)
        if plan.common:
            self._fail_if(translator.any_of(plan.common))

        if not is_within(plan.rare, MAX_UNFILTERED_NODES, translator.cache):
            with translator.only_if(translator.any_has_length(plan.lengths), is_rare=True):
                self._fail_if(translator.any_of(plan.rare))
        elif plan.rare:
            self._fail_if(translator.any_of(plan.rare))

    def _fail_if(self, condition: str) -> None:
        self.can_fail = True
        block = self.function.new_block("on")
        self.function.branch(condition, "error", block)
        self.function.start_block(block)

    def _read_flags(self, conjuncts: Sequence[Expr]) -> None:
        """Give a value to those of the conjuncts, or of their negations, that the earlier instances have evaluated."""
        function = self.function
        for disjunction, (flag, rest) in self.horizon.disjunctions.items():
            is_used = disjunction in conjuncts or disjunction.opposite in conjuncts
            if is_used and disjunction not in self.translator.cache:
                bit = function.emit(f"and i64 {function.load(self.skip_count)}, {_FIRST_FLAG << flag}")
                is_set = function.emit(f"icmp ne i64 {bit}, 0")
                value = function.emit(f"or i1 {is_set}, {self.translator.any_of(rest)}")
                self.translator.cache.put(disjunction, (value,))

    def _conjunction(self, conditions: Sequence[Expr]) -> str:
        values = [self._condition(condition) for condition in conditions]
        result = values[0]
        for value in values[1:]:
            result = self.function.emit(f"and i1 {result}, {value}")
        return result

    def _condition(self, condition: Expr) -> str:
        is_new_disjunction = condition.op is Op.OR and condition not in self.translator.cache
        if is_new_disjunction and not is_within([condition], MAX_EAGER_DISJUNCTION):
            from conclave.semantics.native.short_circuit import emit_short_circuit

            return emit_short_circuit(self.translator, condition)
        return self.translator.scalar(condition)

    def _skip_bit(self, instance: Instance) -> str:
        """Return 1 if the successor is skipped, else 0."""
        function = self.function
        pointer = function.emit(f"getelementptr i32, ptr %kinds, i64 {instance.label}")
        kind = function.emit(f"load i32, ptr {pointer}, align 4")
        group = function.emit(f"zext i32 {function.emit(f'and i32 {kind}, {(1 << GROUP_BITS) - 1}')} to i64")
        return function.emit(f"and i64 {function.emit(f'lshr i64 %skip, {group}')}, 1")

    def _emit_step(self, index: int, instance: Instance) -> None:
        """Write the successor and the label of an enabled step."""
        function = self.function
        cache = self.translator.cache
        label = const_i32(instance.label)
        if instance.message_code is not None:
            code = function.emit(f"trunc i64 {self.translator.scalar(instance.message_code)} to i32")
            label = function.emit(f"add i32 {code}, {label}")
        if self.has_counters:
            label = function.emit(f"select i1 {self._wants_advances()}, i32 0, i32 {label}")
        steps = function.update(self.step_count, "add", "1")
        pointer = function.emit(f"getelementptr i32, ptr %labels, i64 {steps}")
        function.emit_void(f"store i32 {label}, ptr {pointer}, align 4")

        skip_bit = self._skip_bit(instance)
        skipped = function.update(self.skip_count, "add", skip_bit)
        trees = self._trees(index, instance)

        # Writing a successor that is skipped is cheaper than an unpredictable branch, unless it takes much code.
        can_advance = self.has_counters and instance.advances is not None and instance.advances.high > 0
        if not can_advance and is_within(instance.updates.values(), MAX_UNSKIPPED_NODES, cache):
            self._emit_successor(instance, trees, steps, skipped)
            return

        if self.probes is not None and not self.probes.follow_from_step(index, instance):
            for probe, tree in trees.items():
                probe.add_tree(self.translator, tree)
            trees = {}
        with self.translator.only_if(function.emit(f"icmp eq i64 {skip_bit}, 0")):
            advances = self._emit_successor(instance, trees, steps, skipped)
            if can_advance:
                self._report_advances(advances, label, pointer)

    def _trees(self, index: int, instance: Instance) -> dict[Probe, DecisionTree]:
        if self.probes is None:
            return {}

        trees = {}
        for group, tree in self.probes.trees_of(index, instance.rule):
            if group not in self.branches:
                self.branches[group] = Probe(self.function, group)
            trees[self.branches[group]] = tree
        return trees

    def _emit_successor(self, instance: Instance, trees: Mapping[Probe, DecisionTree], steps: str, skipped: str) -> str:
        """Write the successor of an enabled step, given the counts before it, and return its advances."""
        function = self.function
        words = self.layout.words

        # A skipped successor does not count, so the next one overwrites it.
        written = function.emit(f"sub i64 {steps}, {skipped}")
        if self.horizon.disjunctions:
            written = function.emit(f"and i64 {written}, {_FIRST_FLAG - 1}")
        offset = function.emit(f"mul i64 {written}, {words}") if words > 1 else written
        target = function.emit(f"getelementptr i64, ptr %out, i64 {offset}")

        unnormalized = instance.raw_updates if is_normalized_separately(instance, self.layout) else None
        emit_effects(
            self.translator, Effects(instance.updates if unnormalized is None else unnormalized, trees), target
        )
        if unnormalized is not None:
            return function.emit(f"call fastcc i64 @normalize(ptr {target})")
        return "0" if instance.advances is None else self.translator.scalar(instance.advances)

    def _report_advances(self, advances: str, label: str, pointer: str) -> None:
        """If a minimum has grown, replace the label at ``pointer`` as ``skip`` requests."""
        emit = self.function.emit
        marks = emit(f"trunc i64 {emit(f'lshr i64 %skip, {MARK_BIT}')} to i1")
        marked = emit(f"add i32 {label}, {const_i32(self.labels)}")
        marked = emit(f"select i1 {marks}, i32 {marked}, i32 {label}")
        reported = emit(f"select i1 {self._wants_advances()}, i32 {emit(f'trunc i64 {advances} to i32')}, i32 {marked}")
        has_grown = emit(f"icmp ne i64 {advances}, 0")
        self.function.emit_void(
            f"store i32 {emit(f'select i1 {has_grown}, i32 {reported}, i32 {label}')}, ptr {pointer}"
        )

    def _wants_advances(self) -> str:
        return self.translator.code.emit("icmp slt i64 %skip, 0")  # ``_ADVANCES_BIT`` is the sign
