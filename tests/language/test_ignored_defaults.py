"""A member with the name of a fault turns it on, is read by the model, or gets a warning."""

import pytest

from conclave import ANY, Election, Instant, Map, Network, Param, Party, receive, rule, timeout
from conclave.base.errors import ModelMistake, UsageError
from conclave.language.diagnostics.warnings import warnings_of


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


def test_a_default_beyond_the_limit_is_refused():
    with pytest.raises(UsageError, match="suspends takes a whole number from 0 to 8"):
        derived(Renewal, suspends=Param(9))()


CONSTANTS = ["losses", "duplicates", "hangs", "cut_links", "party_cuts", "start_within", "suspends", "skew"]


@pytest.mark.parametrize(
    ("name", "member"),
    [
        *((name, 1) for name in (*CONSTANTS, "suspend_length", "longest_outage", "clock_steps")),
        ("order", ANY),
        ("partial_sends", True),
        ("drift_rate", "1%"),
        ("drift_rate", Param(5)),
        ("skew", Param(0.5)),
        ("losses", Param(0.5)),
        ("suspends", Param(True)),
        ("suspends", Param(1, unlimited=True)),
        ("suspends", Param(1, per=Election.Node)),
    ],
)
def test_an_unread_member_that_hides_a_fault_gets_a_warning(name, member):
    warnings = warnings_of(derived(Renewal, **{name: member})())
    (warning,) = (one for one in warnings if one.problem.startswith(f"{name} has no effect"))
    assert warning.remedy.startswith(f"write {name} = Param(")


def test_a_constant_drift_is_refused():
    with pytest.raises(ModelMistake, match=r"write drift = Param"):
        derived(Renewal, drift=1)()


def test_a_member_that_is_read_or_zero_is_the_models_own():
    class Own(Renewal):
        skew = 2
        suspends = 0

        def is_leader(self, i):
            return self.monotonic(i) + self.skew < self.until[i]

    assert not warnings_of(Own())


@pytest.mark.parametrize("name", ["suspends", "skew", "latency", "start_within", "longest_outage", "early_timeouts"])
def test_a_fault_that_the_model_cannot_have_gets_a_warning(name):
    (warning,) = warnings_of(derived(Untimed, **{name: Param(1)})())
    assert warning.problem.startswith(f"{name} has no effect")
