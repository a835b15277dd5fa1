"""When ``check`` returns, no thread or process of Conclave is at work, however the check has ended."""

import os
import random
import signal
import subprocess
import sys
import threading
import time
from contextlib import contextmanager, suppress
from itertools import count
from pathlib import Path

import pytest

from conclave import assert_holds, check, check_faults, explore
from conclave.base.channel import Channel
from conclave.base.deadline import Cause, Deadline, OutOfTime, interruptible, reraising_ctrl_c, time_limit
from conclave.base.waiting import start_in_thread
from conclave.base.worker import FreshWorker, Worker, contained
from conclave.checking.adapters.auto.worker import start_engine
from conclave.checking.engine import PortfolioRole, engines
from conclave.command.main import main
from conclave.engines.bdd.diagrams import new_manager
from conclave.engines.bdd.forking import release_managers
from conclave.models.bully import Bully
from conclave.semantics.requests.request import Request
from tests.random_cases import large, middle
from tests.systems.programs.program_files import write_program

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
    "bdd": "conclave.engines.bdd.prover.ProofAttempt",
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
    if cause is Cause.INTERRUPT:
        with pytest.raises(KeyboardInterrupt):
            check("bully", n=2, properties="uniqueness", engine=engine)
    else:
        result = check("bully", n=2, properties="uniqueness", engine=engine, seconds=2)
        assert result.verdict("uniqueness").cause is cause
        assert not result.interrupted
    assert at_work() == {threading.get_ident()}


@pytest.mark.parametrize("engine", OPERATIONS)
def test_a_process_with_a_manager_of_oxidd_is_not_forked(engine, monkeypatch):
    manager = new_manager(1 << 12)
    while release_managers():  # its threads have yet to name themselves
        time.sleep(0.01)
    monkeypatch.setattr(os, "fork", None)
    assert check("bully", n=2, properties="uniqueness", engine=engine, threads=1).holds
    with pytest.raises(OSError, match="OxiDD"):
        start_engine(Request(Bully(n=2)), engine, PortfolioRole(1, 1))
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


BOUNDED_ELECTION = """
from conclave import *

class M(Election):
    n = Param(2)
    term = Map(Election.Node, {term})
    leads = Var(bool)

    @rule
    def campaign(self):
        when(not self.leads)
        within(self.term[0] <= self.term[1])
        self.term[0] += 1

    @rule
    def win(self):
        when(not self.leads)
        self.leads = True

    def is_leader(self, i):
        return i == 0 and self.leads
"""


@pytest.mark.middle
@pytest.mark.parametrize("term", ["Range(3)", "Counter(spread=2)"])
def test_no_query_of_the_solver_swallows_ctrl_c(term, tmp_path, monkeypatch, capsys):
    model = tmp_path / "model.py"
    model.write_text(BOUNDED_ELECTION.format(term=term))

    def count_queries(interrupted):
        queries = count(1)

        @contextmanager
        def query(limits):
            with interruptible(limits):
                if next(queries) == interrupted:
                    signal.raise_signal(signal.SIGINT)
                yield

        monkeypatch.setattr("conclave.engines.smt.symbolic_engines.interruptible", query)
        main(["run", str(model), "--engine=bmc", "--bounded", "--property=termination", "--property=recovery"])
        return next(queries) - 1

    total = count_queries(None)
    assert total > 2
    for interrupted in range(1, total + 1):
        assert count_queries(interrupted) == interrupted
        assert "interrupted" in capsys.readouterr().out


def test_the_watchdog_of_actors_ends():
    actor = Path(__file__).parents[1] / "released" / "2f9d454b" / "hasty_actor.py"
    assert check(actor, n=2, losses=1, properties="uniqueness").violated


def test_abandoned_work_is_awaited_or_stopped(tmp_path):
    with (tmp_path / "lock").open("w") as lock, contained():
        worker = FreshWorker("the optimizer", Channel.receive, lock=lock.fileno())
        task = start_in_thread(lambda: time.sleep(0.05))
    assert worker.is_finished and task.done()


