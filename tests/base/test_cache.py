"""What Conclave keeps between its runs, also where its place cannot be written."""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest

from conclave.base.cache import cache_directory, read_cached, write_cached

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


def test_an_unwritable_cache_has_a_fallback(folders: tuple[Path, Path]) -> None:
    folders[0].write_text("not a folder")
    path = cache_directory() / "found" / "one"
    assert write_cached(path, b"something")
    assert read_cached(path) == b"something"


def test_a_full_disk_leaves_nothing_behind(folders: tuple[Path, Path], monkeypatch: pytest.MonkeyPatch) -> None:
    def full(source: object, target: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(os, "replace", full)
    path = cache_directory() / "one"
    assert not write_cached(path, b"something")
    assert read_cached(path) is None
    assert not [path for folder in folders for path in folder.rglob("*") if path.is_file()]
