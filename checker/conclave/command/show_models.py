"""The table of ``conclave run`` with several models: a row for each cell, and a column for each property.

The *minor* properties, such as validity, would make it too wide. One has a column only if it alone spoils a row.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import pairwise

from conclave.command.show_unknown import minor_properties
from conclave.command.terminal import colorize
from conclave.language.units import time_unit_of
from conclave.regression.suites.grid import NOT_CHECKED, Cell
from conclave.semantics.results.verdict import BOUNDED_SIGN, Outcome, Run


def property_columns(cells: Sequence[Cell], asked: Collection[str], verbose: bool) -> list[str]:
    """Return the properties that have a column, with the minor ones last."""
    main: list[str] = []
    spoiling: list[str] = []
    for run in (cell.run for cell in cells if cell.run is not None):
        minor = minor_properties(run.model, asked)
        own = [verdict for verdict in run.verdicts if verdict.property not in minor]
        others = [verdict for verdict in run.verdicts if verdict.property in minor]
        main += [*(verdict.property for verdict in own), *run.unchecked]
        if verbose or not own:
            spoiling += (verdict.property for verdict in others)
        elif all(verdict.outcome is Outcome.HOLDS for verdict in own):
            is_proof = not any(verdict.bounded_by for verdict in own)
            worse = (v for v in others if v.outcome is not Outcome.HOLDS or (is_proof and v.sign == BOUNDED_SIGN))
            spoiling += (verdict.property for verdict in worse)
    return [*dict.fromkeys([*main, *spoiling])]


def mark_rows(cells: Sequence[Cell], properties: Sequence[str]) -> Iterator[list[str]]:
    """Yield the headings, and the row of each cell."""
    yield ["", "", *properties]
    for cell, labels in zip(cells, row_labels(cells), strict=True):
        marks = (cell.mark(name) for name in properties)
        yield [*labels, *(NOT_CHECKED if mark is None else colorize(*mark) for mark in marks)]


def failover_column(cells: Sequence[Cell]) -> list[list[str]]:
    """Return the heading, and the longest time without a leader of each cell; nothing if no cell has one."""
    times = [_failover(cell.run) for cell in cells]
    return [["failover"], *([time or NOT_CHECKED] for time in times)] if any(times) else []


def _failover(run: Run | None) -> str:
    """Each time has its unit, since those of the models may differ."""
    return "" if run is None or run.failover is None else run.failover.text_in(time_unit_of(type(run.model)))


def row_labels(cells: Sequence[Cell]) -> Iterator[tuple[str, str]]:
    """Yield the model, which only its first row names, and the values of the ranges."""
    yield cells[0].heading, cells[0].label
    for above, cell in pairwise(cells):
        yield "" if cell.heading == above.heading else cell.heading, cell.label
