"""Files of one machine on another: paths mean what they meant."""

from __future__ import annotations

from pathlib import Path

import pytest

from conclave.base.sent_files import PACKAGE, SentFiles, local_path
from conclave.loading.find_model import files_read, find_model, unload_edited

MODEL = """
from conclave import Model, Range, Var, rule
from limits import MOST


class Counter(Model):
    x = Var(Range(MOST))

    @rule
    def count(self):
        self.x += 1
"""


def test_a_sent_model_is_found_at_its_original_path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = tmp_path / "mine"
    folder.mkdir()
    (folder / "counter.py").write_text(MODEL)
    (folder / "limits.py").write_text("MOST = 7\n")
    monkeypatch.chdir(folder)
    find_model("counter.py")
    read = {path: text for path, text in files_read().items() if path.parent == folder}
    assert {path.name for path in read} == {"counter.py", "limits.py"}
    for path in read:
        path.unlink()
    unload_edited()
    with SentFiles(read, folder).mounted():
        for name in ("counter.py", str(folder / "counter.py")):
            assert str(find_model(name)().variables["x"]) == "Range(0, 7)"
        place = local_path(folder / "counter.py")
        assert place != folder / "counter.py"
    assert not place.exists()
    assert Path.cwd() == folder


def test_shipped_files_are_not_sent() -> None:
    elsewhere = Path("/another/machine/conclave")
    with SentFiles({}, Path.cwd(), elsewhere).mounted():
        assert local_path(elsewhere / "models" / "bully.py") == PACKAGE / "models" / "bully.py"
    assert local_path(elsewhere) == elsewhere
