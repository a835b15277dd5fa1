"""Symbolic execution of the core language on an arbitrary state, with all calls inlined.

``NODES`` has one entry per node class, which either translates the node with all its fields or refuses it by name. The
functions in that table take the translator as ``ctx``.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from enum import Enum
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation import calls, expressions, kinds, loops, reductions, statements, variables
from conclave.engines.every_n.translation.frames import Frame, Iteration, Names, refusal
from conclave.engines.every_n.translation.lists import reverse
from conclave.engines.every_n.translation.objects import from_python
from conclave.engines.every_n.translation.operators import choose, negation, term, truth
from conclave.engines.every_n.translation.records import SetLiteral, as_tuple
from conclave.engines.every_n.translation.sets import as_collection
from conclave.engines.every_n.translation.signature import KindMismatch, Term, as_bool
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    REMEDY,
    Closure,
    ForEach,
    Image,
    ListValue,
    Place,
    SymbolicCollection,
    Untranslatable,
)
from conclave.engines.every_n.translation.vocabulary import Vocabulary
from conclave.engines.every_n.translation.while_loops import walk_round_ring
from conclave.language.data.domains import Domain
from conclave.semantics.frontend import core
from conclave.semantics.frontend.binding import bind, default_of
from conclave.semantics.frontend.lowering import lower


class RuleTranslator(TranslatorState):
    """Executes functions in sequence on one symbolic state. Raises ``ModelMistake`` for untranslatable code."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        super().__init__(vocabulary)
        self.frames: list[Frame] = []
        self.is_rule = False
        self.is_declaration = False  # evaluating an argument of a declaration, which cannot read the state

    @property
    def frame(self) -> Frame:
        return self.frames[-1]

    def kind(self, declared: Domain[Any]) -> Any:
        return kinds.kind_of(self, declared)

    def call(self, function: Any, arguments: Sequence[Any], named: Mapping[str, Any] | None = None) -> Any:
        """Inline a Python function or a closure, and return its merged result."""
        is_inner = isinstance(function, Closure)
        lowered: core.Function = function.function if is_inner else lower(function)

        def default(name: str) -> Any:
            if is_inner:
                return function.defaults[name]
            return from_python(default_of(lowered, name))

        names = bind(lowered, arguments, named or {}, self.position, default)
        captured = function.names if is_inner else {}
        frame = Frame(lowered, {**captured, **names})
        path = self.path

        with self.at(lowered):
            if any(caller.function is lowered for caller in self.frames):
                raise Untranslatable(subject=f"{lowered.name}, which calls itself,")
            self.frames.append(frame)
            self.block(lowered.body)
            self.frames.pop()
            if frame.obstacle is not None:
                raise frame.obstacle

            # A path that reaches the end of the body returns None.
            if as_bool(self.path) is not False or not frame.returns:
                frame.returns.append((self.path, None))
            self.path = path
            result = frame.returns[-1][1]
            for condition, value in reversed(frame.returns[:-1]):
                result = choose(self, condition, value, result)
        return result

    def apply(self, callee: Any, arguments: Sequence[Any]) -> Any:
        return calls.apply_callee(self, callee, arguments, {})

    def block(self, body: Sequence[core.Statement]) -> None:
        """Execute statements until the path condition is false."""
        for statement in body:
            check_deadlines()
            if self.is_disabled or as_bool(self.path) is False:
                return
            if self.vocabulary.obstacles is None or self.is_declaration:
                self.evaluate(statement)
            else:
                self._evaluate_or_skip(statement, self.vocabulary.obstacles)

    def _evaluate_or_skip(self, statement: core.Statement, obstacles: list[ModelMistake]) -> None:
        """Record an untranslatable statement and go on, into its blocks too. What depends on it fails the same way."""
        frame = self.frame
        before = {**vars(self), "frames": list(self.frames)}
        names = dict(frame.names)
        iterations = list(frame.iterations)
        try:
            self.evaluate(statement)
        except ModelMistake as mistake:
            if mistake in obstacles:
                self.vocabulary.unexamined.append(statement.position)
            obstacles.append(mistake)

            if any(isinstance(node, core.Return) for node in core.walk(statement)):
                frame.obstacle = mistake

            after = self._names_after(statement, names, mistake)
            frame.iterations = [*iterations, Iteration()]
            # No statement has a block called "", so the last iteration only restores the state.
            for part in ("then", "body", "otherwise", ""):
                vars(self).update(before)
                frame.names = dict(after)
                self.block(getattr(statement, part, ()))
            frame.iterations = iterations

    def _names_after(self, skipped: core.Statement, names: Names, mistake: ModelMistake) -> Names:
        """Return the local names after a skipped statement, without what it may have changed.

        A set of nodes that it changes is still a set of nodes, which is enough to examine the statements that read it.
        """
        after = dict(names)
        for name in _changed_in_place(skipped) & names.keys():
            value = names[name]
            if _is_set_of_numbers(value, skipped, names):
                nodes = self.vocabulary.node_kind
                after[name] = SymbolicCollection(nodes, lambda _: self.havoc(z3.BoolSort()), is_set=True)
            elif isinstance(value, SymbolicCollection):
                after[name] = SymbolicCollection(value.kind, lambda _: self.havoc(z3.BoolSort()), value.is_set)
            elif isinstance(value, tuple | Image | ForEach):
                after[name] = mistake

        return after | dict.fromkeys(core.assigned(skipped), mistake)

    def evaluate(self, node: core.Node) -> Any:
        """Evaluate a node. A part of the state evaluates to a ``Place``, which is not read yet."""
        with self.at(node):
            if type(node) not in NODES:
                raise Untranslatable
            return NODES[type(node)](self, node)

    @contextmanager
    def at(self, node: core.Node) -> Iterator[None]:
        """Attribute translation errors inside the block to the position and text of ``node``."""
        outer = self.node
        self.node = node
        try:
            yield
        except Untranslatable as error:
            raise refusal(error, node) from None
        except (KindMismatch, z3.Z3Exception):
            raise refusal(Untranslatable("with a value of another type"), node) from None
        self.node = outer

    def value(self, node: core.Expression) -> Any:
        """Evaluate an expression, and read it if it is a place."""
        result = self.evaluate(node)
        with self.at(node):
            return self.load(result)

    def load(self, value: Any) -> Any:
        return variables.load(self, value) if isinstance(value, Place) else value

    def condition(self, node: core.Expression) -> Term:
        return term(self.value(node))

    def collection(self, node: core.Expression) -> Any:
        """Evaluate an expression that is iterated over."""
        if isinstance(node, core.Builtin) and node.name in ("iter", "reversed"):  # only here, since they are used up
            items = self.collection(node.arguments[0])
            with self.at(node):
                return items if node.name == "iter" else reverse(items)
        value = self.value(node)
        if isinstance(value, type) and issubclass(value, Enum):
            return ListValue(value)
        return as_tuple(as_collection(self, value))

    def operands(self, nodes: Sequence[core.Expression], may_be_unknown: bool = False) -> list[Any]:
        """Evaluate expressions from left to right.

        With ``may_be_unknown``, an untranslatable local (or its length) is passed on, and fails only when it is read.
        """
        if not nodes:
            return []

        first = self._unknown(nodes[0]) if may_be_unknown else None
        first = first or self.evaluate(nodes[0])
        value = self.load(first)
        with self.forbid_changes(first):
            return [value, *self.operands(nodes[1:], may_be_unknown)]

    def _unknown(self, node: core.Expression) -> ModelMistake | None:
        """Return the mistake that a local holds, if ``node`` is that local or its length."""
        if isinstance(node, core.Builtin) and node.name == "len":
            node = node.arguments[0]
        if not isinstance(node, core.Local):
            return None
        value = self.frame.names.get(node.name)
        return value if isinstance(value, ModelMistake) else None

    @contextmanager
    def forbid_changes(self, operand: Any) -> Iterator[None]:
        """Refuse writes to ``operand`` inside the block if it is a view of the state, as Python would see them."""
        is_view = isinstance(operand, Place) and not operand.is_scalar
        before = variables.snapshot(self, operand) if is_view else {}
        yield
        if not variables.is_unchanged_since(self, before):
            raise Untranslatable("in which one operand changes another", "make the call in a statement of its own")


