"""The Invitation algorithm: one group in the end, and what keeps it from coming about."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import ANY, UNLIMITED
from conclave.base.errors import UsageError
from conclave.models.invitation import Invitation
from tests.models.messages import fewest_and_most
from tests.models.verdicts import refuted
from tests.random_cases import large


@pytest.mark.parametrize("n", [1, 2, 3])
def test_messages_without_faults(n: int) -> None:
    """The highest node invites each of the others, is answered, and tells it that the group is ready."""
    assert fewest_and_most(Invitation(n=n)) == (3 * (n - 1), 3 * (n - 1))


@pytest.mark.parametrize(
    "faults",
    [
        large({"crashes": 1, "restarts": 1}),
        {"partitions": 1},
        large({"losses": 2, "order": ANY}),
        large({"wrong_suspicions": 2}),
    ],
)
def test_eventually_one_group_remains(faults: dict[str, Any]) -> None:
    assert not refuted(Invitation(n=3, **faults))


def test_impatient_coordinators_may_invite_each_other_forever() -> None:
    assert refuted(Invitation(n=3, patient=False)) == {"assertion 4", "recovery"}


@pytest.mark.middle
def test_a_node_that_accepts_its_own_invitation_is_stuck() -> None:
    given: dict[str, Any] = {"n": 3, "patient": False, "wrong_suspicions": 1}
    assert refuted(Invitation(**given), "no stuck state", "no dead end") == {"no stuck state", "no dead end"}
    assert not refuted(Invitation(**given, declines_own=True), "no stuck state", "no dead end")


@pytest.mark.parametrize("given", [{"duplicates": UNLIMITED}, {"crashes": UNLIMITED, "restarts": UNLIMITED}])
def test_old_messages_are_bounded(given: dict[str, int]) -> None:
    with pytest.raises(UsageError, match="give a number"):
        Invitation(**given)
