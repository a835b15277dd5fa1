"""Python's operators on symbolic values. Each raises ``Untranslatable`` for operands that it does not support.

The operands are evaluated already: Python constants, Z3 terms, records, tuples or symbolic collections. Each operator
distinguishes these cases, and reduces compound values to formulas about their scalar parts. ``choose`` merges the
values of two paths in the same way.

Arithmetic is limited to what solvers handle well: one factor of a product must be a constant or n, and a divisor must
be a positive constant or, after ``%``, n. Where Python would raise, as when it adds None, the result is arbitrary,
because proofs cover only runs without model errors.
"""

import inspect
from collections.abc import Callable, Sequence
from dataclasses import replace
from enum import Enum
from functools import reduce
from itertools import compress, product
from operator import add, eq, floordiv, ge, gt, is_, le, lt, mod, mul, sub
from types import FunctionType, NoneType, UnionType
from typing import Any

import z3

from conclave.engines.every_n.translation import records, sets, signature
from conclave.engines.every_n.translation.cardinality import cardinality_of, translate_comparison
from conclave.engines.every_n.translation.lists import joined
from conclave.engines.every_n.translation.records import (
    RecordValue,
    SetLiteral,
    alternatives,
    as_tuple,
    is_object,
    parts_of,
)
from conclave.engines.every_n.translation.rings import ring_target, wrapped
from conclave.engines.every_n.translation.sequences import extended, is_open_sequence, merged_parts, refuse_comparison
from conclave.engines.every_n.translation.signature import (
    FALSE,
    NIL,
    TRUE,
    KindMismatch,
    N,
    ScalarKind,
    Term,
    as_bool,
    as_term,
    cases_of,
    if_then_else,
    is_term,
)
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    DictValue,
    Image,
    ListValue,
    Place,
    Quotient,
    SymbolicCollection,
    Untranslatable,
)
from conclave.engines.every_n.translation.writes import LoopVariable
from conclave.language.data.data_types import user_attributes

_Operators = dict[str, Callable[[Any, Any], Any]]
_ARITHMETIC: _Operators = {"+": add, "-": sub, "*": mul, "//": floordiv, "%": mod}
_ORDER: _Operators = {"<": lt, "<=": le, ">": gt, ">=": ge}
_ONE_TYPE = "give the value the same type on all paths"
_HARMLESS_METHODS = {"__repr__", "__str__", "__format__", "__hash__", "__replace__", "__getstate__", "__setstate__"}


def is_concrete(value: Any) -> bool:
    return value is None or isinstance(value, bool | int | str | Enum)


def is_boolean(value: Any) -> bool:
    return isinstance(value, bool) or (is_term(value) and z3.is_bool(value))


def is_sequence(value: Any) -> bool:
    """Return whether ``value`` is a tuple or list of known length."""
    return isinstance(value, tuple) and not isinstance(value, SetLiteral)


def special_method(cls: type) -> str | None:
    """Name a method of a user's class that changes the meaning of an operator, or return None if there is none."""
    harmless = _HARMLESS_METHODS
    if issubclass(cls, Enum):
        harmless = harmless | {"__new__", "__init__", "__bool__"}
    names = sorted(name for name in user_attributes(cls) - harmless if name.startswith("__"))
    is_method = (isinstance(inspect.getattr_static(cls, name), FunctionType | staticmethod) for name in names)
    return next(compress(names, is_method), None)


def term(value: Any) -> Term:
    try:
        return as_term(value)
    except TypeError:
        raise Untranslatable("which is no simple value") from None


def number(value: Any) -> Any:
    """Convert a value to an int or an integer term. The result for None is arbitrary, as that is a model error."""
    if isinstance(value, int):
        if isinstance(value, Enum) and (method := special_method(type(value))):
            raise Untranslatable(f"on {type(value).__name__}, which defines {method}", "compute with .value")
        return int(value)
    if value is None:  # such as an optional number that no step has been found to change yet
        return NIL
    if is_term(value) and z3.is_int(value):
        return value
    if is_boolean(value):
        return z3.If(value, 1, 0)
    if isinstance(value, z3.DatatypeRef) and isinstance(signature.members_of(value.sort())[-1], int):
        return map_member(value, number, skips_none=True)
    raise Untranslatable("with something that is no number")


