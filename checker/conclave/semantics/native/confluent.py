"""Emits ``reduced_step``, a successor function that also takes confluent steps (``engines/confluence/conditions.py``).

The conditions are decision diagrams in a constant table, which one small loop walks: as code, they would take LLVM
longer to compile than the search takes. A stored state has no confluent step, so only those steps and resets are tried
that read a cell which has changed since. They are *pending*, each as a bit of one word.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from functools import reduce
from operator import or_

from conclave.language.data.types import FifoLeaf
from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder, const_i64
from conclave.semantics.native.changes import changed_words
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.queues import WORD
from conclave.semantics.transitions.expr import Terms, cells_in
from conclave.semantics.transitions.system import HAS_HEAD, Condition, TransitionSystem

MAX_CONFLUENT_RUN = 256
"""After this many confluent steps in a row, the state is stored. They may form a cycle."""
_MAX_UNCHECKED_TASKS = 4
"""Trying this many tasks in vain is cheaper than finding out which cells a step has really changed."""

# Where the parts of a decision are in its word, above the child for a clear bit. ``decide`` has the same numbers.
_IF_SET_SHIFT = 20
_PLACE_SHIFT = 40

DECIDE = """
define internal fastcc i1 @decide(ptr %state, ptr %table, i64 %root) nounwind {
entry:
  br label %node
node:
  %number = phi i64 [ %root, %entry ], [ %child, %node ]
  %at = getelementptr i64, ptr %table, i64 %number
  %decision = load i64, ptr %at
  %place = lshr i64 %decision, 40
  %index = lshr i64 %place, 6
  %address = getelementptr i64, ptr %state, i64 %index
  %word = load i64, ptr %address
  %shift = and i64 %place, 63
  %shifted = lshr i64 %word, %shift
  %bit = trunc i64 %shifted to i1
  %half = select i1 %bit, i64 20, i64 0
  %children = lshr i64 %decision, %half
  %child = and i64 %children, 1048575
  %is_leaf = icmp ult i64 %child, 2
  br i1 %is_leaf, label %leaf, label %node
leaf:
  %holds = trunc i64 %child to i1
  ret i1 %holds
}
"""

_AFFECTED = """
define internal fastcc i64 @affected(ptr %old, ptr %new) nounwind {{
entry:
  %olds = load <{words} x i64>, ptr %old, align 8
  %news = load <{words} x i64>, ptr %new, align 8
  %differ = icmp ne <{words} x i64> %olds, %news
  %all_words = bitcast <{words} x i1> %differ to i{words}
  br label %test
test:
  %words = phi i{words} [ %all_words, %entry ], [ %other_words, %field ]
  %found = phi i64 [ 0, %entry ], [ %more, %field ]
  %is_done = icmp eq i{words} %words, 0
  br i1 %is_done, label %end, label %word
word:
  %lowered = sub i{words} %words, 1
  %other_words = and i{words} %words, %lowered
  %wide = zext i{words} %words to i{wide}
  %lowest = call i{wide} @llvm.cttz.i{wide}(i{wide} %wide, i1 true)
  %index = trunc i{wide} %lowest to i64
  %old_at = getelementptr i64, ptr %old, i64 %index
  %new_at = getelementptr i64, ptr %new, i64 %index
  %old_word = load i64, ptr %old_at
  %new_word = load i64, ptr %new_at
  %all_bits = xor i64 %old_word, %new_word
  br label %field
field:
  %bits = phi i64 [ %all_bits, %word ], [ %other_bits, %field ]
  %so_far = phi i64 [ %found, %word ], [ %more, %field ]
  %bit = call i64 @llvm.cttz.i64(i64 %bits, i1 true)
  %readers_at = getelementptr [64 x [2 x i64]], ptr {fields}, i64 %index, i64 %bit, i64 0
  %others_at = getelementptr i64, ptr %readers_at, i64 1
  %readers = load i64, ptr %readers_at
  %others = load i64, ptr %others_at
  %more = or i64 %so_far, %readers
  %other_bits = and i64 %bits, %others
  %is_last = icmp eq i64 %other_bits, 0
  br i1 %is_last, label %test, label %field
end:
  ret i64 %found
}}
"""

FORWARDED_STEP = """
define i64 @{name}(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds) {{
entry:
  %taken = alloca [{run} x i32]
  %count = call i64 @{step}(ptr %state, ptr %out, ptr %labels, i64 0, ptr %kinds)
  %wants_states = icmp eq i64 %skip, 0
  br i1 %wants_states, label %test, label %end
test:
  %k = phi i64 [ 0, %entry ], [ %next, %body ]
  %has_more = icmp slt i64 %k, %count
  br i1 %has_more, label %body, label %end
body:
  %successor = getelementptr [{words} x i64], ptr %out, i64 %k
  %steps = call i64 @forward(ptr %state, ptr %successor, ptr %taken, ptr %kinds)
  %next = add i64 %k, 1
  br label %test
end:
  ret i64 %count
}}
"""

_FORWARD_START = """%second = alloca [{words} x i64]
  %pending = alloca i64
  %changed = call fastcc i64 @affected(ptr %parent, ptr %first)
  %at_first = or i64 %changed, {initially}
  store i64 %at_first, ptr %pending
  br label %turn
