"""Symbolic execution of a model's Python: statements and functions. Calls are inlined, loops unrolled."""

from __future__ import annotations

import ast
from collections.abc import Callable, Collection, Sequence
from functools import lru_cache
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.compiler import queues
from conclave.compiler.conversion import Conversion, choose
from conclave.compiler.evaluate import Evaluator, Frame, Loop, Ways
from conclave.compiler.expr import Expr, TooLarge
from conclave.compiler.iteration import elements
from conclave.compiler.subset import constructs_refused
from conclave.compiler.symbolic_values import (
    Clash,
    Display,
    Method,
    NetworkReference,
    Place,
    SelfReference,
    Static,
    Value,
    describe,
)
from conclave.frontend.source import FunctionSource, source_of
from conclave.language import types
from conclave.language.model import nearest


@lru_cache(maxsize=4096)
def _first_mistake(source: FunctionSource) -> ModelMistake | None:
    return next(constructs_refused(source), None)


def execute_function(
    run: Evaluator,
    function: Callable[..., Any],
    arguments: Sequence[Any],
    named: dict[str, Any],
    position: Position | None,
) -> Any:
    """What a function returns, executed where the context stands. ``position``: of the call."""
    source = source_of(function)
    mistake = _first_mistake(source)
    if mistake is not None:
        raise mistake
    if function in run.running:
        raise ModelMistake(
            f"{source.name} calls itself, directly or through others",
            "recursion is not part of the language: use a loop over a domain",
            position,
        )
    names = source.parameters
    if len(arguments) + len(named) != len(names) or any(name not in names[len(arguments) :] for name in named):
        raise _misfit(source, len(arguments), named, position)
    frame = Frame(source, dict(zip(names, arguments, strict=False)) | named)
    context, terms = run.context, run.terms
    path = context.path
    run.running.append(function)
    try:
        Executor(run, frame).block(source.body)
    finally:
        run.running.pop()
    if context.path is not terms.false:
        frame.returns.append((context.path, Static(None)))
    context.path = path
    if not frame.returns:
        return Static(None)
    result = frame.returns[-1][1]
    for condition, value in reversed(frame.returns[:-1]):
        result = run.choose(condition, value, result, source.tree, frame)
    return result


def _misfit(source: FunctionSource, plain: int, named: Collection[str], position: Position | None) -> ModelMistake:
    """A call whose arguments are not those that the function takes; ``plain`` of them have no name."""
    names, remedy = source.parameters, "give each parameter one value"
    wanted = f"({', '.join(names)})"
    for name in named:
        if name not in names[plain:]:
            problem = f"{source.name}{wanted} has no parameter {name}{nearest(name, names)} left to give"
            return ModelMistake(problem, remedy, position)
    count = plain + len(named)
    given = f"{count} argument{'s' if count != 1 else ''}"
    problem = f"a call with {given} of {source.name}{wanted}, which takes {len(names)}"
    if names and names[0] == "self":
        problem += " (self is one of them)"
    return ModelMistake(problem, remedy, position or source.position(source.tree))


