"""``--watch``: reruns a command whenever a file is saved, until Ctrl-C.

Each rerun is a process of its own (``forked_command.py``), which loads the current files and can be killed at any time.
"""

import argparse
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from conclave.base.deadline import REPORT_SECONDS
from conclave.base.errors import UsageError
from conclave.base.interrupts import raise_interrupt
from conclave.command.forked_command import Fork, ForkedCommand
from conclave.command.since_last import LAST_OPTION

_INCOMPATIBLE = ("json", "record", "disk", "checkpoint")
"""Options that make no sense for a command that is killed and restarted."""

_Snapshot = dict[Path, tuple[int, int]]


def watch(args: argparse.Namespace, argv: Sequence[str], main: Callable[[], object]) -> int:
    """Rerun the command by ``main`` on every change. Return the exit status of the last run that finished."""
    for option in _INCOMPATIBLE:
        if getattr(args, option, None):
            raise UsageError(f"--{option} and --watch do not go together: leave one of them out")

    signal.signal(signal.SIGHUP, raise_interrupt)  # stop when the terminal closes
    suites = _suites(args)
    folder = Path(tempfile.mkdtemp())  # a fork would delete a TemporaryDirectory at its exit
    try:
        arguments = [*(arg for arg in argv if arg != "--watch"), f"{LAST_OPTION}={folder / 'last.json'}"]
        return _repeat(ForkedCommand(main, arguments, folder), lambda: list(_roots(args, suites)))
    finally:
        shutil.rmtree(folder)


def _repeat(command: ForkedCommand, current_roots: Callable[[], list[Path]]) -> int:
    status = 0
    first_seen: _Snapshot = {}
    try:
        while True:
            roots = current_roots()
            # The snapshot comes first, so that a file that is saved during the check starts another one.
            before = _snapshot(roots)
            first_seen = before | first_seen
            child = command.start(before, [path for path in before if before[path] != first_seen[path]])
            try:
                saved = _wait_for_change(roots, before, child, command)
            finally:
                status = _stop_child(child, status)
            print(f"\n{saved} was saved", flush=True)
    except KeyboardInterrupt:
        print(file=sys.stderr)
        return status


def _wait_for_change(roots: Sequence[Path], before: _Snapshot, child: Fork, command: ForkedCommand) -> str:
    """Wait until a file is saved, created or removed, and return its name."""
    is_announced = False
    while True:
        now = _snapshot(roots)
        changed = [path for path in {**before, **now} if before.get(path) != now.get(path)]
        if changed:
            return changed[0].name

        if not is_announced and (status := child.poll()) is not None:
            is_announced = True
            cause = "it was killed, by the system if memory was short; " if status < 0 else ""
            print(f"\n{cause}waiting for a file to be saved; Ctrl-C ends it", file=sys.stderr, flush=True)
            command.import_used_modules()
        time.sleep(REPORT_SECONDS)


def _stop_child(child: Fork, fallback: int) -> int:
    """Kill the child if it still runs. Return its exit status, or ``fallback`` if it was killed."""
    status = child.poll()
    if status is None:
        child.kill()
    return fallback if status is None or status < 0 else status


def _snapshot(roots: Sequence[Path]) -> _Snapshot:
    """Return the modification time and size of each file on which ``roots`` may depend."""
    snapshot: _Snapshot = {}
    for path in {path for root in roots for path in _related_files(root)}:
        try:
            status = path.stat()
        except OSError:  # it is being replaced right now
            continue
        snapshot[path] = status.st_mtime_ns, status.st_size
    return snapshot


def _suites(args: argparse.Namespace) -> list[Path]:
    from conclave.command.project_suites import Project

    return [] if hasattr(args, "model") else Project(Path.cwd()).select(args.suites)


def _roots(args: argparse.Namespace, suites: Sequence[Path]) -> Iterator[Path]:
    from conclave.regression.suites.suite import read_suite

    yield from suites
    if not suites:
        yield from map(_model_file, [args.model, *(word for word in args.parameters if "=" not in word)])
    for suite in suites:
        with suppress(UsageError):  # the child reports it
            yield _model_file(read_suite(suite).model)


def _model_file(model: str) -> Path:
    """Return the file of a model. For a shipped model, any file in its folder will do."""
    from conclave import models

    path = Path(model if model.endswith(".py") else model.rpartition(":")[0])
    if path.suffix == ".py":
        return path
    return Path(next(iter(models.__path__))) / "__init__.py"


def _related_files(file: Path) -> Iterator[Path]:
    """Yield ``file`` and the nearby suites and modules that it may name or import."""
    from conclave.loading.sibling_modules import package_of

    is_shipped = _is_shipped(file)
    folders = {file.parent}
    if not is_shipped:
        _, home = package_of(file.resolve())
        folders.add(home)

    for folder in folders:
        yield from folder.glob("*.toml")
        yield from folder.glob("*.py")
        if not is_shipped:
            for package in folder.glob("*/__init__.py"):
                yield from package.parent.rglob("*.py")


def _is_shipped(file: Path) -> bool:
    import conclave

    return Path(conclave.__file__).parent in file.parents
