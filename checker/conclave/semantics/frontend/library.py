"""Lowers calls of the built-in and standard-library functions that a model may use.

``lower_call`` looks the callee up in ``_LOWERINGS``, by the function object and not by its name, so aliases work and
a user's own ``max`` is left alone. Each lowering has the signature of its Python function, and a call that does not
fit becomes a ``Refused`` node. Functions such as ``map``, ``filter`` and ``divmod`` are rewritten to generators and
lambdas. The back ends therefore implement only the reductions and the names in ``BUILTINS``.
"""

import collections
import copy
import dataclasses
import functools
import inspect
import itertools
import math
import operator
import sys
import typing
from collections.abc import Callable
from typing import Any, cast

from conclave.base.annotations import signature_of
from conclave.base.errors import ModelMistake
from conclave.language.rules import when, within
from conclave.semantics.frontend import core
from conclave.semantics.frontend.classes import without_type_arguments
from conclave.semantics.frontend.core import Builtin, Call, Constant, Expression, Generator, Local, Reduce, as_condition

BUILTINS = {
    "when": "condition",
    "within": "condition",
    "len": "collection",
    "abs": "number",
    "int": "number",
    "parse_int": "string, base",
    "range": "start, stop, step",
    "isinstance": "value, classes",
    "type": "value",
    "match_argument": "value, class, place",  # the field for a positional subpattern of a class pattern
    "is_sequence": "value",  # whether a sequence pattern may match it
    "is_mapping": "value, tuple of the keys",  # whether a mapping pattern may match it
    "fits_class": "value, class, number of positional subpatterns, tuple of the names of the others",
    "iter": "collection",
    "enumerate": "collection, start",
    "reversed": "collection",
    "zip": "collections, strict",
    "product": "collections, repeat",
    "combinations": "collection, length",
    "permutations": "collection, length or None",
    "pairwise": "collection",
    "fold": "function, collection, tuple of the initial value if there is one",
    "copy": "value",
    "deepcopy": "value",
    "replace": "record, dict of fields",
    "copy.replace": "record, dict of fields",  # the same, unless the class has its own __replace__
    "counter": "collection",
    "deque": "collection",
    "defaultdict": "value of a missing key as a function or None, dict of the first entries",
    "text": "tuple of the values in it, their formats as for str.format",  # a string that can only be printed
    "print": "tuple of the values that are printed",  # prints nothing
}
"""The names of ``core.Builtin`` nodes, with their arguments."""

_TABULATED = (pow, round, float, str, repr, bin, ord, chr)
LOG_LEVELS = ("debug", "info", "warning", "error", "exception", "critical", "log")
_OPERATORS: dict[Any, core.Operator] = {
    operator.add: "+",
    operator.sub: "-",
    operator.mul: "*",
    operator.truediv: "/",
    operator.floordiv: "//",
    operator.mod: "%",
    operator.and_: "&",
    operator.or_: "|",
    operator.xor: "^",
}
_RELATIONS: dict[Any, core.Relation] = {
    operator.eq: "==",
    operator.lt: "<",
    operator.le: "<=",
    operator.gt: ">",
    operator.ge: ">=",
}

_MATH_MODULES = ("math", "math.integer")
"""From Python 3.15 on, ``math`` takes ``gcd``, ``isqrt`` and the like from its submodule."""


def is_tabulated(function: Any) -> bool:
    """Return whether a function maps numbers or strings to numbers or strings, so the compiler can tabulate it."""
    is_math = inspect.isbuiltin(function) and function.__module__ in _MATH_MODULES
    return is_math or any(function is candidate for candidate in _TABULATED)


def is_logging(function: Any) -> bool:
    logging = sys.modules.get("logging")  # a model that logs has imported it
    if logging is None or getattr(function, "__name__", None) not in LOG_LEVELS:
        return False
    is_method = isinstance(getattr(function, "__self__", None), logging.Logger | logging.LoggerAdapter)
    return is_method or function is getattr(logging, function.__name__)


