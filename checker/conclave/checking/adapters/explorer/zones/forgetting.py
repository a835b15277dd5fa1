"""Decides whether a search of zones forgets its dead variables (``engines/zones/resets.py``)."""

from functools import partial

from conclave.base.thresholds import threshold
from conclave.checking.adapters.explorer.zones.proof_budget import prove_with_diagrams
from conclave.checking.engine import has_bdd_library
from conclave.checking.zone_checkpoint import active_checkpoint
from conclave.engines.search.dead_cells import Resets
from conclave.engines.search.symmetry.renaming import cells_of
from conclave.engines.search.symmetry.resets import reset_values
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.clocks import owed_leader
from conclave.engines.zones.space import ZoneSpace
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import Predicate, TransitionSystem

DEAD_VARIABLES = "the analysis of dead variables"
_MAX_WORK = 0.3
"""Five nodes of Raft need half of this. Messages that carry lists need ten times as much, and then fail."""
_CHANGED_SHARE = 0.02
"""A model that clears its variables itself should not pay for a new beginning of its search."""
_SAMPLE = 10_000


def obstacle_to_resets(request: Request, automaton: Automaton) -> str:
    if request.options.get("no_symmetry"):
        return "--no-symmetry asks for all states"
    if active_checkpoint() is not None:  # it is found again by a hash of the steps, and stored ones have no resets
        return "the check has a checkpoint"
    if automaton.phases is not None:  # their diagrams are large, and the phases would have to be found again
        return "the model has a Timer or an Instant"
    return ""


def note_readers(control: TransitionSystem, questions: StateFormulas) -> None:
    """Add the predicates about time to the ``later_predicates``, which the compiler does only for the model's own."""
    outage = Predicate("a leader is owed", owed_leader(control), (), control.terms.false)
    control.later_predicates += [one for one in (*questions.predicates.values(), outage) if one.python is None]


def find_dead_variables(request: Request, control: TransitionSystem) -> Resets:
    """Return the resets that keep all predicates compiled so far; none if their proof is too much work."""
    if not has_bdd_library():
        return ()
    from conclave.engines.confluence.control_resets import find_resets

    return prove_with_diagrams(DEAD_VARIABLES, _MAX_WORK, partial(find_resets, control, request.memory)) or ()


def are_worthwhile(resets: Resets, space: ZoneSpace) -> bool:
    """Return whether the resets change enough of the locations so far. Few are merged before the search is deep."""
    system = space.system
    terms = system.terms
    cells = cells_of(terms, system)
    after = reset_values(terms, system, resets, cells)
    changes = (terms.not_(terms.eq(cells[cell], new)) for cell, new in after.items())
    (is_changed,) = space.evaluate([terms.or_(*changes)], space.locations[-_SAMPLE:])
    return bool(is_changed.mean() >= threshold(_CHANGED_SHARE, low=0.0))
