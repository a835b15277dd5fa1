"""``conclave faults MODEL [name=value ...]``: check a model without faults, and with one of each.

``regression/faults/`` chooses the rows and checks them, and ``show_faults.py`` prints the table. This module reads the
arguments, and writes the files that they ask for.
"""

import argparse
import json
import sys
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.commands import command_line
from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.base.outputs import FileKind, check_output
from conclave.base.version import VERSION
from conclave.command.common import (
    EXIT_USAGE,
    Subcommands,
    add_configuration,
    add_verbose,
    exit_status,
    parse_seconds,
)
from conclave.command.write_reports import announce_report, check_targets, flush_verdicts, write_file
from conclave.semantics.results.verdict import Outcome

if TYPE_CHECKING:
    from conclave.regression.faults.job import FaultTableQuestion, Renderer
    from conclave.regression.faults.rows import FaultRow, FaultTable

NAME = "faults"
_JSON = "json"


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        NAME,
        help="find out which faults a model, actor or program survives",
        description="Check a model, actor or program without faults, and then with one of each fault that can affect "
        "it. A fault among the parameters is in every row; with the value 0, it is in none.",
        epilog="Example: conclave faults bully n=3",
    )

    add_configuration(command)
    command.add_argument("--pairs", action="store_true", help="also try two faults at once")
    command.add_argument(
        "--property", action="append", default=[], metavar="NAME", help="check this property only (may be repeated)"
    )
    command.add_argument(
        "--seconds",
        type=parse_seconds,
        metavar="S",
        help="time limit of all rows together (default: a budget of work, about a minute; with --pairs, five)",
    )
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.add_argument("--threads", type=int, metavar="K", help="cores that the rows share (default: all)")
    command.add_argument("--wider", type=int, default=1, metavar="K", help="search K times the limits of a ◐")
    command.add_argument("--require-proof", action="store_true", help="fail if a row holds only within limits (◐)")
    command.add_argument("--json", action="store_true", help="print the table as JSON")
    command.add_argument("--report", metavar="FILE.html", help="write a page with the table and its counterexamples")
    command.add_argument("--suite", metavar="FILE.toml", help="write the rows as a new suite for conclave check")
    add_verbose(command, "explain each assumption, and print what runs when on standard error")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.progress import load_kernels
    from conclave.command.show_faults import FaultDisplay
    from conclave.language.parameter_text import parse_parameters
    from conclave.loading.find_model import find_model
    from conclave.regression.faults.job import FaultTableQuestion
    from conclave.regression.faults.schedule import FaultSchedule
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory

    deadline = Deadline(args.seconds)
    check_targets(args)
    _check_suite_target(args)
    memory = parse_memory(args.memory) if args.memory else default_memory()

    # Loading may mean compiling the kernels or a program's libraries, which does not count against --seconds.
    with deadline.paused():
        cls = find_model(args.model)
        written = (assignment.partition("=")[0].strip() for assignment in args.parameters)
        question = FaultTableQuestion(
            cls,
            args.model,
            parse_parameters(cls, args.parameters),
            given=frozenset(written),
            properties=tuple(args.property),
            renderers=_renderers(args),
            records=args.suite is not None,
            wider=args.wider,
        )
        schedule = FaultSchedule(question, args.pairs, memory, args.threads, counts_work=args.seconds is None)
        load_kernels(quiet=args.json)

    if args.json:
        table = schedule.run(deadline)
        json.dump(table_as_dict(args.model, table), sys.stdout, indent=2)
        print()
    else:
        with FaultDisplay(
            schedule.plan.title, schedule.plan.candidates, deadline, schedule.plan.has_outages
        ) as display:
            table = schedule.run(deadline, display.show_row, display.show_status)
        display.show_end(table, args.require_proof, args.verbose)

    if args.report is not None:
        from conclave.command.reports.fault_page import fault_report

        flush_verdicts()
        write_file(args.report, fault_report(table), FileKind.PAGE)
        announce_report(args)
    if args.suite is not None:
        _write_suite(args.suite, table, question)

    if any(row.outcome is Outcome.MODEL_ERROR and not row.violations for row in table.rows):
        return EXIT_USAGE
    return exit_status(table.statuses(args.require_proof))


def _renderers(args: argparse.Namespace) -> dict[str, Renderer]:
    renderers: dict[str, Renderer] = {}
    if args.json:
        from conclave.command.as_json import run_as_dict

        renderers[_JSON] = run_as_dict
    if args.report is not None:
        from conclave.command.reports.fault_page import EVIDENCE, render_evidence

        renderers[EVIDENCE] = render_evidence
    return renderers


def _check_suite_target(args: argparse.Namespace) -> None:
    if args.suite is None:
        return

    path = Path(args.suite)
    if path.suffix != ".toml":
        raise UsageError(f"--suite {args.suite}: the name of a suite ends in .toml")
    if path.exists():
        remedy = f"name a new file, or renew its results with {command_line('check', '--record', path)}"
        raise UsageError(f"--suite {args.suite} exists: {remedy}")
    check_output(path, FileKind.NEW_SUITE, "--suite")


def _write_suite(name: str, table: FaultTable, question: FaultTableQuestion) -> None:
    from conclave.regression.faults.suite_text import suite_text, unrecorded

    missing = unrecorded(table)
    sys.stdout.flush()
    if not table.rows:
        print(f"conclave: {name} is not written: no search has ended; give more with --seconds", file=sys.stderr)
        return

    if not write_file(name, suite_text(table, question, Path(name)), FileKind.NEW_SUITE):
        return
    print(f"wrote {name}; {command_line('check', Path(name))} checks it", file=sys.stderr)
    if missing:
        print(f"these searches have not ended, so other engines guard them: {', '.join(missing)}", file=sys.stderr)
        print(f"record their results first: {command_line('check', Path(name), '--record')}", file=sys.stderr)


def table_as_dict(model: str, table: FaultTable) -> dict[str, Any]:
    from conclave.command.as_json import warning_as_dict

    return {
        "model": model,
        "rows": [_row_as_dict(row) for row in table.rows],
        "not_tried": dict(table.not_tried),
        "notes": list(table.notes),
        "warnings": [warning_as_dict(warning) for warning in table.warnings],
        "interrupted": table.interrupted,
        "seconds": round(table.seconds, 2),
        "version": VERSION,
    }


def _row_as_dict(row: FaultRow) -> dict[str, Any]:
    from conclave.command.as_json import cutoffs_as_list, isolated_failover_as_dict

    violated = {
        violation.property: {key: asdict(violation)[key] for key in ("steps", "reason", "command")}
        for violation in row.violations
    }
    return {
        "fault": row.fault,
        "parameters": dict(row.parameters),
        "verdict": row.outcome.value,
        "violated": violated,
        "holds": list(row.holding),
        "vacuous": dict(row.vacuous),
        "limits": {
            name: [{"kind": limit.kind.value, "text": limit.text} for limit in limits]
            for name, limits in row.limits.items()
        },
        "bounded_by": cutoffs_as_list(row.bounded_by),
        "never_enabled": list(row.never_enabled),
        "unknown": list(row.undecided),
        "not_checked": dict(row.left_out),
        "reason": row.reason,
        "swept": row.swept,
        "without_leader": row.outage and row.outage.as_dict(),
        "without_working_leader": row.isolated_failover and isolated_failover_as_dict(row.isolated_failover),
        "command": row.command,
        "run": row.rendered.get(_JSON),
    }
