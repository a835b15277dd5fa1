"""Lists the author's lines that a step has executed, each with the assignments and helpers behind its values."""

import ast
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from conclave.explaining.why.slicing.addressing import Addressing
from conclave.explaining.why.slicing.wording import (
    Wording,
    is_from_helper,
    is_trivial,
    reads_only_arguments,
    reads_state,
)
from conclave.hints.recording.cells import cell_name, cell_type
from conclave.hints.recording.events import (
    Branch,
    BranchKind,
    Effect,
    Send,
    Site,
    Value,
    Write,
    inputs_of,
)
from conclave.semantics.results.deciding_lines import DecidingLine, Reading

_HANDOVER = re.compile(r"(return )?(super\(\)\.\w+|self\.__\w+__)\([\w, ]*\)")


class Listing:
    """``at`` is an index into the states of the run, and ``number`` is that of a step."""

    def __init__(self, wording: Wording) -> None:
        self.wording = wording
        self._model = wording.model
        self._addressing = Addressing(wording.model)
        self._listed: set[Value | Branch] = set()
        """What the list in progress has explained. In a loop, each value depends on all earlier turns."""

    def of_effect(self, effect: Effect, number: int) -> tuple[DecidingLine, ...]:
        """Return the way to an effect, with the earlier writes of its step that it has read."""
        self._listed.clear()
        effects = [effect]
        for one in effects:  # grows during the loop
            tested = (value for branch in one.controls for value in branch.deciding_values)
            read = dict.fromkeys(value.write for value in inputs_of([*one.sources, *tested]))
            effects += (write for write in read if write is not None and write not in effects)

        lines: list[DecidingLine] = []
        for one in reversed(effects):
            for branch in one.controls:
                lines += self._condition(branch, number - 1, number)
            lines += self._effect(one, number)
        return _without_repeats(lines)

    def of_step(self, number: int) -> tuple[DecidingLine, ...]:
        """Return the conditions and effects of a step in the order of the source, and say what each has skipped."""
        self._listed.clear()
        recording = self.wording.history.recording(number)
        events: list[Branch | Effect] = [*recording.branches, *recording.effects]
        lines: list[DecidingLine] = []
        for event in sorted(events, key=lambda event: [site.line for site in (*event.callers, event.site)]):
            if isinstance(event, Branch):
                lines += self._condition(event, number - 1, number, _skipped(event))
            else:
                alike = (other for other in recording.effects if other.site == event.site)
                outcomes = dict.fromkeys(filter(None, map(self._outcome, alike)))
                lines += self._effect(event, number, ", ".join(outcomes))
        return _without_repeats(lines)

    def of_guard(self, guard: Branch, at: int) -> tuple[DecidingLine, ...]:
        """Return the way to a guard in a step that the run does not take."""
        self._listed.clear()
        branches = (*guard.controls, guard)
        return _without_repeats(line for branch in branches for line in self._condition(branch, at, None))

    def of_values(self, values: Sequence[Value], at: int) -> tuple[DecidingLine, ...]:
        """Return the lines that compute some values in a state, each with what all its executions have read."""
        self._listed.clear()
        lines = [*self.wording.assignments(values, at, None), *self._helpers(values, at, None)]
        read: dict[object, dict[Reading, None]] = {}
        for line in lines:
            read.setdefault(_execution(line), {}).update(dict.fromkeys(line.readings))
        return tuple(replace(line, readings=tuple(read[_execution(line)])) for line in _without_repeats(lines))

    def _condition(self, branch: Branch, at: int, number: int | None, note: str = "") -> Iterator[DecidingLine]:
        yield from _calls(branch.callers, number)
        yield from self.wording.assignments(branch.deciding_values, at, number)
        yield replace(self._test(branch, at, number), note=note)
        yield from self._helpers(branch.deciding_values, at, number)

    def _test(self, branch: Branch, at: int, number: int | None) -> DecidingLine:
        return replace(self.wording.condition(branch, at, number), is_detail=self._is_detail(branch))

    def _is_detail(self, branch: Branch) -> bool:
        """Details are a bound that is kept, a fixed loop with its ``j != i``, and a test for another message."""
        if branch.kind is BranchKind.BOUND:
            return branch.result
        if branch.kind is BranchKind.LOOP and branch.result and not branch.values:
            return True
        if branch.kind is BranchKind.IF and branch.loops and reads_only_arguments(branch):
            return is_trivial(branch)
        return not branch.result and not reads_state(branch) and self._addressing.is_dispatch(branch.site.node)

    def _effect(self, effect: Effect, number: int, note: str = "") -> Iterator[DecidingLine]:
        yield from _calls(effect.callers, number)
        yield from self.wording.assignments(effect.sources, number - 1, number)
        yield replace(self.wording.effect(effect, number), note=note)
        yield from self._helpers(effect.sources, number - 1, number)

    def _helpers(self, values: Sequence[Value], at: int, number: int | None) -> Iterator[DecidingLine]:
        """Yield the conditions that have chosen some values, and the lines of the helpers that have returned them."""
        for value in filter(self._is_new, inputs_of(values)):
            tests = [branch for branch in value.branches if branch.kind is not BranchKind.OPERAND]
            for test in filter(self._is_new, tests):
                yield from self.wording.assignments(test.deciding_values, at, number)
                yield self._test(test, at, number)
            if is_from_helper(value):
                yield from self.wording.assignments(value.sources, at, number)
                assert value.site is not None
                yield replace(self.wording.returned(value, at, number), is_detail=_hands_over(value.site))

    def _is_new(self, part: Value | Branch) -> bool:
        is_new = part not in self._listed
        self._listed.add(part)
        return is_new

    def _outcome(self, effect: Effect) -> str:
        if isinstance(effect, Send):
            events = self.wording.events
            return f"sends {events.describe_content(effect.message)} to {events.name(effect.message.target)}"
        if not isinstance(effect, Write):
            return ""
        value = "none" if effect.after is None else cell_type(self._model, effect.cell).show(effect.after)
        verb = "stays" if effect.before == effect.after else "becomes"
        return f"{cell_name(self._model, effect.cell)} {verb} {value}"


