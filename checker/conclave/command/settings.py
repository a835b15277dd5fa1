"""``conclave settings MODEL [name=low..high ...]``: the safe durations of a model, as a formula or by samples.

The exit status is 0 only if the whole box is decided, and some setting in it is safe. With samples, the user's own
setting must be safe.
"""

import argparse
import json

from conclave.base.deadline import Deadline, GaveUp, time_limit
from conclave.base.errors import UsageError
from conclave.base.outputs import FileKind
from conclave.command.common import EXIT_FAILED, EXIT_OK, Subcommands, add_configuration, add_verbose, parse_seconds
from conclave.command.write_reports import announce_report, check_targets, flush_verdicts, write_file


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "settings",
        help="find the safe timeouts of a model, as a formula or by bisection",
        description="Find all values of durations, latency and longest_stall for which an invariant holds, within the "
        "given ranges. Without ranges, each duration gets one around its value. If there is no formula, as for "
        "timestamps, skew, drift or liveness, check the given setting, and bisect each time to its nearest border.",
        epilog="Example: conclave settings bully-timed n=3 crashes=1 answer=10..500 latency=1..100",
    )

    add_configuration(command, "n=3, or a range such as period=50..500")
    command.add_argument(
        "--property",
        action="append",
        default=[],
        metavar="NAME",
        help="a property that must hold (may be repeated; default: uniqueness, or else the model's invariants)",
    )
    command.add_argument(
        "--seconds",
        type=parse_seconds,
        metavar="S",
        help="time limit in seconds (default: a budget of work, about a minute)",
    )
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.add_argument("--require-proof", action="store_true", help="fail if a proof has limits (◐)")
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument("--report", metavar="FILE.html", help="write a page that draws the safe region")
    add_verbose(command, "explain each assumption")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.checking.settings.answer import safe_settings, with_grace
    from conclave.checking.settings.question import bind_in_box
    from conclave.checking.settings.ranges import split_assignments
    from conclave.checking.settings.result import SafeSettings
    from conclave.command.progress import load_kernels, progress_display
    from conclave.command.show_settings import details_text, settings_as_dict, verdict_text
    from conclave.loading.find_model import find_model
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.request import Request

    deadline = Deadline(args.seconds)
    check_targets(args)
    memory = parse_memory(args.memory) if args.memory else default_memory()
    try:
        with time_limit(with_grace(deadline)):
            model = find_model(args.model)
            values, box = split_assignments(model, args.parameters)
            bound = bind_in_box(model, values, box)
    except GaveUp as problem:
        raise UsageError(f"{problem}, while {args.model} was being loaded; give more with --seconds") from None
    with deadline.paused():
        load_kernels(quiet=args.json)

    printed: list[SafeSettings] = []

    def print_verdict(result: SafeSettings) -> None:
        if not args.json and not printed:
            display.end()
            print(verdict_text(result), end="\n\n", flush=True)
            printed.append(result)

    with progress_display(quiet=args.json) as display:
        request = Request(bound, args.model, tuple(args.property), memory, deadline, on_progress=display.watch)
        result = safe_settings(request, box, print_verdict, counts_work=args.seconds is None)

    try:
        print_verdict(result)
        options = _options_to_repeat(args)
        command = result.untried.command("settings", args.model, args.parameters, options) if result.untried else ""
        print(
            json.dumps(settings_as_dict(result), indent=2) if args.json else details_text(result, command, args.verbose)
        )
    finally:  # write the file even if the reader of the output has left
        if args.report:
            from conclave.command.reports.settings_page import settings_report

            flush_verdicts()
            write_file(args.report, settings_report(result, deadline), FileKind.PAGE)
    announce_report(args)
    return EXIT_OK if result.succeeds and not (args.require_proof and result.has_limits) else EXIT_FAILED


def _options_to_repeat(args: argparse.Namespace) -> list[str]:
    """A check with more faults needs at least the time and the memory of this one."""
    options = [word for name in args.property for word in ("--property", name)]
    options += [] if args.seconds is None else ["--seconds", f"{args.seconds:g}"]
    options += ["--memory", args.memory] if args.memory else []
    return options + ["--require-proof"] * args.require_proof
