"""Runs the command that builds an executable node."""

from __future__ import annotations

import os
import select
import shlex
from collections.abc import Sequence

from conclave.base.deadline import POLL_SECONDS, check_deadlines
from conclave.base.errors import UsageError
from conclave.systems.executables.log_tail import LogTail
from conclave.systems.executables.pipe import Launch
from conclave.systems.executables.process_group import ProcessGroup, ending

_built: set[tuple[object, ...]] = set()


def build_once(build: str | Sequence[str] | None, launch: Launch) -> None:
    """Run ``build`` in the node's directory and environment, unless that is done. A string is a line for the shell."""
    if not build:
        return
    line = build if isinstance(build, str) else shlex.join(build)
    key = (line, launch.directory, launch.environment)
    if key not in _built:
        _build(line, launch)
        _built.add(key)


def _build(line: str, launch: Launch) -> None:
    group = ProcessGroup(("/bin/sh", "-c", line), launch.directory, dict(launch.environment), is_batch=True)
    try:
        output = _output(group)
    finally:
        group.close()

    if status := group.child.returncode:
        problem = f"the build failed: `{line}` {ending(status)} in {launch.directory}"
        raise UsageError("\n    ".join([problem, *output.lines()]))


def _output(group: ProcessGroup) -> LogTail:
    """Wait until the command has ended. A server that it has started may keep the pipe open beyond that."""
    assert group.child.stdout
    output = LogTail()
    poller = select.poll()
    poller.register(group.child.stdout, select.POLLIN)
    while True:
        has_ended = group.child.poll() is not None
        for descriptor, _ in poller.poll(0 if has_ended else 1000 * POLL_SECONDS):
            data = os.read(descriptor, 1 << 20)
            output.add(data)
            if not data:
                poller.unregister(descriptor)
        if has_ended:
            return output
        check_deadlines()
