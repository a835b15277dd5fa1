"""``conclave explain MODEL LOG...``: trace validation, which checks that a system's logs are a run of the model."""

import argparse
import json
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE, Subcommands, add_model
from conclave.command.write_reports import add_outputs, announce_report, check_targets, write_run

if TYPE_CHECKING:
    from conclave.language.model import Model


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "explain",
        help="tell whether the logs of a running system are a run of a model",
        description="Is there a run of the model that does what these logs say? Give a log for each node.",
        epilog="Example: conclave explain raft a.log b.log c.log",
    )

    add_model(command)
    command.add_argument(
        "logs",
        nargs="+",
        metavar="LOG",
        help="a log, a folder of logs, or a parameter of the model that logs do not tell: name=value",
    )
    command.add_argument("--follow", action="store_true", help="read on as lines are written, until one contradicts")
    command.add_argument(
        "--missing",
        type=int,
        default=0,
        metavar="K",
        help="steps whose lines may be missing (a killed process loses some)",
    )
    command.add_argument(
        "--group",
        default="",
        metavar="NAME",
        help="which group to look at, if the logs are about several: a queue of RabbitMQ, a primary of Sentinel",
    )
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument("--diagram", action="store_true", help="draw the run as a sequence diagram in text")
    add_outputs(command, "of_run")
    command.set_defaults(action=run)


def _expand(path: str) -> list[str]:
    """Expand a folder to the visible files below it. Return any other path unchanged."""
    if not Path(path).is_dir():
        return [path]
    return sorted(str(file) for file in Path(path).rglob("[!.]*") if file.is_file())


def _refuse_timed_parameters(assignments: list[str], timed: type[Model], used: type[Model], name: str) -> None:
    """Raise ``UsageError`` for a parameter that only the timed model has, since it would have no effect."""
    for parameter in (assignment.partition("=")[0] for assignment in assignments):
        if parameter in timed.declared_parameters and parameter not in used.declared_parameters:
            raise UsageError(f"these logs are explained with {name}, which has no durations: leave out {parameter}")


def run(args: argparse.Namespace) -> int:
    from conclave.command.follow import follow
    from conclave.command.progress import showing_activity
    from conclave.command.show_explanation import explanation_as_dict, explanation_result, show_explanation
    from conclave.language.data.sizes import with_large_sizes
    from conclave.language.parameter_text import instantiate, parse_parameters
    from conclave.loading.find_model import find_model
    from conclave.systems.logs.event import Logs
    from conclave.systems.logs.explain import SHIPPED, Explanation, explain, parameters_for
    from conclave.systems.logs.files import LogFiles

    check_targets(args)

    # Logs and parameters share one list. An argument with "=" is a parameter, unless a file has that name.
    paths = [arg for arg in args.logs if "=" not in arg or Path(arg).exists()]
    files = [file for path in paths for file in _expand(path)]
    if not files:
        raise UsageError("name a log for each node, such as a.log b.log c.log")

    model = find_model(args.model)
    assignments = [arg for arg in args.logs if arg not in paths]
    size = parse_parameters(model, [one for one in assignments if one.partition("=")[0].strip() == "n"]).get("n")

    def is_replaced(logs: Logs) -> bool:
        return model.__module__ == f"{SHIPPED}{logs.timed_model}"

    def explain_logs(logs: Logs) -> Explanation:
        used = model
        if is_replaced(logs):
            used = find_model(logs.model)
            _refuse_timed_parameters(assignments, model, used, logs.model)
            note = f"{logs.model} explains these logs in place of {args.model}: no timeout or other duration is checked"
            logs = replace(logs, notes=(note, *logs.notes))
        parameters = parameters_for(used, logs, parse_parameters(used, assignments))
        return explain(with_large_sizes(instantiate(used, parameters)), logs, args.missing)

    modules = [base.__module__ for base in model.__mro__ if base.__module__.startswith(SHIPPED)]
    logs = LogFiles(files, args.group, [module.rpartition(".")[2] for module in modules], size)
    if args.follow:
        explanation = follow(logs, explain_logs)
    else:
        with showing_activity(args.model, lambda: f"{plural(logs.entry_count, 'line')} about elections", args.json):
            explanation = explain_logs(logs.read())
    result = explanation_result(explanation, explanation.logs.model if is_replaced(explanation.logs) else args.model)

    try:
        if args.json:
            print(json.dumps(explanation_as_dict(explanation, result), indent=2))
        else:
            show_explanation(explanation, result, args.diagram)
    finally:  # write the files even if the reader of the output has left
        write_run(args, result)
    announce_report(args)

    if explanation.doubts:
        return EXIT_USAGE
    if explanation.is_explained:
        return EXIT_OK
    return EXIT_FAILED
