"""Runs work on the machines of a Ray cluster. Ray is imported only when a cluster is requested.

Start at ``open_cluster``, which connects and waits for a free processor. A task is a pickled function with its
arguments, and comes back as a future with its result or its exception. The files of the model travel with it
(``sent_files.py``), so the machines need no shared disk. They need the same Conclave, though: a task first compares a
hash of the installed source with the caller's, and refuses to run if the two differ.
"""

import hashlib
import logging
import math
import os
import pickle
import re
import signal
import socket
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from contextlib import ExitStack, contextmanager
from functools import cache, partial
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from conclave.base.deadline import POLL_SECONDS, Deadline, NoProcessor
from conclave.base.errors import UsageError
from conclave.base.local_ray import INSTALL_RAY, replaced, start_local_ray
from conclave.base.numerals import plural
from conclave.base.sent_files import PACKAGE, SentFiles
from conclave.base.worker import WorkerKilled

_MEMORY_FRACTION = 0.8
"""Fraction of a machine's memory that searches may use."""
_NOTICE_SECONDS = 3.0
"""After waiting this long, a notice is printed."""
_STALE_SECONDS = 1.0
"""How long Ray may still count a released processor as busy."""
_NEEDS_RAY = f"--cluster needs Ray, here and on all machines of the cluster: {INSTALL_RAY}"


class RayCluster:
    """A connected cluster. ``files`` maps absolute paths to the contents that tasks may read."""

    def __init__(self, ray: Any, files: Mapping[Path, bytes]) -> None:
        self.ray = ray
        self._files = ray.put(pickle.dumps((version_digest(), SentFiles(files, Path.cwd()))))
        self._call = ray.remote(num_cpus=1, max_retries=1)(_run_task)
        self._stream = ray.remote(num_cpus=1, max_retries=0, scheduling_strategy="SPREAD")(_run_stream)
        self._tasks: list[Any] = []
        self._released_at = -math.inf

    @property
    def processors(self) -> int:
        return sum(int(node["CPU"]) for node in self._nodes)

    @property
    def free(self) -> int:
        """Number of idle processors."""
        time.sleep(max(0.0, self._released_at + _STALE_SECONDS - time.monotonic()))
        return int(self.ray.available_resources().get("CPU", 0))

    def wait_for_processor(self, deadline: Deadline) -> None:
        """Wait for a free processor by requesting one, which triggers autoscaling. Raises ``NoProcessor``."""
        if not self.free:
            actor = self.ray.remote(num_cpus=1)(_Placeholder).remote()
            try:
                self.wait_for_any([actor.begin.remote()], deadline)
            finally:
                self.release([actor])

    def wait_for_any(self, calls: list[Any], deadline: Deadline) -> None:
        """Wait until one of ``calls`` completes, with a notice if that takes long. Raises ``NoProcessor``."""
        started = time.monotonic()
        has_notified = False
        while not self.ray.wait(calls, num_returns=1, timeout=POLL_SECONDS)[0]:
            deadline.attend()
            if deadline.is_over:
                raise NoProcessor(f"out of time after {deadline.elapsed:.0f} s, waiting for {self._awaited}")
            if not has_notified and time.monotonic() - started > _NOTICE_SECONDS:
                print(f"conclave: waiting for {self._awaited}; Ctrl-C ends it", file=sys.stderr, flush=True)
                has_notified = True

    def release(self, actors: Sequence[Any]) -> None:
        for actor in actors:
            self.ray.kill(actor)
            self._released_at = time.monotonic()

    @property
    def _awaited(self) -> str:
        if not self.processors:
            return "a worker on the Ray cluster (no machine has a processor yet)"
        return f"a worker on the Ray cluster ({self.free} of {plural(self.processors, 'processor')} free)"

    def memory(self, per_machine: int | None = None) -> int:
        """Return the smallest memory per processor, using ``per_machine`` bytes or else most of each machine."""
        shares = [(per_machine or _MEMORY_FRACTION * node["memory"]) / node["CPU"] for node in self._nodes]
        if not shares:
            raise UsageError("the Ray cluster has lost its last machine with a processor: see ray status")
        return int(min(shares))

    @property
    def _nodes(self) -> list[dict[str, float]]:
        """The resources of each live machine that has processors."""
        return [node["Resources"] for node in self.ray.nodes() if node["Alive"] and node["Resources"].get("CPU")]

    def submit(self, work: Callable[..., Any], *arguments: Any) -> Future[Any]:
        """Run ``work`` remotely. A killed task is retried once, and then fails with ``WorkerKilled``."""
        task = self._call.remote(self._files, pickle.dumps((work, arguments)))
        self._tasks.append(task)
        future: Future[Any] = Future()
        task.future().add_done_callback(partial(_forward_result, future))
        return future

    def stream(self, work: Callable[..., Iterator[Any]], *arguments: Any) -> Iterator[Any]:
        """Run a generator remotely, and yield its values. Raises its exception, or ``WorkerKilled``."""
        from ray.exceptions import RayError, RayTaskError

        try:
            for value in self._stream.remote(self._files, pickle.dumps((work, arguments))):
                yield pickle.loads(self.ray.get(value))
        except RayTaskError as failed:
            if "ModuleNotFoundError" in str(failed):
                raise UsageError(describe_broken_machine(str(failed.cause))) from None
            raise failed.cause from None
        except RayError:
            raise WorkerKilled("a worker was lost") from None

    def stop(self) -> None:
        """Cancel all submitted tasks."""
        for task in self._tasks:
            self.ray.cancel(task, force=True)


class _Placeholder:
    """An actor that only occupies a processor."""

    def begin(self) -> None:
        """Return as soon as the actor is scheduled."""


