"""Builds a ``Recording`` from the calls that ``rewriting.py`` has put into the author's code.

Data flows over a stack of notes: each expression takes the notes of its parts, and leaves its own. Control is a second
stack, of the branches that have led to the current statement. A branch stays there until its statement ends, or longer
if that statement could have jumped over what follows.
"""

import ast
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from inspect import getattr_static
from operator import attrgetter, itemgetter
from types import MethodType, ModuleType
from typing import Any, NamedTuple

from conclave.hints.recording.cells import (
    cell_name,
    cell_of,
    cell_value,
    changed_cells,
    inner_cell,
    is_self,
    part_of,
    show_cell,
    show_value,
)
from conclave.hints.recording.control_flow import Skips, jumps_out_of
from conclave.hints.recording.events import (
    Branch,
    BranchKind,
    Cell,
    Effect,
    Recording,
    Restart,
    Send,
    Site,
    Value,
    ValueKind,
    Write,
)
from conclave.hints.recording.rewriting import QUANTIFIERS, assignments_in, callee_name, stored_names
from conclave.language.classes.model_state import sent_messages
from conclave.language.data.read_tracking import locations_read
from conclave.language.data.values import View, to_view
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.language.model import Model, Rule, State
from conclave.language.party import OneParty
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.frontend.source import MUTATING_METHODS
from conclave.semantics.traces.shown_variables import hidden_names

_CLOCKS = ("now", "monotonic")


class _Held(NamedTuple):
    """An object that an enclosing expression needs, such as a key or an argument, with the notes on it."""

    node: ast.AST
    content: Any
    notes: Sequence[Any]


_Note = Value | Branch | _Held


class _Local(NamedTuple):
    content: Any
    value: Value


@dataclass
class _Start:
    """The heights of the stacks, and the state, at the start of a statement or a call."""

    site: Site
    notes: int
    controls: int
    branches: int
    writes: int
    sent: int
    state: State
    entered: ast.AST | None = None
    """The function, the loop or the case whose body has been reached."""


@dataclass
class _Frame:
    callers: tuple[Site, ...] = ()
    locals: dict[str, _Local] = field(default_factory=dict)
    starts: dict[ast.AST, _Start] = field(default_factory=dict)
    calls: list[_Start] = field(default_factory=list)
    returned: tuple[Site, _Held] | None = None