turn:
  %state = phi ptr [ %first, %entry ], [ %spare, %taken ]
  %spare = phi ptr [ %second, %entry ], [ %state, %taken ]
  %count = phi i64 [ 0, %entry ], [ %new_count, %taken ]
  %label = getelementptr i32, ptr %labels, i64 %count
  %is_short = icmp ult i64 %count, {run}
  br i1 %is_short, label %next, label %end
next:
  %tasks = load i64, ptr %pending
  %bit = call i64 @llvm.cttz.i64(i64 %tasks, i1 false)
  %lowered = sub i64 %tasks, 1
  %others = and i64 %tasks, %lowered
  store i64 %others, ptr %pending"""

_FORWARD_END = """
taken:
  %new_count = add i64 %count, 1
  br label %turn
end:
  %is_in_place = icmp eq ptr %state, %first
  br i1 %is_in_place, label %exit, label %copy
copy:
  call void @llvm.memcpy.p0.p0.i64(ptr align 8 %first, ptr align 8 %state, i64 {bytes}, i1 false)
  br label %exit
exit:
  ret i64 %count"""


def add_reduced_step(
    module: ModuleBuilder, system: TransitionSystem, layout: StateLayout, chunks: Mapping[int, str]
) -> None:
    """Emit two functions like ``step``. If ``skip`` is not 0, only their labels are right.

    ``forwarded_step`` forwards all successors; ``reduced_step`` those of a stubborn set, if there is one.

    ``int64 forward(const uint64* parent, uint64* state, uint32* labels, const uint32* kinds)`` resets cells and takes
    confluent steps in place, writes their labels and returns their number. It takes no step with a model error.

    chunks: for each confluent instance, the function that takes it alone.
    """
    _ForwardEmitter(module, system, layout, chunks).write()
    _add_stubborn_process(module, system, layout)
    _add_stubborn_step(module, system)
    for name, step in (("forwarded_step", "step"), ("reduced_step", "stubborn_step")):
        module.define(FORWARDED_STEP.format(name=name, step=step, run=MAX_CONFLUENT_RUN, words=layout.words))


def _add_stubborn_process(module: ModuleBuilder, system: TransitionSystem, layout: StateLayout) -> None:
    """Emit ``stubborn_process(state, unused)``, which is the process of a stubborn set plus 1, or 0 for all."""
    assert system.reduction is not None
    stubborn = system.reduction.stubborn
    size = layout.words
    links = sorted({cell for condition in stubborn.values() for cell, bit, *_ in condition if bit == HAS_HEAD})

    function = FunctionBuilder(module, "i64 @stubborn_process(ptr %state, i64 %unused)")
    extended = function.emit(f"alloca [{size + len(links)} x i64]")  # a word for each link says if it has a head
    copy = f"ptr align 8 {extended}, ptr align 8 %state, i64 {8 * size}, i1 false"
    function.emit_void(f"call void @llvm.memcpy.p0.p0.i64({copy})")

    for word, link in enumerate(links, size):
        flag = function.emit(f"zext i1 {_has_head(function, layout, link)} to i64")
        function.emit_void(f"store i64 {flag}, ptr {function.emit(f'getelementptr i64, ptr {extended}, i64 {word}')}")

    for process, condition in stubborn.items():
        function.branch(emit_condition(function, condition, layout, extended, links), f"yes{process}", f"no{process}")
        function.start_block(f"yes{process}")
        function.emit_void(f"ret i64 {process + 1}")
        function.start_block(f"no{process}")
    function.emit_void("ret i64 0")
    module.add(function)


def _add_stubborn_step(module: ModuleBuilder, system: TransitionSystem) -> None:
    """Emit ``stubborn_step``, which takes the steps of the process that ``stubborn_process`` chooses."""
    assert system.reduction is not None
    stubborn = system.reduction.stubborn
    parameters = "ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds"
    function = FunctionBuilder(module, f"internal i64 @stubborn_step({parameters})")
    chosen = function.emit("call i64 @stubborn_process(ptr %state, i64 0)")
    cases = " ".join(f"i64 {process + 1}, label %step_of_{process}" for process in stubborn)
    function.emit_void(f"switch i64 {chosen}, label %step [ {cases} ]")

    for name in ("step", *(f"step_of_{process}" for process in stubborn)):
        function.start_block(name)
        function.emit_void(f"ret i64 {function.emit(f'call i64 @{name}({parameters})')}")
    module.add(function)


class _ForwardEmitter:
    """Emits ``forward``, which always takes the first pending task: resets come before steps.

    A step writes its successor to the spare state, which then becomes the current one.
    """

    def __init__(
        self, module: ModuleBuilder, system: TransitionSystem, layout: StateLayout, chunks: Mapping[int, str]
    ) -> None:
        assert system.reduction is not None
        self._system = system
        self._layout = layout
        self._chunks = chunks
        self._reduction = system.reduction
        self._function = FunctionBuilder(module, "i64 @forward(ptr %parent, ptr %first, ptr %labels, ptr %kinds)")

        reads = [{*values, *(decision.cell for decision in condition)} for condition, values in self._reduction.resets]
        for index in chunks:
            step = system.instances[index]
            condition = self._reduction.confluent[index]
            reads.append({*cells_in([step.guard, step.error]), *(decision.cell for decision in condition)})

        # The pending tasks must fit in one word. If there are too many, neighbors share a bit and are tried in turn.
        self._tasks_per_bit = len(reads) // WORD + 1
        self._readers = defaultdict[int, int](int)
        """For each cell, the mask of the tasks that depend on it."""
        for task, cells in enumerate(reads):
            for cell in cells:
                self._readers[cell] |= self._mask([task])

    def _mask(self, tasks: Iterable[int]) -> int:
        return sum({1 << task // self._tasks_per_bit for task in tasks})

    def _readers_of(self, cells: Iterable[int]) -> int:
        return reduce(or_, (self._readers[cell] for cell in cells), 0)

    def write(self) -> None:
        function = self._function
        words = self._layout.words
        resets = self._reduction.resets
        steps = dict(enumerate(self._chunks, len(resets)))
        self._define_helpers()

        initially = self._mask(task for task, index in steps.items() if index in self._reduction.initially_confluent)
        function.emit_void(_FORWARD_START.format(words=words, run=MAX_CONFLUENT_RUN, initially=const_i64(initially)))
        tasks = range(len(resets) + len(steps))
        cases = " ".join(f"i64 {bit}, label %task{task}" for bit, task in enumerate(tasks[:: self._tasks_per_bit]))
        function.emit_void(f"switch i64 %bit, label %end [ {cases} ]")

        for task in tasks:
            function.start_block(f"task{task}")
            shares_bit = task + 1 in tasks and (task + 1) % self._tasks_per_bit
            following = f"task{task + 1}" if shares_bit else "next"
            if task in steps:
                self._emit_step(steps[task], following, self._mask([task]) if shares_bit else 0)
            else:
                self._emit_reset(*resets[task], following)

        function.emit_void(_FORWARD_END.format(bytes=8 * words))
        function.module.add(function)

    def _define_helpers(self) -> None:
        module = self._function.module
        words = self._layout.words
        fields = [0] * (2 * WORD * words)  # for each bit of a state: its readers, and the bits of the other fields
        for cell, place in self._layout.places.items():
            for field in place.fields:
                start = 2 * (WORD * field.word + field.shift)
                fields[start : start + 2 * field.width] = [self._readers[cell], ~field.shifted_mask] * field.width

        wide = WORD + words  # wider than both, so that it can be extended to and truncated from
        module.declare("void @llvm.memcpy.p0.p0.i64(ptr, ptr, i64, i1)")
        for bits in (WORD, wide):
            module.declare(f"i{bits} @llvm.cttz.i{bits}(i{bits}, i1)")
        module.define(DECIDE)
        module.define(_AFFECTED.format(fields=module.table(tuple(fields)), words=words, wide=wide))

    def _add_pending(self, mask: str) -> None:
        function = self._function
        pending = function.emit(f"or i64 {function.emit('load i64, ptr %pending')}, {mask}")
        function.emit_void(f"store i64 {pending}, ptr %pending")

    def _emit_reset(self, condition: Condition, values: Mapping[int, int], following: str) -> None:
        function = self._function
        translator = NativeTranslator(self._function, self._layout)
        terms = Terms()
        new_words = changed_words(translator, {cell: terms.int(int(value)) for cell, value in values.items()})

        # The cheap test comes first: cells that have their values already need no walk through the diagram.
        changes = "false"
        for word, value in new_words.items():
            differs = function.emit(f"icmp ne i64 {value}, {translator.load_word(word)}")
            changes = function.emit(f"or i1 {changes}, {differs}")
        self._function.continue_if(changes, following)
        self._function.continue_if(emit_condition(function, condition, self._layout), following)

        for word, value in new_words.items():
            function.emit_void(f"store i64 {value}, ptr {function.emit(f'getelementptr i64, ptr %state, i64 {word}')}")
        self._add_pending(const_i64(self._readers_of(values)))
        function.jump(following)

    def _emit_step(self, index: int, following: str, untried: int) -> None:
        function = self._function
        system = self._system
        link = system.block_of(system.instances[index].label).queue
        if link is not None and isinstance(system.cells[link].leaf, FifoLeaf):
            self._function.continue_if(_has_head(function, self._layout, link), following)
        self._function.continue_if(emit_condition(function, self._reduction.confluent[index], self._layout), following)

        arguments = "ptr %state, ptr %spare, ptr %label, i64 0, ptr %kinds, i64 0, i64 0"
        counts = function.emit(f"call fastcc {{ i64, i64 }} {self._chunks[index]}({arguments})")
        steps = function.emit(f"extractvalue {{ i64, i64 }} {counts}, 0")
        self._function.continue_if(function.emit(f"icmp eq i64 {steps}, 1"), following)

        readers = self._readers_of(system.instances[index].updates)
        self._add_pending(const_i64(untried))
        if readers.bit_count() <= _MAX_UNCHECKED_TASKS:
            self._add_pending(const_i64(readers))
        else:
            self._add_pending(function.emit("call fastcc i64 @affected(ptr %state, ptr %spare)"))
        function.jump("taken")


def _has_head(function: FunctionBuilder, layout: StateLayout, link: int) -> str:
    terms = Terms()
    leaf = layout.system.cells[link].leaf
    assert isinstance(leaf, FifoLeaf)
    length = terms.length(terms.fifo_cell(link, leaf.bits, leaf.capacity))
    return NativeTranslator(function, layout).scalar(terms.lt(terms.int(0), length))


def emit_condition(
    function: FunctionBuilder,
    condition: Condition,
    layout: StateLayout,
    state: str = "%state",
    links: Sequence[int] = (),
) -> str:
    """Emit the test of a condition. A decision is a word: the place of its bit in the state, and two children.

    links: those for which a word follows the state, to say whether they have a head.
    """
    if not condition:
        return "true"

    words = [0, 0]  # the children 0 and 1 are the leaves, false and true
    for cell, bit, if_set, if_clear in condition:
        if bit == HAS_HEAD:
            index = WORD * (layout.words + links.index(cell))
        else:
            place = layout.places[cell]
            is_long_queue = place.shape is not None and not place.shape.is_short
            field = place.fields[1 if is_long_queue else 0]  # a long queue begins with its length
            index = WORD * field.word + field.shift + bit
        words.append(index << _PLACE_SHIFT | if_set << _IF_SET_SHIFT | if_clear)

    table = function.module.table(tuple(words))
    return function.emit(f"call fastcc i1 @decide(ptr {state}, ptr {table}, i64 {len(words) - 1})")
