"""The miter of two versions: for each rule and property, the states in which they disagree.

If the versions start alike, and the old one reaches no such state, then by induction both have the same state graph,
with the same fairness, model errors, horizon and values of all predicates. So they have the same verdicts, and look
alike whatever is observed. The argument is about the sizes with which both were compiled.

The old version may have further variables. Dropping them is then a bisimulation, which preserves the same. The parts of
a split rule count as one rule, and ``split_fairness.py`` compares their fairness.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import product
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.data.types import FifoLeaf
from conclave.language.formulas.formula import OR, TRUE, Atom, Formula, StepAtom, atoms_of, steps_of
from conclave.language.lemmas import needs_history
from conclave.language.model import Model
from conclave.language.rules import FairnessGroup
from conclave.language.steps import Argument
from conclave.language.timeouts.clock import Stretch
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.timer_clocks import clock_of, monotonic_clocks, phase_stretch
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import own_timers
from conclave.regression.comparing.correspondence import renamed_rules, scheduling, split_rules
from conclave.regression.comparing.observations import observed_atoms, temporal_titles
from conclave.regression.comparing.split_fairness import endless_faults, turn_taking, without_counters
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.typed_values import constant_leaf, leaf_expr
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.replay import rule_signature
from conclave.semantics.transitions.expr import Expr, Sort, Terms
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import Check, Instance, Predicate, TransitionSystem

INITIAL = "the initial states"


class CompiledVersion:
    """A version with all that its verdicts and observations depend on. Both versions must share ``terms``.

    forms: by the name of a part, what must be equal but for the names of rules.
    predicates: by the name of a part and their own.
    """

    def __init__(self, model: Model, terms: Terms, properties: Sequence[str] = ()) -> None:
        selection = select_properties(model, properties)
        self.system = compile_model(model, list(selection.states), terms)
        self.forms: dict[str, object] = {}
        self.predicates: dict[tuple[str, str], Predicate] = {}

        self.named_rules: set[str] = set()
        """The rules that formulas mention."""

        self.initial = {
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
        self.named_rules.update(rule.name for rule in model.rules if rule.name in words)
        self.forms[part] = formula
        for name, atom in atoms_of(resolve_atoms(model, formula)).items():
            self.predicates[part, name] = self._compile(atom)

    def shape(self, form: object, renamed: Mapping[str, str]) -> object:
        """Return one of ``forms`` as a value to compare. The parameters of a rule count if a step has arguments."""
        model = self.system.model
        if isinstance(form, StepAtom) and "(" in form.name:
            rules = [rule for rule in model.rules if rule.name in re.findall(r"\w+", form.name)]
            named = {renamed.get(r.name, r.name): [name for name, _ in rule_signature(model, r)] for r in rules}
            return re.sub(r"\w+(?=\()", lambda m: renamed.get(m[0], m[0]), form.name), named
        if isinstance(form, StepAtom):
            return {renamed.get(name, name) for name in form.name.split(OR)}
        if isinstance(form, Formula):
            operator = form.rebuild(*(TRUE for _ in form.parts))
            return type(form), str(operator), [self.shape(part, renamed) for part in form.parts]
        return form

    def _compile(self, atom: Atom) -> Predicate:
        return self.system.compile_predicate(atom.name, atom.predicate, atom.arguments)


def _never_returns(m: Any, i: int) -> bool:
    return bool(m.never_returns(i))


class _Effect(NamedTuple):
    """A rule instance, over the cells of the old version."""

    guard: Expr
    error: Expr
    failures: Mapping[str, Expr]
    message_code: Expr
    updates: Mapping[int, Expr]
    step: Instance | None = None


class _Choice(NamedTuple):
    """A step in both versions. On an unordered link, the same arguments occur for each ``slot`` or ``place``."""

    rule: str
    arguments: Hashable
    place: int
    slot: int
    is_cut_off: bool


_Deadline = tuple[Hashable, Sequence[Expr]]
_Parts = dict[str, _Effect]
"""What one version does for a choice, by its own names of rules. Only a split rule has several entries."""


class Miter:
    """Compares two versions with the ``variables`` that ``embedded_variables`` has found.

    system: the old version, over whose cells all expressions range.
    merged, renamed: the common names of rules of the old version and of the new one, if they have another.
    mismatches: the parts that are declared differently, such as the fairness of a rule.
    conditions: by part, conditions under which it disagrees. Parts that compile to the same expressions are left out.
    alternatives: by part, lists of conditions. It agrees if all conditions of one list are false.
    """

    def __init__(self, old: CompiledVersion, new: CompiledVersion, variables: Mapping[str, str]) -> None:
        self._old = old
        self._new = new
        self._terms = terms = old.system.terms
        self._variables = variables
        self._old_cell = {
            number: counterpart
            for name, (_, numbers) in new.system.places.items()
            for number, counterpart in zip(numbers, old.system.places[variables[name]][1], strict=True)
        }
        self._shared = set(self._old_cell.values())
        self._moved = {number: self._cell(to) for number, to in self._old_cell.items() if number != to}
        self._translated: dict[Expr, Expr] = {}

        # A state that both versions reach has the constants of both.
        old_constants = set(old.system.constants.items())
        new_constants = {(self._old_cell[number], value) for number, value in new.system.constants.items()}
        self.system = replace(old.system, constants=dict(old_constants & new_constants))
        one_sided = sorted(old_constants ^ new_constants)
        has_constants = terms.and_(*(self._equal(self._cell(k), self._literal(k, value)) for k, value in one_sided))

        changed = self._rules_with_other_guards()
        self.merged = split_rules(new.system.model, old.system.model, changed)
        self._split = split_rules(old.system.model, new.system.model, changed)
        self.renamed = renamed_rules(old.system.model, new.system.model) | self._split

        # Normalizing is most of a step with counters. If both versions do it alike, it is left out.
        forgetting = {(variables[name], k): self.from_new(when) for (name, k), when in new.forgetting.items()}
        is_raw = old.forgetting == forgetting
        self._before = self._effects(old.system, self.merged, is_raw)
        self._after = {
            choice: {name: self._effect_from_new(effect) for name, effect in parts.items()}
            for choice, parts in self._effects(new.system, self.renamed, is_raw).items()
        }

        self.mismatches = list(dict.fromkeys(self._mismatches()))
        self.alternatives: dict[str, list[list[Expr]]] = {}
        for name in dict.fromkeys([*self._split.values(), *self.merged.values()]):
            self.alternatives[f"the fairness of the parts of {name}"] = self._fairness_alternatives(name)
        self.conditions: dict[str, list[Expr]] = defaultdict(list)
        for part, agrees in (*self._rule_agreements(), *self._predicate_agreements(), *self._deadline_agreements()):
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
        if any(old.initial[self._variables[name]] != values for name, values in new.initial.items()):
            yield INITIAL
        for part in old.forms | new.forms:
            if old.shape(old.forms.get(part), {}) != new.shape(new.forms.get(part), self.renamed):
                yield part
        yield from (part for part, _ in sorted(old.predicates.keys() ^ new.predicates.keys()))

        before = {rule.name: scheduling(old.system.model, rule) for rule in old.system.model.rules}
        for rule in new.system.model.rules:
            name = self.renamed.get(rule.name, rule.name)
            if name in before and before[name] != scheduling(new.system.model, rule):
                yield f"the fairness or parameters of {name}"

        parts = self._split | self.merged
        named = (old.named_rules | new.named_rules) & {*parts, *parts.values()}
        yield from (f"the properties that name {name}" for name in sorted(named))

    def _rules_with_other_guards(self) -> set[str]:
        old = self._old.system
        new = self._new.system
        before = {(old.rules[step.rule].name, step.guard) for step in old.instances}
        after = {(new.rules[step.rule].name, self.from_new(step.guard)) for step in new.instances}
        return {name for name, _ in before ^ after}

    def _fairness_alternatives(self, name: str) -> list[list[Expr]]:
        """Try the parts of a split rule in their order, and in reverse."""
        whole, split = (self._old, self._after) if self._split else (self._new, self._before)
        rule = next(rule for rule in whole.system.rules if rule.name == name)
        if any(parameter.is_random for parameter in rule.parameters):  # the parts may divide the outcomes
            return []
        if not rule.is_fair or rule.per is FairnessGroup.NODE:
            return [[]]
        if rule.per is not FairnessGroup.STEP:
            return []

        terms = self._terms
        queues = {block.first: block.queue for block in self.system.blocks}
        forward = [terms.or_(*endless_faults(self.system, self.read))]
        backward = forward.copy()
        for choice in dict.fromkeys(one._replace(is_cut_off=False) for one in self._before if one.rule == name):
            check_deadlines()
            if choice not in self._before:  # a bound always cuts the step off, but its fairness still counts
                return []
            own = [effect.step for effect in self._before[choice].values() if effect.step]
            if own[0].message_code is not None or choice.place:  # a message may move to another slot
                return []
            queue = queues[own[0].label]
            head = None if queue is None else terms.item(self.read(queue), terms.int(0))

            enabled = defaultdict(list)
            for is_cut_off in (False, True):
                for part, effect in split.get(choice._replace(is_cut_off=is_cut_off), {}).items():
                    enabled[part].append(effect.guard)
            guards = [without_counters(self.system, conditions) for conditions in enabled.values()]
            forward.append(terms.or_(*turn_taking(self.system, guards, own, head)))
            backward.append(terms.or_(*turn_taking(self.system, guards[::-1], own, head)))
        return [forward, backward]

    def _predicate_agreements(self) -> Iterator[tuple[str, Expr]]:
        terms = self._terms
        for key, old in self._old.predicates.items():
            if new := self._new.predicates.get(key):
                yield key[0], terms.eq(old.error, self.from_new(new.error))
                failures = {kind: self.from_new(when) for kind, when in self._failures(new.checks).items()}
                yield key[0], self._same_failures([self._failures(old.checks)], [failures])
                yield key[0], terms.or_(old.error, terms.eq(old.value, self.from_new(new.value)))

    def _deadline_agreements(self) -> Iterator[tuple[str, Expr]]:
        old = dict(_deadlines(self._old.system, {}, {}))
        new = dict(_deadlines(self._new.system, self.renamed, self._old_cell))
        yield "their timing", self._terms.bool(old.keys() == new.keys())
        pairs = (pair for key in old if key in new for pair in zip(old[key], new[key], strict=True))
        yield from (("their timing", self._equal(before, self.from_new(after))) for before, after in pairs)

    def _rule_agreements(self) -> Iterator[tuple[str, Expr]]:
        terms = self._terms
        for choice in self._before | self._after:
            check_deadlines()
            old = self._before.get(choice, {}).values()
            new = self._after.get(choice, {}).values()
            old_error, new_error = (terms.or_(*(part.error for part in parts)) for parts in (old, new))
            same_guard = terms.eq(self._has_successor(old), self._has_successor(new))
            same_failures = self._same_failures([part.failures for part in old], [part.failures for part in new])
            same_result = terms.or_(old_error, terms.and_(*(self._same_result(*pair) for pair in product(old, new))))
            agrees = terms.and_(terms.eq(old_error, new_error), same_failures, same_guard, same_result)
            yield f"the rule {choice.rule}", agrees

    def _has_successor(self, parts: Iterable[_Effect]) -> Expr:
        terms = self._terms
        return terms.or_(*(terms.and_(part.guard, terms.not_(part.error)) for part in parts))

    def _failures(self, checks: Iterable[Check]) -> dict[str, Expr]:
        """Return the condition of each kind of model error. Inferred bounds and names of variables do not matter."""
        conditions = defaultdict(list)
        for check in checks:
            problem = re.sub(r" from -?\d+ to -?\d+", "", check.problem)
            kind = re.sub(r"\w+", lambda m: self._variables.get(m[0], m[0]), problem)
            conditions[kind].append(self._terms.and_(check.path, check.guard, self._terms.not_(check.holds)))
        return {kind: self._terms.or_(*cases) for kind, cases in conditions.items()}

    def _same_failures(self, old: Sequence[Mapping[str, Expr]], new: Sequence[Mapping[str, Expr]]) -> Expr:
        terms = self._terms
        agreements = []
        for kind in sorted({kind for part in (*old, *new) for kind in part}):
            before, after = (terms.or_(*(part.get(kind, terms.false) for part in parts)) for parts in (old, new))
            agreements.append(terms.eq(before, after))
        return terms.and_(*agreements)

    def _same_result(self, old: _Effect, new: _Effect) -> Expr:
        terms = self._terms
        agreements = [terms.eq(old.message_code, new.message_code)]
        for number in sorted({*old.updates, *new.updates} & self._shared):
            unchanged = self.read(number)
            agreements.append(self._equal(old.updates.get(number, unchanged), new.updates.get(number, unchanged)))
        return terms.implies(terms.and_(old.guard, new.guard), terms.and_(*agreements))

    def _effects(self, system: TransitionSystem, renamed: Mapping[str, str], is_raw: bool) -> dict[_Choice, _Parts]:
        """Return the steps, and those that a bound cuts off."""
        terms = self._terms
        effects: dict[_Choice, _Parts] = {}
        slots: Counter[Hashable] = Counter()
        places = {block.first: block.place for block in system.blocks}

        def add(rule: int, arguments: Sequence[Argument], place: int, is_cut_off: bool, effect: _Effect) -> None:
            name = system.rules[rule].name
            values = tuple(argument.type.split(argument.value) for argument in arguments)
            slots[name, values, place, is_cut_off] += 1
            choice = _Choice(renamed.get(name, name), values, place, slots[name, values, place, is_cut_off], is_cut_off)
            effects.setdefault(choice, {})[name] = effect

        for step in system.instances:
            if system.rules[step.rule] not in HORIZONS:
                code = step.message_code or terms.int(0)
                failures = self._failures(step.checks)
                effect = _Effect(step.guard, step.error, failures, code, _updates(step, is_raw), step)
                add(step.rule, step.arguments, places.get(step.label, 0), False, effect)
        for cut in system.cut_off:
            effect = _Effect(cut.condition, terms.false, {}, cut.message_code or terms.int(0), {})
            add(cut.block.rule, cut.block.arguments, cut.block.place, True, effect)
        return effects

    def _effect_from_new(self, effect: _Effect) -> _Effect:
        guard, error, code = map(self.from_new, (effect.guard, effect.error, effect.message_code))
        failures = {kind: self.from_new(when) for kind, when in effect.failures.items()}
        updates = {self._old_cell[number]: self.from_new(value) for number, value in effect.updates.items()}
        return _Effect(guard, error, failures, code, updates)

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


def _deadlines(system: TransitionSystem, names: Mapping[str, str], cells: Mapping[int, int]) -> Iterator[_Deadline]:
    """Yield what zones read beside the steps: a key that must be equal, and expressions that must agree."""
    yield from ((("drifts", cells.get(cell, cell), *rate), ()) for cell, *rate in _drifting_cells(system))
    if system.deadlines is None:
        return
    clock = timing_of(system.model)
    yield (clock.resolution, clock.latency, clock.longest_stall, clock.leader_within, len(system.model.rules)), ()
    yield from ((cells.get(cell, cell), [condition]) for cell, condition in system.deadlines.receivable.items())
    for cell, condition in system.deadlines.overdue.items():
        yield ("overdue", cells.get(cell, cell)), [condition]
    for name, links in system.model.networks.items():
        if links.overtakes:
            yield from ((("unordered", cells.get(cell, cell)), ()) for cell in system.places[name][1])
    for timer, state in system.deadlines.timers.items():
        timeout = timer.timeout
        rules = frozenset((names.get(r.name, r.name), r.expiry) for r in system.rules if r.method == timeout.rule.name)
        yield (cells.get(state.cell, state.cell), rules, timer.node, timeout.can_tie, timeout.has_deadline), state[1:]


def _drifting_cells(system: TransitionSystem) -> Iterator[tuple[int, str, Stretch]]:
    """Yield each cell that a drifting clock drives, with that clock and its rates. No step shows these."""
    model = system.model
    if not drift_rate_of(model):
        return
    for timer in own_timers(model):
        clock = clock_of(model, timer)
        yield system.places[timer.variable][1][timer.leaf], clock, phase_stretch(model, clock)
    for name, clocks in monotonic_clocks(model).items():
        for cell, clock in zip(system.places[name][1], clocks, strict=True):
            yield cell, clock, phase_stretch(model, clock)
    timing = timing_of(model)
    for timeout in timing.timeouts.values():
        timers = sorted((one for one in timing.timers.values() if one.timeout is timeout), key=lambda one: one.indices)
        for cell, one in zip(system.places[timeout.waited][1], timers, strict=False):
            yield cell, one.clock, one.stretch


def _updates(step: Instance, is_raw: bool) -> Mapping[int, Expr]:
    return step.raw_updates if is_raw and step.raw_updates is not None else step.updates
