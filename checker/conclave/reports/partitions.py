"""Finds the intervals of a trace in which nodes cannot reach each other: partitions and failed links."""

from __future__ import annotations

import textwrap
from dataclasses import dataclass
from itertools import combinations, permutations

from conclave.language.model import Model, State
from conclave.language.partitions import Partitions
from conclave.language.types import Plain
from conclave.reports.flow import query_view
from conclave.runs.trace import Trace
from conclave.runs.trace_text import short_node_name

_MIN_LINE_WIDTH = 12


@dataclass(frozen=True)
class PartitionSpan:
    """A loss of connectivity that is constant from state ``first`` to state ``last``, inclusive.

    label: ``0 | 1, 2`` for a partition, ``0–2`` for a link that is down in both directions, ``0→2`` for one direction.
    """

    label: str
    first: int
    last: int


def partition_spans(trace: Trace) -> tuple[PartitionSpan, ...]:
    """Return the spans in order, or none if the model does not define ``reaches``."""
    if not hasattr(type(trace.model), "reaches"):
        return ()
    spans: list[PartitionSpan] = []
    for number, state in enumerate(trace.states):
        label = _connectivity_label(trace, state)
        if spans and spans[-1].last == number - 1 and spans[-1].label == label:
            spans[-1] = PartitionSpan(label, spans[-1].first, number)
        elif label:
            spans.append(PartitionSpan(label, number, number))
    return tuple(spans)


def wrap_partition_labels(
    spans: tuple[PartitionSpan, ...], max_width: int, lines_per_state: int = 1
) -> dict[PartitionSpan, list[str]]:
    """Wrap the labels as narrowly as possible, using at most ``lines_per_state`` lines for each state of a span."""
    narrowest: dict[PartitionSpan, list[str]] = {}
    for width in range(max_width, _MIN_LINE_WIDTH - 1, -1):
        wrapped = {span: textwrap.wrap(span.label, width, break_long_words=False) for span in spans}
        overflows = any(len(lines) > lines_per_state * (span.last - span.first + 1) for span, lines in wrapped.items())
        if narrowest and overflows:
            break
        narrowest = wrapped
    return narrowest


def partition_variables(model: Model) -> frozenset[str]:
    """Return the variables whose information the partition labels already show."""
    return frozenset(("broken", "broken_for_good", "cut_for_good")) if isinstance(model, Partitions) else frozenset()


def _connectivity_label(trace: Trace, state: State) -> str:
    nodes = trace.nodes
    unreachable = {(i, j) for i, j in permutations(nodes, 2) if query_view(trace, state, "reaches", i, j) is False}
    if not unreachable:
        return ""
    names = {node: short_node_name(trace.model, node) for node in nodes}
    groups = _connected_groups(nodes, unreachable)
    if len(unreachable) == sum(len(group) * (len(nodes) - len(group)) for group in groups):
        return " | ".join(", ".join(names[node] for node in group) for group in groups)
    links = []
    for i, j in combinations(nodes, 2):
        if (i, j) in unreachable and (j, i) in unreachable:
            links.append(f"{names[i]}–{names[j]}")
        elif (i, j) in unreachable:
            links.append(f"{names[i]}→{names[j]}")
        elif (j, i) in unreachable:
            links.append(f"{names[j]}→{names[i]}")
    return ", ".join(links)


def _connected_groups(nodes: tuple[Plain, ...], cut: set[tuple[Plain, Plain]]) -> list[list[Plain]]:
    """Return the weakly connected components of the network."""
    groups: list[list[Plain]] = []
    for node in nodes:
        linked = [group for group in groups if not all({(node, peer), (peer, node)} <= cut for peer in group)]
        joined = sorted([node, *(peer for group in linked for peer in group)], key=nodes.index)
        groups = [group for group in groups if group not in linked] + [joined]
    return sorted(groups, key=lambda group: nodes.index(group[0]))
