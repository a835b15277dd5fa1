"""Decides whether termination or recovery holds with probability 1 under every fair scheduler.

The scheduler knows the whole past, but not the outcome of the next random choice. Almost every run eventually stays in
an end component, and takes all of its branches infinitely often. So the formula fails with a probability above 0 if
and only if a *trap* is reachable: a fair end component on which it is false. The values of the probabilities do not
matter. A step that a bound cuts off leaves every end component, so the horizon may break a trap: ``cut_lasso`` looks
for what is left of one. A graph of representatives can show only that there is no trap.
"""

from dataclasses import replace
from functools import cached_property

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.base.errors import UsageError
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.decide import TemporalChecker
from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int64Array, region_of
from conclave.engines.liveness.graph.lasso import Lasso, path_along
from conclave.engines.liveness.graph.shortest_paths import breadth_first
from conclave.engines.liveness.graph.stuttering import StutteringGraph
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl.shapes import conjunction
from conclave.engines.liveness.run_graph import RunGraph, check_growing
from conclave.engines.liveness.symmetry.quotient_graph import QuotientGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph
from conclave.engines.probability.end_components import find_traps, maximal_end_components
from conclave.engines.probability.mdp import ModelMdp, build_unweighted_mdp
from conclave.engines.probability.random_durations import with_random_durations
from conclave.language.formulas.formula import Atom, Eventually, Formula, eventually_always
from conclave.language.formulas.negation_normal_form import Nnf, to_nnf
from conclave.language.formulas.patterns import Pattern, patterns_of

_ESCAPED = Atom("has left the trap")
_COULD_LEAVE = Atom("could leave the trap")
_AT_GOAL = Atom("has the goal for the moment")


