"""Emits ``reduced_step``, the successor function that goes on with eager steps (``confluence/conditions.py``).

The conditions are decision diagrams in a constant table, which one small loop walks: as code, they would take LLVM
longer to compile than the search takes.
"""

from collections.abc import Mapping

from conclave.compiler.expr import Terms
from conclave.compiler.system import Condition, TransitionSystem
from conclave.language.types import FifoLeaf
from conclave.native.assembly import FunctionBuilder, ModuleBuilder
from conclave.native.changes import changed_words
from conclave.native.expressions import NativeTranslator
from conclave.native.layout import StateLayout

MAX_EAGER_RUN = 256
"""After this many eager steps in a row, the state is stored. They may form a cycle."""

_PROGRAM = """
define internal fastcc i1 @decide(ptr %state, ptr %table, i64 %root) nounwind {{
entry:
  br label %node
node:
  %number = phi i64 [ %root, %entry ], [ %child, %node ]
  %at = getelementptr i64, ptr %table, i64 %number
  %decision = load i64, ptr %at
  %place = lshr i64 %decision, 48
  %index = lshr i64 %place, 6
  %address = getelementptr i64, ptr %state, i64 %index
  %word = load i64, ptr %address
  %shift = and i64 %place, 63
  %shifted = lshr i64 %word, %shift
  %bit = trunc i64 %shifted to i1
  %half = select i1 %bit, i64 24, i64 0
  %children = lshr i64 %decision, %half
  %child = and i64 %children, 16777215
  %is_leaf = icmp ult i64 %child, 2
  br i1 %is_leaf, label %leaf, label %node
leaf:
  %holds = trunc i64 %child to i1
  ret i1 %holds
}}
define i64 @reduced_step(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds) {{
entry:
  %taken = alloca [{run} x i32]
  %count = call i64 @step(ptr %state, ptr %out, ptr %labels, i64 0, ptr %kinds)
  %wants_states = icmp eq i64 %skip, 0
  br i1 %wants_states, label %test, label %end
test:
  %k = phi i64 [ 0, %entry ], [ %next, %body ]
  %has_more = icmp slt i64 %k, %count
  br i1 %has_more, label %body, label %end
body:
  %successor = getelementptr [{words} x i64], ptr %out, i64 %k
  %steps = call i64 @settle(ptr %successor, ptr %taken, ptr %kinds)
  %next = add i64 %k, 1
  br label %test
end:
  ret i64 %count
}}
"""


def add_reduced_step(
    module: ModuleBuilder, system: TransitionSystem, layout: StateLayout, chunks: Mapping[int, str]
) -> None:
    """Emit ``reduced_step``, which is like ``step``, and ``settle``. If ``skip`` is not 0, only its labels are right.

    ``int64 settle(uint64* state, uint32* labels, const uint32* kinds)`` resets cells and takes eager steps in
    place, writes their labels and returns their number. It leaves a step with a model error to the search.

    chunks: for each eager instance, the function that takes it alone.
    """
    module.define(_PROGRAM.format(run=MAX_EAGER_RUN + len(chunks), words=layout.words))
    function, terms = FunctionBuilder(module, "i64 @settle(ptr %state, ptr %labels, ptr %kinds)"), Terms()
    successor, counter = function.emit(f"alloca [{layout.words} x i64]"), function.emit("alloca i64")
    function.emit_void(f"store i64 0, ptr {counter}")
    function.jump("pass")
    function.start_block("pass")
    count_before = function.emit(f"load i64, ptr {counter}")
    assert system.reduction is not None
    for condition, values in system.reduction.resets:
        reset, done = map(function.new_block, ("reset", "done"))
        function.branch(_holds(function, condition, layout), reset, done)
        function.start_block(reset)
        updates = {cell: terms.int(int(value)) for cell, value in values.items()}
        for word, value in changed_words(NativeTranslator(function, layout), updates).items():
            function.emit_void(f"store i64 {value}, ptr {function.emit(f'getelementptr i64, ptr %state, i64 {word}')}")
        function.jump(done)
        function.start_block(done)
    for index, chunk in chunks.items():
        link = system.block_of(system.instances[index].label).queue
        decide, attempt, take, done = map(function.new_block, ("decide", "attempt", "take", "done"))
        has_message = "true"
        if link is not None and isinstance(leaf := system.cells[link].leaf, FifoLeaf):
            length = terms.length(terms.fifo_cell(link, leaf.bits, leaf.capacity))
            has_message = NativeTranslator(function, layout).scalar(terms.lt(terms.int(0), length))
        function.branch(has_message, decide, done)
        function.start_block(decide)
        function.branch(_holds(function, system.reduction.eager[index], layout), attempt, done)
        function.start_block(attempt)
        count = function.emit(f"load i64, ptr {counter}")
        label = function.emit(f"getelementptr i32, ptr %labels, i64 {count}")
        arguments = f"ptr %state, ptr {successor}, ptr {label}, i64 0, ptr %kinds, i64 0, i64 0"
        counts = function.emit(f"call fastcc {{ i64, i64 }} {chunk}({arguments})")
        steps = function.emit(f"extractvalue {{ i64, i64 }} {counts}, 0")
        function.branch(function.emit(f"icmp eq i64 {steps}, 1"), take, done)
        function.start_block(take)
        module.declare("void @llvm.memcpy.p0.p0.i64(ptr, ptr, i64, i1)")
        copy = f"ptr align 8 %state, ptr align 8 {successor}, i64 {8 * layout.words}, i1 false"
        function.emit_void(f"call void @llvm.memcpy.p0.p0.i64({copy})")
        function.emit_void(f"store i64 {function.emit(f'add i64 {count}, 1')}, ptr {counter}")
        function.jump(done)
        function.start_block(done)
    count = function.emit(f"load i64, ptr {counter}")
    has_moved = function.emit(f"icmp ne i64 {count}, {count_before}")
    is_short = function.emit(f"icmp ult i64 {count}, {MAX_EAGER_RUN}")
    function.branch(function.emit(f"and i1 {has_moved}, {is_short}"), "pass", "end")
    function.start_block("end")
    function.emit_void(f"ret i64 {count}")
    module.add(function)


def _holds(function: FunctionBuilder, condition: Condition, layout: StateLayout) -> str:
    """Emit the test of a condition. A decision is a word: the place of its bit in the state, and two children."""
    if not condition:
        return "true"
    words = [0, 0]
    for cell, bit, if_set, if_clear in condition:
        place = layout.places[cell]
        field = place.fields[0 if place.shape is None or place.shape.is_short else 1]
        words.append((64 * field.word + field.shift + bit) << 48 | if_set << 24 | if_clear)
    table = function.module.table(tuple(words))
    return function.emit(f"call fastcc i1 @decide(ptr %state, ptr {table}, i64 {len(words) - 1})")
