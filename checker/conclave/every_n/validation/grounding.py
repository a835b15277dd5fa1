"""What a formula about every n says of a compiled instance: an expression over its cells, without quantifiers."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import reduce
from itertools import combinations, product

import z3

from conclave.base.deadline import keep_going
from conclave.compiler.expr import Expr, Terms, TooLarge
from conclave.every_n.translation.signature import NOBODY, N
from conclave.every_n.validation.abstraction import Parts, State, Value, Values
from conclave.every_n.validation.findings import NoAnswer
from conclave.every_n.validation.formula_graph import Form, Name, Node

MOST_CASES = 400_000
"""So many terms are made for one formula at most."""

Bound = Mapping[str, Value]
"""The values of bound variables."""

_OPERATORS: dict[int, Callable[..., Expr]] = {
    z3.Z3_OP_TRUE: lambda terms: terms.true,
    z3.Z3_OP_FALSE: lambda terms: terms.false,
    z3.Z3_OP_NOT: Terms.not_,
    z3.Z3_OP_XOR: lambda terms, a, b: terms.not_(terms.eq(a, b)),
    z3.Z3_OP_LT: Terms.lt,
    z3.Z3_OP_LE: Terms.le,
    z3.Z3_OP_GT: lambda terms, a, b: terms.lt(b, a),
    z3.Z3_OP_GE: lambda terms, a, b: terms.le(b, a),
    z3.Z3_OP_ADD: lambda terms, *parts: reduce(terms.add, parts),
    z3.Z3_OP_SUB: lambda terms, *parts: reduce(terms.sub, parts),
    z3.Z3_OP_MUL: lambda terms, *parts: reduce(terms.mul, parts),
    z3.Z3_OP_UMINUS: lambda terms, a: terms.sub(terms.int(0), a),
    z3.Z3_OP_IDIV: Terms.floordiv,  # the same as in Z3, since the translation divides by positive numbers only
    z3.Z3_OP_MOD: Terms.mod,
}


class Grounding:
    """Evaluates formulas in a state. A constant that ``constants`` does not have may be any value of its type."""

    def __init__(self, values: Values, state: State) -> None:
        self._values, self._state, self._terms = values, state, values.terms
        instance, terms = values.instance, values.terms
        ends = {str(one.high): terms.int(instance.size.numbers) for one in instance.rules.vocabulary.endless}
        self.constants: dict[str, Value] = {str(N): terms.int(instance.size.nodes), str(NOBODY): values.nobody, **ends}
        self._known: dict[tuple[object, ...], Value] = {}
        self._left = MOST_CASES

    def of(self, node: Node, bound: Bound | None = None) -> Value:
        """The value of a term. Raises ``NoAnswer`` if it has too many cases."""
        self._left = MOST_CASES
        try:
            return self._value(node, bound or {})
        except (RecursionError, TooLarge):
            raise NoAnswer from None

    def _value(self, node: Node, bound: Bound) -> Value:
        if node.form is Form.NAME and node.free[0] in bound:
            return bound[node.free[0]]
        key = (node, *map(bound.get, node.free))
        found = self._known.get(key)
        if found is None:
            self._spend()
            found = self._known[key] = self._computed(node, bound)
        return found

    def _spend(self) -> None:
        self._left -= 1
        if not self._left % 1024:
            keep_going()
        if self._left < 0:
            raise NoAnswer

    def _computed(self, node: Node, bound: Bound) -> Value:
        terms, form = self._terms, node.form
        if form in (z3.Z3_OP_AND, z3.Z3_OP_OR):
            return self._junction(form == z3.Z3_OP_AND, (self._value(one, bound) for one in node.arguments))
        if form in (z3.Z3_OP_ITE, z3.Z3_OP_IMPLIES):
            condition, *rest = node.arguments
            truth = self._value(condition, bound)
            one = None if truth is terms.false else self._value(rest[0], bound)
            if truth is terms.true:
                return one
            other = self._value(rest[1], bound) if form == z3.Z3_OP_ITE else terms.true
            return other if one is None else self._values.either(truth, one, other)
        if form in (Form.EXISTS, Form.FOR_ALL, Form.MOST, Form.SUMMED, Form.CHOSEN):
            return self._over_all(node, {name: one for name, one in bound.items() if name not in _texts(node.data)})
        return self._applied(node, tuple(self._value(one, bound) for one in node.arguments))

    def _junction(self, is_and: bool, parts: Iterator[Expr]) -> Expr:
        found, decisive = [], self._terms.bool(not is_and)
        for one in parts:
            if one is decisive:
                return one
            found.append(one)
        return self._terms.and_(*found) if is_and else self._terms.or_(*found)

    def _applied(self, node: Node, arguments: Parts) -> Value:
        terms, values = self._terms, self._values
        match node.form:
            case Form.NUMBER:
                return terms.int(node.data)
            case Form.NAME:
                if node.data.text not in self.constants:
                    self.constants[node.data.text] = self._some(node.data)
                return self.constants[node.data.text]
            case Form.LEAF:
                return self._state.read(node.data, arguments)
            case Form.COPIES:
                return self._state.copies(node.data, arguments)
            case Form.OPEN:
                return self._value(node.data[1][0], dict(zip(node.data[0], arguments, strict=True)))
            case Form.UNWITNESSED:
                return self._some(Name(node.data[0], node.data[1], None, ()))
            case z3.Z3_OP_EQ:
                return values.same(arguments[:1], arguments[1:])
            case z3.Z3_OP_DISTINCT:
                return terms.not_(terms.or_(*(values.same([a], [b]) for a, b in combinations(arguments, 2))))
            case z3.Z3_OP_CONST_ARRAY:
                return arguments * len(values.elements)
            case z3.Z3_OP_SELECT:
                return terms.or_(*map(terms.and_, self._hits(arguments[1]), arguments[0]))
            case z3.Z3_OP_STORE:
                held, element, is_in = arguments
                return tuple(terms.ite(hit, is_in, old) for hit, old in zip(self._hits(element), held, strict=True))
            case int(operator) if operator in _OPERATORS:
                return _OPERATORS[operator](terms, *arguments)
        raise NoAnswer

    def _hits(self, element: Expr) -> list[Expr]:
        return [self._terms.eq(self._terms.number(element), one) for one in self._values.elements]

    # Variables.

    def _numbers(self, name: Name, bound: Bound) -> range:
        """The numbers of the type of a variable."""
        if not name.bounds:
            return range(self._values.least, self._values.most + 1)
        return range(self._value(name.bounds[0], bound).low, self._value(name.bounds[1], bound).high)

    def _some(self, name: Name) -> Value:
        """Any value that a constant may have."""
        instance = self._values.instance
        if name.sort == z3.BoolSort():
            return instance.some_truth()
        if name.sort.kind() == z3.Z3_ARRAY_SORT:
            return tuple(instance.some_truth() for _ in self._values.elements)
        if name.sort != z3.IntSort():
            return instance.some_number(0, name.sort.num_constructors() - 1)
        numbers = self._numbers(name, {})
        found = instance.some_number(numbers.start, numbers.stop - 1)
        may_be_none = name.kind is None or name.kind.optional is not None
        return self._terms.ite(instance.some_truth(), self._values.nobody, found) if may_be_none else found

    def _all(self, name: Name, bound: Bound) -> Sequence[Value]:
        """All values of a variable. Of numbers, also None and one more on each side, which a formula has to exclude."""
        terms = self._terms
        if name.sort == z3.BoolSort():
            return [terms.false, terms.true]
        if name.sort.kind() == z3.Z3_ARRAY_SORT:
            if len(self._values.elements) > MOST_CASES.bit_length():
                raise NoAnswer
            return list(product([terms.false, terms.true], repeat=len(self._values.elements)))
        if name.sort != z3.IntSort():
            return [terms.int(k) for k in range(name.sort.num_constructors())]
        numbers = self._numbers(name, bound)
        if len(numbers) > MOST_CASES:
            raise NoAnswer
        return [*map(terms.int, (*numbers, numbers.stop, numbers.start - 1)), self._values.nobody]

    def _over_all(self, node: Node, bound: Bound) -> Value:
        terms, names, body = self._terms, node.data, node.arguments[0]
        if node.form is Form.MOST:
            nodes = self._values.instance.size.nodes
            votes = (terms.number(self._value(body, {**bound, names[0].text: terms.int(k)})) for k in range(nodes))
            return terms.lt(terms.int(nodes // 2), reduce(terms.add, votes))
        cases = dict(self._cases(names, body, node.form is not Form.FOR_ALL, bound))
        if node.form in (Form.EXISTS, Form.FOR_ALL):
            return self._junction(node.form is Form.FOR_ALL, (self._value(body, one) for one in cases.values()))
        if node.form is Form.CHOSEN:
            found = self._all(names[0], bound)[0]
            for (value,), one in reversed(cases.items()):
                found = self._values.either(self._value(body, one), value, found)
            return found
        total, before = terms.int(0), list[Parts]()
        for values, one in cases.items():
            counts = self._value(body, one)
            if counts is not terms.false:
                counts = terms.and_(counts, *(terms.not_(self._values.same(values, other)) for other in before))
                total = terms.add(total, terms.ite(counts, self._value(node.arguments[1], one), terms.int(0)))
                before.append(values)
        return total

    def _cases(self, names: Sequence[Name], body: Node, is_true: bool, bound: Bound) -> Iterator[tuple[Parts, Bound]]:
        """Values of variables, among which are all for which a formula is true, or false."""
        for case in self._support(body, is_true, {one for one in _texts(names) if one not in bound}, bound):
            self._spend()
            name = next((one for one in names if one.text not in case), None)
            if name is None:
                yield tuple(case[one.text] for one in names), case
                continue
            for value in self._all(name, case):
                yield from self._cases(names, body, is_true, {**case, name.text: value})

    def _support(self, node: Node, is_true: bool, sought: set[str], bound: Bound) -> list[Bound]:
        """Values of some of the sought variables, without which a formula cannot be true, or false.

        A link holds far fewer messages than there might be. A number counts as true if it is positive.
        """
        form, parts = node.form, node.arguments
        if not any(one in sought and one not in bound for one in node.free):
            value = self._value(node, bound)
            return [] if (value.high <= 0 if is_true else value.low > 0) else [bound]
        if form == z3.Z3_OP_NOT:
            return self._support(parts[0], not is_true, sought, bound)
        if form == (z3.Z3_OP_AND if is_true else z3.Z3_OP_OR) or (form == z3.Z3_OP_IMPLIES and not is_true):
            found = [bound]
            for k, part in enumerate(parts):
                wanted = is_true or (form == z3.Z3_OP_IMPLIES and k == 0)
                found = [more for case in found for more in self._support(part, wanted, sought, case)]
            return found
        if not is_true:
            return [bound]
        if form == z3.Z3_OP_ITE:
            taken = self._support(parts[0], True, sought, bound)
            found = [more for case in taken for more in self._support(parts[1], True, sought, case)]
            found += self._support(parts[2], True, sought, bound)
            return [bound] if any(case is bound for case in found) else found
        if form == z3.Z3_OP_GT and parts[1].form is Form.NUMBER and parts[1].data >= 0:
            return self._support(parts[0], True, sought, bound)
        if form == z3.Z3_OP_EQ:
            for name, other in (parts, parts[::-1]):
                if name.form is Form.NAME and not any(one in sought and one not in bound for one in other.free):
                    return [{**bound, name.data.text: self._value(other, bound)}]
        if form in (Form.LEAF, Form.COPIES) and node.data.is_network:
            return self._messages(node, sought, bound)
        return [bound]

    def _messages(self, node: Node, sought: set[str], bound: Bound) -> list[Bound]:
        """The same for a message on a link."""
        ends, message = node.arguments[:2], node.arguments[2:]
        names = {k: one.data.text for k, one in enumerate(message) if one.form is Form.NAME}
        names = {k: name for k, name in names.items() if name in sought and name not in bound}
        if not names or any(name in sought and name not in bound for one in ends for name in one.free):
            return [bound]
        held = self._state.members(node.data, tuple(self._value(one, bound) for one in ends))
        return [{**bound, **{name: parts[k] for k, name in names.items()}} for _, parts in held]


def _texts(names: Sequence[Name]) -> list[str]:
    return [one.text for one in names]
