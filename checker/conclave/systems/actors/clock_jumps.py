"""Measures the durations of actors by trial: a step that reads the clock is repeated as if much more time had passed.

If it then takes a course that the search has not met, the shortest such jump is a duration, however it is computed.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator
from contextlib import closing, suppress
from functools import partial
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.durations import NEVER
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome, ignoring_bounds
from conclave.systems.actors.process import ActorMove
from conclave.systems.actors.quantities import Quantities, Stage
from conclave.systems.actors.sandbox import capture_output

_JUMPS = (NEVER // 100, NEVER)
"""The shorter one serves code that fails after a long time, such as a loop that catches up."""


class _Step(NamedTuple):
    before: LocalState
    move: ActorMove
    outcome: MoveOutcome


def longest_jump(behavior: Behavior, known: int) -> int:
    """Return the longest duration in ticks, or ``known`` if none is longer."""
    trials = _Trials(behavior)
    for step in trials.readings:
        for jump in _JUMPS:
            news = trials.news(step, jump)
            if news and (news := news - trials.news(step, known + 1)):
                known = bisect_left(range(jump), True, known + 1, key=partial(trials.leads_to, step, news)) - 1
    return known


class _Trials:
    def __init__(self, behavior: Behavior) -> None:
        self._searched = behavior
        with ignoring_bounds():
            self._scratch = behavior.anew()

        steps = [_Step(local, one.move, one) for local, one in behavior.outcomes() if one.move and one.after]
        self._courses = {id(step.outcome): self._course(step.before, step.outcome, behavior) for step in steps}
        self._known = set(self._courses.values())
        self._from = defaultdict[LocalState | None, list[_Step]](list)
        self._receipts = defaultdict[Hashable, list[_Step]](list)
        for step in steps:
            self._from[step.before].append(step)
            self._receipts[step.before.me, step.move.event.payload].append(step)
        self.readings = self._examples(filter(_reads_clock, steps))

    def news(self, step: _Step, jump: int) -> set[Hashable]:
        return set(self._courses_after(step, jump)) - self._known - {None}

    def leads_to(self, step: _Step, courses: set[Hashable], jump: int) -> bool:
        return courses <= self.news(step, jump)

    def _courses_after(self, step: _Step, jump: int) -> Iterator[Hashable]:
        """A time may be stored or sent, and tested only in the next step."""
        late = self._take(step.before, _delayed(step.move, jump))
        yield self._course(step.before, late, self._scratch)
        if late.after is None:
            return

        if late.after.timers == (step.outcome.after or step.before).timers:
            for following in self._examples(self._from[step.outcome.after]):
                outcome = self._take(late.after, _delayed(following.move, jump))
                yield self._course(following.before, outcome, self._scratch)
        for sent, (_, message) in zip(step.outcome.sent, late.sent, strict=False):
            for before, move, _ in self._examples(self._receipts[sent]):
                outcome = self._take(before, move._replace(event=move.event._replace(payload=message)))
                yield self._course(before, outcome, self._scratch)

    def _take(self, local: LocalState, move: ActorMove) -> MoveOutcome:
        check_deadlines()
        with suppress(ModelMistake), ROW_LOCK, capture_output(), closing(self._scratch.replay(local)) as process:
            return self._scratch.take(local, process, move)
        return MoveOutcome(move, None)

    def _examples(self, steps: Iterable[_Step]) -> list[_Step]:
        """Return the first and the last step of each course."""
        alike = defaultdict[Hashable, list[_Step]](list)
        for step in sorted(steps, key=lambda step: step.before.depth):
            alike[self._courses[id(step.outcome)]].append(step)
        return [step for first, *others in alike.values() for step in (first, *others[-1:])]

    def _course(self, before: LocalState, outcome: MoveOutcome, behavior: Behavior) -> Hashable:
        """Return what a step does, apart from the values of numbers."""
        after = outcome.after
        if after is None or outcome.move is None:
            return None
        old = set(self._searched.quantities(before))
        new = set(behavior.quantities(after))
        messages = [("got", getattr(outcome.move.event.payload, "value", outcome.move.event.payload))]
        messages += [(f"sent to {target}", message.value) for target, message in outcome.sent]
        written = (new - old) | Quantities().of(messages)
        changes = frozenset((name, value) if type(value) is Stage else name for name, value in written)
        return before.me, before.leader, after.leader, changes


def _reads_clock(step: _Step) -> bool:
    outcomes = step.before.steps.get(step.move.event)
    return outcomes is not None and outcomes.reads_environment


def _delayed(move: ActorMove, ticks: int) -> ActorMove:
    return move._replace(event=move.event._replace(now=move.event.now + ticks))