class User:
    """Presses Ctrl-C when the main thread first looks at a deadline from that place in the source."""

    def __init__(self, patch, place):
        self.places = []
        caller = (os.getpid(), threading.get_ident())

        def watched(function):
            def look(deadline):
                here = (sys._getframe(1).f_code, sys._getframe(2).f_code)
                if (os.getpid(), threading.get_ident()) == caller and here not in self.places:
                    self.places.append(here)
                    if here == place:
                        signal.raise_signal(signal.SIGINT)
                return function(deadline)

            return look

        patch.setattr(Deadline, "check_time", watched(Deadline.check_time))
        patch.setattr(Deadline, "remaining", property(watched(Deadline.remaining.fget)))


def own_handler(*_):
    raise KeyboardInterrupt


def check_program(folder):
    return check(write_program(folder, "time.sleep(1); self.leader = self.me"), n=2, properties="uniqueness")


def run_pytest(folder):
    (folder / "suite.toml").write_text('model = "ring"\n[[configuration]]\nparameters = { n = 2 }\n')
    status = pytest.main([str(folder / "suite.toml"), "-s"])
    if status == pytest.ExitCode.INTERRUPTED:
        raise KeyboardInterrupt


CALLS = {
    "check": lambda _: check("bully", n=2, wrong_suspicions=1, properties="uniqueness", seconds=600),
    "assert_holds": lambda _: assert_holds("ring", "uniqueness", n=2),
    "check_faults": lambda _: check_faults("chang-roberts", n=2, properties="uniqueness"),
    "explore": lambda _: explore("ring", n=2),
    "actors": lambda _: check(Path(__file__).parents[1] / "released/2f9d454b/hasty_actor.py", n=2, losses=1),
    "programs": check_program,
    "pytest": run_pytest,
}


@pytest.mark.parametrize("call", [*list(CALLS)[:2], *map(middle, list(CALLS)[2:])])
@pytest.mark.parametrize("seed", [0, *map(large, range(1, 10))])
@pytest.mark.usefixtures("small_heap")
def test_ctrl_c_reaches_the_caller_at_any_moment(call, seed, tmp_path):
    draws = random.Random(seed)
    before = at_work()
    with pytest.MonkeyPatch.context() as patch:
        idle = User(patch, None)
        CALLS[call](tmp_path)

    for place in draws.sample(idle.places, min(10, len(idle.places))):
        handler = draws.choice([signal.default_int_handler, own_handler])
        signal.signal(signal.SIGINT, handler)
        with pytest.MonkeyPatch.context() as patch, suppress(KeyboardInterrupt):
            user = User(patch, place)
            CALLS[call](tmp_path)
            assert place not in user.places
        assert signal.getsignal(signal.SIGINT) is handler
        assert at_work() <= before


@pytest.mark.parametrize("handler", [signal.default_int_handler, signal.SIG_IGN, print])
def test_a_time_limit_is_no_ctrl_c(handler):
    signal.signal(signal.SIGINT, handler)
    with pytest.raises((OutOfTime, KeyboardInterrupt)) as raised, reraising_ctrl_c(), time_limit(Deadline(0)):
        time.sleep(30)
    assert raised.type is OutOfTime


@pytest.mark.middle
def test_the_command_writes_its_page_after_ctrl_c(tmp_path, monkeypatch):
    def interrupted(_, result):
        with suppress(KeyboardInterrupt):
            signal.raise_signal(signal.SIGINT)
        return result

    monkeypatch.setattr("conclave.checking.sizing.suggest_sizes", interrupted)
    assert main(["explore", "ring", "n=2", "--output", str(tmp_path / "page.html")]) == 0
    assert (tmp_path / "page.html").exists()


def test_ctrl_c_that_another_thread_receives_during_a_fork_leaves_no_process(monkeypatch):
    fork = os.fork
    is_over = threading.Event()
    bystander = threading.Thread(target=is_over.wait)

    def interrupted_fork():
        child = fork()
        if child:
            signal.pthread_kill(bystander.ident, signal.SIGINT)
            time.sleep(0.1)
        return child

    monkeypatch.setattr(os, "fork", interrupted_fork)
    bystander.start()
    try:
        with pytest.raises(KeyboardInterrupt), contained():
            Worker("a search", Channel.receive)
    finally:
        is_over.set()
        bystander.join()
