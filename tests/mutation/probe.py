"""Notes which mutants a test could notice, and, as a plugin of pytest, records that and what each test costs.

The copy imports this file as ``mutation_probe``. A probe only sets a byte in a mapped file: all processes of a test
share that, and the guards around real code see no input or output.
"""

import mmap
import operator
import os
from pathlib import Path
from typing import Any

_ORDERS = {"Lt": operator.lt, "LtE": operator.le, "Gt": operator.gt, "GtE": operator.ge}

_started: dict[str, float] = {}


def _mapped_flags() -> mmap.mmap:
    with Path(__file__).with_name("flags").open("r+b") as file:
        return mmap.mmap(file.fileno(), 0, trackfd=False)


_flags = _mapped_flags()
"""By the number of a mutant, whether it would have differed since the last record."""


def always(mutant: int, value: Any) -> Any:
    """Return the value of a condition, and flag the mutant."""
    _flags[mutant] = 1
    return value


def unless_constant(mutant: int, value: Any, constant: object) -> Any:
    """Like ``always``, but flag nothing if the mutant's constant is the value."""
    is_same = (bool(value) if isinstance(constant, bool) else value) is constant
    return value if is_same else always(mutant, value)


def if_equal(mutant: int, left: Any, order: str, right: Any) -> Any:
    """Like ``always`` for a comparison, but flag nothing if ``<`` and ``<=`` agree."""
    value = _ORDERS[order](left, right)
    is_same = isinstance(value, bool) and left != right
    return value if is_same else always(mutant, value)


def pytest_sessionstart() -> None:
    """Leave the kernels of a mutant unoptimized, since optimization takes longer than its tests."""
    from conclave.semantics.native.kernels import load_kernels

    load_kernels.OPTIMIZE_AFTER_SECONDS = float("inf")


def pytest_collection_finish() -> None:
    _record_flags("")


def pytest_runtest_logstart(nodeid: str) -> None:
    _started[nodeid] = _processor_seconds()
    _record("started", nodeid, "")


def pytest_runtest_logreport(report: Any) -> None:
    if report.failed:
        _record("failed", report.nodeid, report.when)
    elif report.passed and report.when == "call":
        _record("passed", report.nodeid, _processor_seconds() - _started[report.nodeid])


def pytest_runtest_logfinish(nodeid: str) -> None:
    _record_flags(nodeid)


def _processor_seconds() -> float:
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


def _record_flags(test: str) -> None:
    while (mutant := _flags.find(b"\1", 0)) >= 0:
        _flags[mutant] = 0
        _record("affected", test, mutant)


def _record(kind: str, test: str, value: object) -> None:
    with Path(__file__).with_name(f"{kind}.tsv").open("a", encoding="utf-8") as file:
        file.write(f"{test}\t{value}\n")
