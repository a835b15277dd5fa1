"""Replays reported runs on live actors, to confirm them or to step through them in a debugger."""

import inspect
import sys
import traceback
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from functools import partial

from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.language.tables import ROW_LOCK
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import format_step
from conclave.systems.actors.actor import HANDLERS, Actor, Actors
from conclave.systems.actors.audit import audit_of
from conclave.systems.actors.local import LocalState, MoveOutcome
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.sandbox import capture_output
from conclave.systems.actors.steps import outcome_of

_LOOP_ITERATIONS = 3
"""Number of times that the loop of a lasso is replayed."""


def _system(model: Model) -> ActorSystem:
    if not isinstance(model, ActorSystem):
        raise UsageError(f"{type(model).__name__} is a model: only runs of an Actor are replayed on live objects")
    return model


def _moves(trace: Trace) -> list[tuple[TraceStep, LocalState, MoveOutcome]]:
    results = ((step, outcome_of(_system(trace.model), step.rule, step.step, step.before)) for step in trace)
    return [(step, *pair) for step, pair in results if pair is not None]


def confirm(trace: Trace) -> None:
    """Raise ``ModelMistake`` unless live actors agree with the tables in every step of a run."""
    moves = _moves(trace)
    if trace.loop_start is not None:
        loop = [move for move in moves if move[0].number > trace.loop_start]
        moves += loop * (_LOOP_ITERATIONS - 1)
    tables = _system(trace.model)._tables
    audit_of(tables.behavior, tables).follow([(local, outcome) for _, local, outcome in moves])


def classes_of(model: Model) -> list[type[Actor]]:
    return list(dict.fromkeys(_system(model)._tables.behavior.config.classes))


@contextmanager
def prepared_step(model: Model, step: TraceStep) -> Iterator[Callable[[], object]]:
    """Yield a function that silently executes one step of a run on a live actor."""
    result = outcome_of(_system(model), step.rule, step.step, step.before)
    if result is None or result[1].move is None:
        yield lambda: None
        return
    behavior = _system(model)._tables.behavior
    with ROW_LOCK, capture_output(), closing(behavior.replay(result[0])) as process, suppress(Exception, SystemExit):
        yield partial(process.take, result[1].move)


def replay(trace: Trace, before_step: Callable[[TraceStep], None] | None = None) -> Actors:
    """Replay a run in this thread and return the live actors. Output, exceptions and breakpoints are not caught."""
    moves = _moves(trace)
    numbering = _system(trace.model)._tables.numbering
    live = [numbering.behavior.new_process(local.me) for local in numbering.initial]
    # A start that no other actor can observe is no step of the trace.
    for process, local in zip(live, numbering.initial, strict=True):
        for move in local.history():
            process.take(move)

    for step, local, outcome in moves:
        if before_step is not None:
            before_step(step)
        if outcome.move is not None:
            live[local.me].take(outcome.move)
    return Actors(live)


def debug(trace: Trace) -> None:
    """Replay a run under ``pdb``, stopping when a step enters the user's code and at exceptions."""
    import pdb
    from bdb import BdbQuit

    debugger = pdb.Pdb(nosigint=True)
    methods = [inspect.unwrap(getattr(cls, name)) for cls in classes_of(trace.model) for name in HANDLERS]
    entries = {f.__code__ for f in methods if inspect.isfunction(f) and f.__module__ != Actor.__module__}

    def enter(frame: object, event: str, argument: object) -> object:
        caller = sys._getframe(1)
        if caller.f_code not in entries:
            return None
        # From here on pdb traces, as if the user had typed ``next`` in the handler.
        sys.settrace(None)
        debugger.reset()
        debugger.botframe = caller.f_back
        debugger.set_next(caller)
        sys.settrace(debugger.trace_dispatch)
        return debugger.trace_dispatch

    def before_step(step: TraceStep) -> None:
        sys.settrace(None)
        print(f"\nstep {step.number}: {format_step(trace.model, step)}")
        sys.settrace(enter)  # type: ignore[arg-type]

    before = sys.gettrace()
    try:
        replay(trace, before_step)
    except BdbQuit:
        pass
    except Exception as error:
        sys.settrace(None)
        print(*traceback.format_exception_only(error), end="")
        pdb.post_mortem(error.__traceback__)
    finally:
        sys.settrace(before)
