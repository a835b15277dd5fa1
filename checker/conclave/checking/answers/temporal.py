"""Verdicts on temporal properties (LTL and CTL), decided on the state graph of a complete exploration.

``temporal_verdict`` evaluates the formula's atoms in all states, and has ``engines/liveness/`` decide it under
fairness. A counterexample is a lasso, a bad prefix, or a path to a dead end; the interpreter replays and confirms it.
For a claim with probability 1, a loop with random choices or durations counts only if chance cannot force the run out.

A formula that holds is tested further. It is marked if it holds vacuously, and becomes *unknown* if it holds only
because the horizon cuts runs off (``horizon.py``), or if a timeout can starve.

For example, take ``eventually(has_leader)``. Its one *atom*, ``has_leader``, is evaluated in each state. A fair cycle
that a run reaches without ever having a leader refutes the formula: the path and the cycle are the lasso.
"""

import time
from collections.abc import Sequence
from dataclasses import replace
from weakref import WeakKeyDictionary

from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault
from conclave.base.text import Text
from conclave.checking.answers.excused_recovery import ALWAYS_EXCUSED, is_always_excused
from conclave.checking.answers.fair_choices import assumed_choices
from conclave.engines.liveness.decide import TemporalResult
from conclave.engines.liveness.graph.lasso import Lasso
from conclave.engines.liveness.graph.valuation import Valuation, initially_met_goal
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.liveness.run_graph import LabeledGraph, RunGraph, check_growing
from conclave.language.data.lifted_bounds import has_known_progress
from conclave.language.data.variant import variant_of
from conclave.language.formulas.formula import Atom, Formula, always_eventually, atoms_of, is_ctl, steps_of
from conclave.language.properties import TemporalProperty
from conclave.language.timeouts.expansion import with_endless_ties
from conclave.language.timeouts.settling import tying_timeouts
from conclave.language.timeouts.timing import timing_of
from conclave.questions.unknown import starved
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.election_properties import describe_standard_goal
from conclave.semantics.results.fairness import strongly_fair_rules
from conclave.semantics.results.reasons import detail
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Outcome, Stop, Verdict, VerdictBuilder, met_initially
from conclave.semantics.traces.random_loops import (
    PartialDraw,
    drawn_timers,
    needs_trap,
    random_rules_in_loop,
    refutable_by_one_run,
)
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT, none_starves
from conclave.semantics.traces.trace import Trace
from conclave.specs.election import recovery
from conclave.verdicts.violations import confirm_violation, formula_errors

_TRAPPED = Atom("chance does not stop the ties")
_UNCLEAR = Stop(Cause.UNBOUNDED, "saturated gaps do not tell whether chance ends a loop", Safeguard.UNCLEAR_CHANCE)

_STARVING_RUNS: WeakKeyDictionary[RunGraph, Trace | None] = WeakKeyDictionary()
"""The result of the search for a starved timeout, which all properties of a graph share."""


def temporal_verdict(runs: RunGraph, prop: TemporalProperty, formula: Formula, builder: VerdictBuilder) -> Verdict:
    """Decide one property. The interpreter confirms a counterexample.

    Raise ``ModelMistake`` if the formula cannot be decided, and ``MemoryError`` if the product graph does not fit.
    """
    started = time.perf_counter()
    with formula_errors(prop):
        verdict = _decide_property(runs, prop, resolve_atoms(runs.model, formula), builder)
    # A lasso is judged by itself. Every other verdict is about all runs, of which a starved timeout hides some.
    is_about_all_runs = verdict.outcome is Outcome.HOLDS or (verdict.outcome is Outcome.VIOLATED and is_ctl(formula))
    timing = timing_of(runs.model)
    if is_about_all_runs and timing.has_timeouts and (trace := starving_run(runs)) is not None:
        verdict = starved(replace(verdict, trace=trace))
    if verdict.outcome is Outcome.HOLDS and not is_ctl(formula) and tying_timeouts(runs.model.rules):
        from conclave.checking.answers.endless_ties import unless_ties_are_endless

        verdict = unless_ties_are_endless(runs, verdict)
    is_own_ltl = not is_ctl(formula) and prop is not NO_STARVED_TIMEOUT
    if verdict.outcome is Outcome.HOLDS and is_own_ltl and timing.random_timeouts(runs.model.rules):
        verdict = _decide_with_lasting_ties(runs, prop, verdict)
    if verdict.outcome is Outcome.HOLDS and is_own_ltl and not verdict.is_almost_sure:
        formula = resolve_atoms(runs.model, formula)
        choices = assumed_choices(runs, formula, valuation_of(runs, formula))
        verdict = verdict.revise_proof(assumptions=(*verdict.assumptions, *choices))
    if verdict.outcome is Outcome.HOLDS and prop is not NO_STARVED_TIMEOUT and strongly_fair_rules(runs.model):
        from conclave.checking.answers.weak_fairness import rules_that_may_be_weak

        resolved = resolve_atoms(runs.model, formula)
        weak = rules_that_may_be_weak(runs, lambda weakened: decide(weakened, resolved).holds)
        verdict = verdict.revise_proof(weak_suffices_for=weak)
    # ``further/tied_outages.py`` and ``isolated_failover.py`` need the figure even if recovery is not checked.
    needs_figure = timing.leader_within is not None or variant_of(runs.model).counts_isolation
    has_figure = prop.function is recovery or (prop is NO_STARVED_TIMEOUT and needs_figure)
    is_repeated = variant_of(runs.model).requires_lasting_leader  # the first search has found the figure
    if verdict.outcome is Outcome.HOLDS and has_figure and timing.has_durations and not is_repeated:
        from conclave.checking.answers.failover import longest_failover

        verdict = verdict.revise_proof(failover=longest_failover(runs, timing))
    return replace(verdict, seconds=time.perf_counter() - started)


