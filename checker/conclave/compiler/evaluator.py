"""What all parts of a symbolic execution share: how things are read, held, converted and changed, and what is refused.

An expression stands for a value, or for something that holds one: a ``Place``, an ``Alias`` or a ``Box``. ``held`` is
what a local name keeps of it, and ``rvalue`` is the value at this moment.
"""

from __future__ import annotations

import inspect
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from enum import Enum
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.compiler.aliases import Aliases
from conclave.compiler.context import Change, Context
from conclave.compiler.conversion import (
    NO_ORDER,
    SORT_IT,
    Bound,
    Conversion,
    choose,
    convert,
    count_of,
    is_int_enum,
    member_number,
    merged,
)
from conclave.compiler.expr import Expr
from conclave.compiler.nested_loops import NestedLoops
from conclave.compiler.symbolic_values import (
    NOTHING,
    Alias,
    Box,
    Cases,
    Display,
    Frame,
    Method,
    Opaque,
    Place,
    Static,
    Stream,
    Value,
    describe,
    from_plain,
    integer,
    is_instance_type,
    is_none,
    is_of,
    seen,
    truth,
    unwrap,
)
from conclave.frontend.core import Expression, Node, Target
from conclave.language import types
from conclave.language.data_types import ClassType, LiteralType, UnionType, WideSetType, is_frozen, is_record_class
from conclave.language.domains import Domain
from conclave.language.model import Model
from conclave.language.params import Parameter
from conclave.language.warnings import ModelWarning, warn

_SIMPLE = frozenset({types.IntType, types.BoolType, types.EnumType})


class WouldFail(ModelMistake):
    """Python raises an exception here. If that is so for some cases of a value only, it is a fault where they occur."""


