"""A directory that a search can be taken up again from, whenever the process that wrote it was killed.

A manifest names the files that belong to the checkpoint, with their digests, and what was searched. It is written to
another name and renamed when all files that it names are on the disk, so that there is always the last complete one.
Files that no manifest names are left over from a process that was killed; they are removed. What is not of a checkpoint
is never touched, and a directory that holds anything of the kind is not made one.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
from collections.abc import Container, Sequence
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError
from conclave.search.disk.files import SUFFIX, RowFile, Store, verified

FORMAT = 3
"""Of the manifests that are written."""
_READ = (2, FORMAT)
"""The formats that are read. Format 2 does not say which text and which layout of states it is of."""

_MANIFEST = "manifest.json"
_NEXT = _MANIFEST + ".new"
_BEGINNING = b'{"digest": "'
"""Of a manifest."""
_LOCK = "search.conclave-lock"
_MADE = "the directory was made for this checkpoint\n"
"""Stands in the lock where that is so."""
_COPYING = 0.05
"""Seconds within which no search writes all files of a checkpoint."""
_CHANGED = "of the model as it was: its source, or Conclave, has changed since"

Identity = dict[str, Any]
"""What is searched, for people and for comparing: see ``search/adoption.py``."""


def identity_in(directory: Path) -> Identity:
    """What the checkpoint in a directory is of; empty if there is none that can be read."""
    try:
        return dict(json.loads(json.loads((directory / _MANIFEST).read_text())["body"])["identity"])
    except (OSError, ValueError, LookupError, TypeError):
        return {}


class Checkpoint:
    """A checkpoint, which may not have been written yet. identity: what it has to be a checkpoint of.

    Raises ``UsageError`` where the directory cannot be used, is being used by another process, or holds other things, a
    checkpoint of something else or one that is damaged.
    """

    def __init__(self, directory: Path, identity: Identity) -> None:
        self.directory, self._identity = directory, {"format": FORMAT, **identity}
        try:
            is_new = not directory.exists()
            directory.mkdir(parents=True, exist_ok=True)
            _demand_own(directory)
            self._lock = (directory / _LOCK).open("a+")
        except OSError as problem:
            raise UsageError(f"--checkpoint {directory} cannot be used: {problem}") from None
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            self._lock.close()
            raise UsageError(f"the checkpoint in {directory} is being used by another process") from None
        if is_new:
            self._lock.write(_MADE)
            self._lock.flush()
        self.store = Store(directory, durable=True)
        self.notes: list[str] = []
        """What was done to go on from it, for people."""
        self._unconfirmed: list[int] = []
        try:
            self.content = self._read()
            self.files = {about["name"]: verified(directory, about) for about in (self.content or {}).get("files", [])}
        except BaseException:
            self._lock.close()
            raise
        self._remove_all_but(self.files)
        for file in self.files.values():
            self.store.take(file)

    def commit(self, content: dict[str, Any], files: Sequence[RowFile]) -> None:
        """Make this the checkpoint; its files are complete. ``OSError`` where that is not possible."""
        body = {"identity": self._identity, **content, "files": [file.as_dict() for file in files]}
        text = json.dumps(body, sort_keys=True)
        path = self.directory / _NEXT
        with path.open("w") as file:
            json.dump({"digest": _digest(text), "body": text}, file)
            file.flush()
            os.fsync(file.fileno())
        path.replace(self.directory / _MANIFEST)
        _sync(self.directory)
        self.store.sweep()

    def commit_levels(self, levels: Sequence[RowFile], progress: dict[str, Any]) -> None:
        """The same for a search in memory: its complete levels, and how far it had come then."""
        names = [level.path.name for level in levels]
        self.commit({"kind": "memory", "levels": names, "progress": progress}, levels)

    @property
    def exists(self) -> bool:
        """Whether there is anything to go on from."""
        return (self.directory / _MANIFEST).exists()

    @property
    def begun_at(self) -> float | None:
        """When its search began; None if the times of its files are not those of a search, as in a copy."""
        paths = [self.directory / name for name in (_LOCK, *sorted(self.files), _MANIFEST)]
        times = [path.stat().st_mtime for path in paths]
        return times[0] if times == sorted(times) and times[-1] - times[0] > _COPYING else None

    def doubt(self, sizes: Sequence[int]) -> None:
        """Let the search begin anew, and keep this checkpoint until it has found levels of these sizes again."""
        self.content, self._unconfirmed = None, list(sizes)

    @property
    def is_in_doubt(self) -> bool:
        """Whether it may be of another model; then it is neither replaced nor removed."""
        return bool(self._unconfirmed)

    def confirm(self, sizes: Sequence[int], are_all: bool) -> int | None:
        """Compare a checkpoint in doubt with the sizes of the levels found so far; its states, if that ends the doubt.

        Raises ``UsageError`` where they differ.
        """
        expected = self._unconfirmed
        if list(sizes[: len(expected)]) != (expected if are_all else expected[: len(sizes)]):
            raise self._refusal(_CHANGED)
        if len(sizes) < len(expected):
            return None
        for file in self.files.values():
            self.store.drop(file)
        self._unconfirmed = []
        self.notes.append("the checkpoint is of another version of Conclave: it was confirmed by a search to its depth")
        return sum(expected)

    def remove(self) -> None:
        """Remove it, and the directory if it was made for it and is empty: what it was for has been achieved."""
        if self.is_in_doubt:
            return
        self._lock.seek(0)
        was_made = _MADE in self._lock.read()
        for name in (_MANIFEST, _NEXT):
            (self.directory / name).unlink(missing_ok=True)
        self._remove_all_but(())
        (self.directory / _LOCK).unlink(missing_ok=True)
        if was_made and not any(self.directory.iterdir()):
            self.directory.rmdir()

    def close(self) -> None:
        """Let other processes use it."""
        if self.is_in_doubt and not self._lock.closed:
            self._remove_all_but(self.files)
        self._lock.close()

    def _remove_all_but(self, names: Container[str]) -> None:
        for path in self.directory.glob("*" + SUFFIX):
            if path.name not in names:
                path.unlink()

    def _read(self) -> dict[str, Any] | None:
        """The content of the manifest, if there is one."""
        path = self.directory / _MANIFEST
        damaged = f"the checkpoint in {self.directory} is damaged: {_MANIFEST} is not as it was written"
        try:
            written = json.loads(path.read_bytes())
            text = written["body"]
            if _digest(text) != written["digest"]:
                raise UsageError(damaged)
            body: dict[str, Any] = json.loads(text)
        except FileNotFoundError:
            return None
        except (OSError, ValueError, KeyError, TypeError, AttributeError):
            raise UsageError(damaged) from None
        self._compare(body["identity"])
        return body

    def _compare(self, found: Identity) -> None:
        """Raise ``UsageError`` for what is surely of another search."""
        own = self._identity
        if found.get("format") not in _READ:
            raise self._refusal("of another version of Conclave")
        for key, what, between in (("title", "of", " "), ("properties", "for the properties", ", ")):
            if sorted(found.get(key, "").split(between)) != sorted(own.get(key, "").split(between)):
                raise self._refusal(f"{what} {found.get(key)}, not {own.get(key)}")
        is_comparable = all(found.get(key) == own.get(key) for key in ("conclave", "properties"))
        if is_comparable and found.get("problem") != own.get("problem"):
            raise self._refusal(_CHANGED)

    def _refusal(self, what: str) -> UsageError:
        remedy = "give another directory, or remove this one to begin anew"
        return UsageError(f"the checkpoint in {self.directory} is {what}; {remedy}")


def _demand_own(directory: Path) -> None:
    """Raise ``UsageError`` for a directory that is no checkpoint and holds anything that is not of one."""
    paths = list(directory.iterdir())
    if any(path.suffix == SUFFIX or (path.name == _MANIFEST and _begins_as_manifest(path)) for path in paths):
        return
    others = [
        path.name for path in paths if path.name != _LOCK and not (path.name == _NEXT and _begins_as_manifest(path))
    ]
    if others:
        raise UsageError(
            f"--checkpoint {directory}: there are other things in it ({min(others)}): name a directory that is new, "
            f"such as {directory / 'checkpoint'}"
        )


def _begins_as_manifest(path: Path) -> bool:
    """Whether a file is a manifest, or as much of one as was written before a kill."""
    if not path.is_file():
        return False
    with path.open("rb") as file:
        return _BEGINNING.startswith(file.read(len(_BEGINNING)))


def _digest(text: str) -> str:
    return hashlib.blake2b(text.encode(), digest_size=16).hexdigest()


def _sync(directory: Path) -> None:
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
