"""A temporary copy of the checkout, in which tests run against changed sources."""

import os
import resource
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from conclave.base.cache import cache_directory

ROOT = Path(__file__).parents[2]
PACKAGE = Path("checker/conclave")

_WAITING_FACTOR = 10
"""A deadlock uses no processor time, so a run also ends after this multiple of its limit, in wall time."""


class Checkout:
    """The copy has its own cache, so that the kernels of mutants do not displace the user's."""

    def __init__(self, folder: Path) -> None:
        self._root = folder / "checkout"
        self._cache = folder / "cache"
        self.package = self._root / PACKAGE
        self.log = folder / "pytest.log"
        shutil.copytree(ROOT, self._root, symlinks=True, ignore=shutil.ignore_patterns(".*", "__pycache__"))
        shutil.copy(Path(__file__).with_name("probe.py"), self.package.with_name("mutation_probe.py"))
        self._cache.mkdir(mode=0o700)
        for kernels in cache_directory().glob("*kernels-*"):
            shutil.copy(kernels, self._cache)

    def source(self, file: str) -> str:
        return (self.package / file).read_text(encoding="utf-8")

    @contextmanager
    def changed(self, sources: Mapping[str, str]) -> Iterator[None]:
        originals = {file: self.source(file) for file in sources}
        self._write(sources)
        yield
        self._write(originals)

    def _write(self, sources: Mapping[str, str]) -> None:
        for file, source in sources.items():
            path = self.package / file
            path.write_text(source, encoding="utf-8")
            for bytecode in path.parent.glob(f"__pycache__/{path.stem}.*"):  # it knows only the size and the second
                bytecode.unlink()

    def run_pytest(self, arguments: Sequence[str], seconds: int | None = None) -> int:
        """Return pytest's exit status. It is negative after a crash, or after so many seconds of processor time."""
        for records in self.package.parent.glob("*.tsv"):
            records.unlink()
        environment = os.environ | {"PYTHONPATH": str(self.package.parent), "CONCLAVE_CACHE_DIR": str(self._cache)}
        command = [sys.executable, "-m", "pytest", "-p", "mutation_probe", "--tb=line", *arguments]
        with self.log.open("w") as log:
            process = subprocess.Popen(
                command, cwd=self._root, env=environment, stdout=log, stderr=log, process_group=0
            )
        try:
            if seconds is not None:
                resource.prlimit(process.pid, resource.RLIMIT_CPU, (seconds, seconds))
            with suppress(subprocess.TimeoutExpired):
                process.wait(seconds and _WAITING_FACTOR * seconds)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        return process.wait()

    def records(self, kind: str) -> list[list[str]]:
        """Return what the probe has recorded in the last run, as pairs of a test and a value."""
        path = self.package.with_name(f"{kind}.tsv")
        return [line.split("\t") for line in path.read_text(encoding="utf-8").splitlines()] if path.exists() else []
