"""Franklin: one leader whatever fails, and what stops it."""

from __future__ import annotations

import pytest

from conclave import ANY
from conclave.models.franklin import Franklin
from tests.models.verdicts import length_of_refutation, refuted


@pytest.mark.middle
def test_reordering_and_duplication_are_harmless() -> None:
    assert not refuted(Franklin(n=4, identities=(1, 3, 2, 4), order=ANY))
    assert not refuted(Franklin(n=3, order=ANY, duplicates=1))


def test_a_crash_stops_the_ring() -> None:
    """One goes down; both others stand, and compare with each other: each waits for the other side for ever."""
    assert length_of_refutation(Franklin(n=3, crashes=1), "agreement") == 5
