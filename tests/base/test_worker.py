"""Work in another process: its messages, its failures, pauses, and its end."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
import time

import pytest

from conclave.base.deadline import Deadline, OutOfMemory, under_deadline
from conclave.base.errors import ModelMistake, Position
from conclave.base.waiting import Threads, start_in_thread
from conclave.base.worker import Worker, WorkerFailed, WorkerKilled, wait_for_message

pytestmark = pytest.mark.quick
on_linux = pytest.mark.skipif(sys.platform != "linux", reason="it needs /proc, or signals from sockets")


def test_messages_go_both_ways_whatever_their_size():
    def echo(channel):
        while True:
            channel.send(channel.receive())

    with Worker("echo", echo) as worker:
        for message in (None, b"", bytes(range(256)) * 20_000, {"a": 1}):
            worker.send(message)
            assert worker.receive() == message


def test_an_exception_comes_back_with_its_traceback_after_the_messages():
    def divide(channel):
        channel.send("first")
        return 1 / 0

    worker = Worker("the divider", divide)
    assert worker.receive() == "first"
    with pytest.raises(WorkerFailed, match=r"(?s)the divider has failed.*in divide.*ZeroDivisionError"):
        worker.receive()


def test_an_invalid_model_stays_one():
    def refuse(channel):
        raise ModelMistake("problem", "remedy", Position("model.py", 3, 1))

    with pytest.raises(ModelMistake) as raised:
        Worker("refusal", refuse).receive()
    assert (raised.value.remedy, raised.value.position.line) == ("remedy", 3)


def test_a_worker_that_is_killed_is_named():
    with pytest.raises(WorkerKilled, match="the process of bdd was killed"):
        Worker("bdd", lambda channel: os.kill(os.getpid(), signal.SIGKILL)).receive()


@on_linux
def test_a_worker_ends_beyond_its_memory():
    with pytest.raises(OutOfMemory, match="more than 16 MB"):
        Worker("hoarder", lambda channel: (b"x" * (400 << 20), time.sleep(600)), memory=16 << 20).receive()


def test_a_pause_in_the_middle_of_a_message_blocks_nobody():
    message = b"x" * (20 << 20)
    with Worker("talker", lambda channel: channel.send(message), is_scheduled=True) as worker:
        worker.set_paused(False)
        wait_for_message([worker])
        worker.set_paused(True)
        assert os.WIFSTOPPED(os.waitpid(worker.pid, os.WUNTRACED)[1])
        assert list(worker.messages()) == []

        worker.set_paused(False)
        assert worker.receive() == message


def test_a_worker_begins_although_a_pause_of_its_parent_has_caught_it():
    """Until its parent gives it a process group, it gets the parent's signals: perhaps SIGSTOP, but not SIGCONT."""
    with Worker("latecomer", lambda channel: channel.send("begun"), is_scheduled=True) as worker:
        os.kill(worker.pid, signal.SIGSTOP)
        assert os.WIFSTOPPED(os.waitpid(worker.pid, os.WUNTRACED)[1])

        worker.set_paused(False)
        with under_deadline(Deadline(60)):
            assert worker.receive() == "begun"


PARENT = """
import os, signal
from conclave.base.worker import Worker

def hold_the_gil(channel):
    signal.alarm(300)
    channel.send("busy")
    sum(range(10**15))

def nest(channel):
    inner = Worker("inner", hold_the_gil, is_quiet=False)
    inner.receive()
    hold_the_gil(channel)

workers = [Worker("outer", nest, is_scheduled=True, is_quiet=False) for _ in range(2)]
for worker in workers:
    worker.set_paused(False)
    worker.receive()
workers[0].set_paused(True)
os.kill(os.getpid(), signal.SIGKILL)
"""


@on_linux
def test_no_descendant_outlives_a_parent_that_is_killed():
    """The pipe of standard error ends only when all processes that have it are gone."""
    ended = subprocess.run([sys.executable, "-c", PARENT], stderr=subprocess.PIPE, timeout=200)
    assert (ended.returncode, ended.stderr) == (-signal.SIGKILL, b"")


@pytest.mark.parametrize("start", [start_in_thread, Threads(1).submit])
def test_a_fork_waits_for_a_thread_that_holds_a_lock(start):
    lock = threading.Lock()
    is_awaited = threading.Event()
    lock.acquire()
    start(lambda: (is_awaited.wait(), lock.release()))
    with under_deadline(Deadline(run_scheduler=is_awaited.set)):
        worker = Worker("copy", lambda channel: channel.send(lock.locked()))
    is_awaited.set()
    assert worker.receive() is False


def test_a_task_of_a_thread_does_not_wait_for_itself():
    with pytest.raises(OSError, match="cannot fork"):
        start_in_thread(lambda: Worker("copy", print)).result()
