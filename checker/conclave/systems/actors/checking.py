"""Verdicts for actor systems: an engine checks the tabulated steps, and live actors confirm its results.

``ActorCheck.check`` lets an engine search the model while the tables grow. Its verdicts are only as good as the tables,
so each counterexample is replayed on live actors (``replay.py``), and "holds" stands only after the tests for a
timelock (``timelock.py``) and for hidden state (``audit.py``). If time runs out before those end, the verdict is
"unknown". Only engines that can call back into Python are accepted; solvers and clusters cannot.
"""

import signal
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from types import FrameType

from conclave.base.deadline import (
    Cause,
    Deadline,
    GaveUp,
    cancel_alarm,
    interruptible,
    note_interrupt,
    under_deadline,
)
from conclave.base.errors import UsageError
from conclave.base.numerals import format_count
from conclave.base.text import Summarized, Text
from conclave.base.work import is_metered
from conclave.language.diagnostics.mistakes import raise_all
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.native.tables import HashedColumn
from conclave.semantics.requests.checker import CodeChecker, EngineCall
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER, POR, SIMULATE
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.reasons import detail
from conclave.semantics.results.scope_text import NO_FAULTS, describe_faults
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld
from conclave.semantics.traces.trace import Trace
from conclave.systems.actors.actor import overrides
from conclave.systems.actors.audit import audit_of
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.dead_handlers import dead_code_in_steps
from conclave.systems.actors.endless import search_or_simulate
from conclave.systems.actors.growth import growth_in, probe_growth, probe_rare_growth
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.predicates import always_none_error
from conclave.systems.actors.process import REQUEST_NUMBERS
from conclave.systems.actors.replay import confirm
from conclave.systems.actors.tables import TABLES
from conclave.systems.actors.timelock import withhold_if_time_stops, withholding_untested_results
from conclave.systems.actors.unreached import unreached_lines
from conclave.verdicts.timing.common_start import assumed_start

_MODEL_ONLY_FEATURES = {
    "every-n": "can be proved for every number of nodes",
    "cluster": "can be searched on many machines",
    "checkpoint": "can be searched with checkpoints",
}
_NEVER_QUIESCENT = DetailNote(
    "the actors are never quiescent, as with heartbeats, so it is recovery that checks their agreement"
)
_MIN_PARALLEL_STATES = 5_000
"""Smaller searches always run in one thread."""
_MAX_PAGE_STATES = 3_000_000
_INTERRUPT_GRACE_SECONDS = 1.0
"""How long Ctrl-C waits for the search to finish its round."""
_LATE_PROBE_SECONDS = 0.5
"""Each of the two probes for a growing number may take runs for this long after the time limit."""


class ActorCheck:
    """One check of actors."""

    def __init__(self, call: EngineCall, has_live_runs: bool = False) -> None:
        self._has_live_runs = has_live_runs
        self._call = call
        self._confirmed: list[Trace] = []

    def check(self, request: Request, engine: str) -> Run:
        """Raise ``UsageError`` if the engine cannot call Python."""
        if engine == AUTO:
            search = partial(search_or_simulate, search=self._search, has_live_runs=self._has_live_runs)
            engine = EXPLORER
        else:
            search = partial(self._search, engine=engine)
        reject_unsupported(request, engine)
        request = withholding_untested_results(request)
        if is_metered():  # the work of a step depends on the history by which some thread first reaches its state
            request = request.with_resources(threads=1)

        model = request.model
        assert isinstance(model, ActorSystem)
        known_states = len(model._tables.numbering.numbers)
        result = search(request)
        if _should_rerun(request, result) and len(model._tables.numbering.numbers) > known_states:
            # Threads number new states in any order, which affects the counterexample. One thread is reproducible.
            rerun = search(request.about(rebind(model)).with_resources(threads=1).with_listener(on_verdict=None))
            if [v.outcome for v in rerun.verdicts] == [v.outcome for v in result.verdicts]:
                result = rerun

        if any(verdict.property == "agreement" and verdict.vacuous for verdict in result.verdicts):
            result = replace(result, notes=(*result.notes, _NEVER_QUIESCENT))
        for verdict in result.verdicts:
            self._confirm(verdict.trace)

        result = _with_findings(model, result, engine)
        with _deferring_interrupts(request.with_listener(on_progress=None)) as quiet:
            result = withhold_if_time_stops(quiet, result)
        return _reword_reasons(self._audit(request, result))

    def _search(self, request: Request, engine: str) -> Run:
        def on_verdict(verdict: Verdict) -> None:
            assert request.listener.on_verdict is not None
            self._confirm(verdict.trace)
            request.listener.on_verdict(verdict)

        def on_progress(progress: Progress) -> None:
            assert isinstance(request.model, ActorSystem)
            request.report_progress(
                replace(progress, describe_growth=partial(growth_in, request.model._tables.behavior))
            )

        watched = request.with_listener(
            on_verdict=request.listener.on_verdict and on_verdict,
            on_progress=request.listener.on_progress and on_progress,
        )
        with _deferring_interrupts(watched) as wrapped:
            return self._call(wrapped, engine)

    def _confirm(self, trace: Trace | None) -> None:
        """A run that was reported during the search is often the final one, too."""
        if trace is not None and not any(_is_same_run(trace, known) for known in self._confirmed):
            confirm(trace)
            self._confirmed.append(trace)

    def _audit(self, request: Request, result: Run) -> Run:
        """Compare live actors with the tables. If time runs out, downgrade "holds" to "unknown"."""
        assert isinstance(result.model, ActorSystem)
        if all(verdict.outcome is not Outcome.HOLDS for verdict in result.verdicts):
            return result

        try:
            with interruptible(request.deadline):
                audit_of(result.model._tables.behavior, result.model._tables).run()
        except GaveUp as problem:
            cancel_alarm()
            reason = f"{problem}, while live actors were being compared with the tables"
            return withheld(result, Stop(problem.cause, reason), lambda verdict: verdict.outcome is Outcome.HOLDS)
        stats = result.figures and replace(result.figures, total=request.deadline.elapsed)
        start = [] if result.model._tables.behavior.describes_start else assumed_start(result.model)
        result = replace(result, figures=stats).assuming(_describe_assumptions(result.model))
        return result.with_assumptions(lambda _: start)


