import pytest


@pytest.fixture
def upgrade(tmp_path):
    """Return a function that gives the name of an upgrade between two texts."""

    def name(old, new):
        (tmp_path / "old.py").write_text(old)
        (tmp_path / "new.py").write_text(new)
        return f"{tmp_path}/old.py -> {tmp_path}/new.py"

    return name