class Observer:
    def __init__(self, model: Model) -> None:
        self._model = model
        self._hidden = hidden_names(model).union(model.networks)
        self.start({})

    def start(self, arguments: Mapping[str, Value]) -> None:
        """Begin the recording of a function that has these arguments."""
        self._arguments = arguments
        self._recording = Recording()
        self._notes: list[_Note] = []
        self._controls: list[Branch] = []
        self._frame = _Frame()

    def finish(self) -> Recording:
        recording = self._recording
        recording.values = _values(self._notes)
        for effect in recording.effects:
            effect.controls = (*recording.guards, *effect.controls)
        return recording

    # Functions and statements.

    @contextmanager
    def function(self, site: Site, parameters: dict[str, Any], is_nested: bool) -> Iterator[None]:
        outer = self._frame
        start = self._start(site)
        data = {name: content for name, content in parameters.items() if self._is_data(content)}
        frame = _Frame((*outer.callers, *(call.site for call in outer.calls[-1:])))
        if is_nested:
            frame.locals.update(outer.locals)
        passed = self._passed(site, list(data))
        for name, content in data.items():
            frame.locals[name] = _Local(content, self._parameter(name, content, passed.get(name)))
        arguments = ", ".join(frame.locals[name].value.shown or name for name in data)

        self._frame = frame
        try:
            yield
        finally:
            self._frame = outer

        place, result = frame.returned or (site, _Held(site.node, None, ()))
        branches = (*self._controls[start.controls :], *_branches(result.notes))
        del self._controls[start.controls :]
        name = f"{site.text}({arguments})"
        value = Value(ValueKind.CALL, name, self._show(result.content), None, None, place, _values([result]), branches)
        self._notes[start.notes :] = [value] if value.shown else [*value.sources, *branches]

    def _passed(self, function: Site, parameters: Sequence[str]) -> dict[str, _Held]:
        """Return the arguments of a function that begins, if the author's code has called it."""
        if not self._frame.calls:
            return {}
        call = self._frame.calls[-1]
        name = callee_name(call.site.node)
        method = getattr(type(self._model), name, None)  # it may be an alias
        if function.text not in (name, getattr(method, "__name__", name)):
            return {}
        call.entered = function.node
        held = _held_by_node(self._notes[call.notes :])
        named = {keyword.arg: held.pop(keyword.value) for keyword in call.site.node.keywords}
        positional = (argument for argument in held.values() if self._is_data(argument.content))
        return dict(zip(parameters, positional, strict=False)) | named

    def _parameter(self, name: str, content: Any, passed: _Held | None) -> Value:
        if passed is not None and passed.content is content:
            return self._local(name, content, self._frame.calls[-1].site, passed, ())
        is_rule = not self._frame.calls and not self._frame.starts
        if is_rule and name in self._arguments:
            return self._arguments[name]
        return Value(ValueKind.ARGUMENT, name, self._show(content))

    def returned(self, site: Site, mark: int, content: Any) -> Any:
        self._frame.returned = site, _Held(site.node, content, self._take(mark))
        return content

    def begin(self, site: Site) -> None:
        self._frame.starts[site.node] = self._start(site)

    def end(self, site: Site) -> None:
        node = site.node
        start = self._frame.starts[node]
        notes = self._take(start.notes)
        if isinstance(node, ast.For) and start.entered is None:
            self._controls.append(self._branch(BranchKind.LOOP, site, False, notes, (tuple(node.body), ())))

        if isinstance(node, ast.If | ast.Match | ast.For | ast.While):
            for branch in self._recording.branches[start.branches :]:
                self._note_skipped_assignments(branch)
        if not jumps_out_of(node):
            del self._controls[start.controls :]

    def _note_skipped_assignments(self, branch: Branch) -> None:
        """Make a local depend on a branch that has kept it from being assigned."""
        if branch.callers == self._frame.callers:
            for name in {name for code in branch.skipped for name in stored_names(code)}:
                self._extend_local(name, (), [branch])

    def iteration(self, site: Site, targets: dict[str, Any]) -> None:
        start = self._frame.starts[site.node]
        start.entered = site.node
        if all(jumps_out_of(statement) <= {ast.Continue} for statement in site.node.body):
            del self._controls[start.controls :]
        notes = self._notes[start.notes :]
        self._controls.append(self._branch(BranchKind.LOOP, site, True, notes, ((), ())))
        for name, content in targets.items():
            kind = ValueKind.LOCAL if _values(notes) else ValueKind.ARGUMENT
            value = Value(kind, name, self._show(content), None, None, site, _values(notes), _branches(notes))
            self._frame.locals[name] = _Local(content, value)

    def matched(self, site: Site, match: ast.AST, skips: Skips, captures: dict[str, Any]) -> bool:
        start = self._frame.starts[match]
        start.entered = site.node
        subject = self._notes[start.notes :]
        if not isinstance(site.node, ast.MatchAs):  # a specific pattern says more than those that have failed
            tried = self._controls[start.controls :]
            self._controls[start.controls :] = [branch for branch in tried if branch.kind is not BranchKind.CASE]
        self._controls.append(self._branch(BranchKind.CASE, site, True, subject, skips))
        for name, content in captures.items():
            self._bind(name, content, site, subject)
        return True

    def missed(self, site: Site, match: ast.AST, skips: Skips) -> bool:
        start = self._frame.starts[match]
        if start.entered is not site.node:
            self._controls.append(self._branch(BranchKind.CASE, site, False, self._notes[start.notes :], skips))
        return False

    def assigned(self, site: Site, names: dict[str, Any]) -> None:
        start = self._frame.starts[site.node]
        held = _held_by_node(self._take(start.notes))
        is_update = isinstance(site.node, ast.AugAssign)
        for target, expression in assignments_in(site.node):
            notes: list[_Note] = [held[node] for node in ast.walk(expression) if node in held]
            if isinstance(target, ast.Name):
                if is_update and target.id in self._frame.locals:
                    notes.append(self._frame.locals[target.id].value)
                self._bind(target.id, names[target.id], site, notes)
                continue

            container, key = _container_and_key(target, held)
            cell = part_of(self._model, container.content, key.content)
            if cell is not None and is_update:
                notes.append(self._read(cell, start.state))
            self._change(start, container, cell, [*notes, key])

    def _change(self, start: _Start, container: _Held, part: Cell | None, notes: Sequence[_Note]) -> None:
        """Note that a part of a container has been written, or without ``part`` the container as a whole."""
        cell = part or cell_of(container.content)
        if cell is not None:
            self._write(start, cell, notes)
            notes = [self._read(cell, self._model.dump())]
        if isinstance(container.node, ast.Name) and part is None:
            self._extend_local(container.node.id, _values(notes), self._own_controls())

    def _write(self, start: _Start, cell: Cell, notes: Sequence[_Note]) -> None:
        before = cell_value(self._model, cell, start.state)
        after = cell_value(self._model, cell, self._model.dump())
        self._recording.writes.append(Write(*self._effect(start.site, notes), cell, before, after))

    def _effect(
        self, site: Site, notes: Sequence[_Note]
    ) -> tuple[Site, tuple[Value, ...], tuple[Branch, ...], tuple[Site, ...]]:
        choices = (branch for branch in _branches(notes) if branch.kind is BranchKind.IF)
        return site, _values(notes), (*self._controls, *choices), self._frame.callers

    # Conditions.

    def test(self, site: Site, mark: int, content: Any, kind: BranchKind, skips: Skips) -> Any:
        self._notes.append(self._branch(kind, site, bool(content), self._take(mark), skips))
        return content

    def branch(self, site: Site, mark: int, content: Any, kind: BranchKind, skips: Skips) -> Any:
        self._controls.append(self._branch(kind, site, bool(content), self._take(mark), skips))
        return content

    def _branch(self, kind: BranchKind, site: Site, result: bool, notes: Sequence[_Note], skips: Skips) -> Branch:
        operands = [note for note in notes if isinstance(note, Branch) and note.kind is BranchKind.OPERAND]
        values = _values([value for operand in operands for value in operand.values] or notes)
        # The last operand has the result. If it has cut the evaluation short, no other one has.
        deciding = [operand for operand in operands if operand.result == operands[-1].result]
        innermost = tuple(part for operand in deciding for part in operand.operands or [operand])
        skipped = (*skips[result], *(code for operand in operands for code in operand.skipped))
        controls = tuple(self._controls)
        contents = {name: local.content for name, local in self._frame.locals.items()}
        branch = Branch(kind, site, result, values, innermost, controls, self._frame.callers, skipped, contents)
        if kind is not BranchKind.OPERAND:
            self._recording.branches.append(branch)
        return branch

    # Values.

    def mark(self) -> int:
        return len(self._notes)

    def hold(self, site: Site, mark: int, content: Any) -> Any:
        self._notes.append(_Held(site.node, content, self._take(mark)))
        return content

    def argument(self, site: Site, content: Any) -> Any:
        if shown := self._show(content):
            self._notes.append(Value(ValueKind.ARGUMENT, site.node.id, shown))
        return content

    def local(self, site: Site, content: Any) -> Any:
        local = self._frame.locals.get(site.node.id)
        if local is None or local.content is not content:
            return self.argument(site, content)
        # The branches that have also led here say nothing about this value in particular.
        choices = tuple(branch for branch in local.value.branches if branch not in self._controls)
        value = replace(local.value, branches=choices)
        may_have_changed = value.kind is ValueKind.LOCAL and isinstance(content, View | list | set | dict)
        if may_have_changed and value.shown != self._show(content):
            value = replace(value, shown=self._show(content))
        self._notes += [value] if value.shown else value.sources
        return content

    def named(self, site: Site, mark: int, content: Any) -> Any:
        name = site.node.target.id
        self._bind(name, content, site, self._take(mark))
        self._notes.append(self._frame.locals[name].value)
        return content

    def part(self, site: Site, mark: int, content: Any) -> Any:
        """Note the value of an attribute or a subscript."""
        notes = self._take(mark)
        container, key = _container_and_key(site.node, _held_by_node(notes))
        whole = _only_value(container)
        shown = self._show(content)
        cell = part_of(self._model, container.content, key.content)
        if cell is None and whole is not None and whole.cell and whole.name == cell_name(self._model, whole.cell):
            cell = inner_cell(self._model, whole.cell, key.content)  # a frozen record is no view
        if cell is not None and self._is_current(container.content):
            outer_keys = whole.sources if whole is not None and whole.kind is ValueKind.CELL else ()
            notes = [self._read(cell, self._model.dump(), [*outer_keys, key])]
        elif is_self(self._model, container.content) and key.content in self._model.parameters:
            notes = [Value(ValueKind.PARAMETER, key.content, shown or str(content))]
        elif isinstance(site.node, ast.Attribute) and isinstance(notes[-1], Value):  # a property
            notes = [replace(notes[-1], name=_without_self(site))]
        elif whole is not None and shown and not isinstance(key.content, slice):
            is_field = isinstance(site.node, ast.Attribute)
            name = whole.name + (f".{key.content}" if is_field else f"[{self._show(key.content)}]")
            within = (*whole.within, attrgetter(key.content) if is_field else itemgetter(key.content))
            notes = [replace(whole, name=name, shown=shown, sources=_values([*whole.sources, key]), within=within)]
        elif is_self(self._model, container.content) and shown:
            notes = [self._class_constant(key.content, content)]
        self._notes += _unwrapped(notes)
        return content

    def _class_constant(self, name: str, content: Any) -> Value:
        if isinstance(getattr_static(self._model, name, None), OneParty):
            return Value(ValueKind.ARGUMENT, name, name)
        return Value(ValueKind.PARAMETER, name, self._show(content))

    def _is_current(self, container: Any) -> bool:
        """Return whether a view has the value of its cell. A local name keeps the value that it was bound to."""
        cell = cell_of(container)
        if cell is None or not any(write.cell.overlaps(cell) for write in self._recording.writes):
            return True
        return self._show(container) == show_cell(self._model, cell, self._model.dump())

    def _read(self, cell: Cell, state: State, keys: Iterable[_Note] = ()) -> Value:
        write = next((write for write in reversed(self._recording.writes) if write.cell.overlaps(cell)), None)
        shown = show_cell(self._model, cell, state)
        return Value(ValueKind.CELL, cell_name(self._model, cell), shown, cell, write, sources=_values(keys))

    # Calls.

    def calling(self, site: Site) -> _Start:
        self._frame.calls.append(self._start(site))
        return self._frame.calls[-1]

    def called(self, site: Site, name: str, call: _Start, content: Any) -> Any:
        self._frame.calls.pop()
        notes = self._take(call.notes)
        if call.entered is not None:
            self._notes += [note for note in notes if not isinstance(note, _Held)]
            return content

        held = _held_by_node(notes)
        receiver = held.pop(site.node.func.value) if isinstance(site.node.func, ast.Attribute) else None
        arguments = list(held.values())
        self._note_effects(name, call, receiver, arguments)

        kind = ValueKind.CALL
        text = _without_self(site)
        if name in QUANTIFIERS and content is (name == "any"):
            notes = _last_element(notes)
        is_summary = isinstance(content, int) and name not in ("isinstance", "bool", "int")
        if receiver is not None and is_self(self._model, receiver.content):
            kind = ValueKind.CLOCK if name in _CLOCKS else kind
            text = f"{name}({', '.join(map(self._shown, arguments))})"
            cells = [] if name in _CLOCKS else self._cells_behind(receiver.content, call, arguments)
            notes += [self._read(cell, call.state) for cell in cells]
            is_summary |= bool(cells and self._show(content))
        self._note_hidden_writes(call, notes)
        if is_summary:
            notes = [Value(kind, text, self._show(content), sources=_values(notes), branches=_branches(notes))]
        self._notes += _unwrapped(notes)
        return content

    def _note_hidden_writes(self, call: _Start, notes: Sequence[_Note]) -> None:
        """Ascribe to a call what unrecorded code has changed during it."""
        state = self._model.dump()
        known = [write.cell for write in self._recording.writes[call.writes :]]
        for name, old, new in zip(self._model.variables, call.state, state, strict=True):
            if old is not new and name not in self._hidden:
                for cell in changed_cells(self._model, Cell(name), call.state, state):
                    if not any(map(cell.overlaps, known)):
                        self._write(call, cell, notes)

    def _cells_behind(self, receiver: Model, call: _Start, arguments: Sequence[_Held]) -> list[Cell]:
        """Return what one of Conclave's methods has read, such as ``is_alive``, by a call on a copy of the state."""
        model = self._model
        node = call.site.node
        method = getattr(receiver, callee_name(node))
        is_conclaves = isinstance(method, MethodType) and is_conclave_file(method.__code__.co_filename)
        if not is_conclaves or [held.node for held in arguments] != node.args:
            return []

        observed = dict(vars(self))
        sent = len(sent_messages(model))
        self.start({})  # the method may call the author's code
        locations = locations_read(model, call.state, lambda: method(*(held.content for held in arguments)))
        vars(self).update(observed)
        del sent_messages(model)[sent:]
        return [Cell(name, tuple(path)) for name, *path in locations if name not in self._hidden]

    def _note_effects(self, name: str, call: _Start, receiver: _Held | None, arguments: Sequence[_Held]) -> None:
        for message in sent_messages(self._model)[call.sent :]:
            if not any(send.message is message for send in self._recording.sends):
                self._recording.sends.append(Send(*self._effect(call.site, arguments), message))

        if receiver is not None and name in MUTATING_METHODS:
            self._change(call, receiver, None, arguments)
        elif name == "drop" and self._model.dump() != call.state:
            self._recording.drops.append(Effect(*self._effect(call.site, arguments)))
        elif name == "restart_timer" and arguments:
            method, *keys = (argument.content for argument in arguments)
            for timer in timing_of(self._model).timers.values():
                is_of_method = _is_timeout_of(timer.timeout.rule, method)
                if is_of_method and keys == [to_view(key.type, key.value) for key in timer.arguments]:
                    self._recording.restarts.append(Restart(*self._effect(call.site, arguments), timer))

    # Locals.

    def _bind(self, name: str, content: Any, site: Site, notes: Sequence[_Note]) -> None:
        value = self._local(name, content, site, _Held(site.node, content, notes), self._own_controls())
        self._frame.locals[name] = _Local(content, value)

    def _local(self, name: str, content: Any, site: Site, origin: _Held, controls: Sequence[Branch]) -> Value:
        passed_on = _only_value(origin)
        if passed_on is not None and not controls and passed_on.kind in (ValueKind.ARGUMENT, ValueKind.MESSAGE):
            return replace(passed_on, name=name)
        branches = (*controls, *_branches([origin]))
        return Value(ValueKind.LOCAL, name, self._shown(origin), None, None, site, _values([origin]), branches)

    def _extend_local(self, name: str, sources: Sequence[Value], branches: Sequence[Branch]) -> None:
        if name in self._frame.locals:
            content, value = self._frame.locals[name]
            value = replace(value, sources=(*value.sources, *sources), branches=_branches([*value.branches, *branches]))
            self._frame.locals[name] = _Local(content, value)

    def _own_controls(self) -> list[Branch]:
        return [branch for branch in self._controls if branch.callers == self._frame.callers]

    def _start(self, site: Site) -> _Start:
        heights = len(self._notes), len(self._controls), len(self._recording.branches), len(self._recording.writes)
        return _Start(site, *heights, len(sent_messages(self._model)), self._model.dump())

    def _take(self, mark: int) -> list[_Note]:
        notes = self._notes[mark:]
        del self._notes[mark:]
        return notes

    def _is_data(self, content: Any) -> bool:
        return not is_self(self._model, content) and not isinstance(content, super | type | ModuleType)

    def _shown(self, held: _Held) -> str:
        """Format an object as its note does, which may know its type."""
        value = _only_value(held)
        return self._show(held.content) if value is None else value.shown

    def _show(self, content: Any) -> str:
        return "" if is_self(self._model, content) else show_value(self._model, content)


