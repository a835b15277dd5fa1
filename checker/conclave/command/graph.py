"""``conclave graph MODEL [name=value ...] --output FILE``: export the state graph as a picture or a graph file."""

from __future__ import annotations

import argparse
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.command.common import EXIT_OK, add_configuration

if TYPE_CHECKING:
    from conclave.reports.graphs.small_graph import SmallGraph

NAME = "graph"


def add_to(commands: Any) -> None:
    command = commands.add_parser(
        NAME,
        help="draw the state graph of a small configuration, or write it for another tool",
        description="Write the reachable states and steps as .svg or .png, .graphml, .dot, or .aut (Aldebaran).",
    )
    add_configuration(command, "n=2")
    command.add_argument(
        "--output", required=True, metavar="FILE", help="the output file; its ending selects the format"
    )
    command.add_argument("--fold", action="store_true", help="one node for all states in which the same nodes lead")
    command.add_argument("--most", type=int, default=20_000, metavar="K", help="the maximum number of states")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.base.errors import UsageError
    from conclave.checking.loading.find_model import find_model
    from conclave.checking.sizes.sizing import fit_sizes
    from conclave.command.write_reports import check_picture, write_file, write_picture
    from conclave.language.parameter_text import instantiate, parse_parameters, title_of
    from conclave.language.sizes import with_large_sizes
    from conclave.language.tables import has_tables
    from conclave.reports.graphs.small_graph import fold_graph, reachable_graph

    suffix = Path(args.output).suffix
    writers = _writers()
    if suffix not in writers:
        raise UsageError(f"--output {args.output}: the ending must be one of {', '.join(writers)}")
    is_picture = writers[suffix] is writers[".svg"]
    if is_picture:
        check_picture("--output", args.output)
    model = find_model(args.model)
    bound = instantiate(model, parse_parameters(model, args.parameters))
    title = title_of(args.model, bound)
    graph = reachable_graph(with_large_sizes(fit_sizes(bound) if has_tables(bound) else bound), title, args.most)
    if args.fold:
        graph = fold_graph(graph)
    (write_picture if is_picture else write_file)(args.output, writers[suffix](graph))
    print(f"{title}: {len(graph.vertices)} nodes and {len(graph.edges)} edges in {args.output}")
    return EXIT_OK


def _writers() -> dict[str, Callable[[SmallGraph], str]]:
    from conclave.reports.graphs.small_graph import to_aldebaran, to_dot, to_graphml
    from conclave.reports.graphs.svg import small_graph_svg

    pictures = {".svg": small_graph_svg, ".png": small_graph_svg}
    return {**pictures, ".graphml": to_graphml, ".dot": to_dot, ".aut": to_aldebaran}
