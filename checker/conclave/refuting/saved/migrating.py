"""Adapts a saved run to a shipped model that was corrected after the run was saved.

A correction names its ``moved_rules``. All other steps keep their order and their times, and a small depth-first search
places the steps of those rules between them, as close to the file as it can. The result is replayed like any other run.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from itertools import chain, islice
from typing import NamedTuple

from conclave.base.exact import exact_text
from conclave.base.stack import call_on_large_stack
from conclave.language.model import Model, State
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_waits, tick_of
from conclave.loading.corrections import corrections_of
from conclave.refuting.saved.fitting import as_saved
from conclave.refuting.saved.following import Follower, initial_state
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import TIME, SavedRun, SavedStep, saved_step
from conclave.refuting.saved.times import saved_ticks, with_saved_times
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.waiting import possible_ticks
from conclave.semantics.traces.absolute_counters import absolute_model

_MAX_PLACES = 5_000
_MAX_REPLAYS = 20


def migrated(model: Model, saved: SavedRun) -> SavedRun:
    """Return a counterexample of the corrected model if one is found, and else the run that gets furthest.

    The run is adapted with its own parameters, so that those of ``model`` may still rule it out.
    """
    moved = {rule for fix in corrections_of(type(model), saved.saved_with) for rule in fix.moved_rules}
    if not moved:
        return saved
    original = as_saved(model, saved)
    return call_on_large_stack(lambda: _best_placement(original, saved, moved))


def _best_placement(model: Model, saved: SavedRun, moved: Collection[str]) -> SavedRun:
    search = _Placement(model, saved, moved)
    candidates = chain([saved], islice(search.runs(), _MAX_REPLAYS))
    if saved.loop_start is not None:  # a new variable may need a round to reach the value with which the loop closes
        twice = replace(saved, steps=[*saved.steps, *saved.steps[saved.loop_start :]], loop_start=len(saved.steps))
        candidates = chain(candidates, islice(_Placement(model, twice, moved).runs(), _MAX_REPLAYS))
    return next((run for run in candidates if replay_saved(model, run).verdict is not None), None) or search.furthest()


class _Place(NamedTuple):
    """A state after ``done`` steps of the file, and ``waited`` ticks of the next one."""

    state: State
    done: int = 0
    waited: int = 0


class _Path(NamedTuple):
    """The steps that lead to a place. ``loop`` has the number of steps and the state at which the loop has begun."""

    place: _Place
    steps: tuple[SavedStep, ...] = ()
    loop: tuple[int, State] | None = None


class _Placement:
    def __init__(self, model: Model, saved: SavedRun, moved: Collection[str]) -> None:
        model, self._saved = with_saved_times(model, saved)
        self._model = absolute_model(model) if model.counting else model
        self._rules = {rule.name: rule for rule in self._model.rules if rule.method in moved}
        self._moved = {*moved, *self._rules}
        self._interpreter = Interpreter(self._model)
        self._wait = tick_of(self._model).name if has_waits(self._model) else None
        self._furthest: _Path | None = None

    def runs(self) -> Iterator[SavedRun]:
        """Yield runs of the model that have all steps of the file, but for those of the moved rules."""
        initial = initial_state(self._model, self._saved)
        if initial is None:
            return
        follower = Follower(self._model, initial)
        stack = [_Path(_Place(initial))]
        seen: set[tuple[_Place, State | None]] = set()
        while stack and len(seen) < _MAX_PLACES:
            place, steps, loop = stack.pop()
            if place.done == self._saved.loop_start and (loop is None or place.done == len(self._saved.steps)):
                loop = len(steps), place.state
            if (key := (place, None if loop is None else loop[1])) in seen:
                continue
            seen.add(key)

            path = _Path(place, steps, loop)
            if self._furthest is None or place[1:] > self._furthest.place[1:]:
                self._furthest = path
            if place.done == len(self._saved.steps):
                yield self._completed(path)
            moves = list(self._moves(follower, place))
            stack += (_Path(after, (*steps, *taken), loop) for taken, after in reversed(moves))

    def furthest(self) -> SavedRun:
        return self._saved if self._furthest is None else self._completed(self._furthest)

    def _completed(self, path: _Path) -> SavedRun:
        """Return the steps of a path, and then the rest of the file."""
        _, done, waited = path.place
        rest = self._saved.steps[done:]
        if waited:
            rest[0] = self._wait_of(saved_ticks(self._model, rest[0]) - waited)
        start = self._saved.loop_start
        if start is not None:
            start = len(path.steps) + start - done if path.loop is None else path.loop[0]
        return replace(self._saved, steps=[*path.steps, *rest], loop_start=start)

    def _moves(self, follower: Follower, place: _Place) -> Iterator[tuple[list[SavedStep], _Place]]:
        """Yield the next step of the file first, then its omission, and then the steps that it lacks."""
        for wanted in self._saved.steps[place.done : place.done + 1]:
            step = wanted
            done = place.done + 1
            waited = 0
            if wanted.rule == self._wait:
                left = saved_ticks(self._model, wanted) - place.waited
                ticks = possible_ticks(self._interpreter, place.state, left) or left
                step = self._wait_of(ticks)
                if ticks < left:
                    done = place.done
                    waited = place.waited + ticks
            follower.state = place.state
            if all(map(follower.take, follower.in_ticks(step, 1))):
                yield [step], _Place(follower.state, done, waited)
            if wanted.rule in self._moved:
                yield [], place._replace(done=done)

        for outcome in self._interpreter.outcomes(place.state, self._rules.keys()):
            if outcome.state is not None:
                step = saved_step(self._model, self._rules[outcome.step.rule], outcome.step)
                yield [step], place._replace(state=outcome.state)

    def _wait_of(self, ticks: int) -> SavedStep:
        return SavedStep(tick_of(self._model).name, {TIME: exact_text(ticks * timing_of(self._model).resolution)})
