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
