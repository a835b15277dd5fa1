"""A search that forgets a value which is still read gives no verdict, and the message names the reader."""

import pytest

from conclave import (
    Counter,
    Election,
    Map,
    Param,
    Range,
    Var,
    always_eventually,
    atom,
    invariant,
    rule,
    temporal,
    timeout,
    when,
)
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.zones import check as zone_check
from conclave.checking.adapters.por import proof
from conclave.checking.run_engine import run_engine
from conclave.engines.audit.discrepancy import AuditError
from conclave.semantics.compiler.dead_counters import DeadCounters
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.system import Reduction

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

Node = Election.Node


class Climb(Election):
    """Each variable has one reader, and only at the top. No short run from the initial state gets there."""

    n = Param(2)
    claims = ("uniqueness",)
    height = Var(Range(13))
    asked = Var(Range(3))
    watched = Var(Range(3))
    guarding = Var(Range(3))
    copied = Var(Range(3))
    copy = Var(Range(3))

    def climb(self):
        when(self.height < 12)
        self.height += 1
        self.asked = self.watched = self.guarding = self.copied = 2

    @rule(by=None, fair=None)
    def descend(self):
        when(self.height == 12 and self.guarding > 0)
        self.height = 0

    @rule(by=None, fair=None)
    def note(self):
        when(self.height == 12)
        self.copy = self.copied

    @invariant
    def is_not_one(self):
        return self.height < 12 or self.asked != 1

    def differs(self, value):
        return self.height < 12 or self.watched != value

    @temporal
    def keeps_differing(self):
        return always_eventually(atom(type(self).differs, arguments=(1,)))

    def is_leader(self, i):
        return i == 0


class TimedClimb(Climb):
    @timeout(by=None, after=(20, 30))
    def move(self):
        self.climb()


class UntimedClimb(Climb):
    @rule(by=None)
    def move(self):
        self.climb()


READERS = {"watched": "property differs", "asked": "property is not one", "guarding": "descend", "copied": "note"}


def always_dead(system, variable):
    return [((), dict.fromkeys(system.places[variable][1], 0))]


@pytest.mark.parametrize("variable", READERS)
def test_a_wrong_reset_in_zones_stops_the_check(monkeypatch, variable):
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    monkeypatch.setattr(zone_check, "find_dead_variables", lambda request, control: always_dead(control, variable))
    request = Request(TimedClimb(), threads=1, prefers_zones=True).with_options({"exhaustive": True})
    with pytest.raises(AuditError, match=f"{READERS[variable]}.* depends on a variable that the search forgets"):
        run_engine(request, "explorer")


@pytest.mark.parametrize("variable", READERS)
def test_a_wrong_reset_of_por_stops_the_check(monkeypatch, variable):
    def prove(_, system):
        yield Reduction({}, always_dead(system, variable), frozenset(), {})

    monkeypatch.setattr(proof.ReductionProof, "prove", prove)
    with pytest.raises(AuditError, match=f"{READERS[variable]}.* depends on a variable that the search forgets"):
        run_engine(Request(UntimedClimb(), threads=1).with_options({"reduced_only": True}), "por")


class Heir(Election):
    """A node takes over the term of the other one, even if that is down."""

    n = Param(2)
    crashes = Param(1)
    claims = ("uniqueness",)
    term = Map(Node, Counter(spread=2))

    @timeout(i=Node, after=(20, 30))
    def advance(self, i):
        when(self.term[i] <= self.term[1 - i])
        self.term[i] += 1

    def is_leader(self, i):
        return i == 0


@pytest.mark.parametrize("prefers_zones", [True, False])
def test_a_counter_that_is_wrongly_called_dead_stops_the_check(monkeypatch, prefers_zones):
    monkeypatch.setattr(DeadCounters, "check", lambda *arguments: None)
    model = type("Heir", (Heir,), {})()  # a new class, since a compiled model is kept
    with pytest.raises(AuditError, match="depends on a variable that the search forgets"):
        run_engine(Request(model, properties=["uniqueness"], threads=1, prefers_zones=prefers_zones), "explorer")
