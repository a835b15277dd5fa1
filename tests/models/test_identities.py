"""Identities that a user gives, and elections that send both ways on a ring."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import ANY, UNLIMITED
from conclave.base.errors import UsageError
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.franklin import Franklin
from conclave.models.hirschberg_sinclair import HirschbergSinclair
from conclave.models.identities import BothWays
from tests.models.verdicts import refuted
from tests.random_cases import some


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"n": 3, "identities": (1, 2)}, "names 2 nodes, but n=3"),
        ({"n": 3, "identities": (1, 2, 2)}, "2 stands there 2 times"),
        ({"identities": (-1, -2)}, "-1 is not between 0 and 999999"),
        ({"identities": (1, 2**40)}, "is not between 0 and 999999"),
        ({"identities": (1, "a")}, "a is not between"),
        ({"identities": (1, 3, 2), "initiators": (0,)}, r"no node has the identity 0.*\(node 0 has the identity 1\)"),
        ({"n": 3, "initiators": (0,)}, "which are 1, 2, 3$"),
        ({"identities": (4, 9), "initiators": (9, 9)}, "name each initiator once"),
        ({"n": 3, "identities": (0, 12, 4)}, None),
        ({"n": 4}, None),
        ({"n": 3, "identities": (3, 1, 2)}, None),
    ],
)
def test_identities_must_be_distinct_and_initiators_among_them(given: dict[str, Any], words: str | None) -> None:
    if words is None:
        ChangRoberts(**given)
        return
    with pytest.raises(UsageError, match=words):
        ChangRoberts(**given)


@pytest.mark.parametrize("election", [Franklin, HirschbergSinclair])
@pytest.mark.parametrize(
    "faults",
    some(
        [
            {"crashes": 1, "restarts": 1},
            {"losses": UNLIMITED},
            {"duplicates": 2},
            {"crashes": 1, "order": ANY},
        ],
        2,
    ),
)
def test_never_two_leaders_and_never_a_smaller_one(election: type[BothWays], faults: dict[str, Any]) -> None:
    assert not refuted(election(n=3, identities=(1, 3, 2), **faults), "uniqueness", "validity")


@pytest.mark.parametrize("election", [Franklin, HirschbergSinclair])
def test_every_node_has_two_neighbors(election: type[BothWays]) -> None:
    with pytest.raises(UsageError, match="at least n=3"):
        election(n=2)