def map_member(member: Term, function: Callable[[Any], Any], skips_none: bool = False) -> Term:
    """Apply a Python function to a term of a finite sort, by case distinction. ``skips_none`` if None is an error."""
    cases = [(test, term(function(value))) for test, value in cases_of(member) if value is not None or not skips_none]
    if not cases:
        raise KindMismatch
    return reduce(lambda rest, case: if_then_else(case[0], case[1], rest), cases[:-1], cases[-1][1])


def truth(ctx: TranslatorState, value: Any) -> Term:
    if is_concrete(value) or isinstance(value, tuple):
        return as_term(bool(value))
    if is_boolean(value):
        return value

    if is_object(value):
        is_true = (case for case in alternatives(value) if case.fields or not issubclass(case.cls, NoneType | tuple))
        return z3.simplify(z3.Or([case.condition for case in is_true]))
    if is_open_sequence(value):
        return z3.And(value.is_some, value.field("is_filled"))
    if isinstance(value, RecordValue):
        return value.is_some
    if isinstance(value, DictValue):
        return truth(ctx, value.keys)
    if isinstance(value, Image):
        return z3.Or([result[1] if source is None else truth(ctx, source) for source, result in value.pieces])
    if isinstance(items := sets.as_collection(ctx, value), SymbolicCollection):
        element, parts = ctx.fresh_value("x", items.kind)
        return z3.Exists(list(parts), items.contains(element))

    if isinstance(value, z3.DatatypeRef):
        return z3.simplify(map_member(value, bool))
    if not is_term(value):
        raise Untranslatable("as a condition", "compare it with something")
    if cardinality_of(ctx, value) is not None:
        return translate_comparison(ctx, value > 0)
    # None is false as well, and an optional number encodes it as NIL.
    return value != 0 if z3.is_add(value) else z3.And(value != 0, value != NIL)


def negation(condition: Any) -> Any:
    constant = as_bool(condition) if is_term(condition) else condition
    return z3.Not(condition) if constant is None else not constant


def choose(ctx: TranslatorState, condition: Term, then: Any, otherwise: Any) -> Any:
    is_true = as_bool(condition)
    if is_true is not None or then is otherwise:
        return otherwise if is_true is False else then

    if (operands := sets.as_sets(ctx, then, otherwise)) is not None:
        return sets.combine(*operands, lambda *elements: z3.If(condition, *elements))
    if _is_ascending_list(then) and _is_ascending_list(otherwise) and then.kind is otherwise.kind:
        either = sets.combine(then, otherwise, lambda *elements: z3.If(condition, *elements))
        return replace(either, is_set=False, is_in_order=True)
    if is_object(then) or is_object(otherwise) or {type(then), type(otherwise)} == {tuple, NoneType}:
        return _choose_object(ctx, condition, then, otherwise)
    record = next((value.kind.optional for value in (then, otherwise) if isinstance(value, RecordValue)), None)
    if record is not None:
        pairs = zip(merged_parts(ctx, record, then), merged_parts(ctx, record, otherwise), strict=True)
        return record.value([z3.If(condition, *pair) for pair in pairs])
    if is_sequence(then) and type(then) is type(otherwise) and len(then) == len(otherwise):
        return tuple.__new__(type(then), (choose(ctx, condition, *pair) for pair in zip(then, otherwise, strict=True)))

    try:
        return if_then_else(condition, term(then), term(otherwise))
    except KindMismatch:
        raise Untranslatable(subject="a choice between values of different types", remedy=_ONE_TYPE) from None


def _is_ascending_list(value: Any) -> bool:
    return isinstance(value, SymbolicCollection) and value.is_in_order and not value.is_set and not value.may_repeat


def _choose_object(ctx: TranslatorState, condition: Term, then: Any, otherwise: Any) -> records.Object:
    """Merge two objects into one that has a single alternative for each class."""
    left, right = ({(case.cls, len(case.fields)): case for case in alternatives(side)} for side in (then, otherwise))

    merged = []
    for shape, case in (left | right).items():
        fields = case.fields
        if shape in left and shape in right:
            fields = {name: choose(ctx, condition, left[shape].fields[name], fields[name]) for name in fields}
        conditions = (side[shape].condition if shape in side else FALSE for side in (left, right))
        merged.append(records.Alternative(z3.simplify(z3.If(condition, *conditions)), case.cls, fields))
    return records.Object(merged)


