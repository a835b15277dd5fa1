"""Compiles, caches and loads the machine code of the kernels.

Optimization takes seconds and does not help small searches. The first search on a machine therefore starts with
unoptimized code. If it runs long enough, a background process optimizes the kernels and the search switches to them.
"""

import ctypes
import hashlib
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from glob import glob
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

from conclave.base.cache import cache_directory, read_cached, write_cached
from conclave.semantics.native.kernels.fields import as_number

if TYPE_CHECKING:
    from conclave.semantics.native.kernels.processor import Processor

_PACKAGE = Path(__file__).parents[3]


OPTIMIZE_AFTER_SECONDS = 0.1
"""Time in unoptimized kernels before optimization starts, and between polls for its result."""


class Kernels:
    """The loaded kernels. Each exported kernel is a method that takes integers, arrays and structs and releases the
    GIL.

    poll_optimized: called periodically during use; returns optimized object code once it is available.
    """

    def __init__(self, code: bytes, poll_optimized: Callable[[], bytes | None] | None = None) -> None:
        from conclave.semantics.native.jit import load_object

        self._engines = [load_object(code)]  # A thread may still be running old code.
        self._poll_optimized = poll_optimized
        self._seconds_since_poll = 0.0
        self._slots: dict[str, ctypes.c_int64] = {}

    def address(self, name: str) -> int:
        """Return the current address of a kernel, or 0 if there is no such kernel."""
        return int(self._engines[-1].get_function_address(name))

    def slot(self, name: str) -> int:
        """Return the address of a function pointer that always points to the kernel's current code."""
        return ctypes.addressof(self._slots.setdefault(name, ctypes.c_int64(self.address(name))))

    def __getattr__(self, name: str) -> Callable[..., int]:
        if name.startswith("_") or not self.address(name):
            raise AttributeError(f"there is no kernel {name}")
        slot = ctypes.c_int64.from_address(self.slot(name))
        functions = dict[tuple[int, int], Any]()

        def call(*arguments: Any) -> int:
            # The address is part of the key, since it changes when the optimized code arrives.
            key = slot.value, len(arguments)
            native = functions.get(key)
            if native is None:
                address, arity = key
                native = functions[key] = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_int64] * arity)(address)
            if self._poll_optimized is None:
                return int(native(*map(as_number, arguments)))

            if self._seconds_since_poll >= OPTIMIZE_AFTER_SECONDS:
                self._try_upgrade()
            started = time.thread_time()
            result = int(native(*map(as_number, arguments)))
            self._seconds_since_poll += time.thread_time() - started
            return result

        setattr(self, name, call)  # so that ``__getattr__`` runs only once for each kernel
        return call

    def _try_upgrade(self) -> None:
        from conclave.semantics.native.jit import load_object

        self._seconds_since_poll = 0.0
        poll = self._poll_optimized
        code = None if poll is None else poll()
        if code is not None:
            self._poll_optimized = None
            self._engines.append(load_object(code))
            for name, slot in list(self._slots.items()):
                slot.value = self.address(name)


_loaded: list[Kernels] = []


def load_kernels(report: Callable[[str], None] | None = None) -> Kernels:
    """Load the kernels once per process, compiling them on a cache miss. ``report`` is warned if caching fails."""
    if not _loaded:
        path = kernel_cache_path()
        code = read_cached(path)
        if code is None:
            _loaded.append(_load_unoptimized(path, report))
        else:
            _loaded.append(Kernels(code))
    return _loaded[0]


def _load_unoptimized(path: Path, report: Callable[[str], None] | None) -> Kernels:
    from conclave.semantics.native.kernels.optimizer import BackgroundOptimizer

    unoptimized_path = path.with_name(f"{path.name}-unoptimized")
    code = read_cached(unoptimized_path)
    if code is None:
        code = compile_kernels(optimized=False)
        if not write_cached(unoptimized_path, code) and report is not None:
            report(f"{path.parent} cannot be written, so long searches take seconds more: set CONCLAVE_CACHE_DIR")
    return Kernels(code, BackgroundOptimizer(path, _cache_optimized, compile_kernels).poll)


