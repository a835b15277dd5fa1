"""The proofs of reductions get a third of the work of a check, and a long search still gets its reductions."""

from types import SimpleNamespace

import pytest

from conclave import Election, Map, Network, Param, Range, invariant, receive, timeout, when
from conclave.base import budgets
from conclave.base import work as counted_work
from conclave.base.deadline import Deadline, check_deadlines
from conclave.base.work import RENAMED_TERM, STORED_ZONE, Tally, recording_backstops, spend, tallying, unmetered
from conclave.base.worker import worker_processes
from conclave.checking.adapters.explorer import dropping, obsolete_proof
from conclave.checking.adapters.explorer.zones import check as zone_check
from conclave.checking.adapters.explorer.zones import proof_budget
from conclave.checking.adapters.explorer.zones.eager import EagerFindings
from conclave.checking.dispatch import dispatch
from conclave.engines.confluence import ignored_messages
from conclave.engines.search.memory import memory_search
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.engines.zones import search
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.symmetry import find_renamings
from conclave.language.timeouts.waits import control_copy
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests import forecast
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from tests.fast_clock import FAST, set_clock_speed


class Counters(Election):
    n = Param(3)
    claims = ()
    count = Map(Election.Node, Range(12))

    @timeout(i=Election.Node, after=(100, 1000))
    def step(self, i):
        when(self.count[i] < 11)
        self.count[i] += 1

    @invariant
    def is_small(self):
        return all(self.count[i] < 12 for i in self.Node)

    def is_leader(self, i):
        return False


class Chatter(Counters):
    """Its messages change nothing, and overflow a stalled link unless they are dropped."""

    n = Param(2)
    latency = Param(10)
    net = Network(Election.Node, carries=bool)

    @timeout(by=None, after=100)
    def beat(self):
        self.net.send(0, 1, True)

    @receive(net)
    def ignore(self, i, sender, message):
        pass


def searched(model, may_postpone=True, zones=True, **options):
    request = Request(model, properties=["is small"], prefers_zones=zones, threads=1, **options)
    return dispatch(request.with_policy(may_postpone_proofs=may_postpone, may_drop_messages=True), "explorer")


@pytest.fixture
def make_hard(monkeypatch):
    """Let a proof take as much work as so many zones. Return the list of the work of its attempts."""
    monkeypatch.setattr(zone_check, "MANY_ZONES", 20)
    monkeypatch.setattr(search, "_SLICE", 100)
    monkeypatch.setattr(proof_budget, "_FIRST_SYMMETRY_WORK", STORED_ZONE.seconds(10))
    monkeypatch.setattr(forecast, "PREPARATION_SECONDS", 0)

    def make(module, name, zones):
        prove = getattr(module, name)
        attempts = []

        def slow(*arguments, **keywords):
            attempts.append(0)
            for _ in range(zones):
                attempts[-1] += 1
                spend(STORED_ZONE)
                check_deadlines()
            return prove(*arguments, **keywords)

        monkeypatch.setattr(module, name, slow)
        return attempts

    return make


def test_a_short_search_does_not_wait_for_a_hard_proof(make_hard):
    whole = searched(Counters(), options={"no_symmetry": True}).figures.states
    attempts = make_hard(zone_check, "find_renamings", 100 * whole)
    history = SearchHistory()
    result = searched(Counters(), history=history)
    assert result.holds
    assert result.figures.states == whole
    assert 0 < STORED_ZONE.seconds(sum(attempts) - len(attempts)) <= history.proofs.earned / 2


def test_a_long_search_gets_its_reduction(make_hard):
    attempts = make_hard(zone_check, "find_renamings", 150)
    reduced = searched(Counters(), may_postpone=False).figures.states
    assert attempts == [150]
    assert searched(Counters()).figures.states == reduced
    assert attempts[1] < attempts[-1] == 150


def test_the_limit_of_states_ends_the_wait(make_hard):
    attempts = make_hard(zone_check, "find_renamings", 50_000)
    reduced = searched(Counters(), may_postpone=False).figures.states
    assert searched(Counters(), max_states=2 * reduced).is_complete
    assert attempts[-1] == 50_000


TURN = STORED_ZONE.seconds(5)


@pytest.fixture
def delay_obsolete(make_hard, monkeypatch):
    """Let the proof of obsolete messages take so many turns, after which all its work is free."""
    monkeypatch.setattr(dropping, "_LONG_SEARCH", 0)
    monkeypatch.setattr(dropping, "_MIN_SHARE", 0)
    monkeypatch.setattr(memory_search, "FIRST_MILESTONE", 1)
    monkeypatch.setattr(obsolete_proof, "_TURN_WORK", TURN)
    monkeypatch.setattr(obsolete_proof, "_COST_FACTOR", 1)
    prove = ignored_messages.find_ignored

    def delay(turns):
        def slow(*arguments):
            for _ in range(turns):
                spend(STORED_ZONE, 5)
                yield None
            with unmetered():
                links = [*filter(None, prove(*arguments))]
            yield from links

        monkeypatch.setattr(ignored_messages, "find_ignored", slow)

    return delay


def chatter(zones, **options):
    """Return the result, the account of its proofs, and the work of that of obsolete messages."""
    history = SearchHistory()
    result = searched(Chatter(longest_stall=300, latency=100), zones=zones, history=history, **options)
    return result, history.proofs, history.proofs.spent[obsolete_proof.OBSOLETE_MESSAGES]