def _is_timeout_of(rule: Rule, method: Any) -> bool:
    """In an upgrade, a call restarts the timeout of that name in whichever version the node runs."""
    function = getattr(method, "__func__", None)
    if rule.release and rule.handler is not None and function is not None:
        return bool(rule.handler.__name__ == function.__name__)
    return rule.function is function


def _unwrapped(notes: Iterable[_Note]) -> Iterator[Value | Branch]:
    for note in notes:
        yield from _unwrapped(note.notes) if isinstance(note, _Held) else [note]


def _values(notes: Iterable[_Note]) -> tuple[Value, ...]:
    """Return the values among some notes, and those that have decided their conditions, each once."""
    values: dict[object, Value] = {}
    for note in _unwrapped(notes):
        for value in note.deciding_values if isinstance(note, Branch) else [note]:
            is_derived = value.kind in (ValueKind.LOCAL, ValueKind.CALL)
            origin = (value.sources, value.branches) if is_derived else value.write
            values.setdefault((value.name, value.shown, origin), value)
    return tuple(values.values())


def _branches(notes: Iterable[_Note]) -> tuple[Branch, ...]:
    return tuple(dict.fromkeys(note for note in _unwrapped(notes) if isinstance(note, Branch)))


def _held_by_node(notes: Iterable[_Note]) -> dict[ast.AST, _Held]:
    return {note.node: note for note in notes if isinstance(note, _Held)}


def _only_value(held: _Held) -> Value | None:
    """Return the note that stands for the whole of a name, an attribute or an element."""
    match held.node, held.notes:
        case ast.Name() | ast.Attribute() | ast.Subscript(), [Value() as value] if _is_named_by(value, held.node):
            return value
    return None


def _is_named_by(value: Value, node: ast.AST) -> bool:
    if isinstance(node, ast.Subscript):
        return value.name.endswith("]") and not isinstance(node.slice, ast.Slice)
    return value.name.rpartition(".")[2] == getattr(node, "attr", getattr(node, "id", ""))


def _container_and_key(node: Any, held: Mapping[ast.AST, _Held]) -> tuple[_Held, _Held]:
    if isinstance(node, ast.Attribute):
        return held[node.value], _Held(node, node.attr, ())
    return held[node.value], held.get(node.slice, _Held(node.slice, slice(None), ()))


def _last_element(notes: list[_Note]) -> list[_Note]:
    """Drop the conditions on the elements that a quantifier has passed before the one that decides it."""
    last = {note.site: note for note in notes if isinstance(note, Branch)}
    return [note for note in notes if not isinstance(note, Branch) or last[note.site] is note]


def _without_self(site: Site) -> str:
    return site.text.replace("self.", "")
