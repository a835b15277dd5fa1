"""Local names: what they stand for after paths have joined, and how they are read."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import NOTHING, Alias, Cases, Clash, Frame
from conclave.frontend.core import Local
from conclave.language.model import nearest

Names = dict[str, Any]


@dataclass(eq=False, repr=False)
class Pending:
    """A choice between what a name stands for on two paths; None where it has no value. It is made when it is read."""

    condition: Expr
    then: Any
    otherwise: Any
    made: tuple[Any, Expr] | None = None


def merged(run: Evaluator, condition: Expr, a: Names, b: Names) -> Names:
    """The names after two paths."""
    found = {}
    for name, x in a.items():
        y = b.get(name)
        if x is y:
            found[name] = x
        elif y is None or isinstance(x, (Pending, Clash)) or isinstance(y, (Pending, Clash)):
            found[name] = Pending(condition, x, y)
        else:
            found[name] = run.choose(condition, x, y)
    return found | {name: Pending(condition, None, y) for name, y in b.items() if name not in a}


def bind(run: Evaluator, name: str, value: Any, frame: Frame) -> None:
    """Assign a name by a statement or a clause."""
    if frame.around is None or frame.is_generator or name in frame.function.local_names or name[0] == "%":
        frame.names[name] = value
        return
    while frame.around is not None and (frame.is_generator or name not in frame.function.local_names):
        frame = frame.around
    frame.names[name] = Pending(run.context.path, value, frame.names.get(name))
    run.context.changed_outside(name)


def let(run: Evaluator, name: str, value: Any, frame: Frame) -> None:
    """Assign a name inside of an expression, of which only a part may be evaluated."""
    while name[0] != "%" and frame.is_generator and frame.around is not None:
        frame = frame.around
    if name[0] != "%" and name not in frame.function.local_names:
        bind(run, name, value, frame)
        return
    is_certain = name[0] == "%" or run.context.path is frame.start
    frame.names[name] = value if is_certain else Pending(run.context.path, value, frame.names.get(name))


def read(run: Evaluator, node: Local, frame: Frame) -> Any:
    """What a name stands for here."""
    name, scope = node.name, frame
    while (
        name not in scope.names
        and scope.around is not None
        and (scope.is_generator or name not in scope.function.local_names)
    ):
        scope = scope.around
    found = scope.names.get(name)
    if run.names_read is not None:
        run.names_read.append((scope, name))
    if type(found) is Pending:
        found, has_value = _settled(run, found)
        run.check(has_value, f"{name} has no value here", node)
    if found is None:
        problem = f"{name} may have no value here{nearest(name, frame.names)}"
        raise run.refuse(problem, "give it one on every path that leads here", node)
    if type(found) is Clash:
        raise run.refuse(found.problem, found.remedy, node)
    if type(found) in (Alias, Cases) and name in frame.function.source.changed_through:
        _wake(run, found)
    return found


def _wake(run: Evaluator, thing: Any) -> None:
    if isinstance(thing, Alias):
        run.aliases.wake(thing)
    for one, when in thing.cases if isinstance(thing, Cases) else ():
        if isinstance(one, Alias):
            run.where(when, lambda one=one: run.aliases.wake(one))  # type: ignore[misc]


def _settled(run: Evaluator, thing: Any) -> tuple[Any, Expr]:
    """What a name stands for where it has a value, and where it has one."""
    terms, context = run.terms, run.context
    while isinstance(thing, Pending):
        if context.exclude(context.path, thing.condition):
            thing = thing.otherwise
        elif context.exclude(context.path, terms.not_(thing.condition)):
            thing = thing.then
        else:
            break
    return _made(run, thing)


def _made(run: Evaluator, thing: Any) -> tuple[Any, Expr]:
    if not isinstance(thing, Pending):
        return (NOTHING, run.terms.false) if thing is None else (thing, run.terms.true)
    if thing.made is None:
        (x, has_x), (y, has_y) = _made(run, thing.then), _made(run, thing.otherwise)
        clash = next((one for one in (x, y) if isinstance(one, Clash)), None)
        thing.made = clash or run.choose(thing.condition, x, y), run.terms.ite(thing.condition, has_x, has_y)
    return thing.made
