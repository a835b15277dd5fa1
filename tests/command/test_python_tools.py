"""Python's own tools work on a model: the REPL, ``print`` and ``pdb``."""

import os
import pty
import select
import subprocess
import sys
from pathlib import Path

import pytest

from conclave import check, measure_failover
from conclave.command.common import EXIT_FAILED, EXIT_USAGE
from conclave.command.main import main
from tests.editing import edited

SEAT = """from conclave import *
class Seat(Election):
    leads = Map(Election.Node, bool)
    @rule(i=Election.Node)
    def take(self, i):
        when(is_free(self, i))
        self.leads[i] = True
    def is_leader(self, i):
        return self.leads[i]

def is_free(m, i):
    return not m.leads[i]

"""
SESSION = f"""{SEAT}result = check(Seat, n=2)
print("length", len(result.verdict("uniqueness").trace))
print(result)
"""


def test_a_class_from_the_basic_repl() -> None:
    done = subprocess.run([sys.executable, "-qi"], input=SESSION, capture_output=True, text=True, timeout=120)
    assert "length 2" in done.stdout and "✗ uniqueness" in done.stdout, done.stderr


def test_a_class_pasted_into_the_repl_of_a_terminal(tmp_path: Path) -> None:
    pasted = f"\x1b[200~{SESSION}\x1b[201~"
    ours, theirs = pty.openpty()
    environment = os.environ | {"TERM": "xterm", "PYTHON_HISTORY": str(tmp_path / "history"), "NO_COLOR": "1"}
    with subprocess.Popen([sys.executable, "-q"], stdin=theirs, stdout=theirs, stderr=theirs, env=environment) as repl:
        os.close(theirs)
        shown = b""
        try:
            for awaited, typed in ((b">>> ", pasted), (b"print(result)", "\r"), (b"validity", "")):
                while awaited not in shown and b"Traceback" not in shown and select.select([ours], [], [], 30)[0]:
                    shown += os.read(ours, 4096)
                os.write(ours, typed.encode())
        finally:
            repl.kill()
            os.close(ours)
    assert "✗ uniqueness" in shown.decode(errors="replace")


def test_a_printed_result_has_a_line_for_each_verdict() -> None:
    result = check("bully", n=3, crashes=1, restarts=1)
    title, *lines = str(result).splitlines()
    assert title == result.title and len(lines) == len(result.verdicts)
    for line, verdict in zip(lines, result.verdicts, strict=True):
        assert " ".join(line.split()).startswith(f"{verdict.sign} {verdict.property} {verdict.outcome.value}")
    assert "\n" not in repr(result)


def test_printed_failover_times_are_the_table_of_the_command() -> None:
    times = measure_failover("raft-timed", n=3, latency=20, runs=100)
    assert str(times).startswith("raft-timed n=3 latency=20: after the leader crashes, in 100 random runs")
    assert "median" in str(times) and "Distribution" not in repr(times)


@pytest.mark.parametrize("call", ["breakpoint()", "pdb.set_trace()"])
def test_a_breakpoint_in_a_rule_leads_to_the_debugger(
    call: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = tmp_path / "stopping.py"
    file.write_text("import pdb\n" + edited(SEAT, "when(is_free(self, i))", call))
    assert main(["run", str(file), "n=2"]) == EXIT_USAGE
    assert "python -m pdb -m conclave replay" in capsys.readouterr().err


@pytest.mark.parametrize("line", [3, 7, 9], ids=["declaration", "rule", "observer"])
def test_quitting_the_debugger_is_no_error(line: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("quitting.py").write_text(SEAT)
    assert main(["run", "quitting.py", "n=2", "--property", "uniqueness", "--save", "run.json"]) == EXIT_FAILED
    command = [sys.executable, "-m", "pdb", "-m", "conclave", "replay", "run.json"]
    typed = f"break quitting.py:{line}\ncontinue\nquit\n"
    done = subprocess.run(command, input=typed, capture_output=True, text=True, timeout=120)
    assert f"quitting.py({line})" in done.stdout
    assert not any(word in done.stdout + done.stderr for word in ("BdbQuit", "error", "bug in")), done
