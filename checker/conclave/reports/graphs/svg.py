"""Draws a small state graph as SVG, from top to bottom."""

from __future__ import annotations

from conclave.reports.graphs.layout import layout_of
from conclave.reports.graphs.levels import Route, Sizes
from conclave.reports.graphs.small_graph import MOST_DRAWN, GraphEdge, GraphNode, SmallGraph, fold
from conclave.reports.markup import Markup, element, join
from conclave.reports.resources import resource
from conclave.reports.sequence.labels import cut

_MARGIN = 28.0
_COLORS = 8
_LETTER = 6.1
_MOST_WORDS = 30
_MOST_LABELLED = 40
_MOST_FOLDED = 16
"""A folded graph with more vertices is too tangled to read."""
_MOST_LETTERS = 32
_STYLES = ("colors.css", "dark.css", "graphs/small_graph.css")


def small_graph_svg(graph: SmallGraph) -> str:
    """Return a standalone SVG image of the graph.

    A large graph is folded by leader and number of messages in transit, or by leader alone if it is still too large.
    """
    shown = graph if len(graph.nodes) <= MOST_DRAWN else fold(graph, lambda _, vertex: _summary(vertex))
    if shown is not graph and len(shown.nodes) > _MOST_FOLDED:
        shown = fold(graph)
    names = list(dict.fromkeys(vertex.group for vertex in shown.nodes))
    colors = {name: f"g{k % _COLORS}" for k, name in enumerate(sorted(names, key=_nobody_first))}
    size, labels = _node_size(shown), [_words(edge) if _is_labelled(shown) else "" for edge in shown.edges]
    layout = layout_of(shown, Sizes(size, [(len(text) * _LETTER + 6, 13.0) if text else (0.0, 0.0) for text in labels]))
    width = max(layout.width + 2 * _MARGIN, 300.0)
    bottom = layout.height + 2 * _MARGIN
    height = bottom + 22 * len(colors) + 10
    drawing = element(
        "g",
        join(_edge(edge, route) for edge, route in zip(shown.edges, layout.routes, strict=True)),
        join(
            _node(vertex, center, size, colors[vertex.group])
            for vertex, center in zip(shown.nodes, layout.places, strict=True)
        ),
        join(
            element("text", text, class_="edge-words", x=route.words[0], y=route.words[1] + 3)
            for text, route in zip(labels, layout.routes, strict=True)
            if text and route.words is not None
        ),
        transform=f"translate({_MARGIN:g} {_MARGIN:g})",
    )
    return element(
        "svg",
        element("style", Markup("".join(resource(name) for name in _STYLES))),
        element("rect", class_="paper", width=width, height=height),
        drawing,
        _legend(shown, colors, bottom),
        xmlns="http://www.w3.org/2000/svg",
        class_="state-graph",
        width=width,
        height=height,
        viewBox=f"0 0 {width:g} {height:g}",
    )


def _summary(vertex: GraphNode) -> str:
    in_transit = f"{vertex.under_way} on the way" if vertex.under_way else ""
    return ", ".join(filter(None, [vertex.group, in_transit]))


def _nobody_first(name: str) -> tuple[bool, int, str]:
    return (name != "nobody leads", len(name), name)


def _node_size(graph: SmallGraph) -> tuple[float, float]:
    chars = max((len(_mark(vertex)) for vertex in graph.nodes), default=1)
    if len(graph.nodes) > 120:
        return max(16.0, min(chars, 4) * 6.0 + 6), 16.0
    return max(24.0, min(chars, _MOST_LETTERS) * 7.0 + 12), 24.0


def _mark(vertex: GraphNode) -> str:
    return f"{vertex.mark} ({vertex.count})" if vertex.count > 1 else vertex.mark


def _edge(edge: GraphEdge, route: Route) -> Markup:
    start, *rest = (f"{x:g},{y:g}" for x, y in route.points)
    (x1, y1), (x2, y2) = route.points[-1], route.tip
    across, along = (y2 - y1) / 2, (x2 - x1) / 2
    parts = [
        element("title", f"{edge.words}\n{edge.count} steps" if edge.count > 1 else edge.words),
        element("path", class_="shaft", d=f"M{start} C{' '.join(rest)}"),
        element(
            "path", class_="tip", d=f"M{x2:g},{y2:g} L{x1 + across:g},{y1 - along:g} {x1 - across:g},{y1 + along:g} Z"
        ),
    ]
    return element("g", *parts, class_="edge fault" if edge.is_fault else "edge")


def _words(edge: GraphEdge) -> str:
    return cut(edge.label, _MOST_WORDS)


def _is_labelled(graph: SmallGraph) -> bool:
    return len(graph.nodes) <= _MOST_LABELLED


def _node(vertex: GraphNode, center: tuple[float, float], size: tuple[float, float], color: str) -> Markup:
    x, y = center
    width, height = size
    label = _mark(vertex)
    shown = cut(label, 4 if height < 20 else _MOST_LETTERS)
    parts = [
        element("title", vertex.words),
        element("rect", x=x - width / 2, y=y - height / 2, width=width, height=height, rx=height / 2),
        element("text", shown, x=x, y=y + (3 if height < 20 else 4)),
    ]
    if vertex.is_terminal:
        ring = element("rect", class_="ring", x=x - width / 2 - 3, y=y - height / 2 - 3, width=width + 6,
                       height=height + 6, rx=height / 2 + 3)  # fmt: skip
        parts.append(ring)
    if vertex.is_initial:
        parts.append(element("path", class_="start", d=f"M{x:g},{y - height / 2 - 16:g} v10 l-3,0 3,5 3,-5 h-3"))
    small = " small" if height < 20 else ""
    return element("g", *parts, class_=f"node {color}{small}")


def _legend(graph: SmallGraph, colors: dict[str, str], top: float) -> Markup:
    lines = []
    for k, (name, color) in enumerate(colors.items()):
        y = top + 22 * k
        count = sum(vertex.count for vertex in graph.nodes if vertex.group == name)
        swatch = element("g", element("rect", x=_MARGIN, y=y, width=22, height=14, rx=7), class_=f"node {color}")
        label = element("text", f"{name or 'states'}: {count}", class_="legend", x=_MARGIN + 30, y=y + 11)
        lines.append(join([swatch, label]))
    return join(lines)