@contextmanager
def open_cluster(address: str, files: Mapping[Path, bytes], deadline: Deadline | None = None) -> Iterator[RayCluster]:
    """Connect to a cluster, or reuse the current connection, and wait for a free processor.

    ``address`` is as in Ray: ``auto`` is this machine's cluster, and ``local`` starts a new one here. Raises
    ``UsageError`` if there is no cluster, and ``NoProcessor`` at the deadline.
    """
    with ray_connection(address) as ray:
        cluster = RayCluster(ray, files)
        try:
            cluster.wait_for_processor(deadline or Deadline())
            yield cluster
        except BaseException:
            cluster.stop()
            raise


@contextmanager
def ray_connection(address: str) -> Iterator[Any]:
    """Yield the ``ray`` module, connected to a cluster."""
    os.environ.setdefault("RAY_USAGE_STATS_ENABLED", "0")  # no telemetry
    try:
        import ray
    except ImportError:
        raise UsageError(_NEEDS_RAY) from None
    if ray.is_initialized():
        yield ray
        return

    # Ray installs a handler of its own, with which partial results would not be reported.
    handler = signal.getsignal(signal.SIGTERM)
    try:
        if _is_local(address):
            start_local_ray(ray, logging_level=logging.ERROR, log_to_driver=False)
        else:
            _require_listener(address)
            ray.init(address=address, logging_level=logging.ERROR, log_to_driver=False)
    except (OSError, RuntimeError, ValueError) as error:
        raise UsageError(_connection_advice(address, str(error))) from None
    finally:
        signal.signal(signal.SIGTERM, handler)

    with ExitStack() as stack:
        worker = sys.modules.get("ray._private.worker")
        if hasattr(worker, "print_to_stdstream"):  # Ray reports lost workers on standard output, which is for results
            stack.enter_context(replaced(worker, "print_to_stdstream", lambda *_, **__: None))
        stack.callback(ray.shutdown)
        yield ray


def require_cluster(address: str) -> None:
    """Raise ``UsageError`` for the problems that show without the seconds that a connection takes."""
    if find_spec("ray") is None:
        raise UsageError(_NEEDS_RAY)
    try:
        _require_listener(address)
    except OSError as error:
        raise UsageError(_connection_advice(address, str(error))) from None


def _is_local(address: str) -> bool:
    """Return whether Ray would start a cluster for this address."""
    return address == "local" or (address == "auto" and os.environ.get("RAY_ADDRESS") == "local")


def _require_listener(address: str) -> None:
    """Raise ``OSError`` if nothing listens at ``address``. Ray itself would wait for an hour."""
    host, _, port = address.rpartition("/")[2].rpartition(":")
    if port.isdigit():
        socket.create_connection((host.strip("[]"), int(port)), timeout=5).close()


def _connection_advice(address: str, problem: str) -> str:
    if re.search(r"auth\w*[ _]token|token auth", problem, re.I):
        return (
            f"Ray wants the token of the cluster at {address}, and this machine has none or another one: print it on "
            "the head node with ray get-auth-token, and copy it to ~/.ray/auth_token here (conclave help cluster)"
        )
    if "ersion mismatch" in problem:
        return f"this machine and the cluster have to have the same versions of Ray and Python: {problem}"
    return (
        f"there is no Ray cluster at {address}: start one with ray get-auth-token --generate && ray start --head, "
        "and give the address that it says "
        f"(--cluster local is a cluster on this machine alone). Ray says: {problem.strip().splitlines()[0]}"
    )


@cache
def version_digest() -> str:
    """Return a hash of Conclave's source, including the shipped models."""
    digest = hashlib.sha256()
    for folder in (PACKAGE, PACKAGE / "models", PACKAGE / "specs"):  # ** does not follow symbolic links
        for path in sorted(folder.glob("**/*.py")):
            digest.update(f"{path.relative_to(PACKAGE)}\n".encode() + path.read_bytes())
    return digest.hexdigest()


def require_same_version(digest: str) -> None:
    if digest != version_digest():
        raise UsageError(f"{socket.gethostname()} has another version of Conclave: install the same on all machines")


def describe_broken_machine(problem: str) -> str:
    missing = re.findall(r"No module named '([\w.]+)'", problem)
    reason = f"it has no {missing[0]}" if missing else problem
    return f"a machine of the cluster cannot work for Conclave: {reason}; install the same on all machines"


def _run_task(files: bytes, task: bytes) -> bytes:
    """Run a task on a cluster machine, and return the pickled pair of its result and its exception."""
    digest, sent = pickle.loads(files)
    try:
        require_same_version(digest)
        work, arguments = pickle.loads(task)
        with sent.mounted():
            return pickle.dumps((work(*arguments), None))
    except Exception as error:
        return pickle.dumps((None, error))


def _run_stream(files: bytes, task: bytes) -> Iterator[bytes]:
    """Run a generator on a cluster machine, and yield its pickled values."""
    digest, sent = pickle.loads(files)
    require_same_version(digest)
    work, arguments = pickle.loads(task)
    with sent.mounted():
        for value in work(*arguments):
            yield pickle.dumps(value)


def _forward_result(future: Future[Any], task: Future[bytes]) -> None:
    from ray.exceptions import RayError, RayTaskError

    try:
        value, error = pickle.loads(task.result())
    except RayTaskError as failed:  # the task could not start
        value = None
        error = UsageError(describe_broken_machine(str(failed.cause)))
    except RayError as killed:
        value = None
        error = WorkerKilled(str(killed))
    if error is None:
        future.set_result(value)
    else:
        future.set_exception(error)
