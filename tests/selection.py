"""Chooses the cases that a run of pytest collects, and fits the default run into its budget.

A case is left to ``--middle`` if it has the mark ``middle``, or if ``slow.txt`` lists it. A new test therefore runs by
default. ``pytest --fit`` writes that list from the durations that it measures. It keeps the tests of the manual and of
the architecture, a case of each test of soundness and a case of each folder. It fills the rest of the budget with the
cases that are cheapest for what they add.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest

BUDGET = 310.0
"""Seconds for the default cases, the manual aside. Five minutes on two cores are 600 s. The manual takes 90 of them,
the linters, collection and empty caches take 120, and 80 are spare."""

MANUAL = "tests/test_docs.py"
_ARCHITECTURE = "tests/test_architecture.py"

_OVERHEAD = 0.004  # seconds that pytest and xdist spend on a case, outside of its reports

# What a case is worth, if a further case of a test that runs anyway is worth 1.
_FIRST_OF_TEST = 3
_FIRST_OF_FILE = 15
_SOUNDNESS = 30

_HEADER = "# Left to pytest --middle, and written by pytest --fit. A name without [...] stands for all its cases.\n"


def slow_list(config: pytest.Config) -> Path:
    return config.rootpath / "tests" / "slow.txt"


@cache
def read_slow(path: Path) -> frozenset[str]:
    """The ids of the listed tests and cases. Each is indented below the name of its file."""
    if not path.exists():
        return frozenset()
    ids = set()
    file = ""
    for line in path.read_text(encoding="utf-8").splitlines():
        if line.startswith(" "):
            ids.add(f"{file}::{line.lstrip()}")
        else:
            file = line
    return frozenset(ids)


def write_slow(path: Path, ids: Iterable[str]) -> None:
    by_file: dict[str, str] = {}
    for file, _, name in sorted(one.partition("::") for one in ids):
        by_file[file] = by_file.get(file, f"{file}\n") + f"  {name}\n"
    path.write_text(_HEADER + "".join(by_file.values()), encoding="utf-8")


def collected(cases: list[pytest.Item], config: pytest.Config) -> list[pytest.Item]:
    """Those cases of one test that the command line asks for. ``-m middle`` finds those outside the default."""
    ordinary = [case for case in cases if not case.get_closest_marker("full")]
    candidates = [case for case in ordinary if not case.get_closest_marker("middle")]
    candidates = candidates or [case for case in ordinary if _tests_soundness(case)]
    default = _without_slow(candidates, read_slow(slow_list(config)))
    for case in ordinary:
        case.own_markers = [mark for mark in case.own_markers if mark.name != "middle"]
        if case not in default:
            case.add_marker(pytest.mark.middle)
    if config.getoption("fit"):
        for case in candidates:
            case.user_properties.append(("soundness", _tests_soundness(case)))

    named = [argument.partition("::")[2] for argument in config.args if "::" in argument]
    if config.getoption("full"):
        return cases
    if named and not ordinary:
        return [case for case in cases if {case.name, _test_of(case.name)} & set(named)]
    if named or config.getoption("keyword") or config.getoption("middle"):
        return [case for case in cases if case in ordinary or case.name in named]
    if is_narrowed(config):
        return candidates
    return default


def is_narrowed(config: pytest.Config) -> bool:
    """Whether only a part of the suite is asked for, to which the budget does not apply."""
    paths = {(config.invocation_params.dir / argument).resolve() for argument in config.args}
    is_whole = bool(paths & {config.rootpath, config.rootpath / "tests"})
    return not is_whole or bool(config.getoption("keyword") or config.getoption("markexpr"))


def _tests_soundness(case: pytest.Item) -> bool:
    return case.get_closest_marker("soundness") is not None


def _without_slow(cases: list[pytest.Item], slow: frozenset[str]) -> list[pytest.Item]:
    fast = [case for case in cases if case.nodeid not in slow and _test_of(case.nodeid) not in slow]
    # The list may be older than a mark.
    return fast or [case for case in cases if _tests_soundness(case)][:1]


def _test_of(case: str) -> str:
    return case.partition("[")[0]


def _file_of(case: str) -> str:
    return case.partition("::")[0]


def _folder_of(case: str) -> str:
    return _file_of(case).rpartition("/")[0]


def choose(seconds: dict[str, float], soundness: set[str], budget: float) -> set[str]:
    """The cases that run by default. They exceed the budget only if those that must run do."""
    by_cost = sorted(seconds, key=lambda case: (seconds[case], case))

    def cheapest(group_of: Callable[[str], str]) -> set[str]:
        return set({group_of(case): case for case in reversed(by_cost)}.values())

    first_of_test = cheapest(_test_of)
    worth = dict.fromkeys(by_cost, 1)
    worth |= dict.fromkeys(first_of_test, _FIRST_OF_TEST)
    worth |= dict.fromkeys(cheapest(_file_of), _FIRST_OF_FILE)
    worth |= dict.fromkeys(soundness, _SOUNDNESS)

    chosen = cheapest(_folder_of) | (first_of_test & soundness)
    chosen |= {case for case in by_cost if _file_of(case) == _ARCHITECTURE}
    left = budget - sum(seconds[case] for case in chosen)
    for case in sorted(by_cost, key=lambda case: seconds[case] / worth[case]):
        if case not in chosen and seconds[case] <= left:
            chosen.add(case)
            left -= seconds[case]
    return chosen


def entries(left_out: set[str], chosen: set[str]) -> set[str]:
    """What the list says of these cases: a test without a chosen case is one entry."""
    running = set(map(_test_of, chosen))
    return {case if _test_of(case) in running else _test_of(case) for case in left_out}


@dataclass
class _Measured:
    tests_soundness: bool
    seconds: float = _OVERHEAD
    is_skipped: bool = False


class Fitting:
    """The plugin of ``--fit``. With ``--middle`` it writes the list anew. Without, it can only add to the list."""

    def __init__(self, config: pytest.Config) -> None:
        if is_narrowed(config) or config.getoption("full") or config.getoption("collectonly"):
            raise pytest.UsageError("--fit measures the whole suite: leave out paths, -k, -m, --full and --co")
        self._cases: dict[str, _Measured] = {}
        self._manual_seconds = 0.0
        self._finished: set[str] = set()
        self._summary = "--fit has changed nothing, since the run is incomplete"

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "teardown" or report.failed:
            self._finished.add(report.nodeid)
        tests_soundness = dict(report.user_properties).get("soundness")
        if _file_of(report.nodeid) == MANUAL:
            self._manual_seconds += report.duration
        elif tests_soundness is not None:
            measured = self._cases.setdefault(report.nodeid, _Measured(bool(tests_soundness)))
            measured.seconds += report.duration
            measured.is_skipped |= report.skipped

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if not self._cases or len(self._finished) < session.testscollected:
            return
        # A skipped case may take any time on a machine that has its tool.
        seconds = {case: one.seconds for case, one in self._cases.items() if not one.is_skipped}
        soundness = {case for case in seconds if self._cases[case].tests_soundness}
        chosen = choose(seconds, soundness, BUDGET)

        path = slow_list(session.config)
        slow = set(self._cases) - chosen
        if not session.config.getoption("middle"):
            slow |= read_slow(path)
        write_slow(path, entries(slow, chosen))

        def kept(cases: set[str]) -> str:
            return f"{len(cases & chosen)} of {len(cases)} cases, {sum(seconds[one] for one in cases & chosen):.0f} s"

        self._summary = (
            f"--fit keeps {kept(set(seconds))} of {BUDGET:.0f} s (soundness: {kept(soundness)})."
            f" The manual takes {self._manual_seconds:.0f} s more."
        )

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.write_line(self._summary)
