"""Searches for a proof among the candidates, as Houdini does (Flanagan and Leino, FME 2001), but lazily.

A candidate is assumed once it excludes a counterexample to induction, and has to be proved once a proof uses it. If no
candidate excludes a counterexample, all those are dropped that are false after its step.
"""

from collections.abc import Sequence
from functools import cache, partial

import z3

from conclave.engines.every_n.guessing.candidates import Candidates
from conclave.engines.every_n.guessing.instance import NARROW, WIDE, SamplingInstance, TooHard
from conclave.engines.every_n.guessing.relations import relations_of
from conclave.engines.every_n.guessing.rows import States
from conclave.engines.every_n.guessing.simulation import Sample, Simulation
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.proof import Proof, ProofGap, prove_first
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.every_n.translation.vocabulary import Vocabulary

STATES = {1: 100, 2: 1000, 3: 2500, 4: 1000, 5: 600}
"""Number of sampled states, by the number of nodes."""

NODES = 3
"""The size of the instance in which lemmas are chosen. If they do not suffice for every n, others follow.

Majorities need one more node, since a single vote besides a node's own is a majority of three.
"""

MAX_COUNTEREXAMPLES = 120
MAX_FAILURES = 20
"""The search gives up after this many counterexamples to induction, or after this many lemmas without a proof."""

FIRST_FAILURES = 5
"""After this many lemmas without a proof, the search among the basic candidates waits for the one among all."""

UNTESTED = 20
"""After this many counterexamples to induction, a guess is tested before further ones are made for its sake."""

MAX_EFFORT = 2 * 10**7
"""The limit of ``Candidates.effort``: three times what the hardest draft in ``benchmarks/elections`` needs."""

MAX_PER_GUESS = 12
"""A guessed lemma is dropped after this many counterexamples for one step. It is rarely the one that is needed."""

MAX_VOTERS = 5
"""Instances grow with a constant number of voters up to this one."""


def _fewest_nodes(vocabulary: Vocabulary) -> int:
    """Return the size of the smallest telling instance. A constant number of voters needs two candidates besides."""
    assert vocabulary.detail is not None
    sizes = [z3.simplify(interval.size) for interval in vocabulary.detail.intervals if vocabulary.electorates]
    voters = [size.as_long() for size in sizes if z3.is_int_value(size)]
    return max([vocabulary.min_nodes, *(count + 2 for count in voters if count <= MAX_VOTERS)])


def sample_runs(simulation: Simulation, vocabulary: Vocabulary) -> list[Sample]:
    extra = max(0, _fewest_nodes(vocabulary) - NODES)
    sizes = dict.fromkeys(range(vocabulary.min_nodes, extra + 1), STATES[1])
    sizes |= {nodes + extra: count for nodes, count in STATES.items()}
    return [state for nodes, count in sizes.items() for state in simulation.states(nodes, count)]


def search_proof(
    rules: TranslatedRules, given: Sequence[Lemma], simulation: Simulation, samples: Sequence[Sample], is_refuted: bool
) -> Proof | ProofGap | None:
    """Search among the basic candidates if the model has votes, and then among all.

    ``is_refuted``: a sample violates the goal, so only a gap is wanted.
    """
    # In a small instance, a stated lemma about an int misses the nodes outside of the window, and seems too weak.
    if given[1:] and any(relation.int_nodes for relation in relations_of(rules)):
        proof = prove_first(rules, given)
        if isinstance(proof, dict):
            return proof

    states = States(rules, samples)
    basic = None
    first = None
    if rules.vocabulary.has_majorities and rules.histories:
        basic = LemmaSearch(rules, given, Candidates(rules, given[0].formula, states, is_basic=True))
        first = basic.run(FIRST_FAILURES)
    if is_refuted or isinstance(first, dict):
        return first

    candidates = Candidates(rules, given[0].formula, states, is_basic=False)
    result = LemmaSearch(rules, given, candidates, simulation).run(MAX_FAILURES)
    if basic is not None and not isinstance(result, dict):
        first = basic.run(MAX_FAILURES - FIRST_FAILURES) or first
    return first if isinstance(first, dict) else result or first


