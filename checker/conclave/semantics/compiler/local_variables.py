"""Local variables: scoping, and merging their values where paths join."""

from dataclasses import dataclass
from functools import partial
from typing import Any

from conclave.language.model import did_you_mean
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.symbolic_values import NOTHING, Alias, Cases, Frame, Poison
from conclave.semantics.frontend.core import Local
from conclave.semantics.transitions.expr import Expr

Names = dict[str, Any]

Jumps = list[tuple[Expr, Names]]
"""The paths that left a block early, each with its local variables at that point."""


@dataclass(eq=False, repr=False)
class Phi:
    """A lazy merge of a variable's values on two paths, resolved when it is read. None means unbound."""

    condition: Expr
    then: Any
    otherwise: Any
    resolved: tuple[Any, Expr] | None = None


def merge_names(evaluator: Evaluator, condition: Expr, a: Names, b: Names) -> Names:
    result = {}
    for name, x in a.items():
        y = b.get(name)
        if x is y:
            result[name] = x
        elif y is None or isinstance(x, (Phi, Poison)) or isinstance(y, (Phi, Poison)):
            result[name] = Phi(condition, x, y)
        else:
            result[name] = evaluator.choose(condition, x, y)
    return result | {name: Phi(condition, None, y) for name, y in b.items() if name not in a}


def bind(evaluator: Evaluator, name: str, value: Any, frame: Frame) -> None:
    """Assign a variable in a statement or a ``for`` clause, following ``nonlocal``."""
    if frame.enclosing is None or frame.is_generator or name in frame.function.local_names or name[0] == "%":
        frame.names[name] = value
        return

    # The name is nonlocal. Joins merge only the names of the current frame, so this write carries its own condition.
    while frame.enclosing is not None and (frame.is_generator or name not in frame.function.local_names):
        frame = frame.enclosing
    frame.names[name] = Phi(evaluator.context.path, value, frame.names.get(name))
    evaluator.context.record_nonlocal_write(name)


def let(evaluator: Evaluator, name: str, value: Any, frame: Frame) -> None:
    """Assign a variable inside an expression, which may be evaluated on only some paths."""
    while name[0] != "%" and frame.is_generator and frame.enclosing is not None:
        frame = frame.enclosing
    if name[0] != "%" and name not in frame.function.local_names:
        bind(evaluator, name, value, frame)
        return

    is_certain = name[0] == "%" or evaluator.context.path is frame.start
    frame.names[name] = value if is_certain else Phi(evaluator.context.path, value, frame.names.get(name))


def read(evaluator: Evaluator, node: Local, frame: Frame) -> Any:
    """Return the value of a variable. Reading an unbound variable is a model error."""
    name = node.name
    scope = frame
    while (
        name not in scope.names
        and scope.enclosing is not None
        and (scope.is_generator or name not in scope.function.local_names)
    ):
        scope = scope.enclosing
    value = scope.names.get(name)
    if evaluator.names_read is not None:
        evaluator.names_read.append((scope, name))

    if type(value) is Phi:
        value, has_value = _resolve(evaluator, value)
        evaluator.check(has_value, f"{name} has no value here", node)
    if value is None:
        problem = f"{name} may have no value here{did_you_mean(name, frame.names)}"
        raise node.refuse(problem, "give it one on every path that leads here")
    if type(value) is Poison:
        raise node.refuse(value.problem, value.remedy)

    if type(value) in (Alias, Cases) and name in frame.function.source.mutated_names:
        _make_live(evaluator, value)
    return value


def _make_live(evaluator: Evaluator, obj: Any) -> None:
    if isinstance(obj, Alias):
        evaluator.aliases.make_live(obj)
    elif isinstance(obj, Cases):
        for case, guard in obj.cases:
            if isinstance(case, Alias):
                evaluator.eval_under(guard, partial(evaluator.aliases.make_live, case))


def _resolve(evaluator: Evaluator, obj: Any) -> tuple[Any, Expr]:
    """Return a variable's value on the current path, and the condition under which it is bound."""
    terms = evaluator.terms
    context = evaluator.context
    while isinstance(obj, Phi):
        if context.are_disjoint(context.path, obj.condition):
            obj = obj.otherwise
        elif context.are_disjoint(context.path, terms.not_(obj.condition)):
            obj = obj.then
        else:
            break
    return _force(evaluator, obj)


def _force(evaluator: Evaluator, obj: Any) -> tuple[Any, Expr]:
    if obj is None:
        return NOTHING, evaluator.terms.false
    if not isinstance(obj, Phi):
        return obj, evaluator.terms.true

    if obj.resolved is None:
        x, has_x = _force(evaluator, obj.then)
        y, has_y = _force(evaluator, obj.otherwise)
        poison = next((side for side in (x, y) if isinstance(side, Poison)), None)
        obj.resolved = poison or evaluator.choose(obj.condition, x, y), evaluator.terms.ite(obj.condition, has_x, has_y)
    return obj.resolved
