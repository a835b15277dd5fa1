"""Writes compiled numbers as sums of *times*, which are the cells of instants and of clocks."""

from collections import Counter, defaultdict
from collections.abc import Container, Iterable, Iterator
from itertools import product
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, postorder


class Form(NamedTuple):
    """The sum of some times, each a pair of a cell and its factor, and of a number from ``low`` to ``high``."""

    times: tuple[tuple[int, int], ...]
    low: int
    high: int

    @property
    def weight(self) -> int:
        """The sum of the factors: 1 for an instant, and 0 for a duration."""
        return sum(factor for _, factor in self.times)

    def plus(self, other: "Form", factor: int) -> "Form":
        """Return the sum of this form and a multiple of another."""
        factors = Counter(dict(self.times))
        factors.update({cell: factor * own for cell, own in other.times})
        times = tuple(sorted((cell, total) for cell, total in factors.items() if total))
        low, high = sorted((factor * other.low, factor * other.high))
        return Form(times, self.low + low, self.high + high)


Forms = dict[Form, Expr]
"""A number, by cases: the condition under which it has each form."""


class TimeForms:
    """An operation that is not linear counts as a plain number here. Zones refuse it if it has a time as an operand."""

    def __init__(self, terms: Terms, times: Container[int]) -> None:
        self._terms = terms
        self._times = times
        self._forms: dict[Expr, Forms] = {}
        """Empty for an expression that is not computed from times."""

    def of(self, number: Expr) -> Forms:
        """Return the cases of a number."""
        if number not in self._forms:
            for expr in postorder([number], self._forms):
                self._forms[expr] = self._merged(self._cases(expr)) if expr.kind is Sort.INT else {}
        return self._forms[number] or {Form((), number.low, number.high): self._terms.true}

    def has_times(self, number: Expr) -> bool:
        return any(form.times for form in self.of(number))

    def difference(self, left: Expr, right: Expr) -> Forms:
        """Return the cases of ``left`` - ``right``."""
        return self._merged(self._added(left, right, -1))

    def _cases(self, expr: Expr) -> Iterable[tuple[Form, Expr]]:
        terms = self._terms
        if expr.op is Op.CELL and expr.data in self._times:
            return [(Form(((expr.data, 1),), 0, 0), terms.true)]
        if not any(self._forms[arg] for arg in expr.args):
            return ()

        first, *rest = expr.args
        match expr.op:
            case Op.NARROW:
                return self.of(first).items()
            case Op.ADD | Op.SUB:
                return self._added(first, rest[0], 1 if expr.op is Op.ADD else -1)
            case Op.MUL if rest[0].is_const:
                return self._added(terms.int(0), first, rest[0].data)
            case Op.ITE:
                return self._chosen([first, terms.not_(first)], rest)
            case Op.PICK:
                return self._chosen([terms.eq(first, terms.int(k)) for k in range(len(rest))], rest)
        return ()

    def _added(self, left: Expr, right: Expr, factor: int) -> Iterator[tuple[Form, Expr]]:
        check_deadlines()
        for (one, if_one), (other, if_other) in product(self.of(left).items(), self.of(right).items()):
            yield one.plus(other, factor), self._terms.and_(if_one, if_other)

    def _chosen(self, choices: list[Expr], numbers: list[Expr]) -> Iterator[tuple[Form, Expr]]:
        for is_chosen, number in zip(choices, numbers, strict=True):
            for form, condition in self.of(number).items():
                yield form, self._terms.and_(is_chosen, condition)

    def _merged(self, cases: Iterable[tuple[Form, Expr]]) -> Forms:
        conditions = defaultdict(list)
        for form, condition in cases:
            if condition is not self._terms.false:
                conditions[form].append(condition)
        return {form: self._terms.or_(*alternatives) for form, alternatives in conditions.items()}
