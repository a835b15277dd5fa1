"""Starts a long search again without the messages that are ignored; see ``engines/confluence/ignored_messages.py``.

For example, a vote that reaches a candidate after it has won changes nothing, but each moment of its arrival adds
states. If enough states hold such a message, and a proof shows that it stays ignored, the new search drops it.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from conclave.base.deadline import interruptible
from conclave.base.stopwatch import REDUCTIONS, activity
from conclave.base.thresholds import threshold
from conclave.checking.adapters.explorer.tiers import reporting_once
from conclave.checking.asking.attempt import Attempt
from conclave.checking.asking.log import logged_search, note_abandoned
from conclave.checking.asking.unknown import all_unknown
from conclave.checking.engine import has_bdd_library
from conclave.checking.verdicts.states import violation_verdict
from conclave.checking.verdicts.temporal import formula_errors
from conclave.engines.bdd.forking import iterate_apart
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.search.exploration import Exploration, transition_words
from conclave.engines.search.restored_runs import FullLink, satisfies
from conclave.engines.search.search import NoConcreteRun
from conclave.language.formulas.formula import CtlFormula, Formula, Next, StepAtom, atoms_of
from conclave.language.properties import NO_MODEL_ERROR, TemporalProperty
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.results.verdict import STOPPED_AT_ERROR, Run, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import none_starves
from conclave.semantics.transitions.expr import cells_in
from conclave.semantics.transitions.system import IgnoredMessages, TransitionSystem
from conclave.specs.election import CAN_ELECT, no_dead_end, recovery, termination
from conclave.specs.operation import stability

_PRESERVED = (termination, recovery, stability, none_starves)
"""Their formulas name steps, but a run that violates one does so with fewer slow links, too."""

_LONG_SEARCH = 12_000_000
"""Words in the successors so far: about a second. If it is lower, small checks pay for the proof and for new machine
code, and name a horizon that they may not reach. If it is higher, ``benchmarks.commands five-nodes`` slows down."""

_MANY_LINKS = 7
"""With fewer links, as three nodes have, idle messages stay. Skipping them as well saves a quarter of the states of
``tests/durations/elections/prevote.py n=3``, but no time. Above 20, five nodes would keep them, too."""

_SAMPLE = 50
_MIN_SHARE = 0.2
"""If fewer of the sampled states hold such a message, a new search would cost more than it saves."""


class DroppingCheck:
    """``check`` is the explorer. It takes a request, a ``system`` or None, and ``on_milestone``."""

    def __init__(self, request: Request, check: Callable[..., Run]) -> None:
        self._request = reporting_once(request)
        self._check = check
        self._full_search = Attempt()
        self._has_tried = False
        self._reduced: TransitionSystem | None = None
        self._shortest: dict[str, Verdict] = {}
        """The violations that the search of all states has found."""

    def run(self, system: TransitionSystem | None) -> Run:
        with self._full_search:
            return self._check(self._request, system=system, on_milestone=self._restart_if_long)

        result = logged_search(EXPLORER, self._check_reduced, self._request)
        return replace(result, verdicts=tuple(self._shortest.get(v.property, v) for v in result.verdicts))

    def _restart_if_long(self, exploration: Exploration) -> None:
        budget = self._request.tactics.budget
        search = exploration.search
        work = exploration.all_in_memory.transitions * transition_words(exploration.native)
        is_long = budget.drops_messages or work >= threshold(_LONG_SEARCH, low=0)
        if self._has_tried or not is_long or search.is_resizing:
            return

        self._has_tried = True
        self._reduced = reduced_system(exploration)
        if self._reduced is None:
            return
        budget.drops_messages = True
        for k, prop in enumerate(exploration.properties):
            if search.first_violation[k] >= 0:
                self._shortest[prop.name] = violation_verdict(exploration, k)
        self._full_search.abandon("a search that skips ignored messages takes over")

    def _check_reduced(self, request: Request) -> Run:
        assert self._reduced is not None
        try:
            return self._check(request, system=self._reduced)
        except FullLink as error:  # the caller asks again with longer links
            assert error.trace.fault is not None
            verdict = VerdictBuilder(EXPLORER, request.model).model_error(
                NO_MODEL_ERROR, error.trace.fault, error.trace
            )
            unknown = all_unknown(request, EXPLORER, STOPPED_AT_ERROR)
            return replace(unknown, verdicts=(verdict, *unknown.verdicts[1:]))
        except NoConcreteRun:  # a run lies beyond the horizon, or the graph is no help
            note_abandoned("the answer needs the skipped messages")
        except ReplayError as error:
            # This need not be a bug: a loop may be unfair to a message that the reduced system does not have. If it
            # is a bug of the compiler, the full search meets it too, and reports it.
            note_abandoned(f"a run does not replay ({str(error).splitlines()[0]})")
        return logged_search(EXPLORER, partial(self._check, system=replace(self._reduced, ignored=())), request)


@activity(REDUCTIONS)
def find_obsolete(request: Request, system: TransitionSystem, wants_idle: bool) -> tuple[IgnoredMessages, ...]:
    """Return the conditions of each link, or nothing if the request needs all messages."""
    clock = timing_of(system.model)
    if not has_bdd_library() or not _preserves_all_properties(request, system):
        return ()

    from conclave.engines.bdd.encoding import links_of
    from conclave.engines.bdd.variables import Unsupported
    from conclave.engines.confluence.ignored_messages import find_ignored, only_handlers_see_messages

    if not only_handlers_see_messages(system, clock):
        return ()
    has_many_links = len(links_of(system)) >= threshold(_MANY_LINKS, low=0)
    proof = find_ignored(system, clock, request.memory, wants_idle and has_many_links)
    try:
        with interruptible(request.deadline):
            return tuple(iterate_apart("the proof of obsolete messages", proof, Unsupported, MemoryError))
    except (Unsupported, MemoryError):
        return ()


def reduced_system(exploration: Exploration) -> TransitionSystem | None:
    """Return a system that drops them, if it answers the same request with fewer states."""
    request = exploration.request
    system = exploration.compiled.system
    if any(prop.is_almost_sure for prop, _ in request.selection.temporal):  # only zones need no exact graph for these
        return None
    if not (links := find_obsolete(request, system, wants_idle=True)):
        return None

    reduced = replace(system, ignored=links)
    # An earlier search has taken the sample, and this one has too few states yet.
    if request.tactics.budget.drops_messages:
        return reduced
    return reduced if _share_with_ignored(exploration, reduced) >= threshold(_MIN_SHARE, low=0) else None


def _preserves_all_properties(request: Request, system: TransitionSystem) -> bool:
    if any(prop.is_about_steps for prop in request.selection.states):
        return False
    return all(_preserves_property(system, prop, formula) for prop, formula in request.selection.temporal)


def _preserves_property(system: TransitionSystem, prop: TemporalProperty, formula: Formula) -> bool:
    model = system.model
    with formula_errors(prop):
        formulas = [resolve_atoms(model, part) for part in (formula, prop.witness(model)) if part is not None]
    for atom in (atom for part in formulas for atom in atoms_of(part).values()):
        system.compile_predicate(atom.name, atom.predicate, atom.arguments)  # this adds to ``inspected_networks``

    if prop.function is no_dead_end:
        return _only_environment_prevents_elections(system)
    parts = (part for whole in formulas for part in whole.walk())
    return prop.function in _PRESERVED or not any(isinstance(part, StepAtom | Next | CtlFormula) for part in parts)


def _only_environment_prevents_elections(system: TransitionSystem) -> bool:
    """A reduced state may have more of its stall left, and escape by that. A dead end then shows after the stall."""
    (atom,) = atoms_of(resolve_atoms(system.model, CAN_ELECT)).values()
    read = cells_in([system.compile_predicate(atom.name, atom.predicate).value])
    writers = (system.rules[step.rule] for step in system.instances if not read.isdisjoint(step.updates))
    return all(map(belongs_to_environment, writers))


def _share_with_ignored(exploration: Exploration, system: TransitionSystem) -> float:
    search = exploration.all_in_memory
    found = 0
    for k in range(_SAMPLE):
        cells = exploration.native.unpack(search.state(k * search.states // _SAMPLE))
        messages = ((link, message) for link in system.ignored for message in cells[link.cell])
        found += any(satisfies(system, link.idle or link.obsolete, cells, message) for link, message in messages)
    return found / _SAMPLE
