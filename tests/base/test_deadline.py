"""Work that goes on until a deadline, or until somebody interrupts it."""

from __future__ import annotations

import os
import signal
import sys
import time

import pytest

from conclave.base.deadline import Cause, Deadline, GaveUp, Interrupted, check_deadlines, interruptible, time_limit
from conclave.checking.run_engine import run_engine
from conclave.engines.smt.effort import METHODS
from conclave.models.bully import Bully
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run


def test_without_a_deadline_work_continues() -> None:
    check_deadlines()
    with interruptible(Deadline()):
        check_deadlines()


def test_a_poll_runs_the_scheduler_and_a_reading_does_not() -> None:
    def cancel() -> None:
        deadline.is_cancelled = True

    deadline = Deadline(run_scheduler=cancel)
    with time_limit(deadline), interruptible(deadline):
        assert deadline.remaining is None
        assert not deadline.is_cancelled
        with pytest.raises(GaveUp):
            check_deadlines()
    assert deadline.remaining == 0


@pytest.mark.parametrize(("outer", "inner"), [(0.0, None), (None, 0.0), (0.0, 100.0)])
def test_nested_work_has_both_deadlines(outer: float | None, inner: float | None) -> None:
    with (
        interruptible(Deadline(outer)),
        interruptible(Deadline(inner)),
        pytest.raises(GaveUp, match="out of time after 0 s"),
    ):
        check_deadlines()
    check_deadlines()


def test_an_inner_deadline_ends_with_its_block() -> None:
    with interruptible(Deadline()):
        with interruptible(Deadline(0.0)):
            pass
        check_deadlines()


def test_an_interrupt_is_raised_at_the_next_poll() -> None:
    before = signal.getsignal(signal.SIGINT)
    with interruptible(Deadline()):
        os.kill(os.getpid(), signal.SIGINT)
        with pytest.raises(Interrupted, match="interrupted after 0 s"):
            check_deadlines()
        with pytest.raises(KeyboardInterrupt):
            os.kill(os.getpid(), signal.SIGINT)
            check_deadlines()
    assert signal.getsignal(signal.SIGINT) is before


def test_an_inner_interrupt_interrupts_outer_work() -> None:
    before = signal.getsignal(signal.SIGINT)
    whole, part, later = Deadline(), Deadline(), Deadline()
    with interruptible(whole):
        with interruptible(part):
            os.kill(os.getpid(), signal.SIGINT)
            for deadline in (whole, part):
                with pytest.raises(Interrupted):
                    deadline.check_time()
            with pytest.raises(KeyboardInterrupt):
                os.kill(os.getpid(), signal.SIGINT)
                check_deadlines()
        with pytest.raises(Interrupted):
            check_deadlines()
        with interruptible(later), pytest.raises(Interrupted):
            later.check_time()
    assert signal.getsignal(signal.SIGINT) is before


def test_an_interrupt_that_is_never_polled_is_not_lost() -> None:
    is_over = False
    with pytest.raises(Interrupted), interruptible(Deadline()):
        os.kill(os.getpid(), signal.SIGINT)
        is_over = True
    assert is_over


@pytest.fixture
def patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """Loading modules may take longer on a busy machine than is allowed after a deadline."""
    monkeypatch.setattr("conclave.base.deadline.GRACE_SECONDS", 60.0)


def everything_is_unknown(run: Run) -> None:
    assert {verdict.outcome for verdict in run.verdicts} == {Outcome.UNKNOWN}
    assert all("while the model was being compiled" in (verdict.reason or "") for verdict in run.verdicts)
    assert {verdict.property for verdict in run.verdicts} >= {"uniqueness", "termination"}


@pytest.mark.usefixtures("patience")
@pytest.mark.parametrize("engine", METHODS)
def test_compiling_a_model_for_z3_takes_no_longer_than_allowed(engine: str) -> None:
    everything_is_unknown(run_engine(Request(Bully(n=3), "bully", [], deadline=Deadline(0.0)), engine))


@pytest.mark.usefixtures("patience")
def test_compiling_a_model_for_the_explorer_takes_no_longer_than_allowed() -> None:
    everything_is_unknown(run_engine(Request(Bully(n=3), "bully", [], 1 << 30, deadline=Deadline(0.0))))


class Slow:
    """Takes longer to go than a deadline allows, as compiled code may."""

    def __del__(self) -> None:
        self.release()

    def release(self) -> None:
        end = time.monotonic() + 0.6
        while time.monotonic() < end:
            pass


def test_a_deadline_does_not_fire_in_a_finalizer(monkeypatch: pytest.MonkeyPatch) -> None:
    dropped: list[object] = []
    monkeypatch.setattr(sys, "unraisablehook", dropped.append)
    with pytest.raises(GaveUp), time_limit(Deadline(0.0)):
        Slow()
        while True:
            pass
    assert dropped == []


def test_no_deadline_leaks_after_an_interrupt_at_a_block_boundary() -> None:
    from conclave.base.deadline import under_deadline

    with time_limit(Deadline()), under_deadline(Deadline(0.0)):
        never_left = under_deadline(Deadline(0.0))
        never_left.__enter__()
    check_deadlines()
    never_left.gen.close()  # as the garbage collector does, at any later time
    check_deadlines()
    with time_limit(Deadline()):
        never_left = under_deadline(Deadline(0.0))
        never_left.__enter__()
    check_deadlines()


@pytest.mark.parametrize("ending", [KeyboardInterrupt(), Interrupted(), Cause.INTERRUPT])
def test_an_interrupt_is_ctrl_c_only_while_time_is_left(ending):
    assert Deadline().is_ctrl_c(ending) and Deadline(1000).is_ctrl_c(ending)
    assert Deadline(0).cause_of(ending) is Deadline(is_cancelled=True).cause_of(ending) is Cause.TIME
