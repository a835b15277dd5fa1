"""The kernels as machine code for this processor, kept on disk where that is possible.

To optimize them takes seconds, and small searches gain nothing. So the first search on a machine begins with
unoptimized code; if it goes on, another process optimizes the code, and the search changes over.
"""

from __future__ import annotations

import ctypes
import hashlib
import time
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.cache import cache_directory, cache_places, keep, read_kept
from conclave.native.kernels.fields import as_number

if TYPE_CHECKING:
    from conclave.native.kernels.processor import Processor

_PACKAGE = Path(__file__).parents[2]


WORTH_OPTIMIZING = 0.1
"""Seconds in unoptimized kernels after which they are optimized, and between two looks at whether that is done."""


class Kernels:
    """Machine code in memory. Each exported kernel is a method, which releases Python's lock.

    It takes numbers, arrays and structs. better: asked now and then, while kernels are at work, for better code.
    """

    def __init__(self, code: bytes, better: Callable[[], bytes | None] | None = None) -> None:
        self._engines = [_engine_of(code)]  # all are kept: a thread may still be in the old code
        self._better = better
        self._worked = 0.0
        self._slots: dict[str, ctypes.c_int64] = {}

    def address(self, name: str) -> int:
        """Where a kernel is now; 0 if there is none."""
        return int(self._engines[-1].get_function_address(name))

    def slot(self, name: str) -> int:
        """The address of a word that always holds the address of a kernel, for native code that calls it."""
        return ctypes.addressof(self._slot(name))

    def _slot(self, name: str) -> ctypes.c_int64:
        return self._slots.setdefault(name, ctypes.c_int64(self.address(name)))

    def __getattr__(self, name: str) -> Callable[..., int]:
        if name.startswith("_") or not self.address(name):
            raise AttributeError(f"there is no kernel {name}")
        slot, functions = self._slot(name), dict[tuple[int, int], Any]()

        def call(*arguments: Any) -> int:
            key = slot.value, len(arguments)
            native = functions.get(key)
            if native is None:
                native = functions[key] = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_int64] * key[1])(key[0])
            if self._better is None:
                return int(native(*map(as_number, arguments)))
            if self._worked >= WORTH_OPTIMIZING:
                self._look_for_better()
            begun = time.thread_time()
            found = int(native(*map(as_number, arguments)))
            self._worked += time.thread_time() - begun
            return found

        setattr(self, name, call)
        return call

    def _look_for_better(self) -> None:
        self._worked, better = 0.0, self._better
        code = None if better is None else better()
        if code is not None:
            self._better = None
            self._engines.append(_engine_of(code))
            for name, slot in list(self._slots.items()):
                slot.value = self.address(name)


def _engine_of(code: bytes) -> Any:
    from llvmlite import binding

    from conclave.native.kernels.processor import this_processor

    machine = this_processor().compiler(3)  # which the engine is to own
    module = binding.parse_assembly("")
    module.triple = machine.triple
    engine = binding.create_mcjit_compiler(module, machine)
    engine.add_object_file(binding.object_file.ObjectFileRef.from_data(code))
    engine.finalize_object()
    return engine


_loaded: list[Kernels] = []


def load_kernels(report: Callable[[str], None] | None = None) -> Kernels:
    """The kernels, loaded into this process; compiled first if that was never done on this machine.

    report: is told in a line if compiled code cannot be kept.
    """
    if not _loaded:
        path = cached()
        code = read_kept(path)
        _loaded.append(_unoptimized(path, report) if code is None else Kernels(code))
    return _loaded[0]


def _unoptimized(path: Path, report: Callable[[str], None] | None) -> Kernels:
    from conclave.native.kernels.optimizer import Optimizer

    quick = path.with_name(f"{path.name}-unoptimized")
    code = read_kept(quick)
    if code is None:
        code = compile_kernels(optimized=False)
        if not keep(quick, code) and report is not None:
            report(f"{path.parent} cannot be written, so long searches take seconds more: set CONCLAVE_CACHE_DIR")
    return Kernels(code, Optimizer(path, _keep_optimized, compile_kernels).code)


def _keep_optimized() -> None:
    """What the optimizer's process does. A cache that was removed meanwhile stays removed."""
    path = cached()
    code = compile_kernels()
    if any(place.parent.exists() for place in cache_places(path)):
        keep(path, code)


def compile_kernels(processor: Processor | None = None, optimized: bool = True) -> bytes:
    """The machine code of all kernels, as an object file, for this processor or another one."""
    from conclave.native.kernels.kernel_compiler import assembly
    from conclave.native.kernels.kernel_language import kernels as all_kernels

    for path in _kernel_files():
        import_module(".".join(["conclave", *path.relative_to(_PACKAGE).with_suffix("").parts]))
    return machine_code(assembly(all_kernels), processor, optimized)


def _kernel_files() -> list[Path]:
    """The modules that kernels are in: the files ``kernels_*.py`` of the engines."""
    folders = ("search", "liveness", "probability")
    return sorted(path for folder in folders for path in (_PACKAGE / folder).rglob("kernels_*.py"))


def machine_code(assembly: str, processor: Processor | None = None, optimized: bool = True) -> bytes:
    """An object file made of LLVM assembly, for this processor or another one."""
    from llvmlite import binding

    from conclave.native.kernels.kernel_machine import pause
    from conclave.native.kernels.processor import this_processor

    processor = processor or this_processor()
    machine = processor.compiler(3 if optimized else 0)
    module = binding.parse_assembly(assembly + pause(processor.kind))
    module.verify()
    module.triple = machine.triple
    module.data_layout = str(machine.target_data)
    if optimized:
        options = binding.create_pipeline_tuning_options(speed_level=3)
        options.loop_vectorization = False  # loops here are short
        passes = binding.create_pass_builder(machine, options)
        passes.getModulePassManager().run(module, passes)
    return bytes(machine.emit_object(module))


def cached() -> Path:
    """Where the code is kept that belongs to these sources and this processor."""
    import llvmlite

    from conclave.native.kernels.processor import this_processor

    digest = hashlib.sha256()
    for path in [*sorted(Path(__file__).parent.glob("*.py")), *_kernel_files()]:
        digest.update(path.read_bytes())
    digest.update(f"{llvmlite.__version__} {this_processor()}".encode())
    return cache_directory() / f"kernels-{digest.hexdigest()[:32]}"
