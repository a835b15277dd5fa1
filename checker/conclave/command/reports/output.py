"""The registry of output formats, and their input for suites: one row of results per configuration.

Each format adds an option to ``conclave run``, ``conclave check`` or both. A format is a module in
``conclave/command/reports/outputs`` that defines ``OUTPUT``. These modules are loaded at every start, so they defer
slow imports.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from pkgutil import iter_modules
from typing import TYPE_CHECKING, NamedTuple

from conclave.base.errors import Position
from conclave.base.numerals import plural
from conclave.base.outputs import FileKind
from conclave.language.diagnostics.source_positions import class_position, is_conclave_file
from conclave.language.diagnostics.warnings import ModelWarning, sorted_warnings
from conclave.semantics.results.verdict import Outcome, Run, Verdict

if TYPE_CHECKING:
    from conclave.command.reports.run_head import RunHead


class RowDifference(NamedTuple):
    subject: str
    """A property, a size, a rule, or ``counterexample to`` a property."""
    text: str
    refuted: str = ""
    """The property whose counterexample is the subject, if any."""

    def concerns(self, name: str) -> bool:
        return name in (self.subject, self.refuted)


@dataclass(frozen=True)
class SuiteRow:
    """The result of one configuration of one algorithm.

    environment: the parameters as text, such as "n=3, at most 1 crash".
    expected: the expected outcome by property; the default is HOLDS.
    run: the result, or None if the check failed with the message ``mistake``.
    because: the reason for each expectation, by property.
    mistake_at: the position of the mistake, if it is in the model.
    position: the position of the configuration in its suite file.
    """

    model: str
    name: str
    environment: str
    expected: Mapping[str, Outcome]
    run: Run | None
    differences: tuple[RowDifference, ...] = ()
    mistake: str = ""
    because: Mapping[str, str] = field(default_factory=dict)
    mistake_at: Position | None = None
    position: Position | None = None

    @property
    def title(self) -> str:
        return f"{self.model}, {self.name}"

    @property
    def as_expected(self) -> bool:
        return not self.differences and not self.mistake

    @property
    def verdicts(self) -> tuple[Verdict, ...]:
        return () if self.run is None else self.run.verdicts

    def differences_of(self, name: str) -> list[str]:
        return [difference.text for difference in self.differences if difference.concerns(name)]

    def other_differences(self) -> list[str]:
        """Return the differences in sizes and rules, which concern no property."""
        names = [verdict.property for verdict in self.verdicts]
        return [difference.text for difference in self.differences if not any(map(difference.concerns, names))]


def property_names(rows: Sequence[SuiteRow]) -> list[str]:
    """Return the properties of all rows, in order of first occurrence."""
    return list(dict.fromkeys(verdict.property for row in rows for verdict in row.verdicts))


def suite_warnings(rows: Sequence[SuiteRow]) -> tuple[ModelWarning, ...]:
    return sorted_warnings(warning for row in rows if row.run is not None for warning in row.run.warnings)


def group_by_model(rows: Sequence[SuiteRow]) -> Iterator[tuple[str, list[SuiteRow]]]:
    for model in dict.fromkeys(row.model for row in rows):
        yield model, [row for row in rows if row.model == model]


def suite_summary(rows: Sequence[SuiteRow]) -> str:
    verdicts = sum(len(row.verdicts) for row in rows)
    failed = [row for row in rows if not row.as_expected]
    count = f"{plural(len(rows), 'configuration')}, {plural(verdicts, 'verdict')}"
    if not failed:
        return f"{count}: all as expected"
    verb = "differs" if len(failed) == 1 else "differ"
    return f"{count}: {len(failed)} {verb} from what is expected"


def blame_position(verdict: Verdict, run: Run) -> Position | None:
    """Return the most relevant source position: of the verdict, the model error, the last rule, or the model."""
    if verdict.position is not None:
        return verdict.position

    trace = verdict.trace
    if trace is not None:
        if trace.fault is not None and trace.fault.position is not None:
            return trace.fault.position
        for step in reversed(trace.steps):
            if step.position and not is_conclave_file(step.position.file):
                return step.position

    return class_position(type(run.model))


@dataclass(frozen=True)
class OutputFormat:
    """An output format, selected by ``--name FILE``.

    metavar: the file's placeholder in the help text; empty if the output is printed.
    of_run: renders one result; None if unsupported. It returns None if there is nothing to write.
    of_suites: likewise for suites, given one row per configuration, and a suffix such as "; skipped: 1 verdict".
    kind: the kind of its file; None if the output is printed. A picture is rendered as SVG.
    with_head: takes the place of ``of_run`` in a format that repeats the terminal's verdicts.
    """

    name: str
    help: str
    metavar: str = ""
    of_run: Callable[[Run], str | None] | None = None
    of_suites: Callable[[Sequence[SuiteRow], str], str | None] | None = None
    kind: FileKind | None = None
    with_head: Callable[[Run, RunHead], str] | None = None


@cache
def output_formats() -> tuple[OutputFormat, ...]:
    from conclave.command.reports import outputs as package

    modules = [import_module(f"{package.__name__}.{module.name}") for module in iter_modules(package.__path__)]
    return tuple(module.OUTPUT for module in modules)
