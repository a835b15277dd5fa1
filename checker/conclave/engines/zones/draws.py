"""Tells which transitions of a zone graph are the outcomes of one *draw*, a step that chooses at random.

An *end component* is a strongly connected part of the graph that has all outcomes of each of its draws. If none is
suspect (``loops.py``), the runs of a query have probability 0 under every scheduler, for these reasons:

1. Each run follows a path of the graph, and the run so far determines the path so far. A cover, a merged zone or a hull
   depends only on the last vertex and the step. So do a renaming, a silent move and the folding of a link.
2. Suppose that a run takes a draw at one vertex infinitely often. Each time, every outcome has a fixed positive
   probability. So with probability 1, the run takes every outcome at that vertex infinitely often.
3. The transitions that a run takes infinitely often are strongly connected. By 2, they form an end component.

No step assumes that a path is a run, so the graph may have more runs than the model. The outcomes may lead to different
zones, or to the same one, since labels identify them. One outcome may even have several transitions, as with saturated
gaps. The run then takes one of them, so one within the component suffices. Counters are stored relative to their
minimum, which changes no label, so growing rounds need no further argument. The scheduler picks all delays, and all
random durations. A message is dropped as obsolete only if no outcome of its receipt changes anything. The path then
lacks that whole draw, and has each other one with the outcome that the run has.

A further search lacks the transitions that leave its region. It is asked only about runs that end within that region,
and by 2 these stop taking a draw that may leave it. Likewise, an outcome that a bound cuts off leaves each component.
The proof then names that bound, and ``adapters/explorer/zones/horizon.py`` tests whether it hides an end component.

Step 2 needs all outcomes to be enabled together, and to be one draw at the vertex, too. So the scheduler picks the
outcomes of a rule unless the rule meets these conditions:

* In each vertex of the whole graph, a draw has all of its outcomes or none. A guard that reads the drawn value may
  break this. A claim with probability 1 then gets no help from chance at all, as in ticks (``partial_rule``).
* The outcomes have the same clock guard, so they are enabled in the same part of a zone.
* Each renaming maps a draw to a draw. The proof of a symmetry compares only single steps.
* The label and the location determine the step. They do not if it also takes an element from a bag.

The converse fails: an end component may lack a run that stays in it. So one that remains refutes nothing.
"""

from collections import Counter
from collections.abc import Hashable, Iterable

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray, Int64Array
from conclave.engines.liveness.graph.labels import choice_of
from conclave.engines.zones.automaton import Kind
from conclave.engines.zones.following import run_of
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.kernels_locations import FoldedEdge
from conclave.engines.zones.schedule import schedule_to, stay_in
from conclave.language.model import Model, Rule
from conclave.semantics.traces.random_loops import count_outcomes

_OUTCOMES = (Kind.STEP, Kind.CUT_OFF)


class Draws:
    """The draws of an automaton, given its whole graph. They serve the graphs of further searches, too.

    ``labels`` is the mask of the labels that chance picks.
    """

    def __init__(self, zones: ZoneGraph) -> None:
        self._zones = zones
        space = zones.space
        moves = space.automaton.moves
        draws = [(move.kind in _OUTCOMES, choice_of(space.system, move.block), move.block.place) for move in moves]
        self._draw = _first_alike(draws)
        self._outcome = _first_alike(zip(draws, (move.block.arguments for move in moves), strict=True))
        self._size = np.array([count_outcomes(move.rule) if move.kind in _OUTCOMES else 1 for move in moves], np.int64)
        self.labels: BoolArray = self._size > 1

        is_irregular = space.labels_of(lambda move: move.block.count > 1)
        guards = _first_alike(map(space.automaton.guard_of, moves))
        is_irregular |= guards != guards[self._draw]
        for renaming in space.renamings:
            renamed = self._draw[renaming.old_labels]
            is_irregular |= renamed != renamed[self._draw]
        self._partial = np.flatnonzero(self.lack_outcomes(zones, np.arange(zones.graph.transitions)))
        is_irregular[zones.graph.labels[self._partial]] = True

        rules = np.array([move.block.rule for move in moves], np.int64)
        self.labels &= ~np.isin(rules, rules[is_irregular & self.labels])

    def partial_rule(self, model: Model) -> Rule | None:
        """Return a rule that the interpreter finds enabled for only some outcomes, after a run of the model.

        Raise ``Undecided`` if the path to such a vertex is no run.
        """
        zones = self._zones
        labels, first = np.unique(zones.graph.labels[self._partial], return_index=True)
        locations = zones.locations[zones.sources[self._partial[first]]]
        for label, location in zip(labels.tolist(), locations.tolist(), strict=True):
            rule: Rule = zones.space.automaton.moves[label].rule
            run = run_of(zones.space, model, schedule_to(zones.search, stay_in(zones.space, location, label=label)))
            drawn = {parameter.name for parameter in rule.parameters if parameter.is_random}
            steps = (outcome.step for outcome in run.interpreter.outcomes(run.state, {rule.name}))
            sizes = Counter(tuple(one for one in step.arguments if one.name not in drawn) for step in steps)
            if any(size < count_outcomes(rule) for size in sizes.values()):
                return rule
        return None

    def lack_outcomes(self, zones: ZoneGraph, transitions: Int64Array) -> BoolArray:
        """Return for each of some transitions whether its draw has an outcome that is not among them."""
        is_drawn = self.labels[zones.graph.labels[transitions]]
        drawn = transitions[is_drawn]
        labels = zones.graph.labels[drawn]
        count = self.labels.size

        draws, draw_of = np.unique(_occasions(zones, drawn) * count + self._draw[labels], return_inverse=True)
        outcomes = np.unique(draw_of * count + self._outcome[labels])
        found = np.bincount(outcomes // count, minlength=draws.size)

        lacks = np.zeros_like(is_drawn)
        lacks[is_drawn] = found[draw_of] < self._size[labels]
        return lacks


def _first_alike(keys: Iterable[Hashable]) -> Int64Array:
    """Return for each key the index at which it first occurs."""
    first: dict[Hashable, int] = {}
    return np.array([first.setdefault(key, index) for index, key in enumerate(keys)], np.int64)


def _occasions(zones: ZoneGraph, transitions: Int64Array) -> Int64Array:
    """Number the transitions by their source. On a folded link, the receipt of each further copy counts separately."""
    sources = zones.sources[transitions].astype(np.int64)
    if not zones.space.automaton.is_folded:
        return sources
    repeats = zones.space.column(FoldedEdge.repeats, zones.edges[transitions])
    copies, copy_of = np.unique(repeats, return_inverse=True)
    return np.asarray(sources * copies.size + copy_of)
