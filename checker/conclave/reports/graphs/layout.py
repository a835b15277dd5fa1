"""Lays out a state graph with Graphviz if it is installed, and with ``sugiyama.py`` otherwise."""

from __future__ import annotations

import json
import re
import shutil
import subprocess

from conclave.reports.graphs.small_graph import SmallGraph
from conclave.reports.graphs.sugiyama import BoxSizes, EdgeRoute, GraphLayout, Point, layered_layout

_DOT_TIMEOUT_SECONDS = 10.0


def layout_graph(graph: SmallGraph, sizes: BoxSizes) -> GraphLayout:
    """Return a top-to-bottom layout in which no vertices or labels overlap."""
    return _graphviz_layout(graph, sizes) or layered_layout(graph, sizes)


def _graphviz_layout(graph: SmallGraph, sizes: BoxSizes) -> GraphLayout | None:
    """Return the layout from ``dot``, or None if it is missing, fails or times out."""
    program = shutil.which("dot")
    if program is None or not graph.vertices:
        return None
    try:
        source, command = _dot_input(graph, sizes), [program, "-Tjson0"]
        process = subprocess.run(
            command, input=source, capture_output=True, text=True, timeout=_DOT_TIMEOUT_SECONDS, check=True
        )
        return _parse_layout(json.loads(process.stdout), graph)
    except (OSError, subprocess.SubprocessError, ValueError, KeyError):
        return None


def _dot_input(graph: SmallGraph, sizes: BoxSizes) -> str:
    """Return DOT source in which labels are empty boxes of the right size. One point equals one pixel."""
    w, h = (points / 72 for points in sizes.vertex)
    lines = [
        "digraph {",
        f'nodesep=0.3; ranksep=0.35; node [shape=box, fixedsize=true, label="", width={w:.3f}, height={h:.3f}];',
        "edge [arrowsize=0.6];",
        *(f"{k};" for k in range(len(graph.vertices))),
        f"{{rank=min; {' '.join(f'{k};' for k, vertex in enumerate(graph.vertices) if vertex.is_initial)}}}",
    ]
    for k, (edge, (width, height)) in enumerate(zip(graph.edges, sizes.labels, strict=True)):
        size = f'WIDTH="{width:.0f}" HEIGHT="{height:.0f}"'
        label = f', label=<<TABLE BORDER="0" FIXEDSIZE="TRUE" {size}><TR><TD></TD></TR></TABLE>>' if width else ""
        lines.append(f"{edge.source} -> {edge.target} [id={k}{label}];")
    return "\n".join([*lines, "}"])


def _parse_layout(output: dict[str, object], graph: SmallGraph) -> GraphLayout:
    *_, width, height = (float(bound) for bound in str(output["bb"]).split(","))

    def point(text: str) -> Point:
        x, y = text.split(",")
        return float(x), height - float(y)

    objects, edges = output["objects"], output.get("edges", [])
    assert isinstance(objects, list) and isinstance(edges, list)
    centers = {int(vertex["name"]): point(vertex["pos"]) for vertex in objects if re.fullmatch(r"\d+", vertex["name"])}
    routes = {}
    for edge in edges:
        tip, *points = edge["pos"].split()
        label = point(edge["lp"]) if "lp" in edge else None
        routes[int(edge["id"])] = EdgeRoute(tuple(map(point, points)), point(tip.removeprefix("e,")), label)
    ordered = tuple(routes[k] for k in range(len(graph.edges)))
    return GraphLayout(tuple(centers[k] for k in range(len(graph.vertices))), ordered, width, height)
