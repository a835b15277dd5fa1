"""A revision is one of the repository that holds the file, wherever the command runs."""

from pathlib import Path

import pytest

from conclave.command.main import main
from tests.command.repositories import commit, git
from tests.editing import edited
from tests.loading.versions.seats import SEATS

SUITE = """
model = "seats.py"

[[configuration]]
name = "from the last release"
upgrade_from = "v1.0:seats.py"
"""


@pytest.fixture
def nested(tmp_path, monkeypatch):
    """The tag v1.0 of ``outer/lib`` has the old seat. That of ``outer`` has the new one."""
    (tmp_path / "outer/lib").mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "outer/lib")
    git("init")
    commit({"seats.py": SEATS})
    git("tag", "v1.0")
    commit({"seats.py": edited(SEATS, "seat = Param(0)", "seat = Param(1)"), "seats.toml": SUITE})
    monkeypatch.chdir("..")
    git("init")
    commit({})
    git("tag", "v1.0")
    return tmp_path


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("folder", ["outer", "outer/lib", "."])
def test_a_suite_takes_its_revision_from_its_own_repository(nested, monkeypatch, capsys, folder):
    monkeypatch.chdir(nested / folder)
    assert main(["check", str(Path("outer/lib/seats.toml").relative_to(folder))]) == 1
    assert "uniqueness: expected holds, found violated" in capsys.readouterr().out


def test_a_command_takes_a_revision_from_the_repository_of_the_file(nested):
    assert main(["run", "v1.0:lib/seats.py -> lib/seats.py"]) == 1
