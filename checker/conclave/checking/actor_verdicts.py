"""Verdicts about actors: the usual engines answer, live actors confirm, and a note says what is assumed."""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from types import FrameType

from conclave.actors.actor import defines
from conclave.actors.audit import Audit
from conclave.actors.build import afresh
from conclave.actors.lost_events import lost_events
from conclave.actors.model import ActorSystem
from conclave.actors.predicates import always_none
from conclave.actors.process import REQUEST_NUMBERS
from conclave.actors.replay import confirm
from conclave.actors.tables import TABLES
from conclave.actors.unreached import unreached_lines
from conclave.base.deadline import GaveUp, end_alarm, until
from conclave.base.errors import UsageError
from conclave.base.numerals import grouped
from conclave.checking.engine import AUTO, EXPLORER
from conclave.checking.sizing import with_found_sizes
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.warnings import warn
from conclave.native.tables import HashedColumn
from conclave.runs.environment import NO_FAULTS, faults_in_words
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Verdict

_NEEDS_MODEL = {
    "every-n": "can be proved for every number of nodes",
    "cluster": "can be searched on many machines",
    "checkpoint": "can be searched with checkpoints",
}
_ONE_THREAD = 5_000
"""Searches of fewer states use one thread anyway."""
_IN_A_PAGE = 3_000_000
_PATIENCE = 1.0
"""Seconds for which Ctrl-C waits for a search to get to the end of a round."""


def answer_about_actors(request: Request, engine: str) -> Run:
    """What an engine says of actors. Raises ``UsageError`` for one that cannot call Python."""
    engine = EXPLORER if engine == AUTO else engine
    _refuse(request, engine)
    model = request.model
    assert isinstance(model, ActorSystem)
    numbered = len(model._tables.numbering.numbers)
    run = _search(request, engine)
    if _may_differ(request, run) and len(model._tables.numbering.numbers) > numbered:
        # Threads number new states in any order, and the numbers decide which of the shortest runs is shown.
        again = _search(replace(request, model=afresh(model), threads=1, tell=None), engine)
        run = again if [one.outcome for one in again.verdicts] == [one.outcome for one in run.verdicts] else run
    for verdict in run.verdicts:
        if verdict.trace is not None:
            confirm(verdict.trace)
    behavior = model._tables.behavior
    for kind, has_answered in behavior.bound_answers.items():
        if not has_answered:
            raise always_none(kind.is_within)
    for warning in lost_events(behavior):
        warn(model, warning)
    if engine == EXPLORER and run.figures is not None and run.figures.complete:
        has_faults = faults_in_words(model) != NO_FAULTS or model.delays != 0
        run = replace(run, unreached=unreached_lines(behavior, has_faults))
    return _told(_audited(request, run))


def with_all_steps(model: Model, properties: Sequence[str]) -> Model:
    """The model, once its tables hold every reachable step and what these state properties ask: for a page."""
    asked = Request(model, properties=(NO_MODEL_ERROR.name, *properties), most_states=_IN_A_PAGE, has_company=True)
    run = answer_about_actors(asked, EXPLORER)
    if run.figures is None or not run.figures.complete:
        error = run.verdict(NO_MODEL_ERROR.name)
        why = (
            f"more than {grouped(_IN_A_PAGE)} states"
            if error.outcome is Outcome.UNKNOWN
            else f"an error: {error.reason}"
        )
        raise UsageError(f"a page of actors needs all their steps, but the search ends at {why}; leave --output out")
    assert isinstance(run.model, ActorSystem)
    tables = run.model._tables
    for number in range(len(tables.numbering.states)):
        tables.views.row(number)
    return run.model


def _refuse(request: Request, engine: str) -> None:
    asked = [f"--{name}" for name in ("cluster", "checkpoint") if request.options.get(name)]
    if engine not in (EXPLORER, "simulate"):
        asked.append(f"--engine {engine}")
    if asked:
        offer = _NEEDS_MODEL.get(asked[0].split()[-1].removeprefix("--"), "can be given to a solver")
        raise UsageError(
            f"{asked[0]} does not work with an Actor, whose steps only Python can take; a model {offer} "
            "(conclave help language)"
        )


def _search(request: Request, engine: str) -> Run:
    def tell(verdict: Verdict) -> None:
        assert request.tell is not None
        if verdict.trace is not None:
            confirm(verdict.trace)
        request.tell(verdict)

    def watch(progress: Progress) -> None:
        if deferred:
            deferred.clear()
            raise KeyboardInterrupt
        if request.watcher is not None:
            request.watcher(progress)

    with _deferring_interrupts() as deferred:
        return with_found_sizes(replace(request, watcher=watch, tell=request.tell and tell), engine)


