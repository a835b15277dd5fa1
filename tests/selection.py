"""The pytest plugin that chooses which tests run, and reports how many it has left out.

``pytest`` runs the tests in ``DEFAULT``, without the cases that are marked ``middle`` or ``full``. Of a test that is
not marked ``soundness``, or is in ``COSTLY``, it runs only the first case. ``--middle`` runs all cases that are not
marked ``full``, and ``--full`` runs everything. ``--sample`` thins out the middle tests.
"""

from __future__ import annotations

import subprocess
from collections import defaultdict
from collections.abc import Generator, Iterable
from datetime import date
from pathlib import Path
from typing import Any

import pytest

DEFAULT = (
    "tests/laws/",  # Rewriting a model changes its verdicts only as the laws allow.
    "soundness",  # The code that a proof trusts agrees with a reference, and proves nothing false.
    "tests/released/test_stored_files.py",  # The files that earlier releases wrote still work.
    "tests/released/test_every_model.py",  # So do the runs of every shipped model.
    "tests/released/test_saved_zones.py",  # Saved zones resume, and their layout belongs to their format.
    "tests/test_docs.py::test_everything_works_as_it_is_written[README.md]",  # The README's examples work.
    "tests/test_architecture.py",  # The layers import each other only in their order.
    "quick",  # The basic functions of every package work.
)
"""What a plain ``pytest`` checks. An entry is the name of a marker, or the beginning of a test's id."""

COSTLY = ("tests/laws/", "costly")
"""The tests of soundness of which only the first case runs by default. The entries are like those of ``DEFAULT``."""

NEVER_SAMPLED = (
    # The promises to users.
    "tests/released/test_stored_files.py",
    "tests/released/test_every_model.py",
    "tests/released/test_saved_zones.py",
    "tests/test_docs.py",
    "tests/systems/executables/test_libraries.py",
    "tests/command/test_new_executable.py",
    # The laws of verdicts.
    "tests/laws/",
    # The stand-ins against a search in plain Python.
    "tests/stand_ins/",
    # Zones against ticks.
    "tests/engines/zones/",
    "tests/questions/sizes/test_saturated_gaps.py::test_numbered_heartbeats",
    "tests/checking/answers/test_unexpired_timeouts.py",
    "tests/durations/test_bad_luck.py",
    "tests/durations/test_forced_ties.py",
    # The published models.
    "tests/published/",
    "tests/checking/quantitative/test_probabilities.py::test_a_ring_stabilizes_as_soon_as_published",
    "tests/checking/quantitative/test_probabilities.py::test_root_contention_takes_as_long_as_published",
)
"""What ``--sample`` leaves whole. The entries are like those of ``DEFAULT``."""

_STRIDE = 9
"""An even stride would meet only one value of a Boolean parameter."""

_LEFT_OUT = pytest.StashKey[tuple[int, int]]()
"""How many of the tests that were left out need ``--middle``, and how many need ``--full``."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--middle", action="store_true", help="run all folders; with -m middle, without the default tests")
    parser.addoption("--sample", action="store_true", help="like --middle, with every ninth middle test of each file")
    parser.addoption(
        "--sample-offset",
        type=int,
        choices=range(_STRIDE),
        help="like --sample, with this ninth instead of the commit's",
    )
    parser.addoption("--full", action="store_true", help="run all folders, all random cases and the longest tests")


def pytest_configure(config: pytest.Config) -> None:
    """Settle the offset of the sample. Workers of xdist take the controller's, so that all collect alike."""
    options = config.option
    if hasattr(config, "workerinput"):
        options.sample_offset = config.workerinput["sample_offset"]
    elif options.sample and options.sample_offset is None:
        options.sample_offset = _rotating_offset(config.rootpath)
    options.sample = options.sample_offset is not None


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    node.workerinput["sample_offset"] = node.config.getoption("sample_offset")


