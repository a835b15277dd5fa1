"""LLVM assembly to machine code in memory.

LLVM's passes over the intermediate representation are left out: the assembly is written with care, they take longer
than the translation to machine code, and gain nothing that could be measured. For the same reason the translation
itself is LLVM's level 1, not 2 or 3.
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
"""LLVM's levels of translation: the second takes about six times as long for code that is about twice as fast."""

_LOOK = 0.1
"""Seconds between two looks at the clock while LLVM is at work."""


class MachineCode:
    """Compiled functions; they may be called by address as long as this object lives.

    They are compiled by a thread of their own, without Python's lock, so that modules can be imported meanwhile.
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
        except BaseException as problem:  # whoever waits is to know
            self._problem = problem

    @property
    def is_being_made(self) -> bool:
        """Whether LLVM is still at work."""
        return self._thread.is_alive()

    def address(self, name: str) -> int:
        """The address of a function, once it is compiled; raises what went wrong in compiling, ``GaveUp`` if late."""
        while self._thread.is_alive():
            keep_going()
            self._thread.join(_LOOK)
        if self._problem is not None:
            raise self._problem
        return int(self._engine.get_function_address(name))


class CompiledApart:
    """Functions that a process of its own compiles well, which can be ended when nobody needs them any more.

    LLVM has one lock for all threads of a process: whoever needs it would have to wait for a long compilation.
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
                start_new_session=True,  # Ctrl-C is for the search
            )
        self._engine: Any = None

    @property
    def is_ready(self) -> bool:
        """Whether the functions are there."""
        if self._engine is None and self._process.poll() == 0:
            self._code.seek(0)
            machine = this_processor().compiler(WELL)
            engine = binding.create_mcjit_compiler(_module("", machine), machine)
            engine.add_object_file(binding.object_file.ObjectFileRef.from_data(self._code.read()))
            engine.finalize_object()
            self._engine = engine
        return self._engine is not None

    def address(self, name: str) -> int:
        """The address of a function that is there."""
        return int(self._engine.get_function_address(name))

    def wait(self) -> None:
        """Wait until the process has ended."""
        self._process.wait()

    def stop(self) -> None:
        """End the process, if it has not ended."""
        self._process.kill()
        self._process.wait()
        self._code.close()


def write_object() -> None:
    """Read assembly from standard input, write machine code to standard output: what ``CompiledApart`` has done."""
    machine = this_processor().compiler(WELL)
    sys.stdout.buffer.write(machine.emit_object(_module(sys.stdin.read(), machine)))


def _module(assembly: str, machine: Any) -> Any:
    module = binding.parse_assembly(assembly)
    module.triple = machine.triple
    module.data_layout = str(machine.target_data)
    return module
