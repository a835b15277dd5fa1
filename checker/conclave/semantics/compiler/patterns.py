"""The tests of sequence, mapping and class patterns, to which ``frontend/lowering.py`` reduces ``match``.

Python decides by the class of the subject which patterns apply. So does this module, with the rules in
``frontend/classes.py``. A subject whose class is not known is refused, and never taken for one that does not match.
"""

import inspect
from collections import deque
from collections.abc import Callable
from functools import partial
from itertools import combinations
from typing import Any

from conclave.language.data import types
from conclave.language.data.data_types import field_names, is_record_class, user_attributes
from conclave.semantics.compiler.attributes import attribute
from conclave.semantics.compiler.comparison import equal
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import describe, has_type, is_set
from conclave.semantics.compiler.records import class_of, is_instance, missing_field
from conclave.semantics.compiler.special_methods import SEQUENCE, unsupported
from conclave.semantics.compiler.symbolic_values import Aggregate, Opaque, Static, Stream, Value
from conclave.semantics.compiler.tabulation import tabulate
from conclave.semantics.compiler.typed_values import truth, unwrap
from conclave.semantics.frontend import classes
from conclave.semantics.frontend.core import Builtin
from conclave.semantics.transitions.expr import Expr

_LOOKUP = ("get", "__contains__", "__getitem__", "__missing__", "__iter__", "__len__", "keys")
_LIBRARY_MODULES = ("builtins", "collections", "collections.abc")
"""The mappings of these modules answer ``get``, which a pattern calls, as they answer ``in`` and a subscript."""

_ABSENT = object()


def _test_subject(evaluator: Evaluator, obj: Any, test: Callable[[Any], Expr], node: Builtin) -> Expr:
    """Apply ``test`` to each case of a subject. None fails it if the subject has an optional type."""

    def test_case(value: Any) -> Expr:
        if not has_type(value, types.OptionalType):
            return test(value)
        inner, present = unwrap(evaluator.terms, value)
        return evaluator.terms.and_(present, test(inner))

    return evaluator.test_cases(evaluator.rvalue(obj, node), test_case, node)


def _pattern_class(evaluator: Evaluator, value: Any, node: Builtin) -> type:
    """Return a class that the same sequence and mapping patterns apply to as to ``value``."""
    if isinstance(value, Static) and isinstance(value.value, types.Type):
        raise node.refuse(f"the pattern {node.text} for {describe(value)}", "match a list of its values: list(...)")
    if has_type(value, types.FifoType):
        return list
    if has_type(value, types.MapType):
        return dict
    if isinstance(value, Stream):
        return value.cls or object

    is_declared_record = isinstance(value, Value) and type(value.type) is types.RecordType
    if is_set(value) or has_type(value, types.BagType) or is_declared_record:
        return object
    cls: type = class_of(evaluator, value, node).value
    return cls


def _is_sequence(evaluator: Evaluator, node: Builtin, obj: Any) -> Value:
    def test(value: Any) -> Expr:
        cls = _pattern_class(evaluator, value, node)
        if not classes.is_sequence_class(cls):
            return evaluator.terms.false

        # Python reads the items by index or by iteration, depending on the pattern. Both must give the same.
        is_plain = cls in (range, deque) or (isinstance(value, Opaque) and _has_consistent_items(value.value))
        if not is_plain and (methods := [name for name in SEQUENCE if name in user_attributes(cls)]):
            raise unsupported(f"{cls.__name__}.{methods[0]}", node)
        return evaluator.terms.true

    return truth(_test_subject(evaluator, obj, test, node))


def _has_consistent_items(sequence: Any) -> bool:
    try:
        by_index = [sequence[k] for k in range(-len(sequence), len(sequence))]
        return by_index == 2 * list(sequence)
    except Exception:  # a user's special method may raise anything
        return False


def _is_mapping(evaluator: Evaluator, node: Builtin, obj: Any, keys: Aggregate) -> Value:
    if any(equal(evaluator, a, b, node).high for a, b in combinations(keys.items, 2)):
        raise node.refuse(f"two keys of the pattern {node.text} may be equal", "name each key once")

    def test(value: Any) -> Expr:
        cls = _pattern_class(evaluator, value, node)
        if not classes.is_mapping_class(cls):
            return evaluator.terms.false

        own_classes = (base for base in cls.__mro__ if base.__module__ not in _LIBRARY_MODULES)
        if methods := [f"{base.__name__}.{name}" for base in own_classes for name in _LOOKUP if name in vars(base)]:
            raise unsupported(methods[0], node)
        return evaluator.terms.true

    return truth(_test_subject(evaluator, obj, test, node))


def _fits_class(evaluator: Evaluator, node: Builtin, obj: Any, cls: Any, count: Value, keywords: Aggregate) -> Value:
    named: Any = cls.value if isinstance(cls, Static) else None
    try:
        names = classes.matched_attributes(named, count.leaf.data, tuple(name.value for name in keywords.items))
    except classes.InvalidPattern as problem:
        raise node.refuse(str(problem), "name a class, and each field once: Class(field=...)") from None

    # Every instance of the class has its fields. Any other attribute may be missing, and the pattern then fails.
    fields = field_names(named) if is_record_class(named) else ()
    fits = is_instance(evaluator, obj, cls, node)
    for name in (name for name in names if name not in fields):
        if fields and not type.__subclasses__(named) and not hasattr(named, name):
            raise missing_field(describe(cls), name, fields, node)
        test = partial(_has_attribute, evaluator, name, node)
        has_it = evaluator.test_under(fits, partial(_test_subject, evaluator, obj, test, node))
        fits = evaluator.terms.and_(fits, has_it)
    return truth(fits)


def _has_attribute(evaluator: Evaluator, name: str, node: Builtin, value: Any) -> Expr:
    if isinstance(value, Opaque) or has_type(value, types.EnumType):
        return evaluator.truth(tabulate(evaluator, lambda plain: hasattr(plain, name), [value], node), node)
    if isinstance(value, Static):
        return evaluator.terms.bool(hasattr(value.value, name))

    cls = class_of(evaluator, value, node).value
    is_field = is_record_class(cls) and name in field_names(cls)
    return evaluator.terms.bool(is_field or inspect.getattr_static(cls, name, _ABSENT) is not _ABSENT)


def _match_argument(evaluator: Evaluator, node: Builtin, obj: Any, cls: Static, index: Value) -> Any:
    if classes.matches_itself(cls.value):
        return obj
    return attribute(evaluator, obj, cls.value.__match_args__[index.leaf.data], node)


BUILTINS: dict[str, Callable[..., Any]] = {
    "is_sequence": _is_sequence,
    "is_mapping": _is_mapping,
    "fits_class": _fits_class,
    "match_argument": _match_argument,
}