def lower_call(function: Any, call: Call, scope: core.Function) -> Expression | None:
    """Lower a call of ``function``. Return None if the library does not include it."""
    builder = _CallBuilder(call, scope)
    if function is print or is_logging(function):
        return builder.builtin("print", builder.tuple_of(*call.arguments, *(value for _, value in call.keywords)))
    lowering = _lowering_of(without_type_arguments(function))
    if lowering is None:
        return None

    # A lowering has the signature of its Python function, so binding rejects the calls that Python would.
    keywords = dict(call.keywords)
    try:
        _signature(lowering).bind(builder, *call.arguments, **keywords)
        mismatch = None
    except TypeError as problem:
        mismatch = f"{call.callee.text}(...): {problem}"

    spread = any(isinstance(arg, core.Spread) for arg in call.arguments)
    if spread and (mismatch or not lowering.__code__.co_flags & inspect.CO_VARARGS):
        return builder.refuse(f"* in a call of {call.callee.text}", "write the arguments one by one")
    if mismatch:
        return builder.refuse(mismatch, "give it the arguments that it takes in Python")
    return lowering(builder, *call.arguments, **keywords)


def _lowering_of(function: Any) -> Callable[..., Expression] | None:
    if isinstance(function, typing.NewType):
        return _identity
    return _LOWERINGS.get(function) if inspect.isroutine(function) or isinstance(function, type) else None


def _identity(builder: _CallBuilder, value: Expression, /) -> Expression:
    return value


_signature = functools.cache(signature_of)


