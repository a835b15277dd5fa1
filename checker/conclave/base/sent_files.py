"""Ships files to another machine, so that a task there can read the source of its model."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache
from pathlib import Path

PACKAGE = Path(__file__).parent.parent
"""Conclave's own directory, which every machine has and which is therefore not sent."""


@dataclass(frozen=True)
class SentFiles:
    """File contents by absolute path, with the sender's working directory and ``PACKAGE``."""

    content: Mapping[Path, bytes]
    folder: Path
    package: Path = PACKAGE

    @contextmanager
    def mounted(self) -> Iterator[None]:
        """Make the sender's paths resolve to these files during the block."""
        import shutil

        global _sent
        old_cwd = Path.cwd()
        if self.content:
            _root().mkdir(mode=0o700)  # this fails if the name is taken, so only our own folder is removed
        _sent = self

        try:
            if self.content:
                self._write()
            yield
        finally:
            os.chdir(old_cwd)
            if self.content:
                shutil.rmtree(_root(), ignore_errors=True)
            _sent = None

    def _write(self) -> None:
        """Write the files below ``_root`` and change to the sender's working directory there."""
        for path, content in self.content.items():
            local_path(path).parent.mkdir(parents=True, exist_ok=True)
            local_path(path).write_bytes(content)
        local_path(self.folder).mkdir(parents=True, exist_ok=True)
        os.chdir(local_path(self.folder))


_sent: SentFiles | None = None


@cache
def _root() -> Path:
    """Return the directory for received files. It is fixed per process, so that loaded models stay cached."""
    import tempfile  # slow to import, and rarely needed

    return Path(tempfile.gettempdir()) / f"conclave-{os.getpid()}-{os.urandom(4).hex()}"


def local_path(path: Path) -> Path:
    """Return where the sender's ``path`` is on this machine. Without sent files, that is ``path`` itself."""
    if _sent is None or not path.is_absolute() or path.is_relative_to(_root()):
        return path
    if path.is_relative_to(_sent.package):
        return PACKAGE / path.relative_to(_sent.package)
    return _root() / path.relative_to(path.anchor)


def restore_paths(text: str) -> str:
    """Replace the local paths in ``text`` with the sender's."""
    return text if _sent is None else text.replace(str(_root()), "")
