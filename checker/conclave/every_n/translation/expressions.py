"""Expressions of a model's Python as terms over an unknown number of nodes."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from enum import Enum
from itertools import pairwise
from types import FunctionType, ModuleType
from typing import Any

import z3

from conclave.base.errors import ModelMistake, Position
from conclave.every_n.translation import queues
from conclave.every_n.translation.changes import Access, Keys, Round, Write, value_after
from conclave.every_n.translation.evidence import Branch, Chosen, Exactly, Summed, Witness
from conclave.every_n.translation.majorities import most
from conclave.every_n.translation.places import SELF, Count, Elements, ForEach, Frame, Method, Place
from conclave.every_n.translation.records import AnyKind, Fields, OneOf, RecordKind, parts_of, place_of_field
from conclave.every_n.translation.ring import reached
from conclave.every_n.translation.sets import OF_SETS, as_sets, for_all, is_set, joined
from conclave.every_n.translation.signature import (
    ANY,
    COPIES,
    FALSE,
    TOLD,
    TRUE,
    Kind,
    Leaf,
    N,
    Term,
    as_term,
    is_term,
    known,
    members_of,
    within,
)
from conclave.every_n.translation.vocabulary import Variable, Vocabulary
from conclave.language.domains import Domain, Record
from conclave.language.party import OneParty
from conclave.smt.solvers import check

_ARITHMETIC: dict[type[ast.operator], Callable[[Any, Any], Any]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.FloorDiv: operator.floordiv,
    ast.Mod: operator.mod,
}
_ORDER: dict[type[ast.cmpop], Callable[[Any, Any], Any]] = {
    ast.Lt: operator.lt,
    ast.LtE: operator.le,
    ast.Gt: operator.gt,
    ast.GtE: operator.ge,
}
_NEGATED = (ast.NotEq, ast.IsNot, ast.NotIn)


class Expressions:
    """Where an execution stands: what has been written, on which path, and in which loops."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self.vocabulary = vocabulary
        self.writes: dict[str, tuple[Write, ...]] = {}
        self.path: Term = TRUE
        self.enabled: Term = TRUE
        self.demands: list[tuple[Term, Position | None]] = []  # all that ``enabled`` consists of, each with its place
        self.rounds: tuple[Round, ...] = ()
        self.accesses: list[Access] = []
        self.looks_only = False
        self.is_over = False  # the step is never possible
        self.running: list[Any] = []
        self.branches: list[Branch] = []

    # Names of their own, and what nobody knows.

    def fresh(self, name: str, kind: Kind) -> Term:
        """A constant of a type that stands for a value which is not known."""
        return self.vocabulary.variable(f"{name}!{next(self.vocabulary.numbers)}", kind)

    def some(self, name: str, kind: AnyKind) -> tuple[Any, tuple[Term, ...]]:
        """A value of a type that is not known, and the constants that it consists of."""
        parts = tuple(self.fresh(name, part) for part in kind.parts)
        return kind.value(parts), parts

    def anything(self, sort: Any, is_told: bool = False) -> Term:
        """Some value, another one in each round of the loops that are under way.

        is_told: what is demanded of it leaves only one, or others that come to the same.
        """
        variables = [one.variable for one in self.rounds]
        name = f"{TOLD if is_told else ANY}{next(self.vocabulary.numbers)}"
        if not variables:
            return z3.Const(name, sort)
        return z3.Function(name, *(variable.sort() for variable in variables), sort)(*variables)

    def witness(self, value: Term, meaning: Exactly | Summed | Chosen) -> Term:
        """Note what an open value is in Python."""
        self.vocabulary.witnesses[value.decl().name()] = Witness(value.children(), meaning)
        return value

    def demand_choice(self, value: Term, kind: Kind, condition: Term) -> None:
        """Demand what leaves only one value for an open one, or others that come to the same."""
        variable = self.vocabulary.variable(f"{value.decl().name().replace('!', ' ')} chosen", kind)
        self.witness(value, Chosen(variable, z3.substitute(condition, (value, variable))))
        self.demand(condition)

    def branch(self, node: ast.AST, frame: Frame, *conditions: Term, is_code: bool = True) -> None:
        """Note that Python gets here."""
        where = z3.And(self.enabled, *(one.inside for one in self.rounds), self.path, *conditions)
        self.branches.append(Branch(where, frame.source.position(node), node, is_code))

    @contextmanager
    def looking(self) -> Iterator[None]:
        """While something is evaluated that Python may not evaluate, or more than once: it must not change anything."""
        before, self.looks_only = self.looks_only, True
        try:
            yield
        finally:
            self.looks_only = before

    @contextmanager
    def where(self, *conditions: Term) -> Iterator[None]:
        """While something is evaluated that Python evaluates only if some conditions are true."""
        before, self.path = self.path, z3.And(self.path, *conditions)
        yield
        self.path = before

    # States.

    def read(self, leaf: Leaf, keys: Keys, made: Sequence[Write] | None = None) -> Any:
        """What a variable holds here, or after some writes; a Python value where that never changes."""
        if leaf.name in self.vocabulary.constants:
            found = self.vocabulary.constants[leaf.name]
        else:
            self.accesses.append(Access(leaf, keys, None, self.path))
            found = value_after(leaf, self.writes.get(leaf.name, ()) if made is None else made, keys)
        return found > 0 if leaf.value is COPIES else found

    def value(self, node: ast.expr, frame: Frame) -> Any:
        """The value of an expression, read where it is a place."""
        return self.loaded(self.evaluate(node, frame), node, frame)

    def loaded(self, value: Any, node: ast.AST, frame: Frame) -> Any:
        """What a place holds; any other value as it is."""
        if isinstance(value, Method):
            frame.refuse(f"{ast.unparse(node)}, which is no value,", node)
        if not isinstance(value, Place):
            return value
        if value.is_set or value.is_queue:
            return self.listed(value)
        if not value.is_value:
            frame.refuse("a whole map or network as a value", node)
        parts = [self.read(leaf, value.keys) for leaf in value.leaves]
        return parts[0] if isinstance(value.kind, Kind) else value.kind.value([as_term(part) for part in parts])

    def parts(self, kind: AnyKind, value: Any, node: ast.AST, frame: Frame) -> tuple[Term, ...]:
        """The simple values that a value of a type consists of."""
        try:
            return parts_of(kind, value)
        except TypeError:
            return frame.refuse(ast.unparse(node), node)

    def term(self, value: Any, node: ast.AST, frame: Frame) -> Term:
        """A simple value as a term."""
        try:
            return as_term(value)
        except TypeError:
            return frame.refuse(ast.unparse(node), node)

    def truth(self, node: ast.expr, frame: Frame) -> Term:
        """The truth of a condition."""
        return self.truth_of(self.value(node, frame), node, frame)

    def truth_of(self, value: Any, node: ast.AST, frame: Frame) -> Term:
        """Whether Python takes a value for true."""
        if self._count(value) is not None:
            return self.counted(value > 0)
        if isinstance(value, Fields):
            frame.refuse(f"{ast.unparse(node)}, which is no truth value,", node, "compare it with None")
        if isinstance(value, Elements):  # such as all messages of a link: whether there are any
            element, parts = self.some("x", value.kind)
            return z3.Exists(list(parts), value.holds(element))
        if not is_term(value):
            if not is_plain(value):
                frame.refuse(f"{ast.unparse(node)} as a condition", node, "compare it with something")
            return as_term(bool(value))
        if z3.is_add(value):  # which is never None
            return value != 0
        if not z3.is_bool(value):
            frame.refuse(f"{ast.unparse(node)}, which is no truth value,", node, "compare it with something")
        return value

    def kind(self, declared: Domain[Any]) -> Any:
        """A declared simple type."""
        raise NotImplementedError

    def demand(self, condition: Term, position: Position | None = None) -> None:
        """The step is possible only if a condition is true here."""
        raise NotImplementedError

    def write(self, leaf: Leaf, write: Write, node: ast.AST, frame: Frame) -> None:
        """Change a variable."""
        raise NotImplementedError

    # Expressions, by the kind of their syntax.

    def evaluate(self, node: ast.expr, frame: Frame) -> Any:
        """What an expression stands for."""
        method = getattr(self, f"_{type(node).__name__.lower()}", None)
        if method is None:
            frame.refuse(ast.unparse(node), node)
        return method(node, frame)

    def _constant(self, node: ast.Constant, frame: Frame) -> Any:
        return node.value

    def _tuple(self, node: ast.Tuple, frame: Frame) -> Any:
        return tuple(self.value(part, frame) for part in node.elts)

    def _set(self, node: ast.Set, frame: Frame) -> Any:
        return OneOf(self.value(part, frame) for part in node.elts)

    def _name(self, node: ast.Name, frame: Frame) -> Any:
        if node.id in frame.names:
            found = frame.names[node.id]
            if isinstance(found, ModelMistake):  # a parameter that cannot be translated matters only where it is used
                raise found
            return found
        if node.id in frame.source.local_names:
            frame.refuse(f"{node.id}, which may have no value here,", node, "give it one before")
        try:
            return frame.source.outer(node.id)
        except KeyError:
            return frame.refuse(node.id, node)

    def _attribute(self, node: ast.Attribute, frame: Frame) -> Any:
        if ast.unparse(node.value) == "super()" and frame.source.written_in is not None:
            order = self.vocabulary.cls.__mro__
            after = order[order.index(frame.source.written_in) + 1 :]
            return Method(next((vars(one)[node.attr] for one in after if node.attr in vars(one)), None))
        base = self.evaluate(node.value, frame)
        if isinstance(base, Fields) and node.attr in base.kind.fields:
            return base.field(node.attr)
        if isinstance(base, Place) and base.is_queue:
            return Method(place=base, name=node.attr)
        if isinstance(base, Place) and base.is_value and isinstance(base.kind, RecordKind):
            if node.attr not in base.kind.fields:
                frame.refuse(ast.unparse(node), node)
            place, shift = place_of_field(base.kind, node.attr), int(base.kind.is_optional)
            return Place(base.leaves[shift:][place], base.kind.fields[node.attr], base.keys)
        if isinstance(base, Place) and base.is_value and not isinstance(base.kind, RecordKind):
            base = self.loaded(base, node.value, frame)
        if isinstance(base, Enum) or (is_term(base) and isinstance(base, z3.DatatypeRef)):
            return self._of_member(base, node, frame)
        if isinstance(base, Place):
            return Method(place=base, name=node.attr)
        if isinstance(base, ModuleType) or _is_enum(base):
            return getattr(base, node.attr)
        if base is not SELF:
            frame.refuse(ast.unparse(node), node)
        found = self.vocabulary.attribute(node.attr)
        if isinstance(found, Variable):
            return Place(found.leaves, found.kind)
        if isinstance(found, Record):
            return found
        if isinstance(found, Domain):
            kind = self.kind(found)
            if isinstance(found, OneParty):
                return kind.low
            return Elements(kind, kind.holds, is_in_order=isinstance(kind, Kind) and kind.sort == z3.IntSort())
        if isinstance(found, FunctionType):
            return Method(found)
        if isinstance(found, bool | int | str | tuple | Enum) or is_term(found) or _is_enum(found):
            return found
        return frame.refuse(ast.unparse(node), node)

    def _of_member(self, member: Any, node: ast.Attribute, frame: Frame) -> Any:
        """The value or the name of a member of an Enum."""
        if node.attr not in ("value", "name"):
            frame.refuse(ast.unparse(node), node)
        if isinstance(member, Enum):
            return getattr(member, node.attr)
        members = members_of(member.sort())
        values = [getattr(one, node.attr) for one in members]
        if not all(isinstance(one, int) and not isinstance(one, bool) for one in values):
            frame.refuse(f"{ast.unparse(node)}, which is no number,", node, "compare the member itself")
        found = z3.IntVal(values[-1])
        for one, value in zip(members[:-1], values[:-1], strict=True):
            found = z3.If(member == as_term(one), z3.IntVal(value), found)
        return found

    def _listcomp(self, node: ast.ListComp, frame: Frame) -> Any:
        """A value for each node, or for each of some known numbers, as initial values are given."""
        made, name, names = node.generators[0], node.generators[0].target, frame.names
        over = self.evaluate(made.iter, frame)
        if len(node.generators) > 1 or made.ifs or not isinstance(name, ast.Name):
            frame.refuse(ast.unparse(node), node)
        if isinstance(over, tuple) and not isinstance(over, OneOf):
            found = []
            for one in over:
                frame.names = {**names, name.id: one}
                found.append(self.value(node.elt, frame))
            frame.names = names
            return tuple(found)
        kind = over.kind if isinstance(over, Elements) else None
        if not isinstance(kind, Kind) or kind.low is None or known(kind.high - kind.low == N) is not True:
            frame.refuse(ast.unparse(node), node)
        node_ = self.fresh(name.id, over.kind.parts[0])
        frame.names = {**names, name.id: node_}
        return ForEach(node_, self.value(node.elt, frame), kind.low)

    def _setcomp(self, node: ast.SetComp, frame: Frame) -> Any:
        """``{j for j in self.Node if ...}``: those elements of which the conditions are true here."""
        made, name = node.generators[0], node.generators[0].target
        over = self.listed(self.evaluate(made.iter, frame))
        is_choice = isinstance(name, ast.Name) and isinstance(node.elt, ast.Name) and node.elt.id == name.id
        if (
            not isinstance(over, Elements)
            or not isinstance(name, ast.Name)
            or not is_choice
            or len(node.generators) > 1
        ):
            frame.refuse(ast.unparse(node), node, "choose among the elements of a type: {j for j in self.Node if ...}")
        element, parts = self.some(name.id, over.kind)
        inside, names, rounds = over.holds(element), frame.names, self.rounds
        frame.names = {**names, name.id: element}
        self.rounds = (*rounds, *(Round(part, inside) for part in parts))
        with self.looking():
            chosen = z3.And(inside, *(self.truth(one, frame) for one in made.ifs))
        frame.names, self.rounds = names, rounds

        def holds(one: Any) -> Term:
            return z3.substitute(chosen, *zip(parts, parts_of(over.kind, one), strict=True))

        return Elements(over.kind, holds, over.may_repeat)

    def listed(self, of: Any) -> Any:
        """The elements of a set; anything else as it is."""
        raise NotImplementedError

    def _subscript(self, node: ast.Subscript, frame: Frame) -> Any:
        base, key = self.evaluate(node.value, frame), self.value(node.slice, frame)
        if isinstance(base, tuple) and not isinstance(base, OneOf) and isinstance(key, int):
            if not -len(base) <= key < len(base):
                frame.refuse(f"{ast.unparse(node)}, which is not there,", node)
            return base[key]
        if isinstance(base, Place) and base.is_queue:
            return queues.element_at(self, base, self.term(key, node, frame))
        if not isinstance(base, Place) or base.is_set or base.leaf.is_network:
            frame.refuse(ast.unparse(node), node)
        return Place(base.leaves, base.kind, (*base.keys, *self.key(base, key, node, frame)))

    def key(self, place: Place, key: Any, node: ast.AST, frame: Frame) -> Keys:
        """A value as the next key of a place, or as its last ones if it is an element or a message."""
        if place.is_value:
            frame.refuse(ast.unparse(node), node)
        is_inside = place.is_set or (place.leaf.is_network and len(place.keys) == 2)
        found = self.parts(place.kind, key, node, frame) if is_inside else (self.term(key, node, frame),)
        if any(one.sort() != kind.sort for one, kind in zip(found, place.leaf.keys[len(place.keys) :], strict=False)):
            frame.refuse(f"{ast.unparse(node)}, which has another type than the keys of {place.leaf.title},", node)
        return found

    def _boolop(self, node: ast.BoolOp, frame: Frame) -> Any:
        is_or = isinstance(node.op, ast.Or)
        found: list[Term] = []
        for k, part in enumerate(node.values):
            with self.where(*(z3.Not(one) if is_or else one for one in found)):  # otherwise Python looks no further
                if found:
                    self.branch(part, frame)
                value = self.value(part, frame)
            if not is_term(value) and not found and (bool(value) is is_or or k == len(node.values) - 1):
                return value
            if not isinstance(value, bool) and not (is_term(value) and z3.is_bool(value)) and (found or is_term(value)):
                frame.refuse(f"{ast.unparse(part)} beside and / or", part, "write a comparison there")
            truth = known(value) if is_term(value) else bool(value)
            if truth is is_or:
                return is_or
            if truth is None:
                found.append(value)
        return not is_or if not found else (z3.Or if is_or else z3.And)(found)

    def _operand(self, value: Any, node: ast.expr, frame: Frame) -> Term:
        """A truth value; of others it would matter which they are."""
        if not isinstance(value, bool) and not (is_term(value) and z3.is_bool(value)):
            frame.refuse(f"{ast.unparse(node)}, which is no truth value,", node, "write a comparison there")
        return as_term(value)

    def _unaryop(self, node: ast.UnaryOp, frame: Frame) -> Any:
        if isinstance(node.op, ast.Not):
            truth = self.truth(node.operand, frame)
            found = known(truth)
            return z3.Not(truth) if found is None else not found
        value = self.value(node.operand, frame)
        if not isinstance(node.op, ast.USub) or not is_number(value):
            frame.refuse(ast.unparse(node), node)
        return -value

    def _ifexp(self, node: ast.IfExp, frame: Frame) -> Any:
        condition = self.truth(node.test, frame)
        truth = known(condition)
        if truth is not None:
            return self.value(node.body if truth else node.orelse, frame)
        with self.where(condition):
            self.branch(node.body, frame)
            one = self.value(node.body, frame)
        with self.where(z3.Not(condition)):
            self.branch(node.orelse, frame)
            other = self.value(node.orelse, frame)
        return self.choose(condition, one, other, node, frame)

    def choose(self, condition: Term, one: Any, other: Any, node: ast.AST, frame: Frame) -> Any:
        """One of two values."""
        truth = known(condition)
        if truth is not None or one is other:
            return one if truth is not False else other
        if (sets := as_sets(self, one, other)) is not None:
            return joined(*sets, lambda *elements: z3.If(condition, *elements))
        record = next((value.kind.optional for value in (one, other) if isinstance(value, Fields)), None)
        if record is not None:
            pairs = zip(*(self.parts(record, value, node, frame) for value in (one, other)), strict=True)
            return record.value([z3.If(condition, *pair) for pair in pairs])
        a, b = self.term(one, node, frame), self.term(other, node, frame)
        if a.sort() != b.sort():
            frame.refuse("a choice between values of different types", node)
        return z3.If(condition, a, b)

    def _binop(self, node: ast.BinOp, frame: Frame) -> Any:
        return self.combine(node.op, self.value(node.left, frame), self.value(node.right, frame), node, frame)

    def combine(self, op: ast.operator, a: Any, b: Any, node: ast.AST, frame: Frame) -> Any:
        """The value of a sum and the like."""
        if is_set(a) and isinstance(b, OneOf) and isinstance(op, ast.BitOr | ast.Sub):
            for one in b:
                a = z3.Store(a, self.term(one, node, frame), TRUE if isinstance(op, ast.BitOr) else FALSE)
            return a
        if type(op) in OF_SETS and (sets := as_sets(self, a, b)) is not None:
            return joined(*sets, OF_SETS[type(op)])
        if type(op) not in _ARITHMETIC or not (is_number(a) and is_number(b)):
            return frame.refuse(ast.unparse(node), node)
        if not is_term(a) and not is_term(b):
            if b == 0 and isinstance(op, ast.Mod | ast.FloorDiv):
                frame.refuse("a division by zero", node)
            return _ARITHMETIC[type(op)](a, b)
        if isinstance(op, ast.Add | ast.Sub) or (isinstance(op, ast.Mult) and not (is_term(a) and is_term(b))):
            return _ARITHMETIC[type(op)](a, b)
        if isinstance(op, ast.Mod) and is_term(b) and b.eq(N):
            self.vocabulary.has_ring = True
            if (end := reached(a)) is not None:
                return end
            if self.is_within(a, -N, 2 * N):  # nothing is left open, which would make it hard to find
                return z3.If(a < 0, a + N, z3.If(a < N, a, a - N))
            return z3.If(
                z3.And(a >= 0, a < N),
                a,
                z3.If(z3.And(a >= N, a < 2 * N), a - N, z3.If(z3.And(a < 0, a >= -N), a + N, a % N)),
            )
        if isinstance(op, ast.Mod | ast.FloorDiv) and isinstance(b, int) and b > 0:
            return a % b if isinstance(op, ast.Mod) else a / b  # of integers; rounds down, as Python does
        return frame.refuse(ast.unparse(node), node)

    def is_within(self, a: Term, low: Term, high: Term) -> bool:
        """Whether a number is between two others whatever it is made of, by the types of that."""
        solver = z3.SimpleSolver()
        solver.set("rlimit", 100_000)
        solver.add(*self.vocabulary.typing(a), z3.Not(z3.And(low <= a, a < high)))
        kinds = ((one, self.vocabulary.kinds.get(one.decl().name())) for one in within(a) if z3.is_const(one))
        solver.add(*(kind.holds(one) for one, kind in kinds if kind is not None))
        return bool(check(solver) == z3.unsat)

    def _compare(self, node: ast.Compare, frame: Frame) -> Any:
        values = [self.evaluate(node.left, frame), self.evaluate(node.comparators[0], frame)]
        with self.looking():  # of a < b < c, Python looks at c only if a < b
            values += [self.evaluate(one, frame) for one in node.comparators[1:]]
        found = [self._related(op, a, b, node, frame) for op, (a, b) in zip(node.ops, pairwise(values), strict=True)]
        for one in found:
            if is_term(one) and any(z3.is_int_value(part) and abs(part.as_long()) > 2 for part in within(one)):
                self.branch(node, frame, one, is_code=False)
                self.branch(node, frame, z3.Not(one), is_code=False)
        return found[0] if len(found) == 1 else z3.And([self.term(one, node, frame) for one in found])

    def _related(self, op: ast.cmpop, a: Any, b: Any, node: ast.Compare, frame: Frame) -> Any:
        if isinstance(op, ast.In | ast.NotIn):
            found = self._is_in(self.loaded(a, node, frame), b, node, frame)
        else:
            a, b = self.loaded(a, node, frame), self.loaded(b, node, frame)
            if type(op) in _ORDER:
                return self._in_order(op, a, b, node, frame)
            is_one_only = any(one is None or isinstance(one, bool | Enum) for one in (a, b))
            if isinstance(op, ast.Is | ast.IsNot) and not is_one_only:
                frame.refuse("is", node, "write == or !=")
            found = self.equal(a, b, node, frame)
        if not isinstance(op, _NEGATED):
            return found
        return z3.Not(found) if is_term(found) else not found

    def _is_in(self, a: Any, b: Any, node: ast.AST, frame: Frame) -> Any:
        if isinstance(b, Place) and b.is_queue:
            b = self.listed(b)
        if isinstance(b, Elements):
            parts = self.parts(b.kind, a, node, frame)
            is_fit = all(one.sort() == kind.sort for one, kind in zip(parts, b.kind.parts, strict=True))
            if not is_fit:
                frame.refuse(ast.unparse(node), node)
            can_be_none = isinstance(a, Fields) and len(parts) == len(a.inner)  # which is not in there
            return z3.And(a.is_some if can_be_none else TRUE, b.holds(b.kind.value(parts)))
        if isinstance(b, Place) and b.is_value:
            b = self.loaded(b, node, frame)
        if is_set(b):
            return z3.Select(b, self.term(a, node, frame))
        if isinstance(b, Place) and b.is_set:
            return self.read(b.leaf, (*b.keys, *self.key(b, a, node, frame)))
        if not isinstance(b, tuple):
            frame.refuse(ast.unparse(node), node)
        found = [self.equal(a, one, node, frame) for one in b]
        return z3.Or([self.term(one, node, frame) for one in found]) if found else False

    def equal(self, a: Any, b: Any, node: ast.AST, frame: Frame) -> Any:
        """Whether two values are equal."""
        if (sets := as_sets(self, a, b)) is not None:
            return for_all(self, joined(*sets, operator.eq))
        for one in (a, b):
            if not (is_term(one) or isinstance(one, Fields) or (is_plain(one) and not isinstance(one, OneOf))):
                frame.refuse(f"{ast.unparse(node)}, a comparison of more than simple values,", node)
        if not is_term(a) and not is_term(b):
            return a == b if not isinstance(a, Fields) and not isinstance(b, Fields) else self._same(a, b, node, frame)
        if (a is None or b is None) and not (z3.is_int(b) if a is None else z3.is_int(a)):
            return False
        one, other = self.term(a, node, frame), self.term(b, node, frame)
        if one.sort() != other.sort():
            frame.refuse("a comparison of values of different types", node)
        return self.counted(one == other)

    def _same(self, a: Any, b: Any, node: ast.AST, frame: Frame) -> Any:
        """Whether two records, one of which may be None, are equal."""
        one, other = (b, a) if a is None else (a, b)
        if other is None:
            return z3.Not(one.is_some)
        pairs = zip(*(self.parts(one.kind.optional, value, node, frame) for value in (one, other)), strict=True)
        return z3.And([x == y for x, y in pairs])

    def _in_order(self, op: ast.cmpop, a: Any, b: Any, node: ast.AST, frame: Frame) -> Any:
        if (sets := as_sets(self, a, b)) is not None:
            one, other = sets if isinstance(op, ast.LtE | ast.Lt) else sets[::-1]
            is_inside = for_all(self, joined(one, other, z3.Implies))
            is_proper = isinstance(op, ast.Lt | ast.Gt)
            return z3.And(is_inside, z3.Not(for_all(self, joined(one, other, operator.eq)))) if is_proper else is_inside
        if not (is_number(a) and is_number(b)):
            frame.refuse(ast.unparse(node), node)
        self.vocabulary.ordered |= {kind for kind in map(self.vocabulary.kind_of, (a, b)) if kind is not None}
        kind = self.vocabulary.kind_of(a) if is_term(a) and z3.is_const(a) else None
        if isinstance(op, ast.Lt) and kind is not None and kind.low is not None and known(kind.low >= b) is True:
            return False  # such as a place in a queue that stays empty
        found = _ORDER[type(op)](a, b)
        return self.counted(found) if is_term(found) else found

    def element_of(self, value: Any) -> Kind | None:
        """The type of the elements of a set that is a value; None for all else."""
        while is_set(value):
            kind = self.vocabulary.kind_of(value)
            if kind is not None or not value.num_args():
                return None if kind is None else kind.element
            value = value.arg(int(value.decl().kind() == z3.Z3_OP_ITE))
        return None

    # Numbers of elements.

    def number_of(self, elements: Sequence[Term], holds: Term, may_repeat: bool = False) -> Term:
        """How many elements there are: some number, and what is known of it."""
        number, node = self.anything(z3.IntSort()), self.vocabulary.kind_of_nodes
        are_nodes = len(elements) == 1 and not may_repeat and self.vocabulary.kind_of(elements[0]) is node
        are_nodes = are_nodes and known(z3.And(node.low == 0, node.high == N)) is True
        others = [self.fresh("other", self.vocabulary.kinds[str(one)]) for one in elements]
        pairs = list(zip(elements, others, strict=True))
        are_two = z3.And(holds, z3.substitute(holds, *pairs), z3.Or([one != other for one, other in pairs]))
        found = Count(
            z3.Exists(list(elements), holds),
            z3.Exists([*elements, *others], are_two) if elements and not may_repeat else None,
            most(elements[0], holds) if are_nodes else None,
        )
        self.vocabulary.counts[str(number.decl())] = found
        return number

    def _count(self, value: Any) -> Count | None:
        """What is known of a value if it is a number of elements."""
        return self.vocabulary.counts.get(str(value.decl())) if is_term(value) and z3.is_app(value) else None

    def known_counts(self, value: Term) -> Iterator[Term]:
        """What is known of the numbers of elements that a value is made of."""
        for number, count in ((one, self._count(one)) for one in within(value) if self.vocabulary.counts):
            if count is not None:
                yield z3.And(number >= 0, (number > 0) == count.is_any)

    def counted(self, comparison: Term) -> Term:
        """A comparison with a number of elements: exact for any, none and a majority; otherwise true or not."""
        if not self.vocabulary.counts:
            return comparison
        numbers = [(one, count) for one in within(comparison) if (count := self._count(one)) is not None]
        if not numbers:
            return comparison
        number, found = numbers[0]
        asked_of = ((number > 0, found.is_any), (number > 1, found.is_several), (2 * number > N, found.is_majority))
        for question, answer in asked_of:
            for asked, told in ((question, answer), (z3.Not(question), None if answer is None else z3.Not(answer))):
                if told is not None and _are_same(comparison, asked, number):
                    self.vocabulary.has_majorities |= answer is found.is_majority
                    return told
        return self.witness(self.anything(z3.BoolSort()), Exactly(comparison))


def _are_same(one: Term, other: Term, number: Term) -> bool:
    """Whether two comparisons say the same of a number of elements."""
    solver = z3.Solver()
    solver.add(number >= 0, N > 0, one != other)
    return bool(check(solver) == z3.unsat)


def is_plain(value: Any) -> bool:
    """Whether Python knows a value, with all that is in it."""
    if isinstance(value, tuple):
        return all(map(is_plain, value))
    return value is None or isinstance(value, bool | int | str | Enum)


def is_number(value: Any) -> bool:
    """Whether a value is a whole number, known or not."""
    return z3.is_int(value) if is_term(value) else isinstance(value, int) and not isinstance(value, bool | Enum)


def _is_enum(value: Any) -> bool:
    return isinstance(value, type) and issubclass(value, Enum)
