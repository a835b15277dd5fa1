"""Invariants that hold only because what they speak of never happens."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from types import FunctionType
from typing import Any

from conclave.base.errors import ModelFault
from conclave.frontend.source import FunctionSource, source_of
from conclave.runs.interpreter import Interpreter
from conclave.search.exploration import Exploration

MOST_STATES = 5000
"""With more states, nobody waits for an answer that is only a hint."""


def empty_invariants(exploration: Exploration) -> Iterator[str]:
    """A sentence about each invariant of the author's own of which that is known."""
    states, model = exploration.search.states, exploration.model
    if not exploration.is_complete or exploration.is_reduced or states > MOST_STATES or not exploration.has_numbers:
        return
    asked = {one.name for one in exploration.request.chosen.states}
    interpreter = Interpreter(model)
    for name in model.invariant_names:
        function = getattr(type(model), name)
        if name.replace("_", " ") not in asked or function.__module__.startswith("conclave."):
            continue
        source = source_of(function)
        condition = _premise(_returned(source))
        if condition is None or function.__code__.co_freevars:
            continue
        holds = _function(source, condition)
        try:
            if any(interpreter.evaluate(holds, exploration.state(k)) for k in range(states)):
                continue
        except ModelFault:  # what stands behind a condition need not make sense without it
            continue
        yield f"{name.replace('_', ' ')} holds vacuously: no state is reachable with {_words(condition)}"


def _returned(source: FunctionSource) -> ast.expr | None:
    """The expression that a function returns, if it does nothing else."""
    match [one for one in source.body if not (isinstance(one, ast.Expr) and isinstance(one.value, ast.Constant))]:
        case [ast.Return(value=value)]:
            return value
    return None


def _premise(claim: ast.expr | None) -> ast.expr | None:
    """What has to be true so that a claim says something: ``p`` in ``not p or q``, ``all(q for i in ... if p)``."""
    match claim:
        case ast.BoolOp(op=ast.Or(), values=values):
            premises = [one.operand for one in values if isinstance(one, ast.UnaryOp) and isinstance(one.op, ast.Not)]
            premises = premises[: max(len(values) - 1, 1)]
            if premises:
                return premises[0] if len(premises) == 1 else ast.BoolOp(ast.And(), premises)
        case ast.Call(func=ast.Name("all"), args=[ast.GeneratorExp(elt=elt, generators=generators)]):
            inner = _premise(elt)
            if inner is not None or any(one.ifs for one in generators):
                found = ast.GeneratorExp(inner or ast.Constant(True), generators)
                return ast.Call(ast.Name("any", ast.Load()), [found], [])
    return None


def _words(condition: ast.expr) -> str:
    """The premise as it is read: ``self.leads(i) for some i in self.Node``."""
    match condition:
        case ast.Call(args=[ast.GeneratorExp(elt=elt, generators=generators)]):
            parts = [one for generator in generators for one in generator.ifs]
            parts += [] if isinstance(elt, ast.Constant) else [elt]
            some = (f"{ast.unparse(one.target)} in {ast.unparse(one.iter)}" for one in generators)
            return f"{' and '.join(map(_words, parts))} for some {', '.join(some)}"
    return ast.unparse(condition)


def _function(source: FunctionSource, returned: ast.expr) -> Any:
    """A method that returns an expression of another one's."""
    code = f"lambda {', '.join(source.parameters)}: {ast.unparse(returned)}"
    made: FunctionType = eval(code, source.function.__globals__)
    return made
