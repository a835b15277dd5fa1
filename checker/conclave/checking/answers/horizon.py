"""Withholds "holds" if a liveness property holds only because the horizon cuts off runs that make no progress.

It is also withheld if no run shows the property, since all fair runs end at the horizon too early: from the start,
or after a fault (``engines/liveness/horizon/doomed.py``).

The state graph yields candidates: states from which the goal may be unreachable
(``engines/liveness/horizon/no_progress.py``). Random walks continue beyond the horizon with wider bounds
(``goal_walks.py``). A walk that reaches a goal clears the candidate and its ancestors. If no walk
does, the property is neither proved nor refuted: it is unknown. ``refuting/walks/look.py`` then continues the run to
that candidate, and may find a loop that refutes it. The suites of ``raft-members`` and ``raft-joint`` need that.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial, reduce
from itertools import cycle
from operator import or_
from random import Random
from typing import TYPE_CHECKING, Any

import numpy as np

from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.checking.answers.failed_rounds import cut_after_failed_rounds
from conclave.engines.counterexamples.confirm import atom_function
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.graph.csr import BoolArray, region_of
from conclave.engines.liveness.graph.lasso import Lasso
from conclave.engines.liveness.graph.scc import trim
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.horizon.doomed import DoomedStates
from conclave.engines.liveness.horizon.formulas import TO_SINK, before_horizon, has_eventuality
from conclave.engines.liveness.horizon.no_progress import AttemptMasks, NoProgressCandidates
from conclave.engines.liveness.horizon.obligations import ProgressObligation, progress_obligations
from conclave.engines.liveness.run_graph import RunGraph, check_growing
from conclave.language.formulas.formula import (
    FALSE,
    Always,
    And,
    Atom,
    Eventually,
    Formula,
    Implies,
    Not,
    Or,
    StepAtom,
    atoms_of,
    is_ctl,
    is_propositional,
    step,
    steps_of,
)
from conclave.language.model import State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.expansion import active_repairs
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.horizon import HORIZON
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.election_properties import describe_standard_goal
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.reasons import detail, with_remedies
from conclave.semantics.results.scope_text import NO_FAULTS, describe_faults
from conclave.semantics.results.verdict import SEE_RUN, Stop, Verdict, horizon_of
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import Trace, with_waits

if TYPE_CHECKING:
    from conclave.checking.answers.goal_walks import WidenedModel

_IN_DOUBT = Atom("bound for the horizon")

# These trade two errors. With fewer candidates, a model that makes no progress may "hold up to the horizon". With fewer
# or shorter walks, a correct model becomes unknown. More of either slows every check that has candidates. No benchmark
# measures them: after a change, run ``conclave check``, whose suites record the verdicts of the shipped models.

MAX_CANDIDATES = 60
"""The candidates that are tried for each obligation. Few suffice, since clearing one clears all its ancestors."""
MAX_WEAK_CANDIDATES = 12
"""The same for *weak* ones, from which the horizon leaves no room to try each rule that it cuts off."""
WALK_LENGTHS = (25,) * 12 + (100,) * 2
"""A candidate stands only if walks of all these lengths miss the goal."""

_SEE_OR_WIDEN = Text(SEE_RUN, ", or widen the bounds if they are too narrow")
_NOTHING_KNOWN = detail(", so nothing is known of what happens eventually", ", and what follows is not checked")


def downgrade_without_progress(runs: RunGraph, formula: Formula, valuation: Valuation, verdict: Verdict) -> Verdict:
    """Return ``verdict``, or "unknown" with a trace to a candidate that cannot be cleared."""
    if runs.sink is None:
        return verdict

    for obligation in progress_obligations(formula):
        candidates = NoProgressCandidates(runs, valuation, obligation, is_ctl(formula))
        probe = _HorizonProbe(runs, candidates, obligation, is_ctl(formula))
        state = probe.find_uncleared()
        if state is None:
            continue

        path = candidates.path(state)
        trace = with_waits(replay(runs.exploration.model, *runs.decode_path(path.initial, path.steps)))
        when = f"after {plural(len(trace), 'step')}" if len(trace) else "from the start"
        goals = describe_standard_goal(type(trace.model), verdict.property) or _describe_goals(obligation.goals)
        cut_rules = " and ".join(candidates.cut_rules_from(state))
        room = detail(f", although there is room for {cut_rules}")
        problem = Text(f"{when}, no run reaches {goals} before ", horizon_of(verdict.limits), room)
        reason = with_remedies(problem, _SEE_OR_WIDEN)
        return _unknown(verdict, reason, trace)
    return verdict


def downgrade_without_evidence(runs: RunGraph, formula: Formula, valuation: Valuation, verdict: Verdict) -> Verdict:
    """Return "unknown" if all fair runs without faults end at the horizon, and one of them does so too early.

    Runs with faults do not count: if enough nodes crash, any election ends, and owes no leader.
    """
    if is_ctl(formula) or not has_eventuality(formula):
        return verdict

    fault, valuation = _with_faults(runs, formula, valuation)

    leaves = Eventually(fault | TO_SINK)
    if not runs.checker(valuation).holds(leaves) or check_growing(runs, runs.graph_for(formula), leaves, valuation):
        return verdict
    lasso = runs.cut_counterexample(before_horizon(formula) | before_horizon(Eventually(fault)), valuation)
    if lasso is None:
        return verdict

    initial, steps, _ = runs.lasso(lasso)
    faultless = " without faults" if describe_faults(runs.exploration.model) != NO_FAULTS else ""
    reason = with_remedies(_all_end_at_horizon(verdict, faultless), SEE_RUN)
    return _unknown(verdict, reason, replay(runs.exploration.model, initial, steps))


def downgrade_if_flapping(runs: RunGraph, formula: Formula, valuation: Valuation, verdict: Verdict) -> Verdict:
    """Return "unknown" if a run that the last tick ends has twice lost a goal that must last, after its last fault.

    The time of day never repeats, so such a run has no loop that could refute the formula.
    """
    if is_ctl(formula) or not ends_at_last_tick(verdict):
        return verdict
    fault, valuation = _with_faults(runs, formula, valuation)

    for goal in _lasting_goals(formula):
        flaps: Formula = Eventually(TO_SINK)
        for state in (~goal, goal, ~goal, goal):  # from the last to the first
            flaps = state & Eventually(flaps)
        lasso = runs.cut_counterexample(~Eventually(Always(~fault) & flaps), valuation)
        if lasso is not None:
            initial, steps, _ = runs.lasso(lasso)
            losses = " is lost again and again without a further fault, up to "
            problem = Text(_lasting_goal(verdict), losses, detail("the last tick", "the end of the search"))
            trace = replay(runs.exploration.model, initial, steps)
            return _unknown(verdict, with_remedies(problem, SEE_RUN), trace)
    return verdict


def downgrade_if_unsteady(runs: RunGraph, formula: Formula, valuation: Valuation, verdict: Verdict) -> Verdict:
    """Return "unknown" if timers and messages alone can end a steady state, and go on to the horizon.

    A contest that returns with each heartbeat has no loop if each lost contest takes a new term.
    """
    timing = timing_of(runs.exploration.model)
    goals = [goal for goal in _lasting_goals(formula) if is_propositional(goal) and not steps_of(goal)]
    if not timing.has_durations or not goals:
        return verdict
    graph = runs.graph
    goal = reduce(or_, goals)
    runs.require_symmetric(goal)
    is_met = valuation.states(goal, graph.states)

    is_timed = runs.labels_of(lambda rule: rule.is_fair and (timing.is_urgent(rule) or timing.ends_wait(rule)))
    is_repair = runs.labels_of(lambda rule: rule.name in active_repairs(runs.exploration.model))
    candidates = runs.core & is_met & ~graph.origins(graph.labeled(is_repair))
    is_steady = trim(graph.offsets, graph.targets, region_of(candidates), (graph.labels, is_timed)).core
    reaches = partial(exists_until, graph, labels=is_timed)
    is_cut_off = graph.origins(runs.transitions_of(lambda rule: rule is HORIZON))
    is_unsteady = is_steady & reaches(~is_met & reaches(is_cut_off))
    if not is_unsteady.any():
        return verdict
    reason = Text(
        detail("after this run, "),
        _lasting_goal(verdict),
        " can be lost at any time without a fault, until a bound stops time",
    )
    return _unknown(verdict, reason, runs.exploration.trace(int(np.argmax(is_unsteady))))


def downgrade_if_rounds_fail(runs: RunGraph, formula: Formula, valuation: Valuation, verdict: Verdict) -> Verdict:
    """Return "unknown" if a run that misses a goal ends at the horizon for neither a fault nor a tie."""
    if is_ctl(formula) or not timing_of(runs.model).has_durations:
        return verdict
    in_doubt = cut_after_failed_rounds(runs, formula, valuation)
    if not in_doubt.any():
        return verdict

    valuation = replace(valuation, atoms={**valuation.atoms, _IN_DOUBT.name: in_doubt[:-1]})
    excused = before_horizon(formula) | ~Eventually(_IN_DOUBT & TO_SINK)
    lasso = runs.cut_counterexample(excused, runs.extend_valuation(formula, valuation))
    if lasso is None:
        return verdict
    trace = replay(runs.model, *runs.decode_path(lasso.initial, lasso.prefix))
    reason = with_remedies(
        "rounds fail without a fault or a tie until a bound cuts them off, and may fail forever", SEE_RUN
    )
    return _unknown(verdict, reason, trace)


def downgrade_if_doomed(
    runs: RunGraph, formula: Formula, witness: Formula | None, valuation: Valuation, verdict: Verdict
) -> Verdict:
    """Return "unknown" if, from some point on, all fair runs end at the horizon, and one does so too early.

    ``downgrade_without_progress`` suffices for the goals that need not last.

    valuation: that of the formula and of the witness.
    """
    if runs.sink is None or not _lasting_goals(formula) or ends_at_last_tick(verdict):
        return verdict
    fault, valuation = _with_faults(runs, formula, valuation)
    in_doubt = DoomedStates(runs, formula, valuation, _lasting_goals(formula)).in_doubt(witness)
    if not in_doubt.any():
        return verdict

    valuation = replace(valuation, atoms={**valuation.atoms, _IN_DOUBT.name: in_doubt})
    lasso = runs.cut_counterexample(before_horizon(formula) | ~Eventually(_IN_DOUBT & Always(~fault)), valuation)
    if lasso is None:
        return verdict

    trace = replay(runs.exploration.model, *runs.decode_path(lasso.initial, lasso.prefix))
    length = next(k for k, state in enumerate(lasso.states) if in_doubt[state])
    problem = Text(f"after {plural(length, 'step')}, ", _all_end_at_horizon(verdict, " without a further fault"))
    reason = with_remedies(problem, _SEE_OR_WIDEN)
    return _unknown(verdict, reason, trace)


def downgrade_for_cut_trap(runs: RunGraph, lasso: Lasso, verdict: Verdict) -> Verdict:
    """Return "unknown" for a claim with probability 1, given a loop from ``TrapSearch.cut_lasso``."""
    initial, steps, start = runs.lasso(lasso)
    loop = f"steps {start + 1} to {len(steps)} of this run can be repeated, and after other random outcomes a scheduler"
    ends = detail(f"{loop} can go on to ", "whatever the random outcomes, some order of steps loops or reaches ")
    problem = Text(ends, horizon_of(verdict.limits), ", so the probability may be below 1")
    reason = with_remedies(problem, "leave out the numbers that only a bound reads")
    return _unknown(verdict, reason, replay(runs.exploration.model, initial, steps))


def _all_end_at_horizon(verdict: Verdict, which: str) -> str:
    return Text(f"every fair run{which} ends at ", horizon_of(verdict.limits), _NOTHING_KNOWN)


def _lasting_goal(verdict: Verdict) -> str:
    return "the leader" if verdict.property == "recovery" else "the goal"


def _lasting_goals(formula: Formula) -> list[Formula]:
    """Return the conditions of which a formula demands that they eventually hold permanently."""
    match formula:
        case Eventually(Always(goal)):
            return [goal]
        case Implies(_, right):
            return _lasting_goals(right)
        case Or() | And():
            return [goal for part in formula.parts for goal in _lasting_goals(part)]
    return []


def _with_faults(runs: RunGraph, formula: Formula, valuation: Valuation) -> tuple[Formula, Valuation]:
    """Return the formula of a step that is a fault, and a valuation that also knows it and the horizon."""
    faults = [rule.name for rule in runs.exploration.model.rules if rule.kind is RuleKind.FAULT]
    fault = step(*faults) if faults else FALSE
    valuation = Valuation(valuation.atoms, {**valuation.steps, **{n: runs.step_mask(n) for n in steps_of(fault)}})
    return fault, runs.extend_valuation(formula, valuation)


def _unknown(verdict: Verdict, reason: str, trace: Trace) -> Verdict:
    position = trace.steps[-1].position if trace.steps else None
    unknown = verdict.as_unknown(Stop(Cause.HORIZON, reason))
    return replace(unknown, trace=trace, position=position)


def _describe_goals(goals: Sequence[Formula]) -> str:
    """Format the goals. Exemptions such as "no leader can be elected" are omitted if there are other goals."""
    parts = [part for goal in goals for part in _disjuncts(goal)]
    shown = dict.fromkeys([part for part in parts if not isinstance(part, Not | StepAtom)] or parts)
    return " or ".join(f"'{part}'" for part in shown)


def _disjuncts(goal: Formula) -> list[Formula]:
    if isinstance(goal, Or):
        return [*_disjuncts(goal.left), *_disjuncts(goal.right)]
    return [goal]


def _strongest(candidates: BoolArray, attempts: AttemptMasks) -> BoolArray:
    """Return those with the most room before the horizon, which is then the least likely to be why they fail."""
    for has_room in (attempts.every_rule, attempts.twice):
        if (candidates & has_room).any():
            candidates = candidates & has_room
    return candidates


class _HorizonProbe:
    """Searches beyond the horizon for the goals of one obligation. ``any_rule``: also take unfair steps."""

    def __init__(
        self, runs: RunGraph, candidates: NoProgressCandidates, obligation: ProgressObligation, any_rule: bool
    ) -> None:
        self._runs = runs
        self._candidates = candidates
        self._goals = obligation.goals
        self._avoids_faults = obligation.avoids_faults
        self._any_rule = any_rule
        self._random = Random(0)

    def find_uncleared(self) -> int | None:
        """Return a shallow candidate that no walk clears, or None if none is found."""
        attempts = self._candidates.by_attempts()
        if not attempts.once.any():
            return None

        is_strong = attempts.every_rule
        todo = (attempts.once if Traits.of(self._runs.exploration.model).has_editable_rules else is_strong).copy()
        depth = self._candidates.depth
        best = None
        weak = 0
        for k in range(MAX_CANDIDATES):
            if not (todo & is_strong).any():
                weak += 1
            if not todo.any() or weak > MAX_WEAK_CANDIDATES:
                break

            # The nearest candidate has the shortest trace, but a random one has more ancestors to clear. So they
            # alternate. Once a candidate stands, only a nearer one is of interest.
            states = np.flatnonzero(_strongest(todo, attempts) if best is None else todo)
            is_nearest = k % 2 == 0 or best is not None
            if is_nearest:
                state = int(states[np.argmin(depth[states])])
            else:
                state = int(states[self._random.randrange(states.size)])

            cleared = self._try_to_clear(state)
            if cleared is not None:
                todo &= ~cleared
            elif is_nearest:
                return state
            else:
                best = state
                todo &= is_strong & (depth < depth[state])
        return best

    @cached_property
    def wide(self) -> WidenedModel:
        from conclave.checking.answers.goal_walks import WidenedModel

        return WidenedModel(self._runs.exploration.model)

    def _try_to_clear(self, state: int) -> BoolArray | None:
        """Walk beyond the horizon from ``state``. Return the cleared states, or None if no walk succeeds."""
        wide = self.wide
        ends = self._candidates.horizon_states_from(state)
        normal = [rule for rule in wide.model.rules if rule.kind is not RuleKind.FAULT]
        fair = [rule for rule in normal if rule.is_fair]
        allowed = normal if self._avoids_faults else wide.model.rules
        rule_sets = (fair, normal, normal, allowed) if self._any_rule else (fair,)

        for steps, rules in zip(WALK_LENGTHS, cycle(rule_sets)):
            end = int(ends[self._random.randrange(ends.size)])
            names = {rule.name for rule in rules}
            if wide.walks_to(self._runs.exploration.state(end), names, self._is_goal, steps, self._random):
                return self._candidates.ancestors(end)
        return None

    def _is_goal(self, step: Step, state: State) -> bool:
        try:
            return any(self._goals_met(step, state))
        except ModelFault:
            return False

    def _goals_met(self, step: Step, state: State) -> Iterator[bool]:
        wide = self.wide
        for goal, parts in zip(self._goals, self._parts_of_goals, strict=True):
            if isinstance(goal, StepAtom):
                yield any(name.matches(step.rule, step.arguments) for name in parts)
            else:
                values = {atom.name: np.array([wide.holds(atom, atom_function(atom), state)]) for atom in parts}
                yield bool(Valuation(values, {}).states(goal, 1)[0])

    @cached_property
    def _parts_of_goals(self) -> list[list[Any]]:
        model = self.wide.model
        parts: list[list[Any]] = []
        for goal in self._goals:
            if isinstance(goal, StepAtom):
                parts.append(list(parse_step_names(model, goal.name)))
            else:
                parts.append(list(atoms_of(goal).values()))
        return parts
