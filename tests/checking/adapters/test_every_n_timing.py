"""A failed proof blames timing only if one instance has the property with its timing, and lacks it without."""

from itertools import product

import pytest

from conclave import Election, Map, Model, Network, Param, check, receive, timeout, when
from conclave.base.deadline import Cause
from conclave.checking.adapters.every_n import small_instances
from conclave.language.timeouts.budget import shown_budget
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop, Verdict


class Staggered(Election):
    """Each node waits ``gap`` longer than the one before. That is safe if a message takes less time."""

    gap = Param(1)
    slow_links = Param(0)

    leads = Map(Election.Node, bool)
    follows = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: 1 + i * m.gap)
    def claim(self, i: int) -> None:
        when(not self.leads[i] and not self.follows[i])
        self.leads[i] = True
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    @receive(net)
    def follow(self, i: int, sender: int, message: None) -> None:
        self.follows[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


def uniqueness(gap: int, latency: int) -> Verdict:
    return check(Staggered(gap=gap, latency=latency), engine="every-n", properties="uniqueness").verdict("uniqueness")


@pytest.mark.parametrize(("gap", "latency"), [*product((1, 2), (1, 2))])
def test_timing_is_blamed_if_it_saves_the_property(gap: int, latency: int) -> None:
    verdict = uniqueness(gap, latency)
    assert verdict.outcome is (Outcome.UNKNOWN if gap > latency else Outcome.VIOLATED)
    assert ("relies on timing: for n=2, this holds with its durations" in verdict.reason) == (gap > latency)


def test_timing_is_not_blamed_if_the_search_with_it_does_not_end(monkeypatch: pytest.MonkeyPatch) -> None:
    search = small_instances.search_instance

    def only_without_timing(request: Request, small: Model, names: list[str], looks_beyond: bool) -> list[Verdict]:
        verdicts = search(request, small, names, looks_beyond)
        if shown_budget(small) == "any":
            return verdicts
        return [verdict.as_unknown(Stop(Cause.MEMORY, "too many states")) for verdict in verdicts]

    monkeypatch.setattr(small_instances, "search_instance", only_without_timing)
    verdict = uniqueness(gap=2, latency=1)
    assert "is violated if timeouts may expire at any time" in verdict.reason
    assert "relies" not in verdict.reason
