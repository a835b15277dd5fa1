import pytest

from conclave.deciding.evidence import OfStandIn


@pytest.fixture
def answers(monkeypatch: pytest.MonkeyPatch) -> list[OfStandIn]:
    """Record each verdict of a stand-in, so that a test can tell which one has answered."""
    recorded: list[OfStandIn] = []

    def record(*fields):
        recorded.append(OfStandIn(*fields))
        return recorded[-1]

    monkeypatch.setattr("conclave.deciding.claims.OfStandIn", record)
    return recorded
