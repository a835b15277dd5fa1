"""Words recorded conditions and effects as lines with their values and last writers.

A line has all the values that decide it. Those that say little, such as a fault variable that nothing has changed, are
marked as details.
"""

import ast
import re
import sys
from collections.abc import Iterable, Iterator

from conclave.explaining.node_versions import release_of
from conclave.explaining.why.blame import FaultEvents
from conclave.explaining.why.slicing.history import History, TimerStart, Writer
from conclave.hints.recording.cells import cell_name, show_cell, show_part
from conclave.hints.recording.events import (
    Branch,
    BranchKind,
    Cell,
    Effect,
    Site,
    Value,
    ValueKind,
    count_followed,
    inputs_of,
)
from conclave.language.classes.bound_rules import Expiry
from conclave.language.diagnostics.source_positions import is_checker_file, is_environment_file
from conclave.language.model import Model
from conclave.language.rules import Pace
from conclave.language.steps import Message
from conclave.semantics.results.deciding_lines import DecidingLine, Reading
from conclave.semantics.traces.trace_text import short_place

_TRUTH_VALUES = ("True", "False")


class _BriefEvents(FaultEvents):
    def describe_content(self, message: Message) -> str:
        """Return the content alone, and ``ask (term=1)`` for a record that starts with its kind."""
        text = super().describe_content(message).removeprefix("the message ")
        if text.isdigit():
            return f"message {text}"
        return re.sub(r"^\((?:kind|type)=([A-Za-z]\w*), ", r"\1 (", text)


