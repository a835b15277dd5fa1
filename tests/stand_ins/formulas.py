"""Properties as plain values, and whether they hold in a graph of runs."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from itertools import combinations
from math import inf
from typing import Any, NamedTuple

from tests.durations.timed_graph import Edge, TimedGraph
from tests.stand_ins.runs import OUTSIDE, Runs


class Formula(NamedTuple):
    """An operator of the language, or ``invariant``, ``reachable``, or ``AG EF``, which are never operands.

    An operand is a formula, or a *condition*: the source of an expression about ``self``.
    """

    operator: str
    operands: tuple[Any, ...]


def formula(operator: str, *operands: Formula | str) -> Formula:
    return Formula(operator, operands)


def holds(claim: Formula, runs: Runs) -> bool:
    match claim:
        case Formula("invariant", (condition,)):
            return not runs.where(f"not ({condition})")
        case Formula("reachable", (condition,)):
            return bool(runs.where(condition))
        case Formula("AG EF", (condition,)):
            return _may_stay_reachable(condition, runs)
    return not _has_fair_run(_basic(formula("~", claim)), runs)


def recovers(runs: Runs) -> bool:
    """Return whether a node leads alone infinitely often."""
    led = runs.where_world(lambda world: len(runs.simulation.leaders(world)) == 1)
    return runs.graph.always_eventually(led)


def _may_stay_reachable(condition: str, runs: Runs) -> bool:
    """Only *false* is certain. A world has chosen the times of its events, so those that differ in them are merged."""
    classes = [world and (world.values, world.spent, world.down) for world in runs.worlds]
    sources = defaultdict(set)
    for k, edges in enumerate(runs.graph.edges):
        for edge in edges:
            sources[classes[edge.target]].add(classes[k])
    goals = {OUTSIDE, *(classes[k] for k in runs.where(condition))}
    backwards = TimedGraph(goals, lambda one: (Edge(source, 0) for source in sources[one]), lambda one: one, inf)
    return set(classes) <= set(backwards.states)


# LTL, by a tableau. A state of the product is one of the graph with its *promises*: the "eventually" that are true.


def _basic(claim: Formula | str) -> Formula | str:
    """Return the same with only ``~``, ``&``, ``|`` and ``eventually``."""
    match claim:
        case Formula("always", (p,)):
            return _basic(formula("~", formula("eventually", formula("~", p))))
        case Formula("always_eventually", (p,)):
            return _basic(formula("always", formula("eventually", p)))
        case Formula("eventually_always", (p,)):
            return _basic(formula("eventually", formula("always", p)))
        case Formula("implies", (p, q)):
            return _basic(formula("|", formula("~", p), q))
        case Formula("leads_to", (p, q)):
            return _basic(formula("always", formula("implies", p, formula("eventually", q))))
        case Formula(operator, operands):
            return formula(operator, *map(_basic, operands))
    return claim


def parts_of(claim: Formula | str) -> Iterator[Formula | str]:
    yield claim
    if isinstance(claim, Formula):
        for operand in claim.operands:
            yield from parts_of(operand)


def conditions_of(claim: Formula | str) -> list[str]:
    return list(dict.fromkeys(part for part in parts_of(claim) if isinstance(part, str)))


def _is_true(claim: Formula | str, facts: frozenset[str], promises: frozenset[Formula]) -> bool:
    match claim:
        case Formula("~", (p,)):
            return not _is_true(p, facts, promises)
        case Formula("&", operands):
            return all(_is_true(p, facts, promises) for p in operands)
        case Formula("|", operands):
            return any(_is_true(p, facts, promises) for p in operands)
        case Formula("eventually", _):
            return claim in promises
    assert isinstance(claim, str), claim
    return claim in facts


def _has_fair_run(claim: Formula | str, runs: Runs) -> bool:
    graph = runs.graph
    conditions = conditions_of(claim)
    facts = [frozenset(one for one in conditions if k in runs.where(one)) for k in range(len(graph.states))]
    every = {part for part in parts_of(claim) if isinstance(part, Formula) and part.operator == "eventually"}
    subsets = [frozenset(some) for size in range(len(every) + 1) for some in combinations(every, size)]

    @cache
    def kept(known: frozenset[str], promises: frozenset[Formula]) -> frozenset[Formula]:
        return frozenset(one for one in every if _is_true(one.operands[0], known, promises))

    @cache
    def consistent(known: frozenset[str], least: frozenset[Formula], most: frozenset[Formula]) -> list[Any]:
        return [some for some in subsets if least <= some <= most and kept(known, some) <= some]

    def edges(state: Any) -> Iterator[Edge]:
        if state is OUTSIDE:
            return
        k, promises = state
        pending = promises - kept(facts[k], promises)
        for promise in promises:  # as a weakly fair step, which is always enabled, and taken if the promise is kept
            yield Edge(OUTSIDE if promise in pending else state, 0, ("weak", promise))
        for edge in graph.edges[k]:
            if edge.duty:
                yield Edge(OUTSIDE, 0, edge.duty)
            for later in consistent(facts[edge.target], pending, promises):
                yield edge._replace(target=(edge.target, later))

    first = ((k, some) for k in graph.initial for some in consistent(facts[k], frozenset(), frozenset(every)))
    product = TimedGraph([(k, some) for k, some in first if _is_true(claim, facts[k], some)], edges, lambda s: s, inf)
    return bool(product.fair_loops(product.everywhere))