class _CallBuilder:
    """Builds core nodes for one call. A method named after a Python function has that function's signature."""

    def __init__(self, call: Call, scope: core.Function) -> None:
        self.call = call
        self.at = call.at
        self.scope = scope

    def refuse(self, problem: str, remedy: str) -> Expression:
        return core.Refused(self.at, ModelMistake(problem, remedy, self.at.position))

    def builtin(self, name: str, *arguments: Expression | int | None) -> Expression:
        nodes = (arg if isinstance(arg, Expression) else Constant(self.at, arg) for arg in arguments)
        return Builtin(self.at, name, tuple(nodes))

    def tuple_of(self, *items: Expression) -> Expression:
        return core.CollectionLiteral(self.at, "tuple", items)

    def function(self, result: Callable[..., Expression], count: int = 1) -> Expression:
        """Return a lambda with ``count`` parameters, whose body is built by ``result``."""
        names = tuple(f"%{k}" for k in range(count))
        return self.function_with(names, core.Return(self.at, result(*(Local(self.at, name) for name in names))))

    def function_with(self, names: tuple[str, ...], statement: core.Statement) -> Expression:
        function = core.Function(
            at=self.at,
            name="<lambda>",
            parameters=names,
            positional=len(names),
            unnamed=0,
            rest=None,
            optional=frozenset(),
            local_names=frozenset(names),
            body=(statement,),
            source=self.scope.source,
        )
        return core.Lambda(self.at, function, ())

    def unless_none(self, argument: Expression | None) -> Expression | None:
        return None if isinstance(argument, Constant) and argument.value is None else argument

    def generator(self, over: Expression, element: Callable[[Local], Expression]) -> Generator:
        item = Local(self.at, "%each")
        return Generator(self.at, (core.Clause(self.at, item, over, ()),), element(item))

    def sum(self, over: Expression, /, start: Expression | None = None) -> Expression:
        return Reduce(self.at, "sum", over, default=start)

    def extreme(
        self, kind: core.Reduction, values: tuple[Expression, ...], key: Expression | None, default: Expression | None
    ) -> Expression:
        is_collection = len(values) == 1 and not isinstance(values[0], core.Spread)
        if not values or (default is not None and not is_collection):
            problem = f"{self.at.text}: {kind} takes values, or one collection and default="
            return self.refuse(problem, f"write {kind}(a, b), or {kind}(values, default=0)")
        return Reduce(
            self.at, kind, values[0] if is_collection else self.tuple_of(*values), self.unless_none(key), default
        )

    def min(self, *values: Expression, key: Expression | None = None, default: Expression | None = None) -> Expression:
        return self.extreme("min", values, key, default)

    def max(self, *values: Expression, key: Expression | None = None, default: Expression | None = None) -> Expression:
        return self.extreme("max", values, key, default)

    def next(self, over: Expression, default: Expression | None = None, /) -> Expression:
        return Reduce(self.at, "next", over, default=default)

    def sorted(
        self, over: Expression, /, *, key: Expression | None = None, reverse: Expression | None = None
    ) -> Expression:
        return Reduce(self.at, "sorted", over, self.unless_none(key), reverse=reverse and as_condition(reverse))

    def dict(self, over: Expression | None = None, /, **keywords: Expression) -> Expression:
        if over is not None and not keywords:
            return Reduce(self.at, "dict", over)
        first = () if over is None else (core.Spread(self.at, Reduce(self.at, "dict", over)),)
        pairs = (self.tuple_of(Constant(self.at, name), value) for name, value in keywords.items())
        return core.CollectionLiteral(self.at, "dict", (*first, *pairs))

    def temporary(self) -> Local:
        return Local(self.at, f"%{self.at.position.line}:{self.at.position.column}")

    def fromkeys(self, keys: Expression, value: Expression | None = None, /) -> Expression:
        temporary = self.temporary()
        pairs = self.generator(keys, lambda key: self.tuple_of(key, temporary))
        return core.Let(self.at, temporary.name, value or Constant(self.at, None), Reduce(self.at, "dict", pairs))

    def range(self, first: Expression, stop: Expression | None = None, step: Expression | None = None, /) -> Expression:
        if stop is None:
            return self.builtin("range", 0, first, 1)
        return self.builtin("range", first, stop, step or 1)

    def enumerate(self, iterable: Expression, start: Expression | None = None) -> Expression:
        return self.builtin("enumerate", iterable, start or 0)

    def zip(self, *iterables: Expression, strict: Expression | None = None) -> Expression:
        return self.builtin("zip", self.tuple_of(*iterables), as_condition(strict) if strict else False)

    def product(self, *iterables: Expression, repeat: Expression | None = None) -> Expression:
        return self.builtin("product", self.tuple_of(*iterables), repeat or 1)

    def flattened(self, iterables: Expression, /) -> Expression:
        outer = Local(self.at, "%outer")
        inner = Local(self.at, "%inner")
        clauses = core.Clause(self.at, outer, iterables, ()), core.Clause(self.at, inner, outer, ())
        return Generator(self.at, clauses, inner)

    def map(
        self, function: Expression, over: Expression, /, *more_iterables: Expression, strict: Expression | None = None
    ) -> Expression:
        temporary = self.temporary()
        if more_iterables or strict or isinstance(over, core.Spread):
            rows = self.zip(over, *more_iterables, strict=strict)
            calls = self.generator(rows, lambda row: Call(self.at, temporary, (core.Spread(self.at, row),), ()))
        else:
            calls = self.generator(over, lambda item: Call(self.at, temporary, (item,), ()))

        # Python evaluates the function once, when the map is created.
        return core.Let(self.at, temporary.name, function, calls)

    def filter(self, function: Expression, over: Expression, /) -> Expression:
        temporary = self.temporary()
        item = Local(self.at, "%each")
        test = item if self.unless_none(function) is None else Call(self.at, temporary, (item,), ())
        kept = Generator(self.at, (core.Clause(self.at, item, over, (as_condition(test),)),), item)
        return core.Let(self.at, temporary.name, function, kept)

    def fold(self, function: Expression, over: Expression, /, initial: Expression | None = None) -> Expression:
        start = self.tuple_of(initial) if initial else self.tuple_of()
        return self.builtin("fold", function, over, start)

    def prod(self, over: Expression, /, *, start: Expression | None = None) -> Expression:
        multiply = self.function(lambda a, b: core.Binary(self.at, "*", a, b), 2)
        return self.fold(multiply, over, start or Constant(self.at, 1))

    def divmod(self, a: Expression, b: Expression, /) -> Expression:
        quotient_and_remainder = self.function(
            lambda x, y: self.tuple_of(core.Binary(self.at, "//", x, y), core.Binary(self.at, "%", x, y)), 2
        )
        return Call(self.at, quotient_and_remainder, (a, b), ())

    def getter(self, keys: tuple[Expression, ...], part: Callable[[Expression, Any], Expression]) -> Expression:
        constants = [key.value for key in keys if isinstance(key, Constant)]
        if len(constants) < len(keys):
            return self.refuse(f"{self.call.callee.text} of something that is not written out", "write a lambda")
        if len(constants) == 1:
            return self.function(lambda item: part(item, constants[0]))
        return self.function(lambda item: self.tuple_of(*(part(item, key) for key in constants)))

    def itemgetter(self, first: Expression, /, *keys: Expression) -> Expression:
        return self.getter((first, *keys), lambda item, key: core.Index(self.at, item, Constant(self.at, key)))

    def attrgetter(self, first: Expression, /, *names: Expression) -> Expression:
        def follow(item: Expression, path: Any) -> Expression:
            return functools.reduce(functools.partial(core.Attribute, self.at), str(path).split("."), item)

        return self.getter((first, *names), follow)

    def replace(self, record: Expression, /, **fields: Expression) -> Expression:
        return self.builtin("replace", record, self.dict(**fields))

    def replace_by_method(self, record: Expression, /, **fields: Expression) -> Expression:
        return self.builtin("copy.replace", record, self.dict(**fields))

    def deque(self, iterable: Expression | None = None, maxlen: Expression | None = None) -> Expression:
        if self.unless_none(maxlen) is not None:
            return self.refuse("a deque with maxlen", "use a list, and keep its end: xs = xs[-maxlen:]")
        return self.builtin("deque", iterable or self.tuple_of())

    def defaultdict(
        self, factory: Expression | None = None, over: Expression | None = None, /, **keywords: Expression
    ) -> Expression:
        return self.builtin("defaultdict", factory, self.dict(over, **keywords))

    def counter(self, over: Expression | None = None, /, **counts: Expression) -> Expression:
        if over is not None and counts:
            return self.refuse("a Counter of both a collection and keywords", "add to it afterwards: counts[key] += 1")
        return self.builtin("counter", over or self.dict(**counts))

    def integer(self, value: Expression | None = None, /, base: Expression | None = None) -> Expression:
        return self.builtin("int", value or 0) if base is None else self.builtin("parse_int", value, base)

    def iter(self, over: Expression, sentinel: Expression | None = None, /) -> Expression:
        if sentinel is not None:
            return self.refuse("iter with a sentinel", "write a while loop")
        return self.builtin("iter", over)

    def class_of(self, value: Expression, /, *bases_and_body: Expression) -> Expression:
        if bases_and_body:
            return self.refuse("type with more than one argument", "define classes at the top of the file")
        return self.builtin("type", value)

    def deepcopy(self, x: Expression, memo: Expression | None = None) -> Expression:
        if self.unless_none(memo) is not None:
            return self.refuse("deepcopy with a memo", "copy a tuple of the objects in one call")
        return self.builtin("deepcopy", x)

    def cast(self, typ: Expression, val: Expression) -> Expression:
        return core.Index(self.at, self.tuple_of(typ, val), Constant(self.at, 1))

    def assert_never(self, value: Expression, /) -> Expression:
        return Call(self.at, self.function_with(("%0",), core.Fail(self.at, "assert_never is reached")), (value,), ())


