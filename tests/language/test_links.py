"""Faults of links that have no effect on a model are refused, never reported as survived."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import ANY, Election, Network
from conclave.base.errors import UsageError
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.kubernetes import Kubernetes


class Deaf(Election):
    """Its network names a fault of its own, and so has none of the election."""

    net = Network(Election.Node, carries=Election.Node, losses=0)


class HalfTold(Election):
    """Its network makes something else of the losses."""

    net = Network(Election.Node, carries=Election.Node, losses=lambda m: min(m.losses, 1))


class Mentions(Deaf):
    """A method of its own asks for them."""

    def can_elect(self) -> bool:
        return self.losses < 2


@pytest.mark.parametrize("given", [{"losses": 1}, {"duplicates": 2}, {"order": ANY}])
def test_faults_that_cannot_happen(given: dict[str, Any]) -> None:
    (name,) = given
    with pytest.raises(UsageError, match=rf"{name}=\w+ has no effect on Deaf: .* {name}=Election.{name}\)"):
        Deaf(**given)
    with pytest.raises(UsageError, match=f"{name}=.* has no effect on Kubernetes: it has no network"):
        Kubernetes(**given)
    assert ChangRoberts(**given).parameters[name] == given[name]


def test_faults_that_may_happen() -> None:
    assert HalfTold(losses=2).networks["net"].losses == 1
    assert Mentions(losses=2).parameters["losses"] == 2
    with pytest.raises(UsageError, match="duplicates=1 has no effect on Mentions"):
        Mentions(duplicates=1)
