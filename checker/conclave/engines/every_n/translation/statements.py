"""Translates statements other than loops."""

from typing import Any

import z3

from conclave.engines.every_n.translation import variables
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.frames import merge_names, poisoned
from conclave.engines.every_n.translation.operators import binary, is_sequence, number, term
from conclave.engines.every_n.translation.records import as_tuple
from conclave.engines.every_n.translation.sets import is_array
from conclave.engines.every_n.translation.signature import FALSE, as_bool
from conclave.engines.every_n.translation.symbolic_values import Image, Place, SymbolicCollection, Untranslatable
from conclave.semantics.frontend import core


def assign(ctx: Evaluator, node: core.Assign) -> None:
    store(ctx, node.target, ctx.value(node.value))


def store(ctx: Evaluator, target: core.Target, value: Any) -> None:
    """Assign ``value`` to a local name, a place in the state, or a tuple of targets."""
    match target:
        case core.Local():
            ctx.frame.names[target.name] = value
        case core.Unpack():
            value = as_tuple(value)
            if target.star is not None or not is_sequence(value) or len(value) != len(target.targets):
                raise Untranslatable("which unpacks more than a tuple that is written out")
            for inner, part in zip(target.targets, value, strict=True):
                store(ctx, inner, part)
        case core.Attribute() | core.Index() | core.Slice() | core.Refused():
            variables.put(ctx, variables.writable(ctx.evaluate(target)), value)


def update(ctx: Evaluator, node: core.Update) -> None:
    """Translate an augmented assignment, such as ``target += value``."""
    if isinstance(node.target, core.Unpack):
        raise Untranslatable

    target = ctx.evaluate(node.target)
    is_local = isinstance(node.target, core.Local)
    place = None if is_local else variables.writable(target)
    before = ctx.load(target)
    with ctx.forbid_changes(target):
        operand = ctx.value(node.value)

    if place is not None:
        variables.put(ctx, place, binary(ctx, node.operator, before, operand))
    elif isinstance(before, SymbolicCollection | Image | tuple) or is_array(before):  # aliases would see the change
        raise Untranslatable("a change of a local collection", f"write x = x {node.operator} ...")
    else:
        store(ctx, node.target, binary(ctx, node.operator, before, operand))


def delete(ctx: Evaluator, node: core.Delete) -> None:
    queue = ctx.evaluate(node.target.base)
    if not isinstance(node.target, core.Index) or not isinstance(queue, Place) or not queue.is_queue:
        raise Untranslatable(subject=f"del {node.target.text}")
    with ctx.forbid_changes(queue):
        index = term(number(ctx.value(node.target.index)))
    variables.delete_from_queue(ctx, variables.writable(queue), index)


def if_statement(ctx: Evaluator, node: core.If) -> None:
    """Execute both branches under their path conditions, and merge the local names."""
    condition = ctx.condition(node.condition)
    frame = ctx.frame
    is_true = as_bool(condition)
    if is_true is not None:
        ctx.block(node.then if is_true else node.otherwise)
        return

    before = ctx.path
    names = frame.names
    ends = []
    falls_through = True
    for taken, body in ((condition, node.then), (z3.Not(condition), node.otherwise)):
        frame.names = dict(names)
        ctx.path = start = z3.And(before, taken)
        if body:
            ctx.branch(body[0])
        ctx.block(body)
        ends.append((ctx.path, frame.names))
        falls_through &= ctx.path is start

    # If neither branch leaves early, the old path is kept: it is simpler than the disjunction.
    (then_path, then_names), (else_path, else_names) = ends
    ctx.path = before if falls_through else z3.simplify(z3.Or(then_path, else_path))
    if as_bool(then_path) is False:
        frame.names = else_names
    elif as_bool(else_path) is False:
        frame.names = then_names
    else:
        frame.names = merge_names(ctx, condition, then_names, else_names, node)


def return_statement(ctx: Evaluator, node: core.Return) -> None:
    value = ctx.value(node.value)
    ctx.frame.returns.append((ctx.path, value))
    ctx.path = FALSE


def break_or_continue(ctx: Evaluator, node: core.Break | core.Continue) -> None:
    """Hand the current path and local names to the enclosing loop."""
    body = ctx.frame.iterations[-1]
    exits = body.breaks if isinstance(node, core.Break) else body.continues
    exits.append((ctx.path, dict(ctx.frame.names)))
    ctx.path = FALSE


def assert_statement(ctx: Evaluator, node: core.Assert) -> None:
    """Treat an assertion as a guard, since proofs are about runs without model errors."""
    if ctx.is_read_only:  # Python may not reach it
        ctx.frame.names |= poisoned(core.assigned(node), "which an assertion assigns", node)
        return
    with ctx.read_only():
        condition = ctx.condition(node.condition)
    ctx.require(condition)


def fail(ctx: Evaluator, node: core.Fail) -> None:
    """Cut off a path that raises a model error."""
    if not ctx.is_read_only:
        ctx.require(FALSE)
    ctx.path = FALSE
