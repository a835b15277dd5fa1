"""The forms of a parametric automaton, and the parameters that it refuses to open."""

import linecache
from fractions import Fraction
from functools import cache
from types import SimpleNamespace

import pytest

from conclave import Model, Network, Param, Range, Timer, Var, invariant, receive, rule, timeout, when
from conclave.base.errors import UsageError
from conclave.base.open_time import CannotOpen, value_at
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.polytope import Face
from conclave.models.etcd import Etcd
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.evaluate_expr import evaluate


def opened(model, **ranges):
    ranges = ranges or {"base": (100, 200), "extra": (10, 50)}
    exact = {name: (Fraction(low), Fraction(high)) for name, (low, high) in ranges.items()}
    return ParametricAutomaton(model, exact, Request(model).selection.states)


def retrying(after):
    class Retrying(Model):
        base = Param(100)
        extra = Param(20)
        tries = Var(Range(4))

        @timeout(after=after)
        def retry(self):
            self.tries = (self.tries + 1) % 4

    return Retrying


@pytest.mark.soundness
@pytest.mark.parametrize(
    "after",
    [
        lambda m: (m.base * 2**m.tries, m.base * 2**m.tries + m.extra),
        lambda m: m.base + m.tries * m.extra / 4,
        lambda m: m.base if m.tries else 0,
        lambda m: (0, m.extra) if m.tries == 2 else 30000 * m.tries,
        lambda m: min(m.base * 4**m.tries, 1000),
        lambda m: max(m.base, m.extra * m.tries / 2),
        lambda m: [m.base, m.extra, 7, 0.5][m.tries],
        lambda m: m.base * 1.5**m.tries,
        lambda m: m.base << m.tries,
        lambda m: sum(m.extra for _ in range(m.tries)),
        lambda m: m.base + 5000 * m.tries,
        lambda m: m.base * (2000 if m.tries else 9000),
    ],
)
def test_forms_equal_what_python_computes_in_each_state(after):
    parametric = opened(retrying(after)())
    (slot,) = parametric.automaton.clocks.timers.values()
    (tries,) = parametric.control.places["tries"][1]
    cells = [0] * len(parametric.control.cells)
    for count in range(4):
        cells[tries] = count
        codes = evaluate([slot.l_bound, slot.invariant], cells)
        for base, extra in (100, 50), (200, 10), (137, 23):
            expected = after(SimpleNamespace(base=base, extra=extra, tries=count))
            ends = tuple(value_at(parametric.forms[code], (base, extra)) for code in codes)
            assert ends == (expected if isinstance(expected, tuple) else (expected, expected))
    assert parametric.conditions == []


@cache
def doubled(time):
    return 2 * time


def forgiving(m):
    try:
        return m.base // 2
    except Exception:
        return 50


@pytest.mark.parametrize(
    "after",
    [
        lambda m: m.base // 3,
        lambda m: int(m.base * 1.5),
        lambda m: max(m.base, 150),
        lambda m: m.base * m.extra,
        lambda m: 1000 / m.base,
        lambda m: 5 if m.base == 150 else 6,
        lambda m: {150: 5}.get(m.base, 6),
        lambda m: doubled(m.base),
        lambda m: m.base % 7 if m.tries == 3 else 1,
        lambda m: len(str(m.base)),
        lambda m: m.base if isinstance(m.base, int) else 2 * m.base,
        forgiving,
    ],
)
def test_a_duration_that_is_not_linear_is_refused(after):
    with pytest.raises(CannotOpen, match="the duration of retry is not linear in base") as refusal:
        opened(retrying(after)())
    assert refusal.value.position.file == __file__


def test_only_the_author_is_told_not_to_round():
    with pytest.raises(CannotOpen, match="it rounds down; write / in place of //"):
        opened(retrying(lambda m: m.base // 3)())
    with pytest.raises(CannotOpen, match=r"election_timeout: it rounds down$"):
        opened(Etcd(n=2), election_timeout=(1000, 8000))


Plain = retrying(lambda m: (m.extra, m.base))


class InGuard(Plain):
    @rule
    def reset(self):
        when(self.base > 150)  # here
        self.tries = 0


class Derived(Plain):
    twice = 2 * Plain.base

    @invariant
    def is_short(self):
        return self.twice < 300  # here


class InType(Plain):
    count = Var(Range(Plain.base))  # here


class InInitialValue(Plain):
    count = Var(int, initial=Plain.base)  # here


class InInitialFunction(Plain):
    is_long = Var(bool, initial=lambda m: m.base > 150)  # here


class InTimer(Plain):
    left = Timer(most=Plain.base)  # here


@pytest.mark.parametrize("cls", [InGuard, Derived, InType, InInitialValue, InInitialFunction, InTimer])
def test_any_other_reader_is_refused_with_its_line(cls):
    with pytest.raises(CannotOpen, match="reads base, but only after=") as refusal:
        opened(cls())
    assert refusal.value.names == ("base",)
    assert linecache.getline(__file__, refusal.value.position.line).endswith("# here\n")
    assert opened(cls(), extra=(10, 50)).names == ("extra",)


def test_invalid_settings_are_cut_off():
    class Validated(Plain):
        def check_parameters(self):
            if self.base >= 10 * self.extra:
                raise UsageError("base is too long")

    parametric = opened(Validated(), base=(100, 200), extra=(10, 150))
    assert parametric.conditions == [Face((0, -1, 10), True), Face((0, 1, -1), False)]
    with pytest.raises(UsageError, match="each setting in these ranges"):
        _ = opened(Plain(), extra=(101, 200)).domain


class Pinging(Plain):
    Node = Range(2)
    net = Network(Node, carries=None)

    @timeout(after=lambda m: m.base * (1 + m.tries))
    def ping(self):
        self.net.send(0, 1, None)

    @receive(net)
    def hear(self, i, sender, message):
        self.tries = 0


def test_only_a_range_that_widens_is_monotonic():
    assert opened(Plain()).directions == (1, -1)
    assert opened(Pinging(), base=(100, 200), extra=(10, 50), latency=(0, 9)).directions == (0, -1, 1)


def test_the_default_stall_is_the_sum_of_the_timeouts():
    setting = Fraction(120), Fraction(10)
    assert opened(Pinging()).parameters_at(setting) == {"base": 120, "extra": 10, "longest_stall": 120 + 4 * 120}
    assert opened(Pinging(slow_links=0)).parameters_at(setting) == {"base": 120, "extra": 10}


@pytest.mark.parametrize(
    ("ranges", "problem"),
    [
        ({"longest_stall": (0, 9)}, "begin its range above 0"),
        ({"slow_links": (0, 2)}, "no duration"),
        ({"bass": (1, 2)}, "has no parameter bass"),
        ({"base": (-5, 2)}, "base"),
    ],
)
def test_invalid_ranges(ranges, problem):
    with pytest.raises(UsageError, match=problem):
        opened(Pinging(), **ranges)
