"""Finds a *settled* cluster: where a seeded run without faults has come to rest with one leader whom all follow.

The result is the ``LeadIn`` of a space. Its searches begin in the zone of that run's path, so they cover all delays
with which the same steps can be taken. Each valuation of that zone is reached by a real run, without any fault.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby
from random import Random
from zlib import crc32

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.base.numerals import plural
from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.zones.automaton import Automaton, Move
from conclave.engines.zones.clocks import owed_leader
from conclave.engines.zones.following import run_of
from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS
from conclave.engines.zones.runs import Start, TimedWalker
from conclave.engines.zones.schedule import capped, valuation_after
from conclave.engines.zones.search import first_dbm
from conclave.engines.zones.space import LeadIn
from conclave.engines.zones.undecided import NeverSettles
from conclave.language.election import has_leaders
from conclave.language.formulas.formula import atom
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.model import Model
from conclave.language.timeouts.waits import longest_waits
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import TransitionSystem
from conclave.specs.election import goals_of_recovery

_SLOWNESS = (0, 0, 0, 0, 2, 2, 4, 4)
"""For each attempt, how many of four messages take the whole latency. With none, the links are empty at the end."""
_REST = 2
"""A leader has to last for so many times the longest duration, so that each timer has had its chance to depose it."""
_REST_EVENTS = 2000
"""Or for so many events, since each counterexample replays them."""
_LENGTH = 15
"""An attempt lasts for so many times the rest."""
_MAX_STEPS = 20_000
_MEMORY = 64 << 20
NOBODY = -1


def leader_conditions(system: TransitionSystem) -> list[Expr]:
    """Return for each node the condition that it leads alone, and all follow it."""
    model = system.model
    assert has_leaders(model)
    terms = system.terms
    goal, _ = goals_of_recovery(model)
    formulas = (to_nnf(resolve_atoms(model, atom(goal, arguments=(node,))), positive=True) for node in model.Node)
    is_led = terms.not_(owed_leader(system))
    return [terms.and_(StateFormulas(system, terms).value(formula), is_led) for formula in formulas]


def settled_stretch(leaders: Sequence[int], stays: Sequence[float], rest: int) -> range | None:
    """Return the first states of a run in which one leader lasts for ``rest``, up to one in which time passes.

    leaders: for each state, the node that all follow, or ``NOBODY``.
    stays: how long the run stays in it.
    """
    for leader, states in groupby(range(len(leaders)), leaders.__getitem__):
        stretch = [*states]
        lasted = 0.0
        for count, state in enumerate(stretch if leader != NOBODY else ()):
            lasted += stays[state]
            if stays[state] and (lasted > rest or count >= _REST_EVENTS):
                return range(stretch[0], state + 1)
    return None


def find_settled(automaton: Automaton, native: NativeSystem, model: Model) -> LeadIn:
    """Return the run to a settled cluster.

    Raise ``NeverSettles`` if there is none, and ``FullLink`` with a run of ``model`` if a step on the way fails.
    """
    walker = _FaultlessWalker(automaton, native)
    for attempt in range(len(_SLOWNESS)):
        if (lead_in := walker.settle(attempt, model)) is not None:
            return lead_in
    runs = f"{plural(len(_SLOWNESS), 'random run')} without faults"
    raise NeverSettles(f"the cluster does not settle: in {runs}, {walker.obstacle}")


class _FaultlessWalker(TimedWalker):
    """Takes runs without faults. ``obstacle`` says why none has settled so far."""

    def __init__(self, automaton: Automaton, native: NativeSystem) -> None:
        super().__init__(automaton, _MEMORY, _MAX_STEPS, Random(0), check_deadlines, native)
        self._conditions = leader_conditions(automaton.control)
        self._rest = _REST * max([*longest_waits(automaton.system.model), automaton.timing.latency, 1])
        self.obstacle = "no node becomes a leader that all follow"

    def settle(self, attempt: int, model: Model) -> LeadIn | None:
        """Take one run, and return it up to where it has settled."""
        run = self._run
        start = self._plan_run(0, _MAX_STEPS, 0)
        seeds = np.array([crc32(repr((attempt, _name_of(move))).encode()) for move in self.space.automaton.moves])
        run.set(seeds=seeds, slowness=_SLOWNESS[attempt], hesitation=1, end=_LENGTH * self._rest)
        first, valuation = self._beginning(start)
        has_ended = self.space.kernels.take_faultless_run(run, first, valuation)

        edges = self._arrays["edges"][: run.length]
        edges = edges[edges != 0]  # a step that fails has none
        locations = np.append(first, self.space.column(Edge.target, edges))
        leaders = np.full(locations.size, NOBODY)
        for node, is_leader in enumerate(self.space.evaluate(self._conditions, locations)):
            leaders[is_leader] = node
        stays = [*self._arrays["delays"][: edges.size].tolist(), np.inf if has_ended else 0]
        if (stretch := settled_stretch(leaders.tolist(), stays, self._rest)) is not None:
            return self._lead_in(start, edges, locations, stretch)

        if run.found:
            schedule = self.schedule(self._last_run(run.found, start))
            raise FullLink(run_of(self.space, model, schedule).failing_trace())
        if leaders.max() != NOBODY:
            is_cut_off = leaders[-1] != NOBODY and not run.goes_on and self.space.system.horizon
            self.obstacle = f"no leader that all follow lasts{' within the bounds' if is_cut_off else ''}"
        return None

    def _lead_in(self, start: Start, edges: Int64Array, locations: Int64Array, stretch: range) -> LeadIn:
        """Return the run to the last state of the stretch. If that state recurs, its first visit ends the run."""
        space = self.space
        valuations = [*self._valuations(start, edges[: stretch[-1]])]
        visits = (k for k in stretch if locations[k] == locations[stretch[-1]])
        end = next(k for k in visits if np.array_equal(valuations[k], valuations[-1]))

        dbm = np.resize(first_dbm(space, locations[0]), 2 * MAX_CLOCKS**2)
        space.kernels.follow_edges(space.fields, edges, end, dbm)
        size = valuations[end].size
        delays = self._arrays["delays"][:end].tolist()
        return LeadIn(*start, delays, self.labels[:end].tolist(), valuations[end], dbm[: size**2].reshape(size, size))

    def _valuations(self, start: Start, edges: Int64Array) -> Iterator[Int64Array]:
        """Yield the valuation in each state of the last run, with its free clocks capped."""
        space = self.space
        _, valuation = self._beginning(start)
        yield valuation
        for address, delay in zip(edges.tolist(), self._arrays["delays"][: edges.size].tolist(), strict=True):
            edge = space.record(Edge, address)
            valuation = valuation_after(space, np.append(0, valuation[1:] + delay), edge)
            yield capped(space, int(edge.target), valuation)


def _name_of(move: Move) -> object:
    """Return what a move is called in every automaton of the model. All receipts from one link have one name."""
    rule = move.rule
    return rule.network or rule.method, [argument.value for argument in move.block.arguments]
