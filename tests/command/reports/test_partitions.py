"""Who is cut off from whom: in words, in the text of a run, and beside the lanes of its diagrams."""

from __future__ import annotations

from itertools import product

import pytest

from conclave import Election, check, fault
from conclave.command.reports.flow import PartitionSpan, partition_spans, wrap_partition_labels
from conclave.command.reports.live.session import ExplorerSession
from conclave.command.reports.sequence.svg import sequence_svg
from conclave.command.reports.sequence.text import diagram_text
from conclave.command.reports.text import trace_text
from conclave.semantics.traces.trace import Trace
from tests.command.reports.examples import Hasty, Served, random_run, run


def split() -> Trace:
    """A network in two parts, for two steps."""
    return run(Hasty(n=3, partitions=1), "ask(i=0)", "partition(apart=2)", "ask(i=1)", "heal()", "win(i=0)")


def test_span_covers_the_whole_partition() -> None:
    assert partition_spans(split()) == (PartitionSpan("0, 2 | 1", 2, 3),)
    assert partition_spans(run(Hasty(n=3), "ask(i=0)")) == ()
    assert partition_spans(run(Served(n=2, partitions=1), "partition", "heal")) == (PartitionSpan("0 | 1", 1, 1),)


@pytest.mark.parametrize(
    ("broken", "words"),
    [("01", "0→1"), ("01 10", "0–1"), ("02 20 12 21", "0, 1 | 2"), ("01 10 02 20 12 21", "0 | 1 | 2"),
     ("01 10 02", "0–1, 0→2"), ("20 21", "2→0, 2→1")],
)  # fmt: skip
def test_labels(broken: str, words: str) -> None:
    names = [f"link_fails(i={link[0]}, j={link[1]})" for link in broken.split()]
    assert partition_spans(run(Hasty(n=3, broken_links=6), *names))[-1].label == words


def test_partitions_in_the_step_list() -> None:
    told = trace_text(split())
    assert "2  fault: partition 0, 2 | 1\n3" in told
    assert "4  heal()\n       cut off: none\n" in told
    assert "broken" not in told


def test_beside_the_lanes() -> None:
    lines = diagram_text(split(), 90).splitlines()
    assert lines[0].endswith("node 2         cut off")
    assert [line.partition("╎")[2] for line in lines if "╎" in line] == [" 0, 2 | 1", "", ""]
    drawing = sequence_svg(split())
    assert drawing.count('class="cut"') == 1
    assert ">0, 2 | 1</text>" in drawing
    assert "cut off" not in sequence_svg(run(Hasty(n=3), "ask(i=0)"))


def test_links_that_never_work() -> None:
    trace = check(Hasty, n=3, links="any", properties="uniqueness").violated["uniqueness"].trace
    assert trace is not None
    (cut,) = partition_spans(trace)
    assert (cut.first, cut.last) == (0, len(trace))
    assert f"    cut off  {cut.label}\n" in trace_text(trace)


def test_no_line_is_wider_than_the_terminal() -> None:
    model = Hasty(n=4, partitions=2, broken_links=5)
    for seed, width in product(range(10), (70, 100)):
        trace = random_run(model, 15, seed)
        assert max(map(len, diagram_text(trace, width).splitlines())) <= width


def test_long_partitions_get_narrow_labels() -> None:
    pairs = "2–3, 2–4, 3–4, 5–6"
    for cut, most, lines in [
        (PartitionSpan(pairs, 0, 0), 1, [pairs]),
        (PartitionSpan(pairs, 0, 0), 2, ["2–3, 2–4,", "3–4, 5–6"]),
        (PartitionSpan(pairs, 0, 3), 1, ["2–3, 2–4,", "3–4, 5–6"]),
    ]:
        assert wrap_partition_labels((cut,), 24, most) == {cut: lines}


@pytest.mark.parametrize("n", [2, 3, 5, 6])
def test_every_view_names_the_sides_that_the_step_separates(n: int) -> None:
    model = Hasty(n=n, partitions=1)
    offered = {step["name"]: step["words"] for step in ExplorerSession(model).next({})["possible"]}
    for apart in range(1, 2 ** (n - 1), 3):
        name = f"partition(apart={apart})"
        trace = run(model, name, "ask(i=0)")
        near = [i for i in range(n) if trace.view(trace.states[1], "reaches", 0, i)]
        sides = [", ".join(str(i) for i in range(n) if (i in near) is is_near) for is_near in (True, False)]

        diagram = diagram_text(trace, 100)
        for view in (trace_text(trace), diagram, sequence_svg(trace), offered[name]):
            assert f"partition {' | '.join(sides)}" in view and "apart=" not in view
        assert not any(line.endswith(",") for line in diagram.splitlines())
        assert trace.names[0] == name


class Isolating(Election):
    @fault(apart=Election.Node)
    def partition(self, apart: int) -> None:
        self.break_link(0, apart)

    def is_leader(self, i: int) -> bool:
        return not self.reaches(0, i)


@pytest.mark.parametrize("node", [1, 2, 3])
def test_a_models_own_partition_keeps_its_argument(node: int) -> None:
    trace = run(Isolating(n=4, partitions=1), f"partition(apart={node})")
    assert f"partition(apart={node})" in trace_text(trace)


class Minority(Election):
    def is_leader(self, i: int) -> bool:
        return not self.reaches(4, i)


@pytest.mark.parametrize("apart", [1, 2, 9, 15])
def test_a_star_marks_each_node_that_leads_through_a_step_of_another(apart: int) -> None:
    trace = run(Minority(n=5, partitions=1), f"partition(apart={apart})")
    assert diagram_text(trace, 100).count("★") == apart.bit_count()
    assert sequence_svg(trace).count('class="star"') == 2 * apart.bit_count()  # the footer has the others
