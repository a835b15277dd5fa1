"""``conclave explore MODEL [name=value ...]``: explore a model step by step in the browser."""

import argparse
from functools import partial
from inspect import unwrap

from conclave.base.deadline import Deadline, OutOfTime, time_limit
from conclave.base.outputs import FileKind
from conclave.command.api import explore
from conclave.command.common import EXIT_OK, Subcommands, add_configuration, parse_seconds
from conclave.command.write_reports import check_target

_PROGRAM_CHECK_SECONDS = 60
"""The page of a program takes no steps while it is checked."""
_SIZING_SECONDS = 15
"""A served page waits at most so long for the sizes that the model leaves open."""
_WRITING_SECONDS = 3
"""The time for writing the page, after the check has used up ``--seconds``."""


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "explore",
        help="explore a model step by step in the browser",
        description="Serve a page, for this machine only, on which you choose each step of a model.",
    )

    add_configuration(command)
    command.add_argument("--port", type=int, default=0, metavar="K", help="the port (default: any that is free)")
    command.add_argument(
        "--output",
        metavar="FILE.html",
        help="write one file that explores the model without Conclave, server or network",
    )
    command.add_argument(
        "--seconds", type=parse_seconds, metavar="S", help="time limit in seconds (default for the check of a file: 60)"
    )
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.base.errors import UsageError
    from conclave.checking.run_engine import run_engine
    from conclave.checking.sizing import fit_sizes
    from conclave.command.progress import showing_activity
    from conclave.command.reports.live.server import serve
    from conclave.command.reports.live.session import ExplorerSession
    from conclave.explaining.shrinking.simplification import simplify_traces
    from conclave.language.parameter_text import instantiate, parse_parameters, title_of
    from conclave.loading.find_model import find_model
    from conclave.semantics.compiler.size_limits import require_size
    from conclave.semantics.interpreter.rebinder import Rebinder
    from conclave.semantics.interpreter.subject import Traits
    from conclave.semantics.requests.memory_limit import parse_memory
    from conclave.semantics.requests.questions import first_question
    from conclave.semantics.requests.request import Request
    from conclave.semantics.results.election_properties import unclaimed_properties
    from conclave.semantics.results.model_properties import state_properties
    from conclave.semantics.results.verdict import Run

    if args.output is not None:
        check_target("--output", args.output, FileKind.PAGE)
    model = find_model(args.model)
    values = parse_parameters(model, args.parameters)
    bound = first_question(instantiate(model, values))
    require_size(bound)
    memory = parse_memory(args.memory) if args.memory else None
    title = title_of(args.model, bound)

    if args.output is not None:
        limits = {name: limit for name in ("memory", "seconds") if (limit := getattr(args, name)) is not None}
        deadline = Deadline(None if args.seconds is None else args.seconds + _WRITING_SECONDS)
        try:
            with showing_activity(title, lambda: "checking and compiling", is_prompt=True), time_limit(deadline):
                # After Ctrl-C, a command keeps the verdicts that it has.
                page = unwrap(explore)(args.model, **limits, **values)
        except OutOfTime as problem:
            remedy = "choose smaller parameters, or give more --seconds"
            raise OutOfTime(f"{problem}, before the page was compiled; {remedy}") from None
        page.save(args.output)
        megabytes = len(page.html.encode()) / 1e6
        large = ""
        if megabytes > 1:
            large = f" ({megabytes:.1f} MB: fewer nodes make a smaller file)"
        print(f"{args.output}: open it in any browser{large}")
        return EXIT_OK

    def check() -> Run:
        default = _PROGRAM_CHECK_SECONDS if Traits.of(bound).has_timeline else None
        deadline = Deadline(default if args.seconds is None else args.seconds)
        request = Request(instantiate(model, values), args.model, memory=memory, deadline=deadline)
        return simplify_traces(run_engine(request))

    unclaimed = unclaimed_properties(model)
    properties = [prop for prop in state_properties(bound) if prop.name not in unclaimed]
    summary = " ".join((model.__doc__ or "").split("\n\n")[0].split())
    sizing_seconds = _SIZING_SECONDS if args.seconds is None else args.seconds
    with showing_activity(title, lambda: "preparing the page", is_prompt=True):
        sized = Rebinder.of(bound).for_single_runs(partial(fit_sizes, seconds=sizing_seconds))
        session = ExplorerSession(sized, properties, check)

    try:
        serve(
            session,
            title=title,
            summary=summary,
            port=args.port,
            ready=lambda address: print(
                f"{title}: open {address}\n(for this machine only; Ctrl-C ends it)", flush=True
            ),
        )
    except (OSError, OverflowError) as problem:
        raise UsageError(f"port {args.port} cannot be used: {problem}; leave --port out for a free one") from None
    return EXIT_OK
