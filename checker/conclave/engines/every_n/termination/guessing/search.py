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
from conclave.engines.every_n.guessing.instance import NARROW, SamplingInstance, TooHard
from conclave.engines.every_n.guessing.simulation import Sample, Simulation, Transition
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.termination.conditions import TerminationConditions, VerificationCondition
from conclave.engines.every_n.termination.guessing.clauses import Clauses
from conclave.engines.every_n.termination.guessing.extremes import Extremes
from conclave.engines.every_n.termination.guessing.predicates import Predicates
from conclave.engines.every_n.termination.guessing.ranking import Ranking
from conclave.engines.every_n.termination.guessing.source import Sentences
from conclave.engines.every_n.termination.guessing.truths import Truths
from conclave.engines.every_n.termination.measures import Measure
from conclave.engines.every_n.translation.signature import COPIES, FALSE
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.every_n.validation.instances import CopyTable, ValueTable
from conclave.language.model import Model

STATES = {1: 30, 2: 600, 3: 5000, 4: 1200, 5: 200}
"""Number of sampled states, by the number of nodes."""

SIZES = (3, 2, 1, 4)
RING_SIZES = (4, 3, 2, 1, 5)
"""The instances in which a guess has to hold. The last one is examined only where Z3 finds no proof for every n."""

FURTHER_RUNS = 12
"""What follows a counterexample that no lemma excludes is not excluded either, so runs from it are sampled."""

MAX_COUNTEREXAMPLES = 250
MAX_RANKINGS = 15

END_EFFORTS = (2, 8)
"""The ends of runs are harder for Z3 than single steps, by these factors."""

_IMPOSSIBLE = Lemma((), FALSE)
"""What a condition claims of the states that satisfy its formulas."""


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


class _Obligation(NamedTuple):
    """The claim that ``step`` preserves ``lemma``. A ``condition`` becomes a step that must never be enabled."""

    step: GuardedTransition
    lemma: Lemma
    condition: VerificationCondition | None = None


