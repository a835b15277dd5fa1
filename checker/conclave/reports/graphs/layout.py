"""Where the states and steps of a graph stand in a picture: by Graphviz, if it is installed, or else in levels."""

from __future__ import annotations

import json
import re
import shutil
import subprocess

from conclave.reports.graphs.levels import Layout, Place, Route, Sizes, by_levels
from conclave.reports.graphs.small_graph import SmallGraph

_PATIENCE = 10.0
"""Seconds that Graphviz may take."""


def layout_of(graph: SmallGraph, sizes: Sizes) -> Layout:
    """The layout of a graph, from top to bottom: neither nodes nor words hide each other."""
    return _by_dot(graph, sizes) or by_levels(graph, sizes)


def _by_dot(graph: SmallGraph, sizes: Sizes) -> Layout | None:
    """The layout that Graphviz finds; None where there is none, or it takes too long."""
    program = shutil.which("dot")
    if program is None or not graph.nodes:
        return None
    try:
        done = subprocess.run(
            [program, "-Tjson0"],
            input=_asked(graph, sizes),
            capture_output=True,
            text=True,
            timeout=_PATIENCE,
            check=True,
        )
        return _read(json.loads(done.stdout), graph)
    except (OSError, subprocess.SubprocessError, ValueError, KeyError):
        return None


def _asked(graph: SmallGraph, sizes: Sizes) -> str:
    """The graph for Graphviz, without its words: it is told their sizes alone. A point is a pixel."""
    wide, high = (one / 72 for one in sizes.node)
    lines = [
        "digraph {",
        f'nodesep=0.3; ranksep=0.35; node [shape=box, fixedsize=true, label="", width={wide:.3f}, height={high:.3f}];',
        "edge [arrowsize=0.6];",
        *(f"{k};" for k in range(len(graph.nodes))),
        f"{{rank=min; {' '.join(f'{k};' for k, node in enumerate(graph.nodes) if node.is_initial)}}}",
    ]
    for k, (edge, (width, height)) in enumerate(zip(graph.edges, sizes.words, strict=True)):
        room = (
            f'<TABLE BORDER="0" FIXEDSIZE="TRUE" WIDTH="{width:.0f}" HEIGHT="{height:.0f}"><TR><TD></TD></TR></TABLE>'
        )
        label = f", label=<{room}>" if width else ""
        lines.append(f"{edge.source} -> {edge.target} [id={k}{label}];")
    return "\n".join([*lines, "}"])


def _read(found: dict[str, object], graph: SmallGraph) -> Layout:
    *_, width, height = (float(one) for one in str(found["bb"]).split(","))

    def place(text: str) -> Place:
        x, y = text.split(",")
        return float(x), height - float(y)

    objects, edges = found["objects"], found.get("edges", [])
    assert isinstance(objects, list) and isinstance(edges, list)
    places = {int(one["name"]): place(one["pos"]) for one in objects if re.fullmatch(r"\d+", one["name"])}
    routes = {}
    for one in edges:
        tip, *points = one["pos"].split()
        words = place(one["lp"]) if "lp" in one else None
        routes[int(one["id"])] = Route(tuple(map(place, points)), place(tip.removeprefix("e,")), words)
    ordered = tuple(routes[k] for k in range(len(graph.edges)))
    return Layout(tuple(places[k] for k in range(len(graph.nodes))), ordered, width, height)
