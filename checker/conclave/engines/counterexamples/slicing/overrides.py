"""Brings forward the lines that a model adds to a shipped one, since its mistake is most likely among them."""

from collections.abc import Iterator, Sequence

from conclave.base.errors import Position
from conclave.base.work import portion
from conclave.engines.counterexamples.slicing.entries import Entry, Role, precedence
from conclave.engines.counterexamples.slicing.events import ValueKind, inputs_of
from conclave.engines.counterexamples.slicing.wording import Wording, file_of
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS
from conclave.semantics.results.deciding_lines import DecidingLine

_MAX_PINNED = 2
_SHARE = 0.1


def with_overrides(entries: Sequence[Entry], wording: Wording) -> list[Entry]:
    """Pin the nearest lines of the model's own file. If the slice has too few, add one from the rest of the run."""
    own, *bases = map(file_of, type(wording.model).__mro__)
    inherited = {file for file in bases if file != own and file.startswith(SHIPPED_DIRS)}
    if not any(line.position.file in inherited for entry in entries for line in entry.lines):
        return list(entries)

    pinned = _pin_nearest(entries, own, wording.settings)
    further = _latest_execution(own, pinned, wording) if len(pinned) < _MAX_PINNED else []
    return [*entries, *further]


def _pin_nearest(entries: Sequence[Entry], file: str, settings: set[Position]) -> list[DecidingLine]:
    """Pin and return lines of a file. A condition counts once for each result."""
    pinned: dict[object, DecidingLine] = {}
    for entry in sorted(entries, key=precedence):
        for line in sorted(entry.lines, key=lambda line: (line.is_detail, entry.roles.get(line, Role.ROUTINE))):
            outcome = line.position.line, line.result
            is_own = line.position.file == file and line.position not in settings
            if is_own and outcome not in pinned and len(pinned) < _MAX_PINNED:
                pinned[outcome] = line
                entry.roles[line] = Role.REQUIRED
    return list(pinned.values())


def _latest_execution(file: str, pinned: list[DecidingLine], wording: Wording) -> list[Entry]:
    """Return the latest execution of a pinned condition with the other result; if none is pinned, of any line."""
    is_spent = portion(_SHARE)
    for number in range(len(wording.trace), 0, -1):
        for line in _lines_in(file, number, wording):
            if all(line.position == other.position and line.result != other.result for other in pinned):
                text = f"step {number} runs the model's own code, {wording.trigger(number)}"
                return [Entry(text, step=number, lines=[line], roles={line: Role.REQUIRED})]
        if is_spent():
            break
    return []


def _lines_in(file: str, number: int, wording: Wording) -> Iterator[DecidingLine]:
    recording = wording.history.recording(number)
    branches = (one for one in recording.branches if one.site.file == file and not wording.is_setting(one))
    yield from (wording.condition(one, number - 1, number) for one in branches)
    yield from (wording.effect(one, number) for one in recording.effects if one.site.file == file)
    values = [value for effect in recording.effects for value in effect.sources]
    values += (value for branch in recording.branches for value in branch.values)
    for value in inputs_of(values):
        has_condition = any(branch.site.file == file for branch in value.branches)
        if value.kind is ValueKind.CALL and value.site and value.site.file == file and not has_condition:
            yield wording.returned(value, number - 1, number)
