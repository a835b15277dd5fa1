"""Runs the command that builds an executable node."""

import os
import select

from conclave.base.deadline import POLL_SECONDS, check_deadlines
from conclave.base.errors import UsageError
from conclave.base.worker import api_calls
from conclave.systems.executables.log_tail import LogTail
from conclave.systems.executables.pipe import Launch
from conclave.systems.executables.process_group import ProcessGroup, ending

_last_builds: dict[str, object] = {}
"""For each directory. Two builds may write the same file, so only the last one counts as done."""


def build_once(line: str, launch: Launch) -> None:
    """Run a line for the shell in the node's directory and environment, once for each command or call of the API."""
    build = (line, launch.environment, api_calls())
    if line and _last_builds.get(launch.directory) != build:
        _last_builds.pop(launch.directory, None)
        _build(line, launch)
        _last_builds[launch.directory] = build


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