def _describe_assumptions(model: ActorSystem) -> dict[str, str]:
    """Return what a verdict "holds" assumes: each line, with the subject that suites store."""
    behavior = model._tables.behavior
    classes = dict.fromkeys(behavior.config.classes)
    parts = behavior.describe_assumptions()

    if harmless := sorted({name for member in classes for name in member.harmless}):
        parts[f"changes of {', '.join(harmless)} affect no actor"] = f"harmless {len(harmless)}"
    has_instant_messages = not (model.delays or behavior.has_latency or model.networks["net"].is_monotonic)
    if model._tables.shape.timed and has_instant_messages:
        parts[Summarized("messages take less than a tick (see delays=)", "messages are faster than any timer")] = (
            "no delays"
        )
    for hook in ("awaits_message", "awaits_actor"):
        if any(overrides(member, hook) for member in classes):
            parts[f"timers wait as {hook} says"] = hook
    if behavior.makes_requests:
        parts[f"no reply is {REQUEST_NUMBERS} requests late"] = "late replies"
    return parts


def _is_same_run(first: Trace, second: Trace) -> bool:
    has_same_steps = [(one.before, one.step) for one in first] == [(one.before, one.step) for one in second]
    return has_same_steps and first.model is second.model and first.loop_start == second.loop_start


def tabulate_all_steps(checker: CodeChecker, properties: Sequence[str], call: EngineCall) -> Model:
    """Return the model with every reachable step, and the inputs of ``properties``, tabulated for an HTML page."""
    names = (NO_MODEL_ERROR.name, *properties)
    request = Request(checker.model, properties=names, max_states=_MAX_PAGE_STATES, has_company=True)
    result = checker.check(request, EXPLORER, call)
    if not result.is_complete:
        error = result.verdict(NO_MODEL_ERROR.name)
        limit = f"more than {format_count(_MAX_PAGE_STATES)} states"
        cause = limit if error.outcome is Outcome.UNKNOWN else f"an error: {error.reason}"
        raise UsageError(f"a page of actors needs all their steps, but the search ends at {cause}; leave --output out")

    assert isinstance(result.model, ActorSystem)
    tables = result.model._tables
    for number in range(len(tables.numbering.states)):
        tables.views.row(number)
    return result.model


def _with_findings(model: ActorSystem, result: Run, engine: str) -> Run:
    """Report what the steps have shown of the code: idle handlers, unreached lines, and values that cannot be sent."""
    behavior = model._tables.behavior
    for kind, has_answered in behavior.bound_has_result.items():
        if not has_answered:
            raise always_none_error(kind.is_within)
    raise_all(dead_code_in_steps(behavior))

    if engine == EXPLORER and result.is_complete:
        has_faults = describe_faults(model) != NO_FAULTS or model.delays != 0
        result = replace(result, unreached=unreached_lines(behavior, has_faults))

    for message in model._tables.numbering.messages:
        behavior.portability.check("send", [0, message.value])
    return replace(result, notes=(*result.notes, *behavior.portability_notes()))


