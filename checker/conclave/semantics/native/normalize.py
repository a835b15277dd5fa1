"""Emits ``@normalize``, which normalizes a state in place by shifting its unbounded counters down.

Links usually hold few messages, so the code loops over them; unrolling to their capacity would be many times longer.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial, reduce

from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder
from conclave.semantics.native.changes import changed_words
from conclave.semantics.native.expressions import NativeTranslator
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.queue_code import QueueEmitter
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import LinkNormalizer, Normalizer


def add_normalize(module: ModuleBuilder, normalization: Normalizer, layout: StateLayout) -> None:
    """Add the function to the module. It returns ``normalization.raises``."""
    function = FunctionBuilder(module, "internal fastcc i64 @normalize(ptr %state) noinline nounwind")
    translator = NativeTranslator(function, layout)
    mark = translator.cache.mark()
    function.branch(translator.scalar(normalization.is_normal), "stays", "falls")
    translator.cache.rollback(mark)  # to keep these values for the rare case would cost more than it saves
    function.start_block("stays")
    function.emit_void("ret i64 0")
    function.start_block("falls")

    minimums: Sequence[str] = [translator.scalar(minimum) for minimum in normalization.minima]
    for links in normalization.links:
        for queue in links.queues:
            update = partial(_update_minimums, translator, links)
            minimums = _fold_queue(translator, links, queue, minimums, update, ends_at_zero=True)

    # From here on, the placeholders for the shifts stand for the minimums just computed.
    for shift, value in zip(normalization.shifts, minimums, strict=True):
        translator.cache.put(shift, (value,))
    raises = translator.scalar(normalization.advances)
    updates = {number: value for number, value in normalization.updates.items() if number in layout.places}

    # If no minimum rose, the messages on the links need no rewriting.
    function.branch(function.emit(f"icmp eq i64 {raises}, 0"), "forgets", "rises")
    function.start_block("forgets")
    mark = translator.cache.mark()
    _store_and_return(translator, updates, raises)
    translator.cache.rollback(mark)

    function.start_block("rises")
    for links in normalization.links:
        for queue in links.queues:
            emitter = translator.queue_emitter(queue)
            push = partial(_push_normalized, translator, links, emitter)
            normalized = _fold_queue(translator, links, queue, emitter.empty(), push)
            placeholder = updates[queue.data[0]] = Terms().fifo_cell(*queue.data)
            translator.cache.put(placeholder, tuple(normalized))
    _store_and_return(translator, updates, raises)
    module.add(function)


def _update_minimums(translator: NativeTranslator, links: LinkNormalizer, minimums: Sequence[str]) -> Sequence[str]:
    function = translator.function
    updated = []
    for candidate, minimum in zip(map(translator.scalar, links.minima), minimums, strict=True):
        is_less = function.emit(f"icmp slt i64 {candidate}, {minimum}")
        updated.append(function.emit(f"select i1 {is_less}, i64 {candidate}, i64 {minimum}"))
    return updated


def _push_normalized(
    translator: NativeTranslator, links: LinkNormalizer, ops: QueueEmitter, queue: Sequence[str]
) -> Sequence[str]:
    return ops.push(tuple(queue), translator.scalar(links.shifted))


def _fold_queue(
    translator: NativeTranslator,
    links: LinkNormalizer,
    queue: Expr,
    initial: Sequence[str],
    emit_body: Callable[[Sequence[str]], Sequence[str]],
    ends_at_zero: bool = False,
) -> Sequence[str]:
    """Emit a loop that folds ``emit_body`` over a queue, with ``links.message`` bound to the current element.

    ends_at_zero: exit early once all accumulators are 0.
    """
    function = translator.function
    cache = translator.cache
    emitter = translator.queue_emitter(queue)
    inputs = (*initial, *translator.translate(queue))
    preheader = function.block
    header, body, end = (function.new_block(stem) for stem in ("head", "turn", "end"))

    function.jump(header)
    function.start_block(header)
    phis = [function.emit(f"phi i64 [ {v}, %{preheader} ], [ %{body}.{k}, %{body} ]") for k, v in enumerate(inputs)]
    accumulators = phis[: len(initial)]
    rest = tuple(phis[len(initial) :])
    continues = emitter.has_at_least(rest, 1)
    if ends_at_zero:
        bits = reduce(lambda a, b: function.emit(f"or i64 {a}, {b}"), accumulators)
        continues = function.emit(f"and i1 {continues}, {function.emit(f'icmp ne i64 {bits}, 0')}")
    function.branch(continues, body, end)

    function.start_block(body)
    mark = cache.mark()
    cache.put(links.message, (emitter.item(rest, 0),))
    for k, value in enumerate((*emit_body(accumulators), *emitter.pop(rest, is_nonempty=True))):
        # An identity operation, to define the value that the phi already names.
        function.emit_void(f"%{body}.{k} = add i64 {value}, 0")
    cache.rollback(mark)

    function.jump(header)
    function.start_block(end)
    return accumulators


def _store_and_return(translator: NativeTranslator, updates: Mapping[int, Expr], raises: str) -> None:
    function = translator.function
    for number, value in changed_words(translator, updates).items():
        pointer = function.emit(f"getelementptr i64, ptr %state, i64 {number}")
        function.emit_void(f"store i64 {value}, ptr {pointer}, align 8")
    function.emit_void(f"ret i64 {raises}")
