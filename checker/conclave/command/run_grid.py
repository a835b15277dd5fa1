"""``conclave run`` with ranges or several models: checks every cell as a configuration of a suite, and prints a table.

One model gets a grid, whose cells have room only for a sign and a time. Several get a row for each cell
(``show_models.py``). All else goes into the remarks below (``grid_remarks.py``).
"""

import argparse
import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import zip_longest
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import UsageError
from conclave.base.extras import extra
from conclave.base.outputs import FileKind
from conclave.checking.quantitative.textbook_count import with_textbook_count
from conclave.command.as_json import cutoffs_as_list, run_as_dict
from conclave.command.common import exit_status, options_to_repeat
from conclave.command.grid_remarks import covered_faults, grouped, remarks_on_grids
from conclave.command.progress import ProgressCounter, load_kernels
from conclave.command.reports.output import output_formats
from conclave.command.show_counts import count_columns, count_legend
from conclave.command.show_models import failover_column, mark_rows, property_columns
from conclave.command.terminal import aligned, colorize, wrap_text
from conclave.command.write_reports import announce_report, flush_verdicts, write_file
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.loading.find_model import find_model
from conclave.regression.suites.check_suites import SuiteOptions
from conclave.regression.suites.engine_keys import OPTIONS
from conclave.regression.suites.grid import Cell, Grid, cells_of
from conclave.regression.suites.result_cache import check_changed
from conclave.semantics.requests.memory_limit import default_memory, parse_memory
from conclave.semantics.results.costs import COUNTED_TO_HORIZON
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.passing import Status
from conclave.semantics.results.verdict import Outcome

_ABOUT_ONE_RUN = ("plan", "all", "diagram", "debug", "save", "show", "hide", "why")
_COUNT = "count_messages"
SECONDS_PER_ROW = 30.0
"""Without ``--seconds``. The states grow so fast with n that one row would otherwise hold up the table for hours."""


def run_grid(args: argparse.Namespace, grids: Sequence[Grid], options: Mapping[str, Any]) -> int:
    """``options`` are those of the engine."""
    formats = [output.name for output in output_formats() if output.name != "report"]
    unfit = [name for name in (*_ABOUT_ONE_RUN, *formats) if getattr(args, name, None)]
    unfit += [] if args.counterexamples is None else ["counterexamples"]
    refuse_options([*unfit, *(name for name in options if name not in (*OPTIONS, "cluster", _COUNT))], grids)

    is_counting = _COUNT in options
    if (is_counting or len(grids) > 1) and args.seconds is None:
        args.seconds = SECONDS_PER_ROW
    with suppress(KeyboardInterrupt):  # the finished cells are shown
        _check(args, grids, dict(options))
    cells = cells_of(grids)
    if all(cell.result is not None and cell.result.mistake for cell in cells):
        raise UsageError(cells[0].obstacle)

    title = " ".join([args.model, *args.parameters])
    properties = property_columns(cells, args.property, args.verbose) if len(grids) > 1 else []
    columns = failover_column(cells) if len(grids) > 1 else []
    legend = []
    if is_counting:
        columns = count_columns([cell.run for cell in cells])
        legend = [*_legend(args, grids, columns)]
    elif len(grids) > 1 and any(cell.is_out_of_time for cell in cells):
        legend = [f"each row has at most {args.seconds:g} s (--seconds)"]
    try:
        if args.json:
            print(json.dumps([cell_as_dict(cell) for cell in cells], indent=2))
        else:
            remarks = remarks_on_grids(args, grids, properties, args.verbose)
            blocks = [title], _table(grids, properties, columns), map(_wrapped, legend), map(wrap_text, remarks)
            print("\n\n".join(filter(None, map("\n".join, blocks))))
    finally:  # write the file even if the reader of the output has left
        if args.report:
            from conclave.command.reports.grid_page import grid_report

            flush_verdicts()
            notes = [*legend, *remarks_on_grids(args, grids, properties, verbose=True)]
            write_file(args.report, grid_report(title, grids, properties, columns, notes), FileKind.PAGE)
    announce_report(args)
    statuses = [status for cell in cells for status in cell.statuses(args.require_proof)]
    return exit_status([*statuses, *(Status.UNCHECKED for cell in cells if is_counting and not cell.is_counted)])


