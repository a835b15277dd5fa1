"""What the command says about a bad node, and that no process of the node outlives it."""

import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from tests.systems.executables.processes import NODES, assert_all_end, noted, wait_until


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in ("unruly.py", "voter.py"):
        shutil.copy(NODES / name, tmp_path)
    return tmp_path


@pytest.fixture(params=["", "yes"], ids=["live", "searched"])
def either_kind(request, monkeypatch):
    monkeypatch.setenv("REPORTS_STATE", request.param)


def write_class(folder, *lines):
    body = "".join(f"    {line}\n" for line in lines)
    (folder / "check_node.py").write_text(f"from conclave import Executable, Param\n\nclass Node(Executable):\n{body}")


def write_unruly(folder, way, *lines):
    write_class(folder, f"command = {(sys.executable, 'unruly.py', way, 'ids')}", *lines)


def run(capsys, *words):
    status = main(["run", "./check_node.py", "n=2", "--seconds", "60", *words])
    return status, "".join(capsys.readouterr())


def flat(text):
    return " ".join(text.split())


@pytest.mark.parametrize(
    ("way", "parts"),
    [
        ("panic", ["exited with status 2", "panic: index out of range", "frame 99"]),
        ("log", ["not JSON", "INFO becoming a candidate", "logs to standard error"]),
        ("twice", ["more lines than it has received events"]),
        ("key", ["did you mean timers?"]),
        ("target", ['"to" of send[0] is 7', "from 0 to 1"]),
        ("markup-log", ["\\x1b[2J"]),
    ],
)
@pytest.mark.usefixtures("either_kind")
def test_a_failure_is_a_model_error_with_its_run(way, parts, folder, capsys):
    write_unruly(folder, way)
    status, output = run(capsys)
    assert status == EXIT_FAILED
    assert "! no model error" in output
    assert [part for part in [*parts, '"name":"first"'] if part not in flat(output)] == []
    assert "\x1b" not in output


@pytest.mark.parametrize("way", ["random", "quietly-random", "stale"])
def test_other_replies_to_the_same_events_are_an_error_with_remedies(way, folder, capsys):
    write_unruly(folder, way)
    status, output = run(capsys)
    assert status == EXIT_USAGE
    assert "check_node.py:3:1: the node is not deterministic" in output
    assert all(remedy in flat(output) for remedy in ("seed", "GOMAXPROCS", "real clock", "hash map", "reusable"))


def test_runs_without_a_violation_are_audited(folder, capsys):
    write_unruly(folder, "quietly-random")
    status, output = run(capsys, "slow_links=0", "--property", "uniqueness", "--engine", "simulate", "--runs", "2")
    assert status == EXIT_USAGE
    assert "not deterministic" in output


def test_a_replay_shows_the_failure_again(folder, capsys):
    write_unruly(folder, "panic")
    run(capsys, "--engine", "simulate", "--runs", "1")
    assert main(["replay"]) == EXIT_FAILED
    output = capsys.readouterr().out
    assert "exited with status 2" in output
    assert "panic: index out of range" in output


def test_a_failure_that_does_not_repeat_is_not_forgotten(folder, capsys):
    write_unruly(folder, "once")
    status, output = run(capsys)
    assert status == EXIT_USAGE
    assert "fails only sometimes" in output
    assert "bad luck" in output


def test_a_late_second_reply_is_an_error(folder, capsys, monkeypatch):
    monkeypatch.setattr("conclave.systems.executables.pipe._SURPLUS_SECONDS", 60)
    write_unruly(folder, "late")
    status, output = run(capsys)
    assert status != EXIT_OK
    assert "more lines than it has received events" in flat(output)


