"""The alarm of a time limit may ring where Python cannot raise an exception."""

import signal
import sys
import weakref

import pytest

from conclave.base.deadline import Deadline, time_limit


def ring(*_):
    signal.raise_signal(signal.SIGALRM)


def in_a_weak_reference(action):
    target = set()
    reference = weakref.ref(target, action)
    del target
    assert reference() is None


def in_a_dropped_generator(action):
    def generator():
        try:
            yield
        finally:
            action()

    next(generator())


@pytest.mark.parametrize("call", [in_a_weak_reference, in_a_dropped_generator])
def test_only_other_errors_are_printed(call, monkeypatch):
    printed = []
    monkeypatch.setattr(sys, "unraisablehook", lambda details: printed.append(details.exc_type))
    hook = sys.unraisablehook
    with time_limit(Deadline(600)):
        call(ring)
        call(lambda *_: 1 / 0)
    assert printed == [ZeroDivisionError]
    assert sys.unraisablehook is hook
