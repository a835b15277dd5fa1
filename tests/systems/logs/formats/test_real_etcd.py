"""Three members of a real etcd, the leader of which is killed: their logs are a run of the model."""

from __future__ import annotations

import re
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.logs.explain import explain, parameters_for
from conclave.systems.logs.files import LogFiles

NAMES = "abc"
PATIENCE = 60
"""Seconds for an election, on a machine that is busy."""


@contextmanager
def cluster(folder: Path) -> Iterator[dict[str, subprocess.Popen[bytes]]]:
    """The members by name, on free ports of this machine. All of them end with the block."""
    with ExitStack() as taken:
        sockets = [taken.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(2 * len(NAMES))]
        urls = [f"http://127.0.0.1:{one.getsockname()[1]}" for one in sockets]
    peers, clients = dict(zip(NAMES, urls, strict=False)), dict(zip(NAMES, urls[len(NAMES) :], strict=True))
    members: dict[str, subprocess.Popen[bytes]] = {}
    try:
        for name in NAMES:
            options = {
                "name": name,
                "data-dir": folder / name,
                "initial-cluster": ",".join(f"{one}={url}" for one, url in peers.items()),
                "initial-advertise-peer-urls": peers[name],
                "listen-peer-urls": peers[name],
                "advertise-client-urls": clients[name],
                "listen-client-urls": clients[name],
                "logger": "zap",
                "log-outputs": folder / f"{name}.log",
            }
            command = ["etcd", *(f"--{option}={value}" for option, value in options.items())]
            members[name] = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        yield members
    finally:
        for member in members.values():
            member.kill()
            member.wait()


def leader_after(folder: Path, term: int) -> tuple[str, int]:
    """Who leads in a later term, and in which; waits for one."""
    until = time.monotonic() + PATIENCE
    while time.monotonic() < until:
        logs = {name: log.read_text() for name in NAMES if (log := folder / f"{name}.log").exists()}
        terms = {
            name: int(one) for name, log in logs.items() for one in re.findall(r"became leader at term (\d+)", log)
        }
        leader = max(terms, key=lambda name: terms[name], default="")
        if leader and terms[leader] > term and sum("newRaft" in log for log in logs.values()) == len(NAMES):
            return leader, terms[leader]
        time.sleep(0.1)
    pytest.skip(f"etcd has elected nobody in {PATIENCE} s")


@pytest.mark.middle
@pytest.mark.skipif(shutil.which("etcd") is None, reason="etcd is not installed")
def test_a_cluster_whose_leader_is_killed_is_explained(tmp_path: Path) -> None:
    with cluster(tmp_path) as members:
        first, term = leader_after(tmp_path, 0)
        members[first].kill()
        second, later = leader_after(tmp_path, term)
    assert (first, term) != (second, later)
    model, logs = find_model("raft"), LogFiles([str(tmp_path / f"{name}.log") for name in NAMES]).read()
    found = explain(model(**parameters_for(model, logs, {})), logs)
    assert found.is_explained, found.stuck
    led = {
        node for state in found.trace.states for node in found.trace.nodes if found.trace.view(state, "is_leader", node)
    }
    assert {NAMES.index(first), NAMES.index(second)} <= led