class Wording:
    """Describes the parts of one run. ``at`` is an index into its states, and ``number`` is that of a step."""

    def __init__(self, history: History) -> None:
        self.history = history
        self.trace = history.trace
        self.model = history.model
        self.events = _BriefEvents(history.trace)
        self._own_names = own_names(self.model)
        self._assigned: dict[tuple[Value, int], tuple[Reading, ...]] = {}

    def condition(self, branch: Branch, at: int, step: int | None = None) -> DecidingLine:
        """Describe a condition with the values that decide it. A trivial one is a detail."""
        site = branch.site
        readings = self.readings(branch.deciding_values, at, site)
        values = branch.deciding_values
        if reads_only_arguments(branch):  # as in ``sender < i``
            readings = tuple(dict.fromkeys(Reading(value.name, value.shown) for value in values))
        result = None if branch.kind is BranchKind.LOOP else branch.result
        return DecidingLine(
            site.position,
            site.text,
            result,
            readings,
            step,
            is_detail=is_trivial(branch),
            false_part=false_part(branch),
        )

    def assignments(self, values: Iterable[Value], at: int, step: int | None) -> Iterator[DecidingLine]:
        """Yield the lines of one function that have assigned the local variables behind some values."""
        own = list(dict.fromkeys(values))
        for value in own:  # grows during the loop
            count_followed()
            if not is_from_helper(value):
                own += (source for source in value.sources if source not in own)
        for value in reversed(own):
            site = value.site
            if value.kind is ValueKind.LOCAL and site and isinstance(site.node, ast.Assign | ast.AugAssign):
                if (value, at) not in self._assigned:
                    self._assigned[value, at] = self.readings(value.sources, at, site)
                yield DecidingLine(site.position, site.text, None, self._assigned[value, at], step)

    def effect(self, effect: Effect, number: int) -> DecidingLine:
        """Describe a write, a send or a restart with the values that it is computed from."""
        site = effect.site
        return DecidingLine(site.position, site.text, None, self.readings(effect.sources, number - 1, site), number)

    def readings(self, values: Iterable[Value], at: int, reader: Site | None = None) -> tuple[Reading, ...]:
        """Describe the values, and the state that they come from through locals and helpers."""
        direct = list(values)
        readings = []
        inputs = list(inputs_of(direct))
        cells = {value.cell for value in inputs if value.cell is not None}
        for value in inputs:
            if value.cell is not None and any(_is_part(value.cell, whole) for whole in cells):
                continue
            if value.cell is not None and (since := self._unchanged_since(value, value.cell, at)) is not None:
                readings.append(self._with_writer(value.name, value.shown, value.cell, since, reader))
            elif value.write is not None:
                site = value.write.site
                readings.append(Reading(value.name, value.shown, f"from {_place(site, reader)}", None, site.position))
            elif value.cell is not None:
                readings.append(self._with_writer(value.name, value.shown, value.cell, at, reader))
            elif _is_informative(value, is_direct=value in direct) and value.name not in self.model.declared_parties:
                readings.append(Reading(value.name, value.shown, is_detail=_is_evident(value)))
        return tuple(dict.fromkeys(readings))

    def _unchanged_since(self, value: Value, cell: Cell, at: int) -> int | None:
        """For a part of a cell, return the state since which it has had its value, whatever befell the other parts.

        Return None for a whole cell, and for a part that the step itself has changed.
        """

        def has_value(place: int) -> bool:
            count_followed()
            return show_part(self.model, cell, value.within, self.trace.states[place]) == value.shown

        if not value.within or not has_value(at):
            return None
        since = self.history.last_change(cell, at).number
        while since and has_value(since - 1):
            since = self.history.last_change(cell, since - 1).number
        return since

    def cell(self, cell: Cell, at: int) -> Reading:
        shown = show_cell(self.model, cell, self.trace.states[at])
        return self._with_writer(cell_name(self.model, cell), shown, cell, at, None)

    def writer(self, cell: Cell, at: int) -> Writer:
        """Return the step that has given a cell its value. For a running ``Timer``, that is the step that set it."""
        if self.counts_down(cell, at):
            return self.history.last_assignment(cell, at)
        return self.history.last_change(cell, at)

    def counts_down(self, cell: Cell, at: int) -> bool:
        """Return whether the passing of time has made the last change to a cell."""
        number, write = self.history.last_change(cell, at)
        return number > 0 and write is None and self.trace[number - 1].rule.timing is Pace.TICK

    def _with_writer(self, name: str, shown: str, cell: Cell, at: int, reader: Site | None) -> Reading:
        number, write = self.writer(cell, at)
        origin = "from the start"
        if number:
            line = f", {_place(write.site, reader)}" if write else ""
            origin = f"since step {number} ({self.trace[number - 1].rule.method}{line})"
        if self.counts_down(cell, at):
            start = show_cell(self.model, cell, self.trace.states[number])
            origin = f"down from {start} {origin if number else 'at the start'}"
        is_unnamed = reader is not None and f".{cell.variable}" not in reader.text
        is_detail = not number and is_unnamed and cell.variable not in self._own_names
        return Reading(name, shown, origin, number or None, write.site.position if write else None, is_detail)

    def returned(self, value: Value, at: int, step: int | None) -> DecidingLine:
        """Describe the return of a helper."""
        site = value.site
        assert site is not None
        note = f"in {value.name}"
        return DecidingLine(site.position, site.text, None, self.readings(value.sources, at, site), step, note)

    def only_arms(self, branch: Branch, number: int) -> bool:
        """Return whether a guard reads only initial values that its step replaces, as in ``when(not started)``."""
        written = {write.cell for write in self.history.recording(number).writes}
        read = [value for value in inputs_of(branch.deciding_values) if value.kind is not ValueKind.ARGUMENT]
        return branch.kind is BranchKind.GUARD and all(
            value.cell and value.cell in written and not self.history.last_change(value.cell, number - 1).number
            for value in read
        )

    def trigger(self, number: int) -> str:
        """Say what starts a step, as in "on ok from store, sent in step 18"."""
        step = self.trace[number - 1]
        party = self.events.crashed_or_restarted(step)
        if party is not None and step.received is None and step.rule.expiry is None:
            release = release_of(self.model, step.state or step.before, party)
            if release != release_of(self.model, step.before, party):
                return f"when {self.events.name(party)} gets the {release} version"
            verb = "crashes" if self.events.is_down(step.state, party) else "restarts"
            return f"when {self.events.name(party)} {'starts' if step.rule.is_start else verb}"
        if step.received is not None and not step.is_fault_of_environment:
            sender = self.history.sender(number)
            sent = f", sent in step {sender.number}" if sender and sender.number else ""
            return f"on {self.events.describe_receipt(step.received)}{sent}"
        if step.rule.expiry is not None:
            early = " early" if step.rule.expiry is Expiry.EARLY else ""
            return f"when {step.rule.method} expires{early}{self._since_start(number)}"
        return "as time passes" if step.rule.timing is Pace.TICK else f"through {step.step}"

    def timer_start(self, number: int) -> TimerStart | None:
        """Return the start of the timer that expires in a step, if any."""
        timer = self.history.timer_of(self.trace[number - 1].step)
        return None if timer is None else self.history.timer_start(timer, number - 1)

    def _since_start(self, number: int) -> str:
        start = self.timer_start(number)
        if start is None:
            return ""
        return f" (timer ran {start.waited} from {start.origin})"


