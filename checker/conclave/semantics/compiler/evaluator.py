"""The base class of symbolic execution: reading, converting and writing values, and reporting mistakes.

An expression evaluates to a value, or to a reference: a ``Place``, an ``Alias`` or a ``Box``. ``to_object`` turns that
result into the object that a local variable is bound to. ``rvalue`` reads its current value.
"""

import inspect
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any, Self

from conclave.base.errors import ModelMistake, Position
from conclave.base.exact import OpenNumber
from conclave.language.data import types
from conclave.language.data.data_types import ClassType, LiteralType, UnionType, WideSetType
from conclave.language.data.domains import Domain
from conclave.language.diagnostics.warnings import warn
from conclave.language.model import Model
from conclave.language.params import Parameter
from conclave.language.timers import START, START_OF_RUN, SinceStart
from conclave.semantics.compiler.aliases import Aliases
from conclave.semantics.compiler.context import Change, Context
from conclave.semantics.compiler.conversion import (
    NO_ORDER,
    SORT_REMEDY,
    ConversionError,
    SpreadExceeded,
    choose,
    convert,
    is_int_enum,
    member_number,
    merge_cases,
)
from conclave.semantics.compiler.kinds import describe, has_type, is_instance_type, is_none, without_optional
from conclave.semantics.compiler.loop_limits import NestedLoops
from conclave.semantics.compiler.symbolic_values import (
    NONE,
    NOTHING,
    SET,
    Aggregate,
    Alias,
    Box,
    Cases,
    Frame,
    LocalSetType,
    Method,
    Opaque,
    Place,
    Static,
    Stream,
    Value,
)
from conclave.semantics.compiler.typed_values import as_rule_value, first_value, from_plain, integer, truth, unwrap
from conclave.semantics.frontend.core import Expression, Node, Target, WouldRaise
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.transitions.expr import Expr

_MIN_CACHED_ITEMS = 64
"""A constant collection of this size is converted only once."""

_SIMPLE_TYPES = frozenset({types.IntType, types.BoolType, types.EnumType})