def _decide_with_lasting_ties(runs: RunGraph, prop: TemporalProperty, verdict: Verdict) -> Verdict:
    """Decide a property that holds if ties stop for the runs in which chance does not stop them."""
    from conclave.checking.answers.lasting_ties import states_with_lasting_ties, traps_with_ties

    if not states_with_lasting_ties(runs).any():
        return verdict
    model = with_endless_ties(runs.model)
    unexcused = prop.formula(model)
    assert isinstance(unexcused, Formula)
    formula = resolve_atoms(runs.model, unexcused)
    runs.evaluate([*atoms_of(formula).values()])
    valuation = valuation_of(runs, formula)
    traps = traps_with_ties(runs, formula, valuation)
    if not traps.any():
        return verdict

    valuation = replace(valuation, atoms={**valuation.atoms, _TRAPPED.name: traps})
    lasso = decide(runs, formula | always_eventually(~_TRAPPED), valuation).lasso
    if lasso is None:
        return verdict
    trace = replay(model, *runs.lasso(lasso))
    if (prop.is_almost_sure and random_rules_in_loop(trace)) or not timing_of(model).has_durations:
        contest = Text("the race in ", detail("this", "a"), " loop returns whichever durations are drawn")
        reason = Text(contest, ", so its ties may never stop")
        return replace(verdict.as_unknown(Stop(Cause.INCONCLUSIVE, reason)), trace=trace)
    return confirm_violation(
        replace(verdict, vacuous=None), trace, prop, resolve_atoms(model, unexcused), is_trapped=True
    )


def starving_run(runs: RunGraph) -> Trace | None:
    """Return a fair run in which a timeout never expires, if there is one."""
    model = runs.model
    if runs not in _STARVING_RUNS:
        formula = none_starves(model)
        runs.evaluate([*atoms_of(formula).values()])
        lasso = decide(runs, formula).lasso
        _STARVING_RUNS[runs] = None if lasso is None else replay(model, *runs.lasso(lasso))
    return _STARVING_RUNS[runs]


def _decide_property(runs: RunGraph, prop: TemporalProperty, formula: Formula, builder: VerdictBuilder) -> Verdict:
    witness = witness_of(runs, prop)
    formulas = [formula] if witness is None else [formula, witness]
    runs.evaluate([atom for f in formulas for atom in atoms_of(f).values()])
    for part in formulas:
        error = _predicate_error(runs, prop, part, builder)
        if error is not None:
            return error

    verdict = builder.build(prop, Outcome.HOLDS)
    result = decide(runs, formula)
    cut_trap = None
    if prop.is_almost_sure and not result.holds:
        if _has_inexact_gaps(runs):
            return _refute_without_traps(runs, prop, formula, verdict)
        result, cut_trap = _decide_almost_surely(runs, prop, formula, result)
    if not result.holds:
        trace = _replay_result(runs, formula, result)
        if needs_trap(prop, trace) and drawn_timers(runs.model):
            return _decide_for_any_durations(runs, prop, formula, verdict, trace)
        return confirm_violation(verdict, trace, prop, formula, is_trapped=prop.is_almost_sure)

    verdict = replace(verdict, vacuous=result.vacuous)
    if verdict.vacuous is None:
        verdict = with_vacuity(runs, prop, formula, verdict)
    if runs.sink is None or has_known_progress(runs.exploration.system.model):
        return verdict
    if variant_of(runs.model).barred:  # it only asks for a counterexample, and barred steps end runs on purpose
        return verdict

    from conclave.checking.answers.horizon import (
        downgrade_for_cut_trap,
        downgrade_if_doomed,
        downgrade_if_flapping,
        downgrade_if_rounds_fail,
        downgrade_if_unsteady,
        downgrade_without_evidence,
        downgrade_without_progress,
    )

    valuation = valuation_with_witness(runs, formula, witness)
    for test in (downgrade_without_progress, downgrade_without_evidence, downgrade_if_flapping, downgrade_if_unsteady):
        if verdict.outcome is Outcome.HOLDS:
            verdict = test(runs, formula, valuation, verdict)
    if verdict.outcome is Outcome.HOLDS:
        verdict = downgrade_if_doomed(runs, formula, witness, valuation, verdict)
    if verdict.outcome is Outcome.HOLDS:
        verdict = downgrade_if_rounds_fail(runs, formula, valuation, verdict)
    if verdict.outcome is Outcome.HOLDS and cut_trap is not None:
        return downgrade_for_cut_trap(runs, cut_trap, verdict)
    return verdict


