"""``conclave graph MODEL [name=value ...] --output FILE``: export the state graph as a picture or a graph file."""

import argparse
from pathlib import Path

from conclave.base.deadline import Deadline, OutOfTime, time_limit, under_deadline
from conclave.base.numerals import plural
from conclave.base.outputs import FileKind
from conclave.command.common import EXIT_OK, Subcommands, add_configuration, parse_seconds


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "graph",
        help="draw the state graph of a small configuration, or write it for another tool",
        description="Write the reachable states and steps as .svg or .png, .graphml, .dot, or .aut (Aldebaran).",
    )
    add_configuration(command, "n=2")
    command.add_argument(
        "--output", required=True, metavar="FILE", help="the output file; its ending selects the format"
    )
    command.add_argument("--fold", action="store_true", help="one node for all states in which the same nodes lead")
    command.add_argument("--most", type=int, default=20_000, metavar="K", help="the maximum number of states")
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit in seconds")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.base.errors import UsageError
    from conclave.checking.sizing import fit_sizes
    from conclave.command.progress import showing_activity
    from conclave.command.reports.graphs.small_graph import (
        fold_graph,
        reachable_graph,
        to_aldebaran,
        to_dot,
        to_graphml,
    )
    from conclave.command.reports.graphs.svg import small_graph_svg
    from conclave.command.write_reports import check_target, write_file
    from conclave.language.model import State
    from conclave.language.parameter_text import instantiate, parse_parameters, title_of
    from conclave.language.timeouts.waits import without_fine_ticks
    from conclave.language.timers import refuse_instants
    from conclave.loading.find_model import find_model
    from conclave.semantics.compiler.compile import compile_model
    from conclave.semantics.compiler.size_limits import require_compilable
    from conclave.semantics.interpreter.rebinder import Rebinder
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.questions import first_question
    from conclave.workers.memory_guard import within_memory

    deadline = Deadline(args.seconds)
    suffix = Path(args.output).suffix
    pictures = dict.fromkeys((".svg", ".png"), small_graph_svg)
    writers = {**pictures, ".graphml": to_graphml, ".dot": to_dot, ".aut": to_aldebaran}
    if suffix not in writers:
        raise UsageError(f"--output {args.output}: the ending must be one of {', '.join(writers)}")
    kind = FileKind.PICTURE if suffix in pictures else FileKind.GRAPH
    check_target("--output", args.output, kind)

    model = find_model(args.model)
    refuse_instants(model, "conclave graph")
    bound = first_question(instantiate(model, parse_parameters(model, args.parameters)))
    title = title_of(args.model, bound)
    memory = parse_memory(args.memory) if args.memory else default_memory()
    found: dict[State, int] = {}
    try:
        with showing_activity(title, lambda: plural(len(found), "state"), is_prompt=True), time_limit(deadline):
            require_compilable(without_fine_ticks(bound), compile_model)
            with within_memory(memory), under_deadline(deadline):
                graph = reachable_graph(Rebinder.of(bound).for_single_runs(fit_sizes), title, args.most, found)
    except OutOfTime as problem:
        remedy = "choose smaller parameters, or give more --seconds"
        raise OutOfTime(f"{problem}, with {plural(len(found), 'state')} found; {remedy}") from None
    if args.fold:
        graph = fold_graph(graph)

    size = f"{plural(len(graph.vertices), 'node')} and {plural(len(graph.edges), 'edge')}"
    if write_file(args.output, writers[suffix](graph), kind):
        print(f"{graph.title}: {size} in {args.output}")
    return EXIT_OK
