"""Ranges of parameters, such as ``answer=1..5 latency=0..2``, as a suite without a file, with a cell for each case."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import product
from math import prod
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.language.parameter_text import parse_parameters
from conclave.regression.suites.evidence import skipped_properties
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.suite import Configuration
from conclave.semantics.results.verdict import Outcome, Run, Verdict

MAX_CELLS = 1000
"""Even the smallest checks take a few minutes for so many, and no screen shows more."""

_RANGE = re.compile(r"(-?\d{1,10})\.\.(-?\d{1,10})(?::(\d{1,10}))?")

Point = tuple[int, ...]
"""A value of each range."""


def parse_ranges(model: type[Model], assignments: Sequence[str]) -> dict[str, range]:
    """Return the ranges among the assignments. Raise ``UsageError`` for a wrong one, or for too many cells."""
    ranges = {}
    for assignment in assignments:
        name, _, text = assignment.partition("=")
        default = getattr(model.declared_parameters.get(name), "default", None)
        if ".." not in text or not isinstance(default, int) or type(default) is bool:  # a word may contain dots
            continue
        match = _RANGE.fullmatch(text)
        if match is None or int(match[3] or 1) == 0:
            raise UsageError(f"{assignment} is no range: write {name}=2..5, or with a step, {name}=100..400:50")
        first = int(match[1])
        last = int(match[2])
        if first > last:
            raise UsageError(f"{assignment} is reversed: write {name}={last}..{first}{text[match.end(2) :]}")
        ranges[name] = range(first, last + 1, int(match[3] or 1))

    count = prod(map(len, ranges.values()))
    if count > MAX_CELLS:
        problem = f"the ranges have {count} cells, and at most {MAX_CELLS} are checked"
        raise UsageError(f"{problem}: add a step, as in 100..400:50")
    return ranges


@dataclass
class Cell:
    """``result`` is None until the cell is checked."""

    assignments: list[str]
    label: str
    """The assignments that come from ranges."""
    result: SuiteResult | None = None

    @property
    def run(self) -> Run | None:
        return None if self.result is None else self.result.run

    @property
    def failures(self) -> list[Verdict]:
        verdicts = () if self.run is None else self.run.verdicts
        return [verdict for verdict in verdicts if verdict.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)]

    @property
    def outcome(self) -> Outcome:
        if self.failures:
            return self.failures[0].outcome
        return Outcome.UNKNOWN if self.obstacle else Outcome.HOLDS

    @property
    def obstacle(self) -> str:
        """Why the cell is not wholly checked, or an empty string."""
        if self.result is None or self.result.interrupted:
            return "interrupted"
        run = self.result.run
        if run is None:
            return self.result.mistake or "not checked"

        left_out = (*run.unchecked, *skipped_properties(self.result.configuration, run))
        reasons = [f"{name} is not checked: {run.left_out[name]}" for name in left_out]
        reasons += (verdict.reason or "unknown" for verdict in run.verdicts if verdict.outcome is Outcome.UNKNOWN)
        return next(iter(reasons), "")

    @property
    def text(self) -> str:
        """The sign of the outcome, and the longest time without a leader if there is one."""
        failover = None if self.run is None else self.run.failover
        return self.outcome.sign if failover is None else f"{self.outcome.sign} {failover}"


@dataclass
class Grid:
    """The first range makes the rows, the second the columns, and further ones more rows."""

    model: str
    assignments: Sequence[str]
    ranges: Mapping[str, range]
    cells: dict[Point, Cell] = field(init=False)

    def __post_init__(self) -> None:
        self.cells = {}
        for point in product(*self.ranges.values()):
            chosen = {name: f"{name}={value}" for name, value in zip(self.ranges, point, strict=True)}
            assignments = [chosen.get(given.partition("=")[0], given) for given in self.assignments]
            self.cells[point] = Cell(assignments, " ".join(chosen.values()))

    @property
    def title(self) -> str:
        return " ".join([self.model, *self.assignments])

    def configurations(self, model: type[Model]) -> Iterator[Configuration]:
        """Yield one for each cell. Raise ``UsageError`` for a value that a parameter never takes."""
        declared = model.declared_parameters
        for index, cell in enumerate(self.cells.values()):
            values = parse_parameters(model, cell.assignments)
            parameters = {name: declared[name].show(declared[name].accept(value)) for name, value in values.items()}
            yield Configuration(Path("ranges"), index, self.model, cell.label, parameters)

    @property
    def columns(self) -> list[str]:
        """The headings of the columns. A single range has one column without a heading."""
        return [f"{name}={value}" for name in list(self.ranges)[1:2] for value in self.ranges[name]] or [""]

    @property
    def rows(self) -> dict[str, list[Cell]]:
        rows: dict[str, list[Cell]] = {}
        for cell in self.cells.values():
            first, *others = cell.label.split()
            rows.setdefault(" ".join([first, *others[1:]]), []).append(cell)
        return rows

    def at_border(self) -> Cell | None:
        """Return the failing cell with the most neighbors that hold. Its counterexample shows the limit best."""

        def holding_neighbors(point: Point) -> int:
            shifts = ((k, sign * axis.step) for k, axis in enumerate(self.ranges.values()) for sign in (-1, 1))
            neighbors = (self.cells.get((*point[:k], point[k] + shift, *point[k + 1 :])) for k, shift in shifts)
            return sum(cell is not None and cell.outcome is Outcome.HOLDS for cell in neighbors)

        failing = [point for point, cell in self.cells.items() if cell.failures]
        return self.cells[max(failing, key=holding_neighbors)] if failing else None
