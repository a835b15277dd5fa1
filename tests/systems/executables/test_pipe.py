"""The process of a node: its failures, full pipes, forks, and its end."""

import json
import os
import sys
import tracemalloc

import pytest

from conclave.base.deadline import Deadline, OutOfTime, under_deadline
from conclave.base.errors import UsageError
from conclave.base.worker import Worker, contained
from conclave.systems.executables.building import build_once
from conclave.systems.executables.pipe import Launch, NodeError, NodeHangs, NodeProcess
from conclave.systems.executables.protocol import message_event, start_event, timer_event
from tests.systems.executables.processes import NODES, assert_all_end, is_running, noted, wait_until

START = start_event(0, 2, {}, {}, None, 1, 0)
TIMER = timer_event("first")


def unruly(*arguments, seconds=60):
    """Return a node that has started. Only its later replies have the short limit."""
    process = NodeProcess(Launch((sys.executable, "unruly.py", *map(str, arguments)), str(NODES), (), 60), 2)
    process.exchange([START])
    process._reply_seconds = seconds
    return process


def failure(process, *events, kind=NodeError):
    with pytest.raises(kind) as caught:
        process.exchange(events or [TIMER])
    assert not process.is_open
    return caught.value


@pytest.mark.parametrize(
    ("way", "parts"),
    [
        ("panic", ["exited with status 2", '"name":"first"', "panic: index out of range", "frame 99"]),
        ("announced", ["output: --- FAIL", "no such peer", "exited with status 2", "panic: index out of range"]),
        ("announced-late", ["output: --- FAIL", "exited with status 2", "panic: index out of range"]),
        ("exit", ["exited with status 0", "must reply to every event"]),
        ("signal", ["killed by signal 9"]),
        ("close", ["closed its standard output"]),
        ("endless", ["longer than 1 MiB"]),
        ("log", ["not JSON", "output: INFO becoming a candidate", "logs to standard error"]),
        ("binary", ["not UTF-8", "\\xff"]),
        ("twice", ["more lines than it has received events"]),
        ("markup-log", ["\\x1b[2J"]),
    ],
)
def test_a_failure_is_explained(way, parts):
    text = str(failure(unruly(way)))
    assert [part for part in parts if part not in text] == []
    assert len(text) < 2000
    assert text.replace("\n", "").isprintable()


@pytest.mark.parametrize("way", ["unfinished", "trickle", "flood"])
def test_a_node_without_a_whole_reply_hangs_in_bounded_memory(way):
    process = unruly(way, seconds=0.4)
    tracemalloc.start()
    try:
        error = failure(process, kind=NodeHangs)
        assert tracemalloc.get_traced_memory()[1] < 4 << 20
    finally:
        tracemalloc.stop()
    assert "raise reply_seconds" in str(error)


def test_the_replies_before_a_failure_are_kept():
    error = failure(unruly("exit"), message_event(1, "7"), TIMER, message_event(1, "8"))
    assert [reply.disk for reply in error.answered] == ["7"]
    assert '"name":"first"' in str(error)


def test_the_end_reveals_a_late_second_reply(monkeypatch):
    monkeypatch.setattr("conclave.systems.executables.pipe._SURPLUS_SECONDS", 60)
    process = unruly("late")
    with pytest.raises(NodeError, match="more lines"):
        process.exchange([TIMER])
        process.finish()


def test_full_pipes_block_nobody():
    messages = [json.dumps(str(k) * 100_000) for k in range(10)]
    process = unruly("chatty")
    replies = process.exchange([TIMER, *(message_event(1, message) for message in messages)])
    process.finish()
    assert [reply.disk for reply in replies] == [None, *messages]


def test_a_node_that_does_not_read_hangs():
    process = NodeProcess(Launch(("sleep", "120"), ".", (), 0.2), 2)
    failure(process, message_event(1, json.dumps("x" * 500_000)), kind=NodeHangs)


