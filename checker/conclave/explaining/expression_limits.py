"""Evaluates a user's expressions in a worker, since no signal interrupts a single operation such as ``9**9**9``.

A command sets its limits with ``limiting_expressions``. They end only the evaluation, so the verdicts are still shown.
"""

import io
import signal
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, redirect_stdout
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from conclave.base.deadline import ENDINGS, Cause, Deadline, OutOfTime, under_deadline, without_deadlines
from conclave.base.errors import ModelMistake
from conclave.base.interrupts import raise_interrupt

GRACE_SECONDS = 1.0
"""The processor time that an evaluation gets even after the deadline or Ctrl-C, so that a simple one has its value."""
BRIEF_SECONDS = 0.5
"""The processor time of an evaluation that a search has to wait for."""
_WALL_FACTOR = 5
"""A worker that sleeps, or gets no processor, is ended after this many times its processor time."""

OUT_OF_TIME = "out of time"
INTERRUPTED = "interrupted"
_REASONS = {Cause.TIME: OUT_OF_TIME, Cause.INTERRUPT: INTERRUPTED, Cause.MEMORY: "out of memory"}


@dataclass
class ExpressionLimits:
    """The limits of one command, and what its evaluations have found.

    is_interrupted: whether the user has pressed Ctrl-C, during the search or an evaluation.
    abandoned: for the source of each expression that a limit has ended, the reason.
    values: the values that are known, since several outputs show the same run.
    """

    deadline: Deadline = field(default_factory=Deadline)
    memory: int | None = None
    is_interrupted: bool = False
    abandoned: dict[str, str] = field(default_factory=dict)
    values: dict[object, Any] = field(default_factory=dict)


class Evaluation[T](NamedTuple):
    """The items that were computed. ``ending`` says why there are no more; it is empty if they are complete."""

    items: list[T]
    ending: str = ""


_limits: ContextVar[ExpressionLimits] = ContextVar("limits of expressions")


@contextmanager
def limiting_expressions() -> Iterator[ExpressionLimits]:
    """Yield the limits of all evaluations in the block, for the command to fill in."""
    token = _limits.set(ExpressionLimits())
    try:
        yield _limits.get()
    finally:
        _limits.reset(token)


def expression_limits() -> ExpressionLimits:
    return _limits.get(ExpressionLimits())


def evaluate_limited[T](compute: Callable[[], Iterable[T]]) -> Evaluation[T]:
    """Collect the items of ``compute()`` until a limit or Ctrl-C ends it."""
    limits = expression_limits()
    items: list[T] = []
    try:
        with _raising_ctrl_c():
            _collect(compute, items, GRACE_SECONDS, lambda: limits.is_interrupted or limits.deadline.is_over)
    except KeyboardInterrupt:
        limits.is_interrupted = True
        return Evaluation(items, INTERRUPTED)
    except (*ENDINGS, ModelMistake) as ending:
        reason = _reason(ending)
        return Evaluation(items, INTERRUPTED if reason == OUT_OF_TIME and limits.is_interrupted else reason)
    return Evaluation(items)


def evaluate_briefly[T](compute: Callable[[], Iterable[T]]) -> Evaluation[T]:
    """Collect the items of ``compute()`` for ``BRIEF_SECONDS``. Ctrl-C is left to the caller."""
    items: list[T] = []
    try:
        _collect(compute, items, BRIEF_SECONDS, lambda: True)
    except KeyboardInterrupt:
        raise
    except ENDINGS as ending:
        return Evaluation(items, _reason(ending))
    return Evaluation(items)


def _reason(ending: BaseException) -> str:
    if isinstance(ending, ModelMistake):
        return ending.problem
    return _REASONS.get(getattr(ending, "cause", Cause.MEMORY), str(ending))


def _collect[T](compute: Callable[[], Iterable[T]], items: list[T], seconds: float, is_due: Callable[[], bool]) -> None:
    """Append the items. Raise ``OutOfTime`` once the worker has had its ``seconds``, if it is due."""
    from conclave.base.channel import Channel
    from conclave.base.worker import Worker, wait_for_message

    wall = Deadline(_WALL_FACTOR * seconds)
    worker: Worker | None = None

    def is_late() -> bool:
        used = 0 if worker is None else worker.processor_seconds
        return is_due() and (wall.is_over or (wall.elapsed if used is None else used) > seconds)

    def serve(channel: Channel) -> None:
        sys.set_int_max_str_digits(0)  # the limit guards against long conversions, as the worker does
        with without_deadlines(), redirect_stdout(io.StringIO()):  # The author's code may print.
            for item in compute():
                channel.send(item)

    deadline = Deadline(is_needless=is_late)
    with without_deadlines(), under_deadline(deadline):
        try:
            worker = Worker("an expression", serve, memory=expression_limits().memory)
        except OSError:  # no process can be started
            items += compute()
            return

    with worker:
        while not worker.is_finished:
            if is_late():
                raise OutOfTime.after(deadline)
            wait_for_message([worker])
            for item in worker.messages():
                items.append(item)  # one by one, since the last message may raise


@contextmanager
def _raising_ctrl_c() -> Iterator[None]:
    """Let the first Ctrl-C raise, even where the caller defers it until its output is complete."""
    handler = signal.getsignal(signal.SIGINT)
    if threading.current_thread() is not threading.main_thread() or not callable(handler):
        yield
        return
    try:
        signal.signal(signal.SIGINT, raise_interrupt)
        yield
    finally:
        signal.signal(signal.SIGINT, handler)
