"""Each network gets the faults that it does not set itself. A result names a fault if and only if it has a step."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import (
    ANY,
    FIFO,
    Election,
    Network,
    Param,
    Range,
    Timer,
    UnreliableLinks,
    Var,
    fault,
    override,
    rule,
    when,
)
from conclave.base.errors import ModelMistake, UsageError
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.kubernetes import Kubernetes
from conclave.semantics.results.scope_text import describe_faults

pytestmark = pytest.mark.soundness


class Deaf(Election):
    """Its network takes none of the faults of the election."""

    net = Network(Election.Node, carries=Election.Node, losses=0, duplicates=0, order=FIFO)


class HalfTold(Election):
    """Its network makes something else of the losses."""

    net = Network(Election.Node, carries=Election.Node, losses=lambda m: min(m.losses, 1))


class Mentions(Deaf):
    """A method of its own asks for them, but no step loses a message."""

    def can_elect(self) -> bool:
        return self.losses < 2


@pytest.mark.parametrize("given", [{"losses": 1}, {"duplicates": 2}, {"order": ANY}])
def test_faults_that_cannot_happen(given: dict[str, Any]) -> None:
    (name,) = given
    with pytest.raises(UsageError, match=rf"{name}=\w+ has no effect on Deaf: .* remove {name}= from the Network net"):
        Deaf(**given)
    with pytest.raises(UsageError, match=f"{name}=.* has no effect on Kubernetes: it has no network"):
        Kubernetes(**given)
    assert ChangRoberts(**given).parameters[name] == given[name]


def test_faults_that_may_happen() -> None:
    assert HalfTold(losses=2).networks["net"].losses == 1
    assert describe_faults(HalfTold(losses=2)) == "at most 1 lost message"


@pytest.mark.parametrize("name", ["losses", "duplicates"])
def test_reading_a_parameter_is_no_step(name: str) -> None:
    with pytest.raises(UsageError, match=f"{name}=1 has no effect on Mentions"):
        Mentions(**{name: 1})


def test_a_default_that_no_network_takes_is_refused() -> None:
    class Lossy(Deaf):
        losses = Param(3)

    with pytest.raises(UsageError, match="losses=3 has no effect on Lossy"):
        Lossy()


@pytest.mark.parametrize("base", [Election, UnreliableLinks])
@pytest.mark.parametrize("own", [{}, {"losses": 0}, {"losses": 1}, {"duplicates": 0}, {"order": FIFO}])
def test_each_argument_of_each_network_is_decided_alone(base: type, own: dict[str, Any]) -> None:
    class Two(base):
        plain = Network(Range(2), carries=None, capacity=lambda m: 1 + m.duplicates)
        special = Network(Range(2), carries=None, **own)

    given = {"losses": 3, "duplicates": 2, "order": ANY}
    networks = Two(**given).networks
    assert {name: getattr(networks["plain"], name) for name in given} == given
    assert {name: getattr(networks["special"], name) for name in given} == given | own


class Mixed(Election):
    votes = Network(Election.Node, carries=None)
    beats = Network(Election.Node, carries=None, losses=0, order=FIFO)


class Fixed(Election):
    net = Network(Election.Node, carries=None, losses=2, order=ANY)


class Sending(Mixed):
    crashes = Param(1)
    partial_sends = Param(True)


class Computed(Election):
    crashes = Election.n - 1
    restarts = Election.n
    losses = Election.n // 2
    net = Network(Election.Node, carries=None)


class Unrelated(UnreliableLinks):
    partitions = Param(2)


@pytest.mark.parametrize(
    ("model", "given", "expected"),
    [
        (Mixed, {"losses": 3}, "at most 3 lost messages on votes"),
        (Mixed, {"duplicates": 1}, "at most 1 duplicated message on each network"),
        (Mixed, {"order": ANY}, "reordering links on votes"),
        (Fixed, {}, "at most 2 lost messages, reordering links"),
        (Sending, {}, "at most 1 crash, partial sends"),
        (Computed, {"n": 2}, "at most 1 crash, at most 2 restarts, at most 1 lost message"),
        (Unrelated, {}, "no faults"),
    ],
)
def test_the_faults_are_read_off_the_steps(model: type, given: dict[str, Any], expected: str) -> None:
    assert describe_faults(model(**given)) == expected


class Immortal(Election):
    crash = override(None)


class Fragile(Immortal):
    has_failed = Var(bool)

    @fault
    def fail(self) -> None:
        when(self.crashes > 0)
        self.has_failed = True


def test_a_fault_whose_step_is_removed_is_refused() -> None:
    assert describe_faults(Immortal()) == "no faults"
    with pytest.raises(UsageError, match="crashes=1 has no effect on Immortal: Immortal has removed the fault crash"):
        Immortal(crashes=1)
    assert describe_faults(Fragile(crashes=1)) == 'the fault "fail" that the model defines'


def test_a_computed_default_that_would_leave_its_fault_off_is_refused() -> None:
    with pytest.raises(ModelMistake, match="suspends is a built-in parameter, and its default cannot depend"):

        class Sleepy(Election):
            suspends = Election.n - 1
            left = Timer(Election.Node, most=2)

        Sleepy()


def test_a_rule_called_suspend_leaves_the_fault_on() -> None:
    class Sleepy(Election):
        suspends = Param(1)
        left = Timer(Election.Node, most=2)

        @rule(i=Election.Node)
        def suspend(self, i: int) -> None:
            self.left[i] = 2

    assert describe_faults(Sleepy()) == "at most 1 suspend"
