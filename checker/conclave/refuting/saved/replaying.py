"""Replays a saved run: with sizes that suffice, within the bounds of the model, and if need be beyond them.

``replay_saved`` follows the steps, enlarges an open size and starts again after each overflow, and judges the run
that results. If a bound cuts it off, it is followed in the lifted model, where a loop needs the same proof as one
that a search has found (``walks/``). There are three answers: a counterexample, the reason why there is none, or
that only a search can tell.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from random import Random

from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault
from conclave.base.numerals import plural
from conclave.base.stack import call_on_large_stack
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.data.counters import ignoring_dead_counters, with_dead_counters_of
from conclave.language.data.sizes import INFINITE_SIZE, INT_SIZE, Overflow, SizesTooLarge, resized
from conclave.language.data.types import OutOfRange
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import without_fine_ticks
from conclave.questions.lifted.lifting import TypeTooSmall, extensible_capacities, extensible_ranges, lift
from conclave.refuting.clocks.real_runs import is_due_to_rounding
from conclave.refuting.saved.following import Followed, follow
from conclave.refuting.saved.judging import NoViolation, OpenLoop, Undecided, judge
from conclave.refuting.saved.normalized_steps import normalized_steps
from conclave.refuting.saved.saved_run import SavedRun, has_counterexample, save
from conclave.refuting.saved.times import saved_ticks, with_saved_times
from conclave.refuting.walks.findings import FindingsBeyond
from conclave.refuting.walks.loops import LoopSearch
from conclave.refuting.walks.stepper import OutOfWork, Stepper, Walk, Work
from conclave.refuting.walks.wider_bounds import is_spurious
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.questions import further_questions, has_default_stall, with_longer_stall
from conclave.semantics.results.limits import Limit, LimitKind, describe_bounds
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.semantics.traces.absolute_counters import absolute_model
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.replayer import Replayer
from conclave.semantics.traces.trace import Trace

_PROOF_WORK = 200_000
"""The steps for the proof that a loop beyond the horizon repeats."""
_ROUNDS = 50
"""A loop is repeated so often to find the ranges that it outgrows."""
_MAX_RESIZES = 64


@dataclass(frozen=True)
class Replayed:
    """The result of a replay: a ``verdict`` with a counterexample, or the ``reason`` why there is none.

    fits: whether the model has the whole run. If not, the replay says nothing about the property.
    """

    followed: Followed
    verdict: Verdict | None = None
    reason: str = ""
    is_unknown: bool = False
    fits: bool = True


def replay_saved(model: Model, saved: SavedRun, is_bounded: bool = False) -> Replayed:
    """Raise ``UsageError`` if the model does not have the property."""
    model, saved = with_saved_times(model, saved)
    first = call_on_large_stack(lambda: _replay(model, saved, is_bounded))
    if first.verdict is None and first.followed.obstacle and has_default_stall(model):
        ticks = sum(saved_ticks(model, step) for step in saved.steps)
        slower = with_longer_stall(model, ticks * timing_of(model).resolution)
        if (second := call_on_large_stack(lambda: _replay(slower, saved, is_bounded))).verdict is not None:
            return second
    further = further_questions(model, is_bounded)
    if first.verdict is not None or not first.followed.obstacle or not further:
        return first
    return call_on_large_stack(lambda: _replay(further[0].model, saved, is_bounded))


def replay_of_copy(result: Run, found: Run, verdict: Verdict) -> Verdict | None:
    """Repeat a violation that was ``found`` with other bounds in the model of ``result``. Return None if that fails."""
    horizon = describe_bounds(dict.fromkeys(limit for known in result.verdicts for limit in known.limits))
    replayed = replay_saved(result.model, save(found, replace(verdict, beyond=horizon))).verdict
    if replayed is None:
        return None
    return replace(replayed, engine=verdict.engine, scope=verdict.scope, extent=verdict.extent)


def _replay(model: Model, saved: SavedRun, is_bounded: bool) -> Replayed:
    selection = select_properties(model, [saved.property])
    result = Replayer.of(model).replaying(saved.setup, partial(_within_bounds, saved))
    if result.verdict is not None or not Traits.of(model).has_editable_rules:
        return result

    followed = result.followed
    may_be_apart = followed.is_cut_off or followed.trace.loop_start is not None
    if model.counting and model.parameters.get("crashes") and may_be_apart:
        # The counters of a crashed node fall behind. The compiler proves which of them nothing reads.
        from conclave.semantics.compiler.compile import compile_model

        compiled = compile_model(without_fine_ticks(model), list(selection.states))
        result = _within_bounds(saved, with_dead_counters_of(compiled.model, model))
    if result.verdict is None and not is_bounded and (saved.beyond or result.followed.is_cut_off):
        return _beyond_bounds(saved, model) or result
    return result


def _within_bounds(saved: SavedRun, model: Model, ticks: int = 1) -> Replayed:
    dead = [variable.name for variable in model.counting if variable.ignores_dead]
    for _ in range(_MAX_RESIZES):
        followed = _follow(model, saved, ticks)
        overflow = _open_overflow(followed)
        if overflow is None:
            result = _judged(followed, partial(judge, name=saved.property))
            if result.verdict is not None and result.verdict.trace is not None:
                Replayer.of(model).confirm(result.verdict.trace)
                if not Replayer.of(model).fits_real_times(result.verdict.trace):
                    reason = "its steps do not fit the lengths of the timers and the latency"
                    return Replayed(followed, reason=reason, fits=False)
            return result
        if overflow.needed == INFINITE_SIZE:
            break
        model = ignoring_dead_counters(_with_room(model, overflow), dead)
    return Replayed(followed, reason="the run needs more room than Conclave can give it", is_unknown=True)


def _with_room(model: Model, overflow: Overflow) -> Model:
    """A long stall fills its link, and raises a count, by one after the other. So leave room for more."""
    name = overflow.size.name
    if name == INT_SIZE or overflow.size.is_own_int or name in timing_of(model).links:
        with suppress(SizesTooLarge):
            return resized(model, {name: 2 * overflow.needed})
    return resized(model, {name: overflow.needed})


def _open_overflow(followed: Followed) -> Overflow | None:
    """Return the overflow that has ended a run. Actors also lack rules and choices until their tables have grown."""
    trace = followed.trace
    errors = [trace.fault]
    if not Traits.of(trace.model).has_editable_rules and not Traits.of(trace.model).has_live_runs:
        states = trace.states[-1 if trace.loop_start is None else trace.loop_start :]
        errors += [outcome.fault for state in states for outcome in Interpreter(trace.model).outcomes(state)]
    return next((error for error in errors if isinstance(error, Overflow) and error.size.is_open), None)


def _follow(model: Model, saved: SavedRun, ticks: int = 1) -> Followed:
    """A saved run has absolute counters, but a loop closes only with normalized ones."""
    if not model.counting:
        return follow(model, saved, ticks)

    absolute = follow(absolute_model(model), saved)
    trace = replay(model, absolute.trace.initial, normalized_steps(model, absolute.trace))
    if len(trace) < len(absolute.trace):
        return Followed(trace, f"step {len(trace) + 1} is no longer possible: it exceeds a spread", is_cut_off=True)
    return replace(absolute, trace=replace(trace, loop_start=absolute.trace.loop_start))


def _judged(followed: Followed, decide: Callable[[Trace], Verdict]) -> Replayed:
    try:
        verdict = decide(followed.trace)
        if is_due_to_rounding(verdict):
            raise Undecided("only with clocks that are rounded to whole units")
        return Replayed(followed, verdict)
    except NoViolation as answer:
        if followed.obstacle:
            return Replayed(followed, reason=followed.obstacle, is_unknown=followed.is_cut_off, fits=False)
        reason = f"its {plural(len(followed.trace), 'step')} can be taken, but {answer}"
        is_unknown = isinstance(answer, Undecided)
        return Replayed(followed, reason=reason, is_unknown=is_unknown, fits=not isinstance(answer, OpenLoop))


def _beyond_bounds(saved: SavedRun, model: Model) -> Replayed | None:
    """Return None if the model cannot be lifted."""
    ranges: dict[str, int] = {}
    lifted = lift(model, ranges)
    extensible = {} if lifted is None else extensible_ranges(lifted) | extensible_capacities(lifted)
    while lifted is not None:
        try:
            followed = _follow(lifted, saved)
            if (name := _exceeded_size(followed.trace.fault)) in extensible:
                raise TypeTooSmall(name)
            return _judged(followed, partial(_judge_beyond, saved, model, extensible))
        except TypeTooSmall as error:
            ranges[error.args[0]] = extensible.pop(error.args[0])
            lifted = lift(model, ranges)
    return None


def _exceeded_size(error: ModelFault | None) -> str | None:
    if isinstance(error, OutOfRange):
        return error.type.size_name
    return error.size.name if isinstance(error, Overflow) else None


def _judge_beyond(saved: SavedRun, model: Model, extensible: dict[str, int], trace: Trace) -> Verdict:
    """Hold a run of the lifted model to the standards of one that a search beyond the horizon has found."""
    if trace.loop_start is not None:  # a loop closes only after the ranges that it outgrows have been extended
        with suppress(OutOfWork):
            stepper = Stepper(trace.model, Work(_PROOF_WORK), extensible)
            walk = _as_walk(stepper, trace)
            stepper.follow(walk, walk.moves(trace.loop_start) * _ROUNDS)

    found = judge(trace, saved.property)
    assert found.trace is not None
    extent = replace(found.extent, limits=(Limit(LimitKind.WITHIN, saved.beyond or "of the model"),))
    verdict = replace(found, extent=extent).as_unknown(Stop(Cause.INCONCLUSIVE, found.reason), keeps_trace=False)

    with suppress(OutOfWork, ModelFault):
        stepper = Stepper(trace.model, Work(_PROOF_WORK), extensible)
        findings = FindingsBeyond(model, stepper, verdict)
        walk = _as_walk(stepper, found.trace)
        if is_spurious(trace.model, found.property, walk, found.trace.loop_start):
            raise Undecided("they pass a bound, and may violate it only because the model's numbers end")
        if found.trace.loop_start is None:
            verdict = findings.of_bad_state(walk)
        else:
            _, formula = select_properties(trace.model, [saved.property]).temporal[0]
            search = LoopSearch(stepper, resolve_atoms(trace.model, formula), Random(0))
            search.examine(walk, found.trace.loop_start)
            if search.found is None:
                raise OpenLoop("the loop does not repeat forever")
            verdict = findings.of_loop(search.found)

    if not has_counterexample(verdict):
        raise Undecided("they pass a bound, and there is no proof that they are a counterexample without it")
    return verdict


def _as_walk(stepper: Stepper, trace: Trace) -> Walk:
    walk = Walk([stepper.vertex(trace.initial)])
    for step in trace:
        same = stepper.moves_of(walk.last, step.step)
        if not same:
            raise Undecided(f"{step.step} is not tried beyond a bound")
        stepper.follow(walk, same)
    return walk
