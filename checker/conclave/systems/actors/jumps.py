"""Finds thresholds by trial: a step is repeated as if much more time had passed, or many more terms.

If it then takes another course, a threshold lies in between, whatever formula computes it.
"""

import math
import operator
import re
import time
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import closing, suppress
from functools import partial
from itertools import pairwise
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.durations import NEVER
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.frames import set_variable, variables_of
from conclave.systems.actors.local import MAX_OUTCOMES, Behavior, LocalState, MoveOutcome, ignoring_bounds
from conclave.systems.actors.process import ActorMove, CheckedProcess
from conclave.systems.actors.quantities import IN_TEXT, Quantities, Stage, is_size
from conclave.systems.actors.runtime import MAX_TICKS
from conclave.systems.actors.sandbox import Retuned, capture_output
from conclave.systems.actors.snapshot import Snapshot, attributes_of

_MAX_NEW_OBJECTS = 2_000
_LONGEST_IN_PROGRAM = 3_000_000
"""Ticks: over a month of seconds."""
_SLOW_SECONDS = 0.1
_PATH = re.compile(r"\w+(\.\w+|\['\w+'\]|\[\*\])*")
_PHASES = 7
"""A course that is periodic, as with a rotating leader, is unlikely to be taken in so many terms in a row."""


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
    """Return the name of a variable that follows the term, and matters if it is far higher."""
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
        self._from = defaultdict[LocalState | None, list[_Step]](list)
        self._receipts = defaultdict[Hashable, list[_Step]](list)
        for step in steps:
            self._from[step.before].append(step)
            self._receipts[step.before.me, step.move.event.payload].append(step)
        self._steps = steps
        self.readings = self._examples(step for step in steps if behavior.has_stopwatches or _reads_clock(step))

    def duration(self, step: _Step, known: int, factor: int) -> int:
        met = set[Hashable]()
        last = _LONGEST_IN_PROGRAM if self._searched.has_stopwatches else MAX_TICKS
        for jump in _affordable(_jumps(factor * (known + 1), factor, last)):
            courses = self._courses_after(step, jump) - met
            if None in courses:
                break
            if courses and (news := courses - self._courses_after(step, known + 1)):
                known = max(known, self._shortest_jump(step, news, jump) - 1)
            met |= courses
        return known

    def _shortest_jump(self, step: _Step, courses: set[Hashable], longest: int) -> int:
        """Return by when each course has occurred. Bisection alone would miss the first turn of a periodic one."""
        shorter = 0
        for jump in _jumps(1, 1.05, longest):
            missing = courses - self._courses_after(step, jump)
            if not missing or jump == longest:
                break
            courses = missing
            shorter = jump
        return bisect_left(range(jump), True, shorter, key=lambda one: courses <= self._courses_after(step, one))

    def terms_with_thresholds(self) -> Iterator[str]:
        states = self._searched.states.values()
        last_term = max(local.term for local in states)
        larger = {name for local in states for name, number in self._searched.quantities(local) if number > last_term}
        names = {name for step in self._steps for name in self._rising(step)} - larger
        latest = sorted((step for step in self._steps if step.before.term), key=lambda step: step.before.term)
        for step in {self._courses[id(step.outcome)]: step for step in latest}.values():
            term = step.before.term
            for name, number in sorted(self._searched.quantities(step.before)):
                is_like_term = type(number) is int and number in (term - 1, term) and name in names
                if is_like_term and self._has_threshold(step, name, last_term + 1):
                    yield name

    def _rising(self, step: _Step) -> Iterator[str]:
        old = dict(self._searched.quantities(step.before))
        new = self._searched.quantities(step.outcome.after or step.before)
        return (name for name, number in new if number > old.get(name, 0) and _PATH.fullmatch(name))

    def _has_threshold(self, step: _Step, name: str, near: int) -> bool:
        def course(jump: int) -> Hashable:
            outcome = self._take(step.before, step.move, partial(_increase, name, jump))
            return None if _is_costly(step.before, outcome) else self._course(step.before, outcome, self._scratch)

        usual = course(near)  # to pass the terms of the others is no threshold
        for jump in _jumps(2 * near, 2):
            far = course(jump)
            if far is None:
                break
            if far != usual and all(course(jump + phase) == far for phase in range(1, _PHASES)):
                return True
        return False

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
            if _is_costly(local, late):
                return {None}
            courses |= {self._course(step.before, late, self._scratch)} - {expected}
            if depth < self._depth:
                queue += [(*sequel, depth + 1) for sequel in self._sequels(step.outcome, late)]
        return courses

    def _sequels(self, outcome: MoveOutcome, late: MoveOutcome) -> Iterator[tuple[_Step, LocalState, ActorMove]]:
        assert outcome.after is not None and late.after is not None
        for sent, (_, message) in zip(outcome.sent, late.sent, strict=False):
            if Snapshot({}).freeze(message.value) != Snapshot({}).freeze(sent[1].value):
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


def _is_costly(before: LocalState, outcome: MoveOutcome) -> bool:
    """A step may store something for each missed tick, or choose among exponentially many delays."""
    has_grown = outcome.after is not None and outcome.after.size > before.size + _MAX_NEW_OBJECTS
    return has_grown or math.prod(outcome.options) > MAX_OUTCOMES


def _jumps(jump: int, factor: float, last: int = NEVER) -> Iterator[int]:
    while jump < last:
        yield jump
        jump = math.ceil(jump * factor)
    yield last


def _affordable(jumps: Iterable[int]) -> Iterator[int]:
    """End the far jumps if the trials get slower and slower, since a step does something for each missed tick."""
    seconds = [math.inf, math.inf]
    for jump in jumps:
        start = time.thread_time()
        yield jump
        seconds.append(time.thread_time() - start)
        is_slowing = all(1.5 * earlier < later for earlier, later in pairwise(seconds[-3:]))
        if jump > NEVER and is_slowing and seconds[-1] > _SLOW_SECONDS:
            return


def _increase(name: str, jump: int, process: CheckedProcess) -> None:
    """Add to a number such as ``self.disk['term']``, or to each of ``self.epochs[*]``."""
    *path, last = re.findall(r"\w+|\*", name)
    values, frames = process.scopes()
    for frame in frames:
        if path == [frame.f_code.co_name] and type(number := variables_of(frame).get(last)) is int:
            set_variable(frame, last, number + jump)
            return
    if path:
        values = values | {frame.f_code.co_name: variables_of(frame) for frame in frames} | {"self": process.actor}
    owners: list[Any] = [values]
    for key in path:
        owners = [process.disk] if key == "disk" else [part for owner in owners for _, part in _parts(owner, key)]
    for owner in (one for one in owners if not has_type(one, type)):
        store: Any = operator.setitem if has_type(owner, dict | list) else object.__setattr__
        for place, number in _parts(owner, last):
            if type(number) is int:
                store(owner, place, number + jump)


def _parts(owner: Any, key: str) -> list[tuple[Any, Any]]:
    if has_type(owner, list):
        return [*enumerate(owner)]
    members = owner if has_type(owner, dict) else attributes_of(owner)
    return [(place, part) for place, part in members.items() if key in ("*", place)]


def _reads_clock(step: _Step) -> bool:
    outcomes = step.before.steps.get(step.move.event)
    return outcomes is not None and outcomes.reads_environment


def _delayed(move: ActorMove, ticks: int) -> ActorMove:
    return move._replace(event=move.event._replace(now=move.event.now + ticks))
