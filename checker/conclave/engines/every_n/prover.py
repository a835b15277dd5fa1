"""Proves the state properties of one model for every number of nodes.

``InvariantProver.prove`` strengthens a property with lemmas until the conjunction is inductive. There are three sources
of lemmas, and the features of the model decide which are tried, and in which order: those that the model states, short
clauses over its types (``invariants/``), and clauses that its rules suggest (``guessing/``). The last need the detailed
translation, which is built only on demand.

The result is a ``Proof``, or a ``ProofGap`` with the step at which it fails. A proof is about the formulas, so the
caller must ``validate`` it against the model, and ask for its ``limits``, before it reports *holds*.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import cached_property, partial
from itertools import product
from typing import Any

import z3

from conclave.base.errors import ModelMistake, Position
from conclave.engines.every_n.certificate import DETAILED, certificate_text, verify, with_limits
from conclave.engines.every_n.coverage import Coverage
from conclave.engines.every_n.guessing.search import search_proof
from conclave.engines.every_n.invariants.goals import translate_predicate
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemma_text import describe_lemma
from conclave.engines.every_n.invariants.lemmas import CandidateLemmas, Lemma
from conclave.engines.every_n.invariants.predicates import PredicateSet, predicate_sets
from conclave.engines.every_n.invariants.proof import Proof, ProofGap, infer_invariant, prove_first
from conclave.engines.every_n.invariants.samples import sample_instances
from conclave.engines.every_n.invariants.structures import SampledStates
from conclave.engines.every_n.invariants.wording import Wording
from conclave.engines.every_n.theory import Theory
from conclave.engines.every_n.translation.declarations import vocabulary_of
from conclave.engines.every_n.translation.detailed import translate_in_detail
from conclave.engines.every_n.translation.formulas import subterms
from conclave.engines.every_n.translation.history import LinkHistory
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.transitions import (
    TranslatedRules,
    is_built_in,
    translate_or_refuse,
    translate_rules,
)
from conclave.engines.every_n.validation.formula_code import has_havoc_values
from conclave.engines.smt.certificate import CertificateSubject
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.script import CertificateCheck
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.lemmas import lemmas_for, needs_tally
from conclave.language.model import Model
from conclave.language.properties import Scope
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.model_properties import state_properties

MIN_NODES = 3
"""Minimum size of the instances used for inference: two nodes and one more."""

MIN_NODES_WITH_MAJORITIES = 4
"""With three nodes, a single vote besides a node's own would be a majority."""

MAX_LITERALS = 5
"""Maximum length of a guessed lemma."""

MAX_LITERALS_WITH_FAULTS = 3
"""The same for lemmas that are guessed from samples with all faults."""


class LemmasNeeded(ModelMistake):
    """The model states no lemmas for a property, and none can be guessed."""


