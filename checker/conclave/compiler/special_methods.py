"""Operations on values whose classes define special methods of their own.

The rest of the compiler implements the operations of Python's built-in classes. Before it applies one, it calls
``dispatch``, which uses the method of the class, or ``ordinary``, which refuses a class that has one.
"""

from __future__ import annotations

import inspect
import operator
from collections.abc import Callable, Collection, Sequence
from enum import Flag
from types import FunctionType
from typing import Any

from conclave.compiler.conversion import SORT_IT
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.symbolic_values import (
    Alias,
    Box,
    Cases,
    Display,
    Opaque,
    Place,
    Static,
    Value,
    cases_of,
    describe,
    is_of,
    is_opaque,
)
from conclave.compiler.tabulation import is_listable, tabulated
from conclave.frontend.core import Node
from conclave.frontend.source import is_foreign
from conclave.language import types
from conclave.language.data_types import ClassType, UnionType, own_attributes

ARITHMETIC = {
    "+": "add", "-": "sub", "*": "mul", "/": "truediv", "//": "floordiv", "%": "mod", "**": "pow",
    "&": "and", "|": "or", "^": "xor", "<<": "lshift", ">>": "rshift",
}  # fmt: skip
"""The name in the special methods of each operator."""

ORDER = ("__lt__", "__le__", "__gt__", "__ge__")
SEQUENCE = ("__iter__", "__len__", "__getitem__")

_OPERATIONS: dict[str, tuple[Callable[..., Any], tuple[tuple[str, ...], ...]]] = {
    **{
        symbol: (getattr(operator, f"__{name}__"), ((f"__{name}__",), (f"__r{name}__",)))
        for symbol, name in ARITHMETIC.items()
    },
    "<": (operator.lt, (("__lt__",), ("__gt__",))),
    "<=": (operator.le, (("__le__",), ("__ge__",))),
    ">": (operator.gt, (("__gt__",), ("__lt__",))),
    ">=": (operator.ge, (("__ge__",), ("__le__",))),
    "==": (operator.eq, (("__eq__",),) * 2),
    "!=": (operator.ne, (("__ne__", "__eq__"),) * 2),
    "in": (operator.contains, (("__contains__",), ())),
    "[]": (operator.getitem, (("__getitem__", "__missing__"), ())),
    "unary -": (operator.neg, (("__neg__",),)),
    "unary +": (operator.pos, (("__pos__",),)),
    "unary ~": (operator.invert, (("__invert__",),)),
    "abs": (abs, (("__abs__",),)),
    "int": (int, (("__int__",),)),
    "len": (len, (("__len__",),)),
    "bool": (bool, (("__bool__", "__len__"),)),
    "iter": (lambda collection: [*iter(collection)], (("__iter__",),)),
}
"""For each operation, its function, and the special methods of each operand that Python may call for it."""


def classes_of(run: Evaluator, thing: Any) -> tuple[type, ...]:
    """The classes other than Python's own of which something may be an instance."""
    content = run.peek(thing) if type(thing) is Box else thing
    kind = type(content)
    if kind in (Value, Place, Alias):
        declared = content.type.of if type(content.type) is types.OptionalType else content.type
        if type(declared) is UnionType:
            return tuple(variant.cls for variant in declared.variants)
        if type(declared) is ClassType:
            return (declared.cls,)
        return (declared.of,) if type(declared) is types.EnumType else ()
    if kind is Display:
        return () if content.cls is None or content.kind == "dict" else (content.cls,)
    if kind is Cases:
        return tuple(cls for case, _ in content.cases for cls in classes_of(run, case))
    return (type(content.value),) if kind is Opaque else ()


def own_method(run: Evaluator, thing: Any, names: Collection[str]) -> str | None:
    """The qualified name of one of these methods that the class of something defines for itself, if any."""
    for cls in classes_of(run, thing):
        for name in names:
            if name in own_attributes(cls):
                return f"{cls.__name__}.{name}"
    return None


def unsupported(run: Evaluator, method: str, node: Node) -> Exception:
    """The refusal of an operation that depends on a special method."""
    remedy = "compute with its fields or its value (sort with key=...), or call a method with an ordinary name"
    return run.refuse(f"{node.text} depends on {method}, which is not supported in this place", remedy, node)


def ordinary(run: Evaluator, thing: Any, names: Collection[str], node: Node) -> Any:
    """Something as the built-in operation sees it; refuses it if its class defines one of these methods."""
    if (method := own_method(run, thing, names)) is not None:
        raise unsupported(run, method, node)
    return _as_base(run, thing, node) if type(thing) is Opaque and thing.base is not None else thing


def _as_base(run: Evaluator, constant: Opaque, node: Node) -> Any:
    _note_use(run, constant, "inspected", node)
    is_mutable = isinstance(constant.value, list | set | dict)
    return Box(constant.base, run.terms.true, describe(constant)) if is_mutable else constant.base


