"""Prints the table of faults in the terminal, row by row."""

from collections.abc import Iterator, Mapping, Sequence

from conclave.base.deadline import Deadline
from conclave.base.text import Text, brief_of
from conclave.command.progress import StatusLine
from conclave.command.show_scope import (
    assumed_block,
    brief_notes,
    join_lines,
    joined,
    named_lines,
    phrases_by_subject,
    run_together,
)
from conclave.command.show_verdicts import warning_text
from conclave.command.terminal import colorize, labeled, terminal_width, wrap_text
from conclave.language.election import Election
from conclave.regression.faults.rows import FaultRow, FaultTable
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.election_properties import MAIN_PROPERTIES, election_property_names
from conclave.semantics.results.outage import AFTER_LAST_FAULT, Failover
from conclave.semantics.results.reasons import brief_reason
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.trace_text import join_with_or, printable

_MIN_RESULT_WIDTH = 32
"""With less room beside the names, the result of a row goes below them."""
_INDENT = 6
_OUTAGE = "without leader"
_FOOTNOTE = "*"
_PLAIN_NAMES = {"cut from a party": "cut off from a server"}
"""Suites, ``--json`` and ``FaultTable.row`` know a fault by the first name."""


class FaultDisplay:
    """A context manager that prints rows above a status line. ``candidates`` are the rows that may come."""

    def __init__(
        self, title: str, candidates: Sequence[FaultRow], deadline: Deadline, has_outages: bool = False
    ) -> None:
        self._has_outages = has_outages
        self._title = title
        self._deadline = deadline
        self._status = StatusLine()
        self._name_width = max(len(_plain(row.fault)) for row in candidates)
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
            time = row.outage.length_in(row.time_unit) + (_FOOTNOTE if row.outage.caveat else "")
        else:
            time = str(row.outage or "")
        names = self._columns(_plain(row.fault), row.switch_text, time)
        vacuous = [name for name in row.vacuous if name in MAIN_PROPERTIES]
        caveat = f" {describe_cutoffs(row.bounded_by)}" if row.bounded_by else ""
        caveat += f"; nothing puts {join_with_or(vacuous)} to the test" if vacuous else ""
        result = printable(brief_reason(row.describe(caveat)))
        if row.outcome is Outcome.HOLDS and not all(name in row.checked for name in MAIN_PROPERTIES):
            result += f" (checked: {printable(row.checked_text)})"

        sign = colorize(row.sign, row.outcome)
        if self._has_columns():
            text = wrap_text(result, f"  {sign} {names}", len(names) + 4)
        else:
            names = _plain(row.fault) + (f" ({row.switch_text})" if row.switches else "")
            result += Text(f"; {_OUTAGE}: ", row.outage_text) if row.outage else ""
            text = wrap_text(f"{names}: {result}", f"  {sign} ", _INDENT)

        if row.violations:  # a command is never wrapped, so that it can be copied
            text += f"\n{' ' * _INDENT}{printable(row.command)}"
        return text

    def _footnotes(self, table: FaultTable) -> Iterator[str]:
        if self._has_columns():
            caveats = dict.fromkeys(row.outage.caveat for row in table.rows if isinstance(row.outage, Failover))
            yield from (f"    {_FOOTNOTE} this time applies{caveat}" for caveat in caveats if caveat)

    def show_end(self, table: FaultTable, requires_proof: bool = False, verbose: bool = False) -> None:
        lines = [*self._footnotes(table)]
        lines += [
            wrap_text(_plain(line), "    ", _INDENT) for line in (*table.counted_leaders, *table.isolated_failovers)
        ]
        lines += [warning_text(warning) for warning in table.warnings]
        lines.append(f"\n{table.summary}, {table.seconds:.1f} s")

        unknown = next((row for row in table.rows if row.outcome is Outcome.UNKNOWN), None)
        if unknown is not None:
            advice = "check one row:"
            if table.interrupted:
                advice = f"interrupted; {advice}"
            elif table.is_cut_short and not unknown.is_endless:
                advice = f"give more with --seconds, or {advice}"
            lines.append(wrap_text(advice, f"{colorize('unknown', Outcome.UNKNOWN)}: "))
            lines.append(f"{' ' * _INDENT}{printable(unknown.command)}")

        lines += _explained_omissions(table) if verbose else _brief_omissions(table)
        notes = table.notes if verbose else brief_notes(table.notes)
        lines += [*_limits(table, verbose), labeled("note", *(printable(_plain(note)) for note in notes))]
        if requires_proof and table.bounded:
            lines.append(labeled("failed", f"--require-proof: no proof without limits for {', '.join(table.bounded)}"))
        print(join_lines(lines), flush=True)


def _plain(text: str) -> str:
    """Return a text that names faults, with their plain names."""
    for stored, plain in _PLAIN_NAMES.items():
        text = text.replace(stored, plain)
    return text


def _limits(table: FaultTable, verbose: bool) -> Iterator[str]:
    """State each limit once, for the rows that say that something holds."""
    rows = list(filter(_claims_something, table.rows))
    worded = str if verbose else brief_of
    covered = {row.fault: [*map(worded, row.covered)] for row in rows}
    # An unfinished row may not have got to naming its assumptions, so it is no exception to those of the others.
    assumed = {row.fault: [*map(worded, row.assumed)] for row in rows if row.assumed or not row.undecided}
    if verbose:
        yield labeled("covered", *_named(covered))
        yield labeled("assumed", *_named(assumed))
    else:
        yield labeled("covered", run_together(_named(covered)))
        yield assumed_block(run_together(_named(assumed)))

    unlisted = {*MAIN_PROPERTIES, *(() if verbose else _minor_properties())}  # a row names its main properties
    vacuous = {row.fault: [name for name in row.vacuous if name not in unlisted] for row in rows}
    lines = named_lines(joined(phrases_by_subject(vacuous)), list(vacuous))
    yield labeled("vacuous", *(printable(_plain(line)) for line in lines))


def _minor_properties() -> set[str]:
    return {*election_property_names(Election)} - {*MAIN_PROPERTIES}


def _explained_omissions(table: FaultTable) -> Iterator[str]:
    yield from (wrap_text(printable(line), "", 2) for line in table.coverage)
    for reason, faults in table.not_tried_by_reason.items():
        yield wrap_text(printable(f"{_plain(', '.join(faults))} ({reason})"), "not tried: ")


def _brief_omissions(table: FaultTable) -> Iterator[str]:
    """Name the properties of all rows, those that a row leaves out unless they are minor, and the untried faults."""
    left_out = dict.fromkeys(name for row in table.rows for name in row.left_out)
    lacking = ", ".join(name for name in left_out if name not in _minor_properties())
    is_ever_checked = any(name in left_out for row in table.rows for name in row.checked)
    exception = lacking and f"{'not in every row' if is_ever_checked else 'not checked'}: {lacking}"
    yield labeled("checked", printable(run_together([table.checked_text, exception])))
    if table.not_tried:
        yield wrap_text(printable(f"{_plain(', '.join(table.not_tried))} (--verbose says why)"), "not tried: ")


def _named(by_row: Mapping[str, Sequence[str]]) -> list[str]:
    return [printable(_plain(line)) for line in named_lines(phrases_by_subject(by_row), list(by_row))]


def _claims_something(row: FaultRow) -> bool:
    if row.violations and not row.undecided:
        return False
    return row.outcome is Outcome.HOLDS or bool(row.holding)
