"""Vacuity detection: finds invariants that hold only because their premise is never true."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from types import FunctionType
from typing import Any

from conclave.base.errors import ModelFault
from conclave.frontend.source import FunctionSource, source_of
from conclave.runs.interpreter import Interpreter
from conclave.search.exploration import Exploration

MAX_STATES = 5000
"""The interpreter evaluates the premises, which is too slow for a mere hint on larger models."""


def vacuous_invariants(exploration: Exploration) -> Iterator[str]:
    """Yield a message for each of the user's invariants whose premise is false in all reachable states."""
    states, model = exploration.search.states, exploration.model
    if states > MAX_STATES or exploration.is_reduced or not (exploration.is_complete and exploration.has_random_access):
        return
    checked = {prop.name for prop in exploration.request.selection.states}
    interpreter = Interpreter(model)
    for name in model.invariant_names:
        function = getattr(type(model), name)
        if name.replace("_", " ") not in checked or function.__module__.startswith("conclave."):
            continue
        source = source_of(function)
        premise = _premise(_returned(source))
        if premise is None or function.__code__.co_freevars:
            continue
        holds = _as_method(source, premise)
        try:
            if any(interpreter.evaluate(holds, exploration.state(k)) for k in range(states)):
                continue
        except ModelFault:  # the premise may rely on an earlier condition
            continue
        yield f"{name.replace('_', ' ')} holds vacuously: no state is reachable with {_describe(premise)}"


def _returned(source: FunctionSource) -> ast.expr | None:
    match [s for s in source.body if not (isinstance(s, ast.Expr) and isinstance(s.value, ast.Constant))]:
        case [ast.Return(value=value)]:
            return value
    return None


def _premise(formula: ast.expr | None) -> ast.expr | None:
    """Return the premise ``p`` of an invariant of the form ``not p or q`` or ``all(q for i in ... if p)``."""
    match formula:
        case ast.BoolOp(op=ast.Or(), values=values):
            premises = [v.operand for v in values if isinstance(v, ast.UnaryOp) and isinstance(v.op, ast.Not)]
            premises = premises[: max(len(values) - 1, 1)]
            if premises:
                return premises[0] if len(premises) == 1 else ast.BoolOp(ast.And(), premises)
        case ast.Call(func=ast.Name("all"), args=[ast.GeneratorExp(elt=elt, generators=generators)]):
            inner = _premise(elt)
            if inner is not None or any(clause.ifs for clause in generators):
                generator = ast.GeneratorExp(inner or ast.Constant(True), generators)
                return ast.Call(ast.Name("any", ast.Load()), [generator], [])
    return None


def _describe(condition: ast.expr) -> str:
    """Format a premise, such as ``self.leads(i) for some i in self.Node``."""
    match condition:
        case ast.Call(args=[ast.GeneratorExp(elt=elt, generators=generators)]):
            parts = [test for generator in generators for test in generator.ifs]
            parts += [] if isinstance(elt, ast.Constant) else [elt]
            bindings = (f"{ast.unparse(g.target)} in {ast.unparse(g.iter)}" for g in generators)
            return f"{' and '.join(map(_describe, parts))} for some {', '.join(bindings)}"
    return ast.unparse(condition)


def _as_method(source: FunctionSource, returned: ast.expr) -> Any:
    code = f"lambda {', '.join(source.parameters)}: {ast.unparse(returned)}"
    method: FunctionType = eval(code, source.function.__globals__)
    return method
