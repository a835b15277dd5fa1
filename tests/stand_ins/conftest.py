import pytest

from conclave.verdicts.evidence import OfStandIn


@pytest.fixture
def answers(monkeypatch: pytest.MonkeyPatch) -> list[OfStandIn]:
    """Record each verdict of a stand-in, so that a test can tell which one has answered."""
    recorded: list[OfStandIn] = []

    def record(*fields):
        recorded.append(OfStandIn(*fields))
        return recorded[-1]

    monkeypatch.setattr("conclave.verdicts.claims.OfStandIn", record)
    return recorded