def reject_unsupported(request: Request, engine: str) -> None:
    unsupported = [f"--{name}" for name in ("cluster", "checkpoint") if request.options.get(name)]
    if engine not in (EXPLORER, POR, SIMULATE):
        unsupported.append(f"--engine {engine}")
    if unsupported:
        feature = _MODEL_ONLY_FEATURES.get(unsupported[0].split()[-1].removeprefix("--"), "can be given to a solver")
        problem = f"{unsupported[0]} does not work with an Actor, whose steps only Python can take"
        raise UsageError(f"{problem}; a model {feature} (conclave help language)")


@contextmanager
def _deferring_interrupts(request: Request) -> Iterator[Request]:
    """Defer Ctrl-C during callbacks from machine code, which an exception cannot unwind.

    Yield a request that raises it at the next progress report. A step with many outcomes raises it itself.
    """
    deferred: list[float] = []
    pending = Deadline()
    old_handler = signal.getsignal(signal.SIGINT)

    def interrupt(number: int, frame: FrameType | None) -> None:
        caller = frame
        while caller is not None and caller.f_code is not HashedColumn.miss.__code__:
            caller = caller.f_back
        is_in_callback = caller is not None

        # A second Ctrl-C after the grace period gets through, in case a handler never returns.
        if is_in_callback and (
            not deferred or caller is frame or time.monotonic() - deferred[0] < _INTERRUPT_GRACE_SECONDS
        ):
            note_interrupt(number)
            deferred.append(time.monotonic())
            pending.is_interrupted |= number != signal.SIGALRM  # the alarm repeats by itself
        elif callable(old_handler):
            old_handler(number, frame)
        else:
            signal.default_int_handler(number, frame)

    def on_progress(progress: Progress) -> None:
        if deferred:
            deferred.clear()
            pending.is_interrupted = False
            raise KeyboardInterrupt
        if request.listener.on_progress is not None:
            request.listener.on_progress(progress)

    wrapped = request.with_listener(on_progress=on_progress)
    if threading.current_thread() is not threading.main_thread():
        yield wrapped
        return
    signal.signal(signal.SIGINT, interrupt)
    try:
        with under_deadline(pending):
            yield wrapped
    finally:
        signal.signal(signal.SIGINT, old_handler)


def _should_rerun(request: Request, result: Run) -> bool:
    """Return whether the counterexample may depend on the thread count and there is time to search again."""
    has_threads = request.threads != 1 and result.figures is not None and result.figures.states >= _MIN_PARALLEL_STATES
    remaining = request.deadline.remaining
    has_time = not result.interrupted and (remaining is None or remaining > 2 * request.deadline.elapsed)
    is_found = any(v.trace is not None and v.engine == EXPLORER for v in result.verdicts)
    return has_threads and has_time and not request.resources.has_company and is_found


def _with_late_probe(deadline: Deadline) -> Deadline:
    """Count in processor time, so that a busy machine names as much."""
    end = time.process_time() + _LATE_PROBE_SECONDS
    return Deadline(is_needless=lambda: deadline.is_over and time.process_time() > end)


def explain_growth(result: Run, deadline: Deadline) -> Run:
    """If a search ran out of time or memory and some number keeps growing, name it: more time would not help."""
    assert isinstance(result.model, ActorSystem)
    numbering = result.model._tables.numbering
    causes = {v.cause for v in result.verdicts} & {Cause.TIME, Cause.MEMORY}
    if not causes or result.is_complete or numbering.behavior.config.is_widened:  # widening has a time of its own
        return result
    growth = probe_growth(numbering.behavior, until=_with_late_probe(deadline))
    growth = growth or probe_rare_growth(numbering.behavior, until=_with_late_probe(deadline))
    if not growth:
        return result

    def explained(verdict: Verdict) -> Verdict:
        if verdict.cause is None or verdict.cause not in causes:
            return verdict
        return replace(
            verdict, reason=Text(verdict.preamble, f"out of {verdict.cause.value}", detail(": ", "; "), growth)
        )

    return replace(result, verdicts=tuple(map(explained, result.verdicts)))


def _reword_reasons(result: Run) -> Run:
    """Rephrase the reasons for actors, which have no rules to add a guard to."""
    assert isinstance(result.model, ActorSystem)
    growth = result.model._tables.numbering.unbounded_reason

    def reason(verdict: Verdict) -> str:
        if verdict.exceeded == TABLES.name:
            return growth or "the actors keep sending new messages and setting new timers; bound them with is_within"
        if verdict.exceeded in ("net", "tcp"):
            return "messages pile up on a link. Bound the links with room=2"
        return verdict.reason

    verdicts = (replace(v, reason=reason(v)) if v.outcome is Outcome.UNKNOWN else v for v in result.verdicts)
    return replace(result, verdicts=tuple(verdicts), sizes=())
