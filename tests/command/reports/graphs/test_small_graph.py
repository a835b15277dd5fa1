"""Small state graphs: what they hold, how they fold, what pictures and files of them say."""

from __future__ import annotations

import io
import re
from collections.abc import Callable
from functools import cache
from pathlib import Path
from xml.etree import ElementTree

import networkx
import pytest

from conclave.base.errors import UsageError
from conclave.command.reports.graphs.small_graph import (
    GraphEdge,
    GraphVertex,
    SmallGraph,
    fold_graph,
    reachable_graph,
    to_aldebaran,
    to_dot,
    to_graphml,
)
from conclave.command.reports.graphs.svg import small_graph_svg
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.command.reports.browser import Browser
from tests.command.reports.examples import Hasty, Hostile, depths
from tests.random_cases import some


@cache
def hasty() -> SmallGraph:
    return reachable_graph(Hasty(n=2, crashes=1), "hasty n=2 crashes=1")


def test_graph_matches_the_model() -> None:
    interpreter = Interpreter(Hasty(n=2, crashes=1))
    numbers = {state: k for k, state in enumerate(hasty().states)}
    assert len(numbers) == len(hasty().vertices)
    for state, k in numbers.items():
        found = sorted((e.text, e.target) for e in hasty().edges if e.source == k)
        assert found == sorted((str(o.step), numbers[o.state]) for o in interpreter.outcomes(state))
    assert {e.rule for e in hasty().edges if e.is_fault} == {"crash"}


def test_sizes_match_independent_counts() -> None:
    """Chang and Roberts, three nodes, every order of identities, counted by SPIN, TLC and Rumur."""
    graph = reachable_graph(ChangRoberts(n=3))
    terminal = sum(node.is_terminal for node in graph.vertices)
    assert (len(graph.vertices), len(graph.edges), max(depths(graph)), terminal) == (150, 300, 6, 6)


def test_a_graph_that_is_too_large_is_refused() -> None:
    with pytest.raises(UsageError, match="more than 20 states"):
        reachable_graph(Hasty(n=2), max_states=20)


def test_folding_by_leader() -> None:
    folded = fold_graph(hasty())
    assert sum(node.count for node in folded.vertices) == len(hasty().vertices)
    assert {node.group for node in folded.vertices} == {"nobody leads", "0 leads", "1 leads", "0 and 1 lead"}
    keys = [node.group for node in hasty().vertices]
    for edge in folded.edges:
        ends = folded.vertices[edge.source].group, folded.vertices[edge.target].group
        assert edge.count == sum((keys[e.source], keys[e.target]) == ends for e in hasty().edges)
    assert not any(edge.source == edge.target for edge in folded.edges)


def test_folding_by_a_custom_key() -> None:
    folded = fold_graph(hasty(), lambda node: "first" if node.is_initial else "rest")
    assert [node.count for node in folded.vertices] == [1, len(hasty().vertices) - 1]


@pytest.mark.parametrize(
    "make", [hasty, lambda: fold_graph(hasty()), lambda: reachable_graph(Hostile(), max_states=4000)]
)
def test_files_of_other_tools(make: Callable[[], SmallGraph]) -> None:
    graph = make()
    read = networkx.read_graphml(io.BytesIO(to_graphml(graph).encode()), node_type=int, force_multigraph=True)
    assert (len(read), read.number_of_edges()) == (len(graph.vertices), len(graph.edges))
    assert read.nodes[0]["initial"] is True
    lines = to_dot(graph).splitlines()
    assert sum(" -> " in line and line.endswith("];") for line in lines) == len(graph.edges)
    for line in lines[2:-1]:
        assert len(re.findall(r'(?<!\\)(?:\\\\)*"', line)) == 4 or " -> " in line, "quotes in names are escaped"
    head, *rest = to_aldebaran(graph).splitlines()
    assert head == f"des (0, {len(graph.edges)}, {len(graph.vertices)})"
    assert all(re.fullmatch(r'\(\d+, "[^"]+", \d+\)', line) for line in rest)


def test_several_initial_states_in_aldebaran() -> None:
    vertices = tuple(GraphVertex("", "", "", is_initial=k < 2) for k in range(3))
    lines = to_aldebaran(SmallGraph("", vertices, (GraphEdge(0, 2, 'a"b', "", False),))).splitlines(keepends=True)
    assert lines == ["des (3, 3, 4)\n", "(3, i, 0)\n", "(3, i, 1)\n", '(0, "a\'b", 2)\n']


def test_the_picture_shows_every_state_and_step() -> None:
    graph = reachable_graph(ChangRoberts(n=2))
    top = ElementTree.fromstring(small_graph_svg(graph))
    groups = [g.get("class", "") for g in top.iter("{http://www.w3.org/2000/svg}g")]
    assert sum(name.startswith("edge") for name in groups) == len(graph.edges)
    swatches = 3
    assert sum(name.startswith("node") for name in groups) == len(graph.vertices) + swatches


def test_larger_graph_is_folded_by_messages_in_transit() -> None:
    picture = small_graph_svg(reachable_graph(ChangRoberts(n=3)))
    shown = re.findall(r"<text[^>]*>([^<]*\(\d+\))</text>", picture)
    assert sorted(shown) == [
        "0 leads (2)",
        "1 leads (2)",
        "2 leads (2)",
        "nobody leads (6)",
        "nobody leads, 1 on the way (54)",
        "nobody leads, 2 on the way (63)",
        "nobody leads, 3 on the way (21)",
    ]


def test_a_large_graph_is_drawn_folded() -> None:
    graph = reachable_graph(Hasty(n=2, crashes=1, restarts=1))
    assert len(graph.vertices) > 300
    assert small_graph_svg(graph) == small_graph_svg(fold_graph(graph))


_HIDDEN = """
const all = [...document.querySelectorAll("text, .node > rect:first-of-type")].map(e => [e, e.getBoundingClientRect()]);
const hit = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1;
return all.flatMap(([e, a], k) => all.slice(k + 1)
  .filter(([f, b]) => e.parentNode !== f.parentNode || !e.closest(".node")).filter(([f, b]) => hit(a, b))
  .map(([f, b]) => `${e.textContent} | ${f.textContent}`));
"""
"""What texts and states lie on each other, other than a state's own."""


@pytest.mark.parametrize(
    "make",
    some(
        [
            hasty,
            lambda: fold_graph(hasty()),
            lambda: reachable_graph(ChangRoberts(n=2)),
            lambda: reachable_graph(ChangRoberts(n=3)),
            lambda: reachable_graph(Bully(n=2, crashes=1, restarts=1)),
            lambda: reachable_graph(Bully(n=3)),
        ],
        3,
    ),
)
def test_nothing_overlaps(make: Callable[[], SmallGraph], chromium: Browser, tmp_path: Path) -> None:
    file = tmp_path / "graph.html"
    file.write_text(f"<!DOCTYPE html><html data-ready=yes><body>{small_graph_svg(make())}</body></html>")
    chromium.open(file.as_uri())
    assert chromium.js(_HIDDEN) == []