def dispatch(run: Evaluator, operation: str, operands: Sequence[Any], node: Node, again: Callable[..., Any]) -> Any:
    """The result of an operation that involves a special method or an ``Opaque``; None for all others.

    again: performs the same operation on other operands.
    """
    for operand in operands:
        if classes_of(run, operand):
            break
    else:  # as most are
        return None
    function, names = _OPERATIONS[operation]
    methods = [own_method(run, operand, its) for operand, its in zip(operands, names, strict=True)]
    if not any(methods) and not any(its and is_opaque(one) for one, its in zip(operands, names, strict=True)):
        return None
    if run.context.loop_start and any(methods) and _may_accumulate(run, operation, operands):
        problem = f"{node.text} calls {next(filter(None, methods))} in a loop over a set, whose order may matter then"
        raise run.refuse(problem, SORT_IT, node)
    held = [run.held(operand, node) for operand in operands]
    for k, operand in enumerate(held):
        if type(run.peek(operand)) is Cases:
            return run.each_object(operand, lambda case: again(*held[:k], case, *held[k + 1 :]), node)  # noqa: B023
    has_base = [
        type(one) is Opaque and one.base is not None and bool(its) for one, its in zip(held, names, strict=True)
    ]
    if not any(methods) and any(has_base):
        return again(*(_as_base(run, one, node) if has else one for one, has in zip(held, has_base, strict=True)))
    if all(is_listable(run.frozen(operand, node)) for operand in held):
        return computed(run, function, held, node, is_lookup=operation == "[]")
    if methods[0] is None and any(methods) and _have_one_class(run, held):
        return None  # between instances of one class, the inherited method of the left operand comes first
    if methods[0] is not None and operation != "iter" and (not any(methods[1:]) or _have_one_class(run, held)):
        return _inlined(run, names[0][0], held, node)
    if any(methods[1:]) and is_of(held[0], types.IntType | types.BoolType):
        return _inlined(run, names[1][0], held[::-1], node)
    raise unsupported(run, next(filter(None, methods), f"the class of {' and '.join(map(describe, held))}"), node)


def _may_accumulate(run: Evaluator, operation: str, operands: Sequence[Any]) -> bool:
    """Whether ``set_order`` may take the operation for one that commutes, as in a sum or a maximum."""
    is_flag = all(issubclass(cls, Flag) for operand in operands for cls in classes_of(run, operand))
    return operation in ("+", "-", "*", "|", "&", "^", "<", "<=", ">", ">=") and not is_flag


def _have_one_class(run: Evaluator, operands: Sequence[Any]) -> bool:
    return len({classes_of(run, operand) for operand in operands}) == 1


def _inlined(run: Evaluator, name: str, operands: Sequence[Any], node: Node) -> Any:
    cls = classes_of(run, operands[0])[0]
    method = inspect.getattr_static(cls, name, None)
    receiver = run.present(operands[0], "None as an operand", node)
    is_view = is_of(run.peek(receiver), ClassType)  # the interpreter's view of the state has no special methods
    if isinstance(method, FunctionType) and not is_foreign(method, type(run.model)) and not is_view:
        result = run.call(method, [receiver, *operands[1:]], {}, node.position)
        if all(case != Static(NotImplemented) for case, _ in cases_of(run.terms, result)):
            return result
    raise unsupported(run, f"{cls.__name__}.{name}", node)


def computed(
    run: Evaluator, function: Callable[..., Any], operands: Sequence[Any], node: Node, is_lookup: bool = False
) -> Any:
    """What Python computes for all values of the operands. The constants among them must stay as they are."""
    constants = [operand for operand in operands if type(operand) is Opaque]
    before = [(_size(constant.value), _attributes(constant.value)) for constant in constants]
    result = tabulated(run, function, operands, node)
    for constant, (size, attributes) in zip(constants, before, strict=True):
        while _size(constant.value) > size:  # as a defaultdict does when it lacks a key
            dict.popitem(constant.value)
            _note_use(run, constant, "grown", node)
        if _attributes(constant.value) != attributes:
            raise run.refuse(f"{node.text} changes {describe(constant)}", "keep state in variables of the model", node)
        if not is_lookup:
            _note_use(run, constant, "inspected", node)
    return result


def _size(value: Any) -> int:
    return dict.__len__(value) if isinstance(value, dict) else 0


def _attributes(value: Any) -> str:
    return repr(getattr(value, "__dict__", None))


def _note_use(run: Evaluator, constant: Opaque, use: str, node: Node) -> None:
    """Refuse a dict that lookups extend and whose keys also matter: it would be state that the search does not see."""
    uses = run.context.cells.constant_uses.setdefault(id(constant.value), (constant.value, set()))[1]
    uses.add(use)
    if len(uses) > 1:
        problem = f"{describe(constant)} gets new keys when it is read, and the model depends on its keys"
        raise run.refuse(problem, "make it a plain dict, and read it with .get(key, default)", node)
