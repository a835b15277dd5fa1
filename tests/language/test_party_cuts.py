"""A node that is cut off from an external process, against arithmetic on the durations and a count of the links."""

from math import comb
from random import Random
from typing import Any

import pytest

from conclave import (
    UNLIMITED,
    Actor,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Party,
    Var,
    check,
    invariant,
    receive,
    restart_timer,
    rule,
    timeout,
    when,
)
from conclave.base.errors import ModelMistake
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.errors import UsageError
from conclave.hints.faults.faults import faults_of
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from tests.random_cases import cases, large
from tests.systems.programs.program_files import write_program


class Monitored(Election):
    """Node 0 leads until it has had no answer for ``fence``. The monitor promotes node 1 after ``patience``."""

    n = Param(2)
    fence = Param(2)
    patience = Param(3)
    monitor = Party("monitor")
    is_replaced = Var(bool)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, monitor, carries=None)

    @timeout(i=Election.Node, after=1)
    def report(self, i):
        when(i == 0 and self.leads[i])
        self.net.send(i, self.monitor, None)

    @receive(net, at=monitor)
    def on_report(self, s, sender, message):
        if not self.is_replaced:
            restart_timer(self.replace, s)
            self.net.send(s, sender, None)

    @timeout(s=monitor, after=patience)
    def replace(self, s):
        when(not self.is_replaced)
        self.is_replaced = True
        self.net.send(s, 1, None)

    @receive(net)
    def on_answer(self, i, sender, message):
        self.leads[i] = self.leads[i] or i == 1
        restart_timer(self.step_down, i)

    @timeout(i=Election.Node, after=fence)
    def step_down(self, i):
        when(i == 0 and self.leads[i])
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]


class Row(Election):
    """A store without a network, which frees its row if it does not reach the holder."""

    is_fenced = Param(False)
    store = Party("store")
    holder = Var(Optional(Election.Node))
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(self.reaches(i, self.store) and self.holder is None)
        self.holder = i
        self.leads[i] = True

    @rule(s=store, i=Election.Node)
    def free(self, s, i):
        when(self.holder == i and not self.reaches(s, i))
        self.holder = None
        if self.is_fenced:
            self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]


def reachable(model: Any, **parameters: Any) -> list[str]:
    verdict = check(model, properties="uniqueness", engine="explorer", n=2, **parameters).verdict("uniqueness")
    assert verdict.is_proof
    return [one.subject for one in verdict.assumptions if one.kind.value == "reachable"]


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("seed", range(cases(12)))
def test_a_primary_has_to_stop_before_it_is_replaced(seed: int) -> None:
    random = Random(seed)
    patience = random.randint(3, 6)
    faults = {"slow_links": 0, "party_cuts": 1, "partitions": random.randint(0, 1)}
    for fence in (patience - 1, patience):
        result = check(Monitored, properties="uniqueness", fence=fence, patience=patience, **faults)
        assert result.verdict("uniqueness").outcome.value == ("holds" if fence < patience else "violated")


@pytest.mark.parametrize("seed", range(cases(12)))
def test_each_link_is_cut_and_repaired_by_itself(seed: int) -> None:
    random = Random(seed)
    n, stores, budget = (random.randint(1, 3) for _ in range(3))

    class Idle(Election):
        claims = ()
        client = Party("client")
        Store = Party("store", count=stores)

        @invariant
        def nodes_reach_each_other(self):
            return all(self.reaches(i, j) for i in self.Node for j in self.Node)

    result = check(Idle, engine="explorer", options={"exhaustive": True}, n=n, party_cuts=budget)
    links = n * (stores + 1)
    assert result.figures.states == sum(comb(links, cut) for used in range(budget + 1) for cut in range(used + 1))
    assert not result.violated


@pytest.mark.parametrize("engine", ["explorer", "every-n", *map(large, ["bdd", "pdr", "por", "auto"])])
def test_the_engines_know_the_fault(engine: str) -> None:
    for is_fenced in (False, True):
        result = check(Row, properties="uniqueness", engine=engine, party_cuts=1, is_fenced=is_fenced)
        assert result.verdict("uniqueness").outcome.value == ("holds" if is_fenced else "violated")


@pytest.mark.parametrize("budget", [2, UNLIMITED])
def test_cuts_end(budget: int) -> None:
    assert check(Row, properties="recovery", n=2, party_cuts=budget, is_fenced=True).verdict("recovery").is_proof


