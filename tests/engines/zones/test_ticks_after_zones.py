"""Only time and memory limit the ticks that decide what the zones of a ``Timer`` leave open."""

import pytest

from conclave import Election, Param, Timer, rule, temporal, until, when
from conclave.base.deadline import Cause
from conclave.checking.adapters.explorer.zones.check import check_with_zones
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Stop


class Leases(Election):
    n = Param(2)
    ttl = Param(2300)
    lease = Timer(Election.Node, most=ttl)

    @rule(i=Election.Node)
    def take(self, i):
        when(self.lease[i] == 0)
        self.lease[i] = self.ttl

    def is_leader(self, i):
        return self.lease[i] > 0

    def is_free(self):
        return self.lease[0] == 0

    def is_taken(self):
        return self.lease[0] > 0

    @temporal
    def begins(self):
        return until(self.is_free, self.is_taken)


@pytest.mark.parametrize(
    ("ttl", "options", "expected"), [(8000, {}, [None]), (10**6, {}, []), (10**6, {"exhaustive": True}, [None])]
)
def test_ticks_have_no_limit_unless_they_cannot_fit(ttl, options, expected):
    limits = []

    def ticks(rest):
        limits.append(rest.tactics.max_states)
        return all_unknown(rest, "explorer", Stop(Cause.TIME, "late"))

    request = Request(Leases(ttl=ttl), properties=["begins", "uniqueness"], memory=1 << 30, options=options)
    assert check_with_zones(request, ticks).violated
    assert limits == expected
