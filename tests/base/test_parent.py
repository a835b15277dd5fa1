"""Workers whose parent is killed."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

PARENT = """
import os, time
from conclave.base.worker_pool import WorkerPool
with WorkerPool("sleeper", [lambda: time.sleep(100)] * 2, 2) as pool:
    print(*(worker.pid for worker in pool._task_of), flush=True)
    time.sleep(100)
"""


def is_there(process: int) -> bool:
    try:
        os.kill(process, 0)
    except ProcessLookupError:
        return False
    with open(f"/proc/{process}/stat") as status:  # nobody may have asked for its end yet
        return status.read().rpartition(")")[2].split()[0] != "Z"


@pytest.mark.skipif(not Path("/proc/self/stat").exists(), reason="needs /proc")
def test_workers_end_with_the_process_that_started_them() -> None:
    with subprocess.Popen([sys.executable, "-c", PARENT], stdout=subprocess.PIPE, text=True) as parent:
        assert parent.stdout is not None
        workers = [int(word) for word in parent.stdout.readline().split()]
        assert len(workers) == 2 and all(map(is_there, workers))
        parent.kill()
    assert_gone(workers)


def assert_gone(workers: list[int]) -> None:
    until = time.monotonic() + 60
    while any(map(is_there, workers)) and time.monotonic() < until:
        time.sleep(0.1)
    assert not any(map(is_there, workers))


def test_a_process_ends_that_takes_too_much_memory() -> None:
    code = """if True:
        import os, time
        from conclave.base.parent import end_with_parent
        end_with_parent(os.getppid(), 1)
        time.sleep(100)
    """
    assert subprocess.run([sys.executable, "-c", code], timeout=60).returncode == 1


@pytest.mark.middle
def test_the_parents_memory_does_not_count() -> None:
    code = """if True:
        import subprocess, sys
        much = bytearray(b"x") * (300 << 20)
        child = "import os, time; from conclave.base.parent import end_with_parent; "
        child += "end_with_parent(os.getppid(), 200 << 20); time.sleep(1)"
        sys.exit(subprocess.run([sys.executable, "-c", child]).returncode)
    """
    assert subprocess.run([sys.executable, "-c", code], timeout=60).returncode == 0


VERIFY = """
import sys
from conclave.base.worker import FreshWorker
from conclave.command.main import main
from tests.engines.smt.test_solvers import pigeons

def ask(worker, query, options):
    worker.send((query, options))
    assert worker.receive() == "unsat"
    text = "(set-logic QF_BV)" + "".join(f"(declare-const v{k} Bool)" for k in range(1, 421))
    for clause in pigeons(20):
        text += f"(assert (or {' '.join(f'v{x}' if x > 0 else f'(not v{-x})' for x in clause)}))"
    worker.send((text + "(check-sat)", options))
    print("cvc5", worker.pid, flush=True)
    worker.receive()

main(["run", "bully", "n=2", "--property", "uniqueness", "--engine", "bdd", "--certificate", sys.argv[1]])
FreshWorker.ask = ask
main(["verify-certificate", sys.argv[1]])
"""


@pytest.mark.middle
@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_cvc5_ends_with_the_verification_of_a_certificate(tmp_path: Path) -> None:
    """cvc5 gets a query that it never finishes."""
    pytest.importorskip("cvc5")
    command = [sys.executable, "-c", VERIFY, str(tmp_path / "proof.smt2")]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, cwd=Path(__file__).parents[2]) as parent:
        cvc5 = next(int(line.split()[1]) for line in parent.stdout if line.startswith("cvc5"))
        assert is_there(cvc5)
        parent.kill()
    assert_gone([cvc5])


HOLD = """
import os, pathlib, time
def write_later(parent, file, channel):
    while os.getppid() == parent:
        time.sleep(0.01)
    pathlib.Path(file).write_text("x")
"""
LOCK_HOLDER = """
import functools, os, sys
from conclave.base.worker import FreshWorker
sys.path.append(os.path.dirname(sys.argv[1]))
from holder import write_later
work = functools.partial(write_later, os.getpid(), sys.argv[1])
worker = FreshWorker("holder", work, lock=os.open(sys.argv[1], os.O_RDONLY))
print(worker.pid, flush=True)
"""


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
@pytest.mark.parametrize(("ending", "written"), [("", "x"), ("os.kill(os.getpid(), 9)", "")])
def test_a_worker_with_a_lock_outlives_only_a_normal_exit(tmp_path: Path, ending: str, written: str) -> None:
    (tmp_path / "holder.py").write_text(HOLD)
    file = tmp_path / "cache"
    file.touch()
    parent = subprocess.run([sys.executable, "-c", LOCK_HOLDER + ending, file], stdout=subprocess.PIPE)
    assert_gone([int(parent.stdout)])
    assert file.read_text() == written