@pytest.hookimpl(trylast=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Name the sample at the start, too, since a run that is killed prints no summary."""
    if reporter := session.config.pluginmanager.get_plugin("terminalreporter"):
        _report_sample(reporter, session.config)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Import only the files that may have a chosen test. The others take time, and need more packages."""
    if not collection_path.match("test_*.py"):
        return None
    if config.getoption("markexpr") == "quick":
        entries: tuple[str, ...] = ("quick",)
    elif _is_plain(config):
        entries = DEFAULT
    else:
        return None
    name = collection_path.relative_to(config.rootpath).as_posix()
    text = collection_path.read_text(encoding="utf-8")
    is_needed = any(name.startswith(entry.partition("::")[0]) or f"pytest.mark.{entry}" in text for entry in entries)
    return None if is_needed else True


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> Generator[None]:
    """Mark the tests before pytest applies ``-k`` and ``-m``, and choose among those that it keeps."""
    candidates = [*filter(_may_be_default, items)]
    default = _first_cases(candidates) | {*filter(_is_cheap_soundness, candidates)}
    for item in items:
        if item not in default:
            item.add_marker(pytest.mark.middle)
    yield
    if config.getoption("full"):
        return

    needs_full = {item for item in items if _is_full(item)} - _named(items, config)
    middle = [item for item in items if item.get_closest_marker("middle") and item not in needs_full]
    needs_middle = _needs_middle(middle, config)
    left_out = needs_middle | needs_full
    config.hook.pytest_deselected(items=[item for item in items if item in left_out])
    items[:] = [item for item in items if item not in left_out]

    config.stash[_LEFT_OUT] = (len(needs_middle), len(needs_full))
    if hasattr(config, "workeroutput"):
        config.workeroutput["left_out"] = config.stash[_LEFT_OUT]


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    """Under xdist only the workers collect. Each of them sees all tests, so their counts must not be added."""
    output = getattr(node, "workeroutput", {})  # A worker that has crashed sends nothing.
    if "left_out" in output:
        node.config.stash[_LEFT_OUT] = output["left_out"]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    _report_sample(terminalreporter, config)
    middle, full = config.stash.get(_LEFT_OUT, (0, 0))
    at_least = "at least " if _is_plain(config) else ""  # it has not imported all files
    if middle:
        alternative = "" if config.getoption("sample") else ", or name a folder or a file"
        terminalreporter.write_line(f"Tests left out: {at_least}{middle}. Add --middle to run them{alternative}.")
    if full:
        terminalreporter.write_line(
            f"Long tests and further random cases left out: {at_least}{full}. Add --full, which generates more, too."
        )


def _report_sample(reporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if config.getoption("sample") and not (config.getoption("middle") or config.getoption("full")):
        offset = config.getoption("sample_offset")
        reporter.write_line(f"This is one of {_STRIDE} samples. To repeat it, add --sample-offset={offset}.")


def _rotating_offset(root: Path) -> int:
    """Derive an offset from the commit's hash, or without git from the date. A shallow clone cannot count commits."""
    try:
        commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=root, stderr=subprocess.DEVNULL)
    except OSError, subprocess.CalledProcessError:
        return date.today().toordinal() % _STRIDE
    return int(commit, 16) % _STRIDE


def _needs_middle(middle: list[pytest.Item], config: pytest.Config) -> set[pytest.Item]:
    if config.getoption("middle"):
        return set()
    if config.getoption("sample"):
        return set(middle) - _sample(middle, config.getoption("sample_offset"))
    return set() if _is_narrowed(config) else set(middle)


def _sample(items: list[pytest.Item], offset: int) -> set[pytest.Item]:
    """Return evenly spread cases of each file, from an offset on, and all that are never sampled."""
    by_file = defaultdict(list)
    for item in items:
        by_file[item.path].append(item)
    spread = {item for cases in by_file.values() for item in cases[offset::_STRIDE]}
    return spread | {item for item in items if _matches(item, NEVER_SAMPLED)}


def _first_cases(items: Iterable[pytest.Item]) -> set[pytest.Item]:
    by_function: dict[str, pytest.Item] = {}
    for item in items:
        by_function.setdefault(item.nodeid.partition("[")[0], item)
    return set(by_function.values())


def _is_full(item: pytest.Item) -> bool:
    return item.get_closest_marker("full") is not None


def _may_be_default(item: pytest.Item) -> bool:
    return _matches(item, DEFAULT) and not _matches(item, ("middle", "full"))


def _is_cheap_soundness(item: pytest.Item) -> bool:
    return _matches(item, ("soundness",)) and not _matches(item, COSTLY)


def _matches(item: pytest.Item, entries: tuple[str, ...]) -> bool:
    return item.nodeid.startswith(entries) or any(marker.name in entries for marker in item.iter_markers())


def _is_plain(config: pytest.Config) -> bool:
    return not (_is_narrowed(config) or any(map(config.getoption, ("middle", "sample", "full"))))


def _is_narrowed(config: pytest.Config) -> bool:
    """Whether the command line chooses the tests itself, by a path below ``tests/``, by ``-k`` or by ``-m``."""
    paths = {(config.invocation_params.dir / argument).resolve() for argument in config.args}
    is_whole = bool(paths & {config.rootpath, config.rootpath / "tests"})
    return not is_whole or bool(config.getoption("keyword") or config.getoption("markexpr"))


def _named(items: list[pytest.Item], config: pytest.Config) -> set[pytest.Item]:
    """The cases that are named after ``::``. A function's name stands for its cases if all of them are ``full``."""
    named: set[pytest.Item] = set()
    for argument in config.args:
        file, _, name = argument.partition("::")
        path = (config.invocation_params.dir / file).resolve()
        cases = [item for item in items if name in (item.name, item.name.partition("[")[0]) and item.path == path]
        if all(map(_is_full, cases)):
            named.update(cases)
    return named
