"""Recognizes a step that an earlier run has taken with another seed, or beside a fault that it has not noticed.

Runs thus share the history of a process up to its first real difference, and need not execute a process that a fault
leaves alone.
"""

from collections.abc import Hashable
from dataclasses import dataclass, field

from conclave.systems.actors.local import EventOutcomes, LocalState
from conclave.systems.actors.process import ActorMove, CheckedProcess
from conclave.systems.programs.process import ProgramProcess, samples_garbage


@dataclass
class _Known:
    """A step that has read the bits ``mask`` of its event's ``unreachable``, and found ``bits``.

    was_silent: see ``ProgramProcess``.
    looks: the values of ``look_of`` with which it has been executed.
    """

    mask: int
    bits: int
    step: EventOutcomes
    was_silent: bool
    looks: set[Hashable] = field(default_factory=set)

    def look_of(self, move: ActorMove) -> Hashable:
        """Return what decides whether a move looks for garbage. If it finds some, it has one more choice."""
        return len(move.choices), self.was_silent and samples_garbage(move)

    def fits(self, move: ActorMove) -> bool:
        """Return whether a move gives the same answers to all that the step has asked."""
        outcome = self.step.outcomes[0]
        assert outcome.move is not None
        choices = tuple([move.choice(index, count) for index, count in enumerate(outcome.options)])
        return move.event.unreachable & self.mask == self.bits and choices == outcome.move.choices


class KnownSteps:
    def __init__(self) -> None:
        self._steps: dict[Hashable, list[_Known]] = {}

    def find(self, local: LocalState, move: ActorMove) -> EventOutcomes | None:
        for known in self._steps.get(_key(local, move), ()):
            if known.fits(move) and known.look_of(move) in known.looks:
                return known.step
        return None

    def add(self, local: LocalState, move: ActorMove, process: CheckedProcess, step: EventOutcomes) -> EventOutcomes:
        """Note a step that has a successor. If only a vain look for garbage was new in it, return the earlier one."""
        siblings = self._steps.setdefault(_key(local, move), [])
        for known in siblings:
            if known.fits(move) and known.step.outcomes[0].options == step.outcomes[0].options:
                known.looks.add(known.look_of(move))
                return known.step

        was_silent = isinstance(process, ProgramProcess) and process.was_silent
        known = _Known(process.asked, move.event.unreachable & process.asked, step, was_silent)
        known.looks.add(known.look_of(move))
        siblings.append(known)
        return step


def _key(local: LocalState, move: ActorMove) -> Hashable:
    event = move.event
    return local, event.kind, event.payload, event.sender, event.now
