"""A value with the name of a fault is the default of that fault, whether or not the model reads it, or is refused."""

import pytest

from conclave import (
    ANY,
    UNLIMITED,
    Actor,
    Election,
    Instant,
    Map,
    Network,
    Param,
    Party,
    Var,
    check,
    receive,
    rule,
    timeout,
    when,
)
from conclave.base.errors import ModelMistake


class Renewal(Election):
    n = Param(2)
    store = Party("store")
    net = Network(Election.Node, store, carries=bool)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=10)
    def renew(self, i):
        self.until[i] = self.monotonic(i) + 5
        self.net.send(i, self.store, True)

    @receive(net, at=store)
    def serve(self, store, sender, message):
        pass

    def is_leader(self, i):
        return self.monotonic(i) < self.until[i]


class Untimed(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def take(self, i):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def derived(base, **members):
    return type("Derived", (base,), {"__module__": __name__, **members})


def meaning(model):
    return dict(model.parameters), dict(model.variables), [(rule.name, rule.parameters) for rule in model.rules]


@pytest.mark.parametrize(
    "values", [{"suspends": 1}, {"suspends": 2, "suspend_length": 7}, {"partitions": 1, "longest_outage": 30}]
)
def test_a_default_in_the_class_means_the_same_as_a_given_value(values):
    cls = derived(Renewal, **{name: Param(value) for name, value in values.items()})
    assert meaning(cls()) == meaning(derived(cls)()) == meaning(Renewal(**values)) != meaning(Renewal())


SETTINGS = {
    **{name: (1, {}) for name in ("crashes", "losses", "duplicates", "cut_links", "party_cuts", "start_within")},
    **{name: (1, {}) for name in ("suspends", "skew", "latency", "early_timeouts", "pauses")},
    "suspend_length": (7, {"suspends": 1}),
    "longest_outage": (30, {"partitions": 1}),
    "clock_steps": (1, {"skew": 1}),
    "order": (ANY, {}),
    "partial_sends": (True, {"crashes": 1}),
    "drift_rate": (0.01, {}),
    "n": (3, {}),
}


def reader(name):
    return {"is_read": Var(bool, initial=lambda m: getattr(m, name) is None)}


@pytest.mark.parametrize("name", SETTINGS)
def test_each_spelling_of_a_default_means_the_given_value(name):
    value, others = SETTINGS[name]
    expected = meaning(derived(Renewal, is_read=Var(bool))(**others, **{name: value}))
    assert expected != meaning(derived(Renewal, is_read=Var(bool))(**others))
    for member in (value, Param(value)):
        for reading in ({"is_read": Var(bool)}, reader(name)):
            cls = derived(Renewal, **{name: member}, **reading)
            assert meaning(cls(**others)) == meaning(derived(cls)(**others)) == expected


@pytest.mark.parametrize(
    ("name", "text", "value"), [("drift_rate", "1%", 0.01), ("order", "any", ANY), ("crashes", "unlimited", UNLIMITED)]
)
def test_a_default_may_be_written_as_on_the_command_line(name, text, value):
    assert meaning(derived(Renewal, **{name: text})()) == meaning(Renewal(**{name: value}))


@pytest.mark.parametrize(
    ("name", "member"),
    [
        ("suspends", Param(9)),
        ("drift_rate", Param(5)),
        ("skew", Param(0.5)),
        ("losses", Param(0.5)),
        ("losses", 0.5),
        ("suspends", Param(True)),
        ("suspends", Param(1, per=Election.Node)),
        ("crashes", Param(1, per=Election.Node)),
    ],
)
def test_an_invalid_default_is_refused(name, member):
    with pytest.raises(ModelMistake, match=f"built-in.* {name} |{name} is a built-in"):
        derived(Renewal, **{name: member})()


@pytest.mark.parametrize("name", ["suspends", "skew", "latency", "start_within", "longest_outage", "early_timeouts"])
def test_a_fault_that_the_model_cannot_have_is_refused_unless_it_is_read(name):
    for member in (1, Param(1)):
        with pytest.raises(ModelMistake, match=f"{name} has no effect"):
            derived(Untimed, **{name: member})()
        assert getattr(derived(Untimed, **{name: member}, **reader(name))(), name) == 1
    assert derived(Untimed, **{name: 0})().n == 3


@pytest.mark.soundness
def test_a_margin_that_reads_the_rate_does_not_switch_the_drift_off():
    class Margin(Election):
        n = Param(2)
        drift_rate = Param(0.01)
        leads = Map(Election.Node, bool, initial=[True, False])

        @timeout(i=Election.Node, after=lambda m, i: 1000 * (1 - m.drift_rate) if i == 0 else 1000)
        def switch(self, i):
            when(self.leads[i] == (i == 0))
            self.leads[i] = i == 1

        def is_leader(self, i):
            return self.leads[i]

    # A slow clock takes 1000 for the leader's 990, and a fast one 990.1 for the other's 1000.
    assert check(Margin, properties="uniqueness").violated


@pytest.mark.parametrize("member", [1, Param(1)])
def test_an_actor_sets_a_default_likewise(member):
    class Greeter(Actor):
        losses = member

        def on_start(self):
            if self.me == 0:
                self.leader = 0
                self.send(1, "hello")

        def on_message(self, sender, message):
            self.leader = sender

    assert check(Greeter, n=2, properties="agreement").violated
    assert check(Greeter, n=2, properties="agreement", losses=0).holds
