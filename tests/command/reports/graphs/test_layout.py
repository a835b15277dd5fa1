"""Graphs in levels: nodes and words have their own room, and lines lead from one state to the other."""

from __future__ import annotations

from itertools import combinations

from hypothesis import given
from hypothesis import strategies as st

from conclave.command.reports.graphs.layout import BoxSizes, GraphLayout, layout_graph
from conclave.command.reports.graphs.small_graph import GraphEdge, GraphVertex, SmallGraph


def graph(count: int, pairs: list[tuple[int, int]]) -> SmallGraph:
    nodes = tuple(GraphVertex(str(k), "", "", is_initial=k == 0) for k in range(count))
    return SmallGraph("", nodes, tuple(GraphEdge(s, t, "step", "step", False) for s, t in pairs))


def boxes(layout: GraphLayout, sizes: BoxSizes) -> list[tuple[float, float, float, float]]:
    """Middle and size of all that has room of its own."""
    words = [
        (*one.label_center, *size)
        for one, size in zip(layout.routes, sizes.labels, strict=True)
        if one.label_center is not None
    ]
    return [*((x, y, *sizes.vertex) for x, y in layout.centers), *words]


EDGES = st.integers(1, 9).flatmap(
    lambda count: st.tuples(
        st.just(count), st.lists(st.tuples(st.integers(0, count - 1), st.integers(0, count - 1)), max_size=20)
    )
)


@given(EDGES, st.sampled_from([0.0, 30.0, 90.0]))
def test_nothing_overlaps_and_lines_end_at_their_nodes(drawn: tuple[int, list[tuple[int, int]]], wide: float) -> None:
    count, pairs = drawn
    sizes = BoxSizes((40.0, 24.0), [(wide, 13.0 if wide else 0.0)] * len(pairs))
    layout = layout_graph(graph(count, pairs), sizes)
    for (x, y, w, h), (x2, y2, w2, h2) in combinations(boxes(layout, sizes), 2):
        assert abs(x - x2) >= (w + w2) / 2 - 4 or abs(y - y2) >= (h + h2) / 2 - 0.01
    for (source, target), route in zip(pairs, layout.routes, strict=True):
        for (x, y), (to_x, to_y) in ((route.points[0], layout.centers[source]), (route.tip, layout.centers[target])):
            assert abs(x - to_x) <= 20.01 and abs(y - to_y) <= 12.01
        assert len(route.points) % 3 == 1


def test_edges_point_down_except_in_cycles() -> None:
    places = layout_graph(graph(4, [(0, 1), (0, 2), (2, 1), (1, 3)]), BoxSizes((40.0, 24.0), [(0.0, 0.0)] * 4)).centers
    heights = [y for _, y in places]
    assert heights[0] < heights[2] < heights[1] < heights[3]