class LemmaSearch:
    """The search for one proof. ``given`` has the goal, and then the stated lemmas. ``simulation`` tests guesses."""

    def __init__(
        self,
        rules: TranslatedRules,
        given: Sequence[Lemma],
        candidates: Candidates,
        simulation: Simulation | None = None,
    ) -> None:
        self._rules = rules
        self._given = given
        self._candidates = candidates
        self._simulation = simulation
        self._tested: set[Lemma] = set()
        self._selector = LemmaSelector(rules)
        self._instance = cache(partial(SamplingInstance, rules))
        self._nodes = max(NODES + rules.vocabulary.has_majorities, _fewest_nodes(rules.vocabulary))
        self._has_large_instances = any(one.has_sets or len(one.int_nodes) > 1 for one in relations_of(rules))
        self._assumed = [*given, *candidates.evident]
        self._premises: dict[tuple[Lemma, GuardedTransition], Sequence[Lemma]] = {}
        self._certain: set[tuple[Lemma, GuardedTransition]] = set()
        self._counterexamples = 0

    def run(self, failures: int) -> Proof | ProofGap | None:
        """Return a proof, or the step at which the goal or a stated lemma fails, or None at a limit."""
        steps = (self._rules.initially, *self._rules.steps)
        gap = None
        try:
            for _ in range(failures):
                failure = self._first_failure(steps)
                if failure is None:
                    return {lemma: {step: self._premises[lemma, step] for step in steps} for lemma in self._needed()}
                lemma, step = failure
                if gap is None and lemma in self._given:
                    gap = ProofGap(step, lemma, self._rules, tuple(self._assumed))
                if lemma is self._given[0]:
                    break
                self._drop([lemma])
        except TooHard:
            pass
        return gap

    @property
    def _evident(self) -> list[Lemma]:
        return [lemma for lemma in self._candidates.evident if lemma in self._assumed]

    def _needed(self) -> list[Lemma]:
        """Return the goal, and the lemmas that its proof uses so far."""
        needed = [self._given[0]]
        for lemma in needed:  # the list grows during the loop
            for step in self._rules.steps:
                needed += [other for other in self._premises.get((lemma, step), ()) if other not in needed]
        return needed

    def _first_failure(self, steps: Sequence[GuardedTransition]) -> tuple[Lemma, GuardedTransition] | None:
        """Discharge the obligations, all in the small instance first. Return one that fails."""
        while True:
            obligations = [(lemma, step) for lemma in self._needed() for step in steps]
            if pending := next((pair for pair in obligations if pair not in self._premises), None):
                premises = self._with_few_nodes(*pending, self._nodes, NARROW)
            elif pending := next((pair for pair in obligations if pair not in self._certain), None):
                premises = self._for_every_n(*pending)
                self._certain.add(pending)
            else:
                return None
            if premises is None:
                return pending
            self._premises[pending] = premises

    def _with_few_nodes(
        self, lemma: Lemma, step: GuardedTransition, nodes: int, window: range
    ) -> Sequence[Lemma] | None:
        """Return lemmas under which the step preserves the lemma in an instance, or None if there are none."""
        if step.is_first:
            return ()
        if not step.changes(lemma.formula):
            return [lemma]

        instance = self._instance(nodes, window if self._rules.vocabulary.unbounded else NARROW)
        needed = self._needed()
        if (core := instance.core(step, lemma, needed)) is not None:
            return core
        limit = self._counterexamples + MAX_PER_GUESS
        while instance.violates(step, lemma, self._assumed):
            self._counterexamples += 1
            if self._counterexamples > MAX_COUNTEREXAMPLES or self._candidates.effort > MAX_EFFORT:
                raise TooHard
            if self._is_refuted(lemma):
                return None
            if self._counterexamples > limit and lemma not in self._given:
                return None
            lemmas = self._candidates.excluding(instance.state(), instance.cause(step, lemma))
            if not lemmas:
                if lemma not in self._given:
                    self._drop(self._candidates.admit([instance.state(after=step)]))
                return None
            self._assumed += lemmas

        others = [other for other in self._assumed if other not in needed]
        others.sort(key=lambda other: self._candidates.rank.get(other, ()))
        return instance.preferred_core(step, lemma, needed, others)

    def _is_refuted(self, lemma: Lemma) -> bool:
        """Test a guess on further runs, once. If they refute it, drop all that they refute."""
        if self._simulation is None or self._counterexamples <= UNTESTED or lemma in self._tested:
            return False
        self._tested.add(lemma)
        states = self._candidates.counterexamples(lemma, self._simulation)
        if states:
            self._drop(self._candidates.admit(states))
        return bool(states)

    def _for_every_n(self, lemma: Lemma, step: GuardedTransition) -> Sequence[Lemma] | None:
        if not step.is_first and not step.changes(lemma.formula):
            return [lemma]
        violation = lemma.violation_after(step)
        violation.insert(0, step.guard_for(violation))
        if step.is_first:
            return self._selector.refute_quickly(violation, ())

        premises = list(self._premises[lemma, step])
        core = self._selector.refute_quickly(violation, premises)
        if core is None and self._has_large_instances:
            # A small instance does not show that a number in a message has to be a node.
            known = [*dict.fromkeys([*premises, *self._evident])]
            core = self._selector.refute_quickly(violation, known, effort=10)
        sizes = [(nodes, WIDE) for nodes in range(self._rules.vocabulary.min_nodes, self._nodes + 1)]
        for size in (*sizes, (self._nodes + 1, NARROW)):
            if core is not None:
                return core
            more = self._with_few_nodes(lemma, step, *size)
            if more is None:
                return None
            if not {*more} <= {*premises}:
                premises = list(dict.fromkeys([*premises, *more]))
                core = self._selector.refute_quickly(violation, premises)
        if core is None:
            core = self._selector.refute_quickly(violation, [*dict.fromkeys([*premises, *self._needed()])], effort=10)
        return core

    def _drop(self, lemmas: Sequence[Lemma]) -> None:
        dropped = set(lemmas)
        self._assumed = [lemma for lemma in self._assumed if lemma not in dropped]
        self._premises = {pair: used for pair, used in self._premises.items() if dropped.isdisjoint([pair[0], *used])}
        self._certain &= self._premises.keys()