def _cache_optimized(channel: object) -> None:
    """Compile and cache optimized kernels in the background process, unless the cache directory has been removed."""
    path = kernel_cache_path()
    code = compile_kernels()
    if path.parent.exists():
        write_cached(path, code)


def compile_kernels(processor: Processor | None = None, optimized: bool = True) -> bytes:
    """Compile all kernels to an object file, by default for the host."""
    from conclave.semantics.native.kernels.kernel_compiler import compile_kernels
    from conclave.semantics.native.kernels.kernel_language import kernels as all_kernels

    # Importing a module registers its kernels.
    modules = [".".join(["conclave", *path.relative_to(_PACKAGE).with_suffix("").parts]) for path in _kernel_files()]
    for module in modules:
        import_module(module)
    common = [kernel for kernel in all_kernels if kernel.function.__module__ in modules]
    return compile_object(compile_kernels(common), processor, optimized)


def load_further_kernels(modules: Sequence[ModuleType]) -> Kernels:
    """Load the optimized kernels of modules that ``load_kernels`` leaves out, compiling them on a cache miss."""
    path = kernel_cache_path(*(Path(str(module.__file__)) for module in modules))
    code = read_cached(path)
    if code is None:
        code = _compile_further_kernels({module.__name__ for module in modules})
        write_cached(path, code)
    return Kernels(code)


def _compile_further_kernels(modules: set[str]) -> bytes:
    """Compile the kernels of some modules, with private copies of those that they call."""
    from conclave.semantics.native.kernels.kernel_compiler import compile_kernels
    from conclave.semantics.native.kernels.kernel_language import kernels as all_kernels

    needed = [kernel for kernel in all_kernels if kernel.function.__module__ in modules]
    others = {kernel.function: kernel for kernel in all_kernels if kernel not in needed}
    for caller in needed:
        for name in caller.function.__code__.co_names:
            callee = caller.function.__globals__.get(name)
            if callable(callee) and callee in others:
                needed.append(replace(others.pop(callee), is_exported=False))
    return compile_object(compile_kernels(needed), is_awaited=True)


def _kernel_files() -> list[Path]:
    folders = ("engines/search/*", "engines/liveness/*", "engines/probability", "engines/zones")
    return sorted(_PACKAGE / name for folder in folders for name in glob(f"{folder}/kernels_*.py", root_dir=_PACKAGE))


def compile_object(
    assembly: str, processor: Processor | None = None, optimized: bool = True, is_awaited: bool = False
) -> bytes:
    """Compile LLVM IR to an object file, by default for the host. If the user waits for it, skip the slow passes."""
    from llvmlite import binding

    from conclave.semantics.native.jit import parse_module
    from conclave.semantics.native.kernels.kernel_machine import pause_definition
    from conclave.semantics.native.kernels.processor import host_processor

    processor = processor or host_processor()
    machine = processor.target_machine(3 if optimized else 0)
    module = parse_module(assembly + pause_definition(processor.architecture), machine)
    module.verify()

    if optimized:
        options = binding.create_pipeline_tuning_options(speed_level=1 if is_awaited else 3)
        options.loop_unrolling = not is_awaited
        options.loop_vectorization = False  # Kernel loops are short.
        passes = binding.create_pass_builder(machine, options)
        passes.getModulePassManager().run(module, passes)
    return bytes(machine.emit_object(module))


def kernel_cache_path(*more_sources: Path) -> Path:
    """Return the cache file for the current sources, LLVM binding and processor."""
    import llvmlite

    from conclave.semantics.native.kernels.processor import host_processor

    digest = hashlib.sha256()
    for path in [*sorted(Path(__file__).parent.glob("*.py")), *_kernel_files(), *more_sources]:
        digest.update(path.read_bytes())
    digest.update(f"{llvmlite.__version__} {host_processor()}".encode())
    prefix = "".join(f"{path.stem}-" for path in more_sources)
    return cache_directory() / f"{prefix}kernels-{digest.hexdigest()[:32]}"
