"""Sizes of memory as people write them."""

from __future__ import annotations

import itertools
import subprocess
import sys
from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.semantics.requests.memory_limit import default_memory, free_memory, parse_memory
from tests.random_cases import large


@pytest.mark.parametrize(
    ("text", "size"),
    [
        ("99999999T", 1 << 46),
        ("500M", 500 << 20),
        ("2G", 2 << 30),
        ("1.5GiB", 3 << 29),
        ("64", 64 << 20),
        ("100kb", 100 << 10),
    ],
)
def test_sizes(text: str, size: int) -> None:
    assert parse_memory(text) == size


@pytest.mark.parametrize("text", ["", "much", "-1G", "0", "2X", "G"])
def test_invalid_sizes(text: str) -> None:
    with pytest.raises(UsageError, match="--memory takes a size"):
        parse_memory(text)


def test_there_is_a_default_limit() -> None:
    assert default_memory() >= 64 << 20


def files(top: Path, texts: dict[str, str]) -> Path:
    """A folder in place of the root of the system."""
    for name, text in {"proc/meminfo": "MemTotal: 9000 kB\nMemAvailable: 8000 kB\n", **texts}.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
    return top


@pytest.mark.parametrize(
    ("texts", "kilobytes"),
    [
        ({}, 8000),
        ({"proc/self/cgroup": "0::/job\n", "sys/fs/cgroup/job/memory.max": "max\n"}, 8000),
        (
            {
                "proc/self/cgroup": "0::/all/job\n",
                "sys/fs/cgroup/all/memory.max": "3072000\n",
                "sys/fs/cgroup/all/memory.current": "2048000\n",
                "sys/fs/cgroup/all/memory.stat": "anon 1024000\ninactive_file 1024000\n",
            },
            2000,
        ),
        (  # version 1, as a container sees it: its path is that outside
            {
                "proc/self/cgroup": "9:pids:/x\n4:memory:/docker/abc\n",
                "sys/fs/cgroup/memory/memory.limit_in_bytes": "1024000\n",
                "sys/fs/cgroup/memory/memory.usage_in_bytes": "0\n",
            },
            1000,
        ),
    ],
)
def test_free_memory_respects_containers(texts: dict[str, str], kilobytes: int, tmp_path: Path) -> None:
    assert free_memory(files(tmp_path, texts)) == kilobytes << 10


def test_a_search_fits_into_little_address_space() -> None:
    """With more states it ends as it does where memory is short, and says what would help."""
    script = """
import resource
from conclave import check
resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))
for n in 3, 4:
    verdict = check("bully", properties="uniqueness", n=n).verdict("uniqueness")
    print(verdict.outcome, verdict.reason)
"""
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=200)
    few, many = done.stdout.splitlines() or [done.stderr, ""]
    assert "HOLDS" in few
    assert "out of memory after" in many and "ulimit -v" in many


def test_trees_of_any_width_fit_into_the_share_of_a_search() -> None:
    """While a search changes the shape of its tree, two trees exist together."""
    script = """
import resource
from conclave.semantics.native.kernels.load_kernels import load_kernels
from conclave.semantics.requests.memory_limit import SEARCH_FACTOR, fit_address_space
from conclave.engines.search.memory.tree import CompressionTree
from conclave.engines.search.memory.tree_shape import default_shape
kernels = load_kernels()
resource.setrlimit(resource.RLIMIT_AS, (8 << 30, 8 << 30))
limit = fit_address_space(1 << 40, SEARCH_FACTOR)
for words in 2, 20, 40, 100, 600:
    assert all([CompressionTree(kernels, default_shape(words), limit) for _ in range(2)])
"""
    subprocess.run([sys.executable, "-c", script], check=True, timeout=200)


@pytest.mark.middle
@pytest.mark.parametrize("calls", [large(0), 1, large(3), large(6)])
def test_a_failed_reservation_keeps_what_the_search_has_found(calls: int, monkeypatch) -> None:
    from conclave import check
    from conclave.engines.search.memory import allocation, memory_search

    advance, reserve, attempts = memory_search.MemorySearch.advance, allocation.mmap.mmap, itertools.count()

    class Scarce(reserve):
        def __new__(cls, *arguments, **options):
            if next(attempts) >= calls:
                raise OSError("no address space")
            return reserve(*arguments, **options)

    def advance_with_little_space(search, seconds):
        with monkeypatch.context() as patch:
            patch.setattr(allocation.mmap, "mmap", Scarce)
            return advance(search, seconds)

    monkeypatch.setattr(memory_search.MemorySearch, "advance", advance_with_little_space)
    run = check("bully", n=4, crashes=1, properties="uniqueness", engine="explorer", memory="40M")
    assert "out of memory after" in run.verdict("uniqueness").reason and run.figures.states > 0
