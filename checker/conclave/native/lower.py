"""Emits ``@lower``, which normalizes a state in place by shifting its unbounded counters down.

Links usually hold few messages, so the code loops over them; unrolling to their capacity would be many times longer.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial, reduce

from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import LinkLowering, Lowering
from conclave.native.assembly import Function, Module
from conclave.native.changes import changed_words
from conclave.native.expressions import NativeTranslator
from conclave.native.layout import Layout
from conclave.native.queue_code import QueueCode
from conclave.native.queues import QueueShape
from conclave.native.short_circuit import branch


def add_lower(module: Module, normalization: Lowering, layout: Layout) -> None:
    """Add the function to the module. It returns ``normalization.raises``."""
    function = Function(module, "internal fastcc i64 @lower(ptr %state) noinline nounwind")
    translator = NativeTranslator(function, layout)
    branch(translator, normalization.is_lowest, "stays", "falls")
    function.start("stays")
    function.do("ret i64 0")
    function.start("falls")
    minimums: Sequence[str] = [translator.one(minimum) for minimum in normalization.least]
    for links in normalization.links:
        for queue in links.queues:
            minimums = _fold(translator, links, queue, minimums, partial(_lesser, translator, links), ends_at_zero=True)
    for shift, value in zip(normalization.by, minimums, strict=True):
        translator.at_hand.put(shift, (value,))
    raises = translator.one(normalization.raises)
    updates = {number: value for number, value in normalization.updates.items() if number in layout.places}
    # If no minimum rose, the messages on the links need no rewriting.
    function.branch(function.value(f"icmp eq i64 {raises}, 0"), "forgets", "rises")
    function.start("forgets")
    mark = translator.at_hand.mark()
    _finish(translator, updates, raises)
    translator.at_hand.take_back(mark)
    function.start("rises")
    for links in normalization.links:
        for queue in links.queues:
            emitter = _code(translator, queue)
            normalized = _fold(translator, links, queue, emitter.empty(), partial(_pushed, translator, links, emitter))
            placeholder = updates[queue.data[0]] = Terms().fifo_cell(*queue.data)
            translator.at_hand.put(placeholder, tuple(normalized))
    _finish(translator, updates, raises)
    module.add(function)


def _lesser(translator: NativeTranslator, links: LinkLowering, minimums: Sequence[str]) -> Sequence[str]:
    function, updated = translator.function, []
    for candidate, minimum in zip(map(translator.one, links.least), minimums, strict=True):
        is_less = function.value(f"icmp slt i64 {candidate}, {minimum}")
        updated.append(function.value(f"select i1 {is_less}, i64 {candidate}, i64 {minimum}"))
    return updated


def _pushed(translator: NativeTranslator, links: LinkLowering, ops: QueueCode, queue: Sequence[str]) -> Sequence[str]:
    return ops.push(tuple(queue), translator.one(links.lowered))


def _code(translator: NativeTranslator, queue: Expr) -> QueueCode:
    return QueueCode(translator.function, translator.at_hand, QueueShape.of(*Terms.shape(queue)))


def _fold(
    translator: NativeTranslator,
    links: LinkLowering,
    queue: Expr,
    initial: Sequence[str],
    emit_body: Callable[[Sequence[str]], Sequence[str]],
    ends_at_zero: bool = False,
) -> Sequence[str]:
    """Emit a loop that folds ``emit_body`` over a queue, with ``links.message`` bound to the current element.

    ends_at_zero: exit early once all accumulators are 0.
    """
    function, cache, emitter = translator.function, translator.at_hand, _code(translator, queue)
    inputs = (*initial, *translator.of(queue))
    preheader, header, body, end = function.block, *(function.new_block(stem) for stem in ("head", "turn", "end"))
    function.jump(header)
    function.start(header)
    phis = [function.value(f"phi i64 [ {v}, %{preheader} ], [ %{body}.{k}, %{body} ]") for k, v in enumerate(inputs)]
    accumulators, rest = phis[: len(initial)], tuple(phis[len(initial) :])
    continues = emitter.is_as_long(rest, 1)
    if ends_at_zero:
        bits = reduce(lambda a, b: function.value(f"or i64 {a}, {b}"), accumulators)
        continues = function.value(f"and i1 {continues}, {function.value(f'icmp ne i64 {bits}, 0')}")
    function.branch(continues, body, end)
    function.start(body)
    mark = cache.mark()
    cache.put(links.message, (emitter.item(rest, 0),))
    for k, value in enumerate((*emit_body(accumulators), *emitter.pop(rest, filled=True))):
        # An identity operation, to define the value that the phi already names.
        function.do(f"%{body}.{k} = add i64 {value}, 0")
    cache.take_back(mark)
    function.jump(header)
    function.start(end)
    return accumulators


def _finish(translator: NativeTranslator, updates: Mapping[int, Expr], raises: str) -> None:
    function = translator.function
    for number, value in changed_words(translator, updates).items():
        function.do(f"store i64 {value}, ptr {function.value(f'getelementptr i64, ptr %state, i64 {number}')}, align 8")
    function.do(f"ret i64 {raises}")