def select(ctx: TranslatorState, entries: Sequence[tuple[Term, Any]]) -> Any:
    """Return the value whose condition holds. If none holds, Python raises a model error, so any value will do."""
    return reduce(lambda rest, entry: choose(ctx, entry[0], entry[1], rest), entries[:-1], entries[-1][1])


def binary(ctx: TranslatorState, symbol: str, a: Any, b: Any) -> Any:
    if sets.is_array(a) and isinstance(b, SetLiteral) and symbol in ("|", "-"):
        kind = sets.element_kind(ctx, a)
        # Only an element that is added has to fit the type of the set.
        elements = sets.checked_elements(ctx, b, kind) if symbol == "|" and kind is not None else map(term, b)
        for element in elements:
            a = z3.Store(a, element, TRUE if symbol == "|" else FALSE)
        return a
    if symbol == "|" and all(isinstance(side, type | UnionType | NoneType) for side in (a, b)) and (a or b):
        return a | b  # classes, for isinstance
    if symbol == "|" and (isinstance(a, Image) or isinstance(b, Image)):
        return Image([*_set_pieces(a), *_set_pieces(b)], is_set=True)

    if symbol == "+" and any(isinstance(side, tuple | SymbolicCollection) or is_open_sequence(side) for side in (a, b)):
        return concatenate(ctx, a, b)
    if symbol in sets.SET_OPERATORS and (operands := sets.as_sets(ctx, a, b)) is not None:
        return sets.combine(*operands, sets.SET_OPERATORS[symbol])
    if symbol in ("&", "|", "^") and is_boolean(a) and is_boolean(b):
        return sets.SET_OPERATORS[symbol](term(a), term(b))

    a = number(a)
    b = number(b)
    if symbol == "/" and isinstance(b, int) and b > 0:
        return Quotient(a, b)
    if symbol not in _ARITHMETIC:
        raise Untranslatable(f"with the operator {symbol}")
    if symbol in ("//", "%"):
        return _divide(ctx, symbol, a, b)
    if symbol == "*" and is_term(a) and is_term(b) and not a.eq(N) and not b.eq(N):
        raise Untranslatable("a product of two unknown numbers", "multiply by a constant or by n, or compare tuples")
    return _ARITHMETIC[symbol](a, b)


def concatenate(ctx: TranslatorState, a: Any, b: Any) -> Any:
    if is_open_sequence(a):
        return extended(ctx, (), a, b)
    if is_open_sequence(b):
        return extended(ctx, a, b, ())
    if is_sequence(a) and is_sequence(b):
        return ListValue((*a, *b)) if isinstance(a, ListValue) else (*a, *b)
    return joined(ctx, a, b)


def _set_pieces(value: Any) -> Sequence[tuple[SymbolicCollection | None, Any]]:
    if isinstance(value, SetLiteral):
        return [(None, (item, TRUE)) for item in value]
    if not isinstance(value, Image) or not value.is_set:
        raise KindMismatch
    return value.pieces


def _divide(ctx: TranslatorState, symbol: str, a: Any, b: Any) -> Any:
    if isinstance(b, int) and b != 0 and isinstance(a, int):
        return _ARITHMETIC[symbol](a, b)
    if isinstance(b, int) and b > 0:
        return a % b if symbol == "%" else a / b  # integer division, which rounds down as in Python
    if symbol != "%" or not is_term(b) or not b.eq(N):
        raise Untranslatable("whose divisor is neither a positive constant nor, after %, n")

    ctx.vocabulary.has_ring = True
    a = term(a)
    if (end := ring_target(a)) is not None and ctx.is_in_range(end, z3.IntVal(0), N):
        return end
    if ctx.is_in_range(a, -N, 2 * N):  # avoid modulo by n, which is hard for solvers
        return wrapped(a)
    outside = z3.If(z3.And(a >= N, a < 2 * N), a - N, z3.If(z3.And(a < 0, a >= -N), a + N, a % N))
    return z3.If(z3.And(a >= 0, a < N), a, outside)


