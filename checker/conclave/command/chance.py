"""``conclave chance MODEL [name=value ...]``: the probability and expected cost of agreeing on a leader."""

import argparse
import json
from pathlib import Path

from conclave.base.deadline import Deadline
from conclave.command.common import EXIT_FAILED, EXIT_OK, Subcommands, add_configuration, parse_seconds
from conclave.command.write_reports import add_outputs, announce_report, check_targets, with_example, write_run


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "chance",
        help="how likely a leader is agreed on, and how soon",
        description="Probabilities and expected values of a model with random choices, under all fair schedulers.",
        epilog="Example: conclave chance randomized n=3",
    )

    add_configuration(command)
    command.add_argument(
        "--until",
        default="",
        metavar="NAME",
        help="the goal: a method of the model, or elected for any live leader (default: agreement on a leader)",
    )
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit in seconds")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.add_argument(
        "--umb", type=Path, metavar="FILE.umb", help="write the states and their probabilities for Storm and others"
    )
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    add_outputs(command, "of_run")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.checking.run_engine import run_engine
    from conclave.command.progress import load_kernels, progress_display
    from conclave.command.show import show_run
    from conclave.command.show_chances import show_chances
    from conclave.command.show_scope import join_lines, scope_text
    from conclave.command.terminal import labeled
    from conclave.deciding.questions import first_question
    from conclave.deciding.timing.assumptions import notes_on_first_budget
    from conclave.language.parameter_text import instantiate, parse_parameters, typed_title
    from conclave.language.properties import NO_MODEL_ERROR
    from conclave.language.timers import refuse_instants
    from conclave.loading.find_model import find_model
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.request import Request
    from conclave.semantics.results.covering import shared_cutoffs
    from conclave.semantics.results.election_properties import unclaimed_properties

    deadline = Deadline(args.seconds)
    check_targets(args)
    memory = parse_memory(args.memory) if args.memory else default_memory()
    load_kernels(quiet=args.json)
    model = find_model(args.model)
    refuse_instants(model, "conclave chance")
    bound = first_question(instantiate(model, parse_parameters(model, args.parameters)))

    options = {"chances": True, "until": args.until, "umb": args.umb}
    with progress_display(quiet=args.json) as live:
        request = Request(
            model=bound,
            name=args.model,
            properties=(NO_MODEL_ERROR.name,),
            memory=memory,
            deadline=deadline,
            options=options,
            widening_seconds=0,
            on_progress=live.watch,
        )
        result = run_engine(request)

    try:
        if args.json:
            from conclave.command.as_json import run_as_dict

            print(json.dumps(run_as_dict(result), indent=2))
        elif result.chances is None:
            show_run(result, title=typed_title(args.model, type(result.model), args.parameters, result.parameters))
        else:
            print(f"{result.title}\n")
            show_chances(result.chances)
            notes = [f"the runs are followed only {cutoff.text}" for cutoff in shared_cutoffs(result.verdicts)]
            notes += notes_on_first_budget(result)
            if not args.until and not result.chances.is_certain and "agreement" in unclaimed_properties(model):
                notes.append("the model does not claim agreement; --until elected asks only for a live leader")
            print("\n" + join_lines([scope_text(result, result.verdicts), labeled("note", *notes)]))
    finally:  # write the files even if the reader of the output has left
        result = with_example(args, request, result)
        write_run(args, result)
    announce_report(args, result)

    if result.chances is not None and result.chances.is_certain:
        return EXIT_OK
    return EXIT_FAILED
