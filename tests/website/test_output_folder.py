"""What ``python -m website`` does to its folder, and without its extra. These tests need no Sphinx."""

import subprocess
import sys
from pathlib import Path

import pytest

from website.__main__ import TOP
from website.output_folder import UnusableFolder, prepare_folder, replace_site


def write(folder: Path, *names: str) -> Path:
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(name)
    return folder


def test_a_build_replaces_its_own_files_and_no_others(tmp_path: Path) -> None:
    site = tmp_path / "new" / "site"
    prepare_folder(site)
    replace_site(write(tmp_path / "first", "index.html", "old/a.html", "shared/a.html"), site)
    write(site, "CNAME", "shared/notes.txt")
    prepare_folder(site)
    replace_site(write(tmp_path / "second", "index.html"), site)
    left = {entry.relative_to(site).as_posix() for entry in site.rglob("*")}
    assert left == {".site-files", "index.html", "CNAME", "shared", "shared/notes.txt"}


@pytest.mark.parametrize(("name", "message"), [(".", "not from this command"), ("thesis.txt", "as a folder")])
def test_what_the_build_did_not_make_is_refused(name: str, message: str, tmp_path: Path) -> None:
    write(tmp_path, "thesis.txt")
    with pytest.raises(UnusableFolder, match=message):
        prepare_folder(tmp_path / name)
    assert [file.read_text() for file in tmp_path.iterdir()] == ["thesis.txt"]


def test_a_missing_extra_is_named(tmp_path: Path) -> None:
    command = [sys.executable, "-S", "-m", "website", tmp_path / "site"]  # -S hides all installed packages
    done = subprocess.run(command, cwd=TOP, capture_output=True, text=True, timeout=120)
    assert done.returncode == 2
    assert done.stderr.startswith("error: the site needs sphinx")
    assert done.stderr.endswith("pip install -e '.[site]'\n")
    assert not (tmp_path / "site").exists()
