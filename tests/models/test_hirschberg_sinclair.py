"""Hirschberg and Sinclair: one leader whatever fails, and what stops it."""

from __future__ import annotations

import pytest

from conclave import ANY
from conclave.models.hirschberg_sinclair import HirschbergSinclair
from tests.models.verdicts import length_of_refutation, refuted


@pytest.mark.middle
def test_reordering_and_duplication_are_harmless() -> None:
    assert not refuted(HirschbergSinclair(n=3, identities=(1, 3, 2), order=ANY, duplicates=1))


def test_a_crash_stops_the_ring() -> None:
    """One goes down, the largest stands, gets a YES from one side, and waits for the other one for ever."""
    assert length_of_refutation(HirschbergSinclair(n=3, crashes=1), "agreement") == 4
