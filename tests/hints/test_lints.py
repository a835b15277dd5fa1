"""What beginners write although the language allows it, and what they are told."""

from __future__ import annotations

import pytest

from conclave import Bool, Election, Map, Model, Network, Optional, Range, check, fault, override, receive, rule, when
from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.engines.search.symmetry import symmetry_reduction
from conclave.loading.find_model import shipped_models
from conclave.semantics.requests.request import Request
from tests.random_models import RandomModel

GUARD = (
    "follow can be taken forever without changing anything: write when(...) for what a step waits for, not if "
    "(see conclave help guards)"
)


class Lowest(Election):
    """All follow node 0."""

    leader = Map(Election.Node, Optional(Election.Node))

    @rule(i=Election.Node)
    def follow(self, i: int) -> None:
        when(self.leader[i] != 0)
        self.leader[i] = 0

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]


class WithIf(Lowest):
    def follow(self, i: int) -> None:
        if self.leader[i] != 0:
            self.leader[i] = 0


class WithReturn(Lowest):
    def follow(self, i: int) -> None:
        if self.leader[i] == 0:
            return
        self.leader[i] = 0


class Clairvoyant(Lowest):
    def follow(self, i: int) -> None:
        lowest = min(j for j in self.Node if self.alive[j] or j == self.n - 1)
        when(self.leader[i] != lowest)
        self.leader[i] = lowest


def notes(model: type[Election], **parameters: int | str) -> list[str]:
    """Without those about rules, faults and timing."""
    all_notes = check(model, n=2, **parameters).notes
    others = ("never enabled", "assumed: ", "@timeout")
    return [note for note in all_notes if not any(word in note for word in others)]


def test_a_guard_that_is_an_if() -> None:
    assert notes(WithIf) == notes(WithIf, crashes=1) == notes(WithReturn) == [GUARD]
    assert notes(Lowest) == notes(Lowest, crashes=1) == []


def test_reading_remote_state() -> None:
    assert any(
        "follow may read alive of other nodes" in line for line in check(Clairvoyant, n=2, crashes=1).assumptions
    )


class Secretive(Lowest):
    """Node 0 leads, and tells nobody."""

    def leader_of(self, i: int) -> int | None:
        return i if self.is_leader(i) else None


class Discreet(Secretive):
    def announces(self) -> bool:
        return False


def test_leaders_without_followers() -> None:
    assert "recovery" in check(Secretive, n=2).violated and check(Discreet, n=2).holds
    assert notes(Secretive) == notes(Discreet) == []


class OneTooFar(Lowest):
    def follow(self, i: int) -> None:
        when(not self.suspects(i, i + 1))
        self.leader[i] = 0


def test_an_invalid_node_is_reported_at_the_users_line() -> None:
    place = check(OneTooFar, n=2).verdict("no model error").position
    assert place is not None and place.file == __file__


class Ghost(Lowest):
    """Node 0 chooses a leader, be it up or not."""

    @rule
    def appoint(self) -> None:
        when(self.leader[0] is None)
        self.leader[0] = 0


class Meant(Ghost):
    @rule(by=None)
    def appoint(self) -> None:
        when(self.leader[0] is None)
        self.leader[0] = 0


@pytest.mark.middle
def test_steps_of_a_node_that_is_down() -> None:
    (note,) = notes(Ghost, crashes=1)
    assert note.startswith("appoint is no node's step, and changes leader[0] while that node is down: name the node")
    assert notes(Ghost) == notes(Meant, crashes=1) == []


SHARED = """
from conclave import *

class M(Crashes):
    lit = Map(Crashes.Node, bool)

    {decorator}
    def light(self{parameters}):
        when(not self.lit[0])
        for j in self.Node:
            self.lit[j] = True
"""


@pytest.mark.parametrize(("others", "actor"), [([], "i"), (["i"], "node")])
def test_the_suggested_parameter_ranges_over_all_nodes(others: list[str], actor: str) -> None:
    def check_with(decorator: str, names: list[str]):
        parameters = "".join(f", {name}" for name in names)
        source = SHARED.format(decorator=decorator.replace("...", "Bool"), parameters=parameters)
        return check(RandomModel(source, ()).model_class, n=2, crashes=1)

    (note,) = check_with(f"@rule({', '.join(f'{name}=...' for name in others)})", others).notes
    suggested = note.partition("as in ")[2].partition(", or write by=None")[0]

    assert suggested.startswith(f"@rule({actor}=Crashes.Node")
    assert all(note.startswith("assumed: light ") for note in check_with(suggested, [actor, *others]).notes)


class TooLate(Lowest):
    def follow(self, i: int) -> None:
        self.leader[i] = 0
        when(self.leader[i] is None)


@pytest.mark.filterwarnings("ignore:the model has only one state")
def test_a_guard_after_an_assignment_that_it_reads() -> None:
    (note,) = [note for note in check(TooLate, n=2).notes if "write it first" in note]
    assert note.startswith("follow is never enabled: when(...) in line ") and "self.leader after the step" in note


class Undying(Lowest):
    @override
    def crash(self, i: int) -> None:
        self.leader[i] = None


class Forgetful(Lowest):
    def crash(self, i: int) -> None:
        super().crash(i)
        self.leader[i] = None


def test_a_crash_that_takes_no_node_down() -> None:
    assert any("crash does not call super().crash(...)" in note for note in notes(Undying, crashes=1))
    assert notes(Forgetful, crashes=1) == []


def test_names_that_mean_something_already() -> None:
    class Born(Lowest):
        alive = Map(Election.Node, Bool)

    class Joining(Born):
        alive = override(Map(Election.Node, Bool))

        @fault(i=Election.Node)
        def join(self, i: int) -> None:
            self.alive[i] = True

    with pytest.raises(ModelMistake, match="no node is ever up"):
        check(Born, n=2)
    for model in (Born(n=2, restarts=1), Joining(n=2)):
        assert run_engine(Request(model, "born", ["uniqueness"])).holds
    with pytest.raises(ModelMistake, match="crashes is a parameter"):
        type("Counting", (Lowest,), {"crashes": Map(Election.Node, Bool)})


class Calling(Lowest):
    net = Network(Election.Node, carries=Election.Node)

    @rule(i=Election.Node, j=Election.Node)
    def call(self, i: int, j: int) -> None:
        when(i != j and self.net.count(i, j) == 0)
        self.net.send(i, j, i)

    @receive(net)
    def on_call(self, i: int, sender: int, caller: int) -> None:
        pass


def test_calling_a_crashed_node_does_not_block() -> None:
    assert notes(Calling, crashes=1) == []


@pytest.mark.middle
def test_shipped_models_need_no_advice() -> None:
    for name in ("bully", "raft", "lease", "kubernetes", "promotion"):
        assert [note for note in notes(shipped_models()[name]) if "forever" in note or "other node" in note] == []


class Climbers(Model):
    """All nodes are alike, and may wait forever."""

    Node = Range(4)
    height = Map(Node, Range(3))

    @rule(i=Node)
    def climb(self, i: int) -> None:
        if self.height[i] < 2:
            self.height[i] += 1


def test_states_that_stand_for_others_are_looked_at(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 0)
    run = run_engine(Request(Climbers(), "climbers", threads=1))
    assert any("climb can be taken forever" in note for note in run.notes)
