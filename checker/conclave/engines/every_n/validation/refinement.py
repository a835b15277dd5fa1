"""Checks with Z3 that one compiled instance refines the formulas, in all well-typed states, reachable or not.

A proof carries over to the model if the formulas allow all that the model does. So each initial state must be initial
in the formulas, and each step without a model error must satisfy the guard of its transition and have the same effect.
The formula of a predicate must imply its value in the model. For termination, the formulas must not count on a step
where the model may end a run.

Each check lists the ways in which the two sides could differ (``_Difference``), and asks Z3 for a state that shows one.
Start with ``check_rule``.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from enum import IntEnum
from functools import cached_property, partial
from itertools import groupby
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.engines.every_n.translation.evidence import Branch, PredicateFormula
from conclave.engines.every_n.translation.records import constants_of
from conclave.engines.every_n.translation.signature import Leaf, Term, as_term
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import GuardedTransition
from conclave.engines.every_n.validation.abstraction import AbstractedState, ValueEncoder
from conclave.engines.every_n.validation.coded_steps import key_names
from conclave.engines.every_n.validation.compiled_instance import CompiledInstance, SolverBudget
from conclave.engines.every_n.validation.errors import Inconclusive, TranslationMismatch
from conclave.engines.every_n.validation.formula_graph import FormulaGraph
from conclave.engines.every_n.validation.grounding import Grounding
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.model import Rule, RuleAction
from conclave.language.model import State as PlainState
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import Instance

WHOLE_RULE_RLIMIT = 500_000
"""Z3's budget for a rule in a single query."""

SPLIT_RULE_RLIMIT = 6_000_000
"""Z3's budget for a rule with one query per node or link, if the single query is inconclusive."""

DEFAULT_RLIMIT = 6_000_000
"""Z3's budget for any other query."""

RECENT_STATES = 3
"""Number of states found last that are tried on a branch before Z3 is asked."""

Describer = Callable[[Sequence[Any]], str]


class Effort(IntEnum):
    """What a check takes. A rule that was ``TOO_HARD`` in a smaller instance gets only one short query."""

    WHOLE = 0
    IN_PARTS = 1
    TOO_HARD = 2


@dataclass(frozen=True, eq=False)
class EndConditions:
    """Formulas that hold whenever all rules that satisfy ``prevents_end`` are disabled."""

    formulas: Sequence[Term]
    prevents_end: Callable[[Rule], bool]


@dataclass(frozen=True)
class _Difference:
    """A condition under which the formulas are wrong. It is None if a havoc value has no witness."""

    condition: Expr | None
    problem: str
    position: Position | None