def _changed_in_place(statement: core.Statement) -> set[str]:
    """Return the local names of which the statement calls a method, or assigns or deletes an item."""
    parts: list[core.Node] = []
    for node in core.walk(statement):
        if isinstance(node, core.Call):
            parts.append(node.callee)
        elif isinstance(node, core.Assign | core.Update | core.Delete):
            parts.append(node.target)

    owners = (part.base for part in parts if isinstance(part, core.Attribute | core.Index | core.Slice))
    return {owner.name for owner in owners if isinstance(owner, core.Local)}


def _is_set_of_numbers(value: Any, change: core.Statement, names: Names) -> bool:
    """Return whether a set with known elements has only numbers, such as nodes, also after a change like ``add``."""
    match change:
        case core.Evaluate(value=core.Call(arguments=(core.Local(name=name),))) if isinstance(value, SetLiteral):
            return all(isinstance(element, int) or z3.is_int(element) for element in (*value, names.get(name)))

    return False


def _refuse(reason: str, remedy: str = REMEDY) -> Callable[[RuleTranslator, Any], Any]:
    def refused(ctx: RuleTranslator, node: core.Node) -> Any:
        raise Untranslatable(reason, remedy)

    return refused


def _not_in_the_language(ctx: RuleTranslator, node: core.Refused) -> Any:
    raise node.mistake


NODES: dict[type[core.Node], Callable[[RuleTranslator, Any], Any]] = {
    core.Constant: lambda ctx, node: node.value,
    core.Local: expressions.local,
    core.Outer: expressions.outer,
    core.Super: _refuse("without a method"),
    core.Attribute: expressions.attribute,
    core.Index: expressions.index,
    core.Slice: _refuse("a slice", "use a comprehension over range(...)"),
    core.Spread: _refuse("which spreads a collection", "write the items one by one"),
    core.CollectionLiteral: expressions.display,
    core.Unary: expressions.unary,
    core.Binary: expressions.binary,
    core.Compare: expressions.compare,
    core.Truth: lambda ctx, node: truth(ctx, ctx.value(node.value)),
    core.Not: lambda ctx, node: negation(ctx.value(node.condition)),
    core.Junction: expressions.junction,
    core.Conditional: expressions.conditional,
    core.Let: expressions.let,
    core.Lambda: expressions.closure,
    core.Call: calls.call,
    core.Builtin: calls.builtin,
    core.Generator: _refuse("a generator that is not consumed at once", "write it inside any, all, sum, min or max"),
    core.Reduce: reductions.reduction,
    core.Refused: _not_in_the_language,
    core.Assign: statements.assign,
    core.Update: statements.update,
    core.Delete: statements.delete,
    core.Evaluate: lambda ctx, node: ctx.evaluate(node.value),
    core.If: statements.if_statement,
    core.For: loops.loop,
    core.While: walk_round_ring,
    core.Break: statements.break_or_continue,
    core.Continue: statements.break_or_continue,
    core.Return: statements.return_statement,
    core.Assert: statements.assert_statement,
    core.Fail: statements.fail,
}