def refuse_options(names: Sequence[str], grids: Sequence[Grid]) -> None:
    """Raise ``UsageError`` if any of these options are given, which make no sense for a table."""
    if names:
        remedies = ["name one model"] * (len(grids) > 1)
        remedies += ["give a value in place of each range"] * any(grid.ranges for grid in grids)
        raise UsageError(f"--{names[0].replace('_', '-')} is about one configuration: {', and '.join(remedies)}")


def _check(args: argparse.Namespace, grids: Sequence[Grid], options: dict[str, Any]) -> None:
    cluster = options.pop("cluster", "")
    engine = args.engine or EXPLORER
    if engine == EXPLORER:
        options["exhaustive"] = False  # a grid records no sizes, so a violation may end the search
    configurations = [
        replace(
            one,
            engine=engine,
            options=options,
            bounds={} if _COUNT in options else None,
            seconds=args.seconds,
            bounded=args.bounded,
            wider=args.wider,
            races=args.races,
            settled=args.settled,
        )
        for grid in grids
        for one in grid.configurations(find_model(grid.model))
    ]

    memory = 0 if cluster else default_memory()  # each machine of a cluster uses most of its own
    if args.memory:
        memory = parse_memory(args.memory)
    properties = tuple(args.property)
    shared = SuiteOptions(memory, properties, cluster=cluster, is_like_run=args.engine in (None, AUTO))

    load_kernels(quiet=args.json)
    with ProgressCounter(len(configurations)) as counter:
        results = check_changed(configurations, shared, args.threads)
        for done, (result, cell) in enumerate(zip(results, cells_of(grids), strict=True), 1):
            cell.result = result
            if _COUNT in options and result.run is not None:
                with extra("the textbook's count"):
                    cell.result = replace(result, run=with_textbook_count(result.run))
            counter.show(done)


def _legend(args: argparse.Namespace, grids: Sequence[Grid], counts: Sequence[Sequence[str]]) -> Iterator[str]:
    """Say what the counts mean, and how to get one that is missing."""
    cells = cells_of(grids)
    yield from count_legend(counts)
    yield from grouped(
        cells, lambda cell: {COUNTED_TO_HORIZON}.intersection(() if cell.run is None else cell.run.notes)
    )
    missing = [cell for cell in cells if cell.run is not None and not cell.is_counted]
    if missing:
        options = ["--count-messages", *options_to_repeat(args)]
        yield f"?: not counted; each row has at most {args.seconds:g} s (--seconds)"
        yield f"  without that limit: {command_line('run', missing[0].model, *missing[0].assignments, *options)}"
        if any(cell.run is not None and cell.run.model.parameters.get("initiators") == () for cell in missing):
            yield f"  with fewer runs: {command_line('run', args.model, *args.parameters, 'initiators=1', *options)}"


def _wrapped(line: str) -> str:
    """Keep the indentation of a line of the legend."""
    text = line.lstrip()
    return wrap_text(text, "  ", 4) if text != line else wrap_text(line)


def _table(grids: Sequence[Grid], properties: Sequence[str], columns: Sequence[Sequence[str]]) -> Iterator[str]:
    cells = cells_of(grids)
    if len(grids) > 1:
        rows = [*mark_rows(cells, properties)]
    elif columns:
        rows = [[""], *([f"{cell.sign} {cell.label}"] for cell in cells)]
    else:
        return _grid_lines(grids[0])
    return aligned([[*row, *figures] for row, figures in zip_longest(rows, columns, fillvalue=())])


def _grid_lines(grid: Grid) -> Iterator[str]:
    margin = max(map(len, grid.rows))
    width = max(map(len, [*grid.columns, *(cell.text for cell in grid.cells.values())]))
    if any(grid.columns):
        yield "  ".join(["", " " * margin, *(heading.ljust(width) for heading in grid.columns)]).rstrip()
    for label, cells in grid.rows.items():
        texts = (_padded(cell.text, cell.outcome, width) for cell in cells)
        yield "  ".join(["", label.ljust(margin), *texts]).rstrip()


def _padded(text: str, outcome: Outcome, width: int) -> str:
    """The codes of colors take no room."""
    return colorize(text, outcome) + " " * (width - len(text))


def cell_as_dict(cell: Cell) -> dict[str, Any]:
    data = {"cell": cell.label, "outcome": cell.outcome.value, "reason": "" if cell.failures else cell.obstacle}
    if cell.heading:
        data |= {"compared": cell.heading}
    if cell.run is not None:
        data |= run_as_dict(simplify_traces(cell.run, may_search=False))
    return data | {"faults": "".join(covered_faults(cell)), "bounded_by": cutoffs_as_list(cell.bounded_by)}
