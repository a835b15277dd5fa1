"""A parameter takes a unit only if it arrives at a time unchanged, however the model passes it on."""

from textwrap import dedent, indent

import pytest

from conclave.base.errors import UsageError
from conclave.language.classes.time_inference import own_times
from conclave.models.mistakes.row_lease import NoMargin

from .own_names import define

MODEL = """
import functools
from conclave import *

SECOND = 1000

def same(value):
    return value

def in_ms(value):
    value *= SECOND
    return value

def converting(method):
    @functools.wraps(method)
    def wrapper(self):
        return 100 * method(self)
    return wrapper

class Base(Election):
    time_unit = "ms"
    n = Param(2)
    ttl = Param(15)
    period = Param(5000)
    scale = Param(100)
    is_coarse = Param(True)
    until = Var(Instant)
    stored = Var(int)
    net = Network(Election.Node, carries=int)

    @timeout(i=Election.Node, after=period)
    def take(self, i):
{step}

    def length(self):
        return self.ttl

    def extend(self, i, length, factor=1):
        self.until = self.now(i) + length

    def extend_by_seconds(self, i, length):
        length = length * 100
        self.extend(i, length)

    def unused(self, i):
        return self.now(i) + self.ttl

class Lease(Base):
{members}
"""
STORE = "\nself.until = self.now(i) + x"
BY_LENGTH = "x = self.length()" + STORE


def lease(step, members="pass"):
    return define(MODEL.format(step=indent(dedent(step), " " * 8), members=indent(dedent(members), " " * 4)))["Lease"]


# Most cases have the factor 10, which the inference does not suspect of being a conversion.
@pytest.mark.parametrize(
    "case",
    [
        ["x = self.ttl\nx *= 1000" + STORE],
        ["x = self.ttl\nx = x * 10" + STORE],
        ["x = self.ttl\nx //= 10" + STORE],
        ["x = self.ttl\nx <<= 10" + STORE],
        ["x = self.ttl\nx += 999 * x" + STORE],
        ["x = self.ttl\nwhen(x > 5)\nx = self.period" + STORE],
        ["x = self.ttl\nif self.is_coarse:\n    x *= 10" + STORE],
        ["x = self.ttl * 10 if self.is_coarse else self.ttl" + STORE],
        ["x = self.ttl\nfor _ in range(3):\n    x *= 10" + STORE],
        ["x = self.ttl\nfor k in range(2):\n    if k:\n        self.until = self.now(i) + x\n    x *= 10"],
        ["x = self.ttl\nwhen((x := x * 10) > 0)" + STORE],
        ["x = self.ttl\ndef convert():\n    nonlocal x\n    x *= 10\nconvert()" + STORE],
        ["x, y = self.ttl, self.period\nx, y = y, x" + STORE],
        ["xs = [self.ttl]\nxs[0] *= 10\nx = xs[0]" + STORE],
        ["x = (self.ttl, self.period)[1]" + STORE],
        ["x = self.ttl\nself.until = max(self.now(i) + x for x in (1, 2))"],
        ["x = in_ms(self.ttl)" + STORE],
        ["when(same(self.ttl) > 5)\nx = same(self.period)" + STORE],
        ["convert = lambda s: s * 10\nx = convert(self.ttl)" + STORE],
        ["int = in_ms\nx = int(self.ttl)" + STORE],
        ["self.extend_by_seconds(i, self.ttl)"],
        ["self.extend(i, factor=self.ttl, length=5)"],
        ["self.stored = self.ttl\nself.stored *= 10\nx = self.stored" + STORE],
        ["x = self.ttl if i else self.period\nwhen(i == 0)" + STORE],
        ["when(self.period // 10 > self.ttl)"],
        ["x = self.period // 10\nwhen(x > self.ttl)"],
        ["if self.is_coarse:\n    self.extend(i, self.ttl * self.scale)\nelse:\n    self.extend(i, self.ttl)"],
        [
            "self.net.send(i, 1 - i, self.ttl)",
            "@receive(Base.net)\ndef on_grant(self, i, sender, x):\n    x *= 10\n    self.extend(i, x)",
        ],
        ["x = self.span" + STORE, "@property\ndef span(self):\n    x = self.ttl\n    x *= 10\n    return x"],
        ["x = self.span" + STORE, "span = Base.ttl * 10"],
        [BY_LENGTH, "def length(self):\n    return super().length() * 10"],
        [BY_LENGTH, "def length(self):\n    return Base.length(self) * 10"],
        [BY_LENGTH, "length = lambda self: self.ttl * 10"],
        [BY_LENGTH, "@converting\ndef length(self):\n    return self.ttl"],
        ["x = self.ttl" + STORE, "def take(self, i):\n    self.extend(i, self.ttl * 10)"],
        ["x = self.ttl" + STORE, "def take(self, i):\n    self.extend(i, (lambda: self.ttl * 10)())"],
        ["self.extend(i, self.ttl)", "def extend(self, i, length):\n    super().extend(i, length * 10)"],
    ],
    ids=lambda case: " | ".join(case),
)
def test_a_parameter_that_may_have_another_unit_is_refused(case):
    with pytest.raises(UsageError, match=r"ttl is not known to be a time.*time=True"):
        lease(*case)(ttl="15s")


@pytest.mark.parametrize(
    "case",
    [
        ["x = self.ttl\nx -= 5" + STORE],
        ["x = self.ttl" + STORE + "\nx *= 10"],
        ["x = self.ttl if i else self.period" + STORE],
        ["x = self.ttl - self.ttl // 100" + STORE],
        ["x = min(self.ttl, 2 * self.period)" + STORE],
        ["x, y = self.ttl, self.scale" + STORE],
        ["x = same(self.ttl)" + STORE],
        ["x = self.ttl\nfor j in self.Node:\n    self.extend(j, length=x)"],
        ["when(any(self.now(j) - self.until > self.ttl for j in self.Node))"],
        ["when(self.ttl > self.period)"],
        ["x = self.span" + STORE, "@property\ndef span(self):\n    return self.ttl"],
        ["x = self.span" + STORE, "span = Base.ttl + 10"],
        [BY_LENGTH, "def length(self):\n    return super().length() + 10"],
        ["pass", "@timeout(i=Election.Node, after=lambda m, i: (m.length(), 2 * m.ttl))\ndef rest(self, i): pass"],
        ["pass", "first = Var(Instant, initial=lambda m: START + m.ttl)"],
        ["x = in_ms(self.ttl)" + STORE, "ttl = Param(15, time=True)"],
    ],
    ids=lambda case: " | ".join(case),
)
def test_a_parameter_that_arrives_unchanged_takes_a_unit(case):
    assert own_times(lease(*case)) == {"ttl", "period"}


def test_a_time_that_a_subclass_does_not_use_keeps_its_unit():
    assert NoMargin(margin="1s").margin == 1000