def _has_inexact_gaps(runs: RunGraph) -> bool:
    """Return whether a step has several successors, among which neither chance nor the scheduler picks."""
    gaps = runs.exploration.system.gaps
    return gaps is not None and bool(gaps.has_choice)


def _refute_without_traps(runs: RunGraph, prop: TemporalProperty, formula: Formula, verdict: Verdict) -> Verdict:
    """Refute a claim with probability 1 by a loop that chance cannot end, or leave it to zones or to a bound."""
    result = decide(runs, refutable_by_one_run(prop, formula, runs.model))
    if not result.holds and not needs_trap(prop, trace := _replay_result(runs, formula, result)):
        return confirm_violation(verdict, trace, prop, formula)
    return verdict.as_unknown(_UNCLEAR)


def _decide_almost_surely(
    runs: RunGraph, prop: TemporalProperty, formula: Formula, violation: TemporalResult
) -> tuple[TemporalResult, Lasso | None]:
    """Decide whether a formula that some fair run violates still holds with probability 1.

    If it does, also return a loop that only the horizon may keep from being a trap.
    """
    if not random_rules_in_loop(_replay_result(runs, formula, violation)):
        return violation, None

    from conclave.engines.probability.almost_sure import TrapSearch

    try:
        search = TrapSearch(runs, formula, valuation_of(runs, formula))
    except PartialDraw:  # only a loop without random choices needs no probabilities
        without_chance = decide(runs, refutable_by_one_run(prop, formula, runs.model))
        if without_chance.holds:
            raise
        return without_chance, None
    if not search.traps.any():
        return TemporalResult(True), search.cut_lasso()

    # A loop without random choices speaks for itself, so a saved one needs no search.
    without_chance = decide(runs, refutable_by_one_run(prop, formula, runs.model))
    if not without_chance.holds:
        return without_chance, None
    return TemporalResult(False, lasso=search.lasso()), None


def _decide_for_any_durations(
    runs: RunGraph, prop: TemporalProperty, formula: Formula, verdict: Verdict, suspect: Trace
) -> Verdict:
    """Decide a claim with probability 1 that ``suspect`` would refute if the scheduler picked the random durations."""
    from conclave.engines.probability.almost_sure import TrapSearch

    lasso = TrapSearch(runs, formula, valuation_of(runs, formula), draws_durations=True).untied_lasso()
    if lasso is not None:
        trace = _replay_result(runs, formula, TemporalResult(False, lasso=lasso))
        return confirm_violation(verdict, trace, prop, formula, is_trapped=True)
    return as_unlucky(confirm_violation(verdict, suspect, prop, formula, is_trapped=True))


def as_unlucky(violation: Verdict) -> Verdict:
    """Return the violation of a claim with probability 1 as unknown, since other durations may end its loop."""
    reason = Text(
        "only loops that repeat random durations were found, and these may have probability 0",
        detail("; Conclave proves no claim with probability 1 that depends on such durations"),
    )
    return violation.as_unknown(Stop(Cause.INCONCLUSIVE, reason))


def with_vacuity(runs: LabeledGraph, prop: TemporalProperty, formula: Formula, verdict: Verdict) -> Verdict:
    """Add the reason to the verdict if the formula holds only vacuously."""
    if reason := missing_occasion(runs, prop):
        return replace(verdict, vacuous=reason)

    met = initially_met_goal(runs.graph, formula, valuation_of(runs, formula))
    if met is not None:
        return met_initially(verdict, met)
    return verdict


def missing_occasion(runs: LabeledGraph, prop: TemporalProperty) -> str | None:
    """Return why no run puts a property with a witness to the test, or None."""
    witness = witness_of(runs, prop)
    if witness is None:
        return None
    valuation = valuation_of(runs, witness)
    if not runs.holds_somewhere(witness, valuation):
        return prop.hints.vacuity(runs.model) or f"no run has a moment with {witness}"
    if prop.function is recovery and is_always_excused(runs, witness, valuation):
        return ALWAYS_EXCUSED
    return None


