"""What Conclave keeps between its runs, also where its place cannot be written."""

from __future__ import annotations

import errno
import os
import re
from pathlib import Path

import pytest

from conclave.base.cache import cache_directory, evict, read_cached, write_cached

pytestmark = pytest.mark.quick


@pytest.fixture
def folders(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> tuple[Path, Path]:
    """The place of the cache, and that for temporary files."""
    usual, temporary = tmp_path / "usual", tmp_path / "temporary"
    temporary.mkdir()
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(usual))
    monkeypatch.setattr("tempfile.tempdir", str(temporary))
    return usual, temporary


def test_cached_content_is_read_back(folders: tuple[Path, Path]) -> None:
    path = cache_directory() / "found" / "one"
    assert read_cached(path) is None
    assert write_cached(path, b"something")
    assert read_cached(path) == b"something"
    assert path.exists() and not [*folders[1].iterdir()]


def test_an_unwritable_cache_stores_nothing(folders: tuple[Path, Path]) -> None:
    folders[0].write_text("not a folder")
    path = cache_directory() / "found" / "one"
    assert not write_cached(path, b"something")
    assert read_cached(path) is None and not [*folders[1].iterdir()]


def test_a_user_without_a_home_has_no_cache(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("CONCLAVE_CACHE_DIR", "XDG_CACHE_HOME", "HOME"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr("pwd.getpwuid", {}.__getitem__)
    assert not write_cached(cache_directory() / "found" / "one", b"something")


def test_a_full_disk_leaves_nothing_behind(folders: tuple[Path, Path], monkeypatch: pytest.MonkeyPatch) -> None:
    def full(source: object, target: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(os, "replace", full)
    path = cache_directory() / "one"
    assert not write_cached(path, b"something")
    assert read_cached(path) is None
    assert not [path for folder in folders for path in folder.rglob("*") if path.is_file()]


@pytest.mark.parametrize("link", ["usual/found", "usual/found/1"])
def test_no_link_is_followed(folders: tuple[Path, Path], tmp_path: Path, link: str) -> None:
    """The link leads to a copy of a cache, so neither names nor checksums protect its files."""
    path = cache_directory() / "found" / "1"
    write_cached(path, b"kept")
    copy = folders[0].rename(tmp_path / "copy")
    content = (copy / "found" / "1").read_bytes()

    source = tmp_path / link
    source.parent.mkdir(parents=True, exist_ok=True)
    source.symlink_to(copy / link.partition("/")[2])

    assert read_cached(path) is None
    write_cached(path, b"other")
    evict(path.parent, re.compile(r"\d"), 0)
    assert (copy / "found" / "1").read_bytes() == content


def test_only_entries_are_evicted(folders: tuple[Path, Path]) -> None:
    folder = cache_directory() / "found"
    for name in ("1", "copy of 1"):
        write_cached(folder / name, b"something")
    (folder / "2").write_text("a file of the user")
    (folder / "3").mkdir()

    evict(folder, re.compile(r"\d"), 0)
    assert sorted(path.name for path in folder.iterdir()) == ["2", "3", "copy of 1"]
