"""Proves the state properties of one model for every number of nodes.

``InvariantProver.prove`` strengthens a property with lemmas until the conjunction is inductive. They are stated by
the model or guessed, and ``_attempts`` says which are tried, in which order, and why. Those that the rules suggest need
the detailed translation, which is built only on demand.

The result is a ``Proof``, or a ``ProofGap`` with the step at which it fails. A proof is about the formulas, so the
caller must ``validate`` it against the model, and ask for its ``limits``, before it reports *holds*.
"""

from collections.abc import Callable, Iterable, Sequence
from functools import cache, cached_property, partial
from itertools import product
from typing import Any

import z3

from conclave.base.errors import ModelMistake, Position
from conclave.engines.every_n.certificate import DETAILED, certificate_text, verify, with_limits
from conclave.engines.every_n.coverage import Coverage
from conclave.engines.every_n.guessing.invariant_search import search_about_nodes, search_about_rules
from conclave.engines.every_n.guessing.rows import States
from conclave.engines.every_n.invariants.goals import translate_predicate
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.proof import Proof, ProofGap, prove_first
from conclave.engines.every_n.invariants.wording import Wording
from conclave.engines.every_n.theory import Theory
from conclave.engines.every_n.translation.declarations import vocabulary_of
from conclave.engines.every_n.translation.detailed import translate_in_detail
from conclave.engines.every_n.translation.formulas import subterms
from conclave.engines.every_n.translation.history import LinkHistory
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.signature import Leaf, ScalarKind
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

_Attempt = Callable[[], Proof | ProofGap | None]
"""A way to prove a goal. It returns None if it ends without a proof or a failing step."""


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
        as_stated = cache(partial(prove_first, self._rules, [goal, *stated]))
        if obstacle or self._has_unsampled_sets:
            return as_stated()

        if stated and not self._needs_detail:  # the author's lemmas usually suffice, and need no samples
            first = as_stated()
            if not isinstance(first, ProofGap) or is_false():
                return first

        gaps = []
        for attempt in self._attempts(function, goal, as_stated):
            result = attempt()
            if isinstance(result, ProofGap):
                gaps.append(result)
            elif result is not None:
                return result
        return self._most_telling(gaps) if gaps else as_stated()

    def _attempts(self, function: Callable[[Any], bool], goal: Lemma, as_stated: _Attempt) -> list[_Attempt]:
        """Return what to try, in order. The first case that applies decides."""
        about_rules = partial(self._prove_about_rules, function)
        about_nodes = partial(self._prove_about_nodes, goal)

        # Lemmas about nodes do not build on stated ones, and cannot speak of a set in a message.
        if self._needs_detail or self._plain.stated_lemmas(function) or self._nested_sets:
            return [about_rules, as_stated]
        # A goal that is inductive by itself needs neither samples nor a second translation.
        if self._is_preserved(goal):
            return [as_stated, about_rules]
        # Lemmas about nodes suit shared variables and identifiers, and save the second translation.
        if not self._relies_on_the_past:
            return [about_nodes, about_rules]
        # The plain translation does not know whom a number has counted, so a search in it would only fail slowly.
        if self._detailed.rules.vocabulary.tallies and self._detailed.rules.histories:
            return [about_rules, as_stated]
        return [about_rules, about_nodes]

    @property
    def _relies_on_the_past(self) -> bool:
        """Whether the argument is likely to be about terms, votes, or messages that do not carry identifiers."""
        vocabulary = self._rules.vocabulary
        has_messages = any(leaf.is_network for leaf in self._rules.leaves.values())
        return bool(vocabulary.unbounded or vocabulary.has_majorities or (has_messages and not self._rules.identifiers))

    @property
    def _nested_sets(self) -> list[tuple[Leaf, ScalarKind]]:
        """The functions that have a set as a key or value, each with the type of its elements."""
        leaves = self._rules.leaves.values()
        return [(leaf, kind.element) for leaf in leaves for kind in (*leaf.keys, leaf.value) if kind.element]

    @property
    def _has_unsampled_sets(self) -> bool:
        """Of nested sets, the samples can hold only sets of numbers in messages."""
        return any(leaf.message is None or element.low is None for leaf, element in self._nested_sets)

    def _most_telling(self, gaps: Sequence[ProofGap]) -> ProofGap:
        """Return the gap whose assumed lemmas are likely to rule out most of the unreachable states."""
        if self._rules.identifiers:  # the lemmas that the rules suggest say little about them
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

    def _prove_about_rules(self, function: Callable[[Any], bool]) -> Proof | ProofGap | None:
        """Search among the stated lemmas and those that the rules suggest."""
        theory = self._detailed
        goal = theory.goal(function)
        self._theories[goal] = theory
        if not theory.samples:
            return None
        given = [goal, *theory.stated_lemmas(function)]
        return search_about_rules(given, States(theory.rules, theory.samples), theory.simulation, theory.refutes(goal))

    def _prove_about_nodes(self, goal: Lemma) -> Proof | ProofGap | None:
        samples = self._plain.samples
        return search_about_nodes(goal, States(self._rules, samples)) if samples else None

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
        wording = Wording(self._theory_of(proof).rules)
        return list(dict.fromkeys(lemma.description or wording.sentence(lemma) for lemma in lemmas))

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
