"""What all tests rely on."""

import gc
import os
import signal
import socket
import sys
from collections.abc import Iterator
from importlib.util import find_spec
from pathlib import Path

import pytest
from hypothesis import settings
from hypothesis.internal.conjecture import providers

from tests import random_cases, strict_schema

pytest_plugins = ["tests.selection"]

# These modules assert for the tests that call them. By itself, pytest shows the operands only in test files.
pytest.register_assert_rewrite(
    "tests.against_python",
    "tests.checking.quantitative.measuring",
    "tests.durations.cases",
    "tests.explaining.why.histories",
    "tests.engines.every_n.failed_proofs",
    "tests.engines.every_n.validation.planted_bugs",
    "tests.engines.liveness.against_oracle",
    "tests.engines.search.memory.levels",
    "tests.engines.tla.tlc",
    "tests.engines.zones.against_exact_zones",
    "tests.engines.zones.against_ticks",
    "tests.page_reader",
    "tests.reductions.agreement",
    "tests.reductions.reductions",
    "tests.released.stored_suites",
    "tests.systems.programs.comparisons.postgres_scripts",
    "tests.systems.programs.comparisons.redis_scripts",
    "tests.systems.programs.program_files",
    "tests.systems.programs.redis_reference",
)

# Tests start the commands of this environment, such as conclave, even if it is not activated.
os.environ["PATH"] = os.pathsep.join([str(Path(sys.executable).parent), *os.get_exec_path()])

# How far a check widens its limits unasked depends on the machine. Tests of that demand a scope, or set a time.
os.environ["CONCLAVE_WIDENING_SECONDS"] = "0"

# A bug in a hint or an explanation costs users one line, but fails a test, in whichever process it shows.
os.environ["CONCLAVE_RAISE_BUGS"] = "1"

# Shells start what runs in the background with Ctrl-C ignored, for its child processes, too.
signal.signal(signal.SIGINT, signal.default_int_handler)

# Without cached bytecode, each process that a test starts compiles Conclave's source, which costs a second.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

# The threshold of the command. With the default one, the collector keeps scanning all tests that were collected.
gc.set_threshold(250_000, 20, 20)

# Each run has the same examples. How long one takes depends on what else the machine does.
settings.register_profile("conclave", derandomize=True, deadline=None)
settings.load_profile("conclave")


def pytest_configure(config: pytest.Config) -> None:
    """Runs before the tests are imported, which is when they ask for the number of cases."""
    random_cases.is_full = config.getoption("full")

    # pytest rewrites the assertions of every package that has a plugin. Each worker would compile all of Conclave for
    # that, to bytecode that no subprocess can use.
    getattr(config.pluginmanager.rewrite_hook, "_must_rewrite", set()).discard("conclave")

    # Hypothesis parses all imported modules for constants to draw. That takes seconds, and makes the examples of a
    # seeded test depend on the tests that are collected with it.
    providers.is_local_module_file = lambda path: False

    from conclave.loading import dependencies

    # As if every file had changed since: no test is answered by what an earlier check has found.
    dependencies._STARTED_NS = 0

    from conclave.base import budgets

    # Trials would slow down every test with a violation. Tests of advice ask for the fixture `trials`.
    budgets.TRIAL_WORK = budgets.TIMED_TRIAL_WORK = 0

    # Many tests of suites have a model that works only for its own n. `test_changed_neighbors.py` sets this again.
    from conclave.regression.comparing import offers

    offers.neighbors_of = lambda *origins, **options: []


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """The pages of the manual come first: they take longest, and no core is to wait."""
    items.sort(key=lambda item: not item.nodeid.startswith("tests/test_docs.py"))


def pytest_sessionfinish() -> None:
    """Spare the collector its last scans of everything that the tests have imported and built."""
    gc.freeze()


@pytest.fixture(autouse=True, scope="session")
def valid_json() -> Iterator[None]:
    """Fail a test in which a command prints JSON that the schema does not describe."""
    from conclave.command import main

    with pytest.MonkeyPatch.context() as patch:
        if find_spec("jsonschema"):
            patch.setattr(main, "_call_subcommand", strict_schema.validating(main._call_subcommand))
        yield


@pytest.fixture(autouse=True)
def real_socket() -> Iterator[None]:
    """The import of pysyncobj replaces this function by one for Windows, which Ray would then call."""
    original = socket.inet_ntop
    yield
    socket.inet_ntop = original


@pytest.fixture(autouse=True)
def whole_sentences(request: pytest.FixtureRequest) -> Iterator[None]:
    """Keep sentences in a pipe on one line. Where they break would depend on the length of temporary paths."""
    from conclave.command import terminal

    with pytest.MonkeyPatch.context() as patch:
        if "wrapping" not in request.fixturenames:
            patch.setattr(terminal, "PIPED_WIDTH", 10_000)
        yield


@pytest.fixture(scope="session")
def wrapping() -> None:
    """Wrap the output as users see it; see ``whole_sentences``."""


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


@pytest.fixture(scope="module")
def trials() -> Iterator[None]:
    """Let all trials of advice finish."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("conclave.base.budgets.TRIAL_WORK", 600)
        patch.setattr("conclave.base.budgets.TIMED_TRIAL_WORK", 600)
        yield