class Executor:
    """Executes the statements of one function."""

    def __init__(self, run: Evaluator, frame: Frame) -> None:
        self.run = run
        self.frame = frame

    def block(self, statements: Sequence[ast.stmt]) -> None:
        """Execute statements one after the other."""
        context, terms = self.run.context, self.run.terms
        for k, statement in enumerate(statements):
            if context.path is terms.false:
                return
            try:
                if isinstance(statement, ast.If):
                    if self._decide(statement, statements[k + 1 :]):
                        return
                else:
                    self._statement(statement)
            except TooLarge:
                raise self.run.refuse(
                    "a number here may pass 2^62", "bound it: give variables smaller ranges", statement, self.frame
                ) from None

    def _decide(self, node: ast.If, rest: Sequence[ast.stmt]) -> bool:
        """Execute an ``if``. Where one side of it leaves, the rest of the block belongs to the other: then True."""
        run, frame = self.run, self.frame
        terms, context = run.terms, run.context
        condition = run.condition(node.test, frame)
        if condition.is_const:
            self.block(node.body if condition.data else node.orelse)
            return False
        before = dict(frame.names)
        ends: list[tuple[dict[str, Any], bool]] = []
        absorbed = [False]

        def side(body: Sequence[ast.stmt], other: Sequence[ast.stmt]) -> None:
            frame.names = dict(before)
            self.block(body)
            if context.path is not terms.false and _leaves(other):
                absorbed[0] = True
                self.block(rest)
            ends.append((frame.names, context.path is not terms.false))

        context.branch(condition, lambda: side(node.body, node.orelse), lambda: side(node.orelse, node.body))
        live = [names for names, alive in ends if alive]
        if len(live) == 2:
            frame.names = self._merge(condition, live[0], live[1])
        else:
            frame.names = live[0] if live else before
        return absorbed[0]

    def _merge(self, condition: Expr, a: dict[str, Any], b: dict[str, Any]) -> dict[str, Any]:
        """The local names after two paths; those that only one of them has bound are lost."""
        merged = {}
        for name in a:
            if name in b:
                x, y = a[name], b[name]
                merged[name] = x if x is y else self._choose(condition, x, y, name)
        return merged

    def _choose(self, condition: Expr, x: Any, y: Any, name: str) -> Any:
        if x == y:
            return x
        if not isinstance(x, Value | Display | Static) or not isinstance(y, Value | Display | Static):
            return Clash(f"{name} stands for different things on different paths")
        try:
            return choose(self.run.terms, condition, x, y)
        except Conversion as problem:
            return Clash(f"{name} has another type on another path: {problem}")

    def _statement(self, node: ast.stmt) -> None:
        method = getattr(self, f"_{type(node).__name__}", None)
        if method is None:
            raise self.run.refuse(
                f"{type(node).__name__} is not part of the language of models",
                "see docs/language.md",
                node,
                self.frame,
            )
        method(node)

    def _Pass(self, node: ast.Pass) -> None:
        pass

    def _Expr(self, node: ast.Expr) -> None:
        if isinstance(node.value, ast.Constant):
            return
        if not isinstance(node.value, ast.Call):
            raise self.run.refuse(
                f"{ast.unparse(node)} computes a value and drops it",
                "assign it, or disable the step with when(...)",
                node,
                self.frame,
            )
        self.run.evaluate(node.value, self.frame)

    def _Return(self, node: ast.Return) -> None:
        context = self.run.context
        value = Static(None) if node.value is None else self.run.value(node.value, self.frame)
        self.frame.returns.append((context.path, value))
        self._end()

    def _end(self) -> None:
        """The function goes no further on this path."""
        self.frame.ended += 1
        self.run.context.path = self.run.terms.false

    def _Assert(self, node: ast.Assert) -> None:
        context, position = self.run.context, self.run.position(node, self.frame)
        if isinstance(node.test, ast.Constant) and not node.test.value:  # nobody gets here, and nothing comes after it
            context.check(self.run.terms.false, "an assertion fails", position)
            self._end()
            return
        context.check(self.run.condition(node.test, self.frame), "an assertion fails", position, is_assertion=True)

    def _Break(self, node: ast.Break) -> None:
        self._leave(self.frame.loops[-1].broken)

    def _Continue(self, node: ast.Continue) -> None:
        self._leave(self.frame.loops[-1].continued)

    def _leave(self, ways: Ways) -> None:
        """Leave the block; what follows it goes on from here, too."""
        ways.append((self.run.context.path, self.frame.names))
        self.run.context.path = self.run.terms.false

    def _rejoin(self, ways: Ways, whole: Expr | None) -> None:
        """Go on with those who have left the block, too. ``whole``: the path that all of them make, if it is known."""
        context, terms, frame = self.run.context, self.run.terms, self.frame
        for path, names in ways:
            frame.names = names if context.path is terms.false else self._merge(path, names, frame.names)
            context.path = terms.or_(context.path, path)
        if ways and whole is not None:
            context.path = whole

    def _Delete(self, node: ast.Delete) -> None:
        for target in node.targets:
            assert isinstance(target, ast.Subscript)
            queues.delete(self.run, target, self.frame)

    def _For(self, node: ast.For) -> None:
        context, frame, loop = self.run.context, self.frame, Loop()
        start, ended = context.path, frame.ended
        collection = self.run.evaluate(node.iter, frame)
        frame.loops.append(loop)
        self._turns(node, elements(self.run, collection, node.iter, frame), loop)
        frame.loops.pop()
        self.block(node.orelse)
        self._rejoin(loop.broken, start if frame.ended == ended else None)

    def _turns(self, node: ast.For, items: list[tuple[Any, Expr]], loop: Loop) -> None:
        assert isinstance(node.target, ast.Name)
        context, terms, frame = self.run.context, self.run.terms, self.frame
        name = node.target.id
        for item, present in items:
            if context.path is terms.false:
                return
            before = frame.names
            frame.names = dict(before)
            goes_on = [False]

            def body(item: Any = item, goes_on: list[bool] = goes_on) -> None:
                frame.names[name] = item
                start, ended = context.path, frame.ended + len(loop.broken)
                self.block(node.body)
                self._rejoin(loop.continued, start if frame.ended + len(loop.broken) == ended else None)
                loop.continued.clear()
                goes_on[0] = context.path is not terms.false

            context.branch(present, body, lambda: None)
            if not present.is_const:
                frame.names = self._merge(present, frame.names, before) if goes_on[0] else before
            elif not present.data:
                frame.names = before

    def _Assign(self, node: ast.Assign) -> None:
        self._assign(node.targets[0], self.run.value(node.value, self.frame), node)

    def _AnnAssign(self, node: ast.AnnAssign) -> None:
        if node.value is not None:
            self._assign(node.target, self.run.value(node.value, self.frame), node)

    def _AugAssign(self, node: ast.AugAssign) -> None:
        run, frame = self.run, self.frame
        if isinstance(node.target, ast.Name):
            old = run.evaluate(ast.copy_location(ast.Name(node.target.id, ast.Load()), node.target), frame)
            frame.names[node.target.id] = run.combine(node.op, old, run.value(node.value, frame), node, frame)
            return
        place = run.evaluate(node.target, frame)
        old = run.rvalue(place)
        if isinstance(place, Place) and place.optional:
            value = run.quiet(node.value, "what is assigned", frame)
        else:
            value = run.value(node.value, frame)
        self._store(place, node.target, run.combine(node.op, old, value, node, frame), node)

    def _assign(self, target: ast.expr, value: Any, node: ast.stmt) -> None:
        """Give a local name or a part of a variable a value."""
        run, frame = self.run, self.frame
        if isinstance(target, ast.Name):
            if isinstance(value, SelfReference | NetworkReference):
                raise run.refuse(f"{describe(value)} in a local name", "write self where you use it", node, frame)
            frame.names[target.id] = value
        elif isinstance(target, ast.Tuple):
            self._unpack(target, value, node)
        else:
            self._store(run.evaluate(target, frame), target, value, node)

    def _store(self, place: Any, target: ast.expr, value: Any, node: ast.stmt) -> None:
        """Give a part of a variable a value."""
        run, frame = self.run, self.frame
        if isinstance(place, Place):
            if isinstance(place.type, types.MapType) and isinstance(getattr(value, "type", None), types.IntType):
                raise run.refuse(
                    f"{ast.unparse(target)} has a value for each key, not one for all",
                    f"name the key: {ast.unparse(target)}[i] = ...",
                    node,
                    frame,
                )
            run.context.store(place, run.stored(value, place.type, node, frame), run.position(node, frame))
            return
        text = ast.unparse(target)
        if isinstance(target, ast.Attribute) and isinstance(target.value, ast.Name):
            if target.attr in run.model.parameters and target.value.id in frame.names:
                raise run.refuse(
                    f"{text} is a parameter and never changes",
                    f"declare a variable: {target.attr} = Var(Range(...), initial=...)",
                    node,
                    frame,
                )
            if isinstance(place, NetworkReference | Method):
                raise run.refuse(
                    f"an assignment to {describe(place)}",
                    "give the variable another name"
                    if isinstance(place, Method)
                    else f"send a message: {text}.send(source, target, message)",
                    node,
                    frame,
                )
            if isinstance(frame.names.get(target.value.id), SelfReference):
                raise run.refuse(
                    f"{text} is not a variable", f"declare it in the class: {target.attr} = Var(...)", node, frame
                )
        raise run.refuse(
            f"an assignment to {text}, which is not part of the state",
            "assign through self: a local name holds a copy",
            node,
            frame,
        )

    def _unpack(self, target: ast.Tuple, value: Any, node: ast.stmt) -> None:
        if not isinstance(value, Display) or value.is_set or len(value.items) != len(target.elts):
            raise self.run.refuse(
                f"{describe(value)} cannot be taken apart into {len(target.elts)} names",
                "assign the parts one by one",
                node,
                self.frame,
            )
        for part, item in zip(target.elts, value.items, strict=True):
            self._assign(part, item, node)


def _leaves(body: Sequence[ast.stmt]) -> bool:
    """Whether a block surely ends with a return or the like (so that what follows it belongs to the other side)."""
    if not body:
        return False
    last = body[-1]
    if isinstance(last, ast.Return | ast.Break | ast.Continue):
        return True
    return isinstance(last, ast.If) and _leaves(last.body) and _leaves(last.orelse)
