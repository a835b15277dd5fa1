"""Lookup and calls of the built-in methods of symbolic values.

Each kind of collection has a table from method names to implementations, which ``methods_of`` selects. An
implementation has the parameters of the Python method, so binding the arguments rejects a call that does not fit. The
methods of strings and integers are computed by Python itself, for all possible arguments (``tabulation.py``).
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from typing import Any

from conclave.base.annotations import signature_of
from conclave.base.errors import ModelMistake
from conclave.language.data import types
from conclave.language.model import did_you_mean
from conclave.semantics.compiler import dicts, lists, queues, records, sets
from conclave.semantics.compiler.conversion import is_int_enum
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.kinds import describe, has_type, is_string
from conclave.semantics.compiler.special_methods import tabulate_checked
from conclave.semantics.compiler.symbolic_values import Aggregate, Method, Opaque, Static, Stream, Text
from conclave.semantics.compiler.tabulation import is_enumerable, positional_call, tabulate
from conclave.semantics.frontend.core import Node


def _replace(evaluator: Evaluator, receiver: Any, node: Node, /, **fields: Any) -> Any:
    return records.replace_fields(evaluator, receiver, fields, node)


def require_string(value: Any, node: Node) -> Text:
    if not isinstance(value, Text) and not is_string(value):
        raise node.would_raise(f"{describe(value)} where a string is needed", "write str(...), or an f-string")
    return Text()


def _tabulated_method(name: str) -> Callable[..., Any]:
    """Return a method of integers or strings, which Python computes for all possible arguments."""

    def method(evaluator: Evaluator, receiver: Any, node: Node, /, *arguments: Any, **keywords: Any) -> Any:
        if name == "join" and arguments:
            for item in to_list(evaluator, arguments[0], node).items:
                evaluator.map_cases(item, lambda case: require_string(case, node), node)
        if name == "format" and isinstance(receiver, Static):
            from conclave.semantics.compiler.formatting import format_values

            return format_values(evaluator, *positional_call(receiver.value.format, arguments, keywords), node)
        if name in ("format", "join"):
            return Text()

        if not all(is_enumerable(evaluator.snapshot(arg, node)) for arg in (*arguments, *keywords.values())):
            raise node.refuse(f"these arguments of {name}", "give it numbers or strings")

        def call(value: Any, /, *args: Any, **named: Any) -> Any:
            return getattr(value, name)(*args, **named)

        return tabulate(evaluator, *positional_call(call, [receiver, *arguments], keywords), node)

    return method


_COPY = {"copy": lambda evaluator, receiver, node: records.copy_object(evaluator, receiver, node)}
_INT_METHODS = {name: _tabulated_method(name) for name in ("bit_length", "bit_count")}
_BY_TYPE: dict[type, Mapping[str, Callable[..., Any]]] = {
    types.SetType: sets.METHODS | _COPY,
    types.BagType: queues.BAG_METHODS | _COPY,
    types.FifoType: queues.METHODS | _COPY,
    types.MapType: dicts.MAP_METHODS | _COPY,
    types.RecordType: _COPY,
    types.IntType: _INT_METHODS,
    types.BoolType: _INT_METHODS,
}
_BY_KIND: dict[str, Mapping[str, Callable[..., Any]]] = {
    "set": _BY_TYPE[types.SetType],
    "list": lists.METHODS | _COPY,
    "deque": lists.DEQUE_METHODS | _COPY,
    "dict": dicts.METHODS | _COPY,
    "tuple": lists.TUPLE_METHODS,
    "record": {},
}
_NAMED_TUPLE_METHODS = {**lists.TUPLE_METHODS, "_replace": _replace}
_STRING_METHODS = {name: _tabulated_method(name) for name in dir(str) if not name.startswith("_")}


def _read_only_method(name: str) -> Callable[..., Any]:
    def method(evaluator: Evaluator, receiver: Opaque, node: Node, /, *arguments: Any) -> Any:
        operands = [receiver, *arguments]
        result = tabulate_checked(evaluator, lambda value, *row: getattr(value, name)(*row), operands, node)
        return records.copy_object(evaluator, result, node) if name == "copy" else result

    return method


_OPAQUE_METHODS = {
    name: _read_only_method(name)
    for name in ["get", "keys", "values", "items", "count", "index", "copy", "most_common", "total"]
}


def methods_of(value: Any) -> Mapping[str, Callable[..., Any]]:
    if isinstance(value, Aggregate):
        if value.cls is Counter:
            return dicts.COUNTER_METHODS | _COPY
        return _NAMED_TUPLE_METHODS if value.cls and value.kind == "tuple" else _BY_KIND[value.kind]
    if isinstance(value, Opaque):
        return _OPAQUE_METHODS
    if is_string(value):
        return _STRING_METHODS
    if has_type(value, types.EnumType) and is_int_enum(value.type):
        return _INT_METHODS
    return next((methods for kind, methods in _BY_TYPE.items() if has_type(value, kind)), {})


def method_of(evaluator: Evaluator, receiver: Any, name: str, node: Node) -> Method:
    """Return a bound method. Raise ``ModelMistake`` if the value has no such method."""
    value = evaluator.peek(receiver)
    methods = methods_of(value)
    if name in methods:
        return Method(name, receiver)

    remedy = f"its operations: {', '.join(methods)}" if methods else "it has no methods: use operators"
    if has_type(value, types.MapType) and name in ("add", "append", "discard", "remove"):
        remedy = f"for one entry, write [i] after the name of the Map; {remedy}"
    if has_type(value, types.EnumType):
        remedy = "compare it with members; it has .name and .value"
    if _exists_in_python(evaluator, receiver, name, node):
        raise unsupported_attribute(receiver, name, remedy, node)
    refuse = node.refuse if methods or isinstance(value, Stream) else node.would_raise
    raise refuse(f"{describe(receiver)} has no {name}{did_you_mean(name, methods)}", remedy)


def _exists_in_python(evaluator: Evaluator, receiver: Any, name: str, node: Node) -> bool:
    try:
        cls = records.class_of(evaluator, receiver, node)
    except ModelMistake:  # a declared collection has no class, and only the methods that are listed
        return False
    return isinstance(cls, Static) and hasattr(cls.value, name)


def unsupported_attribute(owner: Any, name: str, remedy: str, node: Node) -> ModelMistake:
    return node.refuse(f"{name} of {describe(owner)} is not part of the language of models", remedy)


_signature = cache(signature_of)

_LEADING_PARAMETERS = 3
"""Each implementation of a method takes the evaluator, the receiver and the node before the method's arguments."""


def call_method(
    evaluator: Evaluator, method: Method, arguments: Sequence[Any], keywords: dict[str, Any], node: Node
) -> Any:
    def call(receiver: Any) -> Any:
        method_of(evaluator, receiver, method.name, node)
        function = methods_of(evaluator.peek(receiver))[method.name]
        if keywords or len(arguments) + _LEADING_PARAMETERS != function.__code__.co_argcount:
            try:
                _signature(function).bind(evaluator, receiver, node, *arguments, **keywords)
            except TypeError as problem:
                remedy = "give it the arguments that it takes in Python"
                raise node.refuse(f"{method.name}(...): {problem}", remedy) from None
        return function(evaluator, receiver, node, *arguments, **keywords)

    return evaluator.map_objects(method.receiver, call, node)
