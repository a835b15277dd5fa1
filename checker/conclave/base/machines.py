"""The machines of a Ray cluster: they do what processes of this machine do otherwise.

Ray is imported here alone, and only by those who ask for a cluster.
"""

from __future__ import annotations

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
from concurrent.futures.process import BrokenProcessPool
from contextlib import contextmanager, suppress
from functools import cache, partial
from importlib import import_module
from pathlib import Path
from typing import Any

from conclave.base.deadline import Deadline, NoProcessor
from conclave.base.errors import UsageError
from conclave.base.sent_files import PACKAGE, SentFiles

_SHARE = 0.8
"""The part of a machine's memory that searches take."""
_LOOK = 0.25
"""Seconds between two looks at what is waited for."""
_SILENCE = 3.0
"""Seconds of waiting after which the user is told what for."""
_STALE = 1.0
"""Seconds for which Ray may count a processor as taken that has been released."""


class Machines:
    """All machines of a cluster. ray: the module, connected. files: by absolute path, what the work may read."""

    def __init__(self, ray: Any, files: Mapping[Path, bytes]) -> None:
        self.ray = ray
        self._files = ray.put(pickle.dumps((own_digest(), SentFiles(files, Path.cwd()))))
        self._call = ray.remote(num_cpus=1, max_retries=1)(_call)
        self._asked: list[Any] = []
        self._released_at = -math.inf

    @property
    def processors(self) -> int:
        """How many there are now."""
        return sum(int(node["CPU"]) for node in self._nodes)

    @property
    def free(self) -> int:
        """How many processors no job has taken."""
        time.sleep(max(0.0, self._released_at + _STALE - time.monotonic()))
        return int(self.ray.available_resources().get("CPU", 0))

    def wait_for_processor(self, deadline: Deadline) -> None:
        """Return once one is free; raises ``NoProcessor``. It is asked for, so that an autoscaler adds a machine."""
        if not self.free:
            actor = self.ray.remote(num_cpus=1)(_Placeholder).remote()
            try:
                self.wait_for_any([actor.begin.remote()], deadline)
            finally:
                self.release([actor])

    def wait_for_any(self, asked: list[Any], deadline: Deadline) -> None:
        """Return once one of some actors has answered, and say so if that takes long; raises ``NoProcessor``."""
        begun, is_told = time.monotonic(), False
        while not self.ray.wait(asked, num_returns=1, timeout=_LOOK)[0]:
            if deadline.left == 0:
                raise NoProcessor(f"out of time after {deadline.elapsed:.0f} s, waiting for {self._awaited}")
            if not is_told and time.monotonic() - begun > _SILENCE:
                print(f"conclave: waiting for {self._awaited}; Ctrl-C ends it", file=sys.stderr, flush=True)
                is_told = True

    def release(self, actors: Sequence[Any]) -> None:
        """End some actors."""
        for actor in actors:
            self.ray.kill(actor)
            self._released_at = time.monotonic()

    @property
    def _awaited(self) -> str:
        if not self.processors:
            return "a worker on the Ray cluster (no machine has a processor yet)"
        return f"a worker on the Ray cluster ({self.free} of {self.processors} processors are free)"

    def memory(self, of_machine: int | None = None) -> int:
        """Bytes for each processor, where there are least. of_machine: what may be taken of each, if not most."""
        shares = [(of_machine or _SHARE * node["memory"]) / node["CPU"] for node in self._nodes]
        if not shares:
            raise UsageError("the Ray cluster has lost its last machine with a processor: see ray status")
        return int(min(shares))

    @property
    def _nodes(self) -> list[dict[str, float]]:
        """What each machine has that can work."""
        return [node["Resources"] for node in self.ray.nodes() if node["Alive"] and node["Resources"].get("CPU")]

    def submit(self, work: Callable[..., Any], *arguments: Any) -> Future[Any]:
        """Have a function called somewhere. What is killed there is tried once more, then ``BrokenProcessPool``."""
        asked = self._call.remote(self._files, pickle.dumps((work, arguments)))
        self._asked.append(asked)
        found: Future[Any] = Future()
        asked.future().add_done_callback(partial(_settle, found))
        return found

    def stop(self) -> None:
        """End whatever is being done."""
        for one in self._asked:
            self.ray.cancel(one, force=True)


