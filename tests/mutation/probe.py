"""Records which mutants a test could notice, and, as a plugin of pytest, what each test costs.

The copy imports this file as ``mutation_probe``. The records go to files beside it, so that workers can add theirs.
"""

import operator
import os
from functools import cache
from typing import Any

_FOLDER = os.path.dirname(__file__)
_ORDERS = {"Lt": operator.lt, "LtE": operator.le, "Gt": operator.gt, "GtE": operator.ge}

_started: dict[str, float] = {}


def always(mutant: str, value: Any) -> Any:
    """Return the value of a condition, and record the running test."""
    test, _, _ = os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" ")
    _record("affected", test, mutant)
    return value


def unless_constant(mutant: str, value: Any, constant: object) -> Any:
    """Like ``always``, but record nothing if the mutant's constant is the value."""
    is_same = (bool(value) if isinstance(constant, bool) else value) is constant
    return value if is_same else always(mutant, value)


def if_equal(mutant: str, left: Any, order: str, right: Any) -> Any:
    """Like ``always`` for a comparison, but record nothing if ``<`` and ``<=`` agree."""
    value = _ORDERS[order](left, right)
    is_same = isinstance(value, bool) and left != right
    return value if is_same else always(mutant, value)


def pytest_sessionstart() -> None:
    """Leave the kernels of a mutant unoptimized, since optimization takes longer than its tests."""
    from conclave.semantics.native.kernels import load_kernels

    load_kernels.OPTIMIZE_AFTER_SECONDS = float("inf")


def pytest_runtest_logstart(nodeid: str) -> None:
    _started[nodeid] = _processor_seconds()
    _record("started", nodeid, "")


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
    with open(f"{_FOLDER}/{kind}.tsv", "a", encoding="utf-8") as file:
        file.write(f"{test}\t{value}\n")
