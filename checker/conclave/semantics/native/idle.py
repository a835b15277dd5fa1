"""Emits ``step_past_idle``, a step function that passes the model to ``engines/search/memory/kernels_idle.py``."""

from collections.abc import Sequence

from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.clock import SLOW_LINKS_LEFT
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.native.assembly import FunctionBuilder, ModuleBuilder
from conclave.semantics.native.kernels import structs
from conclave.semantics.native.kernels.load_kernels import load_kernels
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.link_editor import LinkEditor
from conclave.semantics.transitions.system import IgnoredMessages, LabelBlock, TransitionSystem


def add_step_past_idle(module: ModuleBuilder, layout: StateLayout) -> None:
    system = layout.system
    links = system.ignored
    blocks = [system.block_of(label) for label in range(system.labels)]
    rules = [system.rules[block.rule] for block in blocks]
    head = "internal i64 @step_past_idle(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds)"
    function = FunctionBuilder(module, head)

    def on_stack(words: int) -> str:
        return f"ptr {function.emit(f'alloca [{words} x i64]')}"

    (budget,) = system.places[SLOW_LINKS_LEFT][1]
    fields = {
        "state": "ptr %state",
        "out": "ptr %out",
        "labels": "ptr %labels",
        "kinds": "ptr %kinds",
        "step": "ptr @step",
        "words": f"i64 {layout.words}",
        "fanout": f"i64 {system.fanout}",
        "links": f"i64 {len(links)}",
        "surveys": _table_of(module, "@surveys", [_add_survey(module, layout, link) for link in links]),
        "pops": _table_of(module, "@pops", [_add_pop(module, layout, link) for link in links]),
        "roles": f"ptr {module.table(tuple(_role(system, block) for block in blocks))}",
        "is_driving": f"ptr {module.table(tuple(int(r.is_fair and r.kind is not RuleKind.FAULT) for r in rules))}",
        "may_stall": f"i64 {LinkEditor(function, layout, links[0]).number(budget)}",
        "start": on_stack(layout.words),
        "steps": on_stack(layout.words * (len(system.instances) + 1)),
        "step_labels": on_stack(len(system.instances)),
        "lengths": on_stack(len(links)),
        "idle": on_stack(len(links)),
    }
    work = on_stack(structs.Expansion.bytes // 8)
    for name, value in fields.items():
        address = function.emit(f"getelementptr i64, {work}, i64 {getattr(structs.Expansion, name).offset}")
        function.emit_void(f"store {value}, ptr {address}")

    kernel = function.emit(f"load ptr, ptr inttoptr (i64 {load_kernels().slot('step_past_idle')} to ptr)")
    function.emit_void(f"ret i64 {function.emit(f'call i64 {kernel}({work})')}")
    module.add(function)


def _role(system: TransitionSystem, block: LabelBlock) -> int:
    rule = system.rules[block.rule]
    clock = timing_of(system.model)
    links = [link.cell for link in system.ignored]
    if rule in HORIZONS:
        return structs.AT_HORIZON
    if block.queue in links:
        return links.index(block.queue)
    if rule.timing is Pace.TICK or clock.stalled_by(rule) is not None:
        return structs.WAITS_FOR_LINKS
    return structs.INDEPENDENT


def _table_of(module: ModuleBuilder, name: str, functions: Sequence[str]) -> str:
    entries = ", ".join(f"ptr {function}" for function in functions)
    module.define(f"{name} = private constant [{len(functions)} x ptr] [{entries}]\n")
    return f"ptr {name}"


def _add_survey(module: ModuleBuilder, layout: StateLayout, link: IgnoredMessages) -> str:
    name = f"@survey{link.cell}"
    function = FunctionBuilder(module, f"internal i64 {name}(ptr %state, i64 %unused)")
    editor = LinkEditor(function, layout, link)
    survey = function.variable("0")
    function.continue_if(editor.is_flowing(), "done")

    place = editor.begin_rotation("next", "done")
    has_effect = function.emit(f"select i1 {editor.head_satisfies(link.idle)}, i64 0, i64 1")
    function.update(survey, "or", function.emit(f"shl i64 {has_effect}, {place}"))
    function.update(survey, "add", str(1 << structs.LENGTH_SHIFT))
    editor.rotate()
    function.jump("next")

    function.start_block("done")
    function.emit_void(f"ret i64 {function.load(survey)}")
    module.add(function)
    return name


def _add_pop(module: ModuleBuilder, layout: StateLayout, link: IgnoredMessages) -> str:
    name = f"@pop{link.cell}"
    function = FunctionBuilder(module, f"internal i64 {name}(ptr %state, i64 %unused)")
    LinkEditor(function, layout, link).pop()
    if layout.system.normalizer is not None:
        function.emit("call fastcc i64 @normalize(ptr %state)")
    function.emit_void("ret i64 0")
    module.add(function)
    return name
