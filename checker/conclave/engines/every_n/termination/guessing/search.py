"""Searches for measures and lemmas with which all conditions of a termination proof hold in small instances.

A counterexample to a condition is excluded by a candidate lemma, which then has to be inductive. If no candidate
excludes it, its step joins the samples, as in Houdini, and the lemmas or measures that it refutes are replaced.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial
from itertools import islice, product
from typing import NamedTuple

import z3

from conclave.engines.every_n.guessing.atoms import is_budget
from conclave.engines.every_n.guessing.candidates import Candidates
from conclave.engines.every_n.guessing.families import about_nodes
from conclave.engines.every_n.guessing.instance import NARROW, SamplingInstance, TooHard
from conclave.engines.every_n.guessing.predicates import Predicates
from conclave.engines.every_n.guessing.rows import States
from conclave.engines.every_n.guessing.search import IMPOSSIBLE, LemmaSearch, Obligation, Premises, union
from conclave.engines.every_n.guessing.simulation import SampledState, Simulation, Transition
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.termination.conditions import TerminationConditions, VerificationCondition
from conclave.engines.every_n.termination.guessing.extremes import Extremes
from conclave.engines.every_n.termination.guessing.ranking import Ranking
from conclave.engines.every_n.termination.guessing.source import Sentences
from conclave.engines.every_n.termination.measures import Measure
from conclave.engines.every_n.translation.signature import FALSE
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.language.model import Model

STATES = {1: 30, 2: 600, 3: 5000, 4: 1200, 5: 200}
"""Number of sampled states, by the number of nodes.

With fewer, a measure may fit only the samples, and is refuted after its lemmas have been searched for. For Bully,
``pytest --full -k test_the_classics_recover`` demands that the first ranking is right.
"""

SIZES = (3, 2, 1, 4)
RING_SIZES = (4, 3, 2, 1, 5)
"""The instances in which a guess has to hold. All but the first are examined only if Z3 finds no proof for every n."""

FURTHER_RUNS = 12
"""What follows a counterexample that no lemma excludes is not excluded either, so runs from it are sampled."""

MAX_COUNTEREXAMPLES = 250
MAX_RANKINGS = 15
"""The search gives up at either limit. Lower ones lose the longest proofs, and higher ones delay *unknown*."""

END_EFFORTS = (2, 8)
"""Factors of Z3's resource limit for the ends of runs. If they are too low, a needed extreme is missed."""

_Goals = Mapping[Obligation, VerificationCondition]
"""The conditions of a proof. The last one is about the ends of runs."""


class Guess(NamedTuple):
    """Conditions with their measures, the lemmas, and those that each condition needs, by its name."""

    conditions: TerminationConditions
    lemmas: Sequence[Lemma]
    premises: Mapping[str, Sequence[Lemma]]


class BadEnd(Exception):
    """No candidate lemma rules out that ``condition`` fails."""

    def __init__(self, condition: VerificationCondition, lemmas: Sequence[Lemma]) -> None:
        super().__init__(condition.problem)
        self.condition = condition
        self.lemmas = lemmas


