"""Joins two kinds of random runs for a model with long durations.

Timed runs jump from deadline to deadline, and check invariants and LTL formulas. Runs of single ticks seldom get far,
but check the other properties, too.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from math import inf

from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible
from conclave.base.errors import ModelMistake
from conclave.base.numerals import format_count, plural
from conclave.base.text import Text
from conclave.checking.adapters.simulate.simulation import never_taken
from conclave.questions.time_method import Fallback, method_of_timed_runs
from conclave.questions.unknown import all_unknown, stopped_by
from conclave.refuting.timed.timed_runs import TimedRuns
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import DEFAULT_RUNS, RUNS
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import Carries, RelatedAnswer, Tried

_TIME_SHARE = 0.5


def simulate_with_durations(request: Request, with_ticks: Callable[[Request], Run]) -> Run:
    """Take the timed runs, and then let ``with_ticks`` take its own."""
    runs = TimedRuns(request)
    found: dict[str, Verdict] = {}
    lacks_ticks = method_of_timed_runs(request).fallback is Fallback.NONE_FOR_INSTANTS
    result = None
    try:
        # The runs of ticks report an invalid model, and may well get along with their own sizes and memory.
        with suppress(MemoryError) if lacks_ticks else suppress(ModelMistake, MemoryError):
            _take_runs(request, runs, found)
    except GaveUp as problem:
        if request.deadline.is_ctrl_c(problem):
            result = all_unknown(request, SIMULATE, stopped_by(problem, request.deadline))

    if result is None and lacks_ticks:
        reason = "with an Instant, random runs can only refute invariants and LTL formulas: use the default engine"
        result = all_unknown(request, SIMULATE, Stop(Cause.INCONCLUSIVE, reason))
    if result is None:
        result = with_ticks(_rest(request, found))
    result = decide(result, (RelatedAnswer(verdict, Carries.RUNS) for verdict in found.values()))
    if not runs.runs:
        return result
    result = decide(result, (Tried(name, trial) for name, trial in runs.trials().items()))
    verdicts = (_with_count(verdict, runs) for verdict in result.verdicts)
    return replace(result, verdicts=tuple(verdicts), notes=tuple(_notes(result, runs)))


def _take_runs(request: Request, runs: TimedRuns, found: dict[str, Verdict]) -> None:
    remaining = request.deadline.remaining
    count = request.option(RUNS)
    steps = runs.default_steps if count is None and remaining is None else inf
    share = Deadline(None if remaining is None else _TIME_SHARE * remaining)
    with interruptible(request.deadline), interruptible(share):
        for verdict in runs.verdicts(inf if count is None else count, steps):
            found[verdict.property] = verdict
            if request.listener.on_verdict is not None:
                request.listener.on_verdict(verdict)


def _rest(request: Request, found: dict[str, Verdict]) -> Request:
    """Return the request for the runs of ticks. If all is decided, they do not use up the time."""

    def report(verdict: Verdict) -> None:
        if request.listener.on_verdict is not None and verdict.property not in found:
            request.listener.on_verdict(verdict)

    if request.selection.names <= found.keys() and request.option(RUNS) is None:
        return request.with_options({**request.options, RUNS.name: DEFAULT_RUNS}).with_listener(on_verdict=report)
    return request.with_listener(on_verdict=report)


def _with_count(verdict: Verdict, runs: TimedRuns) -> Verdict:
    if verdict.outcome is not Outcome.UNKNOWN or verdict.property not in runs.passed:
        return verdict
    passed = runs.passed[verdict.property].total()
    count = f" in {plural(passed, 'timed run')} of up to {plural(runs.max_steps, 'step')}"
    return replace(verdict, reason=Text(verdict.reason, "; nothing found", count))


def _notes(result: Run, runs: TimedRuns) -> Iterator[str]:
    taken = +runs.taken
    refuted = {*map(never_taken, taken)}
    yield from (note for note in result.notes if note not in refuted)
    yield f"{plural(runs.runs, 'timed run')}, {plural(runs.steps, 'step')}, {plural(runs.rate, 'step')} per second"
    if taken:
        counts = (f"{rule} {format_count(count)}" for rule, count in taken.items())
        yield DetailNote(f"steps of timed runs by rule: {', '.join(counts)}")
