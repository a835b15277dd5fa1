"""Makes a run of the model from a path of the solver, in the way that zones do from one of theirs.

The solver's delays are arbitrary. The run takes each step as early as it can instead, which saves needless waits.
"""

import numpy as np

from conclave.engines.timed_smt.bmc import Failure
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.concrete import ConcreteRun
from conclave.engines.zones.following import run_of
from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.schedule import schedule_along, stay_in
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.symmetry import identity
from conclave.engines.zones.undecided import Undecided
from conclave.language.model import Model
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.traces.replay import ReplayError

_MEMORY = 64 << 20
"""Room for the initial locations, and for those of a few paths."""


class PathFollower:
    """Has the interpreter of ``model`` follow paths of its automaton."""

    def __init__(self, automaton: Automaton, model: Model) -> None:
        self._model = model
        native = compile_native(automaton.system, optimized=False)
        self._space = ZoneSpace(automaton, native, _MEMORY, [identity(automaton)])

    def run_to(self, failure: Failure, outage: int = 0) -> ConcreteRun:
        """Return the run to a failure. It ends with at least ``outage`` ticks without a leader."""
        space = self._space
        location = space.kernels.location_of(space.fields, space.native.layout.pack(failure.path.start))
        edges = []
        for label in failure.path.labels:
            edges.append(self._edge(location, label))
            location = int(edges[-1].target)
        if space.fields.obstacle:
            raise Undecided("a path of the solver has too many clocks")
        schedule = schedule_along(space, edges, stay_in(space, location, outage, failure.failing))
        if schedule is None:
            raise ReplayError("no delays fit a path of the solver")
        return run_of(space, self._model, schedule)

    def _edge(self, address: int, label: int) -> Edge:
        space = self._space
        labels = []
        if space.kernels.find_labels(space.fields, address):
            location = space.record(Location, address)
            labels = space.array(location.labels, location.fanout, np.int32).tolist()
        if label not in labels:
            raise ReplayError("a move in a path of the solver is disabled")
        return space.record(Edge, space.kernels.edge_of(space.fields, address, labels.index(label), False))
