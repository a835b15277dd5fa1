"""A name of the environment, used for something else, means what any other name would mean, or is refused."""

from functools import cache

import pytest

from conclave import Coordination, Election, Model, check
from conclave.base.errors import ModelMistake, NoEffect
from conclave.language.classes.bytecode import returns_nothing
from conclave.language.params import Parameter
from conclave.models.client_go import ClientGo
from conclave.models.raft import Raft
from conclave.models.zookeeper import Zookeeper
from tests.language.own_names import NEUTRAL, ROLES, define, derive, meaning

TIMED = """
    clock = Timer(Election.Node, most=1, initial=1)
    @rule(i=Election.Node, prompt=True, may_hang=True)
    def ring(self, i):
        when(self.clock[i] == 0 and self.level[i] == 1)
        self.level[i] = 2
"""
SETTINGS = {
    "no faults": (Election, {}),
    "nodes fail": (Election, {"crashes": 1, "restarts": 1, "pauses": 1, "hangs": 1, "drift": 1}),
    "links fail": (Election, {"partitions": 1, "broken_links": 1, "cut_links": 1, "wrong_suspicions": 1}),
    "a service": (Coordination, {"crashes": 1, "restarts": 1, "party_cuts": 1}),
}


def steps_of(model, name):
    """The steps that leave each of the first states, in whichever order the rules are declared."""
    return sorted(sorted(step.partition(" ->")[0] for step in steps) for steps in meaning(model, name, depth=2))


def bound(setting, role, name):
    base, faults = SETTINGS[setting]
    return derive(base, TIMED + ROLES[role], name)(n=2, **faults)


@cache
def expected(setting, role):
    return steps_of(bound(setting, role, NEUTRAL), NEUTRAL)


def is_override_by_design(member, role):
    """A parameter sets the default of its namesake, and a model may define a hook or ``reaches``."""
    if isinstance(member, Parameter):
        return role == "parameter" and type(member.default) is int
    is_hook = callable(member) and returns_nothing(member) and not member.__code__.co_names
    return (is_hook and role == "procedure") or (member is Election.reaches and role == "helper")


@pytest.mark.parametrize("role", ROLES)
@pytest.mark.parametrize("setting", SETTINGS)
@pytest.mark.soundness
@pytest.mark.costly
def test_a_clash_changes_nothing_or_is_refused(setting, role):
    base, faults = SETTINGS[setting]
    names = {name for cls in base.__mro__ if cls not in Model.__mro__ for name in vars(cls) if name[0] != "_"}
    if base is Coordination:
        names -= set(dir(Election))
    allowed = []
    for name in sorted(names - set(dir(Model)) - set(faults)):
        if name[0].isupper() or is_override_by_design(getattr(base, name), role):
            continue
        try:
            model = bound(setting, role, name)
        except ModelMistake as mistake:
            assert name in mistake.problem and mistake.remedy, name
        except NoEffect as refusal:
            assert name == "suspects" and refusal.parameter == "wrong_suspicions"
        else:
            assert steps_of(model, name) == expected(setting, role), name
            allowed.append(name)
    assert allowed or role == "parameter"


@pytest.mark.parametrize(
    ("name", "role"),
    [
        *((name, "variable") for name in ("now", "order", "losses", "suspects", "has_ended", "drifted", "links")),
        *((name, "parameter") for name in ("now", "links")),
        *((name, "rule") for name in ("pause", "resume", "restart", "heal", "hang", "monotonic", "wake")),
        *((name, "helper") for name in ("majority_is_up", "has_ended")),
        ("restart", "procedure"),
    ],
)
def test_a_harmless_clash_is_allowed(name, role):
    own, neutral = (check(derive(Election, ROLES[role], one), n=2, crashes=1) for one in (name, NEUTRAL))
    assert [(one.property, one.sign) for one in own.verdicts] == [(one.property, one.sign) for one in neutral.verdicts]
    assert (own.figures.states, own.warnings) == (neutral.figures.states, ())


@pytest.mark.parametrize(
    ("name", "role", "faults", "words"),
    [
        ("hang", "fault", {}, "is limited by hangs"),
        ("cut_link", "fault", {}, "is limited by cut_links"),
        ("pause", "rule", {"pauses": 1}, "which pauses=1 asks for"),
        ("stop_hanging", "rule", {"hangs": 1}, "which hangs=1 asks for"),
        ("wake", "rule", {"crashes": 1, "restarts": 1}, "`wake` as a method .* is a rule here"),
        ("resume", "procedure", {}, "becomes a step itself"),
        ("has_link", "helper", {}, "which the environment calls"),
        ("can_hear", "helper", {}, "`can_hear`, .* a step calls yours"),
        ("paused", "variable", {}, "Election already has a variable `paused`"),
        ("party_cuts", "variable", {}, "`party_cuts` as a parameter .* is a variable here"),
        ("hang", "variable", {}, "Election already has a rule `hang`"),
        ("forget", "rule", {"crashes": 1}, "`forget` as a method .* is a rule here"),
    ],
)
def test_a_refusal_has_the_line_and_the_remedy(name, role, faults, words):
    with pytest.raises(ModelMistake, match=words) as refusal:
        derive(Election, TIMED + ROLES[role], name)(n=2, **faults)
    assert refusal.value.position.line > 11 and "choose another name" in refusal.value.remedy


def test_a_fault_with_its_own_budget_is_the_models_own():
    body = "    NAMEs = Param(1)" + ROLES["fault"]
    own, neutral = (derive(Election, body, name)(n=2) for name in ("partition", NEUTRAL))
    assert meaning(own, "partition") == meaning(neutral) and len(meaning(own)) == 3


def test_a_variable_of_the_environment_may_start_otherwise():
    body = "    alive = Map(Election.Node, Bool, initial=[True, False])\n"
    body += "    @invariant\n    def all_live(self): return all(self.alive[i] for i in self.Node)"
    assert check(derive(Election, body), n=2, properties="all live").violated


@pytest.mark.parametrize(
    ("base", "name", "declaration"),
    [
        (Election, "partitions_left", "Var(Range(2), initial=1)"),
        (Coordination, "session_left", "Timer(Coordination.Session, most=2)"),
    ],
)
def test_a_countdown_of_the_environment_may_not_start_otherwise(base, name, declaration):
    with pytest.raises(ModelMistake, match=f"already has a variable `{name}`"):
        derive(base, f"    {name} = {declaration}")(n=2)


def test_a_mix_in_after_the_base_is_not_dropped():
    source = "from conclave import *\nclass Part(Model):\n    def forget(self, i):\n        self.level[i] = 0"
    bases = derive(Election, ""), define(source)["Part"]
    with pytest.raises(ModelMistake, match=r"Part\.forget is never used.*\n.*list Part first"):
        type("Both", bases, {"__module__": "mine"})(n=2)
    assert type("Both", bases[::-1], {"__module__": "mine"})(n=2).n == 2


@pytest.mark.parametrize(
    ("base", "name", "role"),
    [(ClientGo, "demotion", "scalar"), (Raft, "was_wished", "rule"), (Zookeeper, "names", "variable")],
)
def test_a_shipped_model_does_not_take_a_member_for_something_else(base, name, role):
    with pytest.raises(ModelMistake, match=f"{base.__name__} already has `{name}` as .*, but it is an? .* here"):
        derive(base, ROLES[role], name)()


def test_a_rule_that_the_base_switches_off_stays_if_it_is_declared_anew():
    assert "stop_sooner" not in {rule.name for rule in ClientGo().rules}
    assert "stop_sooner" in {rule.name for rule in derive(ClientGo, ROLES["rule"], "stop_sooner")().rules}
