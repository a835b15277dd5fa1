"""The alarm of a time limit may ring where Python cannot raise an exception."""

import os
import signal
import sys
import weakref
from contextlib import suppress

import pytest

from conclave.base.channel import Channel
from conclave.base.deadline import Deadline, time_limit
from conclave.base.worker import Worker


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


@pytest.mark.parametrize("end", [Worker.stop, lambda worker: None], ids=["stopped", "dropped"])
def test_a_worker_leaves_no_zombie(end, monkeypatch):
    wait = os.waitpid
    workers = [Worker("idle", Channel.receive)]
    child = workers[0].pid
    with monkeypatch.context() as patch, suppress(KeyboardInterrupt), time_limit(Deadline(600)):
        patch.setattr(os, "waitpid", lambda *arguments: ring() or wait(*arguments))
        end(workers.pop())
    with pytest.raises(ChildProcessError):
        wait(child, 0)


def test_a_worker_hears_its_own_alarm():
    def work(channel):
        with suppress(KeyboardInterrupt), time_limit(Deadline(600)):
            ring()
            channel.send("deaf")
        channel.send("interrupted")

    with Worker("ringing", work) as worker:
        assert worker.receive() == "interrupted"
