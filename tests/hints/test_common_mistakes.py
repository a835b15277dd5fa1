"""An election needs only ``is_leader``, and a draft is told what it has probably left out."""

import pytest

from conclave import (
    ANY,
    FIFO,
    Bool,
    Counter,
    Election,
    Map,
    Network,
    Param,
    Range,
    Record,
    Var,
    check,
    fault,
    receive,
    rule,
    when,
    within,
)
from conclave.command.show_verdicts import verdicts_text
from conclave.errors import ConclaveWarning

Node = Election.Node


class Tell(Election):
    """Node 0 tells node 1 that it may lead."""

    told = Var(Bool)
    leads = Map(Node, Bool)
    net = Network(Node, carries=Bool)

    @rule
    def tell(self):
        when(not self.told)
        self.told = True
        self.net.send(0, 1, True)
        self.net.send(0, 1, False)

    @receive(net)
    def hear(self, i, sender, message):
        self.leads[i] = self.leads[i] or message

    def is_leader(self, i):
        return self.leads[i]


class Spelled(Tell):
    net = Network(Node, carries=Bool, order=Election.order, losses=Election.losses, duplicates=Election.duplicates)


def test_properties_that_need_leader_of_are_skipped_in_one_line():
    run = check(Tell, n=2, crashes=1)
    checked = [one.property for one in run.verdicts]
    assert checked == ["no model error", "uniqueness", "validity", "termination", "recovery"]
    assert len([line for line in run.remarks if "leader_of" in line]) == 1
    assert "does not lead" in run.violated["termination"].reason
    assert "leader_of" in check(Tell, n=2, properties="agreement").left_out["agreement"]


@pytest.mark.parametrize("faults", [{"losses": 1}, {"duplicates": 1}, {"order": ANY}, {"losses": 1, "order": ANY}])
def test_a_network_that_names_no_faults_has_those_of_the_election(faults):
    assert Tell(n=2, **faults).networks == Spelled(n=2, **faults).networks
    assert Tell(n=2, **faults).networks != Tell(n=2).networks


def test_no_other_use_of_a_parameter_keeps_it_from_a_network():
    class Reliable(Tell):
        net = Network(Node, carries=Bool, order=FIFO)

    class Second(Tell):
        other = Network(Node, carries=Bool, losses=Election.losses)

    class OwnFault(Tell):
        @fault
        def loss(self):
            self.net.drop(0, 1)

    class Read(Tell):
        x = Var(Range(Election.losses + 1))

    assert [one(losses=1).networks["net"].losses for one in (Reliable, Second, OwnFault, Read)] == [1, 1, 1, 1]


class Terms(Election):
    last = Param(2)
    epoch = Map(Node, int)
    leads = Map(Node, Bool)

    @rule(i=Node)
    def take_over(self, i):
        when(not self.leads[i])
        self.epoch[i] = max(self.epoch[j] for j in self.Node) + 1
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


class Counted(Terms):
    epoch = Map(Node, Counter())


class Unnamed(Election):
    promised = Map(Node, int)

    @rule(i=Node)
    def take_over(self, i):
        when(self.promised[i] == 0)
        self.promised[i] = max(self.promised[j] for j in self.Node) + 1

    def is_leader(self, i):
        return self.promised[i] > 0


class InRecord(Election):
    state = Map(Node, Record(ballot=int, leads=Bool))

    @rule(i=Node)
    def take_over(self, i):
        self.state[i].ballot = i + 1
        self.state[i].leads = True

    def is_leader(self, i):
        return self.state[i].leads


@pytest.mark.parametrize(
    ("model", "place"),
    [(Terms, "epoch[i]"), (Counted, "epoch[i]"), (Unnamed, "promised[i]"), (InRecord, "state[i].ballot")],
)
def test_leaders_of_different_terms_point_to_term_of(model, place, trials):
    assert any(f"def term_of(self, i): return self.{place}" in note for note in check(model, n=2).notes)


class GivesUp(Election):
    last = Param(2)
    term = Map(Node, int)
    leads = Map(Node, Bool)

    @rule(i=Node, wins=Bool)
    def stand(self, i, wins):
        when(not self.leads[i] and self.term[i] < self.last)
        self.term[i] += 1
        self.leads[i] = wins

    def is_leader(self, i):
        return self.leads[i]


class Bounded(GivesUp):
    def stand(self, i, wins):
        when(not self.leads[i])
        within(self.term[i] < self.last)
        self.term[i] += 1
        self.leads[i] = wins


def test_a_run_that_ends_at_a_guard_is_a_violation_unlike_one_that_ends_at_a_bound():
    run = check(GivesUp, n=1)
    assert "termination" in run.violated and not any("within" in note for note in run.notes)
    assert not check(Bounded, n=1).violated


class Nobody(Tell):
    def is_leader(self, i):
        return self.leads[i] and i == 0


class Still(Tell):
    told = Var(Bool, initial=True)


@pytest.mark.parametrize(("model", "words"), [(Nobody, "no node leads"), (Still, "only one state")])
def test_an_empty_model_is_reported_above_the_verdicts(model, words):
    with pytest.warns(ConclaveWarning, match=words):
        run = check(model, n=2)
    assert words in verdicts_text(run).splitlines()[0]


def test_a_leader_in_one_state_of_many_is_found():
    class Rare(Election):
        x = Var(Range(500))

        @rule
        def up(self):
            self.x = (self.x + 1) % 500

        def is_leader(self, i):
            return self.x == 7

    assert check(Rare, n=1).warnings == ()


def test_a_dead_end_at_the_start_is_described():
    class Hopeless(Nobody):
        def leader_of(self, i):
            return None

    with pytest.warns(ConclaveWarning):
        text = verdicts_text(check(Hopeless, n=2, properties="no dead end"))
    assert "violated: from the start agreement on a live leader is not reachable" in text
