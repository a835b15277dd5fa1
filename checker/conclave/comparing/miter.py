"""The miter of two versions with the same variables: for each rule and property, the states in which they disagree.

If the versions start alike, and the old one reaches no such state, then by induction both have the same state graph,
with the same fairness, model errors, horizon and values of all predicates. So they have the same verdicts, and look
alike whatever is observed. The argument is about the sizes with which both were compiled.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.comparing.correspondence import renamed_rules, scheduling
from conclave.comparing.observations import observed_atoms, temporal_titles
from conclave.compiler.compile import compile_model
from conclave.compiler.typed_values import constant_leaf, leaf_expr
from conclave.language.data.types import FifoLeaf
from conclave.language.formulas.formula import Atom, Formula, atoms_of, steps_of
from conclave.language.lemmas import needs_history
from conclave.language.model import Model
from conclave.language.steps import Argument
from conclave.liveness.resolve import resolve_atoms
from conclave.runs.horizon import HORIZONS
from conclave.runs.property_selection import select_properties
from conclave.runs.replay import rule_signature
from conclave.transitions.expr import Expr, Sort, Terms
from conclave.transitions.substitution import substitute
from conclave.transitions.system import Instance, Predicate, TransitionSystem

INITIAL = "the initial states"


class CompiledVersion:
    """A version with all that its verdicts and observations depend on. Both versions must share ``terms``.

    forms: by the name of a part, what must be literally equal.
    predicates: by the name of a part and their own.
    """

    def __init__(self, model: Model, terms: Terms) -> None:
        selection = select_properties(model)
        self.system = compile_model(model, list(selection.states), terms)
        self.forms: dict[str, object] = {}
        self.predicates: dict[tuple[str, str], Predicate] = {}

        self.forms[INITIAL] = {
            name: (values.kind, set(map(values.type.split, values.listed)))
            for name, values in model.initial_values.items()
        }
        self.predicates[INITIAL, ""] = self.system.start or Predicate("", terms.true, (), terms.false)

        for prop, predicate in zip(selection.states, self.system.predicates, strict=True):
            self.forms[f"the property {prop.name}"] = prop.scope, prop.is_witness, predicate.is_always_true
            self.predicates[f"the property {prop.name}", ""] = predicate
        for temporal, formula in selection.temporal:
            self._add_formula(f"the property {temporal.name}", formula)
            if (witness := temporal.witness(model)) is not None:
                self._add_formula(f"the witness of {temporal.name}", witness)

        atoms, invariants = observed_atoms(model, temporal_titles(model))
        for atom in atoms:
            self.predicates["the observed predicates", atom.name] = self._compile(atom)
        for atom in invariants:
            self.predicates[f"the property {atom.name.replace('_', ' ')}", atom.name] = self._compile(atom)

        self.forgetting = {
            (variable.name, k): self._compile(Atom("never returns", _never_returns, (node,))).value
            for variable in self.system.model.counting
            if variable.ignores_dead
            for k, node in enumerate(variable.type.keys)
        }
        """The conditions under which the normal form omits the counters of a node."""

    def lemmas(self) -> Iterator[Predicate]:
        """Yield the predicates that the author believes to be invariants."""
        model = self.system.model
        for name in (*model.invariant_names, *model.lemma_names):
            if not needs_history(model, name):
                with suppress(ModelMistake):
                    yield self.system.compile_predicate(name, getattr(type(model), name))

    def _add_formula(self, part: str, formula: Formula) -> None:
        model = self.system.model
        words = re.findall(r"\w+", " ".join(steps_of(formula)))
        named = {r.name: [name for name, _ in rule_signature(model, r)] for r in model.rules if r.name in words}
        self.forms[part] = str(formula), [type(node) for node in formula.walk()], named
        for name, atom in atoms_of(resolve_atoms(model, formula)).items():
            self.predicates[part, name] = self._compile(atom)

    def _compile(self, atom: Atom) -> Predicate:
        return self.system.compile_predicate(atom.name, atom.predicate, atom.arguments)


def _never_returns(m: Any, i: int) -> bool:
    return bool(m.never_returns(i))


class _Effect(NamedTuple):
    """A rule instance, over the cells of the old version."""

    guard: Expr
    error: Expr
    message_code: Expr
    updates: Mapping[int, Expr]


class Miter:
    """Compares two versions for which ``differing_variables`` finds nothing.

    system: the old version, over whose cells all expressions range.
    mismatches: the parts that are declared differently, such as the fairness of a rule.
    conditions: by part, conditions under which it disagrees. Parts that compile to the same expressions are left out.
    """

    def __init__(self, old: CompiledVersion, new: CompiledVersion) -> None:
        self._old = old
        self._new = new
        self._terms = terms = old.system.terms
        self._renamed = renamed_rules(old.system.model, new.system.model)
        self._old_cell = {
            number: counterpart
            for name, (_, numbers) in new.system.places.items()
            for number, counterpart in zip(numbers, old.system.places[name][1], strict=True)
        }
        self._moved = {number: self._cell(to) for number, to in self._old_cell.items() if number != to}
        self._translated: dict[Expr, Expr] = {}

        # A state that both versions reach has the constants of both.
        old_constants = set(old.system.constants.items())
        new_constants = {(self._old_cell[number], value) for number, value in new.system.constants.items()}
        self.system = replace(old.system, constants=dict(old_constants & new_constants))
        one_sided = sorted(old_constants ^ new_constants)
        has_constants = terms.and_(*(self._equal(self._cell(k), self._literal(k, value)) for k, value in one_sided))

        self.mismatches = list(dict.fromkeys(self._mismatches()))
        self.conditions: dict[str, list[Expr]] = defaultdict(list)
        for part, agrees in (*self._rule_agreements(), *self._predicate_agreements()):
            if agrees is not terms.true:
                self.conditions[part].append(terms.and_(has_constants, terms.not_(agrees)))

    def from_new(self, expr: Expr) -> Expr:
        """Translate an expression of the new version, which may declare its variables in another order."""
        return substitute(self._terms, expr, self._moved, self._translated) if self._moved else expr

    def read(self, number: int) -> Expr:
        """Return the value of a cell."""
        constants = self.system.constants
        return self._literal(number, constants[number]) if number in constants else self._cell(number)

    def _mismatches(self) -> Iterator[str]:
        old = self._old
        new = self._new
        yield from (part for part in old.forms | new.forms if old.forms.get(part) != new.forms.get(part))
        yield from (part for part, _ in sorted(old.predicates.keys() ^ new.predicates.keys()))

        before = {rule.name: scheduling(rule) for rule in old.system.model.rules}
        for rule in new.system.model.rules:
            name = self._renamed.get(rule.name, rule.name)
            if name in before and before[name] != scheduling(rule):
                yield f"the fairness or parameters of {name}"

    def _predicate_agreements(self) -> Iterator[tuple[str, Expr]]:
        terms = self._terms
        for key, old in self._old.predicates.items():
            if new := self._new.predicates.get(key):
                yield key[0], terms.eq(old.error, self.from_new(new.error))
                yield key[0], terms.or_(old.error, terms.eq(old.value, self.from_new(new.value)))

    def _rule_agreements(self) -> Iterator[tuple[str, Expr]]:
        terms = self._terms
        # Normalizing is most of a step with counters. If both versions do it alike, it is left out.
        is_raw = self._old.forgetting == {key: self.from_new(when) for key, when in self._new.forgetting.items()}
        before = self._effects(self._old.system, {}, is_raw)
        after = self._effects(self._new.system, self._renamed, is_raw)
        never = _Effect(terms.false, terms.false, terms.int(0), {})

        for key in before | after:
            check_deadlines()
            old = before.get(key, never)
            new = self._effect_from_new(after.get(key, never))
            same_result = [terms.eq(old.message_code, new.message_code)]
            for number in sorted({*old.updates, *new.updates}):
                unchanged = self.read(number)
                same_result.append(self._equal(old.updates.get(number, unchanged), new.updates.get(number, unchanged)))

            same_step = terms.and_(terms.eq(old.guard, new.guard), terms.implies(old.guard, terms.and_(*same_result)))
            yield f"the rule {key[0]}", terms.and_(terms.eq(old.error, new.error), terms.or_(old.error, same_step))

    def _effects(
        self, system: TransitionSystem, renamed: Mapping[str, str], is_raw: bool
    ) -> dict[tuple[str, Hashable], _Effect]:
        """Return the steps, and those that a bound cuts off, by the old name of their rule and their arguments."""
        terms = self._terms
        effects: dict[tuple[str, Hashable], _Effect] = {}
        slots: Counter[Hashable] = Counter()  # on an unordered link, the same arguments occur for each slot

        def add(rule: int, arguments: Sequence[Argument], is_cut_off: bool, effect: _Effect) -> None:
            name = system.rules[rule].name
            choice = is_cut_off, *(argument.type.split(argument.value) for argument in arguments)
            slots[name, choice] += 1
            effects[renamed.get(name, name), (choice, slots[name, choice])] = effect

        for step in system.instances:
            if system.rules[step.rule] not in HORIZONS:
                effect = _Effect(step.guard, step.error, step.message_code or terms.int(0), _updates(step, is_raw))
                add(step.rule, step.arguments, False, effect)
        for cut in system.cut_off:
            effect = _Effect(cut.condition, terms.false, cut.message_code or terms.int(0), {})
            add(cut.block.rule, cut.block.arguments, True, effect)
        return effects

    def _effect_from_new(self, effect: _Effect) -> _Effect:
        guard, error, code = map(self.from_new, (effect.guard, effect.error, effect.message_code))
        updates = {self._old_cell[number]: self.from_new(value) for number, value in effect.updates.items()}
        return _Effect(guard, error, code, updates)

    def _equal(self, a: Expr, b: Expr) -> Expr:
        terms = self._terms
        if a is b or a.kind is not Sort.FIFO:
            return terms.eq(a, b) if a.kind is b.kind else terms.eq(terms.number(a), terms.number(b))
        length = terms.length(a)
        slots = map(terms.int, range(terms.shape(a)[1]))
        items = (terms.implies(terms.lt(k, length), terms.eq(terms.item(a, k), terms.item(b, k))) for k in slots)
        return terms.and_(terms.eq(length, terms.length(b)), *items)

    def _cell(self, number: int) -> Expr:
        cell = self._old.system.cells[number]
        if isinstance(cell.leaf, FifoLeaf):
            return self._terms.fifo_cell(number, cell.leaf.bits, cell.leaf.capacity)
        return leaf_expr(self._terms, cell.leaf, cell.is_bool, number)

    def _literal(self, number: int, value: Any) -> Expr:
        cell = self._old.system.cells[number]
        return self._terms.bool(bool(value)) if cell.is_bool else constant_leaf(self._terms, cell.leaf, value)


def _updates(step: Instance, is_raw: bool) -> Mapping[int, Expr]:
    return step.raw_updates if is_raw and step.raw_updates is not None else step.updates
