"""Symbolic execution of the core language on an arbitrary state, with all calls inlined.

``NODES`` has one entry per node class, which either translates the node with all its fields or refuses it by name. The
functions in that table take the translator as ``ctx``.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from conclave.engines.every_n.translation import calls, expressions, kinds, loops, reductions, statements
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.frames import Frame
from conclave.engines.every_n.translation.objects import from_python
from conclave.engines.every_n.translation.operators import choose, negation, truth
from conclave.engines.every_n.translation.signature import as_bool
from conclave.engines.every_n.translation.symbolic_values import (
    REMEDY,
    Closure,
    Untranslatable,
)
from conclave.engines.every_n.translation.while_loops import walk_round_ring
from conclave.language.data.domains import Domain
from conclave.semantics.frontend import core
from conclave.semantics.frontend.binding import bind, default_of
from conclave.semantics.frontend.lowering import lower


class RuleTranslator(Evaluator):
    """The evaluator for all kinds of nodes."""

    def kind(self, declared: Domain[Any]) -> Any:
        return kinds.kind_of(self, declared)

    def call(self, function: Any, arguments: Sequence[Any], named: Mapping[str, Any] | None = None) -> Any:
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
            self.frames += (frame,)
            self.block(lowered.body)
            self.frames = self.frames[:-1]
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

    def evaluate(self, node: core.Node) -> Any:
        with self.at(node):
            if type(node) not in NODES:
                raise Untranslatable
            return NODES[type(node)](self, node)


def _refuse(reason: str, remedy: str = REMEDY) -> Callable[[Evaluator, Any], Any]:
    def refused(ctx: Evaluator, node: core.Node) -> Any:
        raise Untranslatable(reason, remedy)

    return refused


def _not_in_the_language(ctx: Evaluator, node: core.Refused) -> Any:
    raise node.mistake


NODES: dict[type[core.Node], Callable[[Evaluator, Any], Any]] = {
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
