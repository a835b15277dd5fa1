"""The offsets of wall clocks as an artificial limit: which results depend on it, and how it is widened."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import pairwise

from conclave.base.deadline import GaveUp
from conclave.base.errors import ModelMistake, UsageError
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.election import has_leaders
from conclave.language.faults.skew import OFFSET_VARIABLES, is_clock_step, skew_of, tried_offsets, with_offsets
from conclave.language.formulas.formula import atoms_of
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.reuse import kept_systems
from conclave.semantics.interpreter.clocked_steps import is_owed_a_leader
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.widening import FACTORS
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and
from conclave.semantics.transitions.expr import Expr, Op, cells_in, postorder
from conclave.semantics.transitions.system import TransitionSystem

_MAX_PARTS = 32
"""The skew is divided into at most so many. Each offset adds cuts, and an instant has room for 64."""
_MAX_COMBINATIONS = 3200
"""Each combination of offsets is an initial state. This allows five offsets for five clocks."""
_MAX_THRESHOLDS = 2
_MAX_LISTED = 7


def offset_cutoffs(found: Run, proof: Verdict) -> Iterator[Cutoff]:
    """Yield the limit, if an offset that has not been tried may change the verdict."""
    offsets = tried_offsets(found.model)
    if len(offsets) > skew_of(found.model):
        return
    names = tuple(verdict.property for verdict in found.verdicts)
    if proof.property not in _independent(found.model, names):
        is_widest = {*offsets}.issuperset(_evenly(skew_of(found.model), _MAX_PARTS))
        yield Cutoff(CutoffKind.OFFSETS, describe_offsets(offsets), is_widest=is_widest)


def _evenly(skew: int, parts: int) -> list[int]:
    return [skew * part // parts for part in range(parts)]


def describe_offsets(offsets: tuple[int, ...]) -> str:
    if len(offsets) <= _MAX_LISTED:
        return f"for the clock offsets {join_with_and([*map(str, offsets)])}"
    gap = max(high - low for low, high in pairwise(offsets))
    return f"for {len(offsets)} clock offsets from 0 to {offsets[-1]}, at most {gap} apart"


def with_more_offsets(model: Model, factor: int, is_demanded: bool) -> Model:
    """Return a copy that divides the skew into ``factor`` parts, and tries the thresholds of the model, too.

    Unless the user has demanded that many, the parts are few enough for a short search.
    """
    skew = skew_of(model)
    parts = min(factor, _MAX_PARTS)
    if not is_demanded:
        clocks = sum(model.variables[name].width for name in OFFSET_VARIABLES if name in model.variables)
        affordable = (fewer for fewer in (2, *FACTORS) if (min(fewer, skew) + 1) ** clocks <= _MAX_COMBINATIONS)
        parts = min(parts, max(affordable, default=1))
    thresholds = sorted({number for system in kept_systems() for number in _thresholds(system) if 0 < number < skew})
    return with_offsets(model, [*_evenly(skew, parts), *thresholds[-_MAX_THRESHOLDS:]])


def _thresholds(system: TransitionSystem) -> Iterator[int]:
    """Yield the largest difference of clocks that each test against a constant tolerates."""
    offsets = _offset_cells(system)
    roots = [*_conditions(system), *(new for step in system.instances for new in step.updates.values())]
    for expr in postorder([*roots, *(predicate.value for predicate in system.predicates)]):
        if expr.op not in (Op.LE, Op.LT):
            continue
        left, right = expr.args
        if not (left.is_const or right.is_const) or offsets.isdisjoint(cells_in([expr])):
            continue
        below = right.data - (expr.op is Op.LT) if right.is_const else left.data - (expr.op is Op.LE)
        yield min(abs(below), abs(below + 1))


@lru_cache(maxsize=4)
def _independent(model: Model, names: tuple[str, ...]) -> frozenset[str]:
    """Return those of the properties that no offset can influence."""
    if any(_is_influenced(system, []) for system in kept_systems() if type(system.model) is type(model)):
        return frozenset()
    try:
        system, observed = _observations(model, names)
    except GaveUp, ModelMistake, UsageError:
        return frozenset()
    return frozenset(name for name, roots in observed.items() if not _is_influenced(system, roots))


def _observations(model: Model, names: tuple[str, ...]) -> tuple[TransitionSystem, dict[str, list[Expr]]]:
    """Compile the model, and return with it what each property asks of a state."""
    selection = select_properties(model, names)
    system = compile_model(control_copy(model), list(selection.states))
    of_failover = [system.compile_predicate("a leader is owed", is_owed_a_leader)] if has_leaders(model) else []
    predicates = {predicate.name: [predicate] for predicate in system.predicates}
    if TIME_LIMIT in predicates:
        predicates[TIME_LIMIT] += of_failover
    for prop, formula in selection.temporal:
        atoms = atoms_of(resolve_atoms(model, formula)).values()
        compiled = [system.compile_predicate(atom.name, atom.predicate, atom.arguments) for atom in atoms]
        predicates[prop.name] = [*compiled, *of_failover]

    errors = [predicate.error for asked in predicates.values() for predicate in asked]
    observed = {name: [*errors, *(predicate.value for predicate in asked)] for name, asked in predicates.items()}
    return system, observed | {NO_MODEL_ERROR.name: errors}


def _is_influenced(system: TransitionSystem, observed: Iterable[Expr]) -> bool:
    """Return whether an offset lies in the cone of influence of the observed values, or of the choice of steps."""
    updates = defaultdict(list)
    for step in system.instances:
        for cell, new in step.updates.items():
            updates[cell].append(new)
    cone = set[int]()
    of_time = timing_of(system.model).variables.keys() - OFFSET_VARIABLES
    added = cells_in([*observed, *_conditions(system)])
    added |= {cell for name in of_time for cell in system.places[name][1]}
    while added:
        cone |= added
        added = cells_in(new for cell in added for new in updates[cell]) - cone
    return not cone.isdisjoint(_offset_cells(system))


def _conditions(system: TransitionSystem) -> Iterator[Expr]:
    """Yield what decides which steps are taken, and when. Some clock step is enabled whatever the offsets are."""
    for step in system.instances:
        if not is_clock_step(system.rules[step.rule]):
            yield from (step.guard, step.error)
    if system.start is not None:
        yield from (system.start.value, system.start.error)
    yield from (step.condition for step in system.cut_off)
    if (deadlines := system.deadlines) is not None:
        yield from (part for timer in deadlines.timers.values() for part in timer[1:])
        yield from (*deadlines.receivable.values(), *deadlines.overdue.values())


def _offset_cells(system: TransitionSystem) -> set[int]:
    return {cell.number for cell in system.cells if cell.variable in OFFSET_VARIABLES}
