"""Which suites are about a model."""

from __future__ import annotations

from pathlib import Path

from conclave.loading.find_model import find_model
from conclave.models import bully, raft_timed
from conclave.models.bully import Bully
from conclave.regression.suites.model_suites import smallest_first, suites_for
from tests.editing import edited

MODEL = """
from conclave import Model, Var, rule

class Bully(Model):
    x = Var(bool)

    @rule
    def step(self):
        self.x = True

class Other(Bully):
    pass
"""


def test_shipped_suites() -> None:
    suites = suites_for(Bully)
    assert [suite.path.stem for suite in suites] == ["bully-messages", "bully"]
    chosen = smallest_first(suites)
    assert not any(one.large for one in chosen)
    sizes = [one.sizes["states"] for one in chosen]
    assert sizes == sorted(sizes)


def test_a_copy_of_a_shipped_model_has_its_suites(tmp_path: Path) -> None:
    copy = tmp_path / "mine.py"
    copy.write_text(Path(bully.__file__).read_text())
    assert [suite.path.stem for suite in suites_for(find_model(str(copy)))] == ["bully-messages", "bully"]


def test_a_copy_that_lacks_a_parameter_keeps_the_other_suites(tmp_path: Path) -> None:
    copy = tmp_path / "older.py"
    copy.write_text(edited(Path(raft_timed.__file__).read_text(), "stale_logs", "lagging"))
    assert [suite.path.stem for suite in suites_for(find_model(str(copy)))] == ["raft-timed"]


def test_suites_beside_a_model(tmp_path: Path) -> None:
    file = tmp_path / "mine.py"
    file.write_text(MODEL)
    model = find_model(f"{file}:Bully")
    assert suites_for(model) == [], "something else that has the name of a shipped model"
    (tmp_path / "pyproject.toml").write_text("[project]\n")
    (tmp_path / "one.toml").write_text('model = "mine.py:Bully"\n[[configuration]]\n')
    (tmp_path / "two.toml").write_text('model = "mine.py:Other"\n[[configuration]]\n')
    assert [suite.path.stem for suite in suites_for(model)] == ["one"]
