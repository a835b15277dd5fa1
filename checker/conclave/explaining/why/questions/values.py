"""Answers a question about a cell: which step wrote it last, and what has stopped the steps that could change it.

The facts come from ``slicing/obstacles.py``, for the period since the cell has got its value. If a handler lacks a
message, the answer goes on to the steps that could have sent it. Start with ``ValueAnswers.origins``.
"""

import linecache
from collections.abc import Container, Iterable, Iterator
from dataclasses import replace
from functools import partial
from operator import ne

from conclave.base.numerals import plural
from conclave.base.work import RECORDED_STEP, spend
from conclave.explaining.answers import Section
from conclave.explaining.node_versions import declaring_class
from conclave.explaining.why.questions.listing import Listing
from conclave.explaining.why.questions.reads import cells_behind
from conclave.explaining.why.slicing.aims import Aim, change_of
from conclave.explaining.why.slicing.obstacles import Obstacle, Obstacles, describe_state
from conclave.explaining.why.slicing.possible_effects import EffectKind
from conclave.hints.recording.cells import cell_name, cell_value, show_cell
from conclave.hints.recording.events import Cell, Restart, Write
from conclave.language.classes.overriding import member_position
from conclave.language.data.values import to_view
from conclave.language.diagnostics.source_positions import is_checker_file, is_environment_file
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.semantics.results.deciding_lines import DecidingFact, DecidingLine

_MAX_STATES = 100
"""The latest states in which the steps are tried that a run does not take."""
_MAX_SENDERS = 6
_MAX_MESSAGES = 3
"""The length to which a chain of messages is followed that are missing for want of each other."""


class ValueAnswers:
    def __init__(self, listing: Listing) -> None:
        self._listing = listing
        self._wording = listing.wording
        self._history = listing.wording.history
        self._trace = listing.wording.trace
        self._model = listing.wording.model
        self.obstacles = Obstacles(listing.wording)

    def last_write(self, cell: Cell, at: int) -> Section:
        return Section(f"the last write of {cell_name(self._model, cell)}", tuple(self._writes(cell, at)))

    def origins(self, cell: Cell, at: int) -> Iterator[Section]:
        """Yield the last write of a cell and, if a timeout has made it, what could have postponed that."""
        yield self.last_write(cell, at)
        if written := self._wording.writer(cell, at).number:
            yield from self.missing_restarts(written)

    def missing_changes(self, cell: Cell, at: int) -> Iterator[Section]:
        name = cell_name(self._model, cell)
        written = self._wording.writer(cell, at).number
        renewed = self._history.recent_assignment(cell, at).number
        obstacles = self.obstacles.between(max(written, at - _MAX_STATES), at)
        change = change_of(self._model, cell, partial(ne, cell_value(self._model, cell, self._trace.states[at])))
        direct = [one for one in _to_aim(obstacles, change) if not _is_executed_in(one, (written, renewed))]
        if renewed > written:  # The step that has left the value as it was may have changed it in a second turn.
            step = self._trace[renewed - 1]
            afterwards = self.obstacles.between(max(renewed, at - _MAX_STATES), at).of_method(step.rule.method)
            direct += [one for one in _to_aim(afterwards, change) if not one.is_taken and one.node == step.actor]
        lowering = [DecidingFact(f"the passing of time lowers {name}")] if self._wording.counts_down(cell, at) else []
        yield from self._missing(f"what could have changed {name}", obstacles, direct, at, lowering)

    def missing_restarts(self, number: int) -> Iterator[Section]:
        """If a timer expires in a step, yield what has stopped the lines that restart it."""
        timer = self._history.timer_of(self._trace[number - 1].step)
        start = self._wording.timer_start(number)
        if timer is None or start is None:
            return
        name = Step(timer.timeout.rule.method, timer.arguments)
        aim = Aim(EffectKind.RESTART, name.rule, tuple(key.value for key in timer.arguments), f"restart {name}")
        obstacles = self.obstacles.between(max(start.number, number - 1 - _MAX_STATES), number - 1)
        if direct := [one for one in _to_aim(obstacles, aim) if not _is_executed_in(one, [start.number])]:
            title = f"what could have restarted {name} before step {number}"
            yield from self._missing(title, obstacles, direct, number - 1)

    def _missing(
        self, title: str, obstacles: Obstacles, direct: list[Obstacle], at: int, others: Iterable[DecidingFact] = ()
    ) -> Iterator[Section]:
        """Yield the obstacles to an effect, and then those to the messages for which its handlers wait."""
        facts = (*_distinct(direct, by_node=True), *self._pauses(direct, at), *others)
        yield Section(title, facts or (DecidingFact("no step was found; faults are not listed"),))

        senders = _distinct(sorted(_to_missing_messages(obstacles, direct), key=_is_hypothetical), by_node=False)
        if rest := [replace(one, is_detail=True) for one in senders[_MAX_SENDERS:]]:
            hint = DecidingFact(f"without --all, this list leaves out {plural(len(rest), 'fact')}")
            senders[_MAX_SENDERS:] = [*rest, hint]
        if senders:
            yield Section("what could have led to those messages", tuple(senders))

    def trigger(self, number: int) -> Iterator[DecidingFact]:
        """Yield the send of the message that a step receives, or the start of the timer that expires in it."""
        events = self._wording.events
        sender = self._history.sender(number)
        if sender is not None and sender.send is not None:
            message = sender.send.message
            text = f"{events.name(message.source)} sends {events.describe_content(message)} in step {sender.number}"
            lines = self._listing.of_effect(sender.send, sender.number)
            yield DecidingFact(f"{text}, {self._wording.trigger(sender.number)}", lines)

        start = self._wording.timer_start(number)
        timer = self._history.timer_of(self._trace[number - 1].step)
        if start is not None and timer is not None:
            text = f"the timer of {Step(timer.timeout.rule.method, timer.arguments)} "
            lines = tuple(self.obstacles.duration(timer, start.number))
            if isinstance(start.effect, Restart):
                text += f"restarts in step {start.number}, {self._wording.trigger(start.number)}"
                lines += self._listing.of_effect(start.effect, start.number)
            else:
                text += f"runs from {start.origin}"
            yield DecidingFact(text, lines)

    def _writes(self, cell: Cell, at: int) -> Iterator[DecidingFact]:
        """Yield the write that has given a cell its value, and the last one that has left it so."""
        number, write = self._wording.writer(cell, at)
        yield from self._write(cell, number, write, "becomes {}")
        later, renewal = self._history.recent_assignment(cell, at)
        if later > number:
            yield from self._write(cell, later, renewal, "is set to {} again")

    def _write(self, cell: Cell, number: int, write: Write | None, change: str) -> Iterator[DecidingFact]:
        name = cell_name(self._model, cell)
        value = show_cell(self._model, cell, self._trace.states[number])
        if not number:
            yield DecidingFact(f"{name} starts as {value}", tuple(self._declaration(cell)))
            return
        lines = self._listing.of_step(number) if write is None else self._listing.of_effect(write, number)
        lines = lines or tuple(self._built_in_step(number))
        yield DecidingFact(f"{name} {change.format(value)} in step {number}, {self._wording.trigger(number)}", lines)
        yield from self.trigger(number)

    def _built_in_step(self, number: int) -> Iterator[DecidingLine]:
        """Yield a rule of Conclave's library, whose lines are not recorded, with the changed values that it reads."""
        step = self._trace[number - 1]
        function = step.rule.function
        is_plain = step.rule.timing is Pace.TICK or self._wording.events.crashed_or_restarted(step) is not None
        if function is None or step.rule.position is None or is_plain:
            return
        arguments = [to_view(argument.type, argument.value) for argument in step.step.arguments]
        cells = cells_behind(self._wording, number - 1, function, *arguments)
        readings = [self._wording.cell(cell, number - 1) for cell in cells]
        if changed := tuple(reading for reading in readings if reading.step):
            yield DecidingLine(step.rule.position, f"{step.rule.method} is built in", None, changed, number)

    def _declaration(self, cell: Cell) -> Iterator[DecidingLine]:
        owner = declaring_class(self._model, cell.variable)
        position = None if owner is None else member_position(owner, cell.variable)
        if position is not None and not is_checker_file(position.file) and not is_environment_file(position.file):
            yield DecidingLine(position, linecache.getline(position.file, position.line).strip())

    def _pauses(self, obstacles: Iterable[Obstacle], at: int) -> Iterator[DecidingFact]:
        """Yield the nodes that stand still, since a timer that is overdue does not say so."""
        events = self._wording.events
        state = self._trace.states[at]
        for node in dict.fromkeys(one.node for one in obstacles if one.node is not None):
            if events.is_paused(state, node):
                how = "suspended" if events.is_suspended(state, node) else "paused"
                yield DecidingFact(f"{events.name(node)} is {how} {describe_state(at)}")


