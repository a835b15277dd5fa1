"""The function ``lower``, which brings a state with endless numbers to its lowest form in its place.

Links hold few messages as a rule, so loops go through them: code for each of their places would be many times longer.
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


def add_lower(module: Module, lowering: Lowering, layout: Layout) -> None:
    """Write it; it returns ``raises``."""
    function = Function(module, "internal fastcc i64 @lower(ptr %state) noinline nounwind")
    translator = NativeTranslator(function, layout)
    branch(translator, lowering.is_lowest, "stays", "falls")
    function.start("stays")
    function.do("ret i64 0")
    function.start("falls")
    lowest: Sequence[str] = [translator.one(one) for one in lowering.least]
    for links in lowering.links:
        for queue in links.queues:
            lowest = _fold(translator, links, queue, lowest, partial(_lesser, translator, links), ends_at_zero=True)
    for by, value in zip(lowering.by, lowest, strict=True):
        translator.at_hand.put(by, (value,))
    raises = translator.one(lowering.raises)
    updates = {number: value for number, value in lowering.updates.items() if number in layout.places}
    function.branch(function.value(f"icmp eq i64 {raises}, 0"), "forgets", "rises")
    function.start("forgets")
    mark = translator.at_hand.mark()
    _finish(translator, updates, raises)
    translator.at_hand.take_back(mark)
    function.start("rises")
    for links in lowering.links:
        for queue in links.queues:
            code = _code(translator, queue)
            lowered = _fold(translator, links, queue, code.empty(), partial(_pushed, translator, links, code))
            stand_in = updates[queue.data[0]] = Terms().fifo_cell(*queue.data)
            translator.at_hand.put(stand_in, tuple(lowered))
    _finish(translator, updates, raises)
    module.add(function)


def _lesser(translator: NativeTranslator, links: LinkLowering, so_far: Sequence[str]) -> Sequence[str]:
    function, found = translator.function, []
    for least, known in zip(map(translator.one, links.least), so_far, strict=True):
        is_less = function.value(f"icmp slt i64 {least}, {known}")
        found.append(function.value(f"select i1 {is_less}, i64 {least}, i64 {known}"))
    return found


def _pushed(translator: NativeTranslator, links: LinkLowering, code: QueueCode, so_far: Sequence[str]) -> Sequence[str]:
    return code.push(tuple(so_far), translator.one(links.lowered))


def _code(translator: NativeTranslator, queue: Expr) -> QueueCode:
    return QueueCode(translator.function, translator.at_hand, QueueShape.of(*Terms.shape(queue)))


def _fold(
    translator: NativeTranslator,
    links: LinkLowering,
    queue: Expr,
    first: Sequence[str],
    more: Callable[[Sequence[str]], Sequence[str]],
    ends_at_zero: bool = False,
) -> Sequence[str]:
    """What becomes of some words in a loop over a queue; while ``more`` writes a turn, its message is at hand.

    ends_at_zero: nothing changes once all words are 0.
    """
    function, at_hand, code = translator.function, translator.at_hand, _code(translator, queue)
    start = (*first, *translator.of(queue))
    before, head, turn, end = function.block, *(function.new_block(stem) for stem in ("head", "turn", "end"))
    function.jump(head)
    function.start(head)
    now = [function.value(f"phi i64 [ {one}, %{before} ], [ %{turn}.{k}, %{turn} ]") for k, one in enumerate(start)]
    so_far, rest = now[: len(first)], tuple(now[len(first) :])
    goes_on = code.is_as_long(rest, 1)
    if ends_at_zero:
        bits = reduce(lambda one, other: function.value(f"or i64 {one}, {other}"), so_far)
        goes_on = function.value(f"and i1 {goes_on}, {function.value(f'icmp ne i64 {bits}, 0')}")
    function.branch(goes_on, turn, end)
    function.start(turn)
    mark = at_hand.mark()
    at_hand.put(links.message, (code.item(rest, 0),))
    for k, value in enumerate((*more(so_far), *code.pop(rest, filled=True))):
        function.do(f"%{turn}.{k} = add i64 {value}, 0")
    at_hand.take_back(mark)
    function.jump(head)
    function.start(end)
    return so_far


def _finish(translator: NativeTranslator, updates: Mapping[int, Expr], raises: str) -> None:
    function = translator.function
    for number, value in changed_words(translator, updates).items():
        function.do(f"store i64 {value}, ptr {function.value(f'getelementptr i64, ptr %state, i64 {number}')}, align 8")
    function.do(f"ret i64 {raises}")
