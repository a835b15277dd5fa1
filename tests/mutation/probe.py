"""Records which mutants a test could notice, and, as a plugin of pytest, what each test costs.

The copy imports this file as ``mutation_probe``. The records go to files beside it, so that workers can add theirs.
"""

import os
from functools import cache
from pathlib import Path
from typing import Any

_started: dict[str, float] = {}


def probe(mutant: str, value: Any, constant: object) -> Any:
    """Return the value of a condition. Record the running test, unless the mutant's constant is that value."""
    if (bool(value) if isinstance(constant, bool) else value) is not constant:
        test, _, _ = os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" ")
        _record("affected", test, mutant)
    return value


def pytest_sessionstart() -> None:
    """Leave the kernels of a mutant unoptimized, since optimization takes longer than its tests."""
    from conclave.semantics.native.kernels import load_kernels

    load_kernels.OPTIMIZE_AFTER_SECONDS = float("inf")


def pytest_runtest_logstart(nodeid: str) -> None:
    _started[nodeid] = _processor_seconds()


def pytest_runtest_logreport(report: Any) -> None:
    if report.failed:
        _record("failed", report.nodeid, report.when)
    elif report.passed and report.when == "call":
        _record("passed", report.nodeid, _processor_seconds() - _started[report.nodeid])


def _processor_seconds() -> float:
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


@cache
def _record(kind: str, test: str, value: object) -> None:
    with Path(__file__).with_name(f"{kind}.tsv").open("a", encoding="utf-8") as file:
        file.write(f"{test}\t{value}\n")
