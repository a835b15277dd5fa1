"""Z3 compares the formulas with the transition system of one instance, in all well-typed states, reachable or not."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property, partial
from itertools import groupby
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.compiler.evaluate_expr import evaluate
from conclave.compiler.expr import Expr
from conclave.compiler.system import Instance
from conclave.every_n.translation.evidence import Branch, Claim
from conclave.every_n.translation.records import Fields
from conclave.every_n.translation.signature import Leaf, Term, as_term, is_term
from conclave.every_n.translation.steps import Step
from conclave.every_n.validation.abstraction import Parts, State, Values
from conclave.every_n.validation.compiled_instance import Budget, CompiledInstance
from conclave.every_n.validation.findings import NoAnswer, Wrong
from conclave.every_n.validation.formula_graph import FormulaGraph
from conclave.every_n.validation.grounding import Grounding
from conclave.language.model import Action, Rule
from conclave.language.model import State as PlainState
from conclave.language.source_places import position_of

AT_ONCE = 500_000
IN_PARTS = 4_000_000
"""What Z3 may do for a rule: for all its steps in one question, and then for a question about each node or link."""

FOR_STATES = 6_000_000
"""What it may do for any other question."""


@dataclass(frozen=True, eq=False)
class Ends:
    """Formulas that are true wherever no rule is enabled after which a run ``goes_on``."""

    formulas: Sequence[Term]
    goes_on: Callable[[Rule], bool]


@dataclass(frozen=True)
class _Difference:
    """Where ``condition`` is true, the formulas are wrong; None if they leave something open without a witness."""

    condition: Expr | None
    problem: str
    position: Position | None


class Refinement:
    """Each check raises ``Wrong`` with what differs, or ``NoAnswer`` unless Z3 has shown that nothing does."""

    def __init__(self, instance: CompiledInstance, graph: FormulaGraph) -> None:
        self.instance, self._graph, self._terms = instance, graph, instance.terms
        self._rules, self._values = instance.rules, Values(instance)
        self._now = State(self._values, instance.cells)
        self._anywhere = Grounding(self._values, self._now)
        self._with_n = f"with n={instance.size.nodes}"
        leaves = self._rules.vocabulary.leaves.values()
        self._leaves = [one for one in leaves if one.variable in instance.model.variables]

    def check_beginning(self) -> None:
        """That the formulas have all initial states, and that what proofs take for granted is true."""
        terms, grounding = self._terms, Grounding(self._values, self._now)
        vocabulary, differences = self._rules.vocabulary, []
        for leaf in vocabulary.leaves.values():
            if leaf not in self._leaves:
                raise Wrong(f"the model has no variable {leaf.title} {self._with_n}")
            place, (keys, is_key) = vocabulary.declaration(leaf).position, self._now.some_keys(leaf)
            names = _key_names(leaf)
            types = z3.And(*(kind.holds(one) for kind, one in zip(leaf.keys, names, strict=True)))
            types = z3.And(types, leaf.value.holds(leaf(*names)))
            is_typed = grounding.of(self._graph.node(types), dict(zip(map(str, names), keys, strict=True)))
            problem = f"{leaf.title} has another type than the formulas say"
            differences.append(_Difference(terms.and_(is_key, terms.not_(is_typed)), problem, place))
            wrong = self._differs(grounding, self._rules.initially, leaf, self._now)
            wrong = wrong and terms.and_(self.instance.is_initial, wrong)
            differences.append(
                _Difference(wrong, f"{leaf.title} starts with another value than its formula says", place)
            )
            if leaf in self._rules.names:
                other, _ = self._now.some_keys(leaf)
                are_equal = terms.eq(self._now.read(leaf, keys), self._now.read(leaf, other))
                twice = terms.and_(self.instance.is_initial, are_equal, terms.not_(self._values.same(keys, other)))
                differences.append(_Difference(twice, f"{leaf.title} does not tell nodes apart", place))
        self._exclude(terms.true, differences, lambda _: "in an initial state")

    def check_rule(self, rule: Rule, is_hard: bool = False) -> None:
        """That the formulas have all steps of a rule. is_hard: one short question is all that is tried."""
        system = self.instance.system
        made = [one for one in system.instances if system.rules[one.rule].name == rule.name]
        if not made:
            return
        step = next((one for one in (*self._rules.steps, *self._rules.impossible) if one.name == rule.name), None)
        if step is None:  # a message that is doubled changes nothing unless messages are counted
            is_left_out = rule.action is Action.DUPLICATE and not self._rules.vocabulary.counts_messages
            step = Step(rule.name, as_term(is_left_out), {}, self._rules.leaves, is_impossible=not is_left_out)
        try:
            self._check_steps(rule, step, made, Budget(AT_ONCE), is_part=False)
        except NoAnswer:  # it is easier for one node, or one link, at a time
            if is_hard:
                raise
            budget = Budget(IN_PARTS)
            for _, some in groupby(made, key=lambda one: one.arguments[: 1 if rule.network is None else 2]):
                self._check_steps(rule, step, list(some), budget, is_part=True)

    def _check_steps(self, rule: Rule, step: Step, made: Sequence[Instance], budget: Budget, is_part: bool) -> None:
        instance, terms, system = self.instance, self._terms, self.instance.system
        which = instance.some_number(0, len(made) - 1)
        enabled = [terms.and_(instance.own(one.guard), terms.not_(instance.own(one.fault))) for one in made]
        cells, chosen = list(instance.cells), [terms.eq(which, terms.int(k)) for k in range(len(made))]
        for is_chosen, one in zip(chosen, made, strict=True):
            for number, value in one.updates.items():
                cells[number] = terms.ite(is_chosen, instance.own(value), cells[number])
        grounding = Grounding(self._values, self._now)
        for is_chosen, one in zip(chosen, made, strict=True):
            for name, value in self._arguments(rule, step, one):
                grounding.constants[name] = self._values.either(is_chosen, value, grounding.constants.get(name, value))

        def taken(cells: Sequence[Any]) -> str:
            one = made[evaluate([which], cells)[0]]
            code = 0 if one.message_code is None else evaluate([one.message_code], cells)[0]
            return f"in step {system.step(one.label + code, cells)}"

        differences = list(self._differences(grounding, step, State(self._values, cells), rule.position, is_part))
        is_taken = terms.or_(*map(terms.and_, chosen, enabled))
        self._exclude(terms.and_(self._is_constant, is_taken), differences, taken, budget)

    def check_claim(self, claim: Claim) -> None:
        """That a predicate has its value wherever the formula is true."""
        instance, terms, name = self.instance, self._terms, claim.function.__name__
        if not self._graph.node(claim.formula).is_exact:
            raise NoAnswer
        predicate = instance.system.compile_predicate(name, claim.function, claim.arguments)
        differs = terms.not_(terms.eq(instance.own(predicate.value), terms.bool(claim.value)))
        problem = f"{name} is {not claim.value} where its formula is {claim.value}"
        said = self._anywhere.of(self._graph.node(claim.formula))
        self._exclude(
            terms.and_(self._is_constant, terms.not_(instance.own(predicate.fault))),
            [_Difference(terms.and_(said, differs), problem, position_of(claim.function))],
            lambda _: "in some state",
        )

    def check_ends(self, ends: Ends) -> None:
        """That the formulas have no step on which a proof counts, and which the model does not have."""
        system, terms = self.instance.system, self._terms
        owed = {k for k, rule in enumerate(system.model.rules) if ends.goes_on(rule)}
        going = [part for one in system.instances if one.rule in owed for part in (one.guard, one.fault)]
        going += [one.condition for one in system.beyond if one.block.rule in owed]
        problem = "a run may end where the formulas have a further step"
        differences = [_Difference(self._denied(self._anywhere, one), problem, None) for one in ends.formulas]
        is_over = terms.not_(terms.or_(*map(self.instance.own, going)))
        self._exclude(terms.and_(self._is_constant, is_over), differences, lambda _: "in some state")

    def entered(self, branches: Iterable[Branch]) -> dict[object, PlainState]:
        """The sites of the branches that some state enters, each with such a state. Never raises."""
        found: dict[object, PlainState] = {}
        seen: list[Sequence[Any]] = []
        for one in reversed(list(branches)):  # a state that gets far enters many on its way
            if one.site not in found:
                with suppress(NoAnswer):
                    condition = self._anywhere.of(self._graph.node(one.condition))
                    cells = next((cells for cells in seen[::-1][:3] if evaluate([condition], cells)[0]), None)
                    if cells is None:
                        cells = self.instance.example(
                            self._terms.and_(self._is_constant, condition), Budget(FOR_STATES)
                        )
                        seen += [] if cells is None else [cells]
                    if cells is not None:
                        found[one.site] = self.instance.system.decode(list(cells))
        return found

    def _arguments(self, rule: Rule, step: Step, made: Instance) -> Iterator[tuple[str, Any]]:
        """The constants that stand for the parameters of a step, with their values in an instance of the rule."""
        given: list[Callable[[], Parts]] = [partial(self._values.plain, one.type, one.value) for one in made.arguments]
        if rule.network is not None and not rule.may_never_come:
            system = self.instance.system
            queue = system.block_of(made.label).queue
            if queue is not None:
                code = self._terms.item(self.instance.cells[queue], self._terms.int(0))
            else:
                assert made.message_code is not None
                code = self.instance.own(made.message_code)
            given.insert(2, partial(self._values.packed, system.model.networks[rule.network].carries, code))
        for argument, value in zip(step.arguments, given, strict=False):
            if isinstance(argument, Fields) or is_term(argument):
                names = argument.parts if isinstance(argument, Fields) else (argument,)
                yield from zip(map(str, names), value(), strict=True)

    def _differences(
        self, grounding: Grounding, step: Step, after: State, place: Position | None, by_link: bool
    ) -> Iterator[_Difference]:
        if step.is_impossible:
            yield _Difference(self._terms.true, "the formulas say that the step is never possible", place)
            return
        problem = "the formulas say that the step is not possible"
        for condition, position in (*step.demands, (step.guard, place)):
            yield _Difference(self._denied(grounding, condition), problem, position or place)
        for leaf in self._leaves:
            cells = self.instance.system.places[leaf.variable][1]
            if leaf.name in step.writes or any(after.cells[one] is not self._now.cells[one] for one in cells):
                places = [one.position for one in step.writes.get(leaf.name, ()) if one.position is not None]
                problem = f"{leaf.title} gets another value than its formula says"
                differs = self._differs(grounding, step, leaf, after, by_link)
                yield _Difference(differs, problem, places[-1] if places else place)

    def _denied(self, grounding: Grounding, formula: Term) -> Expr | None:
        node = self._graph.node(formula)
        return self._terms.not_(grounding.of(node)) if node.is_exact else None

    def _differs(
        self, grounding: Grounding, step: Step, leaf: Leaf, after: State, by_link: bool = False
    ) -> Expr | None:
        """That for some keys, a function has another value after a step than the formulas say."""
        names, constants = _key_names(leaf), self._rules.vocabulary.constants
        node = self._graph.node(as_term(constants[leaf.name]) if leaf.name in constants else step.after(leaf(*names)))
        if not node.is_exact:
            return None
        keys, is_key = after.some_keys(leaf)
        choices, found = [keys], []
        if by_link and leaf.is_network:  # most links are untouched, which is seen without Z3
            party = self.instance.model.networks[leaf.variable].node
            ends = [self._values.plain(party, one) for one in party]
            choices = [(*source, *target, *keys[2:]) for source in ends for target in ends]
        for chosen in choices:
            said = grounding.of(node, dict(zip(map(str, names), chosen, strict=True)))
            found.append(self._terms.not_(self._values.same([said], [after.read(leaf, chosen)])))
        return self._terms.and_(is_key, self._terms.or_(*found))

    @cached_property
    def _is_constant(self) -> Expr:
        """That the functions which formulas take for constant have their values; each step is checked to keep that."""
        constants, found = self._rules.vocabulary.constants, []
        for leaf in (one for one in self._leaves if one.name in constants):
            value = self._anywhere.of(self._graph.node(as_term(constants[leaf.name])))
            found.append(self._now.is_everywhere(leaf, value))
        return self._terms.and_(*found)

    def _exclude(
        self,
        assumed: Expr,
        differences: Iterable[_Difference],
        where: Callable[[Sequence[Any]], str],
        budget: Budget | None = None,
    ) -> None:
        every = list(differences)
        asked = {one.condition: one for one in reversed(every) if one.condition is not None}
        cells = self.instance.example(self._terms.and_(assumed, self._terms.or_(*asked)), budget or Budget(FOR_STATES))
        if cells is not None:
            truths = dict(zip(asked, evaluate(list(asked), cells), strict=True))
            first = next((one for one in every if one.condition is not None and truths[one.condition]), every[0])
            raise Wrong(f"{where(cells)} {self._with_n}, {first.problem}", first.position)
        if any(one.condition is None for one in every):
            raise NoAnswer


def _key_names(leaf: Leaf) -> list[Term]:
    return [z3.Const(f"place {k}", kind.sort) for k, kind in enumerate(leaf.keys)]
