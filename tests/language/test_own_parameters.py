"""A ``Param`` with the name of a fault is the model's own if the model reads it, however it does so."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, cached_property, partial
from operator import attrgetter

import pytest

from conclave import Election, Instant, Map, Network, Param, Party, Var, check, invariant, receive, rule, timeout, when
from conclave.language.classes.parameter_reads import OWN_PARAMETERS, WatchedValues
from conclave.language.data.variant import copy_model
from conclave.language.faults.skew import has_skew_parameter
from conclave.language.parameter_text import parse_parameters
from conclave.language.timeouts.parameters import has_start_parameter
from conclave.language.timeouts.rates import has_rate_parameter

FAULTS = {
    "drift_rate": (0.01, has_rate_parameter),
    "start_within": (1, has_start_parameter),
    "clock_steps": (0, partial(has_skew_parameter, name="clock_steps")),
    "party_cuts": (1, attrgetter("__has_party_cuts__")),
    "cut_links": (1, attrgetter("__has_cut_links__")),
    "partial_sends": (True, attrgetter("__has_partial_sends__")),
}


@dataclass(frozen=True)
class Policy:
    read: Callable


POLICIES = {
    "drift_rate": Policy(lambda m: m.drift_rate),
    "start_within": Policy(lambda m: m.start_within),
    "clock_steps": Policy(lambda m: m.clock_steps),
    "party_cuts": Policy(lambda m: m.party_cuts),
    "cut_links": Policy(lambda m: m.cut_links),
    "partial_sends": Policy(lambda m: m.partial_sends),
}


class Lease(Election):
    n = Param(2)
    is_careful = Param(False)
    level = Param(0)

    store = Party("store")
    leads = Map(Election.Node, bool, initial=[True, False])
    since = Var(Instant)
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=1000)
    def step_down(self, i):
        when(self.leads[i])
        self.leads[i] = False
        self.net.send(i, 1 - i, True)

    @receive(net)
    def take_over(self, i, sender, message):
        self.leads[i] = message

    def is_leader(self, i):
        return self.leads[i]


def in_initial_value(read):
    return {"flag": Var(bool, initial=lambda m: read(m) > 0)}


def in_cached_property(name):
    return {"margin": cached_property(attrgetter(name)), **in_initial_value(lambda m: m.margin)}


def in_rule(name):
    policy = POLICIES[name]

    def resign(self):
        when(self.leads[1])
        self.leads[1] = policy.read(self) == 0

    return {"resign": rule(resign)}


def in_invariant(name):
    policy = POLICIES[name]

    def is_positive(self):
        return policy.read(self) >= 0

    return {"is_positive": invariant(is_positive)}


READS = {
    "cached_property": in_cached_property,
    "rule": in_rule,
    "invariant": in_invariant,
    "cache": lambda name: in_initial_value(cache(attrgetter(name))),
    "key": lambda name: in_initial_value(lambda m: m.parameters[name]),
    "get": lambda name: in_initial_value(lambda m: m.parameters.get(name)),
    "copy": lambda name: in_initial_value(lambda m: dict(m.parameters)[name]),
    "switch": lambda name: in_initial_value(lambda m: m.is_careful and getattr(m, name)),
}


def has_fault(name, members, **parameters):
    default, is_fault = FAULTS[name]
    cls = type("Own", (Lease,), {name: Param(default), **members})
    return is_fault(type(cls(**parameters)))


@pytest.mark.parametrize("name", FAULTS)
def test_only_an_unread_parameter_sets_the_fault(name):
    assert has_fault(name, {}, crashes=1)
    assert not has_fault(name, in_rule(name))


@pytest.mark.parametrize("way", READS)
def test_an_indirect_read_is_seen(way):
    assert not has_fault("drift_rate", READS[way]("drift_rate"))


@pytest.mark.parametrize(
    ("module", "code", "counts"),
    [
        ("my_model", "model.parameters['drift_rate']", True),
        ("my_model", "model.drift_rate", True),
        ("conclave.models.raft", "model.drift_rate", True),
        ("conclave.language.parameter_text", "model.parameters['drift_rate']", False),
        (Election.__module__, "model.drift_rate", False),
    ],
)
def test_only_a_read_by_the_author_counts(module, code, counts):
    cls = type("Own", (Lease,), {"drift_rate": Param(0.01), OWN_PARAMETERS: frozenset({"drift_rate"})})
    model = object.__new__(cls)
    vars(model)["parameters"] = WatchedValues(cls, {"drift_rate": 5})
    assert eval(code, {"__name__": module, "model": model}) == 5
    assert cls.drift_rate.was_read == counts


def test_a_read_that_needs_a_given_value_is_seen():
    read = attrgetter("drift_rate")
    assert not has_fault("drift_rate", in_initial_value(lambda m: m.level == 7 and read(m)), level=7)


@pytest.mark.parametrize("name", FAULTS)
def test_a_read_in_one_configuration_leaves_the_fault_to_the_others(name):
    default, is_fault = FAULTS[name]
    read = attrgetter(name)
    cls = type("Own", (Lease,), {name: Param(default), **in_initial_value(lambda m: m.level == 7 and read(m))})
    models = [cls(level=level) for level in (0, 7, 0, 7)]
    assert [is_fault(type(copy_model(model))) for model in models] == [True, False, True, False]


@pytest.mark.parametrize("name", FAULTS)
def test_a_read_in_a_base_leaves_the_fault_to_a_subclass_without_it(name):
    default, is_fault = FAULTS[name]
    base = type("Own", (Lease,), {name: Param(default), **in_cached_property(name)})
    assert not is_fault(type(base()))
    subclass = type("Plain", (base,), {"margin": 0})
    assert is_fault(type(subclass()))


def test_a_probe_is_hidden_from_a_hook_for_subclasses():
    class Registered(Lease):
        drift_rate = Param(0.01)

        def __init_subclass__(cls, *, key):
            super().__init_subclass__()

    assert has_rate_parameter(type(Registered()))


def test_an_own_parameter_takes_its_own_values():
    cls = type("Own", (Lease,), {"drift_rate": Param(0), **in_cached_property("drift_rate")})
    assert parse_parameters(cls, ["drift_rate=5"]) == {"drift_rate": 5}


def test_a_margin_is_no_drift():
    class Margin(Election):
        n = Param(2)
        drift_rate = Param(0.01)
        leads = Map(Election.Node, bool, initial=[True, False])

        @cached_property
        def waits(self):
            return 1000 * (1 - self.drift_rate), 1000

        @timeout(i=Election.Node, after=lambda m, i: m.waits[i])
        def switch(self, i):
            when(self.leads[i] == (i == 0))
            self.leads[i] = i == 1

        def is_leader(self, i):
            return self.leads[i]

    assert check(Margin, properties=["uniqueness"]).verdict("uniqueness").is_proof
