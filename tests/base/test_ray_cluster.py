"""Work on the machines of a Ray cluster, which are two processors of this one here."""

from __future__ import annotations

import gc
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import CancelledError
from contextlib import suppress
from importlib import import_module
from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.base.local_ray import start_local_ray
from conclave.base.ray_cluster import RayCluster, _require_listener, open_cluster, require_same_version
from conclave.base.worker import WorkerKilled
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.engines.search.cluster import ray_workers
from conclave.engines.search.cluster.ray_workers import RayWorkers
from conclave.loading.find_model import find_model
from tests.base import ray_home
from tests.command.counter_suite import MODEL, SUITE
from tests.editing import edited

BROKEN = 'name = "too far"\nparameters = { most = 9 }\nexpect = { small = "violated" }\n'


own_home = ray_home.own_home


@pytest.fixture(scope="module")
def cluster(own_home: None) -> Iterator[str]:
    """The address of a cluster; Ray is connected to it, so that nothing else is waited for."""
    import ray

    found = start_local_ray(
        ray,
        num_cpus=2,
        object_store_memory=100 << 20,
        log_to_driver=False,
        logging_level="error",
    )
    yield found.address_info["gcs_address"]
    ray.shutdown()
    gc.collect()  # here, and not in a process that is forked by a later test


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A working directory with a model and its suite."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "counter.py").write_text(f"from limits import MOST\n{edited(MODEL, 'Param(3)', 'Param(MOST)')}")
    (tmp_path / "limits.py").write_text("MOST = 3\n")
    (tmp_path / "counter.toml").write_text(f"{SUITE}\n[[configuration]]\n{BROKEN}")
    return tmp_path


def told_here(*arguments: str) -> str:
    """What the command prints that finds a difference on this machine; where Ray is connected, no process may fork."""
    command = subprocess.run([sys.executable, "-m", "conclave", *arguments], capture_output=True, text=True)
    assert command.returncode == EXIT_FAILED, command.stderr
    return command.stdout


