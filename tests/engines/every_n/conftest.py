import pytest

from conclave.checking.adapters.every_n import proving


@pytest.fixture(autouse=True)
def provers_see_false_properties(monkeypatch: pytest.MonkeyPatch) -> None:
    """The tests of this folder show that no false property is proved, so no search may refute it first."""
    monkeypatch.setattr(proving, "FIRST_SIZES", ())
