"""With real durations, the solver engines also find the proofs that are short in single ticks."""

import pytest

from conclave import Election, Map, Model, Network, Range, Timer, Var, check, invariant, receive, rule, timeout, when

pytestmark = pytest.mark.middle


class Blink(Model):
    phase = Var(Range(0, 3))

    @timeout(after=2501)
    def light(self):
        when(self.phase == 0)
        self.phase = 1

    @timeout(after=100)
    def darken(self):
        when(self.phase == 1)
        self.phase = 0

    @invariant
    def binary(self):
        return self.phase < 2


class Meter(Model):
    """Half a billion locations, but every step keeps the reading even."""

    reading = Var(Range(0, 1 << 30))
    wait = Timer(most=1001)

    @rule
    def count(self):
        when(self.wait == 0)
        self.wait = 1001
        self.reading = (self.reading + 2) % (1 << 30)

    @invariant
    def even(self):
        return self.reading % 2 == 0

    @invariant
    def low(self):
        return self.reading < 6


class Appointed(Election):
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=31)
    def take_over(self, i):
        when(i == 0 and not self.leads[i])
        self.leads[i] = True
        self.net.send(i, 1, None)

    @receive(net)
    def hear(self, i, sender, message):
        pass

    def is_leader(self, i):
        return self.leads[i]


def test_bmc_tries_proofs_however_long_the_durations() -> None:
    assert check(Blink(), engine="bmc", options={"try_proofs": True}).verdict("binary").is_proof


@pytest.mark.parametrize("engine", ["induction", "pdr"])
def test_an_inductive_property_is_proved_despite_too_many_zones(engine) -> None:
    result = check(Meter(), engine=engine)
    assert result.verdict("even").is_proof
    assert "low" in result.violated


def test_induction_proves_termination_with_a_long_latency() -> None:
    assert check(Appointed(n=2, latency=21, slow_links=0), engine="induction").verdict("termination").is_proof


def test_liveness_that_gets_no_turn_says_how_to_ask_for_it(monkeypatch) -> None:
    monkeypatch.setattr("conclave.base.budgets.UNNAMED_LIVENESS_WORK", 1e-9)
    verdict = check(Appointed(n=2, latency=21, slow_links=0), engine="induction").verdict("termination")
    assert "--property" in verdict.reason
