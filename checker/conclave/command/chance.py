"""``conclave chance MODEL [name=value ...]``: the probability and expected cost of agreeing on a leader."""

import argparse
import json
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.deadline import Deadline
from conclave.base.errors import ModelMistake, UsageError
from conclave.command.common import EXIT_FAILED, EXIT_OK, Subcommands, add_table, parse_seconds, parse_table
from conclave.command.write_reports import add_outputs, announce_report, check_targets, with_example, write_run

if TYPE_CHECKING:
    from conclave.regression.suites.grid import Grid
    from conclave.semantics.requests.request import Request
    from conclave.semantics.results.verdict import Run


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "chance",
        help="how likely a leader is agreed on, and how soon",
        description="Probabilities and expected values of a model with random choices, under all fair schedulers. "
        "With ranges, such as n=3..5, or several models, print a row for each.",
        epilog="Example: conclave chance randomized n=3",
    )

    add_table(command)
    command.add_argument(
        "--until",
        default="",
        metavar="NAME",
        help="the goal: a method of the model, or elected for any live leader (default: agreement on a leader)",
    )
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit in seconds, for each row")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.add_argument(
        "--umb", type=Path, metavar="FILE.umb", help="write the states and their probabilities for Storm and others"
    )
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    add_outputs(command, "of_run")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.show import show_run
    from conclave.command.show_chances import notes_on_chances, show_chances
    from conclave.command.show_scope import join_lines, scope_text
    from conclave.command.terminal import labeled
    from conclave.language.parameter_text import typed_title

    check_targets(args)
    if grids := parse_table(args):
        return _run_table(args, grids)

    request, result = _compute(args, args.model, args.parameters)
    try:
        if args.json:
            from conclave.command.as_json import run_as_dict

            print(json.dumps(run_as_dict(result), indent=2))
        elif result.chances is None:
            show_run(result, title=typed_title(args.model, type(result.model), args.parameters, result.parameters))
        else:
            print(f"{result.title}\n")
            show_chances(result.chances)
            notes = notes_on_chances(result, args.until)
            print("\n" + join_lines([scope_text(result, result.verdicts), labeled("note", *notes)]))
    finally:  # write the files even if the reader of the output has left
        result = with_example(args, request, result)
        write_run(args, result)
    announce_report(args, result)
    return EXIT_OK if _is_certain(result) else EXIT_FAILED


def _run_table(args: argparse.Namespace, grids: Sequence[Grid]) -> int:
    """Print a row for each cell. One that is invalid or too large costs no other."""
    from conclave.command.reports.output import output_formats
    from conclave.command.run_grid import SECONDS_PER_ROW, cell_as_dict, refuse_options
    from conclave.command.show_chance_table import chance_table
    from conclave.loading.find_model import find_model
    from conclave.regression.suites.grid import cells_of
    from conclave.regression.suites.result import SuiteResult

    files = ["umb", *(output.name for output in output_formats())]
    refuse_options([name for name in files if getattr(args, name, None)], grids)
    configurations = [one for grid in grids for one in grid.configurations(find_model(grid.model))]
    if args.seconds is None:
        args.seconds = SECONDS_PER_ROW

    cells = cells_of(grids)
    with suppress(KeyboardInterrupt):  # the finished rows are shown
        for cell, configuration in zip(cells, configurations, strict=True):
            try:
                cell.result = SuiteResult(configuration, _compute(args, cell.model, cell.assignments)[1])
            except (UsageError, ModelMistake) as mistake:
                cell.result = SuiteResult(configuration, None, mistake=str(mistake))
            if cell.result.interrupted:
                break
    if all(cell.result is not None and cell.result.mistake for cell in cells):
        raise UsageError(cells[0].obstacle)

    if args.json:
        print(json.dumps([cell_as_dict(cell) for cell in cells], indent=2))
    else:
        print(chance_table(args, grids))
    return EXIT_OK if all(cell.run is not None and _is_certain(cell.run) for cell in cells) else EXIT_FAILED


def _compute(args: argparse.Namespace, name: str, assignments: Sequence[str]) -> tuple[Request, Run]:
    from conclave.checking.run_engine import run_engine
    from conclave.command.progress import load_kernels, progress_display
    from conclave.language.parameter_text import instantiate, parse_parameters
    from conclave.language.properties import NO_MODEL_ERROR
    from conclave.language.timers import refuse_instants
    from conclave.loading.find_model import find_model
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.questions import first_question
    from conclave.semantics.requests.request import Request

    deadline = Deadline(args.seconds)
    memory = parse_memory(args.memory) if args.memory else default_memory()
    load_kernels(quiet=args.json)
    model = find_model(name)
    refuse_instants(model, "conclave chance")
    bound = first_question(instantiate(model, parse_parameters(model, assignments)))

    with progress_display(quiet=args.json) as live:
        request = Request(
            model=bound,
            name=name,
            properties=(NO_MODEL_ERROR.name,),
            memory=memory,
            deadline=deadline,
            options={"chances": True, "until": args.until, "umb": args.umb},
            widening_seconds=0,
            on_progress=live.watch,
        )
        return request, run_engine(request)


def _is_certain(result: Run) -> bool:
    return result.chances is not None and result.chances.is_certain
