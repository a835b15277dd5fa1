"""Pictures as PNG, from the command line."""

from __future__ import annotations

import shutil
import struct
from pathlib import Path

import pytest

from conclave.command.main import main
from tests.command.reports.browser import CHROMIUM

BULLY = ["run", "bully", "n=2", "crashes=1", "restarts=1", "--property", "uniqueness", "--picture"]


@pytest.mark.skipif(CHROMIUM is None, reason="no browser is installed: apt-get install chromium")
def test_a_picture_has_two_pixels_for_each_of_the_drawing(tmp_path: Path) -> None:
    drawing, picture = tmp_path / "run.svg", tmp_path / "run.png"
    assert main([*BULLY, str(drawing)]) == main([*BULLY, str(picture)]) == 1
    data = picture.read_bytes()
    assert data.startswith(b"\x89PNG")
    width, height = struct.unpack(">II", data[16:24])
    shape = drawing.read_text().split('viewBox="0 0 ')[1].split('"')[0].split()
    assert all(abs(pixels - 2 * float(length)) <= 2 for pixels, length in zip((width, height), shape, strict=True))
    assert sorted(file.name for file in tmp_path.iterdir()) == ["run.png", "run.svg"]


def test_missing_browser_is_reported_before_the_check(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shutil, "which", lambda name: None)
    for command in (BULLY, ["graph", "bully", "n=2", "--output"]):
        assert main([*command, str(tmp_path / "run.png")]) == 2
        told = capsys.readouterr()
        assert "install one (apt-get install chromium), or write .svg" in told.err and told.out == ""


def test_other_endings_are_refused(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main([*BULLY, str(tmp_path / "run.jpg")]) == 2
    assert "pictures are written as .svg or .png" in capsys.readouterr().err
