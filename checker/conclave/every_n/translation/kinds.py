"""Translates declared types and the arguments of declarations, with n symbolic."""

from __future__ import annotations

from contextlib import suppress
from types import FunctionType
from typing import TYPE_CHECKING, Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.records import RecordKind
from conclave.every_n.translation.signature import (
    BOOL,
    N,
    ScalarKind,
    Term,
    enum_kind,
    is_havoc,
    is_term,
    set_kind,
    subterms,
)
from conclave.every_n.translation.symbolic_values import REMEDY, SELF, ForEach
from conclave.language import domains
from conclave.language.counters import Counter
from conclave.language.domains import Domain
from conclave.language.expressions import Expression
from conclave.language.params import PerNodeParameter
from conclave.language.timers import Ticks

if TYPE_CHECKING:
    from conclave.every_n.translation.translator import RuleTranslator


def kind_of(ctx: RuleTranslator, declared: Domain[Any]) -> Any:
    """Translate a declared type. Raises ``ModelMistake`` if it is not supported."""
    vocabulary = ctx.vocabulary
    if id(declared) in vocabulary.declared and not isinstance(declared, domains.Fifo):
        return vocabulary.declared[id(declared)]
    if type(declared) is domains._EnumClass:
        return enum_kind(declared.of)
    if declared is domains.Bool:
        return BOOL
    if type(declared) is domains._OptionalOf:
        bare = kind_of(ctx, declared.of)
        if isinstance(bare, RecordKind):
            return bare.optional
        if bare.sort == z3.IntSort() and bare.optional is None:
            return ScalarKind(f"Optional({bare.name})", bare.sort, bare.low, bare.high, bare)
    if type(declared) is domains.Set and isinstance(element := kind_of(ctx, declared.of), ScalarKind):
        return set_kind(element)
    if type(declared) is domains.Record:
        return RecordKind(declared.name or "record", {name: kind_of(ctx, typ) for name, typ in declared.fields.items()})
    if type(declared) is Counter:
        name = declared.name or "number"
        kind = ScalarKind(name, z3.IntSort(), z3.IntVal(0), z3.Int(f"end of {name} {len(vocabulary.unbounded) + 1}"))
        vocabulary.unbounded.append(kind)
        vocabulary.ordered.add(kind)
    elif type(declared) is Ticks:
        kind = ScalarKind("timer", z3.IntSort(), z3.IntVal(0), bound(ctx, declared.most, declared) + 1)
        vocabulary.timers.append(kind)
    elif type(declared) is domains.Range:
        low, high = (bound(ctx, limit, declared) for limit in (declared.low, declared.high))
        kind = ScalarKind(declared.name or "number", z3.IntSort(), low, high)
    else:
        name = "int" if declared is domains.Integer else type(declared).__name__.strip("_").removesuffix("Of")
        raise ModelMistake(f"this use of the type {name} cannot be translated for every n", REMEDY, declared.position)
    vocabulary.declare(declared, kind)
    return kind


def bound(ctx: RuleTranslator, value: Any, declared: Domain[Any]) -> Term:
    """Translate a bound of a type, which may be an expression over parameters or a function of the model."""
    result = declared_value(ctx, value)
    if isinstance(result, int) or (is_term(result) and z3.is_int(result)):
        return z3.IntVal(int(result)) if isinstance(result, int) else result
    subject = "a size that is left open" if value is None else f"the bound {getattr(value, '__name__', value)}"
    raise ModelMistake(f"{subject} cannot be translated for every n", REMEDY, declared.position)


def declared_value(ctx: RuleTranslator, value: Any) -> Any:
    """Evaluate an argument of a declaration. Return ``Anything`` if it cannot be expressed for every n."""
    if isinstance(value, Expression):
        parameters = ctx.vocabulary.cls.declared_parameters
        scalars = {
            name: argument
            for name, argument in ctx.vocabulary.parameters.items()
            if not isinstance(parameters.get(name), PerNodeParameter)
        }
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
    if isinstance(value, ForEach | tuple):
        return any(map(_is_inexact, value if isinstance(value, tuple) else [value.value]))
    return is_term(value) and any(z3.is_quantifier(part) or is_havoc(part) for part in subterms(value))


class _SymbolicInt:
    """An integer that depends on n. It supports only the operators that mean the same in Python and in SMT."""

    def __init__(self, term: Term) -> None:
        self.term = term

    def __add__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(self.term + _unwrap(other))

    __radd__ = __add__

    def __sub__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(self.term - _unwrap(other))

    def __rsub__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(_unwrap(other) - self.term)

    def __neg__(self) -> _SymbolicInt:
        return _SymbolicInt(-self.term)

    def __mul__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(self.term * _unwrap(other))

    __rmul__ = __mul__

    def __floordiv__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(self.term / other) if type(other) is int and other > 0 else NotImplemented

    def __mod__(self, other: Any) -> _SymbolicInt:
        return _SymbolicInt(self.term % other) if type(other) is int and other > 0 else NotImplemented

    def __eq__(self, other: object) -> Any:
        return self.term == _unwrap(other)

    def __ne__(self, other: object) -> Any:
        return self.term != _unwrap(other)

    def __lt__(self, other: Any) -> Term:
        return self.term < _unwrap(other)

    def __le__(self, other: Any) -> Term:
        return self.term <= _unwrap(other)

    def __gt__(self, other: Any) -> Term:
        return self.term > _unwrap(other)

    def __ge__(self, other: Any) -> Term:
        return self.term >= _unwrap(other)

    def __hash__(self) -> int:
        raise TypeError

    def __bool__(self) -> bool:
        raise TypeError


def _unwrap(value: Any) -> Any:
    return value.term if isinstance(value, _SymbolicInt) else value
