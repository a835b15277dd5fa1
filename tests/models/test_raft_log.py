"""Raft with its log against a model in which every message is a step of its own."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest

from conclave import Set
from conclave.checking.run_engine import run_engine
from conclave.models.raft_log import RaftLog
from conclave.semantics.requests.request import Request
from tests.models.raft_log_messages import RaftLogMessages
from tests.random_cases import large


class Nothing:
    """No mistake."""


class AnyTwoVotes:
    """A node may vote for two candidates."""

    def is_free(self, j: int, candidate: int) -> bool:
        return True


class OneIsEnough:
    """An entry is committed that the leader alone has."""

    def is_quorum(self, i: int, nodes: Set[int]) -> bool:
        return self.role[i].value == 2 or 2 * len(nodes) > self.n  # type: ignore[attr-defined]


class AnyLogWins:
    """Voters do not look at logs."""

    def is_up_to_date(self, candidate: int, j: int) -> bool:
        return True

    def is_fresh(self, i: int, m: Any) -> bool:
        return True


class LogLost(AnyLogWins):
    """A node that enters a new term drops its log."""

    def enter(self, i: int, term: int) -> None:
        super().enter(i, term)  # type: ignore[misc]
        self.cut(i, 0)  # type: ignore[attr-defined]


SAFETY = ("uniqueness", "leader completeness", "state machine safety")


def violated(base: type[RaftLog], mistake: type, properties: Sequence[str]) -> set[str]:
    model = type(mistake.__name__, (mistake, base), {"__module__": __name__})
    return set(run_engine(Request(model(n=3, entries=1, terms=1), properties=properties)).violated)


@pytest.mark.parametrize(
    ("mistake", "shown"),
    [
        (AnyTwoVotes, "uniqueness"),
        large(OneIsEnough, "leader completeness"),
        large(AnyLogWins, "leader completeness"),
        large(LogLost, "leader completeness"),
    ],
)
def test_request_and_answer_in_one_step_lose_no_violation(mistake: type, shown: str) -> None:
    assert violated(RaftLogMessages, mistake, [shown]) == {shown}
    assert violated(RaftLog, mistake, [shown]) == {shown}


@pytest.mark.middle
def test_message_by_message_nothing_is_violated_either() -> None:
    assert violated(RaftLogMessages, Nothing, SAFETY) == set()
