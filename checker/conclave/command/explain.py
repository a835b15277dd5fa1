"""``conclave explain MODEL LOG...``: is there a run of the model that does what the logs of a running system say?"""

from __future__ import annotations

import argparse
import json
import sys
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError
from conclave.command.common import DIFFERENT, EXPECTED, MISTAKE, add_model
from conclave.command.write_reports import add_outputs, check_targets, write_run

NAME = "explain"


def add_to(commands: Any) -> None:
    """Declare the subcommand."""
    command = commands.add_parser(
        NAME,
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


def _files(word: str) -> list[str]:
    """The file, or all files in the folder."""
    return sorted(str(one) for one in Path(word).rglob("[!.]*") if one.is_file()) if Path(word).is_dir() else [word]


def run(chosen: argparse.Namespace) -> int:
    """Do it; the exit status."""
    from conclave.checking.find_model import find_model
    from conclave.command.follow import follow
    from conclave.command.show_explanation import explanation_as_dict, run_of, show_explanation
    from conclave.language.parameter_words import bind, parse_parameters
    from conclave.language.sizes import roomy
    from conclave.systems.logs.event import Logs
    from conclave.systems.logs.explain import Explanation, explain, parameters_for
    from conclave.systems.logs.files import Files

    check_targets(chosen)
    named = [word for word in chosen.logs if "=" not in word or Path(word).exists()]
    files = [file for word in named for file in _files(word)]
    if not files:
        raise UsageError("name a log for each node, such as a.log b.log c.log")
    model = find_model(chosen.model)
    given = parse_parameters(model, [word for word in chosen.logs if word not in named])

    def explained(logs: Logs) -> Explanation:
        return explain(roomy(bind(model, parameters_for(model, logs, given))), logs, chosen.missing)

    logs = Files(
        files,
        chosen.group,
        [one.__module__.rpartition(".")[2] for one in model.__mro__ if one.__module__.startswith("conclave.models.")],
        given.get("n"),
    )
    found = follow(logs, explained) if chosen.follow else explained(logs.read())
    result = run_of(found, chosen.model)
    write_run(chosen, result)
    if chosen.json:
        json.dump(explanation_as_dict(found, result), sys.stdout, indent=2)
        print()
    else:
        show_explanation(found, result, chosen.diagram)
    return MISTAKE if found.doubts else EXPECTED if found.is_explained else DIFFERENT
