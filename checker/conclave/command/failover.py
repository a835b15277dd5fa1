"""``conclave failover MODEL... [name=value ...]``: how long a failover usually takes, by random runs.

Each model and each point of the ranges is a row of one table. A row that fails costs no other one.
The status is 0 only if each row has all its runs, a fault has struck in each, and none violates a claim or a deadline.
"""

import argparse
import json
import sys
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.commands import command_line
from conclave.base.deadline import Cause, Deadline, GaveUp, OutOfTime
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.outputs import FileKind
from conclave.command.common import EXIT_FAILED, EXIT_OK, Subcommands, add_model, parse_seconds
from conclave.command.write_reports import announce_report, check_targets, flush_verdicts, write_file

if TYPE_CHECKING:
    from conclave.command.reports.failover_tables import Row
    from conclave.semantics.requests.request import Request

_OUT_OF_TIME = "out of time; give more with --seconds"
_LEAST_SECONDS = 5
"""A row may take so much of the time that is left to get its first runs, even if its share is less."""


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "failover",
        help="how long a failover usually takes, by random runs",
        description="Wait for a settled leader, let it crash at a random moment, and measure the failover. Faults "
        "that are given as for conclave run, such as partitions=1 or cut_links=0-2, strike in place of the crash.",
        epilog="Example: conclave failover raft-timed n=5 latency=20",
    )

    add_model(command)
    command.add_argument(
        "parameters",
        nargs="*",
        default=[],
        metavar="name=value",
        help="parameters, ranges such as n=3..9:2, and further models; one between two models is the first one's",
    )
    command.add_argument("--cold", action="store_true", help="count from the start of the cluster, without a leader")
    command.add_argument(
        "--fault", action="append", default=[], metavar="NAME", help="let this @fault strike once (may be repeated)"
    )
    command.add_argument("--least-latency", default=0, metavar="TIME", help="shortest time of a message (default: 0)")
    command.add_argument("--runs", type=int, metavar="K", help="number of runs (default: up to 10 000, as needed)")
    command.add_argument("--seed", type=int, default=0, metavar="K", help="seed of the random runs (default: 0)")
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit in seconds, for all rows")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.add_argument("--threads", type=int, metavar="K", help="threads for the runs (default: all cores)")
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument("--report", metavar="FILE.html", help="write a page with the curves")
    command.add_argument("--save", metavar="FILE.json", help="save a run that has failed, for conclave replay")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    whole = Deadline(args.seconds)
    check_targets(args)
    rows = [*_rows(args)]
    try:
        _sample(args, rows, whole)
    except Exception:
        if any(row.times for row in rows):  # not even a bug in Conclave may cost these rows
            _show(args, rows)
        raise
    _show(args, rows)
    if args.save:
        flush_verdicts()
        _save(args, rows)
    return EXIT_OK if all(row.times and row.times.passed for row in rows) else EXIT_FAILED


def _show(args: argparse.Namespace, rows: Sequence[Row]) -> None:
    from conclave.command.show_failovers import failovers_text

    try:
        if args.json:
            data = [row.as_dict() for row in rows]
            is_table = len(rows) > 1 or rows[0].has_range
            print(json.dumps(data if is_table else data[0], indent=2))
        else:
            print(failovers_text(rows))
    finally:  # write the file even if the reader of the output has left
        if args.report:
            from conclave.command.reports.failover_page import failover_report

            flush_verdicts()
            write_file(args.report, failover_report(rows), FileKind.PAGE)
    announce_report(args)


def _save(args: argparse.Namespace, rows: Sequence[Row]) -> None:
    """Save a run of the worst row. That has a time limit of its own, since the runs may have used up theirs."""
    from conclave.command.reports.failover_tables import worst_row
    from conclave.explaining.failover.saving import failed_run

    row = worst_row(rows)
    if row is None or row.times is None or not row.times.failures:
        print(f"conclave: no run has failed, so there is none to write into {args.save}", file=sys.stderr)
        return
    found = failed_run(_request(args, row, Deadline(args.seconds)), row.times)
    if found is None:
        problem = f"none of these runs can be replayed with whole ticks, so there is none to write into {args.save}"
        print(f"conclave: {problem}; conclave run with --save looks for one", file=sys.stderr)
    elif write_file(args.save, found.saved.text(Path(args.save).parent), FileKind.SAVED_RUN):
        remark = "" if found.is_counterexample else f", but does not refute {found.saved.property} by itself"
        command = command_line("replay", Path(args.save))
        print(f"saved a run that {found.failure.words}{remark}: {command}", file=sys.stderr)


def _rows(args: argparse.Namespace) -> Iterator[Row]:
    """Bind every configuration, so that a mistake in the last one costs no runs.

    That may take longer than a time limit. With one, only the ends of a model's ranges are bound before their turn.
    """
    from conclave.command.reports.failover_tables import Row
    from conclave.explaining.failover.planning import plan_experiment
    from conclave.language.parameter_text import parse_parameters
    from conclave.loading.find_model import find_model
    from conclave.regression.suites.several_models import parse_grids

    for grid in parse_grids([args.model, *args.parameters]):
        cells = grid.cells.values()
        for number, cell in enumerate(cells, 1):
            model = find_model(cell.model)
            values = parse_parameters(model, cell.assignments)
            plan = partial(plan_experiment, model, values, args.fault, args.cold, args.least_latency)
            row = Row(cell.model, cell.assignments, plan, has_range=bool(grid.ranges))
            if args.seconds is None or number in (1, len(cells)):
                row.bind()
            yield row


def _request(args: argparse.Namespace, row: Row, deadline: Deadline) -> Request:
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.request import Request

    memory = parse_memory(args.memory) if args.memory else default_memory()
    return Request(row.bind().model, row.name, (), memory, deadline, args.threads)


def _sample(args: argparse.Namespace, rows: Sequence[Row], whole: Deadline) -> None:
    """Give each row its times or its obstacle. The rows share the time limit evenly."""
    from conclave.command.progress import load_kernels, progress_display
    from conclave.explaining.failover.sampling import sample_failovers

    if args.runs is not None and args.runs < 1:
        raise UsageError(f"--runs takes a number of at least 1, not {args.runs}")
    _request(args, rows[0], whole)  # an option that is invalid is no obstacle of one row
    with whole.paused():
        load_kernels(quiet=args.json)
    with progress_display(quiet=args.json) as display:
        for done, row in enumerate(rows):
            if done and whole.is_over:
                row.obstacle = _OUT_OF_TIME
                continue
            share, deadline = _limits(whole.remaining, len(rows) - done)
            try:
                request = _request(args, row, deadline).with_listener(on_progress=display.watch)
                row.times = sample_failovers(request, row.bind(), args.runs, args.seed, share)
            except (GaveUp, ModelMistake, UsageError) as problem:
                if len(rows) == 1:
                    raise
                row.obstacle = _OUT_OF_TIME if isinstance(problem, OutOfTime) else str(problem)
            if deadline.is_interrupted or (row.times and row.times.ended_by is Cause.INTERRUPT):
                return


def _limits(seconds: float | None, rows: int) -> tuple[Deadline, Deadline]:
    """Return the share of the next one among so many rows, and the limit for its first runs."""
    if seconds is None:
        return Deadline(), Deadline()
    return Deadline(seconds / rows), Deadline(max(seconds / rows, min(seconds, _LEAST_SECONDS)))
