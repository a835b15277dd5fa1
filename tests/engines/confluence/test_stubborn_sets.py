"""For each side condition of stubborn sets, a small model whose verdict would be wrong without it."""

import pytest

from benchmarks.chang_roberts import one_order
from conclave import (
    Bool,
    Counter,
    Fifo,
    Map,
    Model,
    Network,
    Range,
    Var,
    check,
    eventually_always,
    invariant,
    receive,
    rule,
    temporal,
    when,
)

pytestmark = pytest.mark.soundness

Node = Range(2)


class Chooser(Model):
    """Node 0 chooses 1 or 2, which makes neither step confluent. Node 1 does what a subclass says, once."""

    Node = Node
    stage = Map(Node, Range(4))

    @rule(i=Node, value=Range(1, 3))
    def choose(self, i, value):
        when(i == 0 and self.stage[0] == 0)
        self.stage[0] = value

    @rule(i=Node, fair=None)
    def act(self, i):
        when(i == 1 and self.stage[1] == 0)
        self.stage[1] = 1
        self.effect()

    def effect(self):
        pass

    @invariant
    def claim(self):
        return self.stage[0] != 3 and self.stage[1] != 3


class Spins(Chooser):
    @rule(i=Node, value=Range(1, 3))
    def choose(self, i, value):
        when(i == 0)
        self.stage[0] = value

    @invariant
    def claim(self):
        return self.stage[1] == 0


class LateMessage(Chooser):
    net = Network(Node, carries=Range(1))

    def effect(self):
        self.net.send(1, 0, 0)

    @receive(net)
    def on_message(self, i, sender, message):
        if self.stage[i] == 0:
            self.stage[i] = 3


class LateError(Chooser):
    net = Network(Node, carries=Range(1))

    def effect(self):
        self.net.send(1, 0, 0)

    @receive(net)
    def on_message(self, i, sender, message):
        when(self.stage[i] == 0)
        assert self.stage[i] != 0


class OrderMatters(Chooser):
    def effect(self):
        if self.stage[0] == 0:
            self.stage[1] = 3


class ConflictComesLater(Chooser):
    flag = Var(Bool)

    def effect(self):
        self.flag = True

    @rule(i=Node)
    def lower(self, i):
        when(i == 0 and self.stage[0] == 2)
        self.flag = False

    @rule(i=Node, fair=None)
    def look(self, i):
        when(i == 1 and self.flag and self.stage[0] == 0)
        self.stage[1] = 3


class PassingViolation(Chooser):
    @invariant
    def claim(self):
        return (self.stage[0], self.stage[1]) != (0, 1)


class PassingError(Chooser):
    @rule(i=Node, fair=None)
    def inspect(self, i):
        when(i == 1 and self.stage[1] == 1 and self.stage[0] == 0)
        assert self.stage[0] != 0


class NeedNotChoose(Chooser):
    @rule(i=Node, value=Range(1, 3), fair=None)
    def choose(self, i, value):
        when(i == 0 and self.stage[0] == 0)
        self.stage[0] = value

    @temporal
    def ends_well(self):
        return eventually_always(self.is_in_order)

    def is_in_order(self):
        return self.stage[0] > 0 or self.stage[1] == 0


class OthersGoOn(Chooser):
    """Once node 0 has chosen, its steps are no stubborn set."""

    @invariant
    def claim(self):
        return self.stage[1] == 0


class LogsWhatItSees(Chooser):
    log = Var(Fifo(Range(4), capacity=1))

    @rule(i=Node, fair=None)
    def note(self, i):
        when(i == 0 and self.stage[0] == 0)
        self.stage[0] = 1
        self.log.append(self.stage[1])

    @invariant
    def claim(self):
        return all(entry != 1 for entry in self.log)


class RoomAfterAShift(Chooser):
    """``jump`` has room only once the clock of node 1 has caught up."""

    clock = Map(Node, Counter(spread=1), initial=[1, 0])

    def effect(self):
        self.clock[1] += 1

    @rule(i=Node, fair=None)
    def jump(self, i):
        when(i == 0 and self.stage[0] == 0)
        self.clock[0] += 1
        self.stage[0] = 3


MODELS = Chooser.__subclasses__()


@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.__name__)
def test_the_verdicts_are_those_of_the_explorer(model) -> None:
    truth, reduced = (check(model, engine=engine) for engine in ("explorer", "por"))
    assert not truth.holds
    assert [v.outcome for v in reduced.verdicts] == [v.outcome for v in truth.verdicts]


def test_without_a_conflict_the_other_node_waits() -> None:
    class Watched(Chooser):
        @invariant
        def claim(self):
            return self.stage[0] + self.stage[1] < 4

    runs = [check(Watched, engine=engine) for engine in ("explorer", "por")]
    assert [run.figures.transitions for run in runs] == [7, 4]  # node 1 acts only after the choice


@pytest.mark.middle
def test_the_states_of_a_ring_grow_slowly() -> None:
    """With confluent steps alone, there is a state for each set of nodes that have started."""
    ring = {"n": 13, "identities": one_order(13)[0]}
    run = check("chang-roberts", engine="por", options={"reduced_only": True}, **ring)
    assert {run.verdict(name).outcome.value for name in ("uniqueness", "termination")} == {"holds"}
    assert run.figures.states < 2**13 / 4
