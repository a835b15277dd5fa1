"""``conclave run MODEL [name=value ...]``: check one configuration of one model."""

from __future__ import annotations

import argparse
import json
import shlex
import sys
from collections.abc import Collection
from dataclasses import replace
from typing import Any

from conclave.base.deadline import Deadline, GaveUp, time_limit
from conclave.base.errors import UsageError
from conclave.checking.ask import ask
from conclave.checking.engine import AUTO, EXPLORER, engines
from conclave.command.common import DIFFERENT, EXPECTED, add_configuration
from conclave.command.since_last import Last, findings_of
from conclave.command.watch import add_watch
from conclave.command.write_reports import add_outputs, check_targets, write_run
from conclave.language.formula import is_linear
from conclave.language.lemmas import is_explained, lemmas_for
from conclave.language.marks import MEASURE, marked_names
from conclave.language.parameter_words import shown_parameters
from conclave.language.properties import Scope
from conclave.language.tables import has_tables
from conclave.runs.request import Option, Request
from conclave.runs.verdict import Outcome, Run

NAME = "run"


def add_to(commands: Any) -> None:
    """Declare the subcommand."""
    command = commands.add_parser(
        NAME,
        help="check one configuration of a model",
        description="Check one configuration of a model, over every interleaving.",
        epilog="Example: conclave run bully n=3 crashes=1 restarts=1",
    )
    add_configuration(command)
    command.add_argument(
        "--property", action="append", default=[], metavar="NAME", help="check this property only (may be repeated)"
    )
    command.add_argument("--seconds", type=float, metavar="S", help="time limit in seconds")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.add_argument("--threads", type=int, metavar="K", help="threads of the search (default: all cores)")
    command.add_argument(
        "--engine",
        choices=tuple(engines()),
        help="; ".join(f"{name}: {engine.does}" for name, engine in engines().items()),
    )
    groups: dict[str, Any] = {}
    for option, names in _options().items():
        title = f"for --engine {' or '.join(names)}"
        if title not in groups:
            groups[title] = command.add_argument_group(title)
        _add(groups[title], option)
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument(
        "--all", action="store_true", help="print all counterexamples, step by step, and figures for each rule"
    )
    command.add_argument(
        "--diagram",
        action="store_true",
        help="draw a counterexample as a sequence diagram, also where steps are listed",
    )
    command.add_argument(
        "--debug", action="store_true", help="for an Actor: replay the first counterexample under Python's debugger"
    )
    add_watch(command)
    add_outputs(command, "of_run")
    command.set_defaults(action=run)


def _options() -> dict[Option[Any], list[str]]:
    """What may be said to engines, with the names of those that listen."""
    found: dict[Option[Any], list[str]] = {}
    for name, engine in engines().items():
        for option in engine.options:
            found.setdefault(option, []).append(name)
    return found


def _add(command: Any, option: Option[Any]) -> None:
    """Declare an option of an engine; one that is not given leaves no trace."""
    if option.parse is None:
        command.add_argument(option.flag, action="store_true", default=argparse.SUPPRESS, help=option.help)
    else:
        command.add_argument(
            option.flag, type=option.parse, metavar=option.metavar, default=argparse.SUPPRESS, help=option.help
        )


def run(chosen: argparse.Namespace) -> int:
    """Do it; the exit status."""
    from conclave.checking.find_model import find_model, shown_by
    from conclave.command.progress import load_kernels, watching
    from conclave.language.parameter_words import bind, parse_parameters
    from conclave.runs.memory_limit import default_memory, parse_memory

    deadline = Deadline(chosen.seconds)
    check_targets(chosen)
    memory = parse_memory(chosen.memory) if chosen.memory else default_memory()
    try:
        with time_limit(deadline):
            model = find_model(chosen.model)
            bound = bind(model, parse_parameters(model, chosen.parameters))
    except GaveUp as problem:
        raise UsageError(f"{problem}, while {chosen.model} was being loaded; give more with --seconds") from None
    if chosen.debug and not has_tables(model):
        raise UsageError("--debug replays the code of an Actor; for a model, --all shows what each step changes")
    with deadline.paused():
        load_kernels(quiet=chosen.json)
    with watching(quiet=chosen.json, everything=chosen.all, diagram=chosen.diagram) as live:
        request = Request(
            bound,
            chosen.model,
            tuple(chosen.property) or shown_by(model),
            memory,
            deadline,
            chosen.threads,
            {option.name: getattr(chosen, option.name) for option in _options() if hasattr(chosen, option.name)},
            live.watch,
            live.tell,
        )
        result = ask(request, chosen.engine or AUTO)
    if any(verdict.overflow for verdict in result.verdicts):
        from conclave.checking.sizing import with_needed_sizes

        result = with_needed_sizes(request, result)
    if chosen.engine in (None, AUTO, EXPLORER):
        result = _with_hint(request, result)
    if any(verdict.trace is not None for verdict in result.verdicts):
        from conclave.checking.simplify_counterexample import retold
        from conclave.command.show import counterexamples
        from conclave.reports.output import outputs

        needs_all = chosen.all or chosen.json or any(getattr(chosen, output.name, None) for output in outputs())
        shown = [verdict.property for verdict in counterexamples(result, False, live.told)[1]]
        result = retold(result, None if needs_all else shown, deadline)
    Last(chosen.last).tell_changes({result.title: findings_of(result)})
    try:
        write_run(chosen, result)
    finally:  # what cannot be written keeps nothing back
        _print(chosen, result, live.told)
    if chosen.debug:
        _debug(result)
    return EXPECTED if result.holds and not result.interrupted else DIFFERENT


def _debug(run: Run) -> None:
    from conclave.actors.replay import debug
    from conclave.command.show import counterexamples

    for verdict in counterexamples(run, False, ())[1]:
        assert verdict.trace is not None
        debug(verdict.trace)


def _with_hint(request: Request, run: Run) -> Run:
    """The answer, with a note how to ask it of every number of nodes where the model says why it holds.

    What it says of single properties is meant for the parameters that it has by default.
    """
    may_hold = {one.property for one in run.verdicts if one.outcome in (Outcome.HOLDS, Outcome.UNKNOWN)}
    states = [one for one in request.chosen.states if one.name in may_hold]
    names = [one.name for one in states if one.scope is Scope.ALWAYS and lemmas_for(request.model, one.name)]
    if shown_parameters(request.model).keys() <= {"n"}:
        names += [one.name for one in states if is_explained(request.model, one.name)]
        if marked_names(type(request.model), MEASURE):
            names += [one.name for one, claim in request.chosen.temporal if one.name in may_hold and is_linear(claim)]
    if not names:
        return run
    hint = f"this can be asked for every n: --engine every-n --property {shlex.quote(names[0])}"
    return replace(run, notes=(*run.notes, hint))


def _print(chosen: argparse.Namespace, result: Run, told: Collection[str]) -> None:
    if chosen.json:
        from conclave.command.as_json import run_as_dict

        json.dump(run_as_dict(result), sys.stdout, indent=2)
        print()
    else:
        from conclave.command.show import show_run

        show_run(result, chosen.all, chosen.diagram, told)
