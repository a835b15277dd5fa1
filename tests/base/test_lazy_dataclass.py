"""Lazy dataclasses behave as the standard ones do."""

import dataclasses
from random import Random

import pytest

from conclave.base import lazy_dataclass

pytestmark = pytest.mark.quick

OWN_METHODS = {
    "__eq__": lambda self, other: True,
    "__hash__": lambda self: 7,
    "__repr__": lambda self: "own",
    "__post_init__": lambda self: object.__setattr__(self, "a", -1),
}


def random_class(random, decorator, frozen, base, names):
    body = {name: method for name, method in OWN_METHODS.items() if random.random() < 0.15}
    names = names[: random.randint(0, len(names))]
    for name in names:
        options = {option: random.random() < 0.8 for option in ("init", "repr", "compare")}
        default = random.choice([{}, {"default": 5}, {"default_factory": tuple}])
        is_keyword = random.random() < 0.2 or (not default and name != "a")
        body[name] = dataclasses.field(**options, **default, kw_only=is_keyword)
    cls = type("Sample", (base,), {**body, "__annotations__": dict.fromkeys(names, int)})
    return decorator(frozen=frozen, eq=random.random() < 0.7, repr=base is object or random.random() < 0.7)(cls)


def outcome(function, *arguments, **keywords):
    try:
        return function(*arguments, **keywords)
    except (TypeError, AttributeError, ValueError) as error:
        return type(error)


def observations(seed, decorator):
    random = Random(seed)
    frozen = random.random() < 0.5
    base = random_class(random, decorator, frozen, object, "abc")
    derived = random_class(random, random.choice([decorator, dataclasses.dataclass]), frozen, base, "cd")

    values = []
    for cls in [derived, base, type("Plain", (base,), {})] * 4:
        keywords = {field.name: random.randrange(2) for field in dataclasses.fields(cls) if random.random() < 0.7}
        values.append(outcome(cls, *range(random.choice([0, 0, 1, 2])), **keywords))

    for value in values:
        yield outcome(repr, value)
        if isinstance(value, base) and all(hasattr(value, field.name) for field in dataclasses.fields(value)):
            yield [value == other for other in values], dict(vars(value)), value.__match_args__
            yield type(value).__hash__ is object.__hash__ or outcome(hash, value)
            yield repr(outcome(dataclasses.replace, value, a=9))
            yield outcome(setattr, value, "a", 3), outcome(setattr, value, "z", 3), outcome(delattr, value, "z")


def test_generated_classes_agree_with_the_standard_ones():
    for seed in range(150):
        assert [*observations(seed, lazy_dataclass.dataclass)] == [*observations(seed, dataclasses.dataclass)], seed
