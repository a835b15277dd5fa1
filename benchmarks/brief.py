"""The default engine from start to exit, beside SPIN: ``python -m benchmarks --brief``, or ``--guard``."""

import os
import sys
from collections.abc import Sequence

from benchmarks import page
from benchmarks.cases import RECORDED_LEADS, Benchmark
from benchmarks.peers import Checker, Conclave, Spin
from benchmarks.rounds import Results, measure

DEFAULT = "Conclave"
BEST = "best engine"
OTHER = "other Conclave"
SPIN = Spin(reduces=True)

TOLERATED_SHARE = 2 / 3
"""The guard fails if less than this is left of a recorded lead."""


def compare(
    cases: Sequence[Benchmark], rounds: int, threads: int | None, beside: str | None, with_best: bool
) -> list[Results]:
    """Print a row for each benchmark as soon as it is measured. ``beside``: the interpreter of another Conclave."""
    conclaves = [Conclave(DEFAULT, threads=threads, mode="default")]
    if beside:
        conclaves.append(Conclave(OTHER, beside, threads, mode="default"))
    for conclave in conclaves:
        conclave.warm_up()

    checkers: list[Checker] = [*conclaves]
    if SPIN.missing():
        print(f"SPIN is left out: {SPIN.missing()} is not installed", file=sys.stderr)
    else:
        checkers.append(SPIN)

    print(f"{'; '.join(checker.version() for checker in checkers)}.\n")
    columns = [conclave.name for conclave in conclaves]
    if with_best:
        columns.append(BEST)
    print(page.head("model", "states", *columns, "SPIN", "lead"), flush=True)
    table = []
    for case in cases:
        best = Conclave(BEST, threads=threads, mode="plain" if _best_engine(case) == "explorer" else "reduced")
        able = [checker for checker in checkers if checker.name != OTHER or conclaves[-1].can_load(case)]
        table.append(measure(case, [best, *able] if with_best else able, rounds))
        print(_row(case, table[-1], conclaves), flush=True)
    return table


def _best_engine(case: Benchmark) -> str:
    """``por`` is the faster engine where SPIN's reduction, too, leaves out most states of a large search."""
    is_reduced = case.reduced is not None and case.states > 1_000_000
    return "por" if is_reduced else "explorer"


def _row(case: Benchmark, results: Results, conclaves: Sequence[Conclave]) -> str:
    cells = ["–" if case.needs_reduction else page.count(case.states)]
    cells += [page.seconds(results[one.name].seconds) if one.name in results else "–" for one in conclaves]
    if BEST in results:
        cells.append(f"`{_best_engine(case)}`, {page.seconds(results[BEST].seconds)}")
    if SPIN.name not in results:
        return page.row(case.name, *cells, "–", "–")
    return page.row(case.name, *cells, page.seconds(results[SPIN.name].seconds), f"{page.rounded(_lead(results))}x")


def _lead(results: Results) -> float:
    """By the clock: a process that works beside the search delays nobody."""
    return results[SPIN.name].seconds / results[DEFAULT].seconds


def losses(cases: Sequence[Benchmark], table: Sequence[Results]) -> list[str]:
    """Describe each benchmark on which the default engine has lost much of its recorded lead."""
    leads = {case.name: _lead(results) for case, results in zip(cases, table, strict=True) if SPIN.name in results}
    return [
        f"{name}: SPIN takes {lead:.2f} times as long, not {RECORDED_LEADS[name]} as recorded"
        for name, lead in leads.items()
        if lead < TOLERATED_SHARE * RECORDED_LEADS[name]
    ]


def guard(cases: Sequence[Benchmark], table: Sequence[Results]) -> int:
    """Return the exit status of ``--guard``."""
    if os.getloadavg()[0] > 1.5 * (os.cpu_count() or 1):
        print("the machine is too busy to tell how fast this is", file=sys.stderr)
        return 0

    lost = losses(cases, table)
    for loss in lost:
        print(loss, file=sys.stderr)
    return 1 if lost else 0