def test_a_hang_is_waited_for_once(folder, capsys):
    write_unruly(folder, "hang", "reply_seconds = 2")
    status, output = run(capsys)
    assert status == EXIT_FAILED
    assert "model error: the node hangs: no reply within 2 s" in flat(output)
    assert len(noted(folder / "ids")) == 2  # one node and its child
    assert_all_end(folder / "ids")


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        (["pass"], "check_node.py:3:1: command is None"),
        (["command = ('./node', 3)"], "give a string or a tuple of strings"),
        (["command = './node \"'"], "close its quotes"),
        (["def command(self): return './voter.py'"], "@property"),
        (["command = './node'"], "cannot start ./node: there is no file"),
        (["command = './check_node.py'"], "chmod +x"),
        (["command = './voter.py'", "environment = {'GOMAXPROCS': 1}"], "give a dict of strings"),
        (["command = './voter.py'", "reply_seconds = 0"], "give a positive number"),
        (["command = './voter.py'", "build = True"], "build is True"),
        (["command = './voter.py'", "build = 'echo node.go:3: undefined; false'"], "node.go:3: undefined"),
    ],
)
def test_a_node_that_cannot_start_is_a_usage_error(lines, message, folder, capsys):
    write_class(folder, *lines)
    status, output = run(capsys)
    assert status == EXIT_USAGE
    assert message in flat(output)


@pytest.mark.usefixtures("either_kind")
def test_the_text_of_a_node_stays_text(folder, capsys):
    write_unruly(folder, "markup")
    status, output = run(capsys, "--property", "uniqueness", "--all", "--report", "run.html", "--picture", "run.svg")
    assert status == EXIT_FAILED
    assert "onerror" in output
    assert not re.search("[\x07\x1b]", output)
    page = (folder / "run.html").read_text()
    assert "onerror" in page
    assert "<img src=x" not in page
    assert not ElementTree.parse(folder / "run.svg").findall(".//{*}img")


@pytest.mark.parametrize("way", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL], ids=lambda way: way.name)
@pytest.mark.parametrize("stage", ["build", "live", "searched"])
def test_no_process_outlives_the_command(stage, way, folder, monkeypatch):
    monkeypatch.setenv("REPORTS_STATE", "yes" * (stage == "searched"))
    build = ["build = 'sleep 120 & echo $$ $! > ids; wait'"] * (stage == "build")
    write_unruly(folder, "hang", "reply_seconds = 600", *build)
    words = [sys.executable, "-m", "conclave", "run", "./check_node.py", "n=2"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as command:
        try:
            wait_until(lambda: noted(folder / "ids") or command.poll() is not None)
            command.send_signal(way)
            assert "Traceback" not in command.communicate(timeout=60)[0]
        finally:
            command.kill()
    assert_all_end(folder / "ids")


@pytest.mark.usefixtures("either_kind")
def test_the_time_limit_cuts_a_hang_short(folder):
    write_unruly(folder, "hang", "reply_seconds = 600")
    result = check(folder / "check_node.py", n=2, seconds=3)
    assert {verdict.outcome.value for verdict in result.verdicts} == {"unknown"}
    assert_all_end(folder / "ids")


def children():
    return {pid for file in Path("/proc/self/task").glob("*/children") for pid in file.read_text().split()}


@pytest.mark.usefixtures("either_kind")
@pytest.mark.parametrize("way", ["markup", "key", "random"])
def test_no_process_outlives_a_call_of_the_api(way, folder):
    write_unruly(folder, way)
    before = children()
    try:
        result = check(folder / "check_node.py", n=2, properties="uniqueness")
    except ModelMistake as mistake:
        result = mistake  # its traceback keeps the processes from the garbage collector
    assert children() <= before, result


SUITE = """
model = "./check_node.py"

[[configuration]]
parameters = { n = 2 }
engine = "simulate"
only = ["uniqueness"]
expect = { uniqueness = "violated" }

[[configuration]]
parameters = { n = 3 }
engine = "simulate"
only = ["uniqueness"]
expect = { uniqueness = "violated" }
"""


def test_a_suite_builds_once_and_sees_a_changed_node(folder):
    write_class(folder, "command = 'sh node.sh'", "build = 'echo >> builds; cp source.sh node.sh'")
    (folder / "suite.toml").write_text(SUITE)
    leads = r"""head -n 1 | sed 's/.*"me":\(.\).*/{"leader":\1}/'; while read event; do echo {}; done"""
    for count, (source, status) in enumerate([(leads, EXIT_OK), (leads, EXIT_OK), ("exit 1", EXIT_FAILED)], 1):
        (folder / "source.sh").write_text(source)
        done = subprocess.run([sys.executable, "-m", "conclave", "check", "suite.toml"], capture_output=True, text=True)
        assert done.returncode == status, done.stdout + done.stderr
        assert (folder / "builds").read_text() == "\n" * count
