"""Explicit state graphs that are small enough to draw, their quotients, and their export to other tools.

``reachable_graph`` explores a model breadth first with the interpreter, and puts each state and step into words. The
resulting ``SmallGraph`` can be drawn or exported without the model. ``fold_graph`` merges the vertices with the same
key, by default those with the same leaders. Such a quotient is an overview: it may have paths that no run takes. The
functions at the end write GraphML, DOT and Aldebaran.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import islice

import networkx

from conclave.base.deadline import check_deadlines
from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.command.reports.flow import live_leaders
from conclave.language.model import Model, Rule, State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.semantics.compiler.size_limits import too_many_initial
from conclave.semantics.interpreter.interpreter import Interpreter, Message
from conclave.semantics.interpreter.parties import node_type
from conclave.semantics.traces.shown_variables import shown_content_type, shown_variables
from conclave.semantics.traces.trace_text import (
    format_content,
    format_value,
    format_variable,
    partition_sides,
    printable,
    short_node_name,
    step_name,
)

MAX_DRAWN_STATES = 60
"""Larger graphs are folded before drawing."""
_MAX_RULES_IN_LABEL = 4


@dataclass(frozen=True)
class GraphVertex:
    """One state, or ``count`` states folded together.

    tooltip: the full description.
    group: the class that determines the color, such as the current leader.
    label: an abbreviation of ``group``.
    in_transit: the number of messages in transit.
    """

    tooltip: str
    group: str
    label: str
    count: int = 1
    is_initial: bool = False
    is_terminal: bool = False
    in_transit: int = 0


@dataclass(frozen=True)
class GraphEdge:
    """A transition, or ``count`` transitions between folded states, whose ``text`` then lists the rules."""

    source: int
    target: int
    text: str
    rule: str
    is_fault: bool
    count: int = 1
    label: str = ""
    """An abbreviation of ``text`` for drawing."""


@dataclass(frozen=True)
class SmallGraph:
    """A state graph ready for drawing or export. Edges refer to vertices by index."""

    title: str
    vertices: tuple[GraphVertex, ...]
    edges: tuple[GraphEdge, ...]
    states: tuple[State, ...] = ()
    """The state of each vertex; empty if the graph is folded."""


def describe_leaders(model: Model, state: State) -> tuple[str, str]:
    """Return a long and a short description of the live leaders in a state."""
    if node_type(model) is None or not hasattr(type(model), "is_leader"):
        return "", ""
    names = [short_node_name(model, node) for node in live_leaders(model, state)]
    if not names:
        return "nobody leads", "–"
    return f"{' and '.join(names)} {'leads' if len(names) == 1 else 'lead'}", ",".join(names)


def reachable_graph(
    model: Model, title: str = "", max_states: int = 2000, numbers: dict[State, int] | None = None
) -> SmallGraph:
    """Explore a small model with the reference interpreter, omitting steps that end in a model error.

    The title gets a remark if there are such steps, or steps that a bound cuts off.
    Raises ``UsageError`` if there are more than ``max_states`` states.
    ``numbers`` gets the number of each state as soon as that is found.
    """
    interpreter = Interpreter(model)
    too_many = UsageError(f"there are more than {plural(max_states, 'state')}; choose smaller parameters")
    if too_many_initial(model):
        raise too_many
    states = list(dict.fromkeys(islice(model.initial_states(), max(0, max_states) + 1)))
    if len(states) > max_states:
        raise too_many
    numbers = {} if numbers is None else numbers
    numbers.update((state, k) for k, state in enumerate(states))
    initial = len(states)
    rules = {rule.name: rule for rule in model.rules}

    edges = []
    has_errors = False
    for source, state in enumerate(states):  # the list grows
        for outcome in interpreter.outcomes(state):
            check_deadlines()
            if outcome.state is None:
                has_errors = True
                continue
            if outcome.state not in numbers:
                if len(numbers) >= max_states:
                    raise too_many
                numbers[outcome.state] = len(numbers)
                states.append(outcome.state)
            edges.append(_edge(model, rules[outcome.step.rule], outcome.step, source, numbers[outcome.state]))

    title = title or type(model).__name__
    if any(map(interpreter.is_at_horizon, states)):
        title += ", up to the horizon"
    if has_errors:
        title += ", without the steps that end in a model error"

    non_terminal = {edge.source for edge in edges}
    vertices = []
    for k, state in enumerate(states):
        group, label = map(printable, describe_leaders(model, state))
        text = f"state {k}\n{_describe_state(model, state)}"
        queued = sum(link.count(";") + 1 for *_, link in links_in_use(model, state))
        vertices.append(
            GraphVertex(
                text, group, label, is_initial=k < initial, is_terminal=k not in non_terminal, in_transit=queued
            )
        )

    return SmallGraph(title, tuple(vertices), tuple(edges), tuple(states))


def fold_graph(graph: SmallGraph, key: Callable[[GraphVertex], str] = lambda vertex: vertex.group) -> SmallGraph:
    """Merge the vertices that have the same key, by default their group.

    Edges within a class are dropped, and parallel edges between classes are merged.
    """
    keys = [key(vertex) for vertex in graph.vertices]
    numbers = {name: k for k, name in enumerate(dict.fromkeys(keys))}
    vertices = []

    for name in numbers:
        members = [vertex for k, vertex in enumerate(graph.vertices) if keys[k] == name]
        count = sum(vertex.count for vertex in members)
        tooltip = f"{name or 'all states'}\n{plural(count, 'state')}"
        group = members[0].group if len({vertex.group for vertex in members}) == 1 else ""
        is_initial = any(v.is_initial for v in members)
        is_terminal = all(v.is_terminal for v in members)
        vertices.append(
            GraphVertex(tooltip, group, name or "all", count=count, is_initial=is_initial, is_terminal=is_terminal)
        )

    merged: dict[tuple[int, int], list[GraphEdge]] = {}
    for edge in graph.edges:
        ends = numbers[keys[edge.source]], numbers[keys[edge.target]]
        if ends[0] != ends[1]:
            merged.setdefault(ends, []).append(edge)

    edges = [_merge_edges(source, target, parallel) for (source, target), parallel in merged.items()]
    return SmallGraph(graph.title, tuple(vertices), tuple(edges))


def _edge(model: Model, rule: Rule, step: Step, source: int, target: int) -> GraphEdge:
    """The label is ``0 → 1: ELECTION`` for a delivery, and ``notice 1`` for other steps."""
    name = printable(step_name(model, rule, step))
    if partition_sides(model, rule, step):
        label = name
    elif rule.network is None:
        label = printable(" ".join([step.rule, *(a.type.show(a.value) for a in step.arguments)]))
    else:
        receiver, sender, content = (argument.value for argument in step.arguments[:3])
        text = format_content(model, Message(rule.network, sender, receiver, content))
        label = f"{short_node_name(model, sender)} → {short_node_name(model, receiver)}: {text}"

    is_fault = rule.kind is RuleKind.FAULT
    return GraphEdge(source, target, text=name, rule=step.rule, is_fault=is_fault, label=label)


def _merge_edges(source: int, target: int, edges: Sequence[GraphEdge]) -> GraphEdge:
    rules = sorted({edge.rule for edge in edges})
    text = ", ".join(rules[:_MAX_RULES_IN_LABEL])
    if len(rules) > _MAX_RULES_IN_LABEL:
        text += f" and {len(rules) - _MAX_RULES_IN_LABEL} more"

    count = sum(edge.count for edge in edges)
    is_fault = all(edge.is_fault for edge in edges)
    return GraphEdge(source, target, text=text, rule=text, is_fault=is_fault, count=count, label=text)


def _describe_state(model: Model, state: State) -> str:
    lines = [
        f"{label}: {format_variable(value_type, state[number])}"
        for number, name, label, value_type in shown_variables(model)
        if name not in model.networks
    ]
    lines.extend(f"{link}: {content}" for _, link, content in links_in_use(model, state))
    return printable("\n".join(lines))


def to_graphml(graph: SmallGraph) -> str:
    exported: networkx.MultiDiGraph[int] = networkx.MultiDiGraph(name=graph.title)
    for k, vertex in enumerate(graph.vertices):
        flags = {"initial": vertex.is_initial, "terminal": vertex.is_terminal}
        exported.add_node(k, label=vertex.tooltip, group=vertex.group, count=vertex.count, **flags)
    for k, edge in enumerate(graph.edges):  # GraphML uses the keys as ids, so they must be unique.
        data = {"label": edge.text, "rule": edge.rule, "fault": edge.is_fault, "count": edge.count}
        exported.add_edge(edge.source, edge.target, k, **data)
    return "\n".join(networkx.generate_graphml(exported)) + "\n"


def to_dot(graph: SmallGraph) -> str:
    """Return DOT source with bold initial states, double-framed terminal states and dashed faults."""
    lines = [f"digraph {_dot_string(graph.title)} {{", "  node [shape=box, style=rounded];"]
    for k, vertex in enumerate(graph.vertices):
        style = ", penwidth=2.5" if vertex.is_initial else ""
        if vertex.is_terminal:
            style += ", peripheries=2"
        lines.append(f"  {k} [label={_dot_string(vertex.tooltip)}, group={_dot_string(vertex.group)}{style}];")
    for edge in graph.edges:
        style = ", style=dashed" if edge.is_fault else ""
        lines.append(f"  {edge.source} -> {edge.target} [label={_dot_string(edge.text)}{style}];")
    return "\n".join([*lines, "}"]) + "\n"


def _dot_string(text: str) -> str:
    escaped = text.replace("\\", "\\\\").replace('"', '\\"')
    lines = escaped.split("\n")
    if len(lines) == 1:
        return f'"{escaped}"'
    return '"' + "\\l".join(lines) + '\\l"'  # in DOT, \l ends a line and aligns it to the left


def to_aldebaran(graph: SmallGraph) -> str:
    """Return the graph in the ``.aut`` format of CADP and mCRL2.

    The format allows one initial state. If there are several, a new root has an internal step ``i`` to each.
    """
    initial = [k for k, vertex in enumerate(graph.vertices) if vertex.is_initial]
    states = len(graph.vertices)
    if len(initial) == 1:
        start = initial[0]
        lines = []
    else:
        start = states
        states += 1
        lines = [f"({start}, i, {target})" for target in initial]
    for edge in graph.edges:
        label = edge.text.replace('"', "'").replace("\n", " ")
        lines.append(f'({edge.source}, "{label}", {edge.target})')

    return "\n".join([f"des ({start}, {len(lines)}, {states})", *lines]) + "\n"


def links_in_use(model: Model, state: State) -> list[tuple[str, str, str]]:
    """Return each non-empty link as its network, ``0 → 1``, and its messages in delivery order."""
    rows = []
    values = dict(zip(model.variables, state, strict=True))
    for name, links in model.networks.items():
        for source, row in zip(links.node, values[name], strict=True):
            for target, queue in zip(links.node, row, strict=True):
                if queue:
                    link = f"{links.node.show(source)} → {links.node.show(target)}"
                    content = "; ".join(format_value(shown_content_type(model, name), message) for message in queue)
                    rows.append((printable(name), printable(link), printable(content)))
    return rows
