"""Ranges of parameters, such as ``n=2..5 locked=false,true``, as a suite without a file, with a cell for each case.

``parse_ranges`` gives the values of each range, and a ``Grid`` makes a configuration of each combination. Once it is
checked, a ``Cell`` has its result, and says whether that passes.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from fractions import Fraction
from itertools import product
from math import prod
from pathlib import Path

from conclave.base.deadline import Cause
from conclave.base.errors import UsageError
from conclave.base.exact import exact
from conclave.base.text import Text
from conclave.language.model import Model
from conclave.language.parameter_text import parse_parameters
from conclave.language.params import PerNodeParameter
from conclave.language.time_values import as_intended, has_unit, range_in_model_unit, shown_as_given
from conclave.language.timeouts.rates import RATE_UNITS
from conclave.regression.suites.evidence import skipped_properties
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.suite import Configuration
from conclave.semantics.results.covering import shared_cutoffs
from conclave.semantics.results.cutoffs import Cutoff
from conclave.semantics.results.passing import Status, passes
from conclave.semantics.results.verdict import BOUNDED_SIGN, VACUOUS_SIGN, Outcome, Run, Verdict

MAX_CELLS = 1000
"""Even the smallest checks take a few minutes for so many, and no screen shows more."""

NOT_CHECKED = "-"
"""What a table shows for a property that a model does not have or claim."""

_NUMBER = r"\d(?:_?\d){0,9}(?:\.\d{1,10})?"
_RANGE = re.compile(rf"(-?{_NUMBER})\.\.(-?{_NUMBER})(?::({_NUMBER}))?")
_PARTS = re.compile(r"([^:]+?)\.\.([^:]+)(?::([^:]+))?")

Point = tuple[float | str, ...]
"""A value of each range."""


def parse_ranges(model: type[Model], assignments: Sequence[str]) -> dict[str, Sequence[float | str]]:
    """Return the ranges among the assignments. Raise ``UsageError`` for a wrong one, or for too many cells."""
    choices = _parse_choices(model, assignments)
    numbers = _parse_numbers(model, assignments, prod(map(len, choices.values())))
    ranges: dict[str, Sequence[float | str]] = {**choices, **numbers}
    names = (assignment.partition("=")[0] for assignment in assignments)
    return {name: ranges[name] for name in names if name in ranges}


def _parse_choices(model: type[Model], assignments: Sequence[str]) -> dict[str, list[str]]:
    """Return the lists such as ``order=fifo,any``. In any other parameter, a comma is a part of the value."""
    choices = {}
    for assignment in assignments:
        name, _, text = assignment.partition("=")
        parameter = model.declared_parameters.get(name)
        if parameter is None or isinstance(parameter, PerNodeParameter) or "," not in text:
            continue
        if isinstance(parameter.default, bool | Enum):
            if text.endswith(",") or "=" in text:
                raise UsageError(f"{assignment}: separate parameters by spaces, and values by commas without spaces")
            choices[name] = [*dict.fromkeys(parameter.show(parameter.parse(word)) for word in text.split(","))]
    return choices


def _parse_numbers(model: type[Model], assignments: Sequence[str], other_cells: int) -> dict[str, list[float]]:
    ranges = {}
    with_units = set()
    for assignment in assignments:
        name, _, text = assignment.partition("=")
        default = getattr(model.declared_parameters.get(name), "default", None)
        if ".." not in text or not isinstance(default, int | Fraction) or type(default) is bool:
            continue  # a word may contain dots
        unit = _unit_of(text) if model.declared_parameters[name].is_rate else ""
        numbers = text.replace(unit, "")
        if (parts := _PARTS.fullmatch(text)) and not unit:
            numbers = _converted(model, name, [part for part in parts.groups() if part is not None])
            if any(map(has_unit, parts.groups())):
                with_units.add(name)
        match = _RANGE.fullmatch(numbers)
        if match is None or float(match[3] or 1) == 0:
            raise UsageError(f"{assignment} is no range: write {name}=2..5, or with a step, {name}=100..400:50")
        first, last, step = (exact(Fraction(number or 1)) for number in match.groups())
        if first > last:
            turned = _PARTS.sub(lambda ends: f"{ends[2]}..{ends[1]}{ends.string[ends.end(2) :]}", text)
            turned = f"{last}{unit}..{first}{unit}{match.string[match.end(2) :]}" if unit else turned
            raise UsageError(f"{assignment} is reversed: write {name}={turned}")
        if match[3] is None and name in with_units and first != last:
            raise UsageError(f"{assignment} needs a step, as in {name}=10s..15s:1s")
        if match[3] is None and (last - first) % 1:
            raise UsageError(f"{assignment} needs a step, as in {name}=0.1..0.5:0.1")
        scale = exact(RATE_UNITS.get(unit, 1))
        ranges[name] = first * scale, step * scale, (last - first) // step + 1

    count = other_cells * prod(length for _, _, length in ranges.values())
    if count > MAX_CELLS:
        problem = f"the ranges have {count} cells, and at most {MAX_CELLS} are checked"
        raise UsageError(f"{problem}: add a step, as in 100..400:50")
    values = {name: [first + k * step for k in range(length)] for name, (first, step, length) in ranges.items()}
    return values | {name: [as_intended(model, name, time) for time in values[name]] for name in with_units}


def _converted(model: type[Model], name: str, parts: Sequence[str]) -> str:
    """Return a range without units of time."""
    first, last, *step = range_in_model_unit(model, name, parts)
    return ":".join([f"{first}..{last}", *step])


def _unit_of(rates: str) -> str:
    """Return the unit of a range such as ``1%..5%:2%``, which applies to all its numbers."""
    return next((unit for unit in RATE_UNITS if unit in rates), "")


@dataclass
class Cell:
    """``result`` is None until the cell is checked."""

    model: str
    assignments: list[str]
    label: str
    """The assignments that come from ranges."""
    heading: str = ""
    """That of its grid."""
    result: SuiteResult | None = None

    @property
    def name(self) -> str:
        """What tells the cell from all others, also from those of other models."""
        return f"{self.heading} {self.label}".strip()

    @property
    def run(self) -> Run | None:
        return None if self.result is None else self.result.run

    @property
    def is_counted(self) -> bool:
        return self.run is not None and bool(self.run.costs)

    @property
    def is_out_of_time(self) -> bool:
        return self.run is not None and any(verdict.cause is Cause.TIME for verdict in self.run.verdicts)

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
    def bounded_by(self) -> tuple[Cutoff, ...]:
        """The limits within which the cell holds."""
        return shared_cutoffs(self.run.verdicts) if self.run is not None and self.outcome is Outcome.HOLDS else ()

    def statuses(self, requires_proof: bool = False) -> list[Status]:
        return [Status.UNCHECKED] if self.run is None or self.obstacle else self.run.statuses(requires_proof)

    @property
    def holds(self) -> bool:
        return passes(self.statuses())

    @property
    def sign(self) -> str:
        if self.outcome is Outcome.HOLDS and not self.holds:
            return VACUOUS_SIGN
        return BOUNDED_SIGN if self.bounded_by else self.outcome.sign

    def mark(self, name: str) -> tuple[str, Outcome] | None:
        """Return the sign and the outcome of a property; None if the model does not have or claim it."""
        if self.run is None or name in self.run.unchecked:
            return Outcome.UNKNOWN.sign, Outcome.UNKNOWN
        return next(((one.sign, one.outcome) for one in self.run.verdicts if one.property == name), None)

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
        return Text(self.sign, self.figure)

    @property
    def figure(self) -> str:
        """What follows the sign: the longest time without a leader, if there is one."""
        failover = None if self.run is None or self.is_counted else self.run.failover
        return "" if failover is None else Text(" ", failover.text)


@dataclass
class Grid:
    """The first range makes the rows, the second the columns, and further ones more rows."""

    model: str
    assignments: Sequence[str]
    ranges: Mapping[str, Sequence[float | str]]
    heading: str = ""
    """Beside other grids: the model, and the assignments in which they differ."""
    left_out: Sequence[str] = ()
    """The parameters that were given for all models, and that this one does not have."""
    cells: dict[Point, Cell] = field(init=False)

    def __post_init__(self) -> None:
        self.cells = {}
        for point in product(*self.ranges.values()):
            chosen = {name: f"{name}={value}" for name, value in zip(self.ranges, point, strict=True)}
            assignments = [chosen.get(given.partition("=")[0], given) for given in self.assignments]
            self.cells[point] = Cell(self.model, assignments, " ".join(chosen.values()), self.heading)

    def configurations(self, model: type[Model]) -> Iterator[Configuration]:
        """Yield one for each cell. Raise ``UsageError`` for a value that a parameter never takes."""
        for index, cell in enumerate(self.cells.values()):
            values = parse_parameters(model, cell.assignments)
            parameters = {name: shown_as_given(model, name, value) for name, value in values.items()}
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
            neighbors: list[Cell] = []
            for k, axis in enumerate(self.ranges.values()):
                place = axis.index(point[k])
                adjacent = (axis[other] for other in (place - 1, place + 1) if 0 <= other < len(axis))
                neighbors += (self.cells[*point[:k], value, *point[k + 1 :]] for value in adjacent)
            return sum(cell.outcome is Outcome.HOLDS for cell in neighbors)

        failing = [point for point, cell in self.cells.items() if cell.failures]
        return self.cells[max(failing, key=holding_neighbors)] if failing else None


def cells_of(grids: Sequence[Grid]) -> list[Cell]:
    return [cell for grid in grids for cell in grid.cells.values()]
