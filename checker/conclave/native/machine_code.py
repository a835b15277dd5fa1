"""JIT-compiles LLVM IR, in a background thread or a separate process.

No IR passes run: on the generated IR they cost more than code generation and give no measurable speedup. For the same
reason, code generation uses at most optimization level 1.
"""

from __future__ import annotations

import subprocess
import sys
from tempfile import TemporaryFile
from threading import Thread
from typing import Any

from llvmlite import binding

from conclave.base.apart import command_for
from conclave.base.deadline import keep_going
from conclave.native.kernels.processor import this_processor

QUICK, WELL = 0, 1
"""Code generation levels. Level 1 takes about six times as long and doubles the speed of the code."""

_LOOK = 0.1


class MachineCode:
    """Compiled functions whose addresses are valid while this object lives.

    Compilation runs in a thread that releases the GIL, so that it overlaps with imports.
    """

    def __init__(self, assembly: str, optimized: bool) -> None:
        self._engine: Any = None
        self._problem: BaseException | None = None
        self._thread = Thread(target=self._compile, args=(assembly, WELL if optimized else QUICK), name="machine code")
        self._thread.start()

    def _compile(self, assembly: str, level: int) -> None:
        try:
            machine = this_processor().compiler(level)
            engine = binding.create_mcjit_compiler(_module(assembly, machine), machine)
            engine.finalize_object()
            self._engine = engine
        except BaseException as error:  # Re-raised by ``address``.
            self._problem = error

    @property
    def is_being_made(self) -> bool:
        return self._thread.is_alive()

    def address(self, name: str) -> int:
        """Wait for compilation and return a function's address. Raises the compiler's error, or ``GaveUp`` at the
        deadline.
        """
        while self._thread.is_alive():
            keep_going()
            self._thread.join(_LOOK)
        if self._problem is not None:
            raise self._problem
        return int(self._engine.get_function_address(name))


class CompiledApart:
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
            machine = this_processor().compiler(WELL)
            engine = binding.create_mcjit_compiler(_module("", machine), machine)
            engine.add_object_file(binding.object_file.ObjectFileRef.from_data(self._code.read()))
            engine.finalize_object()
            self._engine = engine
        return self._engine is not None

    def address(self, name: str) -> int:
        """Return a function's address. Requires ``is_ready``."""
        return int(self._engine.get_function_address(name))

    def wait(self) -> None:
        self._process.wait()

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()
        self._code.close()


def write_object() -> None:
    """Compile IR from standard input to an object file on standard output, for ``SubprocessJitModule``."""
    machine = this_processor().compiler(WELL)
    sys.stdout.buffer.write(machine.emit_object(_module(sys.stdin.read(), machine)))


def _module(assembly: str, machine: Any) -> Any:
    module = binding.parse_assembly(assembly)
    module.triple = machine.triple
    module.data_layout = str(machine.target_data)
    return module