def equal(ctx: TranslatorState, a: Any, b: Any) -> Any:
    if (operands := sets.as_sets(ctx, a, b)) is not None:
        return sets.is_full(ctx, sets.combine(*operands, eq))
    if is_concrete(a) and is_concrete(b):
        return a == b
    if isinstance(a, Quotient) or isinstance(b, Quotient):
        return equal(ctx, *_clear_denominators(a, b))
    if is_sequence(a) and is_sequence(b) and not isinstance(a, ListValue) and not isinstance(b, ListValue):
        return len(a) == len(b) and z3.And([term(equal(ctx, *pair)) for pair in zip(a, b, strict=True)])

    if is_object(a) or is_object(b):
        return z3.simplify(z3.Or([_equal_alternatives(ctx, *pair) for pair in product(*map(alternatives, (a, b)))]))
    if any(x is None and is_sequence(y) for x, y in ((a, b), (b, a))):
        return False
    if isinstance(a, RecordValue) or isinstance(b, RecordValue):
        lhs, rhs = (a, b) if isinstance(a, RecordValue) else (b, a)
        if rhs is None:
            return z3.Not(lhs.is_some)
        refuse_comparison(lhs.kind)
        return z3.And([x == y for x, y in zip(*(parts_of(lhs.kind.optional, v) for v in (lhs, rhs)), strict=True)])

    for items, other in ((a, b), (b, a)):
        if isinstance(items, SymbolicCollection) and items.is_list and isinstance(other, ListValue) and not other:
            return z3.Not(truth(ctx, items))

    if not all(is_term(value) or is_concrete(value) for value in (a, b)):
        raise Untranslatable("a comparison of more than simple values")
    lhs = term(a)
    rhs = term(b)
    if lhs.sort() == rhs.sort():
        return translate_comparison(ctx, lhs == rhs)
    if cases_of(lhs) and cases_of(rhs):
        return _compare_cases(eq, lhs, rhs)
    if a is None or b is None:
        return False
    raise Untranslatable(subject="a comparison of values of different types", remedy="convert one side, as with int()")


def _equal_alternatives(ctx: TranslatorState, a: records.Alternative, b: records.Alternative) -> Term:
    """Compare as Python does: tuples by their items, whatever their classes, and dataclasses of the same class only."""
    if len(a.fields) != len(b.fields) or not (a.cls is b.cls or all(issubclass(x.cls, tuple) for x in (a, b))):
        return FALSE
    return z3.And(a.condition, b.condition, term(equal(ctx, tuple(a.fields.values()), tuple(b.fields.values()))))


def _compare_cases(relation: Callable[[Any, Any], Any], a: Term, b: Term) -> Any:
    holds = z3.simplify(z3.Or([z3.And(p, q) for p, x in cases_of(a) for q, y in cases_of(b) if relation(x, y)]))
    constant = as_bool(holds)
    return holds if constant is None else constant


def identical(ctx: TranslatorState, a: Any, b: Any) -> Any:
    """Translate ``a is b``, where one operand is None, a Boolean or an Enum member."""
    values = [signature.members_of(x.sort()) if isinstance(x, z3.DatatypeRef) else [x] for x in (a, b)]
    if not any(all(isinstance(value, NoneType | bool | Enum) for value in side) for side in values):
        raise Untranslatable(remedy="write == or !=", subject="is")
    if is_concrete(a) and is_concrete(b):
        return a is b
    if any(isinstance(x, z3.DatatypeRef) and x.sort() != term(y).sort() for x, y in ((a, b), (b, a))):
        return _compare_cases(is_, term(a), term(b))
    if any(isinstance(value, tuple | SymbolicCollection) for value in (a, b)):
        return False
    return equal(ctx, a, b)


def _sort_keys(a: Any, b: Any) -> tuple[Any, Any]:
    """Replace objects by the tuples that order them. Ordering None is a model error."""
    cases = [case for side in (a, b) if is_object(side) for case in alternatives(side) if case.cls is not NoneType]
    if len(cases) == 2 and is_object(a) and is_object(b) and cases[0].cls is cases[1].cls:
        options = getattr(cases[0].cls, "__dataclass_params__", None)
        if options is not None and options.order:
            return tuple(cases[0].fields.values()), tuple(cases[1].fields.values())
    return as_tuple(a), as_tuple(b)


