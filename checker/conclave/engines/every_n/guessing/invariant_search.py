"""Proves an invariant with the lemmas of a family: each obligation first in a small instance, then for every n.

A guessed lemma that fails is dropped. If no candidate excludes its counterexample, the state after that step joins the
samples, which drops all guesses that would fail in the same way.
"""

from collections.abc import Sequence
from contextlib import suppress
from functools import cache, partial

import z3

from conclave.engines.every_n.guessing.candidates import Candidates
from conclave.engines.every_n.guessing.families import Family, about_nodes, about_rules, about_votes
from conclave.engines.every_n.guessing.instance import NARROW, WIDE, SamplingInstance, TooHard
from conclave.engines.every_n.guessing.predicates import Predicates
from conclave.engines.every_n.guessing.relations import relations_of
from conclave.engines.every_n.guessing.rows import States
from conclave.engines.every_n.guessing.search import LemmaSearch, Obligation, Premises, union
from conclave.engines.every_n.guessing.simulation import SampledState, Simulation
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.proof import Proof, ProofGap, prove_first
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.vocabulary import Vocabulary

# No value below can make a proof wrong. ``python -m benchmarks.elections`` shows what a change costs: a limit that is
# too low loses the proofs of drafts, and one that is too high makes a search slow to fail.

STATES = {1: 100, 2: 1000, 3: 2500, 4: 1000, 5: 600}
"""Number of sampled states, by the number of nodes. Fewer let more false lemmas pass; more slow each search."""

PLAIN_STATES = {1: 20, 2: 300, 3: 1200, 4: 600, 5: 100}
"""The same for the plain translation. Without the history of messages, it has far fewer states."""

FEW_MESSAGE_KINDS = 8
FURTHER_SIZES = (3, 3, 3, 4, 4)
"""With more kinds of messages, each is rare in the samples, and the search about votes gets lost in false lemmas, as
for Raft with PreVote. So it gets a further batch of states with each of these numbers of nodes."""

NODES = 3
"""The size of the instance in which lemmas are chosen. If they do not suffice for every n, others follow.

Majorities need one more node, since a single vote besides a node's own is a majority of three.
"""

MAX_VOTERS = 5
"""Instances grow with a constant number of voters up to this one. A lemma about k nodes expands to n ** k cases."""

MAX_COUNTEREXAMPLES = 120
MAX_FAILURES = 20
MAX_EFFORT = 2 * 10**7
"""The search gives up after this many counterexamples, lemmas without a proof, or units of ``Candidates.effort``."""

FIRST_FAILURES = 5
FIRST_FAILURES_WITH_TERMS = 12
"""After this many lemmas without a proof, the argument is probably not about votes alone, and that search pauses.

A higher value delays the draft ``lend``. With terms, all guesses fail that hold only until a second election, which the
samples may lack. ``test_lemmas_over_history_variables_are_inferred`` takes far longer if the search pauses before that.
"""

MAX_PER_GUESS = 12
"""A guess is dropped after this many counterexamples for one step. A false one would otherwise use up all of them."""

HIGH_EFFORT = 10
"""The factor of Z3's resource limit after short attempts have failed. If it is too low, true lemmas are dropped."""


def _fewest_nodes(vocabulary: Vocabulary) -> int:
    """Return the size of the smallest telling instance. A constant number of voters needs two candidates besides."""
    if vocabulary.detail is None:
        return vocabulary.min_nodes
    sizes = [z3.simplify(interval.size) for interval in vocabulary.detail.intervals if vocabulary.electorates]
    voters = [size.as_long() for size in sizes if z3.is_int_value(size)]
    return max([vocabulary.min_nodes, *(count + 2 for count in voters if count <= MAX_VOTERS)])


def sample_runs(simulation: Simulation, vocabulary: Vocabulary) -> list[SampledState]:
    extra = max(0, _fewest_nodes(vocabulary) - NODES)
    counts = STATES if vocabulary.detail else PLAIN_STATES
    sizes = dict.fromkeys(range(vocabulary.min_nodes, extra + 1), counts[1])
    sizes |= {nodes + extra: count for nodes, count in counts.items()}
    return [state for nodes, count in sizes.items() for state in simulation.states(nodes, count)]


def _has_many_message_kinds(rules: TranslatedRules) -> bool:
    return sum(relation.leaf.is_network for relation in relations_of(rules)) > FEW_MESSAGE_KINDS


def search_about_rules(
    given: Sequence[Lemma], samples: States, simulation: Simulation, is_refuted: bool
) -> Proof | ProofGap | None:
    """Search among the lemmas about votes if the model has votes, and then among all that the rules suggest.

    ``is_refuted``: a sample violates the goal, so only a gap is wanted.
    """
    rules = samples.rules
    goal, *stated = given
    # In a small instance, a stated lemma about an int misses the nodes outside of the window, and seems too weak.
    if stated and any(relation.int_nodes for relation in relations_of(rules)):
        proof = prove_first(rules, given)
        if isinstance(proof, dict):
            return proof

    patience = FIRST_FAILURES_WITH_TERMS if rules.vocabulary.unbounded else FIRST_FAILURES
    votes = None
    by_votes = None
    if rules.vocabulary.has_majorities and rules.histories:
        votes = InvariantSearch(given, about_votes(rules, goal.formula), samples)
        if not stated and not is_refuted and _has_many_message_kinds(rules):
            for nodes in FURTHER_SIZES:
                votes.admit(simulation.states(nodes, STATES[NODES]))
        by_votes = votes.run(FIRST_FAILURES if is_refuted else patience)
    if is_refuted or isinstance(by_votes, dict):
        return by_votes

    by_rules = InvariantSearch(given, about_rules(rules, goal.formula, samples), samples).run(MAX_FAILURES)
    if votes is None or isinstance(by_rules, dict):
        return by_rules

    resumed = votes.run(MAX_FAILURES - patience)
    if isinstance(resumed, dict):
        return resumed
    return by_rules or resumed or by_votes


