"""A frozen copy of the checkout, in which tests run against changed code."""

import ast
import json
import marshal
import os
import resource
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from importlib.util import MAGIC_NUMBER, cache_from_source
from pathlib import Path

from conclave.base.cache import cache_directory

ROOT = Path(__file__).parents[2]
PACKAGE = Path("checker/conclave")

_WAITING_FACTOR = 8
"""A deadlock uses no processor time, so a run also ends after this multiple of its limit, in wall time."""

_MAX_MUTANTS = 1 << 17

_UNCHECKED_BYTECODE = MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)
"""The header of bytecode that Python loads without a look at its source (PEP 552)."""

_OPTIMIZE_KERNELS = """
from conclave.semantics.native.kernels.load_kernels import *
if read_cached(kernel_cache_path()) is None:
    write_cached(kernel_cache_path(), compile_kernels())
"""


class Checkout:
    """The copy has its own cache, so that the kernels of mutants do not displace the user's."""

    def __init__(self, folder: Path) -> None:
        self._root = folder / "checkout"
        self._cache = folder / "cache"
        self._original = folder / "original.json"
        self.package = self._root / PACKAGE
        self.log = folder / "pytest.log"

    def create(self) -> None:
        shutil.copytree(ROOT, self._root, symlinks=True, ignore=shutil.ignore_patterns(".*", "__pycache__"))
        shutil.copy(Path(__file__).with_name("probe.py"), self.package.with_name("mutation_probe.py"))
        self._cache.mkdir(mode=0o700)
        for kernels in cache_directory().glob("*kernels-*"):
            shutil.copy(kernels, self._cache)
        self._run_python(["-c", _OPTIMIZE_KERNELS])

    def source(self, file: str) -> str:
        return (self.package / file).read_text(encoding="utf-8")

    @contextmanager
    def with_source(self, file: str, source: str) -> Iterator[None]:
        self._original.write_text(json.dumps([file, self.source(file)]), encoding="utf-8")
        try:
            self._write(file, source)
            yield
        finally:
            self.restore()

    def restore(self) -> None:
        """Undo the last change of a source, also one that a killed run has left."""
        if self._original.exists():
            self._write(*json.loads(self._original.read_text(encoding="utf-8")))
            self._original.unlink()

    @contextmanager
    def with_bytecode(self, modules: Mapping[str, ast.Module]) -> Iterator[None]:
        """Let Python run other code in some files, while whatever reads their source sees no change."""
        try:
            for file, module in modules.items():
                code = compile(module, self.package / file, "exec", dont_inherit=True)
                self._bytecode(file).parent.mkdir(exist_ok=True)
                self._bytecode(file).write_bytes(_UNCHECKED_BYTECODE + marshal.dumps(code))
            yield
        finally:
            for file in modules:
                self._bytecode(file).unlink(missing_ok=True)

    def _write(self, file: str, source: str) -> None:
        (self.package / file).write_text(source, encoding="utf-8")
        self._bytecode(file).unlink(missing_ok=True)  # it knows only the size and the second

    def _bytecode(self, file: str) -> Path:
        return Path(cache_from_source(self.package / file))

    def run_pytest(self, arguments: Sequence[str], seconds: int | None = None) -> int:
        """Return pytest's exit status. It is negative after a crash, or after so many seconds of processor time."""
        self.package.with_name("flags").write_bytes(bytes(_MAX_MUTANTS))
        for records in self.package.parent.glob("*.tsv"):
            records.unlink()
        return self._run_python(["-m", "pytest", "-p", "mutation_probe", "--tb=line", *arguments], seconds)

    def _run_python(self, arguments: Sequence[str], seconds: int | None = None) -> int:
        environment = os.environ | {"PYTHONPATH": str(self.package.parent), "CONCLAVE_CACHE_DIR": str(self._cache)}
        environment.pop("PYTHONDONTWRITEBYTECODE", None)
        with self.log.open("w") as log:
            process = subprocess.Popen(
                [sys.executable, *arguments], cwd=self._root, env=environment, stdout=log, stderr=log, process_group=0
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
