"""Finds thresholds by trial: a step is repeated as if much more time had passed, or many more terms.

If it then takes another course, a threshold lies in between, whatever formula computes it.
"""

import re
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import closing, suppress
from functools import partial
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.durations import NEVER
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome, ignoring_bounds
from conclave.systems.actors.process import ActorMove, CheckedProcess
from conclave.systems.actors.quantities import IN_TEXT, Quantities, Stage, is_size
from conclave.systems.actors.sandbox import Retuned, capture_output

_MAX_GROWTH = 2_000
"""Objects. A step that stores something for each missed tick would make further trials too costly."""
_PLAIN_NAME = re.compile(r"self\.(?:(\w+)$|disk\['(\w+)'\])")
_PHASES = 7
"""A course that is periodic, as with a rotating leader, is unlikely to be taken after so many different jumps."""


class _Step(NamedTuple):
    before: LocalState
    move: ActorMove
    outcome: MoveOutcome


def longest_jump(behavior: Behavior, known: int, factor: int = 2, depth: int = 4) -> int:
    """Return the longest duration in ticks, or ``known`` if none is longer.

    factor: by how much each jump exceeds the last.
    depth: through how many steps a time is followed, since it may be stored or sent before it is tested.
    """
    trials = _Trials(behavior, depth)
    for step in trials.readings:
        known = trials.duration(step, known, factor)
    return known


def term_with_threshold(behavior: Behavior) -> str | None:
    """Return the name of an attribute or entry of the disk that follows the term, and matters if it is far higher."""
    if not any(local.term for local in behavior.states.values()):
        return None
    return next(_Trials(behavior, depth=1).terms_with_thresholds(), None)


class _Trials:
    def __init__(self, behavior: Behavior, depth: int) -> None:
        self._searched = behavior
        self._depth = depth
        with ignoring_bounds():
            self._scratch = behavior.anew()

        steps = [_Step(local, one.move, one) for local, one in behavior.outcomes() if one.move and one.after]
        steps = [step for step in steps if not behavior.is_built_in(step.before.me)]
        self._courses = {id(step.outcome): self._course(step.before, step.outcome, behavior) for step in steps}
        self._known = set(self._courses.values())
        self._from = defaultdict[LocalState | None, list[_Step]](list)
        self._receipts = defaultdict[Hashable, list[_Step]](list)
        for step in steps:
            self._from[step.before].append(step)
            self._receipts[step.before.me, step.move.event.payload].append(step)
        self._steps = steps
        self.readings = self._examples(step for step in steps if behavior.has_stopwatches or _reads_clock(step))

    def duration(self, step: _Step, known: int, factor: int) -> int:
        shorter = known + 1
        met = set[Hashable]()
        while shorter < NEVER:
            jump = min(factor * shorter, NEVER)
            courses = self._courses_after(step, jump)
            if None in courses:
                break
            if courses:
                courses -= self._courses_after(step, shorter) | met
            if news := self._lasting_or_unknown(step, courses, jump, known):
                known = bisect_left(range(jump), True, shorter, key=partial(self._leads_to, step, news)) - 1
            met |= courses
            shorter = jump
        return known

    def terms_with_thresholds(self) -> Iterator[str]:
        """A small jump already passes the terms of the others, which is no threshold."""
        near = max(step.before.term for step in self._steps) + 1
        for step in self._examples(step for step in self._steps if step.before.term):
            term = step.before.term
            for name, number in sorted(self._searched.quantities(step.before)):
                if type(number) is not int or number not in (term - 1, term) or not _PLAIN_NAME.fullmatch(name):
                    continue
                course = partial(self._course_with_more, step, name)
                far = course(NEVER)
                if far not in (None, course(near)) and all(course(NEVER + k) == far for k in range(1, _PHASES)):
                    yield name

    def _course_with_more(self, step: _Step, name: str, jump: int) -> Hashable:
        def increase(process: CheckedProcess) -> None:
            attribute, key = _PLAIN_NAME.findall(name)[0]
            values = vars(process.actor) if attribute else process.disk
            if type(values.get(attribute or key)) is int:
                values[attribute or key] += jump

        return self._course(step.before, self._take(step.before, step.move, increase), self._scratch)

    def _lasting_or_unknown(self, step: _Step, courses: set[Hashable], jump: int, period: int) -> set[Hashable]:
        """The search may have met the same course for another reason, such as a planned handover."""
        lasting = courses & self._known
        for phase in range(1, _PHASES):
            if lasting:
                lasting &= self._courses_after(step, jump + phase * max(period, 1))
        return lasting | (courses - self._known)

    def _leads_to(self, step: _Step, courses: set[Hashable], jump: int) -> bool:
        return courses <= self._courses_after(step, jump)

    def _courses_after(self, first: _Step, jump: int) -> set[Hashable]:
        """Return the changed courses of a step, and of those that its values reach. None stands for too much growth."""
        courses = set[Hashable]()
        tried = set()
        queue = [(first, first.before, first.move, 1)]
        for step, local, move, depth in queue:  # the list grows during the loop
            expected = self._courses[id(step.outcome)]
            if expected in tried:
                continue
            tried.add(expected)
            late = self._take(local, _delayed(move, jump) if local.me == first.before.me else move)
            if late.after is None:
                continue
            if late.after.size > local.size + _MAX_GROWTH:
                return {None}
            courses |= {self._course(step.before, late, self._scratch)} - {expected}
            if depth < self._depth:
                queue += [(*sequel, depth + 1) for sequel in self._sequels(step.outcome, late)]
        return courses

    def _sequels(self, outcome: MoveOutcome, late: MoveOutcome) -> Iterator[tuple[_Step, LocalState, ActorMove]]:
        assert outcome.after is not None and late.after is not None
        for sent, (_, message) in zip(outcome.sent, late.sent, strict=False):
            if message.value != sent[1].value:
                for step in self._examples(self._receipts[sent]):
                    yield step, step.before, step.move._replace(event=step.move.event._replace(payload=message))
        if late.after.timers == outcome.after.timers and late.after.key != outcome.after.key:
            yield from ((step, late.after, step.move) for step in self._from[outcome.after])

    def _take(
        self, local: LocalState, move: ActorMove, prepare: Callable[[CheckedProcess], None] | None = None
    ) -> MoveOutcome:
        check_deadlines()
        scratch = self._scratch
        with suppress(ModelMistake, Retuned), ROW_LOCK, capture_output(), closing(scratch.replay(local)) as process:
            if prepare is not None:
                prepare(process)
            outcome = scratch.take(local, process, move)
            if outcome.after is not None:  # its history does not tell what was prepared
                scratch.note_quantities(outcome.after, process)
            return outcome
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
        written = {(name, value) for name, value in written if not name.startswith(IN_TEXT) and not is_size(name)}
        changes = frozenset((name, value) if type(value) is Stage else name for name, value in written)
        return before.me, before.leader, after.leader, changes


def _reads_clock(step: _Step) -> bool:
    outcomes = step.before.steps.get(step.move.event)
    return outcomes is not None and outcomes.reads_environment


def _delayed(move: ActorMove, ticks: int) -> ActorMove:
    return move._replace(event=move.event._replace(now=move.event.now + ticks))
