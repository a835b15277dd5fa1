"""Emits ``reduced_step`` for a search that drops obsolete messages (``engines/confluence/obsolete_messages.py``).

A condition reads the head of its link. So a link is rotated once: each message comes to the head, and is appended again
unless it is obsolete.
"""

from collections.abc import Mapping, Sequence

from conclave.language.data.types import FifoLeaf
from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder, const_i64
from conclave.semantics.native.changes import changed_words
from conclave.semantics.native.eager import DECIDE, emit_condition
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.transitions.expr import Expr, Sort, Terms
from conclave.semantics.transitions.system import ObsoleteMessages

_REDUCED = """
define i64 @reduced_{step}(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds) {{
entry:
  %count = call i64 @{step}(ptr %state, ptr %out, ptr %labels, i64 0, ptr %kinds)
  %wants_states = icmp eq i64 %skip, 0
  %drops = or i1 %wants_states, {reports_advances}
  br i1 %drops, label %test, label %end
test:
  %k = phi i64 [ 0, %entry ], [ %next, %body ]
  %has_more = icmp slt i64 %k, %count
  br i1 %has_more, label %body, label %end
body:
  %successor = getelementptr [{words} x i64], ptr %out, i64 %k
  %advances = call fastcc i32 @drop_obsolete(ptr %state, ptr %successor)
  %reported = select i1 {reports_advances}, i32 %advances, i32 0
  %place = getelementptr i32, ptr %labels, i64 %k
  %label = load i32, ptr %place
  %both = or i32 %label, %reported
  store i32 %both, ptr %place
  %next = add i64 %k, 1
  br label %test
end:
  ret i64 %count
}}
"""


def add_dropping_step(module: ModuleBuilder, links: Sequence[ObsoleteMessages], layout: StateLayout) -> None:
    """Emit ``reduced_step``, and with counters ``reduced_advances``. If ``skip`` is not 0, only labels are right."""
    has_counters = layout.system.normalizer is not None
    module.define(DECIDE)
    module.define(_REDUCED.format(step="step", words=layout.words, reports_advances="false"))
    if has_counters:
        module.define(_REDUCED.format(step="advances", words=layout.words, reports_advances="true"))

    function = FunctionBuilder(module, "internal fastcc i32 @drop_obsolete(ptr %parent, ptr %state) noinline nounwind")
    dropped = function.variable("0")
    for link in links:
        _LinkEmitter(function, layout, link).write(dropped)

    function.continue_if(function.emit(f"icmp ne i64 {function.load(dropped)}, 0"), "unchanged")
    advances = function.emit("call fastcc i64 @normalize(ptr %state)") if has_counters else "0"
    function.emit_void(f"ret i32 {function.emit(f'trunc i64 {advances} to i32')}")
    function.start_block("unchanged")
    function.emit_void("ret i32 0")
    module.add(function)


class _LinkEmitter:
    """Emits the loop for one link. It changes the state in place, so no value of a cell is cached."""

    def __init__(self, function: FunctionBuilder, layout: StateLayout, link: ObsoleteMessages) -> None:
        self._function = function
        self._layout = layout
        self._link = link
        self._terms = Terms()

    def write(self, dropped: str) -> None:
        function = self._function
        terms = self._terms
        link = self._link
        queue = self._cell(link.cell)
        test, keep, done = map(function.new_block, ("test", "keep", "done"))

        function.continue_if(self._value(terms.lt(terms.int(0), terms.length(queue))), done)
        function.continue_if(self._has_changed(), done)
        length = self._value(terms.length(queue))
        seen = function.variable("0")
        kept = function.variable("0")
        function.jump(test)

        function.start_block(test)
        place = function.update(seen, "add", "1")
        function.continue_if(function.emit(f"icmp ult i64 {place}, {length}"), done)
        if link.stall is not None:
            is_behind = function.emit(f"icmp ne i64 {place}, 0")
            is_flowing = self._value(terms.eq(self._cell(link.stall), terms.int(0)))
            function.continue_if(function.emit(f"or i1 {is_behind}, {is_flowing}"), keep)
        function.continue_if(emit_condition(function, link.condition, self._layout), keep)
        function.update(dropped, "add", "1")
        self._store({link.cell: terms.pop(queue)})

        # Each count is of messages at the head, and of no more than the one before it.
        for cell in link.ages:
            older = self._cell(cell)
            function.continue_if(function.emit(f"icmp ult i64 {function.load(kept)}, {self._value(older)}"), test)
            self._store({cell: terms.sub(older, terms.int(1))})
        function.jump(test)

        function.start_block(keep)
        function.update(kept, "add", "1")
        self._store({link.cell: terms.push(terms.pop(queue), terms.item(queue, terms.int(0)))})
        function.jump(test)
        function.start_block(done)

    def _has_changed(self) -> str:
        """Emit whether the step has changed what the loop reads. Most steps concern few links."""
        emit = self._function.emit
        link = self._link
        cells = {link.cell, *(decision.cell for decision in link.condition)}
        if link.stall is not None:
            cells.add(link.stall)

        difference = "0"
        for word, mask in enumerate(self._layout.masks(cells)):
            if mask:
                old, new = (emit(f"load i64, ptr {self._address(state, word)}") for state in ("%parent", "%state"))
                changed = emit(f"and i64 {emit(f'xor i64 {old}, {new}')}, {const_i64(mask)}")
                difference = emit(f"or i64 {difference}, {changed}")
        return emit(f"icmp ne i64 {difference}, 0")

    def _cell(self, number: int) -> Expr:
        leaf = self._layout.system.cells[number].leaf
        if isinstance(leaf, FifoLeaf):
            return self._terms.fifo_cell(number, leaf.bits, leaf.capacity)
        return self._terms.cell(number, leaf.low, leaf.high, Sort.INT)

    def _value(self, expr: Expr) -> str:
        return NativeTranslator(self._function, self._layout).scalar(expr)

    def _address(self, state: str, word: int) -> str:
        return self._function.emit(f"getelementptr i64, ptr {state}, i64 {word}")

    def _store(self, updates: Mapping[int, Expr]) -> None:
        for word, value in changed_words(NativeTranslator(self._function, self._layout), updates).items():
            self._function.emit_void(f"store i64 {value}, ptr {self._address('%state', word)}")
