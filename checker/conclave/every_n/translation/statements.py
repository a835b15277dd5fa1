"""Translates statements other than loops."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import z3

from conclave.every_n.translation import queues, variables
from conclave.every_n.translation.frames import merged, unknown
from conclave.every_n.translation.operators import binary, is_sequence, number, term
from conclave.every_n.translation.places import Elements, Place, Untranslatable
from conclave.every_n.translation.sets import is_array
from conclave.every_n.translation.signature import FALSE, known
from conclave.frontend import core

if TYPE_CHECKING:
    from conclave.every_n.translation.execution import Execution


def assign(ctx: Execution, node: core.Assign) -> None:
    store(ctx, node.target, ctx.value(node.value))


def store(ctx: Execution, target: core.Target, value: Any) -> None:
    """Assign ``value`` to a local name, a place in the state, or a tuple of targets."""
    match target:
        case core.Local():
            ctx.frame.names[target.name] = value
        case core.Unpack():
            if target.star is not None or not is_sequence(value) or len(value) != len(target.targets):
                raise Untranslatable("which unpacks more than a tuple that is written out")
            for inner, part in zip(target.targets, value, strict=True):
                store(ctx, inner, part)
        case core.Attribute() | core.Index() | core.Slice() | core.Refused():
            variables.put(ctx, variables.changeable(ctx.evaluate(target)), value)


def update(ctx: Execution, node: core.Update) -> None:
    """Translate an augmented assignment, such as ``target += value``."""
    if isinstance(node.target, core.Unpack):
        raise Untranslatable
    target = ctx.evaluate(node.target)
    is_local = isinstance(node.target, core.Local)
    place = None if is_local else variables.changeable(target)
    before = ctx.loaded(target)
    with ctx.unchanged(target):
        operand = ctx.value(node.value)
    if place is not None:
        variables.put(ctx, place, binary(ctx, node.operator, before, operand))
    elif isinstance(before, Elements | tuple) or is_array(before):  # aliases would see the change
        raise Untranslatable("a change of a local collection", f"write x = x {node.operator} ...")
    else:
        store(ctx, node.target, binary(ctx, node.operator, before, operand))


def delete(ctx: Execution, node: core.Delete) -> None:
    queue = ctx.evaluate(node.target.base)
    if not isinstance(node.target, core.Index) or not isinstance(queue, Place) or not queue.is_queue:
        raise Untranslatable(what=f"del {node.target.text}")
    with ctx.unchanged(queue):
        index = term(number(ctx.value(node.target.index)))
    queues.delete(ctx, variables.changeable(queue), index)


def drop(ctx: Execution, node: core.Evaluate) -> None:
    ctx.evaluate(node.value)


def branch(ctx: Execution, node: core.If) -> None:
    """Execute both branches under their path conditions, and merge the local names."""
    condition, frame = ctx.condition(node.condition), ctx.frame
    if (is_true := known(condition)) is not None:
        ctx.block(node.then if is_true else node.otherwise)
        return
    before, names = ctx.path, frame.names
    ends, falls_through = [], True
    for taken, body in ((condition, node.then), (z3.Not(condition), node.otherwise)):
        frame.names = dict(names)
        ctx.path = start = z3.And(before, taken)
        if body:
            ctx.branch(body[0])
        ctx.block(body)
        ends.append((ctx.path, frame.names))
        falls_through &= ctx.path is start
    (then_path, then_names), (else_path, else_names) = ends
    ctx.path = before if falls_through else z3.simplify(z3.Or(then_path, else_path))
    if known(then_path) is False or known(else_path) is False:
        frame.names = else_names if known(then_path) is False else then_names
    else:
        frame.names = merged(ctx, condition, then_names, else_names, node)


def leave(ctx: Execution, node: core.Return) -> None:
    value = ctx.value(node.value)
    ctx.frame.returns.append((ctx.path, value))
    ctx.path = FALSE


def leave_turn(ctx: Execution, node: core.Break | core.Continue) -> None:
    """Hand the current path and local names to the enclosing loop."""
    body = ctx.frame.turns[-1]
    (body.breaks if isinstance(node, core.Break) else body.continues).append((ctx.path, dict(ctx.frame.names)))
    ctx.path = FALSE


def check(ctx: Execution, node: core.Assert) -> None:
    """Treat an assertion as a guard, since proofs are about runs without model errors."""
    if ctx.looks_only:  # Python may not reach it
        ctx.frame.names |= unknown(core.assigned(node), "which an assertion assigns", node)
        return
    with ctx.looking():
        condition = ctx.condition(node.condition)
    ctx.demand(condition)


def fail(ctx: Execution, node: core.Fail) -> None:
    """Cut off a path that raises a model error."""
    if not ctx.looks_only:
        ctx.demand(FALSE)
    ctx.path = FALSE