@contextmanager
def _deferring_interrupts() -> Iterator[list[float]]:
    """Ctrl-C cannot pass through machine code: while that has called Python, its time is noted in the list."""
    deferred: list[float] = []
    before = signal.getsignal(signal.SIGINT)

    def interrupt(number: int, frame: FrameType | None) -> None:
        inside = frame
        while inside is not None and inside.f_code is not HashedColumn.miss.__code__:
            inside = inside.f_back
        if inside is not None and (not deferred or inside is frame or time.monotonic() - deferred[0] < _PATIENCE):
            deferred.append(time.monotonic())
        else:
            (before if callable(before) else signal.default_int_handler)(number, frame)

    if threading.current_thread() is not threading.main_thread():
        yield deferred
        return
    signal.signal(signal.SIGINT, interrupt)
    try:
        yield deferred
    finally:
        signal.signal(signal.SIGINT, before)


def _may_differ(request: Request, run: Run) -> bool:
    """Whether another number of threads might have shown another run."""
    has_threads = request.threads != 1 and run.figures is not None and run.figures.states >= _ONE_THREAD
    has_time = not run.interrupted and (
        request.deadline.left is None or request.deadline.left > 2 * request.deadline.elapsed
    )
    return has_threads and has_time and not request.has_company and any(one.trace is not None for one in run.verdicts)


def _audited(request: Request, run: Run) -> Run:
    """The run, once live actors have been compared with its tables; without time for that, nothing holds."""
    assert isinstance(run.model, ActorSystem)
    if all(one.outcome is not Outcome.HOLDS for one in run.verdicts):
        return run
    try:
        with until(request.deadline):
            Audit(run.model._tables).run()
    except GaveUp as problem:
        end_alarm()
        why = f"{problem}, while live actors were being compared with the tables"
        unknown = (replace(one, outcome=Outcome.UNKNOWN, reason=why, vacuous=None) for one in run.verdicts)
        verdicts = (
            new if old.outcome is Outcome.HOLDS else old for old, new in zip(run.verdicts, unknown, strict=True)
        )
        return replace(run, verdicts=tuple(verdicts))
    figures = run.figures and replace(run.figures, total=request.deadline.elapsed)
    return replace(run, figures=figures, notes=(*run.notes, _assumptions(run.model)))


def _assumptions(model: ActorSystem) -> str:
    behavior, shape = model._tables.behavior, model._tables.shape
    kinds = dict.fromkeys(behavior.cast.kinds)
    seen = "what state() returns" if any(defines(kind, "state") for kind in kinds) else "its attributes"
    found = [f"an actor depends only on {seen}, its disk and its timers (tested with live objects, not proved)"]
    if names := sorted({name for kind in kinds for name in kind.harmless}):
        found.append(f"changes of {', '.join(names)} affect no actor")
    if shape.timed and not model.delays and not model.networks["net"].forgets_nothing:
        found.append("messages take less than a tick (see delays=)")
    found += [
        f"timers wait as {name} says"
        for name in ("awaits_message", "awaits_actor")
        if any(defines(kind, name) for kind in kinds)
    ]
    if behavior.makes_requests:
        found.append(f"no reply is {REQUEST_NUMBERS} requests late")
    return f"assumed: {'; '.join(found)}"


def _told(run: Run) -> Run:
    """The run in the words of actors: they have no rules to which a guard could be added."""
    assert isinstance(run.model, ActorSystem)
    endless = run.model._tables.numbering.endless

    def reason(verdict: Verdict) -> str:
        if verdict.reason.startswith(f"{TABLES.name} needs more room"):
            return endless or "the actors keep sending new messages and setting new timers; bound them with is_within"
        if verdict.reason.startswith("net needs more room"):
            return "messages pile up on a link. Bound the links with room=2"
        what, found, _ = verdict.reason.partition("can be repeated forever. ")
        remedy = (
            "Give duplicates= a number" if run.model.parameters["duplicates"] < 0 else "Bound the links with room=2"
        )
        return f"{what.replace(' of net ', ' ', 1)}{found}{remedy}" if found else verdict.reason

    verdicts = (replace(one, reason=reason(one)) if one.outcome is Outcome.UNKNOWN else one for one in run.verdicts)
    return replace(run, verdicts=tuple(verdicts), sizes=())
