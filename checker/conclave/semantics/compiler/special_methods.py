"""Operations on values whose classes define custom special methods, and the test for hashability.

The rest of the compiler implements the operations of Python's built-in classes. Before applying one, it calls
``dispatch``, which uses a custom method, or ``as_builtin``, which rejects a class that has one.
As in Python, a special method is looked up on the class of the operand, which for a class is its metaclass.
"""

import inspect
import operator
from collections.abc import Callable, Collection, Sequence
from enum import Enum, EnumType, Flag
from functools import lru_cache
from itertools import compress
from types import FunctionType
from typing import Any

from conclave.language.data import types
from conclave.language.data.data_types import (
    BUILTIN_CLASSES,
    ClassType,
    UnionType,
    is_frozen,
    is_record_class,
    user_attributes,
)
from conclave.semantics.compiler.conversion import SORT_REMEDY
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import cases_of, describe, has_type, is_none, is_opaque, is_set_literal
from conclave.semantics.compiler.symbolic_values import (
    NONE,
    Aggregate,
    Alias,
    Box,
    Cases,
    LocalSetType,
    Opaque,
    Place,
    Static,
    Stream,
    Value,
)
from conclave.semantics.compiler.tabulation import is_enumerable, tabulate
from conclave.semantics.compiler.typed_values import to_builtin
from conclave.semantics.frontend.core import Node
from conclave.semantics.frontend.source import is_foreign

ARITHMETIC = {
    "+": "add", "-": "sub", "*": "mul", "/": "truediv", "//": "floordiv", "%": "mod", "**": "pow",
    "&": "and", "|": "or", "^": "xor", "<<": "lshift", ">>": "rshift",
}  # fmt: skip
"""The stem of the special method names for each operator."""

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
"""For each operation, its function, and the special methods that Python may call on each operand."""


def classes_of(evaluator: Evaluator, obj: Any) -> tuple[type, ...]:
    """Return the user-defined classes of which an object may be an instance."""
    content = evaluator.peek(obj) if type(obj) is Box else obj
    kind = type(content)
    if kind in (Value, Place, Alias):
        declared = content.type.element_type if type(content.type) is types.OptionalType else content.type
        if type(declared) is UnionType:
            return tuple(variant.cls for variant in declared.variants)
        if type(declared) is ClassType:
            return (declared.cls,)
        return (declared.element_type,) if type(declared) is types.EnumType else ()

    if kind is Aggregate:
        return () if content.cls is None or content.kind == "dict" else (content.cls,)
    if kind is Cases:
        return tuple(cls for case, _ in content.cases for cls in classes_of(evaluator, case))
    if kind is Static:
        has_metaclass = isinstance(content.value, type) and type(content.value) not in EnumType.__mro__
        return (type(content.value),) if has_metaclass else ()
    return (type(content.value),) if kind is Opaque else ()


@lru_cache(maxsize=1024)
def _custom_attributes(cls: type) -> frozenset[str]:
    """Return the attributes of a class that the rest of the compiler does not implement for its instances."""
    if issubclass(cls, type):
        return frozenset(name for base in cls.__mro__ if base not in EnumType.__mro__ for name in vars(base))

    # The member of an enum is known as a number or a string, but not as a tuple or a float.
    is_mixed = issubclass(cls, Enum) and not issubclass(cls, int | str)
    bases = [base for base in BUILTIN_CLASSES if is_mixed and issubclass(cls, base)]
    return user_attributes(cls).union(*map(vars, bases))


def custom_method(evaluator: Evaluator, obj: Any, names: Collection[str]) -> str | None:
    """Return the qualified name of one of the methods ``names`` that the object's class overrides, or None."""
    for cls in classes_of(evaluator, obj):
        for name in names:
            if name in _custom_attributes(cls):
                return f"{cls.__name__}.{name}"
    return None


def unsupported(method: str, node: Node) -> Exception:
    remedy = "compute with its fields or its value (sort with key=...), or call a method with an ordinary name"
    return node.refuse(f"{node.text} depends on {method}, which is not supported in this place", remedy)


def as_builtin(evaluator: Evaluator, obj: Any, names: Collection[str], node: Node) -> Any:
    """Return an object as built-in operations see it. Reject it if its class overrides one of ``names``."""
    if (method := custom_method(evaluator, obj, names)) is not None:
        raise unsupported(method, node)
    if type(obj) is Opaque and obj.base is not None:
        return _as_base(evaluator, obj, node)
    return obj


def _as_base(evaluator: Evaluator, constant: Opaque, node: Node) -> Any:
    _record_use(evaluator, constant, "inspected", node)
    base = to_builtin(evaluator.terms, constant.value, describe(constant))
    is_mutable = isinstance(constant.value, list | set | dict)
    return Box(base, evaluator.terms.true, describe(constant)) if is_mutable else base