class _Placeholder:
    """An actor that only takes a processor."""

    def begin(self) -> None:
        """Answer once it has one."""


@contextmanager
def machines(address: str, files: Mapping[Path, bytes], deadline: Deadline | None = None) -> Iterator[Machines]:
    """The machines of a cluster, as long as the block runs; raises ``UsageError`` where there is none to be had.

    address: as Ray has them; ``auto`` is the cluster that this machine belongs to, ``local`` a new one on it alone.
    A connection that there is already is used. Waits for a free processor, and raises ``NoProcessor`` at the deadline.
    """
    with connected(address) as ray:
        found = Machines(ray, files)
        try:
            found.wait_for_processor(deadline or Deadline())
            yield found
        except BaseException:
            found.stop()
            raise


@contextmanager
def connected(address: str) -> Iterator[Any]:
    """Ray, connected to a cluster."""
    os.environ.setdefault("RAY_USAGE_STATS_ENABLED", "0")  # nobody is told what is checked
    try:
        import ray
    except ImportError:
        raise UsageError(
            "--cluster needs Ray, here and on all machines of the cluster: pip install 'ray>=2.40'"
        ) from None
    if ray.is_initialized():
        yield ray
        return
    handler = signal.getsignal(signal.SIGTERM)
    try:
        _demand_answer(address)
        ray.init(address=address, logging_level=logging.ERROR, log_to_driver=False)
    except (OSError, RuntimeError, ValueError) as problem:
        raise UsageError(_no_cluster(address, str(problem))) from None
    finally:
        signal.signal(signal.SIGTERM, handler)
    with suppress(ImportError):  # it tells of lost workers on standard output, where reports go
        setattr(import_module("ray._private.worker"), "print_to_stdstream", lambda *_, **__: None)  # noqa: B010
    try:
        yield ray
    finally:
        ray.shutdown()


def _demand_answer(address: str) -> None:
    """Raise ``OSError`` where nobody listens at an address; Ray would wait for an hour."""
    host, _, port = address.rpartition("/")[2].rpartition(":")
    if port.isdigit():
        socket.create_connection((host.strip("[]"), int(port)), timeout=5).close()


def _no_cluster(address: str, problem: str) -> str:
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
def own_digest() -> str:
    """Tells this Conclave, with the models that it ships, from any other."""
    digest = hashlib.sha256()
    for folder in (PACKAGE, PACKAGE / "models", PACKAGE / "specs"):  # which may be links, and ** does not follow these
        for path in sorted(folder.glob("**/*.py")):
            digest.update(f"{path.relative_to(PACKAGE)}\n".encode() + path.read_bytes())
    return digest.hexdigest()


def demand_same(digest: str) -> None:
    """Raise ``UsageError`` where another Conclave asks."""
    if digest != own_digest():
        raise UsageError(f"{socket.gethostname()} has another version of Conclave: install the same on all machines")


def cannot_work(problem: str) -> str:
    """What to say of a machine that lacks something."""
    missing = re.findall(r"No module named '([\w.]+)'", problem)
    why = f"it has no {missing[0]}" if missing else problem
    return f"a machine of the cluster cannot work for Conclave: {why}; install the same on all machines"


def _call(files: bytes, task: bytes) -> bytes:
    """On a machine of the cluster: do it, and say what came of it, or what was raised."""
    digest, sent = pickle.loads(files)
    try:
        demand_same(digest)
        work, arguments = pickle.loads(task)
        with sent.at_hand():
            return pickle.dumps((work(*arguments), None))
    except Exception as problem:
        return pickle.dumps((None, problem))


def _settle(found: Future[Any], asked: Future[bytes]) -> None:
    """Pass on what came of a task."""
    from ray.exceptions import RayError, RayTaskError

    try:
        value, problem = pickle.loads(asked.result())
    except RayTaskError as failed:  # the task could not even begin
        value, problem = None, UsageError(cannot_work(str(failed.cause)))
    except RayError as killed:
        value, problem = None, BrokenProcessPool(str(killed))
    if problem is None:
        found.set_result(value)
    else:
        found.set_exception(problem)
