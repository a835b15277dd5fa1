"""The folder that receives the site. A build deletes only the files that an earlier build has listed there."""

import os
import shutil
from pathlib import Path

_LIST = ".site-files"


class UnusableFolder(Exception):
    """The site cannot be written to the folder that was asked for."""


def prepare_folder(folder: Path) -> None:
    """Make the folder, or see that it is empty or has an earlier build."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
        is_foreign = any(folder.iterdir()) and not (folder / _LIST).is_file()
    except OSError as error:
        raise UnusableFolder(f"cannot use {folder} as a folder: {error.strerror}. Name another one") from error
    if is_foreign:
        raise UnusableFolder(f"{folder} has files that are not from this command. Name a new or empty folder")
    if not os.access(folder, os.W_OK):
        raise UnusableFolder(f"cannot write to {folder}. Name another folder")


def replace_site(built: Path, folder: Path) -> None:
    """Copy a built site into a prepared folder, in place of the earlier build."""
    listing = folder / _LIST
    earlier = set(listing.read_text("utf-8").splitlines()) if listing.exists() else set()
    for name in reversed(_entries(folder)):  # a folder comes after its files
        entry = folder / name
        if name not in earlier:
            continue
        if not entry.is_dir():
            entry.unlink()
        elif not any(entry.iterdir()):
            entry.rmdir()

    listing.write_text("".join(f"{name}\n" for name in _entries(built)), "utf-8")
    shutil.copytree(built, folder, dirs_exist_ok=True)


def _entries(folder: Path) -> list[str]:
    return sorted(entry.relative_to(folder).as_posix() for entry in folder.rglob("*"))