class TrapSearch:
    """The traps of one formula, whose atoms have the values of ``valuation`` in ``runs.graph``.

    draws_durations: whether chance picks the random durations; see ``random_durations.py``. Else the scheduler does.

    Raises ``PartialDraw`` if a guard depends on a random value, and ``MemoryError`` if the MDP does not fit.
    """

    def __init__(self, runs: RunGraph, formula: Formula, valuation: Valuation, draws_durations: bool = False) -> None:
        self._runs = runs
        self._draws_durations = draws_durations
        self._formula = formula
        self._valuation = valuation
        self._violation = _violation_of(formula)
        if isinstance(runs, QuotientGraph):  # renaming must keep the outcomes of one choice together
            for permutation in runs.renamed.images:
                runs.renamed.of_groups(runs.labels.choices()[0], permutation)
        self._graph = runs.graph if runs.sink is None else runs.sink.graph
        self._mdp: ModelMdp = build_unweighted_mdp(runs, self._graph)
        if draws_durations:
            self._mdp = with_random_durations(self._mdp, runs)

        graph = self._graph
        is_allowed = self._states(*self._violation.invariant)
        roots = graph.initial[is_allowed[graph.initial]]
        self._paths = breadth_first(graph.offsets, graph.targets, region_of(is_allowed), roots)

        self._inside = (self._paths.depth >= 0) & self._states(*self._violation.persistent)
        self._components = maximal_end_components(self._mdp, self._inside, self._lasting_branches)

    @cached_property
    def traps(self) -> BoolArray:
        """The states of the maximal end components that contain a trap."""
        mdp = self._mdp
        runs = self._runs
        if not self._components.exist:
            return np.zeros(mdp.states, np.bool_)

        if isinstance(runs, QuotientGraph):
            self._rule_out(runs, self._components.stays)
            return np.zeros(mdp.states, np.bool_)

        recurring = [self._states(condition)[mdp.sources] for condition in self._violation.recurring]
        traps = find_traps(mdp, self._components, runs.fairness, recurring)
        for fairness, raising in runs.growth_cases():
            growing = [mdp.may_take(runs.extend_to_sink(raises)) for raises in raising]
            traps |= find_traps(mdp, self._components, fairness, [*recurring, *growing])
        return traps

    def lasso(self) -> Lasso:
        """Return a fair run that violates the formula in the nearest trap, by choices that cannot leave it."""
        candidates = np.flatnonzero(self.traps)
        entry = int(candidates[np.argmin(self._paths.depth[candidates])])
        found = self._lasso_within(self._components.stays, np.array([entry]))
        assert found is not None, "a trap has no fair loop"
        return found

    def untied_lasso(self) -> Lasso | None:
        """Like ``lasso``, if chance draws the durations. All loops of a trap may then have ties, which are excused."""
        return self._lasso_within(self._components.stays, np.flatnonzero(self.traps)) if self.traps.any() else None

    def cut_lasso(self) -> Lasso | None:
        """Return a fair, violating run by choices after which a scheduler can get to the horizon with probability 1.

        A trap that extends beyond the horizon has only such choices, if none lies within it.
        """
        runs = self._runs
        if runs.sink is None:
            return None
        mdp = self._mdp
        graph = self._graph
        is_sink = np.arange(graph.states) == graph.states - 1
        is_bounded = np.array([rule.is_bounded for rule in runs.exploration.system.rules])[runs.labels.rules()]
        stays = self._inside[mdp.sources] & ~mdp.may_take((is_bounded & runs.labels.faults())[graph.labels])
        if (lasting := self._lasting_branches) is not None:
            stays &= mdp.all_branches(lasting)

        while True:
            check_deadlines()
            may_be_cut = exists_until(graph.restricted(self._transitions_of(stays)), is_sink)
            kept = stays & mdp.all_branches(may_be_cut[mdp.targets])
            if np.array_equal(kept, stays):
                break
            stays = kept

        stays &= mdp.all_branches(~is_sink[mdp.targets])
        if isinstance(runs, QuotientGraph):
            self._rule_out(runs, stays)
            return None
        return self._lasso_within(stays, np.unique(mdp.sources[stays])) if stays.any() else None

    def _rule_out(self, runs: QuotientGraph, choices: BoolArray) -> None:
        """Raise ``NeedsFullGraph`` if a fair run of these choices violates the formula. Each trap has such a run."""
        confined, valuation = self._within(choices, np.unique(self._mdp.sources[choices]))
        formula = self._formula | Eventually(_ESCAPED)
        holds = runs.checker(valuation, graph=confined.graph).holds(formula)
        if not holds or check_growing(runs, confined, formula, valuation):
            raise NeedsFullGraph

    def _within(self, choices: BoolArray, entries: Int64Array) -> tuple[StutteringGraph, Valuation]:
        """Return the graph of ``_confined``, and its valuation."""
        runs = self._runs
        variant = runs.graph_for(self._formula)
        confined = replace(variant, graph=self._confined(choices, entries))
        extended = runs.extend_valuation(self._formula, self._valuation)
        atoms = {name: np.append(values, False) for name, values in extended.atoms.items()}
        atoms[_ESCAPED.name] = np.arange(confined.graph.states) == variant.graph.states
        atoms[_COULD_LEAVE.name] = np.append(variant.extend_states(self._could_leave), False)
        atoms[_AT_GOAL.name] = np.append(variant.extend_states(~self._states(*self._violation.recurring)), False)
        return confined, Valuation(atoms, extended.steps)

    def _lasso_within(self, choices: BoolArray, entries: Int64Array) -> Lasso | None:
        """Return a fair run that violates the formula, and takes only ``choices`` from one of the entries on."""
        confined, valuation = self._within(choices, entries)

        # A loop of ties would hide the cause, so prefer one that passes up a way out, or that loses the goal again.
        formula = self._formula | Eventually(_ESCAPED)
        telling = [formula | eventually_always(~cause) for cause in (_COULD_LEAVE, _AT_GOAL)]
        found = next(filter(None, (self._violating(confined, one, valuation) for one in (*telling, formula))), None)
        if found is None:
            return None
        prefix = path_along(self._graph, self._paths.path(found.initial))
        return Lasso(prefix.initial, (*prefix.steps, *found.prefix), found.loop)

    def _violating(self, variant: StutteringGraph, formula: Formula, valuation: Valuation) -> Lasso | None:
        runs = self._runs
        lasso = TemporalChecker(variant.graph, valuation, variant.fairness, runs.free_memory).counterexample(formula)
        if lasso is not None:
            return lasso
        growing = check_growing(runs, variant, formula, valuation)
        return None if growing is None else growing.lasso

    @property
    def _could_leave(self) -> BoolArray:
        """The states in which a step that is no fault may leave the end component."""
        mdp = self._mdp
        is_fault, _ = self._runs.labels.actors()
        leaves = ~self._components.stays & ~np.append(is_fault, True)[mdp.labels]
        return np.bincount(mdp.sources[leaves], minlength=mdp.states) > 0

    def _transitions_of(self, choices: BoolArray) -> BoolArray:
        inner = self._mdp.transitions[np.repeat(choices, np.diff(self._mdp.branches))]
        is_taken = np.zeros(self._graph.transitions, np.bool_)
        is_taken[inner[inner >= 0]] = True
        return is_taken

    def _confined(self, choices: BoolArray, entries: Int64Array) -> Graph:
        """Return the graph for LTL from ``entries`` on, in which all other choices lead to a new last state.

        These choices must stay enabled, since fairness may demand them.
        """
        variant = self._runs.graph_for(self._formula)
        graph = variant.graph
        stays = self._transitions_of(choices)
        stays = np.insert(stays, self._graph.offsets[variant.idle + 1], True)  # the stuttering edges

        offsets = np.append(graph.offsets, np.int64(graph.transitions))
        return Graph.from_arrays(offsets, np.where(stays, graph.targets, graph.states), graph.labels, entries)

    @property
    def _lasting_branches(self) -> BoolArray | None:
        """The branches that a violating run may take infinitely often; None for all."""
        if not self._violation.finite_steps:
            return None
        is_finite = np.logical_or.reduce([self._valuation.steps[name] for name in self._violation.finite_steps])
        if self._draws_durations:  # a tie is no way out of a trap
            is_finite &= ~self._runs.labels_of(lambda rule: rule.is_clocked_tie)
        return np.asarray(self._mdp.weights(is_finite[self._graph.labels]) == 0)

    def _states(self, *conditions: Nnf) -> BoolArray:
        """Return the states that satisfy all conditions. The sink is none of them."""
        states = self._runs.graph.states
        holds = self._valuation.states(conjunction(conditions), states)
        return np.pad(holds, (0, self._graph.states - states))


def _violation_of(formula: Formula) -> Pattern:
    match patterns_of(to_nnf(formula, positive=False)):
        case [Pattern(first=(), trigger=()) as pattern]:
            return pattern
    raise UsageError(f"Conclave cannot decide whether {formula} holds with probability 1")
