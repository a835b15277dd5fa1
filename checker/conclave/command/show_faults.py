"""Prints the table of faults in the terminal, row by row."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.base.deadline import Deadline
from conclave.base.text import Text
from conclave.command.progress import StatusLine
from conclave.command.show_scope import join_lines, joined, named_lines, phrases_by_subject
from conclave.command.show_verdicts import warning_text
from conclave.command.terminal import colorize, for_terminal, labeled, terminal_width, wrap_text
from conclave.regression.faults.rows import FaultRow, FaultTable
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.election_properties import MAIN_PROPERTIES
from conclave.semantics.results.outage import AFTER_LAST_FAULT, Failover
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.trace_text import printable

_MIN_RESULT_WIDTH = 32
"""With less room beside the names, the result of a row goes below them."""
_INDENT = 6
_OUTAGE = "without leader"


class FaultDisplay:
    """A context manager that prints rows above a status line. ``candidates`` are the rows that may come."""

    def __init__(
        self, title: str, candidates: Sequence[FaultRow], deadline: Deadline, has_outages: bool = False
    ) -> None:
        self._has_outages = has_outages
        self._title = title
        self._deadline = deadline
        self._status = StatusLine()
        self._name_width = max(len(row.fault) for row in candidates)
        self._switch_width = max(len(row.switch_text) for row in candidates)

    def __enter__(self) -> FaultDisplay:
        print(f"{self._title}\n", flush=True)
        if self._has_outages and self._has_columns():
            print(f"    {self._columns('', '', _OUTAGE)}".rstrip())
            print(f"    {self._columns('', '', AFTER_LAST_FAULT)}".rstrip())
        return self

    def __exit__(self, *problem: object) -> None:
        self._status.clear()

    def show_status(self, done: int, total: int) -> None:
        limit = "" if self._deadline.seconds is None else f" of {self._deadline.seconds:g}"
        self._status.show(f"{done} of {total} rows, {self._deadline.elapsed:.0f}{limit} s, Ctrl-C ends the others")

    def show_row(self, row: FaultRow) -> None:
        self._status.clear()
        print(self._row_text(row), flush=True)

    def _columns(self, fault: str, switches: str, outage: str) -> str:
        names = f"{fault:<{self._name_width}}  {switches:<{self._switch_width}}  "
        return f"{names}{outage:<{len(_OUTAGE)}}  " if self._has_outages else names

    def _has_columns(self) -> bool:
        return terminal_width() - len(self._columns("", "", "")) - 4 >= _MIN_RESULT_WIDTH

    def _row_text(self, row: FaultRow) -> str:
        if isinstance(row.outage, Failover):
            time = row.outage.length_in(row.time_unit)
            without_ties = row.outage.caveat
        else:
            time = str(row.outage or "")
            without_ties = ""
        names = self._columns(row.fault, row.switch_text, time)
        vacuous = [name for name in row.vacuous if name in MAIN_PROPERTIES]
        caveat = f" {describe_cutoffs(row.bounded_by)}" if row.bounded_by else ""  # the assumptions follow the table
        caveat += f"; {', '.join(vacuous)} only vacuously" if vacuous else ""
        result = printable(for_terminal(row.describe(caveat)))
        if row.outcome is Outcome.HOLDS and not all(name in row.checked for name in MAIN_PROPERTIES):
            result += f" (checked: {printable(row.checked_text)})"

        sign = colorize(row.sign, row.outcome)
        if self._has_columns():
            result += f"; the time applies{for_terminal(without_ties)}" if without_ties else ""
            text = wrap_text(result, f"  {sign} {names}", len(names) + 4)
        else:
            names = f"{row.fault} ({row.switch_text})" if row.switches else row.fault
            result += for_terminal(Text(f"; {_OUTAGE}: ", row.outage_text)) if row.outage else ""
            text = wrap_text(f"{names}: {result}", f"  {sign} ", _INDENT)

        if row.violations:  # a command is never wrapped, so that it can be copied
            text += f"\n{' ' * _INDENT}{printable(row.command)}"
        return text

    def show_end(self, table: FaultTable, requires_proof: bool = False) -> None:
        lines = [wrap_text(for_terminal(line), "    ", _INDENT) for line in table.isolated_failovers]
        lines += [warning_text(warning) for warning in table.warnings]
        lines.append(f"\n{table.summary}, {table.seconds:.1f} s")

        unknown = next((row for row in table.rows if row.outcome is Outcome.UNKNOWN), None)
        if unknown is not None:
            advice = "check one row:"
            if table.interrupted:
                advice = f"interrupted; {advice}"
            elif self._deadline.is_over and not unknown.is_endless:
                advice = f"give more with --seconds, or {advice}"
            lines.append(wrap_text(advice, f"{colorize('unknown', Outcome.UNKNOWN)}: "))
            lines.append(f"{' ' * _INDENT}{printable(unknown.command)}")

        lines += [wrap_text(printable(line), "", 2) for line in table.coverage]
        for reason, faults in table.not_tried_by_reason.items():
            lines.append(wrap_text(printable(f"{', '.join(faults)} ({reason})"), "not tried: "))
        lines += [*_limits(table), labeled("note", *map(printable, table.notes))]
        if requires_proof and table.bounded:
            lines.append(labeled("failed", f"--require-proof: no proof without limits for {', '.join(table.bounded)}"))
        print(join_lines(lines), flush=True)


def _limits(table: FaultTable) -> Iterator[str]:
    """State each limit once, for the rows that say that something holds."""
    rows = list(filter(_claims_something, table.rows))
    covered = {row.fault: row.covered for row in rows}
    # An unfinished row may not have got to naming its assumptions, so it is no exception to those of the others.
    assumed = {row.fault: [*map(for_terminal, row.assumed)] for row in rows if row.assumed or not row.undecided}
    for label, by_row in (("covered", covered), ("assumed", assumed)):
        yield labeled(label, *map(printable, named_lines(phrases_by_subject(by_row), list(by_row))))

    vacuous = {row.fault: [name for name in row.vacuous if name not in MAIN_PROPERTIES] for row in rows}
    yield labeled("vacuous", *map(printable, named_lines(joined(phrases_by_subject(vacuous)), list(vacuous))))


def _claims_something(row: FaultRow) -> bool:
    if row.violations and not row.undecided:
        return False
    return row.outcome is Outcome.HOLDS or bool(row.holding)