def _to_aim(obstacles: Obstacles, aim: Aim) -> Iterator[Obstacle]:
    spend(RECORDED_STEP)  # It takes as long if all its recordings are there.
    return obstacles.to_aim(aim)


def _to_missing_messages(obstacles: Obstacles, found: list[Obstacle]) -> Iterator[Obstacle]:
    """Yield what stops the sends for which handlers wait. If that is another missing message, go on to its sends."""
    seen = set()
    for _ in range(_MAX_MESSAGES):
        awaited = dict.fromkeys(one.awaited for one in found if one.awaited)
        sends = [send for send in awaited if send not in seen]
        seen.update(sends)
        found = [one for send in sends for one in _to_aim(obstacles, send)]
        yield from (one for one in found if not one.awaited)


def _is_hypothetical(obstacle: Obstacle) -> bool:
    """Return whether an obstacle is about a step that the run does not take."""
    return bool(obstacle.lines) and not any(line.step for line in obstacle.lines)


def _is_executed_in(obstacle: Obstacle, numbers: Container[int]) -> bool:
    return obstacle.is_taken and obstacle.step in numbers


def _distinct(obstacles: Iterable[Obstacle], by_node: bool) -> list[DecidingFact]:
    """Keep the latest of the obstacles that have the same lines with the same results."""
    groups: dict[object, dict[object, Obstacle]] = {}
    for one in obstacles:
        lines = tuple((line.position, line.result) for line in one.lines if not line.is_detail)
        key: object = (lines, one.node if by_node else None) if lines else one.text
        if one.awaited:  # A handler may have several lines for one message.
            key = one.text.partition(" ")[0], one.text.partition(", but ")[2]
        groups.setdefault(key, {}).setdefault((one.node, one.step), one)

    facts = []
    for group in groups.values():
        latest = max(group.values(), key=lambda one: one.step)
        others = " (and others like it)" if len(group) > 1 and not latest.awaited else ""
        facts.append(DecidingFact(latest.text + others, tuple(latest.lines)))
    return facts
