"""The layout of a graph in levels, after K. Sugiyama and others (1981).

Edges lead from level to level. Where one passes a level, it has a place there like a node, and so have its words. So
nothing hides anything else.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from conclave.reports.graphs.small_graph import SmallGraph

Place = tuple[float, float]


@dataclass(frozen=True)
class Route:
    """The line of a step: Bézier curves from ``points[0]`` on, two bends and an end each, and the tip of its arrow.

    words: the middle of the room for its words, if it has any.
    """

    points: tuple[Place, ...]
    tip: Place
    words: Place | None = None


@dataclass(frozen=True)
class Layout:
    """The middle of each node, and the way of each edge, in pixels from the left upper corner."""

    places: tuple[Place, ...]
    routes: tuple[Route, ...]
    width: float
    height: float


@dataclass(frozen=True)
class Sizes:
    """How much room a node takes, and the words beside each edge (0, 0 for none)."""

    node: Place
    words: Sequence[Place]


_SWEEPS = 16
_GAP = 14.0
_RISE = 16.0
"""Between two levels."""
_TIP = 6.0
"""The length of the tip of an arrow."""


@dataclass(eq=False)
class _Stop:
    """What has a place on a level: a node, or where an edge passes, perhaps with its words."""

    width: float
    height: float
    x: float = 0.0
    y: float = 0.0
    above: list[_Stop] = field(default_factory=list)
    below: list[_Stop] = field(default_factory=list)


def by_levels(graph: SmallGraph, sizes: Sizes) -> Layout:
    """The layout; see ``layout_of``."""
    if not graph.nodes:
        return Layout((), (), 0.0, 0.0)
    apart = 2 if any(width for width, _ in sizes.words) else 1
    ranks = [apart * rank for rank in _ranks(graph)]
    levels: list[list[_Stop]] = [[] for _ in range(max(ranks) + 1)]
    nodes = [_Stop(*sizes.node) for _ in graph.nodes]
    for node, rank in zip(nodes, ranks, strict=True):
        levels[rank].append(node)
    ways = []
    for edge, words in zip(graph.edges, sizes.words, strict=True):
        upper, lower = sorted((edge.source, edge.target), key=lambda k: ranks[k])
        passed = levels[ranks[upper] + 1 : ranks[lower]]
        ways.append(_way(nodes[upper], passed, nodes[lower], words))
    _settle(levels)
    width = max(one.x + one.width / 2 for level in levels for one in level)
    routes = [
        _loop(nodes[edge.source])
        if edge.source == edge.target
        else _route(way, ranks[edge.source] > ranks[edge.target])
        for edge, way in zip(graph.edges, ways, strict=True)
    ]
    height = levels[-1][0].y + sizes.node[1] / 2
    return Layout(tuple((node.x, node.y) for node in nodes), tuple(routes), width + _GAP, height)


def _ranks(graph: SmallGraph) -> list[int]:
    """For each node its level: below all that it is reached from, as far as steps do not go round."""
    import networkx  # here: it takes long to load, and Graphviz may do the work

    steps: networkx.DiGraph[int] = networkx.DiGraph()
    steps.add_nodes_from(range(len(graph.nodes)))
    steps.add_edges_from((edge.source, edge.target) for edge in graph.edges)
    whole, depths = networkx.condensation(steps), graph.depths
    order = [
        k
        for part in networkx.lexicographical_topological_sort(whole)
        for k in sorted(whole.nodes[part]["members"], key=lambda k: (depths[k], k))
    ]
    place = {k: at for at, k in enumerate(order)}
    above: list[list[int]] = [[] for _ in order]
    for edge in graph.edges:
        first, last = sorted((edge.source, edge.target), key=lambda k: place[k])
        if first != last:
            above[last].append(first)
    ranks = [0] * len(order)
    for k in order:
        ranks[k] = max((ranks[one] + 1 for one in above[k]), default=0)
    return ranks


def _way(upper: _Stop, passed: Sequence[list[_Stop]], lower: _Stop, words: Place) -> list[_Stop]:
    """The stops of an edge from its upper end to its lower one; the words are at the middle of those between."""
    way = [upper, *(_Stop(*(words if k == len(passed) // 2 else (0.0, 0.0))) for k in range(len(passed))), lower]
    for level, stop in zip(passed, way[1:-1], strict=True):
        level.append(stop)
    for one, other in pairwise(way):
        if one is not other:
            one.below.append(other)
            other.above.append(one)
    return way


def _settle(levels: list[list[_Stop]]) -> None:
    """Give every stop its place: near those above and below it, so that few lines cross."""
    for sweep in range(_SWEEPS):
        is_last = sweep >= _SWEEPS - 4
        for level in levels if sweep % 2 == 0 else reversed(levels):
            pulls = {}
            for one in level:
                near = [*one.above, *one.below] if is_last else one.above if sweep % 2 == 0 else one.below
                pulls[one] = sum(other.x for other in near) / len(near) if near else one.x
            if not is_last:
                level.sort(key=lambda one: pulls[one])
            _spread(level, [pulls[one] for one in level])
    left = min(one.x - one.width / 2 for level in levels for one in level)
    y = 0.0
    for level in levels:
        high = max(one.height for one in level)
        for one in level:
            one.x, one.y = one.x - left, y + high / 2
        y += high + _RISE


def _spread(level: list[_Stop], wanted: list[float]) -> None:
    """Put what stands on a level as near to where it is wanted as the order and the widths allow."""
    offsets = [0.0]
    for one, other in pairwise(level):
        offsets.append(offsets[-1] + (one.width + other.width) / 2 + _GAP)
    blocks: list[tuple[float, int]] = []  # sum and number of those that stand side by side
    for place, offset in zip(wanted, offsets, strict=True):
        total, count = place - offset, 1
        while blocks and blocks[-1][0] / blocks[-1][1] > total / count:
            more, others = blocks.pop()
            total, count = total + more, count + others
        blocks.append((total, count))
    starts = [total / count for total, count in blocks for _ in range(count)]
    for one, start, offset in zip(level, starts, offsets, strict=True):
        one.x = start + offset


def _route(way: list[_Stop], is_upwards: bool) -> Route:
    """The line of an edge: down on the left of its words. Edges that lead upwards keep to the right of the nodes."""
    shift = way[0].width / 4 if is_upwards else 0.0
    top, bottom = way[0], way[-1]
    words = next(((one.x + 3, one.y) for one in way[1:-1] if one.width), None)
    anchors = [(top.x + shift, top.y + top.height / 2)]
    for one in way[1:-1]:
        x = one.x - one.width / 2
        anchors += [(x, one.y - one.height / 2), (x, one.y + one.height / 2)]
    anchors.append((bottom.x + shift, bottom.y - bottom.height / 2))
    if is_upwards:
        anchors.reverse()
    tip = anchors[-1]
    anchors[-1] = (tip[0], tip[1] + (_TIP if is_upwards else -_TIP))
    points = anchors[:1]
    for (x1, y1), (x2, y2) in pairwise(anchors):
        middle = (y1 + y2) / 2
        points += [(x1, middle), (x2, middle), (x2, y2)]
    return Route(tuple(points), tip, words)


def _loop(node: _Stop) -> Route:
    """The line of a step that changes nothing: around the corner of its node. There is no room for its words."""
    right, top = node.x + node.width / 2, node.y - node.height / 2
    points = ((right - 8, top), (right - 6, top - 10), (right + 12, node.y - 4), (right + _TIP, node.y))
    return Route(points, (right, node.y))
