"""When ``check`` returns, no thread or process of Conclave is at work, however the check has ended."""

import os
import signal
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path

import pytest

from conclave import check
from conclave.base.channel import Channel
from conclave.base.deadline import Cause
from conclave.base.waiting import start_in_thread
from conclave.base.worker import FreshWorker, contained
from conclave.checking.engine import engines
from conclave.engines.bdd.diagrams import new_manager
from conclave.engines.bdd.forking import release_managers
from tests.random_cases import large, middle

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")


def at_work() -> set[object]:
    """The children of this process, and its threads except those of a pool that wait for a task."""
    threads = {thread for thread, frame in sys._current_frames().items() if frame.f_code.co_name != "_worker"}
    children = set()
    for file in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            if int(file.read_text().rpartition(")")[2].split()[1]) == os.getpid():
                children.add(file.parent)
    return threads | children


@pytest.fixture(autouse=True)
def _nothing_is_left():
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    before = at_work()
    yield
    signal.signal(signal.SIGINT, handler)
    assert at_work() <= before


OPERATIONS = {
    "bdd": "conclave.engines.bdd.prover.Attempt",
    "por": "conclave.engines.confluence.reduction.AbstractSystem",
}


@pytest.mark.parametrize("engine", OPERATIONS)
@pytest.mark.parametrize("cause", [Cause.INTERRUPT, middle(Cause.TIME)])
def test_an_operation_that_cannot_be_interrupted_is_ended(engine, cause):
    """In a new process, since other tests may have left managers of OxiDD in this one."""
    code = f"from {__name__} import *; stop_endless_operation({engine!r}, {cause})"
    subprocess.run([sys.executable, "-c", code], cwd=Path(__file__).parents[2], check=True, timeout=300)


def stop_endless_operation(engine, cause):
    signal.signal(signal.SIGINT, signal.default_int_handler)
    caller = os.getpid()

    def endless(*_):
        if cause is Cause.INTERRUPT:
            os.kill(caller, signal.SIGINT)
        time.sleep(600)

    pytest.MonkeyPatch().setattr(OPERATIONS[engine], endless)
    result = check("bully", n=2, properties="uniqueness", engine=engine, seconds=2 if cause is Cause.TIME else None)
    assert result.verdict("uniqueness").cause is cause
    assert result.interrupted == (cause is Cause.INTERRUPT)
    assert at_work() == {threading.get_ident()}


@pytest.mark.parametrize("engine", OPERATIONS)
def test_a_process_with_a_manager_of_oxidd_is_not_forked(engine, monkeypatch):
    manager = new_manager(1 << 12)
    while release_managers():  # its threads have yet to name themselves
        time.sleep(0.01)
    monkeypatch.setattr(os, "fork", None)
    assert check("bully", n=2, properties="uniqueness", engine=engine, threads=1).holds
    del manager


@pytest.mark.parametrize("engine", engines())
@pytest.mark.parametrize("by_ctrl_c", [False, True])
@pytest.mark.parametrize("seconds", [middle(2), large(0.5), large(5)])
def test_every_engine_stops(engine, by_ctrl_c, seconds):
    user = threading.Timer(seconds, os.kill, (os.getpid(), signal.SIGINT if by_ctrl_c else 0))
    with suppress(KeyboardInterrupt):
        user.start()
        check("bully", n=5, crashes=1, engine=engine, seconds=None if by_ctrl_c else seconds)
        user.cancel()
    user.join()


def test_the_watchdog_of_actors_ends():
    actor = Path(__file__).parents[1] / "released" / "2f9d454b" / "hasty_actor.py"
    assert check(actor, n=2, losses=1, properties="uniqueness").violated


def test_abandoned_work_is_awaited_or_stopped(tmp_path):
    with (tmp_path / "lock").open("w") as lock, contained():
        worker = FreshWorker("the optimizer", Channel.receive, lock=lock.fileno())
        task = start_in_thread(lambda: time.sleep(0.05))
    assert worker.is_finished and task.done()