def test_a_cut_outlasts_a_timeout_without_a_duration() -> None:
    class Patient(Row):
        @timeout(s=Row.store, i=Election.Node)
        def free(self, s, i):
            super().free(s, i)

    assert check(Patient, properties="uniqueness", n=2, party_cuts=1, early_timeouts=0).violated


def test_the_nodes_stay_symmetric() -> None:
    system = compile_model(Row(party_cuts=2), [])
    assert SymmetryProver(system, Row.Node).is_symmetry((1, 2, 0))


def test_an_actor_is_cut_off() -> None:
    class Store(Actor):
        def on_message(self, sender, message):
            self.send(sender, message)

    class Client(Actor):
        store = Party("store", actor=Store)

        def on_start(self):
            self.send(self.store, "hello")

        def on_message(self, sender, message):
            self.leader = self.me

    assert not check(Client, properties="termination", n=1).violated
    assert check(Client, properties="termination", n=1, party_cuts=1).violated


@pytest.mark.filterwarnings("ignore:partitions=1 has no effect")
def test_a_proof_names_what_stays_reachable() -> None:
    for fault in ("partitions", "broken_links", "cut_links"):
        assert reachable(Row, **{fault: 1}) == ["store"]
    assert reachable(Row) == []
    assert reachable(Row, party_cuts=1, is_fenced=True) == ["store"]
    assert reachable(Monitored, partitions=1, party_cuts=1, slow_links=0) == []
    assert reachable("lock", partitions=1) == ["the service"]


def test_it_is_free_if_it_is_off() -> None:
    model = Monitored()
    assert not [name for name in (*model.variables, *(rule.name for rule in model.rules)) if "party" in name]


def test_only_a_model_with_a_party_has_the_row() -> None:
    for name, has_row in (("lease", True), ("bully", False)):
        assert any("party_cuts" in fault.values for fault in faults_of(find_model(name))) == has_row


def test_it_is_refused_if_it_cannot_work() -> None:
    deaf = type("Deaf", (Row,), {"reaches": lambda self, i, j: True})
    clashing = type("Clashing", (Row,), {"party_is_cut": Var(bool)})
    for cls, words in ((find_model("bully"), "no Party"), (deaf, "super"), (clashing, "rename")):
        cls()
        with pytest.raises(UsageError, match=words):
            cls(party_cuts=1)


def test_a_parameter_of_that_name_is_the_fault_even_if_it_is_read() -> None:
    class Own(Row):
        party_cuts = Param(1)

        def is_rightful(self, i):
            return i <= self.party_cuts

    assert check(Own, properties="uniqueness", n=2).violated


@pytest.mark.parametrize("fault", ["party_cuts", "cut_links", "partial_sends"])
def test_a_fault_may_be_on_by_default(fault: str) -> None:
    value = True if fault == "partial_sends" else 1
    declared = type("Declared", (Monitored,), {fault: Param(value)})(crashes=1)
    given = Monitored(crashes=1, **{fault: value})
    assert [rule.name for rule in declared.rules] == [rule.name for rule in given.rules]


class BaseSettings:
    def __init__(self, actor):
        self.cuts = actor.cut_links


class Settings(BaseSettings):
    pass


class Statistics:
    def __init__(self):
        self.cut_links = 0
        self.party_cuts = self.cut_links


@pytest.mark.parametrize("fault", ["party_cuts", "cut_links"])
@pytest.mark.parametrize("is_read", [False, True])
def test_a_default_of_an_actor_is_the_fault_even_if_the_actor_reads_it(fault: str, is_read: bool) -> None:
    class Store(Actor):
        def on_message(self, sender, message):
            self.send(sender, message)

    class Client(Actor):
        store = Party("store", actor=Store)

        def on_start(self):
            self.send(self.store, self.greeting())

        def on_message(self, sender, message):
            if self.me == 0:
                self.send(1, message)
            elif sender == 0:
                self.leader = 1

    readers = {"party_cuts": lambda self: self.party_cuts, "cut_links": lambda self: Settings(self).cuts}
    greeting = readers[fault] if is_read else lambda self: Statistics() and "cut_links"
    cls = type("Declared", (Client,), {fault: Param(1), "greeting": greeting})
    assert check(cls, properties="termination", n=2).violated


def test_a_program_is_told_to_use_partitions(tmp_path) -> None:
    with pytest.raises(ModelMistake, match="write partitions"):
        check(write_program(tmp_path, "pass", members="party_cuts = Param(1)"))
