"""Sizes of memory as people write them."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.runs.memory_limit import default_memory, free_memory, parse_memory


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
