"""Prints the table of faults in the terminal, row by row."""

from __future__ import annotations

import sys
from collections.abc import Sequence

from conclave.base.deadline import Deadline
from conclave.command.progress import StatusLine
from conclave.command.show import mark, warning_text
from conclave.command.terminal import colorize, reworded, terminal_width, wrap_text
from conclave.regression.faults.rows import FaultRow, FaultTable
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
        width = terminal_width()
        return width is None or width - len(self._columns("", "", "")) - 4 >= _MIN_RESULT_WIDTH

    def _row_text(self, row: FaultRow) -> str:
        names = self._columns(row.fault, row.switch_text, str(row.outage or ""))
        result = printable(reworded(row.result_text))

        # The lines are wrapped before they get colors, whose codes take no room.
        if self._has_columns():
            text = wrap_text(result, f"  {row.outcome.sign} {names}", len(names) + 4)
        else:
            names = f"{row.fault} ({row.switch_text})" if row.switches else row.fault
            result += f"; {_OUTAGE}: {row.outage}" if row.outage else ""
            text = wrap_text(f"{names}: {result}", f"  {row.outcome.sign} ", _INDENT)
        text = text.replace(row.outcome.sign, mark(row.outcome), 1)

        if row.violations:  # a command is never wrapped, so that it can be copied
            text += f"\n{' ' * _INDENT}{printable(row.command)}"
        return text

    def show_end(self, table: FaultTable) -> None:
        lines = [warning_text(warning) for warning in table.warnings]
        lines.append(f"\n{table.summary}, {table.seconds:.1f} s")

        unknown = next((row for row in table.rows if row.outcome is Outcome.UNKNOWN), None)
        if unknown is not None:
            advice = "check one row:"
            if table.interrupted:
                advice = f"interrupted; {advice}"
            elif self._deadline.remaining == 0 and not unknown.is_endless:
                advice = f"give more with --seconds, or {advice}"
            lines.append(wrap_text(advice, f"{colorize('unknown', Outcome.UNKNOWN)}: "))
            lines.append(f"{' ' * _INDENT}{printable(unknown.command)}")

        lines += [wrap_text(printable(line), "", 2) for line in table.coverage]
        for reason, faults in table.not_tried_by_reason.items():
            lines.append(wrap_text(printable(f"{', '.join(faults)} ({reason})"), "not tried: "))
        lines += [wrap_text(printable(note), "note: ") for note in table.notes]
        print("\n".join(lines))
        sys.stdout.flush()