def search_about_nodes(goal: Lemma, samples: States) -> Proof | ProofGap | None:
    family = about_nodes(Predicates(samples.rules), may_claim_existence=False)
    return InvariantSearch([goal], family, samples).run(MAX_FAILURES)


class _BadGuess(Exception):
    """A guessed lemma is not worth further guesses for its sake."""


class InvariantSearch:
    """The search for one proof. ``given`` has the goal, and then the stated lemmas."""

    def __init__(self, given: Sequence[Lemma], family: Family, samples: States) -> None:
        self._rules = rules = samples.rules
        self._given = given
        self._candidates = Candidates(family, samples)
        self._search = LemmaSearch(rules, self._candidates, MAX_COUNTEREXAMPLES)
        self._search.assume([*given, *family.evident])

        self._selector = LemmaSelector(rules)
        self._instance = cache(partial(SamplingInstance, rules))
        self._nodes = max(NODES + 1 if rules.vocabulary.has_majorities else NODES, _fewest_nodes(rules.vocabulary))
        self._has_large_instances = any(one.has_sets or len(one.int_nodes) > 1 for one in relations_of(rules))

    def run(self, failures: int) -> Proof | ProofGap | None:
        """Return a proof, or the step at which the goal or a stated lemma fails, or None at a limit.

        The search pauses after this many ``failures``, and another call resumes it.
        """
        search = self._search
        goal = self._given[0]
        stages = (partial(self._with_few_nodes, self._nodes, NARROW), self._for_every_n)
        gap = None
        with suppress(TooHard):
            for _ in range(failures):
                failure = search.first_failure(search.obligations_of(goal), stages)
                if failure is None:
                    return self._proof()
                if gap is None and failure.lemma in self._given:
                    gap = ProofGap(failure.step, failure.lemma, self._rules, tuple(search.assumed))
                if failure.lemma is goal:
                    break
                search.drop([failure.lemma])
        return gap

    def admit(self, samples: Sequence[SampledState]) -> None:
        """Add samples, and drop the guesses that they refute."""
        self._search.drop(self._candidates.admit(samples))

    def _proof(self) -> Proof:
        proof: Proof = {}
        for lemma in self._search.needed:
            # A step without an obligation writes nothing that the lemma reads, so the lemma is its own premise.
            proof[lemma] = dict.fromkeys((self._rules.initially, *self._rules.steps), (lemma,))
            for obligation in self._search.obligations_of(lemma):
                proof[lemma][obligation.step] = self._search.premises[obligation]
        return proof

    def _with_few_nodes(self, nodes: int, window: range, obligation: Obligation) -> Premises | None:
        step, lemma = obligation
        # Without unbounded numbers, both windows give the same instance.
        instance = self._instance(nodes, window if self._rules.vocabulary.unbounded else NARROW)
        try:
            premises = self._search.strengthen(instance, obligation, partial(self._check_prospects, lemma))
        except _BadGuess:
            return None
        if premises is None and lemma not in self._given:
            self.admit([instance.state(after=step)])
        return premises

    def _check_prospects(self, lemma: Lemma, counterexamples: int) -> None:
        if self._candidates.effort > MAX_EFFORT:
            raise TooHard
        if lemma not in self._given and counterexamples > MAX_PER_GUESS:
            raise _BadGuess

    def _for_every_n(self, obligation: Obligation) -> Premises | None:
        """Prove an obligation. This is the one stage that the proof relies on: each result is a core from Z3."""
        step, lemma = obligation
        violation = lemma.violation_after(step)
        violation.insert(0, step.guard_for(violation))
        refute = partial(self._selector.refute_quickly, violation)
        if step.is_first:
            return self._selector.refute_patiently(violation, ())

        premises = self._search.premises[obligation]
        if (core := refute(premises)) is not None:
            return core

        if self._has_large_instances:  # a small instance does not show that a number in a message has to be a node
            evident = [other for other in self._candidates.family.evident if other in self._search.assumed]
            if (core := refute(union(premises, evident), HIGH_EFFORT)) is not None:
                return core

        # Other instances may show that a premise is missing.
        sizes = [(nodes, WIDE) for nodes in range(self._rules.vocabulary.min_nodes, self._nodes + 1)]
        for nodes, window in (*sizes, (self._nodes + 1, NARROW)):
            more = self._with_few_nodes(nodes, window, obligation)
            if more is None:
                return None
            if not {*more} <= {*premises}:
                premises = union(premises, more)
                if (core := refute(premises)) is not None:
                    return core

        # None does, so the obligation is probably true, and Z3 was unlucky.
        if (core := refute(union(premises, self._search.needed), HIGH_EFFORT)) is not None:
            return core
        return self._selector.refute_patiently(violation, premises)