class InvariantProver:
    """Translates the rules once for all proofs. Raises ``ModelMistake`` or ``UsageError`` if that is impossible."""

    def __init__(self, model: Model) -> None:
        self._model = model
        invariants = (prop.name for prop in state_properties(model) if prop.scope is Scope.ALWAYS)
        targets = ("", *invariants)  # lemmas may also be checked as properties
        relevant = {name for target in targets for name in lemmas_for(model, target)}
        self._names = [name for name in model.lemma_names if name in relevant]
        plain_names = [name for name in self._names if not needs_tally(model, name)]

        for counts_messages in (False, True):  # counting is slower, and most lemmas do not need it
            self._plain = Theory(model, translate_rules(model, counts_messages), plain_names)
            if self._plain.is_exact:
                break
        self._rules = self._plain.rules
        reads_links = any(isinstance(history, LinkHistory) for history in self._rules.histories)
        self._needs_detail = reads_links or plain_names != self._names or not self._plain.is_exact
        self._theories: dict[Lemma, Theory] = {}  # by the goal

    @cached_property
    def _detailed(self) -> Theory:
        return Theory(self._model, translate_in_detail(self._model, self._plain.bare), self._names)

    def _theory_of(self, proof: Proof) -> Theory:
        return self._theories.get(next(iter(proof)), self._plain)

    def prove(self, function: Callable[[Any], bool], is_false: Callable[[], bool] = lambda: False) -> Proof | ProofGap:
        """Return a proof, or the step at which it fails. Lemmas are guessed if the stated ones do not suffice.

        is_false: asked when the stated lemmas have failed, since guessing may take minutes for a false property.
        """
        goal = self._plain.goal(function)
        stated = self._plain.stated_lemmas(function)
        obstacle = self._obstacle_to_guessing(function, goal)
        if obstacle and not stated:
            raise obstacle
        leaves = self._rules.leaves.values()
        sets = [(leaf, kind.element) for leaf in leaves for kind in (*leaf.keys, leaf.value) if kind.element]
        if obstacle or any(leaf.message is None or element.low is None for leaf, element in sets):
            return prove_first(self._rules, [goal, *stated])

        from_rules = partial(self._prove_from_rules, function)
        from_types = partial(self._prove_from_types, goal)
        as_stated = partial(prove_first, self._rules, [goal, *stated])
        vocabulary = self._rules.vocabulary
        has_messages = any(leaf.is_network for leaf in self._rules.leaves.values()) and not self._rules.identifiers
        attempts: list[Callable[[], Proof | ProofGap | None]]
        if self._needs_detail:
            attempts = [from_rules, as_stated]
        elif stated:
            attempts = [as_stated, from_rules]
        elif sets:
            attempts = [from_rules, as_stated]
        elif (vocabulary.unbounded or vocabulary.has_majorities or has_messages) and not self._is_preserved(goal):
            # The plain translation does not know whom a number has counted, and its search is slow to fail.
            counts_votes = self._detailed.rules.vocabulary.tallies and self._detailed.rules.histories
            attempts = [from_rules, as_stated if counts_votes else from_types]
        else:
            attempts = [from_types, from_rules]

        gaps = []
        for attempt in attempts:
            result = attempt()
            if isinstance(result, dict):
                return result
            if result is not None:
                if attempt is as_stated and attempt is not attempts[-1] and is_false():
                    return result
                gaps.append(result)
        if self._rules.identifiers:  # lemmas from the rules say little about them
            return gaps[0]
        return next((gap for gap in gaps if gap.rules is not self._rules), gaps[0])

    def _is_preserved(self, goal: Lemma) -> bool:
        """Return whether a short attempt shows that the goal needs no lemma, and so no second translation."""
        selector = LemmaSelector(self._rules)
        steps = (step for step in self._rules.steps if step.changes(goal.formula))
        violations = ([step.guard, *goal.violation_after(step)] for step in steps)
        return all(selector.refute_quickly(violation, [goal]) is not None for violation in violations)

    def first_gap(self, function: Callable[[Any], bool]) -> ProofGap | None:
        """Return a step for which the stated lemmas do not suffice in a short attempt, without guessing others."""
        theory = self._detailed if self._needs_detail else self._plain
        goal = theory.goal(function)
        lemmas = [goal, *theory.stated_lemmas(function)]
        selector = LemmaSelector(theory.rules)
        for lemma, step in product(lemmas, theory.rules.steps):
            gap = ProofGap(step, lemma, theory.rules, lemmas)
            if step.changes(lemma.formula) and selector.refute_quickly(gap.violation, lemmas) is None:
                return gap
        return None

    def _obstacle_to_guessing(self, function: Callable[[Any], bool], goal: Lemma) -> LemmasNeeded | None:
        if any(leaf.is_length for leaf in self._rules.leaves.values()):
            problem = f"{type(self._model).__name__} has queues: no lemmas are guessed for that"
            return LemmasNeeded(problem, f"say why {function.__name__} holds, in methods marked with @lemma")
        if any(majority_body(term) is None for term in subterms(goal.formula, is_deep=False) if z3.is_quantifier(term)):
            problem = f"{function.__name__} demands that something exists: no lemmas are guessed for that"
            return LemmasNeeded(problem, "say why it does, in methods marked with @lemma", position_of(function))
        return None

    def _prove_from_rules(self, function: Callable[[Any], bool]) -> Proof | ProofGap | None:
        """Search among the stated lemmas and those that the rules suggest."""
        theory = self._detailed
        goal = theory.goal(function)
        self._theories[goal] = theory
        if not theory.samples:
            return None
        is_refuted = theory.refutes(goal)
        return search_proof(
            theory.rules, [goal, *theory.stated_lemmas(function)], theory.simulation, theory.samples, is_refuted
        )

    def _prove_from_types(self, goal: Lemma) -> Proof | ProofGap:
        """Search among all short clauses over a few nodes, which suits rings and identifiers."""
        for candidates in self._candidate_sources(goal):
            result = infer_invariant(self._rules, goal, candidates, max(MIN_NODES, self._max_node_variables))
            if not isinstance(result, ProofGap):
                break
        return result

    def inexact_position(self, gap: ProofGap) -> Position | None:
        """Return a place in the failing step that depends on a count whose exact value the formulas lack."""
        step = gap.step
        writes = [w for name, leaf in step.leaves.items() if not leaf.is_network for w in step.writes.get(name, ())]
        written = [(term, write.position) for write in writes for term in (write.condition, write.value)]
        places = (at for term, at in (*step.requirements, *written) if has_havoc_values(term, ignore_determined=True))
        return next((position for position in places if not is_built_in(position)), None)

    def validate(self, function: Callable[[Any], bool], proof: Proof) -> str:
        """Run translation validation, and describe the checks that passed. Raises ``NotValidated``."""
        goal, *lemmas = proof
        theory = self._theory_of(proof)
        summary = theory.validate(function, goal, lemmas)
        theory.test_lemmas(lemmas)
        return summary

    def describe_lemmas(self, proof: Proof) -> list[str]:
        """Describe the lemmas of a proof, shortest first."""
        _, *lemmas = proof
        lemmas.sort(key=lambda lemma: len(lemma.literals))
        theory = self._theory_of(proof)
        describe: Callable[[Lemma], str] = Wording(theory.rules).sentence
        if theory is self._plain:
            describe = partial(describe_lemma, leaves=self._rules.leaves)
        return list(dict.fromkeys(lemma.description or describe(lemma) for lemma in lemmas))

    def guessed_lemmas(self, proof: Proof) -> tuple[TranslatedRules, list[Lemma]]:
        """Return the rules that a proof is about, and those of its lemmas that the model does not state."""
        return self._theory_of(proof).rules, [lemma for lemma in proof if lemma.literals]

    def certificate(self, proof: Proof, origin: CertificateSubject) -> str:
        return certificate_text(self._theory_of(proof).rules, proof, origin)

    def check(self, text: str, function: Callable[[Any], bool], limits: Limits) -> CertificateCheck:
        """Check that a certificate proves the property, and validate its formulas against the model."""
        theory = self._detailed if DETAILED in text else self._plain
        goal = theory.goal(function)
        check = verify(text, theory.rules, goal=goal, limits=limits, validate=partial(theory.validate, function, goal))
        return with_limits(check, partial(self.limits, function), limits)

    def limits(self, function: Callable[[Any], bool]) -> tuple[Limit, ...]:
        """Return what a proof of the property leaves out."""
        return Coverage(self._model, self._rules, self._plain.stated_lemmas(function)).limits()

    @cached_property
    def _predicate_sets(self) -> list[PredicateSet]:
        return predicate_sets(self._rules)

    @cached_property
    def _max_node_variables(self) -> int:
        node = self._rules.vocabulary.node_kind
        return max(sum(kind is node for _, kind in group.variables) for group in self._predicate_sets)

    def _candidate_sources(self, goal: Lemma) -> Iterator[CandidateLemmas]:
        """Yield the lemma generators. Samples with all faults come first, since fewer false candidates survive them."""
        if self._rules.histories and self._with_faults.holds_in_samples(goal):
            yield self._with_faults
        yield self._as_declared

    @cached_property
    def _with_faults(self) -> CandidateLemmas:
        return CandidateLemmas(self._predicate_sets, self._samples(with_faults=True), MAX_LITERALS_WITH_FAULTS)

    @cached_property
    def _as_declared(self) -> CandidateLemmas:
        return CandidateLemmas(self._predicate_sets, self._samples(with_faults=False), MAX_LITERALS)

    def _samples(self, with_faults: bool) -> list[SampledStates]:
        min_nodes = MIN_NODES_WITH_MAJORITIES if self._rules.vocabulary.has_majorities else MIN_NODES
        return [*sample_instances(self._model, self._rules, max(min_nodes, self._max_node_variables + 1), with_faults)]


