"""The environment of a configuration in words."""

from __future__ import annotations

import pytest

from conclave.models.raft import Raft
from conclave.semantics.results.scope_text import describe_faults


@pytest.mark.parametrize(("bound", "words"), [(0, "no faults"), (2, 'the fault "early_timeout" at most 2 times')])
def test_a_custom_fault_is_reported_if_it_can_occur(bound: int, words: str) -> None:
    assert describe_faults(Raft(early_timeouts=bound)) == words
