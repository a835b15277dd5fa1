"""The ways to replace a step of the environment on purpose; ``test_clashes.py`` has the accidents."""

from __future__ import annotations

import importlib
import inspect
import pkgutil

import pytest

import conclave
import conclave.models
from conclave import Coordination, Election, Model
from conclave.errors import ModelMistake
from conclave.language.classes.bytecode import returns_nothing
from conclave.language.classes.clashes import reject_clashes
from conclave.language.classes.overriding import is_explicit_override, suppressed_steps
from conclave.models.bully import Bully
from conclave.models.patroni import Patroni
from conclave.semantics.results.scope_text import describe_scope
from tests.language.own_names import ROLES, derive, meaning

BASES = [one for name in dir(conclave) if isinstance(one := getattr(conclave, name), type) and issubclass(one, Model)]
METHODS = sorted(
    {
        (Coordination if issubclass(base, Coordination) else Election if issubclass(Election, base) else cls, name)
        for cls in BASES
        for base in cls.__mro__
        for name, value in vars(base).items()
        if inspect.isfunction(value) and not name.startswith("_") and base.__module__.startswith("conclave.language.")
    },
    key=lambda pair: (pair[0].__name__, pair[1]),
)
STEPS = [(base, name) for base, name in METHODS if name in base.rule_names]
HOOKS = [
    (base, name)
    for base, name in METHODS
    if name not in base.rule_names
    and (name.startswith(("on_", "forget", "wake")) or "override" in (getattr(base, name).__doc__ or "").lower())
]

TIMED = """
    clock = Timer(Election.Node, most=1, initial=1)
    @rule(i=Election.Node, prompt=True, may_hang=True)
    def ring(self, i):
        when(self.clock[i] == 0 and self.level[i] == 1)
        self.level[i] = 2
"""
FAULTS = {name: 1 for name, parameter in Coordination.declared_parameters.items() if parameter.unlimited}


def named(one):
    return getattr(one, "__name__", one)


def test_the_inspection_finds_steps_and_hooks():
    assert {"restart", "pause", "expire", "heal", "gain_tick"} <= {name for _, name in STEPS}
    assert {"forget", "wake", "on_expired", "forget_party", "check_parameters"} <= {name for _, name in HOOKS}


@pytest.mark.parametrize(("base", "name"), STEPS, ids=named)
def test_the_remedies_end_the_refusal(base, name):
    arguments = ", ".join(list(inspect.signature(getattr(base, name)).parameters)[1:])
    method = f"    def {name}(self, {arguments}):\n        self.level[0] = 1\n"
    for loud in (method, f"    {name} = None"):
        with pytest.raises(ModelMistake, match=f"already has a rule `{name}`") as refusal:
            reject_clashes(derive(base, TIMED + loud), FAULTS)
        assert refusal.value.position.line >= 5
    for quiet in (
        f"{method}        super().{name}({arguments})",
        f"{method}        Base.{name}(self, {arguments})",
        f"    @override\n{method}",
        f"{method}    {name}.__override__ = True",  # what typing.override does
        f"    {name} = override(None)",
        f"    another = Base.{name}\n    {name} = None",
    ):
        reject_clashes(derive(base, TIMED + quiet), FAULTS)


@pytest.mark.parametrize(("base", "name"), HOOKS, ids=named)
def test_hooks_are_empty(base, name):
    for cls in (Election, Coordination):
        hook = getattr(cls, name, getattr(base, name))
        assert returns_nothing(hook) and not hook.__code__.co_names


@pytest.mark.parametrize("call", ["pass", "super().forget(i)"])
def test_a_session_ends_whatever_forget_does(call):
    body = f"    def forget(self, i):\n        {call}"
    with_hook, without = (meaning(derive(Coordination, one)(n=2, crashes=1, restarts=1)) for one in (body, ""))
    assert with_hook == without and any(step.startswith("expire") for steps in without for step in steps)


@pytest.mark.soundness
def test_a_part_of_a_step_is_not_lost_either():
    with pytest.raises(ModelMistake, match="Coordination already has a method `end_session`"):
        derive(Coordination, ROLES["procedure"], "end_session")()


def test_variants_of_algorithms_and_shipped_models_are_accepted():
    reject_clashes(derive(Bully, "    def notice(self, i):\n        when(False)"), FAULTS)
    reject_clashes(derive(Patroni, "    def resume(self, i):\n        when(False)"), FAULTS)
    for module in pkgutil.walk_packages(conclave.models.__path__, "conclave.models."):
        for cls in vars(importlib.import_module(module.name)).values():
            if isinstance(cls, type) and issubclass(cls, Model):  # marked, so that a copy is accepted, too
                assert all(is_explicit_override(one.owner, one.name) for one in suppressed_steps(cls))


@pytest.mark.parametrize(
    ("body", "words"),
    [
        ("", "at most 1 crash, at most 1 restart"),
        (
            "    @override" + ROLES["fault"],
            'at most 1 crash, at most 1 restart, the fault "restart" that the model defines',
        ),
    ],
)
def test_the_scope_names_the_steps_that_are_there(body, words):
    model = derive(Election, body, "restart")(n=2, crashes=1, restarts=1)
    assert describe_scope(model) == f"every order of events, n=2, {words}"


@pytest.mark.parametrize("most", [1, conclave.UNLIMITED])
def test_the_scope_names_each_fault_of_a_shipped_model(most):
    for name in ("crashes", "restarts", "partitions", "broken_links", "cut_links", "losses", "duplicates"):
        scope = describe_scope(Bully(**{name: most}))
        assert ("at most 1" if most == 1 else "any number of") in scope and f"{name}=" not in scope
