"""Emits ``reduced_step`` for a search that drops obsolete messages (``engines/confluence/ignored_messages.py``)."""

from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder, const_i64
from conclave.semantics.native.confluent import DECIDE, FORWARDED_STEP
from conclave.semantics.native.idle import add_step_past_idle
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.link_editor import LinkEditor
from conclave.semantics.transitions.system import IgnoredMessages


def add_dropping_step(module: ModuleBuilder, layout: StateLayout) -> None:
    """As in ``confluent.py``, a function ``forward`` changes each successor in place."""
    system = layout.system
    step = "step"
    if system.puts_off_messages:
        add_step_past_idle(module, layout)
        step = "step_past_idle"
    module.define(DECIDE)
    module.define(FORWARDED_STEP.format(name="reduced_step", step=step, run=0, words=layout.words))

    function = FunctionBuilder(module, "internal i64 @forward(ptr %parent, ptr %state, ptr %labels, ptr %kinds)")
    dropped = function.variable("0")
    for link in system.ignored:
        if link.obsolete is not None:
            _emit_dropping(function, layout, link, dropped)

    function.continue_if(function.emit(f"icmp ne i64 {function.load(dropped)}, 0"), "end")
    if system.normalizer is not None:
        function.emit("call fastcc i64 @normalize(ptr %state)")
    function.jump("end")
    function.start_block("end")
    function.emit_void("ret i64 0")
    module.add(function)


def _emit_dropping(function: FunctionBuilder, layout: StateLayout, link: IgnoredMessages, dropped: str) -> None:
    editor = LinkEditor(function, layout, link)
    loop, keep, done = map(function.new_block, ("next", "keep", "done"))
    kept = function.variable("0")
    function.continue_if(editor.has_head(), done)
    function.continue_if(_has_changed(function, layout, link), done)

    place = editor.begin_rotation(loop, done)
    is_behind = function.emit(f"icmp ne i64 {place}, 0")
    function.continue_if(function.emit(f"or i1 {is_behind}, {editor.is_flowing()}"), keep)
    if layout.system.deadlines is not None:  # the marks of a zone cannot tell that a clock behind another is gone
        old, ripe = map(editor.number, link.ages)
        is_new = function.emit(f"icmp uge i64 {function.load(kept)}, {old}")
        is_first = function.emit(f"icmp ule i64 {function.load(kept)}, {ripe}")
        function.continue_if(function.emit(f"or i1 {is_new}, {is_first}"), keep)
    function.continue_if(editor.head_satisfies(link.obsolete), keep)
    function.update(dropped, "add", "1")
    editor.pop()
    # Each of these cells counts messages at the head, and no more than the one before it.
    for cell in link.ages:
        function.continue_if(function.emit(f"icmp ult i64 {function.load(kept)}, {editor.number(cell)}"), loop)
        editor.count_down(cell)
    function.jump(loop)

    function.start_block(keep)
    function.update(kept, "add", "1")
    editor.rotate()
    function.jump(loop)
    function.start_block(done)


def _has_changed(function: FunctionBuilder, layout: StateLayout, link: IgnoredMessages) -> str:
    """Emit whether a step has changed what the loop for a link reads. Most steps concern few links."""
    emit = function.emit
    cells = {link.cell, link.stall, *(decision.cell for decision in link.obsolete or ())}
    difference = "0"
    for word, mask in enumerate(layout.masks(cells & layout.places.keys())):
        if mask:
            addresses = (emit(f"getelementptr i64, ptr {state}, i64 {word}") for state in ("%parent", "%state"))
            old, new = (emit(f"load i64, ptr {address}") for address in addresses)
            changed = emit(f"and i64 {emit(f'xor i64 {old}, {new}')}, {const_i64(mask)}")
            difference = emit(f"or i64 {difference}, {changed}")
    return emit(f"icmp ne i64 {difference}, 0")
