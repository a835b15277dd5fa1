"""Answers a question about a cell: which step wrote it last, and what has stopped the steps that could change it."""

from collections.abc import Container, Iterable, Iterator
from functools import partial
from operator import ne

from conclave.engines.counterexamples.questions.listing import Listing
from conclave.engines.counterexamples.slicing.aims import Aim, change_of
from conclave.engines.counterexamples.slicing.cells import cell_name, cell_value, show_cell
from conclave.engines.counterexamples.slicing.chains import Obstacle
from conclave.engines.counterexamples.slicing.events import Cell, Restart, Write
from conclave.engines.counterexamples.slicing.obstacles import Obstacles
from conclave.semantics.results.answers import Fact, Section

_MAX_MESSAGES = 3
"""The length to which a chain of messages is followed that are missing for want of each other."""


class ValueAnswers:
    def __init__(self, listing: Listing) -> None:
        self._listing = listing
        self._wording = listing.wording
        self._history = listing.wording.history
        self._trace = listing.wording.trace
        self._model = listing.wording.model
        self.obstacles = Obstacles(listing.wording, 0)

    def sections(self, cell: Cell, at: int) -> Iterator[Section]:
        name = cell_name(self._model, cell)
        yield Section(f"the last write of {name}", tuple(self._writes(cell, at)))

        written = self._wording.writer(cell, at).number
        renewed = self._history.last_assignment(cell, at).number
        obstacles = self.obstacles.between(written, at)
        change = change_of(self._model, cell, partial(ne, cell_value(self._model, cell, self._trace.states[at])))
        direct = [one for one in obstacles.to_aim(change) if not _is_executed_in(one, (written, renewed))]
        facts = _distinct(direct, by_node=True)
        if self._wording.counts_down(cell, at):
            facts.append(Fact(f"the passing of time lowers {name}"))
        yield Section(f"what could have changed {name}", tuple(facts) or (Fact("no other step of the algorithm"),))

        if senders := _distinct(_to_missing_messages(obstacles, direct), by_node=False):
            yield Section("what could have led to those messages", tuple(senders))

    def trigger(self, number: int) -> Iterator[Fact]:
        """Yield the send of the message that a step receives, or the start of the timer that expires in it."""
        events = self._wording.events
        sender = self._history.sender(number)
        if sender is not None and sender.send is not None:
            message = sender.send.message
            text = f"{events.name(message.source)} sends {events.describe_content(message)} in step {sender.number}"
            lines = self._listing.of_effect(sender.send, sender.number)
            yield Fact(f"{text}, {self._wording.trigger(sender.number)}", lines, step=sender.number)

        start = self._wording.timer_start(number)
        if start is not None and isinstance(start.effect, Restart):
            text = f"the timer of {self._trace[number - 1].step} restarts in step {start.number}"
            lines = self._listing.of_effect(start.effect, start.number)
            yield Fact(f"{text}, {self._wording.trigger(start.number)}", lines, step=start.number)

    def _writes(self, cell: Cell, at: int) -> Iterator[Fact]:
        """Yield the write that has given a cell its value, and the last one that has left it so."""
        number, write = self._wording.writer(cell, at)
        yield from self._write(cell, number, write, "becomes {}")
        later, renewal = self._history.last_assignment(cell, at)
        if later > number:
            yield from self._write(cell, later, renewal, "is set to {} again")

    def _write(self, cell: Cell, number: int, write: Write | None, change: str) -> Iterator[Fact]:
        name = cell_name(self._model, cell)
        value = show_cell(self._model, cell, self._trace.states[number])
        if not number:
            yield Fact(f"{name} starts as {value}")
            return
        lines = self._listing.of_step(number) if write is None else self._listing.of_effect(write, number)
        yield Fact(
            f"{name} {change.format(value)} in step {number}, {self._wording.trigger(number)}", lines, step=number
        )
        yield from self.trigger(number)


def _to_missing_messages(obstacles: Obstacles, found: list[Obstacle]) -> Iterator[Obstacle]:
    """Yield what stops the sends for which handlers wait. If that is another missing message, go on to its sends."""
    seen = set()
    for _ in range(_MAX_MESSAGES):
        awaited = (send for one in found if one.awaits_message for send in one.further)
        sends = [send for send in dict.fromkeys(awaited) if isinstance(send, Aim) and send not in seen]
        seen.update(sends)
        found = [one for send in sends for one in obstacles.to_aim(send)]
        yield from (one for one in found if not one.awaits_message)


def _is_executed_in(obstacle: Obstacle, numbers: Container[int]) -> bool:
    return any(line.step in numbers for line in obstacle.lines[-1:])


def _distinct(obstacles: Iterable[Obstacle], by_node: bool) -> list[Fact]:
    """Keep the latest of the obstacles that have the same lines with the same results."""
    groups: dict[object, dict[object, Obstacle]] = {}
    for one in obstacles:
        lines = tuple((line.position, line.result) for line in one.lines if not line.is_detail)
        key = (lines, one.node if by_node else None) if lines else one.text
        groups.setdefault(key, {}).setdefault((one.node, one.step), one)

    facts = []
    for group in groups.values():
        latest = max(group.values(), key=lambda one: one.step)
        others = " (and others like it)" if len(group) > 1 and latest.lines else ""
        facts.append(Fact(latest.text + others, tuple(latest.lines), step=latest.step))
    return facts