class Evaluator(ABC):
    """Executes the core language for one model in a ``Context``."""

    def __init__(self, model: Model, context: Context) -> None:
        self.model = model
        self.context = context
        self.terms = context.terms
        self.aliases = Aliases(context)
        self.running: list[Frame] = []
        """The functions being executed, the outermost first."""
        self.nested_loops = NestedLoops()
        self.mistakes: list[ModelMistake] | None = None
        """Where they are collected, so that the execution goes on after each."""
        self.only_looks = False
        """Whether arguments have been replaced by their values, so that they cannot be changed in place."""
        self.consumer_changes: set[int] = set()
        """The indices in ``Context.history`` of the changes by which an iterator fills a collection."""
        self.names_read: list[tuple[Frame, str]] | None = None
        """The local names that are read, while ``zip`` computes the elements of an iterator in advance."""

    def within(self, context: Context) -> Evaluator:
        """The same functions being executed, in another context."""
        other = type(self)(self.model, context)
        other.running, other.nested_loops = self.running, self.nested_loops
        return other

    @abstractmethod
    def evaluate(self, node: Expression, frame: Frame) -> Any:
        """What an expression stands for."""

    @abstractmethod
    def assign(self, target: Target, value: Any, node: Node, frame: Frame) -> None:
        """Give a target a value that is ``held``."""

    @abstractmethod
    def apply(self, callee: Any, arguments: Sequence[Any], named: dict[str, Any], node: Node) -> Any:
        """The result of a call of anything, with arguments that are ``held``."""

    @abstractmethod
    def call(self, function: Any, arguments: Sequence[Any], named: dict[str, Any], position: Position | None) -> Any:
        """What a Python function or a ``Closure`` returns. ``position``: of the call."""

    @abstractmethod
    def own_truth(self, thing: Any, node: Node) -> Any:
        """The truth value of something whose class defines it; None for all others."""

    # Messages.

    def refuse(self, problem: str, remedy: str, node: Node) -> ModelMistake:
        """A mistake at a node."""
        return ModelMistake(problem, remedy, node.position)

    def fails(self, problem: str, remedy: str, node: Node) -> ModelMistake:
        """A mistake for which Python raises an exception, too."""
        return WouldFail(problem, remedy, node.position)

    def warn(self, kind: str, problem: str, remedy: str, node: Node) -> None:
        """Tell the author of something that may not mean what it seems to."""
        warn(self.model, ModelWarning(kind, problem, remedy, node.position))

    def check(self, holds: Expr, problem: str, node: Node) -> None:
        """Here ``holds`` must be true; otherwise the model is at fault."""
        if holds is not self.terms.true:
            self.context.check(holds, problem, node.position)

    # Reading.

    def held(self, thing: Any, node: Node) -> Any:
        """What a local name keeps of something."""
        kind = type(thing)
        if kind is Place:
            if thing.type.is_scalar:
                return self.context.load(thing)
            return self.rvalue(thing, node) if is_instance_type(thing.type) else self.aliases.of(thing)
        if kind is Value:
            return thing if type(thing.type) in _SIMPLE else seen(self.terms, thing)
        if kind is Alias and (thing.type.is_scalar or is_instance_type(thing.type)):
            return self.rvalue(thing, node)
        return thing

    def rvalue(self, thing: Any, node: Node) -> Any:
        """The value of something as it is now; the items of a ``Display`` stay as they are."""
        kind = type(thing)
        if kind is Value:
            return thing if type(thing.type) in _SIMPLE else seen(self.terms, thing)
        if kind is Place:
            return seen(self.terms, self.context.load(thing))
        if kind is Box:
            return self.rvalue(self.context.inside_of(thing), node)
        if kind is Alias:
            value, warning = self.aliases.read(thing, node)
            if warning is not None:
                warn(self.model, warning)
            return seen(self.terms, value)
        if kind is Cases and any(isinstance(one, (Box, Alias, Value)) for one, _ in thing.cases):
            return merged(self.terms, [(self._case(one, when, node), when) for one, when in thing.cases])
        return thing

    def _case(self, thing: Any, when: Expr, node: Node) -> Any:
        path, self.context.path = self.context.path, self.terms.and_(self.context.path, when)
        value = self.rvalue(thing, node)
        self.context.path = path
        return value

    def frozen(self, thing: Any, node: Node) -> Any:
        """The value of something with the values of all that is in it."""
        value = self.rvalue(thing, node)
        if type(value) is Display:
            return replace(value, items=tuple(self.frozen(item, node) for item in value.items))
        if type(value) is Cases and value.cases:
            return Cases(tuple((self.frozen(one, node), when) for one, when in value.cases))
        return value

    def keep(self, node: Expression, frame: Frame) -> Any:
        """What a local name would keep of an expression."""
        return self.held(self.evaluate(node, frame), node)

    def value(self, node: Expression, frame: Frame) -> Any:
        """The value of an expression as it is now."""
        return self.rvalue(self.evaluate(node, frame), node)

    def condition(self, node: Expression, frame: Frame) -> Expr:
        """The value of a condition."""
        found: Value = self.evaluate(node, frame)
        self.context.reach(node, found.leaves[0])
        return found.leaves[0]

    def quiet(self, node: Expression, what: str, frame: Frame) -> Any:
        """As ``keep``, for an expression that must not change the state."""
        effects = self.context.effects
        value = self.keep(node, frame)
        if self.context.effects != effects:
            problem = f"{what} may change the state or disable the step"
            raise self.refuse(problem, "compute it on a line of its own before", node)
        return value

    def static(self, value: Any, node: Node) -> Any:
        """What a Python object that a name stands for means while compiling."""
        if isinstance(value, (Parameter, Domain)):
            problem = f"{node.text} is a declaration, not its value in this model"
            raise self.refuse(problem, _through_self(type(self.model), value, node.text), node)
        found = from_plain(self.terms, value)
        may_change = isinstance(value, (list, set, dict)) or (
            is_record_class(type(value)) and not is_frozen(type(value))
        )
        return Box(found, self.terms.true, node.text) if may_change and type(found) is not Opaque else found

    def box(self, content: Any) -> Box:
        """A new object that may change."""
        return Box(content, self.context.path)

    def enum_of(self, value: Any) -> type[Enum] | None:
        """The enum class that something stands for, if it is one."""
        inside = value.value if isinstance(value, Static) else None
        return inside if isinstance(inside, type) and issubclass(inside, Enum) else None

    # Decisions.

    def choose(self, condition: Expr, a: Any, b: Any) -> Any:
        """One of two things that are ``held``."""
        return choose(self.terms, condition, a, b)

    def under(self, condition: Expr, compute: Callable[[], Expr]) -> Expr:
        """What ``compute`` returns when executed only where ``condition`` holds; false where it is never executed."""
        if condition is self.terms.true:
            return compute()
        result = [self.terms.false]
        self.context.branch(condition, lambda: result.append(compute()), lambda: None)
        return result[-1]

    def where(self, condition: Expr, compute: Callable[[], Any]) -> Any:
        """The same for any result; ``NOTHING`` where it is never executed."""
        result = [NOTHING]
        self.context.branch(condition, lambda: result.append(compute()), lambda: None)
        return result[-1]

    def each(self, thing: Any, compute: Callable[[Any], Any], node: Node) -> Any:
        """What ``compute`` makes of something; of ``Cases``, what it makes of the one that occurs."""
        if type(thing) is not Cases:
            return compute(thing)
        context, failures = self.context, []

        def attempt(one: Any) -> Any:
            start = context.path
            try:
                return self.held(self.each(one, compute, node), node)
            except WouldFail as failure:
                if context.path is not start or context.base is not start:
                    raise
                failures.append(failure)
                context.check(self.terms.false, failure.problem, failure.position)
                return NOTHING

        results = [(self.where(when, lambda one=one: attempt(one)), when) for one, when in thing.cases]  # type: ignore[misc]
        if failures and len(failures) == len(results):
            raise failures[-1]
        return merged(self.terms, results)

    def holds_of(self, thing: Any, compute: Callable[[Any], Expr], node: Node) -> Expr:
        """The same for a condition."""
        found = self.each(thing, lambda one: truth(compute(one)), node)
        return self.terms.false if found is NOTHING else found.leaves[0]

    # Kinds of values.

    def convert(self, value: Any, of: types.Type, node: Node) -> Value:
        """``value`` as a value of type ``of``, with a check where that may fail."""

        def demand(holds: Expr, problem: str) -> None:
            if isinstance(problem, Bound):
                self.context.bound(holds, problem)
                self.context.cut.add(problem.cut)
            else:
                self.check(holds, problem, node)

        if type(value) is Value and value.type is of:
            return value
        try:
            return convert(self.terms, self.frozen(value, node), of, demand)
        except Conversion as problem:
            raise self.refuse(
                str(problem), SORT_IT if str(problem) == NO_ORDER else self.how_to_make(of), node
            ) from None

    def stored(self, thing: Any, of: types.Type, node: Node) -> Value:
        """``thing`` as what a part of the state holds; see ``Context.keeps_numbers``."""
        context, value = self.context, self.rvalue(thing, node)
        if isinstance(of, types.IntType) and type(value) is Cases:
            value = self.each(value, lambda one: self._as_number(one, of, node), node)
        inside = value.type if isinstance(value, Value) else None
        inside = inside.of if isinstance(inside, types.OptionalType) else inside
        if not isinstance(of, types.IntType) or inside is None:
            return self.convert(value, of, node)
        if is_int_enum(inside):
            value = integer(self.number(value, node))
            inside = value.type
        if not context.keeps_numbers or not isinstance(inside, types.IntType):
            before = len(context.checks)
            found = self.convert(value, of, node)
            context.leaves_range |= len(context.checks) > before
            return found
        leaf, terms = self.convert(value, inside, node).leaf, self.terms
        holds = terms.and_(terms.le(terms.int(of.least), leaf), terms.le(leaf, terms.int(of.most)))
        context.check(holds, f"a number leaves {of}", node.position, is_assertion=True)
        return Value(of, (leaf,))

    def _as_number(self, value: Any, of: types.Type, node: Node) -> Value:
        value = value.base or value if isinstance(value, Opaque) else value
        if not isinstance(value, Value) or isinstance(value.type, types.BoolType):
            raise self.fails(f"{describe(value)} is no value of {of}", self.how_to_make(of), node)
        return integer(self.number(value, node))

    def how_to_make(self, of: types.Type) -> str:
        """The remedy where a value of the type is needed."""
        inner = of.of if isinstance(of, types.OptionalType) else of
        inner = inner.variants[0] if isinstance(inner, UnionType) else inner
        if isinstance(inner, types.EnumType):
            return f"write a member: {inner}.{inner.members[0].name}"
        if isinstance(inner, ClassType):
            return f"make one: {'' if inner.cls is tuple else inner}({', '.join(['...'] * len(inner.names))})"
        if isinstance(inner, types.RecordType):
            names = [name for name in dir(type(self.model)) if self._declares(name, inner)]
            fields = ", ".join(f"{field}=..." for field in inner.names)
            return f"make one: self.{names[0] if names else '...'}({fields})"
        if isinstance(inner, types.IntType):
            return f"a value of {of} is needed here; // divides whole numbers, and int(...) makes one of a truth value"
        if isinstance(inner, types.SetType):
            return f"a value of {of} is needed here; the empty one is set()"
        return f"a value of {of} is needed here"

    def _declares(self, name: str, of: types.Type) -> bool:
        """Whether an attribute of the model's class is a declaration of this type."""
        value = inspect.getattr_static(type(self.model), name, None)
        return isinstance(value, Domain) and name not in self.model.variables and self.model._resolve(value) == of

    def fits(self, value: Any, of: types.Type, node: Node) -> tuple[Value | None, Expr]:
        """``value`` as a value of type ``of`` (None if it never is one), and whether it is one."""
        demands: list[Expr] = []

        def demand(holds: Expr, problem: str) -> None:
            demands.extend([] if isinstance(problem, Bound) else [holds])

        try:
            got = convert(self.terms, self.frozen(value, node), of, demand)
        except Conversion:
            return None, self.terms.false
        return got, self.terms.and_(*demands)

    def present(self, base: Any, problem: str, node: Node) -> Any:
        """What an optional value or place holds; None is a fault of the model. Others stand for themselves."""
        if is_none(base):
            raise self.fails(problem, "ask for None before: if ... is not None", node)
        if not is_of(base, types.OptionalType) or is_instance_type(base.type):
            return base
        inner: Any
        if isinstance(base, Value) or base.type.is_scalar:
            inner, is_there = unwrap(self.terms, self.rvalue(base, node))
        else:
            place = base.place if isinstance(base, Alias) else base
            inside = place.part(base.type.of, 1, place.text)._replace(optional=True, depth=place.depth)
            if isinstance(base, Alias):
                copy, is_there = unwrap(self.terms, self.aliases.shown(base, node))
                inner = self.aliases.part(base, inside, copy)
                if self.aliases.is_live(base) is self.terms.true:
                    self.aliases.wake(inner)
            else:
                inner, is_there = inside, self.context.load(place.part(types.BoolType(), 0, place.text)).leaf
        self.check(is_there, problem, node)
        return inner

    def whole(self, value: Any, node: Node) -> Any:
        """An operand: of an optional set (and the like) what it holds."""
        if isinstance(value, Value) and not value.type.is_scalar:
            return self.present(value, "None as an operand", node)
        return value

    def number(self, thing: Any, node: Node) -> Expr:
        """A number; truth values count as 0 and 1, and None is a fault of the model."""
        if type(thing) is Value and type(thing.type) is types.IntType:  # as most are
            return thing.leaves[0]
        value = self.rvalue(thing, node)
        if type(value) is Cases:
            found = self.each(value, lambda one: integer(self.number(one, node)), node)
            return self.terms.int(0) if found is NOTHING else found.leaves[0]
        if isinstance(value, Opaque) and isinstance(value.value, int):
            value = value.base
        remedy = "compute with numbers only"
        if isinstance(value, Value):
            of = value.type.of if isinstance(value.type, types.OptionalType) else value.type
            if isinstance(of, (types.IntType, types.BoolType)) or is_int_enum(of):
                value = value if of is value.type else self.present(value, "None where a number is needed", node)
                return (
                    member_number(self.terms, value)
                    if isinstance(of, types.EnumType)
                    else self.terms.number(value.leaf)
                )
            if isinstance(of, types.CounterType):
                remedy = f"it is known by its distance from others only: compare two of {value.type}"
        refuse = self.fails if is_none(value) else self.refuse
        raise refuse(f"{describe(value)} where a number is needed", remedy, node)

    def truth(self, thing: Any, node: Node) -> Expr:
        """The truth of a value, as Python has it."""
        if type(thing) is Value and type(thing.type) is types.BoolType:  # as most are
            return thing.leaves[0]
        of = thing.type if isinstance(thing, Alias) else None
        if isinstance(of, types.OptionalType) and isinstance(of.of, types.RecordType):
            thing = self.aliases.shown(thing, node)  # no change in place makes a record None
        terms, value = self.terms, self.rvalue(thing, node)
        if isinstance(value, Cases):
            return self.holds_of(value, lambda one: self.truth(one, node), node)
        value = self.own_truth(value, node) or value
        if isinstance(value, Value):
            return self._truth_of_value(value, node)
        if value is NOTHING:  # the method always raises an exception
            return terms.false
        if isinstance(value, Display):
            return (
                terms.true if value.kind == "record" else terms.lt(terms.int(0), count_of(terms, value.entries(terms)))
            )
        if isinstance(value, Static) and isinstance(value.value, str | float | range | None):
            return terms.bool(bool(value.value))
        remedy = f"call it: {node.text}(...)" if isinstance(value, Method) else "write a condition"
        if isinstance(value, Stream):
            remedy = "did you forget all(...) or any(...)? To test for elements, write len(list(...)) > 0"
        raise self.refuse(f"{describe(value)} used as a truth value", remedy, node)

    def _truth_of_value(self, value: Value, node: Node) -> Expr:
        terms, of = self.terms, value.type
        if isinstance(of, types.BoolType):
            return value.leaf
        if isinstance(of, WideSetType):
            return terms.or_(*value.leaves)
        if isinstance(of, (types.IntType, types.SetType, types.BagType)):
            return terms.not_(terms.eq(value.leaf, terms.int(0)))
        if isinstance(of, types.FifoType):
            return terms.lt(terms.int(0), terms.length(value.leaf))
        if isinstance(of, (types.RecordType, types.MapType)):
            return terms.true
        inner, present = unwrap(terms, value) if isinstance(of, types.OptionalType) else (value, None)
        if isinstance(inner.type, (types.EnumType, LiteralType)):
            truths = [terms.bool(bool(one)) for one in inner.type.values()]
            if present is not None or isinstance(inner.type.first, int | str):
                return terms.and_(present or terms.true, terms.pick(inner.leaf, truths))
        elif present is not None:
            return terms.and_(present, self._truth_of_value(inner, node))
        remedy = (
            "compare it with a member" if isinstance(of, types.EnumType) else "compare it: with None, or with a value"
        )
        raise self.refuse(f"{describe(value)} used as a truth value", remedy, node)

    # Changing.

    def changeable(self, thing: Any, node: Node) -> Place | Box:
        """Where changes of something go; raises ``ModelMistake`` where it cannot change."""
        if isinstance(thing, Alias):
            return self.aliases.place(thing, node)
        if isinstance(thing, Place):
            return thing
        if not isinstance(thing, Box):
            remedy = "change a copy, and assign that: new = old.copy()"
            if isinstance(thing, Display) and thing.kind in ("tuple", "record"):
                remedy = "make a new one" + (": dataclasses.replace(old, field=...)" if thing.kind == "record" else "")
            raise self.refuse(f"{node.text} changes {describe(thing)} that cannot change", remedy, node)
        if thing.constant is not None:
            remedy = (
                f"declare a variable: {thing.constant.removeprefix('self.').lower()} = Map(...), Set(...) or Fifo(...)"
            )
            raise self.refuse(f"{thing.constant} is a constant, which no rule changes", remedy, node)
        if thing in self.context.stored:
            problem = f"{node.text} changes {describe(thing)} that a variable has been given a copy of"
            raise self.refuse(problem, "assign it to the variable after the last change, or assign a .copy()", node)
        return thing

    def _note(self, change: Change, node: Node) -> None:
        if (warning := self.aliases.note(change, node)) is not None:
            warn(self.model, warning)

    def write(self, target: Place | Box, value: Any, node: Node, in_place: bool = True) -> None:
        """Let a part of the state or a box hold another value."""
        context = self.context
        self._note(Change(target, context.path, in_place), node)
        if isinstance(target, Place):
            context.store(target, self.stored(value, target.type, node), node.position)
            if type(value) in (Alias, Box):
                self.aliases.share(target, value)
            self.note_stored(value, target)
        else:
            context.refill(target, value)

    def update(self, target: Place | Box, k: int, change: Callable[[Expr], Expr], node: Node) -> None:
        """Replace leaf ``k`` of a part of the state, or of the value in a box, by a function of what it holds."""
        context = self.context
        self._note(Change(target, context.path, True), node)
        if isinstance(target, Place):
            context.update(target, k, change, node.position)
        else:
            of, leaves = context.inside_of(target)
            context.refill(target, Value(of, (*leaves[:k], change(leaves[k]), *leaves[k + 1 :])))

    def assign_inside(self, box: Box, content: Any, part: Any) -> None:
        """Let a box hold a list or dict in which one index or key has another value; see ``Context.inside_of``."""
        self.context.history.append(Change(box, self.context.path, False))
        self.context.refill(box, content, part)

    def each_object(self, thing: Any, compute: Callable[[Any], Any], node: Node) -> Any:
        """As ``each``; while ``compute`` runs, a box that it is given holds no ``Cases``."""
        context = self.context

        def settled(one: Any) -> Any:
            content = context.heap.get(one, one.first) if type(one) is Box else None
            if type(content) is not Cases:
                return compute(one)

            def holding(case: Any) -> Any:
                context.heap = {**context.heap, one: case}
                return compute(one)

            return self.each(content, holding, node)

        return self.each(thing, settled, node)

    def note_stored(self, thing: Any, target: Place | Box) -> None:
        """Note that objects have been copied into a variable, in which Python would see their later changes."""
        if type(thing) is not Value and isinstance(target, Place):
            for box in self.boxes_in(thing):
                self.context.stored.setdefault(box, target)

    def boxes_in(self, thing: Any) -> Iterator[Any]:
        """The boxes that can be reached from something."""
        content = self.peek(thing)
        if type(thing) is Box:
            yield thing
        for one in content.items if type(content) is Display else [one for one, _ in getattr(content, "cases", ())]:
            yield from self.boxes_in(one)

    def peek(self, thing: Any) -> Any:
        """What a box holds, only to tell what kind of thing it is; anything else as it is."""
        return self.context.heap.get(thing, thing.first) if type(thing) is Box else thing


def _through_self(cls: type, declaration: Parameter | Domain[Any], written: str) -> str:
    """How a rule gets at a declaration that it names directly."""
    for name in dir(cls):
        if inspect.getattr_static(cls, name, None) is declaration:
            return f"write self.{name}"
    name = written.rpartition(".")[2]
    if not name.isidentifier():
        return "declare it in the body of the class, and read it through self"
    name = name[0].upper() + name[1:] if isinstance(declaration, Domain) else name
    while hasattr(cls, name):
        name += "_"
    return f"add the line {name} = {written} to the body of the class, and write self.{name}"