class Evaluator(ABC):
    """Executes the core language for one model in a ``Context``."""

    def __init__(self, model: Model, context: Context) -> None:
        self.model = model
        self.context = context
        self.terms = context.terms
        self.aliases = Aliases(context)
        self.call_stack: list[Frame] = []
        self.loop_limits = NestedLoops()
        self.mistakes: list[ModelMistake] | None = None
        """If set, mistakes are collected here and execution continues after each."""
        self.in_pure_call = False
        """Whether arguments were replaced by their values for memoization, and so cannot be mutated."""
        self.is_past_exit = False
        """Whether the code runs for an element of a set that only another order would get to."""
        self.consumer_changes: set[int] = set()
        """The indices in ``Aliasing.history`` of the changes by which an iterator fills a collection."""
        self.names_read: list[tuple[Frame, str]] | None = None
        """The local variables read while ``zip`` computes the elements of an iterator in advance."""

    def with_context(self, context: Context) -> Self:
        evaluator = type(self)(self.model, context)
        evaluator.call_stack = self.call_stack
        evaluator.loop_limits = self.loop_limits
        return evaluator

    @abstractmethod
    def evaluate(self, node: Expression, frame: Frame) -> Any:
        """Evaluate an expression to a value or a reference."""

    @abstractmethod
    def assign(self, target: Target, value: Any, node: Node, frame: Frame) -> None:
        """Assign an object (see ``to_object``) to a target."""

    @abstractmethod
    def apply(self, callee: Any, arguments: Sequence[Any], keywords: dict[str, Any], node: Node) -> Any:
        """Call any kind of callee. The arguments are objects (see ``to_object``)."""

    @abstractmethod
    def call(self, function: Any, arguments: Sequence[Any], keywords: dict[str, Any], position: Position | None) -> Any:
        """Inline a Python function or a ``Closure`` at the call site ``position``, and return its result."""

    @abstractmethod
    def custom_truth(self, obj: Any, node: Node) -> Any:
        """Return the truth value of an object whose class defines one, else None."""

    # Checks.

    def check(self, holds: Expr, problem: str, node: Node) -> None:
        """Add a model error for the states in which ``holds`` is false."""
        if holds is not self.terms.true:
            self.context.check(holds, problem, node.position)

    # Reading.

    def to_object(self, obj: Any, node: Node) -> Any:
        """Return the object that a local variable would be bound to: scalars are read, mutable places aliased."""
        kind = type(obj)
        if kind is Place:
            if obj.type.is_scalar:
                return self.context.load(obj)
            if is_instance_type(obj.type):  # immutable, so a copy is as good as an alias
                return self.rvalue(obj, node)
            return self.aliases.create(obj)
        if kind is Value:
            return obj if type(obj.type) in _SIMPLE_TYPES else as_rule_value(self.terms, obj)
        if kind is Alias and (obj.type.is_scalar or is_instance_type(obj.type)):
            return self.rvalue(obj, node)
        return obj

    def rvalue(self, obj: Any, node: Node) -> Any:
        """Return the current value of an object. The items of an ``Aggregate`` are not dereferenced."""
        kind = type(obj)
        if kind is Value:
            return obj if type(obj.type) in _SIMPLE_TYPES else as_rule_value(self.terms, obj)
        if kind is Place:
            return as_rule_value(self.terms, self.context.load(obj))
        if kind is Box:
            return self.rvalue(self.context.load_box(obj), node)

        if kind is Alias:
            return as_rule_value(self.terms, self.aliases.read(obj, node))

        if kind is Cases and any(isinstance(case, (Box, Alias, Value)) for case, _ in obj.cases):
            cases = [(self._rvalue_under(case, guard, node), guard) for case, guard in obj.cases]
            return merge_cases(self.terms, cases)
        return obj

    def _rvalue_under(self, obj: Any, guard: Expr, node: Node) -> Any:
        path = self.context.path
        self.context.path = self.terms.and_(self.context.path, guard)
        value = self.rvalue(obj, node)
        self.context.path = path
        return value

    def snapshot(self, obj: Any, node: Node) -> Any:
        """Return the current value of an object, dereferenced recursively."""
        value = self.rvalue(obj, node)
        if type(value) is Aggregate:
            return replace(value, items=tuple(self.snapshot(item, node) for item in value.items))
        if type(value) is Cases and value.cases:
            return Cases(tuple((self.snapshot(case, node), guard) for case, guard in value.cases))
        return value

    def eval_object(self, node: Expression, frame: Frame) -> Any:
        return self.to_object(self.evaluate(node, frame), node)

    def condition(self, node: Expression, frame: Frame) -> Expr:
        """Evaluate a condition, and log it for branch coverage."""
        result: Value = self.evaluate(node, frame)
        self.context.reach(node, result.leaves[0])
        return result.leaves[0]

    def eval_pure(self, node: Expression, role: str, frame: Frame) -> Any:
        """Like ``eval_object``, but reject side effects. ``role`` names the expression in the message."""
        effects = self.context.effects
        value = self.eval_object(node, frame)
        if self.context.effects != effects:
            problem = f"{role} may change the state or disable the step"
            raise node.refuse(problem, "compute it on a line of its own before")
        return value

    def from_python(self, value: Any, node: Node) -> Any:
        """Return the symbolic value of a Python object, such as a global constant."""
        if isinstance(value, (Parameter, Domain)):
            problem = f"{node.text} is a declaration, not its value in this model"
            raise node.refuse(problem, _self_remedy(type(self.model), value))
        if isinstance(value, OpenNumber):
            value.check_read(node.position)
        if type(value) is SinceStart and (start := self.context.cells.places.get(START_OF_RUN)):
            return integer(self.terms.add(self.number(start, node), self.terms.int(value - START)))
        if type(value) not in (list, tuple, dict, set, frozenset) or len(value) < _MIN_CACHED_ITEMS:
            return from_plain(self.terms, value, node.text)

        tables = self.context.cells.tables
        key = id(value), node.text
        if key not in tables:
            tables[key] = value, from_plain(self.terms, value, node.text)
        return tables[key][1]

    def box(self, content: Any) -> Box:
        return Box(content, self.context.path)

    # Branches.

    def choose(self, condition: Expr, a: Any, b: Any) -> Any:
        return choose(self.terms, condition, a, b)

    def test_under(self, condition: Expr, compute: Callable[[], Expr]) -> Expr:
        """Execute ``compute`` under ``condition``. Return its Boolean result, or false if it is unreachable."""
        if condition is self.terms.true:
            return compute()
        result = [self.terms.false]
        self.context.branch(condition, lambda: result.append(compute()), lambda: None)
        return result[-1]

    def eval_under(self, condition: Expr, compute: Callable[[], Any]) -> Any:
        """Execute ``compute`` under ``condition``. Return its result, or ``NOTHING`` if it is unreachable."""
        result = [NOTHING]
        self.context.branch(condition, lambda: result.append(compute()), lambda: None)
        return result[-1]

    def map_cases(self, obj: Any, compute: Callable[[Any], Any], node: Node) -> Any:
        """Apply ``compute`` to an object. For ``Cases``, apply it to each case under its guard, and merge."""
        if type(obj) is not Cases:
            return compute(obj)
        context = self.context

        failures = []

        def attempt(case: Any) -> Any:
            start = context.path
            try:
                return self.to_object(self.map_cases(case, compute, node), node)
            except WouldRaise as failure:
                if context.path is not start or context.base is not start:
                    raise
                failures.append(failure)
                context.check(self.terms.false, failure.problem, failure.position)
                return NOTHING

        results = [(self.eval_under(guard, lambda case=case: attempt(case)), guard) for case, guard in obj.cases]  # type: ignore[misc]
        # A case that Python would reject is a model error under its guard. If all are, the model is invalid.
        if failures and len(failures) == len(results):
            raise failures[-1]
        return merge_cases(self.terms, results)

    def test_cases(self, obj: Any, compute: Callable[[Any], Expr], node: Node) -> Expr:
        """Like ``map_cases``, for a function that returns a condition."""
        result = self.map_cases(obj, lambda case: truth(compute(case)), node)
        return self.terms.false if result is NOTHING else result.leaves[0]

    def test_pairs(self, a: Any, b: Any, compute: Callable[[Any, Any], Expr], node: Node) -> Expr:
        return self.test_cases(a, lambda x: self.test_cases(b, lambda y: compute(x, y), node), node)

    def apply_under(self, condition: Expr, callee: Any, arguments: Sequence[Any], node: Node) -> Any:
        return self.eval_under(condition, lambda: self.to_object(self.apply(callee, arguments, {}, node), node))

    # Conversions.

    def convert(self, value: Any, value_type: types.Type, node: Node) -> Value:
        """Convert a value to a type, with a check if the conversion may fail."""

        def require(holds: Expr, problem: str) -> None:
            if isinstance(problem, SpreadExceeded) and holds is not self.terms.true:
                self.context.bound(holds, Limit(LimitKind.SPREAD, str(problem)))
                self.context.narrowing.truncated.add(problem.truncated)
            else:
                self.check(holds, problem, node)

        if type(value) is Value and value.type is value_type and not types.hides_fields(value_type):
            return value
        try:
            converted = convert(self.terms, self.snapshot(value, node), value_type, require)
        except ConversionError as problem:
            remedy = SORT_REMEDY if str(problem) == NO_ORDER else self.type_remedy(value_type)
            raise node.refuse(str(problem), remedy) from None
        if checks := self.context.cells.number_checks:
            checks.check_stored(self, converted, node)
        return converted

    def to_stored(self, obj: Any, value_type: types.Type, node: Node) -> Value:
        """Convert an object for storing it in the state. See ``Context.defer_range_checks``."""
        context = self.context
        value = self.rvalue(obj, node)
        if isinstance(value_type, types.IntType) and type(value) is Cases:
            value = self.map_cases(value, lambda case: self._as_number(case, value_type, node), node)

        source_type = without_optional(value.type) if isinstance(value, Value) else None
        if not isinstance(value_type, types.IntType) or source_type is None:
            return self.convert(value, value_type, node)
        if is_int_enum(source_type):
            value = integer(self.number(value, node))
            source_type = value.type

        has_range = isinstance(source_type, types.IntType) and not isinstance(value_type, types.InstantType)
        if not context.defer_range_checks or not has_range:
            before = len(context.result.checks)
            result = self.convert(value, value_type, node)
            context.narrowing.may_overflow |= len(context.result.checks) > before
            return result

        # Keep the exact number. Like an assertion, the check counts only if no later guard disables the step.
        leaf = self.convert(value, source_type, node).leaf
        holds = self.terms.fits(value_type.least, leaf, value_type.most, value_type.is_open)
        context.check(holds, f"a number leaves {value_type}", node.position, is_assertion=True)
        return Value(value_type, (leaf,))

    def _as_number(self, value: Any, value_type: types.Type, node: Node) -> Value:
        if isinstance(value, Opaque):
            value = value.base or value
        if not isinstance(value, Value) or isinstance(value.type, types.BoolType):
            raise node.would_raise(f"{describe(value)} is no value of {value_type}", self.type_remedy(value_type))
        return integer(self.number(value, node))

    def type_remedy(self, wanted: types.Type) -> str:
        inner = without_optional(wanted)
        if isinstance(inner, UnionType):
            inner = inner.variants[0]

        if isinstance(inner, types.EnumType):
            return f"write a member: {inner}.{inner.members[0].name}"
        if isinstance(inner, ClassType):
            constructor = "" if inner.cls is tuple else f"{inner}"
            return f"make one: {constructor}({', '.join('...' for _ in inner.names)})"
        if isinstance(inner, types.RecordType):
            fields = ", ".join(f"{field}=..." for field in inner.names)
            return f"call its Record, as in Message({fields}), or self.Message({fields}) if the class declares it"

        needed = f"a value of {wanted} is needed here"
        if isinstance(inner, types.InstantType):
            return f"{needed}, such as self.now(i) + 5000; for no time at all, use None in an Optional(Instant)"
        if isinstance(inner, types.IntType):
            return f"{needed}; // divides whole numbers, and int(...) makes one of a truth value"
        if isinstance(inner, types.SetType):
            return f"{needed}; the empty one is set(), and that of x alone is {{x}}"
        if isinstance(inner, types.MapType):
            return f"{needed}; for one entry, write [i] after the name of the Map"
        if isinstance(inner, LiteralType):
            return f"{needed}: write one of these, or add yours to the Literal"
        return needed

    def try_convert(self, value: Any, value_type: types.Type, node: Node) -> tuple[Value | None, Expr]:
        """Return the converted value (None if it never converts) and the condition under which it converts."""
        conditions: list[Expr] = []

        def require(holds: Expr, problem: str) -> None:
            if holds is not self.terms.true and not isinstance(problem, SpreadExceeded):
                conditions.append(holds)

        try:
            converted = convert(self.terms, self.snapshot(value, node), value_type, require)
        except ConversionError:
            return None, self.terms.false
        return converted, self.terms.and_(*conditions)

    def not_none(self, base: Any, problem: str, node: Node) -> Any:
        """Unwrap an optional value or place, with a model error for None. Other objects are returned unchanged."""
        if is_none(base):
            raise node.would_raise(problem, "ask for None before: if ... is not None")
        if not has_type(base, types.OptionalType) or is_instance_type(base.type):
            return base

        inner: Any
        if isinstance(base, Value) or base.type.is_scalar:
            inner, present = unwrap(self.terms, self.rvalue(base, node))
        else:
            place = base.place if isinstance(base, Alias) else base
            payload = place.part(base.type.element_type, 1, place.text)._replace(optional=True, depth=place.depth)
            if isinstance(base, Alias):
                copy, present = unwrap(self.terms, self.aliases.current_value(base, node))
                inner = self.aliases.part(base, payload, copy)
                if self.aliases.is_live(base) is self.terms.true:
                    self.aliases.make_live(inner)
            else:
                inner = payload
                present = self.context.load(place.part(types.BoolType(), 0, place.text)).leaf

        self.check(present, problem, node)
        return inner

    def operand(self, obj: Any, node: Node) -> Any:
        """Return the value of an operand, unwrapped if it is an optional set or another optional compound value."""
        value = self.rvalue(obj, node)
        if isinstance(value, Value) and not value.type.is_scalar:
            return self.not_none(value, "None as an operand", node)
        return value

    def number(self, obj: Any, node: Node) -> Expr:
        """Return an object as an integer. Booleans count as 0 and 1, and None is a model error."""
        if type(obj) is Value and type(obj.type) is types.IntType:  # fast path
            return obj.leaves[0]
        value = self.rvalue(obj, node)

        if type(value) is Cases:
            result = self.map_cases(value, lambda case: integer(self.number(case, node)), node)
            return self.terms.int(0) if result is NOTHING else result.leaves[0]
        if isinstance(value, Opaque) and isinstance(value.value, int):
            value = value.base

        remedy = "compute with numbers only"
        if isinstance(value, Method):
            is_clock = value.name in ("now", "monotonic")
            remedy = f"call it: write self.{value.name}(i)" if is_clock else f"call it, as in {value.name}(...)"
        if isinstance(value, Value):
            value_type = without_optional(value.type)
            if isinstance(value_type, (types.IntType, types.BoolType)) or is_int_enum(value_type):
                if value_type is not value.type:
                    value = self.not_none(value, "None where a number is needed", node)
                if is_int_enum(value.type):
                    return member_number(self.terms, value)
                return self.terms.number(value.leaf)
            if isinstance(value_type, types.CounterType):
                remedy = f"it is known by its distance from others only: compare two of {value.type}"

        refuse = node.would_raise if is_none(value) else node.refuse
        raise refuse(f"{describe(value)} where a number is needed", remedy)

    def truth(self, obj: Any, node: Node) -> Expr:
        """Return the truth value of an object, with Python's semantics."""
        if type(obj) is Value and type(obj.type) is types.BoolType:  # fast path
            return obj.leaves[0]

        value_type = obj.type if isinstance(obj, Alias) else None
        if isinstance(value_type, types.OptionalType) and isinstance(value_type.element_type, types.RecordType):
            obj = self.aliases.current_value(obj, node)  # mutation cannot turn a record into None
        terms = self.terms
        value = self.rvalue(obj, node)
        if isinstance(value, Cases):
            return self.test_cases(value, lambda case: self.truth(case, node), node)

        value = self.custom_truth(value, node) or value
        if isinstance(value, Value):
            return self._truth_of_value(value, node)
        if value is NOTHING:  # the method always raises an exception
            return terms.false
        if isinstance(value, Aggregate):
            return terms.true if value.kind == "record" else terms.lt(terms.int(0), value.length(terms))
        if isinstance(value, Static) and isinstance(value.value, str | float | range | None):
            return terms.bool(bool(value.value))

        remedy = f"call it: {node.text}(...)" if isinstance(value, Method) else "write a condition"
        if isinstance(value, Stream):
            remedy = f"did you forget all(...) or any(...)? To test for elements, write len(list({node.text})) > 0"
        raise node.refuse(f"{describe(value)} used as a truth value", remedy)

    def _truth_of_value(self, value: Value, node: Node) -> Expr:
        terms = self.terms
        value_type = value.type
        if isinstance(value_type, types.BoolType):
            return value.leaf
        if isinstance(value_type, WideSetType):
            return terms.or_(*value.leaves)
        if isinstance(value_type, types.IntType) and (checks := self.context.cells.number_checks):
            return terms.not_(checks.equal(value.leaf, terms.int(0)))
        if isinstance(value_type, (types.IntType, types.SetType, types.BagType)):
            return terms.not_(terms.eq(value.leaf, terms.int(0)))
        if isinstance(value_type, types.FifoType):
            return terms.lt(terms.int(0), terms.length(value.leaf))
        if isinstance(value_type, (types.RecordType, types.MapType)):
            return terms.true

        inner, present = unwrap(terms, value) if isinstance(value_type, types.OptionalType) else (value, None)
        if isinstance(inner.type, (types.EnumType, LiteralType)):
            truths = [terms.bool(bool(member)) for member in inner.type.values()]
            if present is not None or isinstance(inner.type.first, int | str):
                return terms.and_(present or terms.true, terms.pick(inner.leaf, truths))
        elif present is not None:
            return terms.and_(present, self._truth_of_value(inner, node))

        is_enum = isinstance(value_type, types.EnumType)
        remedy = "compare it with a member" if is_enum else "compare it: with None, or with a value"
        raise node.refuse(f"{describe(value)} used as a truth value", remedy)

    # Writing.

    def lvalue(self, obj: Any, node: Node) -> Place | Box:
        """Return the place or box behind an object. Raise ``ModelMistake`` if the object is immutable."""
        if isinstance(obj, Alias):
            return self.aliases.place(obj, node)
        if isinstance(obj, Place):
            return obj
        if not isinstance(obj, Box):
            remedy = "change a copy, and assign that: new = copy.deepcopy(old)"
            if isinstance(obj, Aggregate) and obj.kind == "tuple":
                remedy = "make a new one"
            elif isinstance(obj, Aggregate) and obj.kind == "record":
                remedy = "make a new one: dataclasses.replace(old, field=...)"
            raise node.refuse(f"{node.text} changes {describe(obj)} that cannot change", remedy)

        if obj.constant is not None:
            raise constant_changed(obj.constant, node)
        if obj in self.context.aliasing.stored:
            problem = f"{node.text} changes {describe(obj)} that a variable has been given a copy of"
            raise node.refuse(problem, "assign it to the variable after the last change, or assign a .copy()")
        return obj

    def _record(self, change: Change, node: Node) -> None:
        if (warning := self.aliases.record(change, node)) is not None:
            warn(self.model, warning)

    def write(self, target: Place | Box, value: Any, node: Node, in_place: bool = True) -> None:
        context = self.context
        self._record(Change(target, context.path, in_place), node)
        if isinstance(target, Place):
            context.store(target, self.to_stored(value, target.type, node), node.position)
            if type(value) in (Alias, Box):
                self.aliases.share(target, value)
            self.record_stored(value, target)
        else:
            context.store_box(target, value)

    def update(self, target: Place | Box, k: int, change: Callable[[Expr], Expr], node: Node) -> None:
        """Replace leaf ``k`` of a place or a boxed value with ``change(old_value)``."""
        context = self.context
        self._record(Change(target, context.path, True), node)
        if isinstance(target, Place):
            context.update(target, k, change, node.position)
        else:
            value_type, leaves = context.load_box(target)
            context.store_box(target, Value(value_type, (*leaves[:k], change(leaves[k]), *leaves[k + 1 :])))

    def clear(self, collection: Any, node: Node) -> Static:
        """The method ``clear`` of every collection."""
        target = self.lvalue(collection, node)
        content = self.peek(collection)
        if isinstance(content, Aggregate):
            self.write(target, content.with_entries([]), node)
        elif has_type(content, LocalSetType):
            self.write(target, SET, node)
        else:
            self.write(target, first_value(self.terms, content.type), node)
        return NONE

    def store_item(self, box: Box, content: Any, part: Any) -> None:
        """Store a list or dict that differs only at the index or key ``part``. See ``Context.load_box``."""
        self.context.aliasing.history.append(Change(box, self.context.path, False))
        self.context.store_box(box, content, part)

    def map_objects(self, obj: Any, compute: Callable[[Any], Any], node: Node) -> Any:
        """Like ``map_cases``, but also split on ``Cases`` inside a box, so that ``compute`` never sees them."""
        context = self.context

        def split_box(reference: Any) -> Any:
            content = context.heap.get(reference, reference.first) if type(reference) is Box else None
            if type(content) is not Cases:
                return compute(reference)

            def with_content(case: Any) -> Any:
                context.heap = {**context.heap, reference: case}
                return compute(reference)

            return self.map_cases(content, with_content, node)

        return self.map_cases(obj, split_box, node)

    def record_stored(self, obj: Any, target: Place | Box) -> None:
        """Record that boxes were copied into a state variable, where Python would see their later changes."""
        if type(obj) is not Value and isinstance(target, Place):
            for box in self.boxes_in(obj):
                self.context.aliasing.stored.setdefault(box, target)

    def boxes_in(self, obj: Any) -> Iterator[Any]:
        content = self.peek(obj)
        if type(obj) is Box:
            yield obj
        children = content.items if type(content) is Aggregate else [case for case, _ in getattr(content, "cases", ())]
        for child in children:
            yield from self.boxes_in(child)

    def peek(self, obj: Any) -> Any:
        """Return the content of a box without recording a read, for type tests. Other objects are unchanged."""
        return self.context.heap.get(obj, obj.first) if type(obj) is Box else obj


def constant_changed(name: str, node: Node) -> ModelMistake:
    remedy = f"declare a variable: {name.removeprefix('self.').lower()} = Map(...), Set(...) or Fifo(...)"
    remedy += "; for example, Map(Election.Node, bool) is a flag for each node"
    return node.refuse(f"{name} is a constant, which no rule changes", remedy)


def _self_remedy(cls: type, declaration: Parameter | Domain[Any]) -> str:
    """Return advice for a rule that names a declaration directly instead of through ``self``."""
    for name in dir(cls):
        if inspect.getattr_static(cls, name, None) is declaration:
            return f"write self.{name}"
    return "declare it in the body of the class, and read it through self"