def _calls(callers: Iterable[Site], number: int | None) -> Iterator[DecidingLine]:
    return (DecidingLine(call.position, call.text, step=number, is_detail=_hands_over(call)) for call in callers)


def _hands_over(site: Site) -> bool:
    """Return whether a line only passes its arguments to another version of its method."""
    return _HANDOVER.fullmatch(site.text) is not None


def _skipped(branch: Branch) -> str:
    """Return text such as "skips lines 4-6". The branches of a loop may skip a line only in some iterations."""
    statements = [code for code in branch.skipped if isinstance(code, ast.stmt)]
    if not statements or branch.loops:
        return ""
    first = min(statement.lineno for statement in statements)
    last = max(statement.end_lineno or statement.lineno for statement in statements)
    return f"skips line {first}" if first == last else f"skips lines {first}-{last}"


def _without_repeats(lines: Iterable[DecidingLine]) -> tuple[DecidingLine, ...]:
    """Keep the first execution of each line with each result, but no part of another line that adds nothing."""
    kept: dict[object, DecidingLine] = {}
    for line in lines:
        kept.setdefault(_execution(line), line)
    return tuple(line for line in kept.values() if not any(_is_part(line, other) for other in kept.values()))


def _execution(line: DecidingLine) -> object:
    return line.position.file, line.position.line, line.source, line.result


def _is_part(line: DecidingLine, other: DecidingLine) -> bool:
    # The condition in a statement of several lines may begin below it.
    is_its_condition = line.source == other.source and other.result is not None
    is_beside = line.position.line == other.position.line or is_its_condition
    if line.position.file != other.position.file or not is_beside or line is other:
        return False
    if line.result is not None:  # as in a comprehension
        return not line.readings and line.source != other.source and line.source in other.source
    return line.source in other.source and (other.result is not None or not line.note)