class RefinementChecker:
    """Each check raises ``TranslationMismatch`` on a difference, and ``Inconclusive`` unless Z3 excludes one."""

    def __init__(self, instance: CompiledInstance, graph: FormulaGraph) -> None:
        self.instance = instance
        self._graph = graph
        self._terms = instance.terms
        self._rules = instance.rules
        self._values = ValueEncoder(instance)
        self._now = AbstractedState(self._values, instance.cells)
        self._grounding = Grounding(self._values, self._now)
        self._with_n = f"with n={instance.size.nodes}"
        leaves = self._rules.vocabulary.leaves.values()
        self._leaves = [leaf for leaf in leaves if leaf.variable in instance.model.variables]

    def check_initial_states(self) -> None:
        """Check that the formulas include all initial states, and that the axioms hold."""
        terms = self._terms
        grounding = Grounding(self._values, self._now)
        vocabulary = self._rules.vocabulary
        differences = []
        for leaf in vocabulary.leaves.values():
            if leaf not in self._leaves:
                raise TranslationMismatch(f"the model has no variable {leaf.title} {self._with_n}")
            position = vocabulary.declaration(leaf).position
            keys, is_key = self._now.arbitrary_keys(leaf)

            names = key_names(leaf)
            types = z3.And(*(kind.contains(name) for kind, name in zip(leaf.keys, names, strict=True)))
            types = z3.And(types, leaf.value.contains(leaf(*names)))
            is_typed = grounding.ground(self._graph.node(types), dict(zip(map(name_of, names), keys, strict=True)))
            problem = f"{leaf.title} has another type than the formulas say"
            differences.append(_Difference(terms.and_(is_key, terms.not_(is_typed)), problem, position))

            differs = self._differs(grounding, self._rules.initially, leaf, self._now)
            if differs is not None:
                differs = terms.and_(self.instance.is_initial, differs)
            problem = f"{leaf.title} starts with another value than its formula says"
            differences.append(_Difference(differs, problem, position))

            if leaf in self._rules.identifiers:
                keys2, _ = self._now.arbitrary_keys(leaf)
                are_equal = terms.eq(self._now.read(leaf, keys), self._now.read(leaf, keys2))
                clash = terms.and_(self.instance.is_initial, are_equal, terms.not_(self._values.equal(keys, keys2)))
                differences.append(_Difference(clash, f"{leaf.title} does not tell nodes apart", position))
        self._exclude(terms.true, differences, lambda _: "in an initial state")

    def check_rule(self, rule: Rule, known: Effort = Effort.WHOLE) -> Effort:
        """Check that the formulas include all steps of ``rule``. ``known`` is what a smaller instance took."""
        system = self.instance.system
        instances = [inst for inst in system.instances if system.rules[inst.rule].name == rule.name]
        if not instances:
            return Effort.WHOLE
        step = next((step for step in (*self._rules.steps, *self._rules.impossible) if step.name == rule.name), None)
        if step is None:  # duplication has no effect unless messages are counted
            is_left_out = rule.action is RuleAction.DUPLICATE and not self._rules.vocabulary.counts_messages
            step = GuardedTransition(rule.name, as_term(is_left_out), {}, {}, is_impossible=not is_left_out)

        if known is not Effort.IN_PARTS:
            try:
                self._check_steps(rule, step, instances, SolverBudget(WHOLE_RULE_RLIMIT), is_part=False)
                return Effort.WHOLE
            except Inconclusive:  # one node or link at a time is easier
                if known is Effort.TOO_HARD:
                    raise

        budget = SolverBudget(SPLIT_RULE_RLIMIT)
        arguments_per_group = 1 if rule.network is None else 2  # a node, or both ends of a link
        for _, group in groupby(instances, key=lambda inst: inst.arguments[:arguments_per_group]):
            self._check_steps(rule, step, list(group), budget, is_part=True)
        return Effort.IN_PARTS

    def _check_steps(
        self, rule: Rule, step: GuardedTransition, insts: Sequence[Instance], budget: SolverBudget, is_part: bool
    ) -> None:
        instance = self.instance
        terms = self._terms
        system = instance.system

        # One query covers all instances: a free variable selects the one that is taken.
        selector = instance.fresh_int(0, len(insts) - 1)
        enabled = [
            terms.and_(instance.import_expr(inst.guard), terms.not_(instance.import_expr(inst.error))) for inst in insts
        ]
        cells = list(instance.cells)
        chosen = [terms.eq(selector, terms.int(k)) for k in range(len(insts))]
        for is_chosen, inst in zip(chosen, insts, strict=True):
            for number, value in inst.updates.items():
                cells[number] = terms.ite(is_chosen, instance.import_expr(value), cells[number])

        grounding = Grounding(self._values, self._now)
        for is_chosen, inst in zip(chosen, insts, strict=True):
            for name, value in self._arguments(rule, step, inst):
                grounding.constants[name] = self._values.ite(is_chosen, value, grounding.constants.get(name, value))

        def describe_step(cells: Sequence[Any]) -> str:
            inst = insts[evaluate([selector], cells)[0]]
            code = 0 if inst.message_code is None else evaluate([inst.message_code], cells)[0]
            return f"in step {system.step(inst.label + code, cells)}"

        after = AbstractedState(self._values, cells)
        differences = list(self._differences(grounding, step, after, rule.position, is_part))
        is_taken = terms.or_(*map(terms.and_, chosen, enabled))
        self._exclude(terms.and_(self._is_constant, is_taken), differences, describe_step, budget)

    def check_predicate(self, translated: PredicateFormula) -> None:
        """Check that the predicate has the stated value wherever its formula holds."""
        instance = self.instance
        terms = self._terms
        name = translated.function.__name__
        if not self._graph.node(translated.formula).is_exact:
            raise Inconclusive
        predicate = instance.system.compile_predicate(name, translated.function, translated.arguments)

        differs = terms.not_(terms.eq(instance.import_expr(predicate.value), terms.bool(translated.value)))
        problem = f"{name} is {not translated.value} where its formula is {translated.value}"
        grounded = self._grounding.ground(self._graph.node(translated.formula))
        difference = _Difference(terms.and_(grounded, differs), problem, position_of(translated.function))
        is_defined = terms.not_(instance.import_expr(predicate.error))
        self._exclude(terms.and_(self._is_constant, is_defined), [difference], lambda _: "in some state")

    def check_ends(self, ends: EndConditions) -> None:
        """Check that a termination proof relies on no step that the model lacks."""
        system = self.instance.system
        terms = self._terms
        fair = {k for k, rule in enumerate(system.model.rules) if ends.prevents_end(rule)}
        enabling = [part for inst in system.instances if inst.rule in fair for part in (inst.guard, inst.error)]
        enabling += [cut.condition for cut in system.cut_off if cut.block.rule in fair]

        problem = "a run may end where the formulas have a further step"
        differences = [_Difference(self._negation(self._grounding, end), problem, None) for end in ends.formulas]
        may_end = terms.not_(terms.or_(*map(self.instance.import_expr, enabling)))
        self._exclude(terms.and_(self._is_constant, may_end), differences, lambda _: "in some state")

    def covering_states(self, branches: Iterable[Branch]) -> dict[object, PlainState]:
        """Map the site of each branch that some state enters to such a state. Never raises."""
        states: dict[object, PlainState] = {}
        seen: list[Sequence[Any]] = []
        for branch in reversed(list(branches)):  # a state that reaches a late branch also enters many earlier ones
            if branch.site not in states:
                with suppress(Inconclusive):
                    condition = self._grounding.ground(self._graph.node(branch.condition))
                    recent = reversed(seen[-RECENT_STATES:])
                    cells = next((cells for cells in recent if evaluate([condition], cells)[0]), None)
                    if cells is None:
                        query = self._terms.and_(self._is_constant, condition)
                        cells = self.instance.find_state(query, SolverBudget(DEFAULT_RLIMIT))
                        if cells is not None:
                            seen.append(cells)
                    if cells is not None:
                        states[branch.site] = self.instance.system.decode(list(cells))
        return states

    def _arguments(self, rule: Rule, step: GuardedTransition, inst: Instance) -> Iterator[tuple[str, Any]]:
        """Yield the constants for a step's parameters, with their values in one instance of the rule."""
        given = [partial(self._values.concrete, arg.type, arg.value) for arg in inst.arguments]
        if rule.network is not None and not rule.is_delivery_optional:
            system = self.instance.system
            queue = system.block_of(inst.label).queue
            if queue is not None:
                code = self._terms.item(self.instance.cells[queue], self._terms.int(0))
            else:
                assert inst.message_code is not None
                code = self.instance.import_expr(inst.message_code)
            # The message follows the two ends of the link.
            given.insert(2, partial(self._values.packed, system.model.networks[rule.network].carries, code))
        for argument, value in zip(step.arguments, given, strict=False):
            if names := constants_of(argument):
                yield from zip(map(name_of, names), value(), strict=True)

    def _differences(
        self, grounding: Grounding, step: GuardedTransition, after: AbstractedState, at: Position | None, by_link: bool
    ) -> Iterator[_Difference]:
        if step.is_impossible:
            yield _Difference(self._terms.true, "the formulas say that the step is never possible", at)
            return
        problem = "the formulas say that the step is not possible"
        for condition, position in (*step.requirements, (step.guard, at)):
            yield _Difference(self._negation(grounding, condition), problem, position or at)

        for leaf in self._leaves:
            cells = self.instance.system.places[leaf.variable][1]
            if leaf.name in step.writes or any(after.cells[cell] is not self._now.cells[cell] for cell in cells):
                positions = [write.position for write in step.writes.get(leaf.name, ()) if write.position is not None]
                problem = f"{leaf.title} gets another value than its formula says"
                differs = self._differs(grounding, step, leaf, after, by_link)
                yield _Difference(differs, problem, positions[-1] if positions else at)

    def _negation(self, grounding: Grounding, formula: Term) -> Expr | None:
        node = self._graph.node(formula)
        return self._terms.not_(grounding.ground(node)) if node.is_exact else None

    def _differs(
        self, grounding: Grounding, step: GuardedTransition, leaf: Leaf, after: AbstractedState, by_link: bool = False
    ) -> Expr | None:
        """Return the condition that ``leaf`` differs from the formulas at some key after the step."""
        names = key_names(leaf)
        constants = self._rules.vocabulary.constants
        expected_term = as_term(constants[leaf.name]) if leaf.name in constants else step.after(leaf(*names))
        node = self._graph.node(expected_term)
        if not node.is_exact:
            return None

        keys, is_key = after.arbitrary_keys(leaf)
        choices = [keys]
        mismatches = []
        if by_link and leaf.is_network:  # most links are untouched, which simplification shows without Z3
            party = self.instance.model.networks[leaf.variable].node
            ends = [self._values.concrete(party, end) for end in party]
            choices = [(*source, *target, *keys[2:]) for source in ends for target in ends]

        for chosen in choices:
            expected = grounding.ground(node, dict(zip(map(name_of, names), chosen, strict=True)))
            mismatches.append(self._terms.not_(self._values.equal([expected], [after.read(leaf, chosen)])))
        return self._terms.and_(is_key, self._terms.or_(*mismatches))

    @cached_property
    def _is_constant(self) -> Expr:
        """The condition that the functions assumed constant have their values. Steps are checked to preserve it."""
        constants = self._rules.vocabulary.constants
        conditions = []
        for leaf in (leaf for leaf in self._leaves if leaf.name in constants):
            value = self._grounding.ground(self._graph.node(as_term(constants[leaf.name])))
            conditions.append(self._now.is_constant(leaf, value))
        return self._terms.and_(*conditions)

    def _exclude(
        self, assumed: Expr, diffs: Sequence[_Difference], describe: Describer, budget: SolverBudget | None = None
    ) -> None:
        """Raise ``TranslationMismatch`` for the first difference that a state shows in which ``assumed`` holds."""
        exact = {diff.condition: diff for diff in reversed(diffs) if diff.condition is not None}
        query = self._terms.and_(assumed, self._terms.or_(*exact))
        cells = self.instance.find_state(query, budget or SolverBudget(DEFAULT_RLIMIT))

        if cells is not None:
            truths = dict(zip(exact, evaluate(list(exact), cells), strict=True))
            first = next((diff for diff in diffs if diff.condition is not None and truths[diff.condition]), diffs[0])
            raise TranslationMismatch(f"{describe(cells)} {self._with_n}, {first.problem}", first.position)
        if any(diff.condition is None for diff in diffs):
            raise Inconclusive
