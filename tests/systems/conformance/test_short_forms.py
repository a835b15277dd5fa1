"""Models as people first write them: sizes are left open, and messages are classes or tuples."""

from dataclasses import dataclass

import pytest

from conclave import Map, Model, Network, Param, Range, conformance, receive, rule, when
from conclave.base.errors import UsageError


@dataclass(frozen=True)
class Ping:
    seq: int


@dataclass(frozen=True)
class Pong:
    seq: int


@dataclass(frozen=True)
class Stop:
    seq: bool
    why: int


def beats(carries, make):
    class Beats(Model):
        most = Param(2)
        Node = Range(2)
        sent = Map(Node, int)
        net = Network(Node, carries=carries)

        @rule(i=Node)
        def beat(self, i):
            when(i == 0 and self.sent[i] != self.most)
            self.sent[i] += 1
            self.net.send(i, 1, make(self.sent[i]))

        @receive(net)
        def hear(self, i, sender, message):
            pass

    return Beats


def sender(make, step=1):
    class System:
        def __init__(self, model, send):
            self.send, self.sent = send, [0, 0]

        def step(self, rule, i):
            self.sent[i] += step
            self.send(i, 1, make(self.sent[i]))

        def deliver(self, i, sender, message):
            pass

        def view(self, i):
            return {"sent": self.sent[i]}

    return System


def test_a_message_of_another_class_with_the_same_fields_is_a_difference():
    model = beats(Ping | Pong, lambda k: Ping(k))
    assert conformance(model, sender(Ping), runs=0).is_complete
    assert conformance(model, sender(lambda k: {"class": "Ping", "seq": k}), runs=0).is_complete
    for wrong in (Pong, lambda k: {"class": "Pong", "seq": k}, lambda k: {"class": "Pang", "seq": k}):
        with pytest.raises(AssertionError, match=r"the model sends Ping\(seq=1\)"):
            conformance(model, sender(wrong), runs=0)
    with pytest.raises(UsageError, match="may be Ping or Pong"):
        conformance(model, sender(lambda k: {"seq": k}), runs=0)


def test_fields_of_one_name_and_two_types():
    model = beats(Ping | Stop, lambda k: Stop(True, k))
    for same in (lambda k: Stop(True, k), lambda k: {"why": k}):
        assert conformance(model, sender(same), runs=0).is_complete
    with pytest.raises(AssertionError):
        conformance(model, sender(lambda k: Stop(False, k)), runs=0)


def test_tuples():
    model = beats(tuple[int, bool], lambda k: (k, True))
    assert conformance(model, sender(lambda k: (k, True)), runs=0).is_complete
    for wrong in (lambda k: (k, False), lambda k: (k,)):
        with pytest.raises(AssertionError):
            conformance(model, sender(wrong), runs=0)


def test_a_large_number_is_an_int_too():
    with pytest.raises(AssertionError, match="is 1 in the model, and 1000 in the system"):
        conformance(beats(Ping, lambda k: Ping(k)), sender(lambda k: Ping(1), step=1000), runs=0)


def test_unbounded_growth_is_named_and_is_no_model_error():
    with pytest.raises(UsageError, match=r"grows without bound.*within\("):
        conformance(beats(Ping, lambda k: Ping(k)), sender(Ping), most=-1, run=["beat(i=0)"] * 300)


def test_a_link_without_a_capacity_excuses_no_message():
    class Once(Model):
        Node = Range(2)
        sent = Map(Node, int)
        net = Network(Node, carries=Ping)

        @rule(i=Node)
        def beat(self, i):
            when(i == 0 and self.sent[0] < 2 and self.sent[1] == 0)
            self.sent[i] += 1
            if self.sent[i] == 1:
                self.net.send(i, 1, Ping(1))

        @receive(net)
        def hear(self, i, sender, message):
            self.sent[i] = 1

    class Twice(sender(Ping)):
        def deliver(self, i, sender, message):
            self.sent[i] = 1

    with pytest.raises(AssertionError, match="the model sends nothing"):
        conformance(Once, Twice, runs=0)
