"""Emits code that tests and removes the messages of a link in ``%state``, in place. So it caches no value of a cell.

A condition reads the head of its link. To test all messages, the link is rotated once.
"""

from collections.abc import Mapping

from conclave.language.data.types import FifoLeaf
from conclave.semantics.native.assembly import FunctionBuilder
from conclave.semantics.native.changes import changed_words
from conclave.semantics.native.confluent import emit_condition
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.transitions.expr import Expr, Sort, Terms
from conclave.semantics.transitions.system import Condition, IgnoredMessages


class LinkEditor:
    def __init__(self, function: FunctionBuilder, layout: StateLayout, link: IgnoredMessages) -> None:
        self._function = function
        self._layout = layout
        self._link = link
        self._terms = Terms()
        self._queue = self._cell(link.cell)

    def begin_rotation(self, loop: str, done: str) -> str:
        """Start the block ``loop``, which goes to ``done`` after the last message. Return the place of the head."""
        function = self._function
        length = self._value(self._terms.length(self._queue))
        seen = function.variable("0")
        function.jump(loop)
        function.start_block(loop)
        place = function.update(seen, "add", "1")
        function.continue_if(function.emit(f"icmp ult i64 {place}, {length}"), done)
        return place

    def rotate(self) -> None:
        terms = self._terms
        self._store({self._link.cell: terms.push(terms.pop(self._queue), terms.item(self._queue, terms.int(0)))})

    def pop(self) -> None:
        self._store({self._link.cell: self._terms.pop(self._queue)})

    def has_head(self) -> str:
        return self._value(self._terms.lt(self._terms.int(0), self._terms.length(self._queue)))

    def head_satisfies(self, condition: Condition | None) -> str:
        return "false" if condition is None else emit_condition(self._function, condition, self._layout)

    def is_flowing(self) -> str:
        return self._function.emit(f"icmp eq i64 {self.number(self._link.stall)}, 0")

    def number(self, cell: int) -> str:
        return self._value(self._cell(cell))

    def count_down(self, cell: int) -> None:
        self._store({cell: self._terms.sub(self._cell(cell), self._terms.int(1))})

    def _cell(self, number: int) -> Expr:
        system = self._layout.system
        leaf = system.cells[number].leaf
        if isinstance(leaf, FifoLeaf):
            return self._terms.fifo_cell(number, leaf.bits, leaf.capacity)
        if number in system.constants:
            return self._terms.int(system.constants[number])
        return self._terms.cell(number, leaf.low, leaf.high, Sort.INT)

    def _value(self, expr: Expr) -> str:
        return NativeTranslator(self._function, self._layout).scalar(expr)

    def _store(self, updates: Mapping[int, Expr]) -> None:
        function = self._function
        for word, value in changed_words(NativeTranslator(function, self._layout), updates).items():
            function.emit_void(f"store i64 {value}, ptr {function.emit(f'getelementptr i64, ptr %state, i64 {word}')}")
