"""Translates declared types and the arguments of declarations, with n symbolic.

A *kind* is a type as the formulas see it: a Z3 sort with bounds that may mention n, or a record of such kinds.
``kind_of`` makes one from a declaration. An unbounded counter or an ``int`` gets a constant without a value as its
limit, so a proof holds for every limit.

A bound such as ``n // 2 + 1`` is computed by running its expression on a ``_SymbolicInt``. That class has only the
operators that mean the same in Python and in SMT, so any other expression counts as unknown and is never mistranslated.
"""

import operator
from collections.abc import Callable
from contextlib import suppress
from types import FunctionType
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation import signature
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.formulas import is_havoc, subterms
from conclave.engines.every_n.translation.operators import special_method
from conclave.engines.every_n.translation.records import RecordKind
from conclave.engines.every_n.translation.sequences import has_sequence, sequence_kind
from conclave.engines.every_n.translation.signature import BOOL, INT_LIMIT, N, ScalarKind, Term, finite_kind, is_term
from conclave.engines.every_n.translation.symbolic_values import REMEDY, SELF, ForEach
from conclave.language.data import domains
from conclave.language.data.counters import Counter
from conclave.language.data.domains import Domain
from conclave.language.data.expressions import Expression
from conclave.language.params import PerNodeParameter
from conclave.language.timers import Ticks

_INSIDE = "inside a record, a message or a set"
_OWN_VARIABLE = "give the collection a variable of its own: Map(Node, Set(...))"

# A type is named by what it is, since an annotation such as tuple[int, ...] also declares one.
_REFUSALS = {
    "Bag": ("a Bag", "use a Set, or a Map from elements to counts"),
    "Optional": ("an optional collection", "let the empty one stand for None"),
    "Fifo": (f"a sequence of varying length of other things than numbers {_INSIDE}", "send nodes or other numbers"),
    "Map": (f"a map {_INSIDE}", _OWN_VARIABLE),
    "Set": ("a set of records or tuples inside another value", _OWN_VARIABLE),
}


def kind_of(ctx: Evaluator, declared: Domain[Any]) -> Any:
    """Translate a declared type. Raises ``ModelMistake`` if it is not supported."""
    vocabulary = ctx.vocabulary
    if id(declared) in vocabulary.declared and not isinstance(declared, domains.Fifo):
        return vocabulary.declared[id(declared)]

    if type(declared) is domains._EnumClass:
        return signature.enum_kind(declared.of)
    if declared is domains.Bool:
        return BOOL
    if type(declared) is domains.StringLiteral:
        return finite_kind(*declared.strings)

    if type(declared) is domains.OptionalOf:
        bare = kind_of(ctx, declared.of)
        if isinstance(bare, RecordKind):
            return bare.optional
        if members := signature.members_of(bare.sort):
            return finite_kind(None, *members)
        if bare.sort == z3.IntSort() and bare.optional is None:
            return ScalarKind(f"Optional({bare.name})", bare.sort, bare.low, bare.high, bare)

    if type(declared) is domains.Set and isinstance(element := kind_of(ctx, declared.of), ScalarKind):
        return ScalarKind(f"Set({element.name})", z3.ArraySort(element.sort, z3.BoolSort()), element=element)
    if type(declared) is domains.Fifo:
        element = kind_of(ctx, declared.of)
        if isinstance(element, ScalarKind) and element.low is not None and element.optional is None:
            return sequence_kind(element)
    if isinstance(declared, domains.Record):
        return _record_kind(ctx, declared)

    return _declare_number_kind(ctx, declared)


def exact_kind_of(ctx: Evaluator, declared: Domain[Any]) -> Any:
    """Translate a type whose values the formulas have to tell apart: any but that of a message."""
    kind = kind_of(ctx, declared)
    if has_sequence(kind):
        problem = "a sequence of varying length inside another value than a message cannot be translated for every n"
        raise ModelMistake(problem, "use Set(Node), and a field of its own for the first element", declared.position)
    return kind


def _declare_number_kind(ctx: Evaluator, declared: Domain[Any]) -> ScalarKind:
    """Translate a type of integers, and enter it in the vocabulary. Raises ``ModelMistake`` for any other type."""
    vocabulary = ctx.vocabulary
    if type(declared) is Counter:
        name = declared.name or "number"
        kind = ScalarKind(name, z3.IntSort(), z3.IntVal(0), z3.Int(f"end of {name} {len(vocabulary.unbounded) + 1}"))
    elif declared is domains.Integer:  # a proof holds for all limits, and every finite run stays within one
        kind = ScalarKind("int", z3.IntSort(), -INT_LIMIT, INT_LIMIT, first=z3.IntVal(0))
    elif type(declared) is Ticks:
        kind = ScalarKind("timer", z3.IntSort(), z3.IntVal(0), bound(ctx, declared.most, declared) + 1)
        vocabulary.timers.append(kind)
    elif isinstance(declared, domains.Range):
        low, high = (bound(ctx, limit, declared) for limit in (declared.low, declared.high))
        kind = ScalarKind(declared.name or "number", z3.IntSort(), low, high)
    else:
        raise _unsupported(declared)

    if type(declared) is Counter or declared is domains.Integer:
        vocabulary.unbounded.append(kind)
        vocabulary.ordered.add(kind)
    vocabulary.declare(declared, kind)
    return kind


