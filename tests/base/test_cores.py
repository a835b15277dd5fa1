"""Cores and memory as the kernel's documents of control groups describe them."""

import os

import pytest

from conclave.base.cores import usable_cores
from conclave.semantics.requests.memory_limit import free_memory


def machine(root, groups, files):
    for name, text in {"proc/self/cgroup": groups, **{f"sys/fs/cgroup/{k}": v for k, v in files.items()}}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(f"{text}\n")
    return root


@pytest.mark.parametrize(
    ("groups", "files", "cores"),
    [
        ("0::/a/b", {}, 6),
        ("0::/a/b", {"a/b/cpu.max": "max 100000"}, 6),
        ("0::/a/b", {"a/b/cpu.max": "400000 100000", "a/cpu.max": "150000 100000"}, 2),
        ("0::/", {"cpu.max": "10000 100000"}, 1),
        ("3:cpu,cpuacct:/a", {"cpu,cpuacct/a/cpu.cfs_quota_us": 300, "cpu,cpuacct/a/cpu.cfs_period_us": 100}, 3),
        ("3:cpu,cpuacct:/docker/1", {"cpu/cpu.cfs_quota_us": 200, "cpu/cpu.cfs_period_us": 100}, 2),
        ("3:cpu:/", {"cpu/cpu.cfs_quota_us": -1, "cpu/cpu.cfs_period_us": 100}, 6),
    ],
)
def test_affinity_and_quotas(groups, files, cores, tmp_path, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda pid: set(range(6)), raising=False)
    assert usable_cores(machine(tmp_path, groups, files)) == cores


def test_the_cache_of_inner_groups_is_free_in_version_1(tmp_path):
    files = {"limit_in_bytes": 8000, "usage_in_bytes": 7990, "stat": "inactive_file 0\ntotal_inactive_file 7000"}
    root = machine(tmp_path, "4:memory:/job/step", {f"memory/job/memory.{k}": v for k, v in files.items()})
    assert free_memory(root) == 7010


@pytest.mark.parametrize("active", [0, 1500, 4000])
def test_page_cache_is_free_on_either_list_but_shared_memory_is_not(tmp_path, active):
    """Of 8000 bytes, 1000 are anonymous, 2000 are in tmpfs, and the rest is cache or unused."""
    lists = f"active_file {active}\ninactive_file {4000 - active}"
    stat = f"anon 1000\nfile 6000\nshmem 2000\nslab_reclaimable 500\n{lists}"
    files = {"memory.max": 8000, "memory.current": 7500, "memory.stat": stat}
    assert free_memory(machine(tmp_path / "v2", "0::/", files)) == 5000

    stat = f"total_cache 6000\n{lists}".replace("\n", "\ntotal_")
    files = {"memory/memory.limit_in_bytes": 8000, "memory/memory.usage_in_bytes": 7000, "memory/memory.stat": stat}
    assert free_memory(machine(tmp_path / "v1", "4:memory:/", files)) == 5000