@pytest.mark.full
def test_suites_are_as_on_one_machine(cluster: str, folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    def shown(text: str) -> list[object]:
        return [
            [one[key] for key in ("configuration", "differences", "properties", "rules")] for one in json.loads(text)
        ]

    asked = ["check", "counter.toml", "--all", "--json"]
    assert main([*asked, "--cluster", cluster]) == EXIT_FAILED
    assert shown(capsys.readouterr().out) == shown(told_here(*asked))


@pytest.mark.full
def test_mutants_are_as_on_one_machine(cluster: str, folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    asked = ["mutate", "counter.py", "most=2"]
    assert main([*asked, "--cluster", cluster]) == EXIT_FAILED
    assert capsys.readouterr().out == told_here(*asked)


@pytest.mark.full
def test_a_search_on_the_cluster_finds_what_this_machine_finds(
    cluster: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also where a worker is killed in the middle of a level; what runs do is decided here."""

    def told(*further: str) -> dict[str, object]:
        status = main(["run", "ring", "n=3", "wrong_suspicions=1", "--no-symmetry", "--json", *further])
        found = json.loads(capsys.readouterr().out)
        outcomes = {name: (one["verdict"], len(one["trace"] or ())) for name, one in found["properties"].items()}
        figures = {key: found[key] for key in ("states", "transitions", "depth", "terminal", "quiescent")}
        counts = [(one["enabled"], one["taken"]) for one in found["rules"].values()]
        return {"status": status, **outcomes, **figures, "rules": counts, "notes": found["notes"]}

    alone, together = told(), told("--cluster", cluster)
    told_alone = [*alone.pop("notes"), "what runs do was decided on this machine, which searched all states again"]
    assert sorted(together.pop("notes")) == sorted(told_alone)
    assert together == alone
    explore, rounds = RayWorkers.explore, []

    def killing(workers: RayWorkers, is_next_level: bool) -> None:
        explore(workers, is_next_level)
        rounds.append(is_next_level)
        if len(rounds) == 7:
            workers._ray.kill(workers._workers[1])

    monkeypatch.setattr(RayWorkers, "explore", killing)
    monkeypatch.setattr(ray_workers, "_MAX_RELAYED_FRONTIER", 0)  # workers send to each other directly
    after_loss = told("--cluster", cluster)
    lost = [note for note in after_loss.pop("notes") if note not in told_alone]
    assert re.fullmatch(r"a worker was lost at depth \d, and the search went on from depth 0", "".join(lost))
    assert after_loss == alone


def killed(times: int, marks: Path) -> int:
    """The number of the attempt that is not killed any more."""
    attempt = len(list(marks.iterdir()))
    if attempt < times:
        (marks / str(attempt)).touch()
        os.kill(os.getpid(), signal.SIGKILL)
    return attempt


@pytest.mark.full
def test_a_killed_task_is_retried_once(cluster: str, tmp_path: Path) -> None:
    for times in (1, 2):
        (tmp_path / str(times)).mkdir()
    with open_cluster(cluster, {}) as there:
        once, twice = (there.submit(killed, times, tmp_path / str(times)) for times in (1, 2))
        assert once.result() == 1
        with pytest.raises(WorkerKilled):
            twice.result()
        with pytest.raises(UsageError, match="there is no model nobody"):
            there.submit(find_model, "nobody").result()


@pytest.mark.full
def test_an_interrupt_cancels_running_tasks(cluster: str) -> None:
    with pytest.raises(KeyboardInterrupt), open_cluster(cluster, {}) as there:
        there.submit(time.sleep, 0).result(timeout=100)
        endless = there.submit(time.sleep, 600)
        with suppress(TimeoutError):  # until it goes on
            endless.result(timeout=1)
        raise KeyboardInterrupt
    with pytest.raises((WorkerKilled, CancelledError)):
        endless.result(timeout=100)


def test_another_version_of_conclave_is_rejected() -> None:
    with pytest.raises(UsageError, match="another version of Conclave: install the same on all machines"):
        require_same_version("another")


@pytest.mark.full
def test_other_jobs_have_taken_processors(
    cluster: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also where they take one between the count and the start of the workers."""
    import ray

    def take_one() -> object:
        job = ray.remote(num_cpus=1)(type("Job", (), {"begin": lambda _: None})).remote()
        ray.get(job.begin.remote())
        time.sleep(1)
        return job

    asked = ["run", "chang-roberts", "n=3", "--property", "uniqueness", "--cluster", cluster]
    jobs = [take_one()]
    assert main(asked) == EXIT_OK
    with monkeypatch.context() as patch:
        patch.setattr(RayCluster, "free", 2)
        patch.setattr(ray_workers, "_STARTUP_SECONDS", 1.0)
        assert main(asked) == EXIT_OK
    jobs.append(take_one())
    capsys.readouterr()
    assert main([*asked, "--seconds", "6"]) == EXIT_FAILED
    out, error = capsys.readouterr()
    assert "waiting for a worker on the Ray cluster (0 of 2 processors free); Ctrl-C ends it" in error
    assert "out of time after" in out and "(0 of 2 processors free)" in " ".join(out.split())
    for job in jobs:
        ray.kill(job)


@pytest.mark.full
@pytest.mark.parametrize("token", [None, "f" * 64])
def test_a_token_that_is_missing_or_wrong(token: str | None, cluster: str, tmp_path: Path) -> None:
    if not (Path.home() / ".ray").exists():
        pytest.skip("this Ray has no tokens")
    environment = {**os.environ, "HOME": str(tmp_path), **({"RAY_AUTH_TOKEN": token} if token else {})}
    environment["RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER"] = "0"  # or it would look for the cluster at the outward address
    command = [sys.executable, "-m", "conclave", "run", "chang-roberts", "n=2", "--cluster", cluster]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=200)
    assert done.returncode == EXIT_USAGE
    assert "Ray wants the token of the cluster" in done.stderr
    assert "no Ray cluster" not in done.stderr and "disabled" not in done.stderr


@pytest.mark.middle
@pytest.mark.usefixtures("own_home")
@pytest.mark.parametrize(("family", "host"), [(socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "[::1]")])
def test_an_address_is_tried_before_ray_waits_for_it(family: int, host: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ray.is_initialized", lambda: False)
    with socket.socket(family) as own:
        try:
            own.bind((host.strip("[]"), 0))
        except OSError:
            pytest.skip("no such loopback here")
        address = f"{host}:{own.getsockname()[1]}"
        with (
            pytest.raises(UsageError, match=f"no Ray cluster at {re.escape(address)}: .*refused"),
            open_cluster(address, {}),
        ):
            pass
        own.listen()
        _require_listener(address)


@pytest.mark.middle
def test_a_local_cluster_listens_and_talks_on_loopback_alone(cluster: str) -> None:
    psutil = import_module("psutil")  # Ray brings it along
    with open_cluster(cluster, {}) as machines:
        assert machines.submit(abs, -1).result() == 1

    ends = []
    for process in psutil.Process().children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            ends += [end.ip for one in process.net_connections() for end in (one.laddr, one.raddr) if end]
            assert not any(word.endswith("dashboard.py") for word in process.cmdline())
    assert ends and set(ends) <= {"127.0.0.1", "::1", "::ffff:127.0.0.1"}


def test_without_ray(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "ray", None)
    with pytest.raises(UsageError, match="pip install 'ray"), open_cluster("auto", {}):
        pass


@pytest.mark.middle
def test_work_on_this_machine_never_loads_ray() -> None:
    script = (
        "import sys\n"
        "from conclave.command.main import main\n"
        "assert main(['check', 'ring', '--only', 'two nodes, no faults', '--all']) == 0\n"
        "assert main(['run', 'ring', 'n=2']) == 0\n"
        "assert 'conclave.base.ray_cluster' not in sys.modules and 'ray' not in sys.modules\n"
    )
    subprocess.run([sys.executable, "-c", script], check=True, timeout=60, stdout=subprocess.DEVNULL)
