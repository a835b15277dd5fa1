"""Without ``--engine``, decision diagrams decide what the explorer will not get to."""

from __future__ import annotations

import pytest

from conclave import Map, Model, Network, Range, eventually, invariant, receive, rule, temporal, when
from conclave.base.deadline import Deadline
from conclave.checking import companion, later_turns
from conclave.checking.engine import ask
from conclave.checking.engines import auto
from conclave.checking.find_model import find_model
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome


class Dials(Model):
    """More than 10**14 states, no two alike."""

    Dial = Range(14)
    number = Map(Dial, Range(20))
    net = Network(Range(2), carries=bool, capacity=1)

    @rule(k=Dial)
    def turn(self, k):
        when(self.number[k] < 6 + k)
        self.number[k] += 1
        if k == 0 and self.number[k] == 6:
            self.net.send(0, 1, True)

    @receive(net)
    def on_message(self, i, sender, message):
        pass

    def is_done(self):
        return all(self.number[k] == 6 + k for k in self.Dial)

    @invariant
    def in_range(self):
        return all(self.number[k] <= 6 + k for k in self.Dial)

    @temporal
    def ends(self):
        return eventually(self.is_done)


@pytest.fixture(autouse=True)
def without_bounded_search(monkeypatch) -> None:
    monkeypatch.setattr(companion, "HEAD_START", 1000)
    monkeypatch.setattr(later_turns, "HEAD_START", 0)
    monkeypatch.setattr(auto, "has_room", lambda: True)


def request(names: list[str]) -> Request:
    """A second process proves things only of a model whose file it knows to be the same."""
    return Request(find_model(f"{__file__}:Dials")(), "model", names, 2 << 30, Deadline(100))


def test_the_search_ends_when_diagrams_have_decided_all() -> None:
    run = ask(request(["in range", "ends"]), "auto")
    for name in ("in range", "ends"):
        assert (run.verdict(name).outcome, run.verdict(name).engine) == (Outcome.HOLDS, "bdd")
    assert run.holds
    assert any("decided by bdd" in note and "no capacity, confirmed by Z3" in note for note in run.notes)


def test_it_stops_if_what_is_left_needs_more_states_than_will_fit(monkeypatch) -> None:
    hear = auto.SideBySide._hear
    monkeypatch.setattr(
        auto.SideBySide, "_hear", lambda self, found: found.property == "no model error" or hear(self, found)
    )
    run = ask(request([]), "auto")
    assert run.verdict("ends").outcome is Outcome.HOLDS
    assert run.verdict("no model error").reason == auto.TOO_MANY