def _unary_builtin(name: str) -> Callable[..., Expression]:
    return lambda builder, value, /: builder.builtin(name, value)


def _guard(name: str) -> Callable[..., Expression]:
    def lowering(builder: _CallBuilder, condition: Expression, *extra: Expression) -> Expression:
        if not extra:
            return builder.builtin(name, as_condition(condition))
        return builder.refuse(f"{name} takes one condition", f"join several with and: {name}(... and ...)")

    return lowering


def _quantifier(kind: core.Reduction) -> Callable[..., Expression]:
    return lambda builder, over, /: Reduce(builder.at, kind, over)


def _collector(kind: core.Reduction) -> Callable[..., Expression]:
    def lowering(builder: _CallBuilder, over: Expression | None = None, /) -> Expression:
        if over is None and kind != "frozenset":
            return core.CollectionLiteral(builder.at, cast(core.Collection, kind), ())
        return Reduce(builder.at, kind, over or builder.tuple_of())

    return lowering


def _operator(symbol: core.Operator) -> Callable[..., Expression]:
    return lambda builder, a, b, /: core.Binary(builder.at, symbol, a, b)


def _relation(symbol: core.Relation) -> Callable[..., Expression]:
    return lambda builder, a, b, /: core.Compare(builder.at, symbol, a, b)