def witness_of(runs: LabeledGraph, prop: TemporalProperty) -> Formula | None:
    model = runs.model
    witness = prop.witness(model)
    return None if witness is None else resolve_atoms(model, witness)


def evaluate_all(runs: RunGraph, properties: Sequence[tuple[TemporalProperty, Formula]]) -> None:
    """Evaluate the predicates of all properties in one pass over the states. May raise ``ModelMistake``."""
    atoms: list[Atom] = []
    for prop, formula in properties:
        with formula_errors(prop):
            witness = witness_of(runs, prop)
            formula = resolve_atoms(runs.model, formula)
            atoms += atoms_of(formula).values()
        if witness is not None:
            atoms += atoms_of(witness).values()

    model = runs.model
    if properties and timing_of(model).has_timeouts:
        atoms += atoms_of(none_starves(model)).values()
    if timing_of(model).has_durations and any(prop.function is recovery for prop, _ in properties):
        from conclave.checking.answers.failover import LEADERLESS

        atoms.append(LEADERLESS)
    if properties and timing_of(model).has_durations and runs.sink is not None:
        from conclave.checking.answers.failed_rounds import STALLED

        atoms.append(STALLED)
    runs.evaluate(atoms)


def decide(runs: RunGraph, formula: Formula, valuation: Valuation | None = None) -> TemporalResult:
    """Decide a formula whose predicates have been evaluated."""
    valuation = runs.extend_valuation(formula, valuation or valuation_of(runs, formula))
    try:
        result = runs.decide(formula, valuation)
        if result.holds and not is_ctl(formula):
            return check_growing(runs, runs.graph_for(formula), formula, valuation) or result
        return result
    except AssertionError as bug:
        raise ReplayError(str(bug)) from None


def valuation_of(runs: LabeledGraph, formula: Formula) -> Valuation:
    return Valuation(
        {name: runs.values(atom).holds for name, atom in atoms_of(formula).items()},
        {name: runs.step_mask(name) for name in steps_of(formula)},
    )


def valuation_with_witness(runs: RunGraph, formula: Formula, witness: Formula | None) -> Valuation:
    own = valuation_of(runs, formula)
    further = own if witness is None else valuation_of(runs, witness)
    return Valuation({**further.atoms, **own.atoms}, {**further.steps, **own.steps})


def _predicate_error(
    runs: RunGraph, prop: TemporalProperty, formula: Formula, builder: VerdictBuilder
) -> Verdict | None:
    """Return a model-error verdict if a predicate of the formula fails in a reachable state."""
    exploration = runs.exploration
    for atom in atoms_of(formula).values():
        number = runs.values(atom).error_state
        if number < 0:
            continue
        from conclave.engines.counterexamples.confirm import atom_function

        trace = exploration.trace(number)
        try:
            Interpreter(exploration.model).evaluate(atom_function(atom), trace.states[-1])
        except ModelFault as error:
            return builder.model_error(prop, error, trace, f"the predicate '{atom}' cannot be evaluated: ")
        raise ReplayError(f"the explorer cannot evaluate '{atom}' in a state where the interpreter can")
    return None


def unreached_goal_note(runs: RunGraph, prop: TemporalProperty, formula: Formula) -> str:
    """Return a note if a goal that should stay reachable holds in no state before the horizon."""
    if runs.sink is None:
        return ""
    from conclave.engines.counterexamples.confirm import reachability_goal
    from conclave.engines.counterexamples.wording import describe_true

    goal = reachability_goal(resolve_atoms(runs.model, formula))
    if goal is None or runs.holds_somewhere(goal, valuation_of(runs, goal)):
        return ""
    standard = describe_standard_goal(type(runs.model), prop.name)
    missing = f"no state has {standard}" if standard else f"{describe_true(goal)} in no state"
    return f"{prop.name} holds only because runs get to the horizon: before it, {missing}"


def _replay_result(runs: RunGraph, formula: Formula, result: TemporalResult) -> Trace:
    from conclave.engines.counterexamples.confirm import counts_steps, predicates_of
    from conclave.semantics.traces.inner_states import replay_in_waits

    loop_start: int | None = None
    if result.lasso is None:
        assert result.path is not None
        initial, steps = runs.decode_path(result.path.initial, result.path.steps)
    else:
        initial, steps, loop_start = runs.lasso(result.lasso)
        if runs.is_cut_short(result.lasso):  # the model has no such loop, so a finite prefix must refute the formula
            loop_start = None

    if counts_steps(formula):
        return replay(runs.model, initial, steps, loop_start)
    return replay_in_waits(runs.model, initial, steps, loop_start, predicates_of(formula))
