"""Chooses how far the compiler unrolls each ``while`` loop; see ``language/data/loop_sizes.py``.

A ``for`` loop is unrolled whole, so one over a type of open size is rejected.
"""

import ast
from collections.abc import Mapping
from contextlib import suppress

from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.data.domains import Domain, is_unbounded
from conclave.language.data.loop_sizes import MAX_WHILE_ITERATIONS, with_whole_loops
from conclave.language.data.sizes import INITIAL_SIZE, Overflow, resized, size_overrides
from conclave.language.model import Model
from conclave.semantics.frontend.source import body_of, node_position
from conclave.semantics.interpreter.instrumented import instrumentation
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.trace import Trace


def unsized_loops(model: Model) -> list[str]:
    """Return the names of the sizes that the loops of a model may be given, and do not have yet."""
    if not Traits.of(model).has_editable_rules:
        return []
    return sorted(instrumentation(type(model)).loops - size_overrides(model).keys())


def with_room_for_loops(model: Model, sampled: Mapping[str, int] | None = None) -> Model:
    """Give a size to each loop that has none: enough to visit all nodes, and for the iterations that were sampled."""
    nodes = model.parameters.get("n")
    least = max(INITIAL_SIZE, nodes + 1 if type(nodes) is int else 0)
    needed = sampled or {}
    sizes = {name: max(least, _with_headroom(needed.get(name, 0))) for name in unsized_loops(model)}
    return resized(model, sizes) if sizes else model


def with_longer_loops(model: Model, overflowed: Trace) -> Model:
    """Return the model with room for all loops of the step that ends a run with the overflow of one."""
    overflow = overflowed.fault
    assert isinstance(overflow, Overflow)
    needed = _iterations_of_last_step(overflowed)
    needed[overflow.size.name] = max(needed.get(overflow.size.name, 0), 2 * (overflow.needed - 1), overflow.needed)
    sizes = size_overrides(model)
    longer = {name: _with_headroom(count) for name, count in needed.items() if count > sizes.get(name, count)}
    return resized(model, longer)


def _iterations_of_last_step(trace: Trace) -> dict[str, int]:
    interpreter = Interpreter(with_whole_loops(trace.model))
    last = trace.steps[-1]
    with suppress(ModelFault, ModelMistake):  # the search reports these
        interpreter.perform(last.before, last.step)
    return interpreter.loop_counts.needed


def _with_headroom(iterations: int) -> int:
    return min(iterations + iterations // 4, MAX_WHILE_ITERATIONS)


def reject_open_iteration(model: Model) -> None:
    """Raise ``ModelMistake`` if a method enumerates a type of open size: the result would depend on the size."""
    classes = [cls for cls in type(model).__mro__ if cls not in Model.__mro__]
    names = {
        name
        for cls in classes
        for name, value in vars(cls).items()
        if isinstance(value, Domain) and name not in model.variables and is_unbounded(value)
    }
    if not names:
        return

    for cls in classes:
        body, file = body_of(cls)
        for node in (node for method in body if isinstance(method, ast.FunctionDef) for node in ast.walk(method)):
            for used in _iterated(node):
                if isinstance(used, ast.Attribute) and used.attr in names:
                    problem = f"{ast.unparse(used)} has no end of values, so that they cannot be listed or counted"
                    remedy = "use a Range in place of int, and give each collection its capacity= or most="
                    raise ModelMistake(problem, remedy, node_position(used, file))


def _iterated(node: ast.AST) -> list[ast.expr]:
    """Return the operands of ``node`` that may be used as whole collections."""
    match node:
        case ast.For(iter=over) | ast.comprehension(iter=over) | ast.Starred(value=over) | ast.Assign(value=over):
            return [over]
        case ast.AnnAssign(value=ast.expr() as over):
            return [over]
        case ast.Compare(comparators=operands):
            return operands
        case ast.Call(func=function, args=arguments) if ast.unparse(function) != "isinstance":
            return arguments
    return []
