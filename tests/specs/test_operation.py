"""Stability and the time without a leader, on generated models whose answers follow from counting."""

from random import Random

import pytest

from conclave import Coordination, Election, Map, Optional, Party, check, override, rule, timeout, when
from tests.random_cases import cases

pytestmark = pytest.mark.soundness


@pytest.mark.parametrize("seed", range(cases(32)))
def test_a_leader_is_deposed_by_a_rival_or_by_losing_its_majority(seed: int) -> None:
    random = Random(seed)
    n = random.randint(2, 5)
    leaving = random.randint(1, n - 1)
    usurps = seed % 4 == 0
    returns = random.random() < 0.5

    class Deserted(Election):
        leader = Map(Election.Node, Optional(Election.Node), initial=0)

        @rule(i=Election.Node)
        def leave(self, i):
            when(0 < i <= leaving and self.leader[i] == 0)
            self.leader[i] = 1 if usurps else None

        @rule(i=Election.Node)
        def come_back(self, i):
            when(returns and self.leader[i] != 0)
            self.leader[i] = 0

        def is_leader(self, i):
            return self.leader[i] == i

        def leader_of(self, i):
            return self.leader[i]

    is_stable = not usurps and n - leaving > n / 2
    verdict = check(Deserted, properties="stability", n=n).verdict("stability")
    assert verdict.outcome.value == ("holds" if is_stable else "violated")


def is_in_time(model: type[Election], limit: int, **parameters: int) -> bool:
    verdict = check(model, properties="leader within", leader_within=limit, **parameters).verdict("leader within")
    assert verdict.is_final
    return verdict.is_proof


def client(period: int) -> type[Coordination]:
    class Client(Coordination):
        @timeout(i=Coordination.Node, after=period)
        def acquire(self, i):
            if self.can_call(i) and self.read(i) is None:
                self.compare_and_set(i, i)

        def is_leader(self, i):
            return self.holder == i and self.holds_session(i)

    return Client


def poller(period: int, outages: int = 0) -> type[Election]:
    class Poller(Election):
        store = Party("store", crashes=outages, restarts=outages)
        leads = Map(Election.Node, bool)

        @timeout(i=Election.Node, after=period)
        def poll(self, i):
            self.leads[i] = self.is_up(self.store) and self.reaches(i, self.store)

        def is_leader(self, i):
            return self.leads[i]

    return Poller


@pytest.mark.parametrize("seed", range(cases(16)))
def test_the_time_does_not_count_while_a_connection_is_lost(seed: int) -> None:
    random = Random(seed)
    period = random.randint(2, 4)
    session = random.randint(1, 3)
    model, longest, parameters = [
        (client(period), period, {"n": 1, "party_cuts": 1}),
        (client(period), period, {"n": 1, "crashes": 1, "restarts": 1}),
        (client(period), session + period, {"n": 2, "party_cuts": 1, "crashes": 1, "session_timeout": session}),
        (poller(period), period, {"n": 1, "party_cuts": 1}),
    ][seed % 4]
    assert is_in_time(model, longest, **parameters)
    assert not is_in_time(model, longest - 1, **parameters)


@pytest.mark.parametrize(("repair", "fault"), [("reconnect", "party_cuts"), ("resume", "pauses")])
def test_a_fault_that_never_ends_is_no_excuse(repair: str, fault: str) -> None:
    model = type("Lasting", (client(2),), {repair: override(None)})
    assert not is_in_time(model, 9, n=1, **{fault: 1})


def test_a_store_that_is_down_is_an_excuse_only_if_the_model_needs_it() -> None:
    class Needy(poller(2, outages=1)):
        def can_elect(self):
            return self.is_up(self.store)

    assert not is_in_time(poller(2, outages=1), 9, n=1)
    assert is_in_time(Needy, 2, n=1)