def dispatch(
    evaluator: Evaluator, operation: str, operands: Sequence[Any], node: Node, retry: Callable[..., Any]
) -> Any:
    """Evaluate an operation that involves a special method or an ``Opaque``. Return None for any other.

    ``retry`` performs the same operation on other operands.
    """
    for operand in operands:
        if classes_of(evaluator, operand):
            break
    else:  # fast path
        return None

    function, names = _OPERATIONS[operation]
    methods = [custom_method(evaluator, arg, hooks) for arg, hooks in zip(operands, names, strict=True)]
    if not any(methods) and not any(map(is_opaque, compress(operands, names))):
        return None
    if evaluator.context.recorder.loop_start and any(methods) and _may_accumulate(evaluator, operation, operands):
        problem = f"{node.text} calls {next(filter(None, methods))} in a loop over a set, whose order may matter then"
        raise node.refuse(problem, SORT_REMEDY)

    objects = [evaluator.to_object(operand, node) for operand in operands]
    for k, operand in enumerate(objects):
        if type(evaluator.peek(operand)) is Cases:
            return evaluator.map_objects(operand, lambda case: retry(*objects[:k], case, *objects[k + 1 :]), node)  # noqa: B023

    # Without a custom method, an instance of a subclass behaves like its built-in base.
    has_base = [type(arg) is Opaque and arg.base is not None and bool(names[k]) for k, arg in enumerate(objects)]
    if not any(methods) and any(has_base):
        return retry(*(_as_base(evaluator, arg, node) if has_base[k] else arg for k, arg in enumerate(objects)))

    # If the operands can be listed, Python itself chooses and runs the method.
    if all(is_enumerable(evaluator.snapshot(operand, node)) for operand in objects):
        return tabulate_checked(evaluator, function, objects, node, is_lookup=operation == "[]")

    # Otherwise the method is inlined, in those cases in which it is clear which one Python would call.
    if methods[0] is None and any(methods) and _have_one_class(evaluator, objects):
        return None  # between instances of one class, the inherited method of the left operand comes first
    if methods[0] is not None and operation != "iter" and (not any(methods[1:]) or _have_one_class(evaluator, objects)):
        return _inline(evaluator, names[0][0], objects, node)
    if any(methods[1:]) and has_type(objects[0], types.IntType | types.BoolType):
        return _inline(evaluator, names[1][0], objects[::-1], node)

    culprit = next(filter(None, methods), f"the class of {' and '.join(map(describe, objects))}")
    raise unsupported(culprit, node)


def _may_accumulate(evaluator: Evaluator, operation: str, operands: Sequence[Any]) -> bool:
    """Return whether ``set_order.py`` may assume that the operation commutes, as in a sum or a maximum."""
    is_flag = all(issubclass(cls, Flag) for operand in operands for cls in classes_of(evaluator, operand))
    return operation in ("+", "-", "*", "|", "&", "^", "<", "<=", ">", ">=") and not is_flag


def _have_one_class(evaluator: Evaluator, operands: Sequence[Any]) -> bool:
    return len({classes_of(evaluator, operand) for operand in operands}) == 1


def _inline(evaluator: Evaluator, name: str, operands: Sequence[Any], node: Node) -> Any:
    cls = classes_of(evaluator, operands[0])[0]
    method = inspect.getattr_static(cls, name, None)
    receiver = evaluator.not_none(operands[0], "None as an operand", node)

    is_view = has_type(evaluator.peek(receiver), ClassType)  # the interpreter's views have no special methods
    if isinstance(method, FunctionType) and not is_foreign(method, type(evaluator.model)) and not is_view:
        result = evaluator.call(method, [receiver, *operands[1:]], {}, node.position)
        if all(case != Static(NotImplemented) for case, _ in cases_of(evaluator.terms, result)):
            return result
    raise unsupported(f"{cls.__name__}.{name}", node)


def tabulate_checked(
    evaluator: Evaluator, function: Callable[..., Any], operands: Sequence[Any], node: Node, is_lookup: bool = False
) -> Any:
    """Tabulate a function over the operands, and check that it does not mutate the constants among them."""
    constants = [operand for operand in operands if type(operand) is Opaque]
    before = [(_size(constant.value), _attributes(constant.value)) for constant in constants]
    result = tabulate(evaluator, function, operands, node)

    for constant, (size, attributes) in zip(constants, before, strict=True):
        while _size(constant.value) > size:  # a defaultdict grows when a key is missing
            dict.popitem(constant.value)
            _record_use(evaluator, constant, "grown", node)
        if _attributes(constant.value) != attributes:
            raise node.refuse(f"{node.text} changes {describe(constant)}", "keep state in variables of the model")
        if not is_lookup:
            _record_use(evaluator, constant, "inspected", node)
    return result


