"""Files are replaced whole; what is no plain file is written into, and stays what it is."""

from __future__ import annotations

import os
import threading
from pathlib import Path

import pytest

from conclave.base.replace_file import replace_file
from conclave.command.new import create_files

pytestmark = pytest.mark.quick


def test_a_file_gets_new_contents_and_keeps_its_mode(tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.write_text("old")
    path.chmod(0o640)
    replace_file(path, "é")
    assert path.read_bytes() == "é".encode()
    assert path.stat().st_mode & 0o777 == 0o640
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.parametrize(("umask", "mode"), [(0o077, 0o600), (0o027, 0o640), (0o002, 0o664)])
def test_new_files_and_folders_obey_the_umask(umask: int, mode: int, tmp_path: Path) -> None:
    before = os.umask(umask)
    try:
        replace_file(tmp_path / "one", "text")
        create_files({tmp_path / "folder" / "two": b"text"})
    finally:
        os.umask(before)
    assert {(tmp_path / name).stat().st_mode & 0o777 for name in ("one", "folder/two")} == {mode}
    assert (tmp_path / "folder").stat().st_mode & 0o777 == 0o777 & ~umask


@pytest.mark.parametrize(("before", "after"), [(0o660, 0o600), (0o664, 0o644)])
def test_a_new_group_gains_no_access(before: int, after: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "file"
    path.write_text("old")
    path.chmod(before)
    monkeypatch.setattr(os, "fstat", lambda _: os.stat_result((0, 0, 0, 0, 0, path.stat().st_gid + 1, 0, 0, 0, 0)))
    replace_file(path, "new")
    monkeypatch.undo()
    assert path.stat().st_mode & 0o777 == after


def test_files_are_created_all_or_none(tmp_path: Path) -> None:
    (tmp_path / "taken").write_text("mine")
    with pytest.raises(FileExistsError):
        create_files({tmp_path / "a" / "b" / "one": b"1", tmp_path / "two": b"2", tmp_path / "taken": b"3"})
    assert [(path.name, path.read_text()) for path in tmp_path.iterdir()] == [("taken", "mine")]


def test_a_pipe_or_a_device_is_written_into(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    read: list[str] = []
    reader = threading.Thread(target=lambda: read.append(pipe.read_text()), daemon=True)
    reader.start()
    replace_file(pipe, "text")
    assert pipe.is_fifo()
    reader.join(10)
    assert read == ["text"]


def test_a_symbolic_link_is_preserved(tmp_path: Path) -> None:
    (tmp_path / "there").mkdir()
    target, link = tmp_path / "there" / "file", tmp_path / "link"
    link.symlink_to(target)
    for text in ("new", "newer"):
        replace_file(link, text)
        assert link.is_symlink() and target.read_text() == text


def test_a_file_that_may_not_be_written_stays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "file"
    path.write_text("old")
    monkeypatch.setattr(os, "access", lambda *_: False)  # root may always
    with pytest.raises(PermissionError):
        replace_file(path, "new")
    assert path.read_text() == "old"