class Guesser:
    """Keeps the samples and the lemmas for all properties of a model."""

    def __init__(self, model: Model, rules: TranslatedRules) -> None:
        self._rules = rules
        self._deliveries = [rule.name for rule in model.rules if rule.network is not None]
        self._unbounded = {rule.name for rule in model.rules if not rule.is_bounded}
        self._predicates = Predicates(rules)
        budgets = [leaf for leaf in rules.leaves.values() if is_budget(rules.vocabulary, leaf)]
        self._simulation = Simulation(model, rules, budgets)
        self._truths = Truths(self._predicates, self._simulation)
        self._extra_nodes = max(0, rules.vocabulary.min_nodes - SIZES[0])
        self._states: dict[object, Sample] = {}
        self._transitions: dict[object, Transition] = {}
        for nodes, count in STATES.items():
            self._record(self._simulation.transitions(nodes + self._extra_nodes, count))
        self._instance = cache(partial(SamplingInstance, rules, window=NARROW))
        self._selector = LemmaSelector(rules)
        self._extremes = Extremes(self._predicates)
        self._with_sentence = cache(self._describe)
        self._assumed: list[Lemma] = []
        self._premises: dict[tuple[int, _Obligation], Sequence[Lemma]] = {}
        self._counterexamples = 0

    def _record(self, transitions: Iterable[Transition]) -> list[Sample]:
        """Keep new transitions, and return the new states. Equal states become one object, which is evaluated once."""
        known = len(self._states)
        for step, *states in transitions:
            before, after = (self._states.setdefault(_key(state), state) for state in states)
            self._transitions.setdefault((step, id(before), id(after)), Transition(step, before, after))
        return list(self._states.values())[known:]

    @cached_property
    def _clauses(self) -> Clauses:
        return Clauses(self._predicates, self._truths, list(self._states.values()))

    def guess(self, conditions: TerminationConditions, stated: Sequence[Lemma]) -> Guess:
        """Add measures to ``conditions``. Raises ``NoRanking``, ``BadEnd`` or ``TooHard``."""
        if not self._sizes:
            raise TooHard
        ranking = Ranking(self._predicates, self._truths, self._simulation, conditions)
        self._counterexamples = 0
        self._assumed += [lemma for lemma in stated if lemma not in self._assumed]
        ranked = 0
        for _ in range(MAX_RANKINGS):
            for transition in self._to_rank(conditions, ranked):
                ranking.add(transition)
            ranked = len(self._transitions)
            guessed = conditions.with_measures(self._described(ranking.measures(self._deliveries)))
            goals = [self._obligation(one) for one in guessed.conditions() if one.step or one.is_about_end]
            if self._discharge(goals):
                return Guess(guessed, *self._lemmas_for(goals))
        raise TooHard

    def _lemmas_for(self, goals: Sequence[_Obligation]) -> tuple[list[Lemma], dict[str, list[Lemma]]]:
        extremes = self._extremes_for(goals[-1])
        premises = {goal.condition.name: [*self._used([goal]), *extremes] for goal in goals if goal.condition}
        lemmas = [*self._needed(goals), *extremes]
        described = {name: [*map(self._with_sentence, used)] for name, used in premises.items()}
        return [*map(self._with_sentence, lemmas)], described

    @cached_property
    def _sizes(self) -> list[int]:
        sampled = {state.constants["n"] for state in self._states.values()}
        sizes = RING_SIZES if self._rules.vocabulary.has_ring else SIZES
        return [n + self._extra_nodes for n in sizes if n + self._extra_nodes in sampled]

    def _extremes_for(self, end: _Obligation) -> list[Lemma]:
        """Return the extremes that the proof may need. In a small instance, all are true anyway."""
        assert end.condition is not None
        known = [*self._used([end]), *self._extremes.basic]
        refute = partial(self._selector.refute_selected, end.condition.formulas)
        for effort, group in product(END_EFFORTS, [(), *self._extremes.groups(z3.And(end.condition.formulas))]):
            core = refute([*known, *group], effort)
            if core is not None:
                used = [lemma for lemma in core if lemma in group]
                # One lemma is often easier than its group, and a useless one takes all the effort that it is given.
                trials = product([less for less in END_EFFORTS if less <= effort], used if used[1:] else ())
                alone = ([lemma] for less, lemma in trials if refute([*known, lemma], less) is not None)
                return [*self._extremes.basic, *next(alone, used)]
        return self._extremes.basic

    def _holds_for_every_n(self, obligation: _Obligation) -> bool:
        step, lemma, condition = obligation
        premises = self._used([obligation])
        if condition is None:
            return self._selector.refute_selected([step.guard, *lemma.violation_after(step)], premises) is not None
        return self._selector.refute_selected(condition.formulas, [*premises, *self._extremes.basic]) is not None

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

    def _obligation(self, condition: VerificationCondition) -> _Obligation:
        step = condition.step or GuardedTransition(condition.name, FALSE, {}, self._rules.leaves)
        return _Obligation(replace(step, guard=z3.And(condition.formulas), is_first=True), _IMPOSSIBLE, condition)

    def _used(self, obligations: Sequence[_Obligation]) -> list[Lemma]:
        cores = (self._premises.get((n, obligation), ()) for obligation in obligations for n in self._sizes)
        return list(dict.fromkeys(lemma for core in cores for lemma in core))

    def _preservation(self, lemma: Lemma) -> list[_Obligation]:
        return [_Obligation(step, lemma) for step in self._rules.steps if step.changes(lemma.formula)]

    def _needed(self, goals: Sequence[_Obligation]) -> list[Lemma]:
        needed = self._used(goals)
        for lemma in needed:  # the list grows during the loop
            needed += [other for other in self._used(self._preservation(lemma)) if other not in needed]
        return needed

    def _discharge(self, goals: Sequence[_Obligation]) -> bool:
        """Find lemmas for all obligations. Return False after recording a step that the measures do not rank."""
        while True:
            needed = self._needed(goals)
            obligations = [*goals, *(one for lemma in needed for one in self._preservation(lemma))]
            pending = next(
                ((n, one) for n in self._sizes for one in obligations if (n, one) not in self._premises), None
            )
            if pending is None:
                return True

            nodes, obligation = pending
            if nodes > self._sizes[0] and self._holds_for_every_n(obligation):
                self._premises[pending] = self._used([obligation])
                continue

            step, lemma, condition = obligation
            instance = self._instance(nodes)
            premises = self._premises_of(instance, step, lemma, needed)
            if premises is not None:
                self._premises[pending] = premises
                continue
            if condition is not None and condition.step is None:
                raise BadEnd(condition, self._assumed)

            transition = Transition(step.name, self._state(instance), self._state(instance, step))
            states = self._record([transition, *self._simulation.transitions_from(transition.after, FURTHER_RUNS)])
            self._drop([lemma, *self._clauses.admit(states)])
            if condition is not None:
                return False

    def _premises_of(
        self, instance: SamplingInstance, step: GuardedTransition, lemma: Lemma, needed: Sequence[Lemma]
    ) -> Sequence[Lemma] | None:
        """Return lemmas that discharge an obligation, or None if the instance is left with a counterexample."""
        if (core := instance.core(step, lemma, needed)) is not None:
            return instance.preferred_core(step, lemma, (), core)
        while instance.violates(step, lemma, self._assumed):
            self._counterexamples += 1
            if self._counterexamples > MAX_COUNTEREXAMPLES:
                raise TooHard
            lemmas = self._clauses.excluding(self._state(instance))
            if not lemmas:
                return None
            self._assumed += lemmas
        others = [other for other in self._assumed if other not in needed]
        return instance.preferred_core(step, lemma, needed, sorted(others, key=lambda other: len(other.literals)))

    def _state(self, instance: SamplingInstance, after: GuardedTransition | None = None) -> Sample:
        """Return the counterexample, with tables that also have values at other keys."""
        sample = instance.state(after)
        tables = list(sample.tables)
        for k, leaf in enumerate(self._rules.leaves.values()):
            if isinstance(tables[k], dict):
                tables[k] = CopyTable(tables[k]) if leaf.value is COPIES else ValueTable(tables[k])
        return sample._replace(tables=tables)

    def _drop(self, lemmas: Sequence[Lemma]) -> None:
        dropped = set(lemmas)
        self._assumed = [lemma for lemma in self._assumed if lemma not in dropped]
        self._premises = {key: used for key, used in self._premises.items() if dropped.isdisjoint(used)}


def _key(state: Sample) -> object:
    tables = (table if isinstance(table, frozenset) else frozenset(table.items()) for table in state.tables)
    return state.constants["n"], *tables