def _size(value: Any) -> int:
    return dict.__len__(value) if isinstance(value, dict) else 0


def _attributes(value: Any) -> str:
    return repr(getattr(value, "__dict__", None))


def _record_use(evaluator: Evaluator, constant: Opaque, use: str, node: Node) -> None:
    """Reject a dict that grows on lookup and whose keys are also read: it would be state hidden from the search."""
    uses = evaluator.context.cells.constant_uses.setdefault(id(constant.value), (constant.value, set()))[1]
    uses.add(use)
    if len(uses) > 1:
        problem = f"{describe(constant)} gets new keys when it is read, and the model depends on its keys"
        raise node.refuse(problem, "make it a plain dict, and read it with .get(key, default)")


# Set elements and dict keys must be hashable in Python. Parts of the state are values, and always pass.

AS_KEY = "as a key of a dict"
_HASH_REMEDY = "write a tuple or a frozenset; a dataclass needs frozen=True"


def lookup_key(evaluator: Evaluator, element: Any, node: Node) -> Any:
    """Return the key that ``in``, ``discard`` and ``remove`` look up: they treat a set as a frozenset."""
    content = evaluator.peek(element)
    if has_type(content, LocalSetType) or is_set_literal(content):
        return evaluator.rvalue(element, node)
    return element


def require_hashable(evaluator: Evaluator, obj: Any, role: str, node: Node) -> Any:
    """Reject an object that Python cannot hash. ``role`` completes the message, for example "in a set"."""
    if type(obj) is Cases:
        return evaluator.map_cases(obj, lambda case: require_hashable(evaluator, case, role, node), node)

    is_object = type(obj) is Box
    content = evaluator.peek(obj) if is_object else obj
    if type(content) is Stream and content.is_view:  # Python hashes a range, but not the keys of a dict
        raise node.refuse(f"{describe(content)} {role}", _HASH_REMEDY)
    if _is_unhashable(content, is_object):
        raise node.would_raise(f"{describe(content)} {role}", _HASH_REMEDY)
    if evaluator.in_pure_call and _is_unhashable(content, is_object=True):  # the argument may have been mutable
        raise node.refuse(f"{describe(content)} {role}", _HASH_REMEDY)

    for cls in classes_of(evaluator, content):
        _require_hash_by_value(cls, type(content) in (Opaque, Static), role, node)
    if type(content) is Aggregate and content.kind != "set":
        for item in content.items:
            require_hashable(evaluator, item, role, node)
    return NONE


def _require_hash_by_value(cls: Any, is_constant: bool, role: str, node: Node) -> None:
    """Accept a ``__hash__`` that is a function of the fields, and reject one that depends on identity."""
    if cls.__hash__ is None and (is_constant or issubclass(cls, Enum) or is_frozen(cls)):
        raise node.would_raise(f"a {cls.__name__} {role}", _HASH_REMEDY if is_constant else "define __hash__")
    if is_constant and "__eq__" in _custom_attributes(cls):
        raise unsupported(f"{cls.__name__}.__eq__", node)
    if is_record_class(cls) and not is_constant and "__hash__" in user_attributes(cls):
        names = getattr(getattr(cls.__hash__, "__code__", None), "co_names", ())
        inherits = "__hash__" in names and not issubclass(cls, tuple)
        if cls.__hash__ is object.__hash__ or inherits or "id" in names or "object" in names:
            raise unsupported(f"{cls.__name__}.__hash__", node)


def require_consistent_hash(evaluator: Evaluator, keys: Sequence[Any], node: Node) -> None:
    """Reject keys of different classes if one has a custom hash: they may be equal and still be distinct keys."""
    cases = [case for key in keys for case, _ in cases_of(evaluator.terms, key) if not is_none(case)]
    for key in cases:
        method = custom_method(evaluator, key, ["__hash__"])
        if method is not None and any(issubclass(cls, BUILTIN_CLASSES) for cls in classes_of(evaluator, key)):
            if len({classes_of(evaluator, case) for case in cases}) > 1:
                raise unsupported(method, node)
            return


def _is_unhashable(content: Any, is_object: bool) -> bool:
    if type(content) is not Aggregate:
        return is_object and has_type(content, LocalSetType)
    if content.kind == "record":
        return is_object and content.cls is not None and content.cls.__hash__ is None
    return content.kind in ("list", "deque", "dict") or (is_object and content.kind == "set")
