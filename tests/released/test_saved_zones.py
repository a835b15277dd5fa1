"""Saved zones belong to the number of their format, whichever version has written them.

If a test of the layout fails, raise ``snapshots.FORMAT``, and add its folder with the help of ``saved_zones.py``.
If only the order of the search or the code of the steps has changed, the saved zones must still resume.
"""

import json
import shutil
import tarfile
from pathlib import Path

import pytest

from conclave.command.main import main
from conclave.engines.zones.snapshots import FORMAT
from conclave.engines.zones.space import ZoneSpace
from tests.released.saved_zones import ARCHIVE, CHECKS, FIELDS, command, fields_of_records, save

FOLDER = Path(__file__).parent / f"saved-zones-{FORMAT}"


@pytest.fixture(params=CHECKS)
def stored(request, tmp_path, monkeypatch) -> Path:
    """A stored checkpoint, beside its model in the working directory."""
    shutil.copytree(FOLDER, tmp_path / "kept")
    monkeypatch.chdir(tmp_path / "kept")
    with tarfile.open(ARCHIVE) as archive:
        members = [member for member in archive if Path(member.name).parts[0] == request.param]
        archive.extractall(members=members, filter="data")
    return Path(request.param)


def manifest_of(directory: Path) -> dict:
    return json.loads(json.loads((directory / "manifest.json").read_text())["body"])


def result_of(arguments: list[str], capsys) -> dict:
    main(arguments)
    return json.loads(capsys.readouterr().out)


def summary(result: dict) -> tuple:
    verdicts = {name: one["verdict"] for name, one in result["properties"].items()}
    return verdicts, result["states"], result["transitions"], result["complete"]


def test_stored_zones_resume_in_any_version(stored: Path, capsys, monkeypatch) -> None:
    monkeypatch.setattr("conclave.engines.search.disk.checkpoint.VERSION", "99.0.0")
    (snapshot,) = manifest_of(stored)["snapshots"].values()
    resumed = result_of(command(stored.name, "--checkpoint", str(stored)), capsys)
    assert resumed["resumed_at"] == snapshot["zones"]
    assert summary(resumed) == summary(result_of(command(stored.name), capsys))


def test_the_same_search_saves_the_same_bytes(stored: Path, monkeypatch) -> None:
    old = manifest_of(stored)
    (snapshot,) = old["snapshots"].values()
    move_heap = ZoneSpace.move_heap
    monkeypatch.setattr(ZoneSpace, "move_heap", lambda space: move_heap(space, snapshot["address"]))

    save(stored.name, Path("new"))
    new = manifest_of(Path("new"))
    assert new["snapshots"] == old["snapshots"]
    assert new["files"] == old["files"]


def test_the_records_have_the_fields_of_their_format() -> None:
    """The stored searches leave some fields at 0, so their bytes would not show that these have moved."""
    assert fields_of_records() == (FOLDER / FIELDS).read_text()
