"""A variant of a plain form can be combined with the shipped model that is made of it."""

import inspect
from functools import wraps

import pytest

from conclave import check
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.lamport import Lamport
from conclave.models.plain.lamport import PlainLamport
from conclave.models.randomized import Randomized
from conclave.models.ring import Ring
from tests.language.own_names import meaning

pytestmark = pytest.mark.quick


REPLACED = {
    Bully: {"start"},
    ChangRoberts: {"stand", "announces", "is_rightful"},
    Lamport: set(),
    Randomized: set(),
    Ring: {"notice", "has_come_round", "start", "conclude", "pass_on"},
}
"""The methods of its plain form that a model overrides without ``super()``."""


def calling_super(base: type, names: set[str], calls: list[str]) -> type:
    class Derived(base):
        pass

    def traced(name):
        @wraps(getattr(base, name))
        def method(self, *arguments, **keywords):
            calls.append(name)
            return getattr(super(Derived, self), name)(*arguments, **keywords)

        return method

    for name in names:
        setattr(Derived, name, traced(name))
    return Derived


@pytest.mark.parametrize("shipped", REPLACED)
@pytest.mark.parametrize("is_diamond", [False, True])
def test_super_reaches_each_variant_of_a_plain_form(shipped: type, is_diamond: bool) -> None:
    plain = next(base for base in shipped.__mro__ if base.__name__.startswith("Plain"))
    names = {name for name, value in vars(plain).items() if inspect.isfunction(value)} - REPLACED[shipped]
    names -= set(plain.rule_names)  # a rule may not be wrapped
    calls: list[list[str]] = [[], [], []]
    own, first, second = map(calling_super, (shipped, plain, plain), [names] * 3, calls)
    bases = (type("Combined", (shipped, first), {}), own, second) if is_diamond else (own, first, second)
    faults = {"n": 2, "crashes": 1, "restarts": 1}
    assert meaning(type("X", bases, {})(**faults), depth=6) == meaning(shipped(**faults), depth=6)
    assert set(calls[0]) == set(calls[1]) == set(calls[2]) != set()


class Deaf(PlainLamport):
    def on_candidate(self, i, sender, time, own):
        pass


def test_the_compiled_model_reaches_the_variant() -> None:
    class Combined(Lamport, Deaf):
        def on_candidate(self, i, sender, time, own):
            super().on_candidate(i, sender, time, own)

    assert check(Combined, n=2, properties="uniqueness", engine="explorer").violated