def with_all_obstacles(first: ModelMistake, model: Model, predicates: Iterable[Callable[[Any], bool]]) -> ModelMistake:
    """Return a refusal that has ``first`` and the other obstacles in the rules and ``predicates``, in source order."""
    vocabulary = vocabulary_of(model)
    obstacles = [first]
    vocabulary.obstacles = obstacles
    attempts: list[Callable[[], Any]] = [partial(translate_or_refuse, vocabulary, rule, {}) for rule in model.rules]
    attempts += [partial(translate_predicate, vocabulary, function) for function in predicates]

    for attempt in attempts:
        try:
            attempt()
        except ModelMistake as mistake:
            obstacles.append(mistake)

    distinct = {str(mistake): mistake for mistake in obstacles if mistake is first or not is_built_in(mistake.position)}
    listed = {(m.position.file, m.position.line) for m in distinct.values() if m.position}
    dependent = [at for at in vocabulary.unexamined if not is_built_in(at) and (at.file, at.line) not in listed]
    if len(distinct) == 1 and not dependent:
        return first

    head, *rest = sorted(distinct.values(), key=_source_order)
    lines = [head.remedy, *map(str, rest)]
    if dependent:
        places = ", ".join(f"{file}:{line}" for file, line in sorted({(at.short_file, at.line) for at in dependent}))
        lines.append(f"not examined, for lack of a value that is refused above: {places}")
    return ModelMistake(head.problem, "\n".join(lines), head.position)


def _source_order(mistake: ModelMistake) -> tuple[str, int]:
    if mistake.position:
        return mistake.position.file, mistake.position.line
    return "", 0
