"""``conclave replay FILE [MODEL] [name=value ...]``: is a saved run still a counterexample?"""

import argparse
import json
import shlex
import sys
from dataclasses import replace
from pathlib import Path

from conclave.base.deadline import Deadline
from conclave.command.ask_why import answer_questions, parse_questions, print_replies, replies_as_dict
from conclave.command.choose_variables import add_variable_options, check_attributes, parse_choice, with_choice
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE, Subcommands, add_why
from conclave.command.write_reports import announce_report, check_targets, write_run


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "replay",
        help="replay a saved counterexample after a change",
        description="Replay a run that conclave run --save has written, in the model or program as it is today.",
        epilog="Exit status: 1 if the run is still a counterexample, or if that is unknown; "
        "2 if it names a rule that the model does not have; otherwise 0.",
    )
    command.add_argument("file", metavar="FILE.json", help="the saved run")
    command.add_argument(
        "changes", nargs="*", default=[], metavar="MODEL|name=value", help="another model, and other parameters"
    )
    command.add_argument("--all", action="store_true", help="print the counterexample step by step")
    add_why(command)
    command.add_argument("--seconds", type=float, metavar="S", help="time limit in seconds for --why and --show")
    command.add_argument("--memory", metavar="SIZE", help="memory limit for --why and --show, such as 2G")
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument("--diagram", action="store_true", help="print a sequence diagram")
    add_variable_options(command)
    command.add_argument("--report", metavar="FILE.html", help="write a page that plays the counterexample")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.semantics.interpreter.expression_limits import limiting_expressions
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory

    with limiting_expressions() as limits:
        limits.deadline = Deadline(args.seconds)
        limits.memory = parse_memory(args.memory) if args.memory else default_memory()
        return _replay(args)


def _replay(args: argparse.Namespace) -> int:
    from conclave.checking.loading.find_model import find_model
    from conclave.checking.saved.fitting import MISFIT, why_misfit
    from conclave.checking.saved.replaying import replay_saved
    from conclave.checking.saved.saved_run import read_saved_run
    from conclave.checking.shrinking.simplification import simplify_traces, sliced
    from conclave.command.as_json import verdict_as_dict
    from conclave.command.show import violations_text
    from conclave.command.show_verdicts import mark
    from conclave.command.terminal import wrap_text
    from conclave.language.compatibility.former_names import as_given
    from conclave.language.parameter_text import instantiate, parameters_from_table, parse_parameters, shown_parameters
    from conclave.semantics.results.verdict import Outcome, Run

    check_targets(args)
    saved = read_saved_run(Path(args.file))
    changes = list(args.changes)
    name = changes.pop(0) if changes and "=" not in changes[0] else saved.model
    cls = find_model(name)
    parse_parameters(cls, changes)  # raises if one is invalid
    renamed = cls.declared_parameters.renamed
    texts = renamed(saved.parameters_for(cls)) | renamed(dict(change.split("=", 1) for change in changes))
    model = instantiate(cls, parameters_from_table(cls, texts))
    questions = parse_questions(args.why, model)
    choice = parse_choice(args, model)

    replayed = replay_saved(model, saved)
    found = () if replayed.verdict is None else (replayed.verdict,)
    result = Run(model if not found else replayed.followed.trace.model, name, shown_parameters(model), found)
    verdict = next(iter(simplify_traces(result, explain=()).verdicts), None)
    if verdict is not None:
        verdict = sliced(result, verdict)
        result = with_choice(replace(result, verdicts=(verdict,)), choice)
        verdict = result.verdicts[0]
    replies = answer_questions(questions, verdict)
    misfit = why_misfit(saved, replayed)
    reason = misfit or replayed.reason
    if misfit:
        answer = MISFIT
    elif verdict is None:
        answer = "unknown" if replayed.is_unknown else "not violated by this run"
    else:
        answer = "still violated" if verdict.outcome is Outcome.VIOLATED else verdict.outcome.value

    if args.json:
        data = {"model": name, "parameters": as_given(result.parameters), "property": saved.property, "result": answer}
        details = {"reason": reason, "verdict": None if verdict is None else verdict_as_dict(verdict)}
        print(json.dumps(data | details | replies_as_dict(replies), indent=2))
    elif verdict is not None:
        print(f"{result.title}\n\n{violations_text([verdict], args.all, args.diagram)}\n")
        print(f"{mark(verdict.outcome)} {saved.property}: {answer}")
    else:
        parameters = [f"{key}={text}" for key, text in result.parameters.items()]
        saving = ["--save", args.file] if misfit else []
        search = shlex.join(["conclave", "run", name, *parameters, "--property", saved.property, *saving])
        print(f"{result.title}\n\n{saved.property}: {answer}\n{wrap_text(reason, '  ')}\n\nto check all runs: {search}")
    if not args.json:
        print_replies(replies, args.all)

    if verdict is not None:
        write_run(args, result)
        announce_report(args)
        check_attributes(choice, result)
    elif args.report:
        print(f"conclave: no counterexample to write into {args.report}", file=sys.stderr)

    if misfit:
        return EXIT_USAGE
    return EXIT_FAILED if found or replayed.is_unknown else EXIT_OK
