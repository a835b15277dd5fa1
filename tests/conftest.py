"""What all tests rely on."""

import gc
import os
import signal
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import settings

from conclave.checking.loading import dependencies
from tests import random_cases

# Shells start what runs in the background with Ctrl-C ignored, for its child processes, too.
signal.signal(signal.SIGINT, signal.default_int_handler)

# Without cached bytecode, each process that a test starts compiles Conclave's source, which costs a second.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

# The threshold of the command. With the default one, the collector keeps scanning all tests that were collected.
gc.set_threshold(250_000, 20, 20)

settings.register_profile("conclave", deadline=None)  # how long an example takes depends on what else the machine does
settings.load_profile("conclave")

dependencies._STARTED_NS = (
    0  # as if every file had changed since: no test is answered by what an earlier check has found
)


def pytest_addoption(parser: pytest.Parser) -> None:
    """What the command line of the tests has in addition."""
    parser.addoption("--middle", action="store_true", help="take the repetitions, too; with -m middle, only those")
    parser.addoption("--full", action="store_true", help="take all random cases, and the tests that take longest")


def pytest_configure(config: pytest.Config) -> None:
    """The tests ask for the number of cases when they are imported."""
    random_cases.is_full = config.getoption("full")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """For ``-m quick``, import only the files with that mark. The others take time, and need more packages."""
    if config.getoption("markexpr") != "quick" or not collection_path.match("test_*.py"):
        return None
    return None if b"pytest.mark.quick" in collection_path.read_bytes() else True


@pytest.hookimpl(tryfirst=True)  # -m has to see the marks that are added here
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Skip the larger selections. Pages of the docs come first: they take longest, and no core is to wait."""
    items.sort(key=lambda item: "test_docs.py" not in item.nodeid)
    _mark_repetitions(items)
    if random_cases.is_full:
        return
    names_tests = config.getoption("keyword") or any("::" in argument for argument in config.args)
    takes_middle = config.getoption("middle") or names_tests
    for item in items:
        if item.get_closest_marker("full"):
            item.add_marker(pytest.mark.skip(reason="takes long: pytest --full runs it"))
        elif item.get_closest_marker("middle") and not takes_middle and not item.get_closest_marker("soundness"):
            item.add_marker(pytest.mark.skip(reason="a repetition: pytest --middle runs it"))


def _mark_repetitions(items: list[pytest.Item]) -> None:
    """Give the mark ``middle`` to the cases outside the sample of their test."""
    sampled: dict[tuple[str, int], list[pytest.Item]] = {}
    for item in items:
        sample = item.get_closest_marker("sample")
        if sample and not item.get_closest_marker("full") and not item.get_closest_marker("middle"):
            test = item.nodeid.partition("[")[0]
            sampled.setdefault((test, sample.args[0]), []).append(item)
    for (_, most), cases in sampled.items():
        for item in set(cases) - set(random_cases.spread(cases, most)):
            item.add_marker(pytest.mark.middle)


@pytest.fixture
def small_heap() -> Iterator[None]:
    """Hide the objects of other tests from the collector, which would scan them in each collection."""
    gc.freeze()
    yield
    gc.unfreeze()


@pytest.fixture
def short_audit(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten the search for hidden state in actors, which takes a second per check, in tests of something else."""
    if not random_cases.is_full:
        monkeypatch.setattr("conclave.systems.actors.audit._BASE_BUDGET", 2_000)
