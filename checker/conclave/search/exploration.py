"""Every state of a model: in memory, then from disk, for as long as time and memory allow."""

from __future__ import annotations

import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache, partial
from typing import TYPE_CHECKING

from conclave.base.deadline import until
from conclave.compiler.compile import compile_model
from conclave.compiler.feasible import demand_few_initial, feasible
from conclave.compiler.system import TransitionSystem
from conclave.language.model import Model, State
from conclave.language.properties import Property, Scope
from conclave.language.steps import Step
from conclave.language.tables import has_tables
from conclave.runs.progress import Progress, Rate
from conclave.runs.replay import replay
from conclave.runs.request import Request
from conclave.runs.trace import Trace
from conclave.search.search import LongSearch, Search, Searching, Status

if TYPE_CHECKING:
    from collections.abc import Callable

    import numpy as np
    from numpy.typing import NDArray

    from conclave.native.compiled import Native
    from conclave.search.persistence import OnCluster, Persistence

_FIRST_SLICE = 0.02
_SLICE = 0.1
"""Seconds between two reports of progress."""

_SOON = 1_000_000
"""With fewer transitions a search goes on although all is decided: then its sizes are known, too, in a moment."""


@dataclass
class Exploration:
    """A search with what it is a search of, for those who look further into its states."""

    request: Request
    system: TransitionSystem
    native: Native
    search: Search
    properties: tuple[Property, ...]
    interrupted: bool = False
    seconds: float = 0.0
    long: LongSearch | None = None
    """What the search was a part of, if it was to outlive memory or the process."""

    @property
    def model(self) -> Model:
        """What was explored."""
        return self.system.model

    @property
    def is_reduced(self) -> bool:
        """Whether one state was looked at for all that differ in names alone."""
        return self.search.representatives is not None

    @property
    def is_late(self) -> bool:
        """Whether the time that there was for an answer is up."""
        return self.request.deadline.left == 0

    @property
    def is_complete(self) -> bool:
        """Whether all states are known."""
        return self.search.status is Status.DONE

    @property
    def is_over(self) -> bool:
        """Whether nothing more is to be found."""
        return self.search.status in (Status.DONE, Status.MODEL_ERROR, Status.DECIDED)

    @property
    def has_numbers(self) -> bool:
        """Whether each state can be looked up by its number; of those on disk or on other machines, only some can."""
        try:
            self.search.all_in_memory  # noqa: B018
        except MemoryError:
            return False
        return True

    def state(self, number: int) -> State:
        """The state of the model with this number."""
        return self.system.decode(self.native.layout.unpack(self.search.state(number)))

    def trace(self, number: int) -> Trace:
        """A shortest run to a state, replayed."""
        initial, steps = self.path(number)
        return replay(self.model, initial, steps)

    def path(self, number: int) -> tuple[State, list[Step]]:
        """The initial state and the steps of a shortest run to a state."""
        return self.told(*self.search.path(number))

    def told(self, states: NDArray[np.uint64], labels: NDArray[np.uint32]) -> tuple[State, list[Step]]:
        """The initial state and the steps of a run, given packed states and the labels of the steps between them."""
        cells = [self.native.layout.unpack(row) for row in states]
        steps = [self.system.step(int(label), before) for label, before in zip(labels, cells, strict=False)]
        return self.system.decode(cells[0]), steps


def explore(
    request: Request,
    properties: Sequence[Property] = (),
    stop_when_decided: bool = False,
    persistence: Persistence | OnCluster | None = None,
    on_violation: Callable[[Exploration, int], None] | None = None,
    may_reduce: bool = False,
    for_graph: bool = False,
) -> Exploration:
    """Search all states of a model, or as far as memory, Ctrl-C and the deadline of the request allow.

    stop_when_decided: end when a violation of every property is known, unless the search may be over soon.
    persistence: how the search is to outlive memory and the process, in which case the exploration's ``long`` is to be
    closed. on_violation: told of each property that turns out to be violated, by its number, while the search goes on.
    may_reduce: where nodes are alike, one state may be looked at for all that differ in their names alone.
    for_graph: the state graph will be asked for.
    Raises ``ModelMistake`` where the model is outside of the language, ``UsageError`` where it is too large to begin,
    ``GaveUp`` where not even the model could be compiled, ``MemoryError`` where not even the initial states fit.
    """
    from conclave.native.compiled import compile_native

    model, deadline, has_company = request.model, request.deadline, request.has_company
    demand_few_initial(model)
    with until(deadline):
        with feasible(model, properties, deadline):
            system = compile_model(model, list(properties))
        # Good code costs no time while modules are imported, which is at the first question of a process.
        has_time = not has_company and "conclave.search.memory.memory_search" not in sys.modules
        native = compile_native(system, None if has_time else False, is_probed=not has_tables(model))
    # imported while the steps are compiled
    import numpy as np

    from conclave.search.background_compile import BackgroundCompile
    from conclave.search.memory.questions import situations
    from conclave.search.memory.search_problem import SearchProblem
    from conclave.search.memory.sleep_sets import footprints_of
    from conclave.search.symmetry.alike_search import AlikeSearch

    footprints = cache(partial(footprints_of, system))
    with until(deadline):
        if native.is_being_compiled:  # otherwise only if the search turns out not to be small
            footprints()
        step = native.step
    masks = dict.fromkeys(Scope, 0)
    for k, one in enumerate(properties):
        masks[one.scope] |= 1 << k
    problem = SearchProblem(
        step,
        native.check,
        native.words,
        native.fanout,
        native.initial,
        np.array(system.rule_start, np.uint32),
        situations(system.rules),
        masks[Scope.ALWAYS],
        masks[Scope.QUIESCENT],
        masks[Scope.STUCK],
        np.array(native.relevant(masks[Scope.ALWAYS]), np.uint64),
    )
    decided_after = _SOON if stop_when_decided else None
    working: Searching
    long: LongSearch | None = None
    if persistence is not None:
        working = long = persistence.begin(request, properties, native, problem, footprints, decided_after)
    else:
        begin = partial(problem.search, request.memory, request.threads, footprints, decided_after, for_graph)
        working = AlikeSearch(request, native, problem, begin, decided_after, for_graph) if may_reduce else begin()
    found = Exploration(request, system, native, working.current, tuple(properties), long=long)
    begun = time.perf_counter()
    better = BackgroundCompile(native, working, has_company)
    violated: list[str] = []
    witnesses = {one.name for one in properties if one.is_witness}
    try:
        last, rate = begun, Rate(begun)
        while working.advance(min(_FIRST_SLICE + (last - begun), _SLICE)) is Status.RUNNING:
            search = found.search = working.current
            now = time.perf_counter()
            better.if_worthwhile(now - begun)
            first_violation = search.first_violation
            for k, one in enumerate(properties):
                if first_violation[k] >= 0 and one.name not in violated:
                    violated.append(one.name)
                    if on_violation is not None:
                        on_violation(found, k)
            if request.watcher is not None:
                request.watcher(
                    Progress(
                        request.title,
                        search.states,
                        search.transitions,
                        search.depth,
                        search.frontier,
                        search.memory,
                        request.memory,
                        rate.at(now, search.transitions),
                        deadline.elapsed,
                        search.is_making_room,
                        tuple(name for name in violated if name not in witnesses),
                    )
                )
            last = now
            if found.is_late or (request.most_states is not None and search.states > request.most_states):
                break
    except KeyboardInterrupt:
        found.interrupted = not found.is_late
    finally:
        better.stop()
    found.search, found.seconds = working.current, time.perf_counter() - begun
    return found
