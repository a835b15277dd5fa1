"""Runs the proof of ignored messages in turns, if a request can do without these messages.

An operation on diagrams cannot pause. Counts of nodes bound it (``engines/confluence/variables.py``): beyond them, the
proof fails at the same point on every machine.
"""

from collections.abc import Generator, Iterator
from contextlib import suppress
from math import inf

from conclave.base import budgets
from conclave.base.deadline import OutOfTime, check_deadlines, interruptible, under_deadline
from conclave.base.stopwatch import REDUCTIONS, activity
from conclave.base.thresholds import threshold
from conclave.base.work import DIAGRAM_NODE, Allowance, is_metered, spending, tally
from conclave.checking.engine import has_bdd_library
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import CtlFormula, Formula, Next, StepAtom, atoms_of
from conclave.language.properties import TemporalProperty
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.forecast import PROOF_SHARE
from conclave.semantics.requests.request import Request
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.starved_timeouts import none_starves
from conclave.semantics.transitions.expr import cells_in
from conclave.semantics.transitions.system import IgnoredMessages, TransitionSystem
from conclave.specs.election import CAN_ELECT, no_dead_end, recovery, termination
from conclave.specs.operation import stability
from conclave.verdicts.violations import formula_errors

OBSOLETE_MESSAGES = "the proof of obsolete messages"

_PRESERVED = (termination, recovery, stability, none_starves)
"""Their formulas name steps, but a run that violates one does so with fewer slow links, too."""

_MANY_LINKS = 7
"""With fewer links, as three nodes have, idle messages stay. Skipping them as well saves a quarter of the states of
``tests/durations/elections/prevote.py n=3``, but no time. Above 20, five nodes would keep them, too."""

_TURN_WORK = 0.02
_LONGEST_TURN_WORK = 1.8
"""The price of a full table of nodes. It sets the backstop of a turn."""
_COST_FACTOR = 3
"""The proof takes so many times the price of its nodes, since its operations are large and miss the caches."""
_METERED_WORK = budgets.WIDENING_WORK / 2
"""A search with a budget of its own would end before it has earned its proof. So the proof gets this in advance."""

Links = tuple[IgnoredMessages, ...]


class ObsoleteProof:
    """The proof for one system. It keeps its diagrams between its turns, so no work is repeated."""

    def __init__(self, request: Request, system: TransitionSystem, wants_idle: bool) -> None:
        self._account = request.tactics.history.proofs
        self._request = request
        self._turns = _turns_apart(request, system, wants_idle)
        self._has_begun = False
        self._advance_payment = _COST_FACTOR * _METERED_WORK if is_metered() else 0.0

    @activity(REDUCTIONS)
    def advance(self, limit: float) -> Links | None:
        """Go on for about so much work. Return the conditions of each link, or None if the proof has not ended."""
        limit = max(limit, self._advance_payment)
        self._advance_payment = 0.0
        with interruptible(self._request.deadline):
            while limit > 0:
                work, links = self._next_turn(is_limited=limit < inf)
                self._account.charge(OBSOLETE_MESSAGES, _COST_FACTOR * work)
                tally(DIAGRAM_NODE, int((_COST_FACTOR - 1) * work / DIAGRAM_NODE.seconds(1)))  # it has spent the rest
                limit -= _COST_FACTOR * work
                if links is not None:
                    self.close()
                    return links
        return None

    def _next_turn(self, is_limited: bool) -> tuple[float, Links | None]:
        """Give the proof up if a turn reaches its backstop, or takes much of what is left of ``--seconds``."""
        if not is_limited or not self._has_begun:  # the first turn forks, and the fork would keep its allowance
            self._has_begun = True
            return next(self._turns, (0.0, ()))

        remaining = self._request.deadline.remaining
        time_limit = None if remaining is None else PROOF_SHARE * remaining
        backstop = Allowance(_LONGEST_TURN_WORK, OBSOLETE_MESSAGES, units=())
        with spending(backstop, time_limit) as patience, suppress(OutOfTime), under_deadline(patience):
            return next(self._turns, (0.0, ()))
        check_deadlines()  # raises unless only the turn has run out of time
        return _LONGEST_TURN_WORK, ()  # as a debt, so that a search with other sizes does not try again at once

    def close(self) -> None:
        """End its process, and free its diagrams."""
        self._turns.close()


def find_obsolete(request: Request, system: TransitionSystem, wants_idle: bool) -> Links:
    """Return the conditions of each link, or nothing if the request needs all messages."""
    return ObsoleteProof(request, system, wants_idle).advance(inf) or ()


def _turns_apart(request: Request, system: TransitionSystem, wants_idle: bool) -> Generator[tuple[float, Links | None]]:
    """Yield nothing more once the proof has turned out to be impossible."""
    clock = timing_of(system.model)
    if not has_bdd_library() or not _preserves_all_properties(request, system):
        return

    from conclave.engines.bdd.encoding import links_of
    from conclave.engines.bdd.forking import iterate_apart
    from conclave.engines.bdd.variables import Unsupported
    from conclave.engines.confluence.ignored_messages import find_ignored, only_handlers_see_messages

    if only_handlers_see_messages(system, clock):
        has_many_links = len(links_of(system)) >= threshold(_MANY_LINKS, low=0)
        proof = find_ignored(system, clock, request.memory, wants_idle and has_many_links)
        with suppress(Unsupported, MemoryError):
            yield from iterate_apart(OBSOLETE_MESSAGES, _in_turns(proof), Unsupported, MemoryError)


def _in_turns(proof: Iterator[IgnoredMessages | None]) -> Iterator[tuple[float, Links | None]]:
    """Yield the work of each turn, and with the last one the result. The first turn is empty."""
    yield 0.0, None
    found = []
    while True:
        turn = Allowance(inf)
        with spending(turn):
            for link in proof:
                found.append(link)
                if turn.spent >= _TURN_WORK:
                    break
            else:
                break
        yield turn.spent, None
    yield turn.spent, tuple(filter(None, found))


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
