"""Every command refuses what is too large, and tells of a lack of memory in one message."""

import resource
import subprocess
import sys
from pathlib import Path

import pytest

from conclave.base.deadline import OutOfMemory, check_deadlines
from conclave.workers.memory_guard import within_memory
from tests.regression.suites.commands import conclave


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def in_a_process(words: str, megabytes: int = 4000) -> subprocess.CompletedProcess[str]:
    def limit() -> None:
        resource.setrlimit(resource.RLIMIT_AS, (megabytes << 20, megabytes << 20))

    command = [sys.executable, "-m", "conclave", *words.split()]
    return subprocess.run(command, capture_output=True, text=True, preexec_fn=limit, check=False)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("graph bully n=50 --output a.dot", "a state has room for more than"),
        ("explore bully n=50 --output a.html", "a state has room for more than"),
        ("explore bully n=50", "a state has room for more than"),
        ("faults bully n=50", "a state has room for more than"),
        ("faults bully-timed n=33", "partitions are for 31 nodes at most"),
        ("graph chang-roberts n=50 --output a.dot", "there are more than 20 000 states"),
        ("graph raft n=50 --output a.dot", "n=50 is too large"),
    ],
)
def test_too_many_nodes_are_refused(words: str, message: str) -> None:
    status, output = conclave(*words.split())
    assert status == 2 and message in output and "--seconds" not in output


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells the memory of a process")
def test_work_outside_a_search_ends_at_the_limit() -> None:
    with within_memory(400 << 20):
        held = b"x" * (10 << 20)
        check_deadlines()
    with pytest.raises(OutOfMemory), within_memory(300 << 20):
        held = b"x" * (320 << 20)
        check_deadlines()
    assert held


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces a limit on the address space")
@pytest.mark.parametrize("megabytes", [290, 190, 240, 440])
def test_too_little_address_space(megabytes: int) -> None:
    done = in_a_process("graph bully n=2 --output a.dot", megabytes), in_a_process("run bully crashes=1", megabytes)
    for one in done:
        output = one.stdout + one.stderr
        assert "Traceback" not in output and one.returncode in (0, 1)
        assert one.returncode == 0 or "ulimit -v" in " ".join(output.split()) or "✗" in output
