"""Compiled kernels on disk: kept, found again, mended, and done without."""

from __future__ import annotations

import ctypes
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from conclave import check
from conclave.base.cache import read_cached
from conclave.semantics.native.kernels import load_kernels as library
from conclave.semantics.native.kernels.optimizer import BackgroundOptimizer
from tests.semantics.native.kernels.another_processor import ARM_ELF, another_processor


@pytest.fixture(autouse=True)
def unloaded(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    """As if nothing was loaded yet, nor kept for want of a better place."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path_factory.mktemp("temporary")))
    monkeypatch.setattr(library, "_loaded", [])


@pytest.fixture(scope="module")
def code() -> bytes:
    """Unoptimized: to optimize it takes seconds."""
    return library.compile_kernels(optimized=False)


def test_compiled_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: bytes) -> None:
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path / "a" / "b"))
    compiled = []
    monkeypatch.setattr(library, "compile_kernels", lambda optimized: compiled.append(optimized) or code)
    for _ in range(2):
        monkeypatch.setattr(library, "_loaded", [])
        library.load_kernels().repack(0, 8, 0, 0, 0, 8)
    assert compiled == [False]
    assert len(list(library.kernel_cache_path().parent.iterdir())) == 1, "little work starts no optimizer"


def test_search_switches_to_optimized_code(monkeypatch: pytest.MonkeyPatch, code: bytes) -> None:
    """Bully has 862 states with three nodes, whichever code finds them."""
    answers = iter([None, None, code])
    kernels = library.Kernels(code, lambda: next(answers))
    slot = ctypes.c_int64.from_address(kernels.slot("run"))
    first = slot.value
    monkeypatch.setattr(library, "OPTIMIZE_AFTER_SECONDS", 0.0)
    monkeypatch.setattr(library, "_loaded", [kernels])
    assert check("bully", n=3, engine="explorer").figures.states == 862
    assert first != slot.value == kernels.address("run")


@pytest.mark.full
def test_one_process_optimizes_for_all(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path))
    one, other = (
        BackgroundOptimizer(library.kernel_cache_path(), library._cache_optimized, fallback=None) for _ in range(2)
    )
    assert one.poll() is None and other.poll() is None
    assert other._worker is None
    os.waitpid(one._worker.pid, 0)
    assert one.poll() == other.poll() == read_cached(library.kernel_cache_path()) is not None


def test_without_a_cache_the_search_optimizes_by_itself(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path / "missing"))
    assert BackgroundOptimizer(library.kernel_cache_path(), work=None, fallback=lambda: b"code").poll() == b"code"


@pytest.mark.parametrize("damage", ["cut", "changed", "empty", "foreign"])
def test_damage_is_noticed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: bytes, damage: str) -> None:
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path))
    monkeypatch.setattr(library, "compile_kernels", lambda optimized: code)
    library.load_kernels()
    (path,) = tmp_path.iterdir()
    content = path.read_bytes()
    path.write_bytes(
        {
            "cut": content[:-100],
            "changed": content[:5000] + bytes([content[5000] ^ 1]) + content[5001:],
            "empty": b"",
            "foreign": b"something else" * 1000,
        }[damage]
    )
    monkeypatch.setattr(library, "_loaded", [])
    library.load_kernels()
    assert path.read_bytes() == content


def test_no_directory_for_the_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: bytes) -> None:
    (tmp_path / "file").write_text("not a directory")
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path / "file" / "below"))
    monkeypatch.setattr(library, "compile_kernels", lambda optimized: code)
    for _ in range(2):
        monkeypatch.setattr(library, "_loaded", [])
        assert library.load_kernels().repack(0, 8, 0, 0, 0, 8) == 0


def test_changed_sources_change_the_cache_key(monkeypatch: pytest.MonkeyPatch) -> None:
    before = library.kernel_cache_path()
    original = Path.read_bytes
    monkeypatch.setattr(Path, "read_bytes", lambda path: original(path) + b" ")
    assert library.kernel_cache_path() != before


def test_nothing_is_loaded_before_a_search() -> None:
    code = "import sys, conclave.engines.search.memory.memory_search; print({'numba', 'llvmlite'} & set(sys.modules))"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout == "set()\n"


def test_a_search_does_not_need_numba() -> None:
    code = (
        "import sys, numpy as np\n"
        "from conclave.engines.search.memory.memory_search import MemorySearch\n"
        "from conclave.engines.search.memory.search_problem import SearchProblem\n"
        "from conclave.semantics.compiler.compile import compile_model\n"
        "from conclave.semantics.native.compiled import compile_native\n"
        "from models.chang_roberts import ChangRoberts\n"
        "system = compile_model(ChangRoberts(n=3), [])\n"
        "native = compile_native(system)\n"
        "what = (native.step, native.check, native.words, native.fanout, native.initial)\n"
        "rules = (np.array(system.rule_start, np.uint32), np.zeros(len(system.rules), np.bool_))\n"
        "search = MemorySearch(SearchProblem(*what, *rules, 0, 0, 0), 1 << 30)\n"
        "search.advance(10)\n"
        "print(search.status.value, search.states, 'numba' in sys.modules)"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout == "done 150 False\n"


@pytest.mark.full
def test_kernels_for_another_processor() -> None:
    assert ARM_ELF in library.compile_kernels(another_processor())[:20]
