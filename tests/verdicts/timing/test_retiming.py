"""The query that turns a widened run into steps of drift can be stopped."""

import signal
from threading import Event

import pytest
import z3

from conclave.base.deadline import Cause, Deadline
from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from tests.engines.zones.clock_models import Handover

_NEVER_SECONDS = 60


@pytest.mark.parametrize("cause", [Cause.TIME, Cause.INTERRUPT])
def test_an_endless_query_is_stopped(cause: Cause, monkeypatch) -> None:
    deadline = Deadline(has_grace=False)
    stopped = Event()

    def endless(_):
        if cause is Cause.TIME:
            deadline.is_cancelled = True
        else:
            signal.raise_signal(signal.SIGINT)
        assert stopped.wait(_NEVER_SECONDS)
        return z3.unknown

    monkeypatch.setattr(z3.Optimize, "check", endless)
    monkeypatch.setattr(z3.Context, "interrupt", lambda _: stopped.set())
    result = run_engine(Request(Handover(hold=9851, drift=150), properties=["uniqueness"], deadline=deadline))
    assert stopped.is_set()
    assert result.verdict("uniqueness").cause is cause
