"""A search reuses steps and proofs, an attempt also sizes, and each answers as if it had prepared them itself."""

import pytest

from conclave import Clocks, Election, Network, Param, Range, Timer, Var, check, invariant, receive, timeout, when
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking import sizing
from conclave.checking.adapters.explorer import obsolete_proof
from conclave.checking.adapters.explorer.zones import check as zone_check
from conclave.checking.dispatch import dispatch
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.zones import phases
from conclave.language.data.lifted_bounds import with_gap_limit
from conclave.language.data.sizes import resized, size_overrides
from conclave.language.data.variant import variant_of
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.compiler.meter import Meter
from conclave.semantics.compiler.prepared import Prepared, preparing, storing, varying_cells
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.questions import longest_stall, with_longer_stall
from conclave.semantics.requests.request import Request
from conclave.workers.log import recording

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


def test_the_question_of_the_user_reads_nothing_of_an_attempt():
    prepared = Prepared()
    search(Ping(), prepared.copy())
    assert prepared == Prepared()
    search(Ping(), prepared, inherits=False)
    search(Ping(), prepared, inherits=False)
    assert len(prepared.compilations) == 1


def test_a_checkpoint_shares_nothing():
    prepared = Prepared()
    with storing():
        search(Ping(), prepared)
        search(Ping(), prepared)
        with preparing(prepared):
            assert not varying_cells(control_copy(Ping()))
    assert len(prepared.compilations) == 2


class Leased(Ping):
    """The same deadline, with a ``Timer``. Only a later predicate asks whether 200 are left."""

    left = Timer(most=500)

    @timeout(by=None, after=100)
    def send(self):
        when(self.stage == 0)
        self.stage = 1
        self.left = 500
        self.net.send(0, 1, True)

    @timeout(by=None, after=0)
    def miss(self):
        when(self.stage == 1 and self.left == 0)
        self.stage = 3

    def is_nearly_over(self):
        return self.left <= 200


def test_shorter_stalls_share_their_phases(monkeypatch):
    built = []
    build = phases.Phases.__init__
    monkeypatch.setattr(phases.Phases, "__init__", lambda *given: built.append(1) or build(*given))
    prepared = Prepared()
    signs = [search(with_stall(Leased(), stall), prepared).verdict(PUNCTUAL).sign for stall in (600, 489, 490)]
    assert signs == ["✗", "✓", "✗"]
    assert len(prepared.compilations) == len(built) == 1


def test_each_search_has_the_phases_of_its_own_predicates():
    def cuts(*predicates):
        system = compile_for_search(Request(control_copy(Leased())), [])
        for predicate in predicates:
            system.compile_predicate("later", predicate)
        (found,) = phases.phases_of(system).cuts.values()
        return found

    with preparing(Prepared()):
        finer = cuts(Leased.is_nearly_over)
        assert len(cuts()) == len(finer) - 1
        assert cuts(Leased.is_nearly_over) == finer


@pytest.mark.parametrize("slow_links", [1, 0])
def test_a_later_compilation_finds_the_same_constants_sooner(slow_links):
    def compiled(model):
        meter = Meter()
        return compile_for_search(Request(control_copy(model)), [], meter).constants, meter.work

    later = resized(Counting(slow_links=slow_links), {"int": 16, "net": 8})
    constants, work = compiled(later)
    with preparing(Prepared()):
        compiled(Counting())
        seeded_constants, seeded_work = compiled(later)
    assert seeded_constants == constants
    assert seeded_work < work


class Mutual(Ping):
    """Both nodes send, so they are symmetric."""

    @timeout(by=None, after=100)
    def send(self):
        when(self.stage == 0)
        self.stage = 1
        self.net.send(0, 1, True)
        self.net.send(1, 0, True)


@pytest.mark.parametrize(
    ("module", "proof"), [(zone_check, "find_renamings"), (obsolete_proof, "_preserves_all_properties")]
)
def test_shorter_stalls_share_their_proofs(monkeypatch, module, proof):
    prove = getattr(module, proof)
    calls = []
    monkeypatch.setattr(module, proof, lambda *given, **named: calls.append(proof) or prove(*given, **named))
    prepared = Prepared()
    for model in (with_stall(Mutual(), 400), with_stall(Mutual(), 300), Mutual(slow_links=0)):
        assert search(model, prepared, history=SearchHistory(has_many_zones=True, drops_messages=True)).holds
    assert len(calls) == 2


def test_a_proof_that_has_found_nothing_is_not_repeated_with_other_sizes(monkeypatch):
    calls = []
    monkeypatch.setattr(obsolete_proof, "_preserves_all_properties", lambda *_: calls.append("obsolete"))
    find = zone_check.find_renamings
    monkeypatch.setattr(zone_check, "find_renamings", lambda *a, **k: calls.append("symmetry") or find(*a, **k))
    prepared = Prepared()
    for capacity in (4, 8):
        model = resized(with_stall(Ping(), 400), {"net": capacity})
        assert search(model, prepared, history=SearchHistory(has_many_zones=True, drops_messages=True)).holds
    assert len(prepared.compilations) == 2
    assert sorted(calls) == ["obsolete", "symmetry"]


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


def test_other_gaps_share_their_steps():
    prepared = Prepared()
    with preparing(prepared):
        for limit in (3, 5):
            compile_for_search(Request(control_copy(with_gap_limit(Endless(), limit))), [])
    assert len(prepared.compilations) == 1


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
