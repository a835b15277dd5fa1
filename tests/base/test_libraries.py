"""Conclave shares its libraries and its machine with the process that calls it."""

import sys
import threading
import time
from itertools import product
from types import SimpleNamespace

import z3
from llvmlite import binding

from conclave.base.deadline import Deadline, under_deadline
from conclave.base.ray_cluster import ray_connection
from conclave.base.worker import Worker
from conclave.engines.bdd.discharge import MAX_INFLATION, discharge
from conclave.engines.smt.limits import Limits
from conclave.semantics.requests.memory_limit import free_memory


def test_the_lowest_limit_of_any_control_group_counts(tmp_path):
    groups = [tmp_path / "sys/fs/cgroup/all", tmp_path / "sys/fs/cgroup/all/job"]
    groups[-1].mkdir(parents=True)
    (tmp_path / "proc/self").mkdir(parents=True)
    (tmp_path / "proc/self/cgroup").write_text("0::/all/job\n")
    (tmp_path / "proc/meminfo").write_text("MemAvailable: 8 kB\n")
    for limits in product(["max", 2000, 3000], repeat=4):
        for (group, name), limit in zip(product(groups, ["memory.high", "memory.max"]), limits, strict=True):
            (group / name).write_text(f"{limit}\n")
            (group / "memory.current").write_text("500\n")
        assert free_memory(tmp_path) == min((limit - 500 for limit in limits if limit != "max"), default=8192)


def test_z3_gets_its_parameter_back():
    name = "tactic.blast_term_ite.max_inflation"
    before = z3.get_param(name)
    discharge([], [], Limits())
    assert z3.get_param(name) == before != str(MAX_INFLATION)


def test_ray_gets_its_function_back(monkeypatch):
    worker = SimpleNamespace(print_to_stdstream=print)
    monkeypatch.setitem(sys.modules, "ray", SimpleNamespace(is_initialized=bool, init=dict, shutdown=bool))
    monkeypatch.setitem(sys.modules, "ray._private.worker", worker)
    with ray_connection("mock"):
        assert worker.print_to_stdstream is not print
    assert worker.print_to_stdstream is print


def test_a_fork_waits_for_a_foreign_thread_in_llvm():
    is_inside = threading.Event()

    def linger():
        if threading.current_thread() is thread and not is_inside.is_set():
            is_inside.set()
            time.sleep(0.3)

    thread = threading.Thread(target=binding.get_process_triple)
    binding.ffi.register_lock_callback(linger, bool)
    try:
        thread.start()
        is_inside.wait()
        worker = Worker("LLVM", lambda channel: channel.send(binding.get_process_triple()))
        with worker, under_deadline(Deadline(15)):
            assert worker.receive() == binding.get_process_triple()
    finally:
        thread.join()
        binding.ffi.unregister_lock_callback(linger, bool)