class Guesser:
    """Keeps the samples and the lemmas for all properties of a model."""

    def __init__(self, model: Model, rules: TranslatedRules) -> None:
        self._rules = rules
        self._deliveries = [rule.name for rule in model.rules if rule.network is not None]
        self._unbounded = {rule.name for rule in model.rules if not rule.is_bounded}
        self._predicates = Predicates(rules)
        budgets = [leaf for leaf in rules.leaves.values() if is_budget(rules.vocabulary, leaf)]
        self._simulation = Simulation(model, rules, budgets)
        self._extra_nodes = max(0, rules.vocabulary.min_nodes - SIZES[0])
        self._states: dict[object, SampledState] = {}
        self._transitions: dict[object, Transition] = {}
        for nodes, count in STATES.items():
            self._record(self._simulation.transitions(nodes + self._extra_nodes, count))
        self._instance = cache(partial(SamplingInstance, rules, window=NARROW))
        self._selector = LemmaSelector(rules)
        self._extremes = Extremes(self._predicates)
        self._is_proved = cache(self._holds_for_every_n)
        self._with_sentence = cache(self._describe)

    def _record(self, transitions: Iterable[Transition]) -> list[SampledState]:
        """Keep new transitions, and return the new states. Equal states become one object, which is evaluated once."""
        known = len(self._states)
        for step, *states in transitions:
            before, after = (self._states.setdefault(_key(state), state) for state in states)
            self._transitions.setdefault((step, id(before), id(after)), Transition(step, before, after))
        return list(self._states.values())[known:]

    @cached_property
    def _search(self) -> LemmaSearch:
        family = about_nodes(self._predicates, may_claim_existence=True)
        samples = States(self._rules, list(self._states.values()))
        return LemmaSearch(self._rules, Candidates(family, samples), MAX_COUNTEREXAMPLES)

    def guess(self, conditions: TerminationConditions, stated: Sequence[Lemma]) -> Guess:
        """Add measures to ``conditions``. Raises ``NoRanking``, ``BadEnd`` or ``TooHard``."""
        if not self._sizes:
            raise TooHard
        self._search.counterexamples = 0  # the limit is for each property
        self._search.assume(stated)

        ranking = Ranking(self._predicates, self._simulation, conditions)
        ranked = 0
        for _ in range(MAX_RANKINGS):
            for transition in self._to_rank(conditions, ranked):
                ranking.add(transition)
            ranked = len(self._transitions)
            guessed = conditions.with_measures(self._described(ranking.measures(self._deliveries)))
            goals = {self._obligation(one): one for one in guessed.conditions() if one.step or one.is_about_end}
            if self._discharge(goals):
                return self._result(guessed, goals)
        raise TooHard

    def _result(self, conditions: TerminationConditions, goals: _Goals) -> Guess:
        premises = self._search.premises
        *_, end = goals
        extremes = self._extremes_for(goals[end], premises[end])

        def completed(lemmas: Sequence[Lemma]) -> list[Lemma]:
            return [self._with_sentence(lemma) for lemma in (*lemmas, *extremes)]

        hints = {condition.name: completed(premises[goal]) for goal, condition in goals.items()}
        return Guess(conditions, completed(self._search.needed), hints)

    @cached_property
    def _sizes(self) -> list[int]:
        sampled = {state.constants["n"] for state in self._states.values()}
        sizes = RING_SIZES if self._rules.vocabulary.has_ring else SIZES
        return [n + self._extra_nodes for n in sizes if n + self._extra_nodes in sampled]

    def _extremes_for(self, end: VerificationCondition, premises: Premises) -> list[Lemma]:
        """Return the extremes that the proof may need. In a small instance, all are true anyway."""
        known = [*premises, *self._extremes.basic]
        refute = partial(self._selector.refute_selected, end.formulas)
        for effort, group in product(END_EFFORTS, [(), *self._extremes.groups(z3.And(end.formulas))]):
            core = refute([*known, *group], effort)
            if core is not None:
                used = [lemma for lemma in core if lemma in group]
                # One lemma is often easier than its group, and a useless one takes all the effort that it is given.
                trials = product([less for less in END_EFFORTS if less <= effort], used if used[1:] else ())
                alone = ([lemma] for less, lemma in trials if refute([*known, lemma], less) is not None)
                return [*self._extremes.basic, *next(alone, used)]
        return self._extremes.basic

    def _to_rank(self, conditions: TerminationConditions, start: int) -> Iterator[Transition]:
        """Yield those transitions from the index ``start`` on that have to lower a guessed measure."""
        is_fulfilled = self._simulation.evaluator(conditions.is_fulfilled)
        for transition in islice(self._transitions.values(), start, None):
            is_free = transition.step not in self._unbounded or conditions.is_assumed_finite(transition.step)
            if not is_free and not is_fulfilled(transition.before, {})[0]:
                yield transition

    def _described(self, measures: Sequence[Measure]) -> list[Measure]:
        sentences = Sentences(self._rules)
        return [replace(measure, description=sentences.measure(measure)) for measure in measures]

    def _describe(self, lemma: Lemma) -> Lemma:
        return lemma if lemma.description else replace(lemma, description=Sentences(self._rules).sentence(lemma))

    def _obligation(self, condition: VerificationCondition) -> Obligation:
        """Turn a condition into a step that is enabled if it fails."""
        step = condition.step or GuardedTransition(condition.name, FALSE, {}, self._rules.leaves)
        # Before any other than a first step, the lemma would be assumed, and the obligation would hold vacuously.
        return Obligation(replace(step, guard=z3.And(condition.formulas), is_first=True), IMPOSSIBLE)

    def _discharge(self, goals: _Goals) -> bool:
        """Find lemmas for all goals. Return False after recording a step that the measures do not rank."""
        stages = [partial(self._with_nodes, goals, nodes) for nodes in self._sizes]
        while failure := self._search.first_failure(list(goals), stages):
            if failure in goals:
                return False
            self._search.drop([failure.lemma])
        return True

    def _with_nodes(self, goals: _Goals, nodes: int, obligation: Obligation) -> Premises | None:
        """The stage for one instance. A counterexample that no lemma excludes joins the samples."""
        search = self._search
        step, lemma = obligation
        earlier = search.premises.get(obligation, ())
        if step is self._rules.initially:
            return ()
        if nodes != self._sizes[0] and self._is_proved(obligation, tuple(earlier)):
            return earlier

        instance = self._instance(nodes)
        premises = search.strengthen(instance, obligation)
        if premises is not None:
            # These become the hints of the proof for every n, in which a needless lemma may make Z3 diverge.
            further = [other for other in premises if other not in earlier]
            return union(earlier, instance.preferred_core(step, lemma, earlier, further) if further else ())
        if obligation in goals and goals[obligation].step is None:
            raise BadEnd(goals[obligation], search.assumed)

        transition = Transition(step.name, instance.state(), instance.state(after=step))
        states = self._record([transition, *self._simulation.transitions_from(transition.after, FURTHER_RUNS)])
        search.drop(search.candidates.admit(states))
        return None

    def _holds_for_every_n(self, obligation: Obligation, premises: Premises) -> bool:
        step, lemma = obligation
        if lemma is IMPOSSIBLE:
            premises = [*premises, *self._extremes.basic]
        return self._selector.refute_selected([step.guard, *lemma.violation_after(step)], premises) is not None


def _key(state: SampledState) -> object:
    tables = (table if isinstance(table, frozenset) else frozenset(table.items()) for table in state.tables)
    return state.constants["n"], *tables
