"""A name that a base class has gained since a release means in a user's model what any other name would mean."""

from __future__ import annotations

import importlib
import pkgutil
from functools import cache
from pathlib import Path

import pytest

import conclave
import conclave.models
from conclave import Coordination, Election, Model
from conclave.errors import UsageError
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.diagnostics.warnings import warnings_of
from conclave.models.identities import BothWays
from conclave.semantics.results.scope_text import describe_scope
from tests.language.own_names import NEUTRAL, ROLES, compiled_size, define, derive, meaning
from tests.random_cases import some

LINES = (Path(__file__).parent / "first_names.txt").read_text().splitlines()[1:]
FIRST = {name: set(names.split()) for name, _, names in (line.partition(":") for line in LINES)}


def released_classes() -> list[type[Model]]:
    modules = [
        importlib.import_module(f"conclave.models.{m.name}") for m in pkgutil.iter_modules(conclave.models.__path__)
    ]
    values = [*(getattr(conclave, name) for name in dir(conclave)), *(v for m in modules for v in vars(m).values())]
    models = [value for value in values if isinstance(value, type) and issubclass(value, Model)]
    return sorted({base for one in models for base in one.__mro__ if base.__name__ in FIRST}, key=lambda k: k.__name__)


def gained(cls: type[Model]) -> list[str]:
    """What a class defines, or a base of it that is new, and no base had when the class was released."""
    had = set().union(*(FIRST.get(base.__name__, ()) for base in cls.__mro__))
    bases = [base for base in cls.__mro__[:-1] if base is cls or base.__name__ not in FIRST]
    names = {name for base in bases for name in (*vars(base), *getattr(base, "__annotations__", ()))}
    return sorted(name for name in names - had if not name.startswith("__"))


OF_ENVIRONMENT = [
    (base, name)
    for cls in released_classes()
    if cls.__module__.startswith("conclave.language.")
    for base in ([Model, Election] if cls is Model else [Coordination] if cls is Coordination else [Election])
    for name in gained(cls)
]
OF_SHIPPED = [
    (cls, name) for cls in released_classes() if cls.__module__.startswith("conclave.models.") for name in gained(cls)
]


def bound(cls: type[Model]) -> Model:
    n = 3 if issubclass(cls, BothWays) else 2
    return cls(n=n, crashes=1) if issubclass(cls, Election) else cls()


@cache
def neutral(base: type[Model], role: str, depth: int):
    model = bound(derive(base, ROLES[role]))
    return meaning(model, depth=depth), describe_scope(model), compiled_size(model)


def test_the_inspection_finds_known_additions():
    assert {"hung", "cut_link", "has_link", "check_environment", "measure_names"} <= {n for _, n in OF_ENVIRONMENT}
    assert {"was_wished", "elections_left"} <= {name for _, name in OF_SHIPPED}


@pytest.mark.parametrize(("base", "name"), some(OF_ENVIRONMENT, 5), ids=lambda one: getattr(one, "__name__", one))
def test_a_gained_name_of_the_environment_is_free(base, name):
    for role, body in ROLES.items():
        model = bound(derive(base, body, name))
        found = meaning(model, name), describe_scope(model).replace(name, NEUTRAL), compiled_size(model)
        steps, scope, size = neutral(base, role, 99)
        assert (found[0], found[2]) == (steps, size), role
        assert found[1] == scope.replace(name, NEUTRAL), role


@pytest.mark.middle
@pytest.mark.parametrize("is_thorough", [False, pytest.param(True, marks=pytest.mark.full)])
def test_a_gained_name_of_a_shipped_model_is_free(is_thorough):
    for base, name in OF_SHIPPED:
        is_for_proofs = name not in reachable_names(base, [*base.rule_names, *base.invariant_names, *FIRST["Election"]])
        for role in ROLES if is_thorough and not is_for_proofs else ("scalar", "rule")[: 1 + is_thorough]:
            cls = derive(base, ROLES[role], name)
            if is_for_proofs:  # nothing that is left of the proofs speaks of the name
                assert name not in reachable_names(
                    base, [*cls.lemma_names, *cls.__conclave_marked__["__conclave_measure__"]]
                )
                assert name in (*cls.declared_variables, *cls.rule_names)
            else:
                model = bound(cls)
                assert meaning(model, name, 3) == neutral(base, role, 3)[0], (base, name, role)
                assert not is_thorough or compiled_size(model)


# Models that were written with an addition in mind.

FREEZES = """
    @rule(i=Election.Node, may_hang=True)
    def work(self, i):
        when(self.level[i] == 0)
        self.level[i] = 1
"""
OWN_HANG = """
    @fault(i=Election.Node)
    def hang(self, i):
        when(self.level[i] < 2)
        self.level[i] += 1
"""
RING = "    def has_link(self, i, j):\n        return i == j"


@pytest.mark.parametrize(
    "body",
    [
        FREEZES + "    hangs = Param(0, 'again')",
        "    @override" + OWN_HANG,
        OWN_HANG + "        self.hung[i] = True",
        OWN_HANG + "        super().hang(i)",
        "    def hang(self, i):\n        self.level[i] = 1",
        "    hang = None",
        "    hangs = override(Param(0, 'again'))",
        "    hangs = Param(0, 'again', unlimited=True)",
    ],
)
def test_a_model_that_opts_in_keeps_the_addition(body):
    assert "stop_hanging" in derive(Election, body).rule_names


@pytest.mark.parametrize(("hangs", "states"), [(0, 9), (1, 3), (2, 6)])
def test_a_given_parameter_bounds_a_custom_fault(hangs, states):
    model = derive(Election, OWN_HANG)(n=2, hangs=hangs)
    assert len(meaning(model)) == states  # pairs of levels below 3 whose sum is at most the bound, if there is one
    assert ("at most" in describe_scope(model)) == (hangs != 0)


def test_a_parameter_of_a_withdrawn_addition_is_refused():
    with pytest.raises(UsageError, match=r"cut_links=1 has no effect on Mine: it needs Partitions.cut_for_good"):
        derive(Election, ROLES["scalar"], "cut_for_good")(cut_links=1)


def test_a_possible_override_is_warned_about_until_it_is_marked():
    own, marked = derive(Election, RING)(), derive(Election, "    @override\n" + RING)()
    assert own.reaches(0, 1) and not marked.reaches(0, 1)
    assert ["has_link is taken as the model's own" in one.problem for one in warnings_of(own, marked)] == [True]
    assert len(warnings_of(derive(Election, OWN_HANG)(), derive(Election, "    hangs = Param(1, 'mine')")())) == 2


def test_a_mix_in_after_the_base_keeps_its_name():
    source = f"from conclave import *\nclass Part(Model):\n    level = Map(Range(2), Range(3)){OWN_HANG}"
    part = define(source)["Part"]
    assert len(meaning(type("Both", (derive(Election, ""), part), {"__module__": "mine"})(n=2))) == 9