def compare_order(ctx: TranslatorState, symbol: str, a: Any, b: Any) -> Any:
    if (operands := sets.as_sets(ctx, a, b)) is not None:
        smaller, larger = operands if symbol in ("<", "<=") else operands[::-1]
        is_subset = sets.is_full(ctx, sets.combine(smaller, larger, z3.Implies))
        if symbol in ("<=", ">="):
            return is_subset
        return z3.And(is_subset, z3.Not(sets.is_full(ctx, sets.combine(smaller, larger, eq))))

    a, b = _sort_keys(a, b)
    if type(a) is tuple and type(b) is tuple:
        if not a or not b:
            return _ORDER[symbol](len(a), len(b))
        # Tuples are ordered lexicographically. The first items decide only if they differ, so the strict form of the
        # operator (its first character) applies to them.
        rest = compare_order(ctx, symbol, a[1:], b[1:])
        first = compare_order(ctx, symbol[0], a[0], b[0])
        return z3.If(term(equal(ctx, a[0], b[0])), term(rest), term(first))

    a, b = _clear_denominators(a, b)
    vocabulary = ctx.vocabulary
    vocabulary.ordered |= {kind for kind in map(vocabulary.kind_of, (a, b)) if kind is not None}
    kind = vocabulary.kind_of(a) if is_term(a) and z3.is_const(a) else None
    if symbol == "<" and kind is not None and kind.low is not None and as_bool(kind.low >= b) is True:
        return False  # such as a position in a queue that stays empty
    result = _ORDER[symbol](a, b)
    return translate_comparison(ctx, result) if is_term(result) else result


def _clear_denominators(a: Any, b: Any) -> tuple[Any, Any]:
    """Return two integers that compare as ``a`` and ``b`` do."""
    if isinstance(a, Quotient):
        return _clear_denominators(a.numerator, _times(b, a.denominator))
    if isinstance(b, Quotient):
        return _times(a, b.denominator), b.numerator
    return number(a), number(b)


def _times(value: Any, factor: int) -> Any:
    if isinstance(value, Quotient):
        return replace(value, numerator=factor * value.numerator)
    return factor * number(value)


def is_in(ctx: TranslatorState, value: Any, collection: Any) -> Any:
    if is_open_sequence(collection) or isinstance(collection, DictValue | Place):
        collection = sets.as_collection(ctx, collection)
    if isinstance(collection, SymbolicCollection):
        is_present, element = as_element(ctx, collection.kind, value)
        return z3.And(is_present, collection.contains(collection.kind.value(element)))
    if isinstance(collection, Image):
        return z3.Or([_is_in_piece(ctx, value, *piece) for piece in collection.pieces])
    collection = as_tuple(collection)
    if sets.is_array(collection):
        return z3.Select(collection, term(value))
    if not isinstance(collection, tuple):
        raise Untranslatable("which looks into something that is no collection")
    if not collection:
        return False
    return z3.Or([term(equal(ctx, value, item)) for item in collection])


def _is_in_piece(ctx: TranslatorState, value: Any, items: SymbolicCollection | None, result: Any) -> Term:
    if items is None:
        item, is_present = result
        return z3.And(is_present, term(equal(ctx, value, item)))
    element, parts = ctx.fresh_value("x", items.kind)
    in_range = items.contains(element)

    # A comparison with a count may be a havoc value, of which each element needs its own.
    with ctx.for_each(*(LoopVariable(part, in_range) for part in parts)):
        is_hit = term(equal(ctx, value, result(element)))
    return z3.Exists(list(parts), z3.And(in_range, is_hit))


def as_element(ctx: TranslatorState, kind: Any, value: Any) -> tuple[Term, tuple[Term, ...]]:
    """Return the condition that ``value`` can be an element (None cannot be a record), and its scalar parts."""
    refuse_comparison(kind)
    parts = parts_of(kind, value)
    if isinstance(value, RecordValue) and not is_object(value):
        is_element = TRUE if kind.is_optional else value.is_some
        return is_element, parts

    is_unchanged = isinstance(kind, ScalarKind) and (kind.element is not None or term(value).sort() == kind.sort)
    if is_unchanged:
        return TRUE, parts
    return term(equal(ctx, kind.value(parts), value)), parts
