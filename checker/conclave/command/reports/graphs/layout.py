"""Lays out a state graph in layers (Sugiyama, Tagawa and Toda, 1981).

An edge gets a dummy vertex in each layer that it crosses, and one of these holds its label, so nothing overlaps.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise

import networkx

from conclave.command.reports.graphs.small_graph import SmallGraph

Point = tuple[float, float]


@dataclass(frozen=True)
class EdgeRoute:
    """The path of an edge.

    points: the start, then two control points and an end point for each cubic Bézier segment.
    tip: the tip of the arrowhead.
    label_center: the center of the label, if there is one.
    """

    points: tuple[Point, ...]
    tip: Point
    label_center: Point | None = None


@dataclass(frozen=True)
class GraphLayout:
    """Vertex centers and edge routes, in pixels from the top left corner."""

    centers: tuple[Point, ...]
    routes: tuple[EdgeRoute, ...]
    width: float
    height: float


@dataclass(frozen=True)
class BoxSizes:
    """The width and height of a vertex and of each edge label; (0, 0) means no label."""

    vertex: Point
    labels: Sequence[Point]


_SWEEPS = 16
_FIXED_ORDER_SWEEPS = 4
"""The last sweeps only move the boxes, and keep their order."""
_GAP = 14.0
_LAYER_GAP = 16.0
_ARROWHEAD_LENGTH = 6.0


@dataclass(eq=False)
class _Box:
    """An element of a layer: a vertex, or a dummy vertex of an edge, which may hold the label."""

    width: float
    height: float
    x: float = 0.0
    y: float = 0.0
    above: list[_Box] = field(default_factory=list)
    below: list[_Box] = field(default_factory=list)


def layout_graph(graph: SmallGraph, sizes: BoxSizes) -> GraphLayout:
    """Return a top-to-bottom layout in which no vertices or labels overlap."""
    if not graph.vertices:
        return GraphLayout((), (), 0.0, 0.0)

    # Labels need a layer of their own between those of the vertices.
    rank_spacing = 2 if any(width for width, _ in sizes.labels) else 1
    ranks = [rank_spacing * rank for rank in _assign_layers(graph)]
    layers: list[list[_Box]] = [[] for _ in range(max(ranks) + 1)]
    vertices = [_Box(*sizes.vertex) for _ in graph.vertices]
    for vertex, rank in zip(vertices, ranks, strict=True):
        layers[rank].append(vertex)

    chains = []
    for edge, label_size in zip(graph.edges, sizes.labels, strict=True):
        upper, lower = sorted((edge.source, edge.target), key=lambda k: ranks[k])
        crossed = layers[ranks[upper] + 1 : ranks[lower]]
        chains.append(_insert_dummies(vertices[upper], crossed, vertices[lower], label_size))

    _assign_coordinates(layers)

    routes = []
    for edge, chain in zip(graph.edges, chains, strict=True):
        if edge.source == edge.target:
            routes.append(_self_loop(vertices[edge.source]))
        else:
            routes.append(_route(chain, is_upwards=ranks[edge.source] > ranks[edge.target]))

    width = max(box.x + box.width / 2 for layer in layers for box in layer)
    height = layers[-1][0].y + sizes.vertex[1] / 2
    return GraphLayout(tuple((vertex.x, vertex.y) for vertex in vertices), tuple(routes), width + _GAP, height)


def _assign_layers(graph: SmallGraph) -> list[int]:
    """Return the layer of each vertex: below all its predecessors, except along cycles."""
    digraph: networkx.DiGraph[int] = networkx.DiGraph()
    digraph.add_nodes_from(range(len(graph.vertices)))
    digraph.add_edges_from((edge.source, edge.target) for edge in graph.edges)

    condensation = networkx.condensation(digraph)
    layers = networkx.bfs_layers(digraph, [k for k, vertex in enumerate(graph.vertices) if vertex.is_initial])
    depths = {k: depth for depth, layer in enumerate(layers) for k in layer}

    # A cycle has no topological order, so the distance from the initial states orders its vertices.
    order: list[int] = []
    for scc in networkx.lexicographical_topological_sort(condensation):
        order += sorted(condensation.nodes[scc]["members"], key=lambda k: (depths.get(k, -1), k))

    ranks: dict[int, int] = {}
    for k in order:
        ranks[k] = max((ranks[other] + 1 for other in networkx.all_neighbors(digraph, k) if other in ranks), default=0)
    return [ranks[k] for k in digraph]


def _insert_dummies(upper: _Box, crossed: Sequence[list[_Box]], lower: _Box, label_size: Point) -> list[_Box]:
    """Add an edge's dummy vertices to the ``crossed`` layers and return its chain. The middle dummy holds the label."""
    dummies = [_Box(*(label_size if k == len(crossed) // 2 else (0.0, 0.0))) for k in range(len(crossed))]
    chain = [upper, *dummies, lower]
    for layer, dummy in zip(crossed, dummies, strict=True):
        layer.append(dummy)
    for parent, child in pairwise(chain):
        if parent is not child:
            parent.below.append(child)
            child.above.append(parent)
    return chain


def _assign_coordinates(layers: list[list[_Box]]) -> None:
    """Order and position the boxes with the barycenter heuristic, which reduces edge crossings."""
    for sweep in range(_SWEEPS):
        is_order_fixed = sweep >= _SWEEPS - _FIXED_ORDER_SWEEPS
        is_downward = sweep % 2 == 0
        sweep_order = layers if is_downward else reversed(layers)
        for layer in sweep_order:
            barycenters = {}
            for box in layer:
                if is_order_fixed:
                    neighbors = [*box.above, *box.below]
                elif is_downward:
                    neighbors = box.above
                else:
                    neighbors = box.below
                barycenters[box] = sum(neighbor.x for neighbor in neighbors) / len(neighbors) if neighbors else box.x

            if not is_order_fixed:
                layer.sort(key=lambda box: barycenters[box])
            _separate(layer, [barycenters[box] for box in layer])

    _stack_layers(layers)


def _stack_layers(layers: list[list[_Box]]) -> None:
    """Put each layer below the previous one, and shift the drawing to the left edge."""
    left = min(box.x - box.width / 2 for layer in layers for box in layer)
    y = 0.0
    for layer in layers:
        height = max(box.height for box in layer)
        for box in layer:
            box.x = box.x - left
            box.y = y + height / 2
        y += height + _LAYER_GAP


def _separate(layer: list[_Box], targets: list[float]) -> None:
    """Move the boxes as close to their targets as order and widths allow, by pooling adjacent violators."""
    offsets = [0.0]
    for box, next_box in pairwise(layer):
        offsets.append(offsets[-1] + (box.width + next_box.width) / 2 + _GAP)

    blocks: list[tuple[float, int]] = []  # Sum of targets and size of each block of touching boxes.
    for target, offset in zip(targets, offsets, strict=True):
        total = target - offset
        count = 1
        while blocks and blocks[-1][0] / blocks[-1][1] > total / count:
            block_total, block_count = blocks.pop()
            total += block_total
            count += block_count
        blocks.append((total, count))

    starts = [total / count for total, count in blocks for _ in range(count)]
    for box, start, offset in zip(layer, starts, offsets, strict=True):
        box.x = start + offset


def _route(chain: list[_Box], is_upwards: bool) -> EdgeRoute:
    """Route an edge along the left of its label. Upward edges attach to the right of the vertices' centers."""
    shift = chain[0].width / 4 if is_upwards else 0.0
    top = chain[0]
    bottom = chain[-1]
    label_center = next(((box.x + 3, box.y) for box in chain[1:-1] if box.width), None)

    anchors = [(top.x + shift, top.y + top.height / 2)]
    for box in chain[1:-1]:
        x = box.x - box.width / 2
        anchors += [(x, box.y - box.height / 2), (x, box.y + box.height / 2)]
    anchors.append((bottom.x + shift, bottom.y - bottom.height / 2))
    if is_upwards:
        anchors.reverse()

    # The curve stops short of the tip, to leave room for the arrowhead.
    tip = anchors[-1]
    anchors[-1] = (tip[0], tip[1] + (_ARROWHEAD_LENGTH if is_upwards else -_ARROWHEAD_LENGTH))

    points = anchors[:1]
    for (x1, y1), (x2, y2) in pairwise(anchors):
        middle = (y1 + y2) / 2
        points += [(x1, middle), (x2, middle), (x2, y2)]
    return EdgeRoute(tuple(points), tip, label_center)


def _self_loop(box: _Box) -> EdgeRoute:
    """Route a self-loop around a corner of its vertex, without a label."""
    right = box.x + box.width / 2
    top = box.y - box.height / 2
    points = ((right - 8, top), (right - 6, top - 10), (right + 12, box.y - 4), (right + _ARROWHEAD_LENGTH, box.y))
    return EdgeRoute(points, (right, box.y))