def _unsupported(declared: Domain[Any]) -> ModelMistake:
    name = type(declared).__name__.strip("_").removesuffix("Of")
    subject, remedy = _REFUSALS.get(name, (f"this use of {name}", _OWN_VARIABLE))
    return ModelMistake(f"{subject} cannot be translated for every n", remedy, declared.position)


def _record_kind(ctx: Evaluator, declared: domains.Record) -> RecordKind:
    variants: list[tuple[RecordKind, list[str]]] = []
    if isinstance(declared, domains.Variants):
        slots = ([list(declared.fields)[k] for k in indices] for indices in declared.field_indices)
        variants = [(_record_kind(ctx, variant), next(slots)) for variant in declared.variants]

    cls = declared.cls if isinstance(declared, domains.ClassRecord) else None
    if cls is not None and (method := special_method(cls)):
        problem = f"{cls.__name__}, which defines {method}, cannot be translated for every n"
        raise ModelMistake(problem, f"rename {method}, and call it by name", declared.position)

    fields = {name: kind_of(ctx, field) for name, field in declared.fields.items()}
    name = cls.__name__ if cls else (declared.name or "record")
    return RecordKind(name, fields, cls=cls, variants=variants)


def bound(ctx: Evaluator, value: Any, declared: Domain[Any]) -> Term:
    """Translate a bound of a type, which may be an expression over parameters or a function of the model."""
    result = declared_value(ctx, value)
    if isinstance(result, int):
        return z3.IntVal(int(result))
    if is_term(result) and z3.is_int(result):
        return result

    subject = "a size that is left open" if value is None else f"the bound {getattr(value, '__name__', value)}"
    raise ModelMistake(f"{subject} cannot be translated for every n", REMEDY, declared.position)


def declared_value(ctx: Evaluator, value: Any) -> Any:
    """Evaluate an argument of a declaration. Return ``Anything`` if it cannot be expressed for every n."""
    if isinstance(value, Expression):
        parameters = ctx.vocabulary.cls.declared_parameters
        per_node = {name for name, parameter in parameters.items() if isinstance(parameter, PerNodeParameter)}
        scalars = {name: argument for name, argument in ctx.vocabulary.parameters.items() if name not in per_node}
        with suppress(KeyError, TypeError, z3.Z3Exception):
            return _unwrap(value.compute({**scalars, "n": _SymbolicInt(N)}))
        return domains.Anything

    if not isinstance(value, FunctionType):
        return value
    nested = type(ctx)(ctx.vocabulary)
    nested.is_declaration = True
    with nested.read_only():
        result = nested.call(value, [SELF])
    return domains.Anything if _is_inexact(result) else result


def _is_inexact(value: Any) -> bool:
    if isinstance(value, tuple):
        return any(map(_is_inexact, value))
    if isinstance(value, ForEach):
        return _is_inexact(value.value)
    return is_term(value) and any(z3.is_quantifier(part) or is_havoc(part) for part in subterms(value))


def _lifted(operation: Callable[..., Term]) -> Any:
    """Make a method of ``_SymbolicInt`` from an operation on terms."""

    def method(*operands: Any) -> Any:
        if not all(isinstance(operand, int | _SymbolicInt) for operand in operands):
            raise TypeError  # Z3 would take a float for a real number, which is never rounded
        return _SymbolicInt(operation(*map(_unwrap, operands)))

    return method


class _SymbolicInt:
    """An int or a bool that depends on n. It has only the operators that mean the same in Python and in SMT."""

    def __init__(self, term: Term) -> None:
        self.term = term

    __add__ = __radd__ = _lifted(operator.add)
    __mul__ = __rmul__ = _lifted(operator.mul)
    __sub__ = _lifted(operator.sub)
    __rsub__ = _lifted(lambda a, b: b - a)
    __neg__ = _lifted(operator.neg)
    __eq__ = _lifted(operator.eq)
    __ne__ = _lifted(operator.ne)
    __lt__, __le__, __gt__, __ge__ = map(_lifted, (operator.lt, operator.le, operator.gt, operator.ge))

    # Python and SMT round alike only if the divisor is positive.
    def __floordiv__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(self.term / other) if type(other) is int and other > 0 else NotImplemented

    def __mod__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(self.term % other) if type(other) is int and other > 0 else NotImplemented

    # A lookup in a dict or a test in an ``if`` would treat all n alike. The TypeError makes the value ``Anything``.
    def __hash__(self) -> int:
        raise TypeError

    def __bool__(self) -> bool:
        raise TypeError


def _unwrap(value: Any) -> Any:
    return value.term if isinstance(value, _SymbolicInt) else value
