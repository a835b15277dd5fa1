"""Exports state graphs as GraphML, DOT and Aldebaran."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

import networkx

from conclave.reports.graphs.small_graph import SmallGraph


def to_networkx(graph: SmallGraph) -> networkx.MultiDiGraph[int]:
    """Convert the graph to networkx, with numbered vertices and their data as attributes."""
    exported: networkx.MultiDiGraph[int] = networkx.MultiDiGraph(name=graph.title)
    for k, vertex in enumerate(graph.vertices):
        flags = {"initial": vertex.is_initial, "terminal": vertex.is_terminal}
        exported.add_node(k, label=vertex.tooltip, group=vertex.group, count=vertex.count, **flags)
    for k, edge in enumerate(graph.edges):  # GraphML uses the keys as ids, so they must be unique.
        exported.add_edge(
            edge.source, edge.target, key=k, label=edge.text, rule=edge.rule, fault=edge.is_fault, count=edge.count
        )
    return exported


def to_graphml(graph: SmallGraph) -> str:
    return "\n".join(networkx.generate_graphml(to_networkx(graph))) + "\n"


def to_dot(graph: SmallGraph) -> str:
    """Return DOT source with bold initial states, double-framed terminal states and dashed faults."""
    lines = [f"digraph {_dot_string(graph.title)} {{", "  node [shape=box, style=rounded];"]
    for k, vertex in enumerate(graph.vertices):
        style = ", penwidth=2.5" if vertex.is_initial else ""
        style += ", peripheries=2" if vertex.is_terminal else ""
        lines.append(f"  {k} [label={_dot_string(vertex.tooltip)}, group={_dot_string(vertex.group)}{style}];")
    for edge in graph.edges:
        style = ", style=dashed" if edge.is_fault else ""
        lines.append(f"  {edge.source} -> {edge.target} [label={_dot_string(edge.text)}{style}];")
    return "\n".join([*lines, "}"]) + "\n"


def _dot_string(text: str) -> str:
    escaped = text.replace("\\", "\\\\").replace('"', '\\"')
    lines = escaped.split("\n")
    return f'"{lines[0]}"' if len(lines) == 1 else '"' + "\\l".join(lines) + '\\l"'


def to_aldebaran(graph: SmallGraph) -> str:
    """Return the graph in the ``.aut`` format of CADP and mCRL2."""
    transitions = [(edge.source, edge.target, edge.text) for edge in graph.edges]
    initial = [k for k, vertex in enumerate(graph.vertices) if vertex.is_initial]
    return "".join(aldebaran_lines(len(graph.vertices), transitions, initial, len(transitions)))


def aldebaran_lines(
    states: int, transitions: Iterable[tuple[int, int, str]], initial: Sequence[int], transition_count: int
) -> Iterator[str]:
    """Stream the lines of an ``.aut`` file from (source, target, step) triples.

    The format allows one initial state. If there are several, a new root has an internal step ``i`` to each.
    """
    needs_root = len(initial) != 1
    start = states if needs_root else initial[0]
    extra = len(initial) if needs_root else 0
    yield f"des ({start}, {transition_count + extra}, {states + needs_root})\n"
    for target in initial if needs_root else ():
        yield f"({start}, i, {target})\n"
    for source, target, step in transitions:
        label = step.replace('"', "'").replace("\n", " ")
        yield f'({source}, "{label}", {target})\n'
