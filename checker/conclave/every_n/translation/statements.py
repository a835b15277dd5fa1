"""Statements other than loops."""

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


def assign(run: Execution, node: core.Assign) -> None:
    """``target = value``."""
    store(run, node.target, run.value(node.value))


def store(run: Execution, target: core.Target, value: Any) -> None:
    """Give a name, a place, or several of these a value."""
    match target:
        case core.Local():
            run.frame.names[target.name] = value
        case core.Unpack():
            if target.star is not None or not is_sequence(value) or len(value) != len(target.targets):
                raise Untranslatable("which unpacks more than a tuple that is written out")
            for one, part in zip(target.targets, value, strict=True):
                store(run, one, part)
        case core.Attribute() | core.Index() | core.Slice() | core.Refused():
            variables.put(run, variables.changeable(run.evaluate(target)), value)


def update(run: Execution, node: core.Update) -> None:
    """``target += value`` and the like."""
    if isinstance(node.target, core.Unpack):
        raise Untranslatable
    target = run.evaluate(node.target)
    is_local = isinstance(node.target, core.Local)
    place = None if is_local else variables.changeable(target)
    before = run.loaded(target)
    with run.unchanged(target):
        other = run.value(node.value)
    if place is not None:
        variables.put(run, place, binary(run, node.operator, before, other))
    elif isinstance(before, Elements | tuple) or is_array(before):  # whoever else holds it would see the change
        raise Untranslatable("a change of a local collection", f"write x = x {node.operator} ...")
    else:
        store(run, node.target, binary(run, node.operator, before, other))


def delete(run: Execution, node: core.Delete) -> None:
    """``del queue[k]``."""
    queue = run.evaluate(node.target.base)
    if not isinstance(node.target, core.Index) or not isinstance(queue, Place) or not queue.is_queue:
        raise Untranslatable(what=f"del {node.target.text}")
    with run.unchanged(queue):
        index = term(number(run.value(node.target.index)))
    queues.delete(run, variables.changeable(queue), index)


def drop(run: Execution, node: core.Evaluate) -> None:
    """An expression for its effects."""
    run.evaluate(node.value)


def branch(run: Execution, node: core.If) -> None:
    """Both blocks, each on its own path."""
    condition, frame = run.condition(node.condition), run.frame
    if (is_true := known(condition)) is not None:
        run.block(node.then if is_true else node.otherwise)
        return
    before, names = run.path, frame.names
    ends, goes_on = [], True
    for taken, body in ((condition, node.then), (z3.Not(condition), node.otherwise)):
        frame.names = dict(names)
        run.path = start = z3.And(before, taken)
        if body:
            run.branch(body[0])
        run.block(body)
        ends.append((run.path, frame.names))
        goes_on &= run.path is start
    (one, first), (other, second) = ends
    run.path = before if goes_on else z3.simplify(z3.Or(one, other))
    if known(one) is False or known(other) is False:
        frame.names = second if known(one) is False else first
    else:
        frame.names = merged(run, condition, first, second, node)


def leave(run: Execution, node: core.Return) -> None:
    """``return value``."""
    value = run.value(node.value)
    run.frame.returns.append((run.path, value))
    run.path = FALSE


def leave_turn(run: Execution, node: core.Break | core.Continue) -> None:
    """``break`` or ``continue``: the loop takes up the path, with the names as they are here."""
    turn = run.frame.turns[-1]
    (turn.breaks if isinstance(node, core.Break) else turn.continues).append((run.path, dict(run.frame.names)))
    run.path = FALSE


def check(run: Execution, node: core.Assert) -> None:
    """A proof is about runs without a model error, so an assertion is a guard."""
    if run.looks_only:  # Python may not get here
        run.frame.names |= unknown(core.assigned(node), "which an assertion assigns", node)
        return
    with run.looking():
        condition = run.condition(node.condition)
    run.demand(condition)


def fail(run: Execution, node: core.Fail) -> None:
    """A model error."""
    if not run.looks_only:
        run.demand(FALSE)
    run.path = FALSE
