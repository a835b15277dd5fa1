"""``conclave run`` with a clock on each phase: ``python -m benchmarks.timed_run LOG ARGUMENT ...``.

A function of ``PHASES`` is wrapped when its module is imported, so that the command imports what it always does, and in
the same order. Forked processes append to the same log. ``phases.py`` reads it.
"""

import os
import sys
import threading
import time
from collections.abc import Callable
from functools import wraps
from typing import Any

IMPORTS = "imports"
PHASES = {
    "conclave.semantics.frontend.lowering": {"lower": "lowering"},
    "conclave.semantics.compiler.compile": {"compile_model": "compiling to expressions"},
    "conclave.checking.adapters.por.verdicts": {"ReducedCheck._with_reduction": "partial-order reduction"},
    "conclave.semantics.native.compiled": {"NativeSystem.__init__": "writing LLVM IR"},
    "conclave.semantics.native.jit": {"_compile": "LLVM"},
    "conclave.engines.search.memory.sleep_sets": {"footprints_of": "sleep sets", "LabelKinds.learn": "sleep sets"},
    "conclave.engines.search.symmetry.symmetry_reduction": {"SymmetryReduction._quotient": "symmetry"},
    "conclave.engines.search.memory.memory_search": {
        "MemorySearch.__init__": "growing tables",
        "MemorySearch.advance": "growing tables",
        "MemorySearch._explore": "search",
    },
    "conclave.checking.answers.states": {"exploration_result": "verdicts"},
    "conclave.engines.audit.by_coverage": {"audit_search": "audit"},
    "conclave.engines.search.memory.state_graph": {"build_graph": "state graph"},
    "conclave.checking.adapters.explorer.graph_analysis": {"analyze_graph": "temporal properties"},
}
"""By module: the functions, each with its phase. A phase does not include the phases that it calls."""

_POOL = "conclave.engines.search.memory.thread_pool"


class _Clocks(threading.local):
    """The phases that one thread is in, and the times at which the innermost began or resumed."""

    def __init__(self) -> None:
        self.stack: list[str] = []
        self.wall = 0.0
        self.cpu = 0.0


class _Log:
    """Writes a line for each stretch of a phase: process, thread, phase, begin, end, and processor seconds."""

    def __init__(self, path: str) -> None:
        self._file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        self._clocks = _Clocks()
        os.register_at_fork(after_in_child=self._restart)

    def _restart(self) -> None:
        self._clocks.stack[:] = ["other"] * len(self._clocks.stack)
        self._clocks.wall = time.time()
        self._clocks.cpu = time.thread_time()

    def flush(self) -> None:
        clocks = self._clocks
        wall = time.time()
        cpu = time.thread_time()
        if clocks.stack:
            fields = os.getpid(), threading.current_thread().name, clocks.stack[-1], clocks.wall, wall, cpu - clocks.cpu
            os.write(self._file, "\t".join(map(str, fields)).encode() + b"\n")
        clocks.wall = wall
        clocks.cpu = cpu

    def timed(self, function: Callable[..., Any], phase: str) -> Callable[..., Any]:
        @wraps(function)
        def call(*args: Any, **kwargs: Any) -> Any:
            stack = self._clocks.stack
            if stack[-1:] == [phase]:
                return function(*args, **kwargs)

            self.flush()
            stack.append(phase)
            try:
                return function(*args, **kwargs)
            finally:
                self.flush()
                stack.pop()

        return call

    def instrument(self, module: Any) -> None:
        for path, phase in PHASES.get(module.__name__, {}).items():
            holder, _, name = path.rpartition(".")
            owner = getattr(module, holder) if holder else module
            setattr(owner, name, self.timed(getattr(owner, name), phase))

        # The threads of a pool are in the phase of the thread that gives them work.
        if module.__name__ == _POOL:
            run = module.ThreadPool.run
            module.ThreadPool.run = lambda pool, threads, work: run(pool, threads, self.timed(work, self._phase))

    @property
    def _phase(self) -> str:
        return self._clocks.stack[-1] if self._clocks.stack else "other"


def main() -> int:
    log = _Log(sys.argv[1])
    bootstrap: Any = sys.modules["_frozen_importlib"]  # every ``import`` of a new module calls into it
    load = bootstrap._load_unlocked

    def load_and_instrument(spec: Any) -> Any:
        module = load(spec)
        log.instrument(module)
        return module

    bootstrap._load_unlocked = load_and_instrument
    bootstrap._find_and_load = log.timed(bootstrap._find_and_load, IMPORTS)
    sys.argv[1:2] = ["run"]

    def command() -> int:
        import atexit

        from conclave.command.main import main

        atexit.register(log.flush)  # the command ends its process without returning
        return main()

    return int(log.timed(command, "other")())


if __name__ == "__main__":
    sys.exit(main())