def false_part(branch: Branch) -> str:
    """Return the operand that makes a conjunction false, if that is a result or an assertion; otherwise ""."""
    match branch:
        case Branch(BranchKind.RESULT | BranchKind.ASSERTION, Site(node=ast.BoolOp(ast.And(), parts)), False):
            for operand in branch.operands[-1:]:
                part = next(part for part in parts if operand.site.node in ast.walk(part))
                return operand.site.text if part is operand.site.node else ast.unparse(part)
    return ""


def reads_state(branch: Branch) -> bool:
    return any(value.kind in (ValueKind.CELL, ValueKind.CLOCK) for value in inputs_of(branch.deciding_values))


def reads_only_arguments(branch: Branch) -> bool:
    return all(value.kind is ValueKind.ARGUMENT for value in branch.deciding_values)


def is_from_helper(value: Value) -> bool:
    return value.kind is ValueKind.CALL and value.site is not None and isinstance(value.site.node, ast.Return)


def is_decided_by_parameters(branch: Branch) -> bool:
    kinds = {value.kind for value in inputs_of(branch.deciding_values)}
    return kinds - {ValueKind.LOCAL, ValueKind.CALL} == {ValueKind.PARAMETER}


def is_trivial(branch: Branch) -> bool:
    """Return whether a condition is a bound, or only dispatches, as on a message's kind or by ``j != i``."""
    if branch.kind is BranchKind.BOUND:
        return True
    if reads_state(branch) or branch.kind is BranchKind.ASSERTION:
        return False
    return branch.kind is BranchKind.LOOP or all(_is_dispatch(test.site.node) for test in branch.operands or [branch])


def _is_dispatch(test: ast.AST) -> bool:
    match test:
        case ast.UnaryOp(ast.Not(), operand):
            return _is_dispatch(operand)
        case ast.Compare(ops=[ast.Eq() | ast.NotEq() | ast.Is() | ast.IsNot() | ast.In() | ast.NotIn()]):
            return not any(isinstance(part, ast.Call) for part in ast.walk(test))
        case ast.pattern() | ast.Call(ast.Name("isinstance")):
            return True
    return False


def _is_informative(value: Value, is_direct: bool) -> bool:
    """Return whether a value says more than the step, the condition's result and the other values do."""
    if value.kind is ValueKind.ARGUMENT or not value.shown:
        return False
    if value.kind is ValueKind.MESSAGE:
        return not value.name.isidentifier() or value.shown.isdigit()
    if value.kind is ValueKind.LOCAL and any(source.cell and source.shown == value.shown for source in value.sources):
        return False
    if value.kind in (ValueKind.CALL, ValueKind.LOCAL):
        return is_direct and value.shown not in _TRUTH_VALUES
    return True


def _is_evident(value: Value) -> bool:
    """Return whether a heading has the value, as with the kind of a message, or it is the size of one that is shown."""
    if value.kind is ValueKind.MESSAGE:
        return not value.shown.isdigit()
    if value.kind is ValueKind.LOCAL:
        return not value.sources and value.shown.startswith("'")
    return value.name.startswith(("len(", "min(", "max(")) and all(source.cell for source in value.sources)


def own_names(model: Model) -> set[str]:
    """Return the names that the author has declared, and Conclave has not."""
    classes = type(model).__mro__
    built_in = {name for cls in classes if _is_built_in(cls) for name in vars(cls)}
    return {name for cls in classes for name in vars(cls)} - built_in


def file_of(cls: type) -> str:
    return getattr(sys.modules.get(cls.__module__), "__file__", None) or ""


def _is_built_in(cls: type) -> bool:
    return is_checker_file(file_of(cls)) or is_environment_file(file_of(cls))


def _is_part(cell: Cell, whole: Cell) -> bool:
    return len(cell.path) > len(whole.path) and cell.overlaps(whole)


def _place(site: Site, reader: Site | None) -> str:
    is_same_file = reader is not None and reader.file == site.file
    return f"line {site.line}" if is_same_file else short_place(site.position)
