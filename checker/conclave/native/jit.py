"""JIT-compiles LLVM IR, in a background thread or a separate process.

No IR passes run: on the generated IR they cost more than code generation and give no measurable speedup. For the same
reason, code generation uses at most optimization level 1.
"""

import subprocess
import sys
from tempfile import TemporaryFile
from threading import Thread
from typing import Any

from llvmlite import binding

from conclave.base.deadline import check_deadlines
from conclave.base.subprocess_worker import command_for
from conclave.native.kernels.processor import host_processor

UNOPTIMIZED = 0
OPTIMIZED = 1
"""Code generation levels. Level 1 takes about six times as long and doubles the speed of the code."""

_POLL_SECONDS = 0.1


class JitModule:
    """Compiled functions whose addresses are valid while this object lives.

    Compilation runs in a thread that releases the GIL, so that it overlaps with imports.
    """

    def __init__(self, assembly: str, optimized: bool) -> None:
        self._engine: Any = None
        self._error: BaseException | None = None
        level = OPTIMIZED if optimized else UNOPTIMIZED
        self._thread = Thread(target=self._compile, args=(assembly, level), name="machine code")
        self._thread.start()

    def _compile(self, assembly: str, level: int) -> None:
        try:
            machine = host_processor().target_machine(level)
            engine = binding.create_mcjit_compiler(parse_module(assembly, machine), machine)
            engine.finalize_object()
            self._engine = engine
        except BaseException as error:  # Re-raised by ``address``.
            self._error = error

    @property
    def is_compiling(self) -> bool:
        return self._thread.is_alive()

    def address(self, name: str) -> int:
        """Wait for compilation and return a function's address. Raises the compiler's error, or ``GaveUp`` at the
        deadline.
        """
        while self._thread.is_alive():
            check_deadlines()
            self._thread.join(_POLL_SECONDS)
        if self._error is not None:
            raise self._error
        return int(self._engine.get_function_address(name))


class SubprocessJitModule:
    """Functions compiled with optimization in a separate process, which can be killed if they are not needed.

    A thread would not do: it would hold LLVM's process-wide lock for the whole compilation.
    """

    def __init__(self, assembly: str) -> None:
        self._code = TemporaryFile()  # noqa: SIM115
        with TemporaryFile() as source:
            source.write(assembly.encode())
            source.seek(0)
            self._process = subprocess.Popen(
                command_for(write_object),
                stdin=source,
                stdout=self._code,
                stderr=subprocess.DEVNULL,
                start_new_session=True,  # Ctrl-C should reach only the search.
            )
        self._engine: Any = None

    @property
    def is_ready(self) -> bool:
        """Whether compilation has succeeded. Loads the object file on first success."""
        if self._engine is None and self._process.poll() == 0:
            self._code.seek(0)
            self._engine = load_object(self._code.read())
        return self._engine is not None

    def address(self, name: str) -> int:
        """Return a function's address. Requires ``is_ready``."""
        return int(self._engine.get_function_address(name))

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()
        self._code.close()


def load_object(code: bytes) -> Any:
    """Return an execution engine with the functions of an object file."""
    machine = host_processor().target_machine(OPTIMIZED)  # The engine takes ownership.
    engine = binding.create_mcjit_compiler(parse_module("", machine), machine)
    engine.add_object_file(binding.object_file.ObjectFileRef.from_data(code))
    engine.finalize_object()
    return engine


def write_object() -> None:
    """Compile IR from standard input to an object file on standard output, for ``SubprocessJitModule``."""
    machine = host_processor().target_machine(OPTIMIZED)
    binding.set_option("conclave", "-enable-misched=false")  # Scheduling takes a fifth of the time, and gains nothing.
    sys.stdout.buffer.write(machine.emit_object(parse_module(sys.stdin.read(), machine)))


def parse_module(assembly: str, machine: Any) -> Any:
    module = binding.parse_assembly(assembly)
    module.triple = machine.triple
    module.data_layout = str(machine.target_data)
    return module
