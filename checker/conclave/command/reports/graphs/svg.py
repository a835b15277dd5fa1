"""Draws a small state graph as SVG, from top to bottom."""

from collections.abc import Iterator

from conclave.base.numerals import plural
from conclave.command.reports.graphs.layout import BoxSizes, EdgeRoute, layout_graph
from conclave.command.reports.graphs.small_graph import MAX_DRAWN_STATES, GraphEdge, GraphVertex, SmallGraph, fold_graph
from conclave.command.reports.markup import Markup, element, svg_image
from conclave.semantics.traces.trace_text import truncate

_MARGIN = 28.0
_COLORS = 8
_LABEL_CHAR_WIDTH = 6.1
_MAX_EDGE_CHARS = 30
_MAX_LABELED_VERTICES = 40
_MAX_GROUPS = 16
"""A folded graph with more vertices is too tangled to read."""
_MAX_VERTEX_CHARS = 32
_LEGEND_ROW_HEIGHT = 22
_STYLES = ("colors.css", "dark.css", "graphs/small_graph.css")


def _folded_to_fit(graph: SmallGraph) -> SmallGraph:
    """Fold a large graph by leader and number of messages in transit, or by leader alone if it is still too large."""
    if len(graph.vertices) <= MAX_DRAWN_STATES:
        return graph
    folded = fold_graph(graph, _fold_key)
    if len(folded.vertices) > _MAX_GROUPS:
        return fold_graph(graph)
    return folded


def small_graph_svg(graph: SmallGraph) -> str:
    """Return a standalone SVG image of the graph, which is folded if it is large."""
    shown = _folded_to_fit(graph)
    groups = {vertex.group for vertex in shown.vertices}
    # Shorter names first, so that node 2 precedes node 10.
    names = sorted(groups, key=lambda name: (name != "nobody leads", len(name), name))
    colors = {name: f"g{k % _COLORS}" for k, name in enumerate(names)}

    size = _vertex_size(shown)
    has_labels = len(shown.vertices) <= _MAX_LABELED_VERTICES
    labels = [truncate(edge.label, _MAX_EDGE_CHARS) if has_labels else "" for edge in shown.edges]
    label_sizes = [(len(text) * _LABEL_CHAR_WIDTH + 6, 13.0) if text else (0.0, 0.0) for text in labels]

    layout = layout_graph(shown, BoxSizes(size, label_sizes))
    width = max(layout.width + 2 * _MARGIN, 300.0)
    bottom = layout.height + 2 * _MARGIN
    height = bottom + _LEGEND_ROW_HEIGHT * len(colors) + 10

    shapes = list(map(_draw_edge, shown.edges, layout.routes))
    for vertex, center in zip(shown.vertices, layout.centers, strict=True):
        shapes.append(_draw_vertex(vertex, center, size, colors[vertex.group]))
    for text, route in zip(labels, layout.routes, strict=True):
        if text and route.label_center:
            x, y = route.label_center
            shapes.append(element("text", text, class_="edge-words", x=x, y=y + 3))

    drawing = element("g", *shapes, transform=f"translate({_MARGIN:g} {_MARGIN:g})")
    title = (graph.title, "The state graph")
    return svg_image(width, height, "state-graph", _STYLES, drawing, *_legend(shown, colors, bottom), title=title)


def _fold_key(vertex: GraphVertex) -> str:
    in_transit = f"{vertex.in_transit} on the way" if vertex.in_transit else ""
    return ", ".join(filter(None, [vertex.group, in_transit]))


def _vertex_size(graph: SmallGraph) -> tuple[float, float]:
    chars = max((len(_vertex_label(vertex)) for vertex in graph.vertices), default=1)
    return max(24.0, min(chars, _MAX_VERTEX_CHARS) * 7.0 + 12), 24.0


def _vertex_label(vertex: GraphVertex) -> str:
    return f"{vertex.label} ({vertex.count})" if vertex.count > 1 else vertex.label


def _draw_edge(edge: GraphEdge, route: EdgeRoute) -> Markup:
    start, *rest = (f"{x:g},{y:g}" for x, y in route.points)

    # The arrowhead is a triangle whose base is as long as its height.
    x1, y1 = route.points[-1]
    x2, y2 = route.tip
    across = (y2 - y1) / 2
    along = (x2 - x1) / 2
    title = element("title", f"{edge.text}\n{plural(edge.count, 'step')}" if edge.count > 1 else edge.text)
    shaft = element("path", class_="shaft", d=f"M{start} C{' '.join(rest)}")
    tip = f"M{x2:g},{y2:g} L{x1 + across:g},{y1 - along:g} {x1 - across:g},{y1 + along:g} Z"
    style = "edge fault" if edge.is_fault else "edge"
    return element("g", title, shaft, element("path", class_="tip", d=tip), class_=style)


def _draw_vertex(vertex: GraphVertex, center: tuple[float, float], size: tuple[float, float], color: str) -> Markup:
    x, y = center
    width, height = size

    shown = truncate(_vertex_label(vertex), _MAX_VERTEX_CHARS)
    parts = [
        element("title", vertex.tooltip),
        element("rect", x=x - width / 2, y=y - height / 2, width=width, height=height, rx=height / 2),
        element("text", shown, x=x, y=y + 4),
    ]
    if vertex.is_terminal:
        left = x - width / 2 - 3
        top = y - height / 2 - 3
        ring = element("rect", class_="ring", x=left, y=top, width=width + 6, height=height + 6, rx=height / 2 + 3)
        parts.append(ring)
    if vertex.is_initial:
        parts.append(element("path", class_="start", d=f"M{x:g},{y - height / 2 - 16:g} v10 l-3,0 3,5 3,-5 h-3"))

    return element("g", *parts, class_=f"node {color}")


def _legend(graph: SmallGraph, colors: dict[str, str], top: float) -> Iterator[Markup]:
    for k, (name, color) in enumerate(colors.items()):
        y = top + _LEGEND_ROW_HEIGHT * k
        count = sum(vertex.count for vertex in graph.vertices if vertex.group == name)
        yield element("g", element("rect", x=_MARGIN, y=y, width=22, height=14, rx=7), class_=f"node {color}")
        yield element("text", f"{name or 'states'}: {count}", class_="legend", x=_MARGIN + 30, y=y + 11)
