"""``min`` and ``max`` of remaining times, and repeated truncations, against the interpreter and code by hand."""

from itertools import product
from random import Random

import pytest

from conclave import Election, Instant, Map, Param, Truncation, Var, invariant, timeout
from conclave.base.errors import ModelMistake
from conclave.checking.dispatch import dispatch
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.extremes import Extremes
from conclave.semantics.frontend.core import Node
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.expr import Sort, Terms
from conclave.semantics.transitions.substitution import substitute


def signs(model, *names):
    """The search replays its counterexamples, and audits its zones, with the interpreter."""
    result = dispatch(Request(model, properties=names, threads=1), "explorer")
    return "".join(result.verdict(name).sign for name in names)


def random_number(random, terms, extremes, cells, depth):
    """Return an expression, and a Python function for its value."""
    if not depth:
        k = random.randrange(len(cells))
        return cells[k], lambda values: values[k]
    (a, f), (b, g) = (random_number(random, terms, extremes, cells, random.randrange(depth)) for _ in range(2))
    node = Node(None)
    is_first = terms.lt(cells[0], cells[1])
    options = [
        (extremes.add(a, b, False, node), lambda v: min(f(v), g(v))),
        (extremes.add(a, b, True, node), lambda v: max(f(v), g(v))),
        (terms.add(a, b), lambda v: f(v) + g(v)),
        (terms.sub(a, b), lambda v: f(v) - g(v)),
        (terms.mul(a, terms.int(-2)), lambda v: -2 * f(v)),
        (terms.ite(is_first, a, b), lambda v: f(v) if v[0] < v[1] else g(v)),
        (terms.pick(cells[2], [a, cells[0], b]), lambda v: (f(v), v[0], g(v))[v[2]]),
    ]
    return random.choice(options[:2] + options)


@pytest.mark.soundness
def test_a_comparison_of_extremes_has_the_answer_of_python():
    for seed in range(150):
        random = Random(seed)
        terms = Terms()
        extremes = Extremes(terms)
        cells = [terms.cell(k, 0, 2, Sort.INT) for k in range(3)]
        (left, f), (right, g) = (random_number(random, terms, extremes, cells, depth) for depth in (3, 2))
        is_strict = bool(seed % 2)
        answer = extremes.less(left, right, is_strict)
        extremes.reject_in([answer])
        for values in product(range(3), repeat=3):
            known = dict(zip(cells, map(terms.int, values), strict=True))
            expected = f(values) < g(values) if is_strict else f(values) <= g(values)
            assert substitute(terms, answer, {}, known) is terms.bool(expected), (seed, values)


class TwoClocks(Election):
    n = Param(2)
    row = Var(Instant)
    mono = Map(Election.Node, Instant)
    wall = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=10)
    def acquire(self, i):
        if self.is_leader(i) or self.now(i) >= self.row:
            self.row = self.wall[i] = self.now(i) + 30
            self.mono[i] = self.monotonic(i) + 30

    def left(self, i):
        return self.mono[i] - self.monotonic(i), self.wall[i] - self.now(i)

    def least(self, i):
        return min(self.left(i))

    def is_leader(self, i):
        return self.least(i) > 0


class Longer(TwoClocks):
    def is_leader(self, i):
        return max(self.left(i)) > 0


class ByHand(TwoClocks):
    @invariant
    def agrees(self):
        a, b = self.left(0)
        c = self.row - self.now(0)
        least = self.least(0)
        return (
            (least >= 5) == (a >= 5 and b >= 5)
            and (10 - max(a, b) > 0) == (a < 10 and b < 10)
            and (least == 5) == ((a == 5 and b >= 5) or (b == 5 and a >= 5))
            and (min(a, b, c) < 4.5) == (a < 5 or b < 5 or c < 5)
            and bool(max(0, least)) == (a > 0 and b > 0)
            and (min(x for k, x in enumerate((a, b)) if k or c > 0) > 0) == (b > 0 and (c <= 0 or a > 0))
        )


SUSPEND = {"suspends": 1, "suspend_length": 40}


@pytest.mark.parametrize(("cls", "sign"), [(TwoClocks, "✓"), (Longer, "✗")])
def test_only_the_smaller_remaining_time_survives_a_suspend(cls, sign):
    assert signs(cls(**SUSPEND), "uniqueness") == sign


@pytest.mark.parametrize("fault", [SUSPEND, {"drift_rate": "10%", "pauses": 1}])
def test_each_comparison_agrees_with_the_one_by_hand(fault):
    assert signs(ByHand(n=1, **fault), "agrees") == "✓"


def test_a_use_of_the_value_is_refused():
    class Absolute(TwoClocks):
        def is_leader(self, i):
            return abs(self.least(i)) > 5

    with pytest.raises(ModelMistake, match=r"the value of min\(.* depends on the order of its times"):
        compile_model(control_copy(Absolute(**SUSPEND)))


class Twice(Election):
    """The row ends at a time that is rounded twice. Its holder counts ``hold`` from the exact one."""

    n = Param(2)
    first = Param(4)
    second = Param(4)
    hold = Param(5)
    inner = Truncation(first)
    outer = Truncation(second)
    row = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(2, 3))
    def acquire(self, i):
        if self.outer(self.inner(self.now(i))) >= self.row:
            self.row = self.outer(self.inner(self.now(i) + 17) + 1)
            self.until[i] = self.now(i) + self.hold

    @invariant
    def row_outlasts(self):
        return all(self.until[i] <= self.row for i in self.Node)


@pytest.mark.parametrize(("first", "second"), [(4, 4), (6, 2), (2, 6), (3, 4), (1, 4)])
def test_two_truncations_lose_as_much_as_in_plain_arithmetic(first, second):
    def rounded(time, lead=0):
        return (time // first * first + lead) // second * second

    # Any instant can be that of a first step.
    most = min(rounded(now + 17, 1) - now for now in range(first * second))
    verdicts = [signs(Twice(first=first, second=second, hold=hold), "row outlasts") for hold in (most, most + 1)]
    assert verdicts == ["✓", "✗"]


class Wrapped(Twice):
    def inner(self, instant):
        return super().inner(instant)


def test_an_overridden_truncation_keeps_its_own_unit():
    verdicts = [signs(Wrapped(first=2, second=6, hold=hold), "row outlasts") for hold in (12, 13)]
    assert verdicts == ["✓", "✗"]  # as in plain arithmetic: the row ends at 17 // 6 * 6 if the time is 0
    with pytest.raises(ModelMistake, match="calls a Truncation to 6 that it overrides"):
        signs(Wrapped(first=6, second=2), "row outlasts")