_LOWERINGS: dict[Any, Callable[..., Expression]] = {
    when: _guard("when"),
    within: _guard("within"),
    any: _quantifier("any"),
    all: _quantifier("all"),
    sum: _CallBuilder.sum,
    min: _CallBuilder.min,
    max: _CallBuilder.max,
    next: _CallBuilder.next,
    sorted: _CallBuilder.sorted,
    tuple: _collector("tuple"),
    list: _collector("list"),
    set: _collector("set"),
    frozenset: _collector("frozenset"),
    dict: _CallBuilder.dict,
    dict.fromkeys: _CallBuilder.fromkeys,
    len: _unary_builtin("len"),
    abs: _unary_builtin("abs"),
    int: _CallBuilder.integer,
    bool: lambda builder, value=None, /: Constant(builder.at, False) if value is None else as_condition(value),
    range: _CallBuilder.range,
    isinstance: lambda builder, value, classes, /: builder.builtin("isinstance", value, classes),
    type: _CallBuilder.class_of,
    iter: _CallBuilder.iter,
    enumerate: _CallBuilder.enumerate,
    reversed: _unary_builtin("reversed"),
    zip: _CallBuilder.zip,
    map: _CallBuilder.map,
    filter: _CallBuilder.filter,
    divmod: _CallBuilder.divmod,
    itertools.product: _CallBuilder.product,
    itertools.combinations: lambda builder, iterable, r: builder.builtin("combinations", iterable, r),
    itertools.permutations: lambda builder, iterable, r=None: builder.builtin("permutations", iterable, r),
    itertools.pairwise: _unary_builtin("pairwise"),
    itertools.chain: lambda builder, *iterables: builder.flattened(builder.tuple_of(*iterables)),
    itertools.chain.from_iterable: _CallBuilder.flattened,
    functools.reduce: _CallBuilder.fold,
    math.prod: _CallBuilder.prod,
    operator.itemgetter: _CallBuilder.itemgetter,
    operator.attrgetter: _CallBuilder.attrgetter,
    copy.copy: lambda builder, x: builder.builtin("copy", x),
    copy.deepcopy: _CallBuilder.deepcopy,
    copy.replace: _CallBuilder.replace_by_method,
    dataclasses.replace: _CallBuilder.replace,
    collections.Counter: _CallBuilder.counter,
    collections.deque: _CallBuilder.deque,
    collections.defaultdict: _CallBuilder.defaultdict,
    typing.cast: _CallBuilder.cast,
    typing.assert_never: _CallBuilder.assert_never,
    operator.neg: lambda builder, a, /: core.Unary(builder.at, "-", a),
    operator.not_: lambda builder, a, /: core.Not(builder.at, as_condition(a)),
    operator.ne: lambda builder, a, b, /: core.Not(builder.at, core.Compare(builder.at, "==", a, b, is_negated=True)),
    **{function: _relation(symbol) for function, symbol in _RELATIONS.items()},
    **{function: _operator(symbol) for function, symbol in _OPERATORS.items()},
}