def test_a_deadline_ends_the_wait_and_the_processes(tmp_path):
    process = unruly("hang", tmp_path / "ids")
    with under_deadline(Deadline(is_needless=lambda: bool(noted(tmp_path / "ids")))):
        failure(process, kind=OutOfTime)
    assert_all_end(tmp_path / "ids")


def test_an_exit_is_seen_although_a_child_keeps_the_pipes(tmp_path):
    assert "exited with status 3" in str(failure(unruly("orphan", tmp_path / "ids")))
    assert_all_end(tmp_path / "ids")


def test_closed_and_forgotten_processes_leave_no_descriptors():
    before = os.listdir("/proc/self/fd")
    unruly("exit").close()
    child = unruly("exit")._group.child.pid
    with pytest.raises(UsageError):
        NodeProcess(Launch(("./missing",), "."), 2)
    assert not is_running(child)
    assert os.listdir("/proc/self/fd") == before


def test_a_worker_neither_shares_nor_ends_the_process():
    process = unruly("exit")
    pipes = {os.readlink(f"/proc/self/fd/{one}") for one in (process._input, process._output, process._errors)}

    def work(channel):
        is_open = process.is_open
        process.close()
        held = {os.readlink(entry.path) for entry in os.scandir("/proc/self/fd")}
        channel.send((is_open, held & pipes))

    with Worker("a test", work) as worker:
        assert worker.receive() == (False, set())
    assert process.exchange([message_event(1, "7")])[0].disk == "7"
    process.close()


def test_the_nodes_of_a_paused_worker_end_with_it(tmp_path):
    with Worker("a test", lambda _: unruly("hang", tmp_path / "ids").exchange([TIMER]), is_scheduled=True) as worker:
        worker.set_paused(False)
        wait_until(lambda: noted(tmp_path / "ids"))
        worker.set_paused(True)
    assert_all_end(tmp_path / "ids")


@pytest.mark.parametrize(
    ("command", "content", "mode", "remedy"),
    [
        ("./missing", "", 0o755, "set build"),
        ("conclave-has-no-such-program", "", 0o755, "not on PATH; install it"),
        ("my-node", "", 0o755, "write ./my-node"),
        ("./my-node", "#!/bin/sh\n", 0o644, "chmod +x"),
        ("./my-node", "#!/no/such/interpreter\n", 0o755, "check its first line"),
        ("./my-node", "print(1)\n", 0o755, "begin command with its interpreter"),
        ("./", "", 0o755, "is a directory"),
    ],
)
def test_a_command_that_cannot_start_has_a_remedy(command, content, mode, remedy, tmp_path):
    (tmp_path / "my-node").write_text(content)
    (tmp_path / "my-node").chmod(mode)
    with pytest.raises(UsageError) as caught:
        NodeProcess(Launch((command,), str(tmp_path)), 2)
    assert remedy in str(caught.value)


def test_a_build_is_repeated_only_after_another_build_or_in_another_call(tmp_path):
    launch = Launch(("./node",), str(tmp_path), (("WORD", "a"),))
    for line in ("echo $WORD >> log", "echo $WORD >> log", "echo b >> log", "echo $WORD >> log"):
        build_once(line, launch)
    with contained():
        build_once("echo $WORD >> log", launch)
        with contained():
            build_once("echo $WORD >> log", launch)
    assert (tmp_path / "log").read_text().split() == ["a", "b", "a", "a"]


def test_a_failed_build_shows_its_output_and_leaves_no_process(tmp_path):
    line = "sleep 120 & echo $! > ids; echo out; echo node.go:3: undefined >&2; exit 4"
    for _ in range(2):
        with pytest.raises(UsageError, match=r"exited with status 4 in .*\n    out\n    node.go:3: undefined"):
            build_once(line, Launch(("./node",), str(tmp_path)))
    assert_all_end(tmp_path / "ids")