@pytest.mark.parametrize("zones", [True, False])
def test_a_search_goes_on_beside_an_endless_proof(delay_obsolete, zones):
    delay_obsolete(10**9)
    workers = worker_processes()
    result, account, work = chatter(zones)
    assert result.holds
    assert 0 < work <= sum(account.spent.values()) <= account.earned / 2 + TURN
    assert worker_processes() == workers


@pytest.mark.parametrize("zones", [True, False])
def test_a_proof_in_turns_repeats_no_work(delay_obsolete, zones):
    delay_obsolete(10)
    result, _, work = chatter(zones)
    assert work == pytest.approx(10 * TURN)
    assert result.figures.states == chatter(zones, may_postpone=False)[0].figures.states
    assert any("skipping ignored messages" in verdict.scope for verdict in result.verdicts)


@pytest.mark.parametrize("zones", [True, False])
def test_a_full_link_ends_the_wait(delay_obsolete, zones):
    delay_obsolete(2000)
    model = Chatter(longest_stall=2000, latency=100)
    assert searched(model, zones=zones, finds_sizes=False, history=SearchHistory(drops_messages=True)).holds


def test_the_limit_of_ticks_ends_the_wait(delay_obsolete):
    delay_obsolete(2000)
    reduced = chatter(False, may_postpone=False)[0].figures.states
    assert chatter(False, max_states=reduced + 1)[0].is_complete


@pytest.mark.parametrize("zones", [True, False])
def test_a_turn_that_cannot_pause_is_given_up(delay_obsolete, monkeypatch, zones):
    def endless(*arguments):
        yield None
        while True:
            check_deadlines()

    monkeypatch.setattr(ignored_messages, "find_ignored", endless)
    monkeypatch.setattr(counted_work, "BACKSTOP_MARGIN_SECONDS", 0)
    monkeypatch.setattr(obsolete_proof, "_LONGEST_TURN_WORK", 0.01)
    workers = worker_processes()
    with recording_backstops() as overdue:
        result, _, work = chatter(zones, deadline=Deadline(30))
    assert result.holds
    assert work == 0.01
    assert obsolete_proof.OBSOLETE_MESSAGES in [allowance.purpose for allowance in overdue]
    assert worker_processes() == workers


@pytest.mark.parametrize("zones", [True, False])
def test_a_slow_machine_drops_the_same_messages(delay_obsolete, monkeypatch, zones):
    delay_obsolete(10)
    usual, _, usual_work = chatter(zones)
    set_clock_speed(monkeypatch, FAST)
    result, _, work = chatter(zones)
    assert (result.figures.states, work) == (usual.figures.states, usual_work)
    assert any("skipping ignored messages" in verdict.scope for verdict in result.verdicts)


@pytest.mark.parametrize("patience", [0.0, 100.0])
def test_the_proof_of_obsolete_messages_waits_for_eager_steps_only_so_long(monkeypatch, patience):
    monkeypatch.setattr(zone_check, "MANY_ZONES", 20)
    monkeypatch.setattr(search, "_SLICE", 100)
    monkeypatch.setattr(budgets, "WORK_BEFORE_EAGER_STEPS", 0.0)
    monkeypatch.setattr(budgets, "WORK_OF_EAGER_STEPS_ALONE", patience)
    monkeypatch.setattr(EagerFindings, "is_promising", True)
    proofs = []
    monkeypatch.setattr(obsolete_proof, "_preserves_all_properties", lambda *_: proofs.append(1))
    model = find_model("bully-timed")(n=3, slow_links=0)
    request = Request(model, properties=["uniqueness"], prefers_zones=True, threads=1)
    assert dispatch(request.with_policy(may_drop_messages=True, may_use_hulls=True), "explorer").holds
    assert len(proofs) == (patience == 0)


@pytest.mark.parametrize(
    ("seconds", "expanded", "is_overdue"), [(9, 60_000, True), (9, 95_000, False), (30, 95_000, True)]
)
def test_eager_steps_get_more_time_if_few_of_their_zones_wait(seconds, expanded, is_overdue):
    """Five nodes of ``lamport-timed`` are proved only so."""
    fields = SimpleNamespace(stored=100_000, expanded=expanded)
    eager = SimpleNamespace(is_promising=True, search=SimpleNamespace(seconds=seconds, fields=fields))
    assert EagerFindings.is_overdue.fget(eager) == is_overdue


class Ranked(Counters):
    """No two nodes are alike, but only a proof shows that."""

    n = Param(5)

    @timeout(i=Election.Node, after=(100, 1000))
    def step(self, i):
        when(self.count[i] < 11 - i)
        self.count[i] += 1


@pytest.mark.parametrize(("may_give_up", "expected"), [(True, 3), (False, 11)])
def test_the_search_for_a_symmetry_ends_after_three_failed_proofs(monkeypatch, may_give_up, expected):
    """Five nodes have ten transpositions and a rotation."""
    tried = []
    prove = SymmetryProver.is_symmetry
    monkeypatch.setattr(SymmetryProver, "is_symmetry", lambda *given: tried.append(1) or prove(*given))
    automaton = Automaton(compile_model(control_copy(Ranked(crashes=0)), []))
    counter = Tally()
    with tallying(counter):
        assert len(find_renamings(automaton, [], may_give_up=may_give_up)) == 1
    assert len(tried) == expected
    assert counter.counts[RENAMED_TERM]
