"""Finds the messages that a version drops, since none of its handlers can take them, so that they block no link.

A version drops a message that it takes in no state, if another version may take it. It also drops one that its type
lacks, if a guard may refuse it. Each handler is executed symbolically, with an unknown message and an unknown state, so
it does not matter where a guard stands, or how it is spelled.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import product
from math import prod
from typing import Any

from conclave.base.errors import Disabled, ModelMistake
from conclave.language.classes.bound_rules import Rule
from conclave.language.data.types import ORIGIN, ScalarLeaf
from conclave.language.faults.version_views import as_version
from conclave.semantics.compiler.compile import Compiler
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.conversion import ConversionError, convert
from conclave.semantics.compiler.execute import execute_function
from conclave.semantics.compiler.symbolic_execution import SymbolicExecution
from conclave.semantics.compiler.symbolic_values import SelfReference, Value
from conclave.semantics.compiler.timer_conditions import passes_guards
from conclave.semantics.compiler.typed_values import as_rule_value, bool_leaves, constant, leaf_expr
from conclave.semantics.transitions.expr import Expr, Op, cells_in
from conclave.semantics.transitions.substitution import substitute

Pattern = tuple[tuple[int, int], ...]
"""Some leaves of a message, by their places, with their values."""
Dropped = dict[tuple[int, int], list[Pattern]]
"""By receiver and sender."""

_MAX_PATTERNS = 4096


class Dropping:
    """The analysis of one network of a mixed model."""

    def __init__(self, model: Any, network: str) -> None:
        self._model = model
        self._network = network
        self._links = model.networks[network]
        self._compiler = Compiler(model)
        self._compiler.constants.clear()
        self._compiler.cells.number_checks = None  # they would take an instant in the unknown message for a duration
        self._terms = terms = self._compiler.terms

        # The unknown message has cells of its own, behind those of the state.
        message = self._links.message
        self._first = first = len(self._compiler.cells.cells)
        self._leaves = tuple(
            leaf_expr(terms, leaf, is_bool, number)
            if isinstance(leaf, ScalarLeaf)
            else terms.fifo_cell(number, leaf.bits, leaf.capacity)
            for number, (leaf, is_bool) in enumerate(zip(message.leaves, bool_leaves(message), strict=True), first)
        )
        listed = (k for k, leaf in enumerate(message.leaves) if isinstance(leaf, ScalarLeaf) and leaf.high < ORIGIN)
        self._listed = {first + k for k in listed}

    def by_release(self) -> dict[str, Dropped]:
        dropped: dict[str, Dropped] = {release: {} for release in self._model.__views__}
        views = {release: as_version(self._model, release) for release in dropped}
        for i, sender in product(self._links.node, repeat=2):
            if not self._links.has_link(sender, i):
                continue
            guards = {release: self._guard(view, i, sender) for release, view in views.items()}
            taken = self._terms.or_(*(self._bound(guard, True, True) for guard in guards.values()))
            for release, view in views.items():
                is_receiver = i in self._model.Node or i in view.__own_parties__
                if is_receiver and (patterns := [*self._patterns(self._is_dropped(view, guards[release], taken))]):
                    dropped[release][i, sender] = patterns
        return dropped

    def _is_dropped(self, view: Any, guard: Expr, is_taken_by_some: Expr) -> Expr:
        terms = self._terms
        is_never_taken = terms.not_(self._bound(guard, True, True))
        may_be_refused = terms.not_(self._bound(guard, True, False))
        return terms.or_(terms.and_(is_never_taken, is_taken_by_some), terms.and_(may_be_refused, self._is_new(view)))

    def _message(self, view: Any) -> Any:
        translation = view.__translation__(self._network)
        seen = self._links.message if translation is None else translation.seen
        return as_rule_value(self._terms, Value(seen, self._leaves))

    def _is_new(self, view: Any) -> Expr:
        translation = view.__translation__(self._network)
        conditions = []
        if translation is not None:
            with suppress(ConversionError):
                convert(self._terms, self._message(view), translation.own, lambda holds, _: conditions.append(holds))
        return self._terms.not_(self._bound(self._terms.and_(*conditions), True, True))

    def _guard(self, view: Any, i: int, sender: int) -> Expr:
        """Return the condition that some handler of a version takes the message."""
        rules = (rule for rule in self._model.rules if rule.release == view.__release__ and rule.handler is not None)
        handlers = (rule for rule in rules if rule.network == self._network and i in (rule.receivers or [i]))
        ends = [constant(self._terms, self._links.node, end) for end in (i, sender)]
        return self._terms.or_(*(one for rule in handlers for one in self._guards_of(view, rule, ends)))

    def _guards_of(self, view: Any, rule: Rule, ends: Sequence[Value]) -> Iterator[Expr]:
        terms = self._terms
        for chosen in product(*([constant(terms, one.type, v) for v in one.values()] for one in rule.parameters)):
            context = Context(self._compiler.cells, writable=True, defer_range_checks=True)
            arguments = [*ends, self._message(view), *(as_rule_value(terms, value) for value in chosen)]
            with suppress(Disabled):
                evaluator = SymbolicExecution(self._model, context)
                execute_function(evaluator, rule.handler, [SelfReference(release=rule.release), *arguments], {}, None)
            yield passes_guards(context)

    def _bound(self, condition: Expr, is_upper: bool, is_hopeful: bool) -> Expr:
        """Return a condition on the message alone that holds if this one does in some state, or else in all.

        is_hopeful: whether a comparison of the message with the state may turn out either way, or only the wrong one.
        """
        terms = self._terms
        cells = cells_in([condition])
        if cells <= self._listed:
            return condition
        if condition.op is Op.NOT:
            return terms.not_(self._bound(condition.args[0], not is_upper, is_hopeful))
        if condition.op is Op.ITE:
            test, then, otherwise = condition.args
            cases = terms.and_(test, then), terms.and_(terms.not_(test), otherwise)
            return terms.or_(*(self._bound(case, is_upper, is_hopeful) for case in cases))
        if condition.op in (Op.AND, Op.OR):
            parts = (self._bound(part, is_upper, is_hopeful) for part in condition.args)
            return terms.and_(*parts) if condition.op is Op.AND else terms.or_(*parts)
        return terms.bool(is_upper == (is_hopeful or max(cells) < self._first))

    def _patterns(self, condition: Expr) -> Iterator[Pattern]:
        terms = self._terms
        leaves = {cell - self._first: self._leaves[cell - self._first] for cell in sorted(cells_in([condition]))}
        if prod(leaf.high - leaf.low + 1 for leaf in leaves.values()) > _MAX_PATTERNS:
            problem = f"the guards of the handlers of {self._network} tell too many messages apart to mix the versions"
            raise ModelMistake(problem, "ignore a message with if, and not with when")
        is_bool = bool_leaves(self._links.message)
        for pattern in product(*([(k, v) for v in range(leaf.low, leaf.high + 1)] for k, leaf in leaves.items())):
            values = {self._first + k: terms.bool(bool(v)) if is_bool[k] else terms.int(v) for k, v in pattern}
            if substitute(terms, condition, values, {}) is terms.true:
                yield pattern
