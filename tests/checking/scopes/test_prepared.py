"""An attempt inherits steps, proofs and sizes, and answers as if it had prepared them itself."""

import pytest

from conclave import Clocks, Election, Network, Param, Range, Var, check, invariant, receive, timeout, when
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking import sizing
from conclave.checking.adapters.explorer import obsolete_proof
from conclave.checking.adapters.explorer.zones import check as zone_check
from conclave.checking.dispatch import dispatch
from conclave.deciding.asking.log import recording
from conclave.deciding.questions import longest_stall, with_longer_stall
from conclave.language.data.sizes import resized, size_overrides
from conclave.language.data.variant import variant_of
from conclave.semantics.compiler.prepared import Prepared, preparing
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request

pytestmark = pytest.mark.soundness

PUNCTUAL = "is punctual"


class Ping(Clocks):
    """A message is sent at 100, takes up to 10, and is missed at 600. So it takes a delay of 490 to miss it."""

    n = Param(2)
    claims = ()
    latency = Param(10)
    stage = Var(Range(4))
    net = Network(Election.Node, carries=bool)

    @timeout(by=None, after=100)
    def send(self):
        when(self.stage == 0)
        self.stage = 1
        self.net.send(0, 1, True)

    @receive(net)
    def hear(self, i, sender, message):
        if self.stage == 1:
            self.stage = 2

    @timeout(by=None, after=500)
    def miss(self):
        when(self.stage == 1)
        self.stage = 3

    @invariant
    def is_punctual(self):
        return self.stage != 3

    def is_leader(self, i):
        return False


def with_stall(model, length):
    return with_longer_stall(model, length - longest_stall(model))


def search(model, prepared, inherits=True, name=PUNCTUAL, **options):
    with preparing(prepared, inherits):
        return dispatch(Request(model, properties=[name], prefers_zones=True, threads=1, **options), "explorer")


def test_shorter_stalls_share_their_steps():
    prepared = Prepared()
    stalls = (600, 489, 490)
    signs = [search(with_stall(Ping(), stall), prepared).verdict(PUNCTUAL).sign for stall in stalls]
    assert signs == ["✗", "✓", "✗"]
    assert len(prepared.compilations) == 1


@pytest.mark.parametrize("faults", [{"slow_links": 0}, {"slow_links": 0, "pauses": 1}], ids=["budget", "pause"])
def test_other_steps_are_compiled(faults):
    prepared = Prepared()
    first = Ping(**faults) if "pauses" in faults else Ping()
    assert search(first, prepared).violated
    assert search(with_stall(Ping(**faults), 400), prepared).holds
    assert [variant_of(one.system.model).is_control for one in prepared.compilations] == [True, True]


def test_another_class_inherits_nothing():
    class Lenient(Ping):
        @invariant
        def is_punctual(self):
            return self.stage < 4

    prepared = Prepared()
    assert search(Ping(), prepared).violated
    assert search(Lenient(), prepared).holds


def test_the_question_of_the_user_inherits_nothing():
    prepared = Prepared()
    search(Ping(), prepared)
    search(Ping(), prepared, inherits=False)
    assert len(prepared.compilations) == 2


@pytest.mark.parametrize(
    ("module", "proof"), [(zone_check, "find_renamings"), (obsolete_proof, "_preserves_all_properties")]
)
def test_shorter_stalls_share_their_proofs(monkeypatch, module, proof):
    prove = getattr(module, proof)
    calls = []
    monkeypatch.setattr(module, proof, lambda *given, **named: calls.append(proof) or prove(*given, **named))
    prepared = Prepared()
    for model in (with_stall(Ping(), 400), with_stall(Ping(), 300), Ping(slow_links=0)):
        assert search(model, prepared, history=SearchHistory(has_many_zones=True, drops_messages=True)).holds
    assert len(calls) == 2


class Counting(Ping):
    count = Var(int)

    @timeout(by=None, after=1000)
    def count_up(self):
        when(self.count < 10)
        self.count += 1


def test_a_smaller_scope_begins_with_the_sizes():
    prepared = Prepared()
    search(with_stall(Counting(), 400), prepared)
    with recording() as searches:
        assert search(Counting(slow_links=0), prepared).holds
    assert len(searches) == 1


class Endless(Counting):
    @timeout(by=None, after=1000)
    def count_up(self):
        self.count += 1


def test_a_smaller_scope_begins_with_saturated_gaps():
    prepared = Prepared()
    search(with_stall(Endless(), 400), prepared)
    with recording() as searches:
        assert search(Endless(slow_links=0), prepared).verdict(PUNCTUAL).sign == "✓"
    assert all(entry.variant.gap_limit for entry in searches)


def test_a_size_that_the_model_gives_stays():
    class Narrow(Counting):
        net = Network(Election.Node, carries=bool, capacity=1)

        @receive(net)
        def hear(self, i, sender, message):
            self.stage = 2

    prepared = Prepared()
    search(resized(Narrow(), {"net": 4}), prepared)
    assert "net" not in size_overrides(search(Narrow(slow_links=0), prepared).model)


def test_the_attempts_of_a_check_inherit(monkeypatch):
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    inherit = sizing.with_inherited_sizes
    has_inherited = []

    def watched(request, model):
        sized = inherit(request, model)
        has_inherited.append(sized is not model)
        return sized

    monkeypatch.setattr(sizing, "with_inherited_sizes", watched)
    check(Counting, threads=1)
    assert not has_inherited[0]
    assert any(has_inherited)
