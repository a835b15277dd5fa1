"""Which runs of a model a proof for every n covers.

The formulas ignore ``within``, and assume that variables hold values of their types. Without a bound, only a model
error breaks that assumption. With one, the bound may be all that keeps a number in its ``Range``. So a proof reaches
beyond the horizon only if no step can leave a type, and no step with a bound chooses from a range that may end with it.

The formulas also have room for just one file of each client of a ``Coordination``, while the model has any number.

These side conditions are proved from the model alone, so certificates do not contain them.
"""

from collections.abc import Iterator, Sequence

import z3

from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.proof import ProofGap, prove_inductive
from conclave.engines.every_n.translation.signature import FALSE, TRUE, Term, as_term, member_terms
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.every_n.translation.translator import RuleTranslator
from conclave.language.coordination import FILES
from conclave.language.data.sizes import open_sizes
from conclave.language.data.types import IntType
from conclave.language.model import Model
from conclave.semantics.interpreter.parties import node_type
from conclave.semantics.results.limits import WITHOUT_MODEL_ERRORS, Limit, LimitKind

ONE_FILE_EACH = Limit(LimitKind.OPEN_SIZE, "runs in which no client has a second file", is_of_engine=True)


class Coverage:
    """The limits of the proofs about ``rules``. The ``lemmas`` are proved as far as they are used."""

    def __init__(self, model: Model, rules: TranslatedRules, lemmas: Sequence[Lemma]) -> None:
        self._model = model
        self._rules = rules
        self._lemmas = list(lemmas)
        self._selector = LemmaSelector(rules)

    def limits(self, uses_lemmas_for_types: bool = False) -> tuple[Limit, ...]:
        """Return what a proof leaves out. Lemmas may remove the horizon, but a failed attempt takes long."""
        limits = [WITHOUT_MODEL_ERRORS]
        if FILES in open_sizes(self._model) and not self._has_one_file_each():
            limits.append(ONE_FILE_EACH)

        bounds = [bound for step in (*self._rules.steps, *self._rules.impossible) for bound in step.bounds]
        if bounds and (self._bounds_a_choice() or not self._keeps_types(self._lemmas if uses_lemmas_for_types else [])):
            model = self._model
            shown = {name: param.show(model.parameters[name]) for name, param in model.declared_parameters.items()}
            limits += [Limit(LimitKind.WITHIN, bound.source.at.simplified_text(shown)) for bound in bounds]
        return tuple(dict.fromkeys(limits))

    def is_unreachable(self, formulas: Sequence[Term]) -> bool:
        return self._is_excluded(formulas, self._lemmas)

    def _is_excluded(self, formulas: Sequence[Term], lemmas: list[Lemma]) -> bool:
        """Return whether some of the lemmas are invariants that contradict ``formulas``. Remove those that fail."""
        while (used := self._selector.refute(formulas, lemmas)) is not None:
            result = prove_inductive(self._rules, used, lemmas, self._selector)
            if not isinstance(result, ProofGap):
                return True
            lemmas.remove(result.lemma)
        return False

    def _bounds_a_choice(self) -> bool:
        bounded = {step.name for step in self._rules.steps if step.bounds}
        rules = (rule for rule in self._model.rules if rule.name in bounded)
        choices = (parameter.type for rule in rules for parameter in rule.parameters)
        return any(type(typ) is IntType and typ != node_type(self._model) for typ in choices)

    def _keeps_types(self, lemmas: list[Lemma]) -> bool:
        overflows = ([step.guard, overflow] for step in self._rules.steps for overflow in self._overflows(step))
        return all(self._is_excluded(formulas, lemmas) for formulas in overflows)

    def _overflows(self, step: GuardedTransition) -> Iterator[Term]:
        """Yield the conditions under which a value, key or message that the step writes is outside its type."""
        vocabulary = self._rules.vocabulary
        for name, leaf in vocabulary.leaves.items():
            if name in vocabulary.constants:  # a write changes nothing, and has not kept the ranges of its loops
                continue
            for write in step.writes.get(name, ()):
                # A write to all entries at once, as when timers tick, has keys without a range.
                unrestricted = {loop.variable.get_id() for loop in write.loop_vars if z3.is_true(loop.in_range)}
                parts = zip((*leaf.keys, leaf.value), (*write.keys, write.value), strict=True)
                fits = [
                    kind.contains(part)
                    for kind, part in parts
                    if kind.high is not None
                    and kind.bare not in vocabulary.unbounded
                    and part.get_id() not in unrestricted
                ]
                if leaf.is_length:  # the guard hides the steps that find the queue full
                    fits.append(write.value < leaf.value.high - 1)
                if fits:
                    yield z3.And(write.condition, *(loop.in_range for loop in write.loop_vars), z3.Not(z3.And(fits)))

    def _has_one_file_each(self) -> bool:
        lemmas = [*self._lemmas, *self._guess_file_lemmas()]
        steps = (*self._rules.steps, *self._rules.impossible)
        return all(self._is_excluded([condition], lemmas) for step in steps for condition in step.second_files)

    def _guess_file_lemmas(self) -> Iterator[Lemma]:
        """Yield that files and connections need a session, and that a client has no file in some of its states."""
        vocabulary = self._rules.vocabulary
        translator = RuleTranslator(vocabulary)
        node = vocabulary.node_kind
        length, owners = vocabulary.attribute("files").leaves
        client = vocabulary.variable("some client", node)
        place = vocabulary.variable("some place", owners.keys[0])

        def flag(name: str) -> Term:
            return as_term(translator.read(vocabulary.attribute(name).leaves[0], (client,)))

        def has_no_file(*premises: Term) -> Lemma:
            is_owner = z3.And(place < translator.read(length, ()), client == translator.read(owners, (place,)))
            return Lemma([(client, node), (place, owners.keys[0])], z3.Not(z3.And(is_owner, *premises)))

        in_session = z3.And(flag("has_session"), flag("expects_session"))
        yield Lemma([(client, node)], z3.Implies(flag("is_connected"), in_session))
        yield has_no_file(z3.Not(flag("has_session")))

        for leaf in self._rules.leaves.values():
            if leaf.keys != (node,):
                continue
            value = leaf(client)
            if z3.is_bool(value):
                cases = [FALSE, TRUE]
            elif isinstance(value, z3.DatatypeRef):
                cases = list(member_terms(value.sort()))
            else:
                cases = [] if leaf.value.low is None else [z3.IntVal(0)]
            for case in cases:
                yield has_no_file(value == case)
                yield has_no_file(value == case, flag("expects_session"))
