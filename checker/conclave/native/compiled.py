"""A transition system as native code, ready for the explorer."""

from __future__ import annotations

import ctypes
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING

from conclave.base.deadline import keep_going
from conclave.compiler.branches import Branches
from conclave.compiler.expr import Expr, Terms, cells_in
from conclave.compiler.system import Predicate, TransitionSystem
from conclave.native.assembly import Module
from conclave.native.layout import Layout
from conclave.native.machine_code import CompiledApart, MachineCode
from conclave.native.predicates import add_check
from conclave.native.probes import Probes, Sample, read_records
from conclave.native.step import add_step

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

SHORT = 3600
"""Lines of LLVM assembly that are compiled well at once, which takes up to 0.07 s: most of that passes
while modules are imported, and the rest is less than it saves of half a second of search."""

_SECONDS_PER_LINE = 5e-5
"""What LLVM takes to compile a line well, on a busy machine; quickly, a sixth of it."""

_START = 0.1
"""What it takes to start a process that does so."""


class Native:
    """Native code for a system. Addresses are good as long as the object lives.

    layout: where the cells are in the words of a state.
    words: 64-bit words of a state. fanout: no state has more successors; at least 1.

    The code of a large system is compiled quickly at first, and runs at about half the speed that it could have:
    see ``compile_well``.
    """

    def __init__(self, system: TransitionSystem, optimized: bool | None = None, is_probed: bool = False) -> None:
        self.system = system
        self.layout = Layout(system)
        self.words = self.layout.words
        self.fanout = max(1, len(system.instances))
        module = Module()
        self._branches = Branches()
        self._probes = Probes(module, self.layout, self._branches) if is_probed else None
        add_step(module, system, self.layout, self._probes)
        add_check(module, "check", system.predicates, self.layout, False)
        if self._probes is not None:
            self._probes.finish()
        self.assembly = module.text()
        self.is_optimized = self.assembly.count("\n") <= SHORT if optimized is None else optimized
        self._first = MachineCode(self.assembly, self.is_optimized)
        self._main: MachineCode | CompiledApart = self._first
        self._more: list[tuple[MachineCode, Probes | None]] = []

    @property
    def step(self) -> int:
        """The address of a function that writes all successors and their labels: see ``add_step``."""
        return self._main.address("step")

    @property
    def raising(self) -> int:
        """The address of a function like ``step`` that tells which lowest numbers grow: see ``add_step``."""
        return self._main.address("raising")

    @property
    def is_being_compiled(self) -> bool:
        """Whether whoever asks for the address of ``step`` has to wait."""
        return self._first.is_being_made

    @property
    def check(self) -> int:
        """The address of ``uint64 check(const uint64* state, uint64 part)``.

        Bit k of what it returns is set where predicate k of the part is false or could not be evaluated; bit ``FAULT``
        where any could not. A part is ``PER_CHECK`` predicates of the system.
        """
        return self._main.address("check")

    def compile_well(self) -> CompiledApart:
        """Begin to compile ``step`` and ``check`` again, well: see ``go_over_to``.

        Quick code takes 5 to 20 percent more of the time of a search, so this pays for a search that takes about
        twenty times ``optimizing_takes``.
        """
        return CompiledApart(self.assembly)

    def go_over_to(self, better: CompiledApart) -> None:
        """Use better code that is ready. Successors and their order stay the same, and the old addresses good."""
        self._main, self.is_optimized = better, True

    @property
    def optimizing_takes(self) -> float:
        """About how many seconds ``compile_well`` would take now."""
        return 0.0 if self.is_optimized else _START + self.assembly.count("\n") * _SECONDS_PER_LINE

    def relevant(self, wanted: int) -> list[int]:
        """By word, the bits that decide which predicates of a mask hold, and whether any could not be evaluated."""
        predicates = self.system.predicates
        values = [predicate.value for k, predicate in enumerate(predicates) if wanted >> k & 1]
        return self.layout.masks(cells_in([*values, *(predicate.fault for predicate in predicates)]))

    @cached_property
    def initial(self) -> NDArray[np.uint64]:
        """The packed initial states, (states, words). Raises ``UsageError`` if there are too many to be listed."""
        from conclave.native.initial_states import initial_words

        words = initial_words(self.system, self.layout)
        return words if self.system.start is None else words[self._may_start(words, self.system.start)]

    def _may_start(self, words: NDArray[np.uint64], start: Predicate) -> list[bool]:
        """Which of the packed states satisfy the model's own condition on initial states.

        Raises ``ModelMistake`` where it cannot be told.
        """
        goes_wrong = Predicate("", start.fault, (), Terms().false)
        holds = ctypes.CFUNCTYPE(ctypes.c_uint64, ctypes.c_void_p, ctypes.c_uint64)(
            self.predicates_address([start, goes_wrong])
        )
        found = []
        for row, at in enumerate(range(words.ctypes.data, words.ctypes.data + words.nbytes, words.strides[0])):
            keep_going()
            mask = holds(at, 0)
            if mask & 2:  # the model's own Python says why
                self.system.model.may_start(self.system.decode(self.layout.unpack(words[row])))
            found.append(mask == 1)
        return found

    def predicates_address(self, predicates: Sequence[Predicate]) -> int:
        """The address of a new ``uint64 holds(const uint64* state, uint64 part)``, as ``check`` is.

        Bit k is set where predicate k of the part holds, which it does not if it could not be evaluated.
        """
        module = Module()
        is_probed = self._probes is not None and any(predicate.python for predicate in predicates)
        probes = Probes(module, self.layout, self._branches) if is_probed else None
        add_check(module, "holds", predicates, self.layout, True, probes)
        if probes is not None:
            probes.finish()
        code = MachineCode(module.text(), optimized=False)
        self._more.append((code, probes))
        return code.address("holds")

    def samples(self, remote_records: Sequence[bytes] = ()) -> Iterator[Sample]:
        """What the probes have recorded: in this process, and in others that ran the same ``assembly``."""
        assert self._probes is not None
        for records in remote_records:
            yield from self._probes.samples(records)
        for code, probes in [*((main, self._probes) for main in {self._first: 0, self._main: 0}), *self._more]:
            if probes is not None:
                yield from probes.samples(read_records(code.address("recorded")))

    @contextmanager
    def unobserved(self) -> Iterator[None]:
        """While the block runs, ``step`` may be called for states that are not reachable: the probes are off."""
        with nullcontext() if self._probes is None else self._probes.suspended(self._main.address("awaited")):
            yield


def compile_native(system: TransitionSystem, optimized: bool | None = None, is_probed: bool = False) -> Native:
    """Native code for the steps and the predicates of a system.

    ``optimized``: compile well, or quickly; left out, well if that takes little time.
    ``is_probed``: the code records a state for each branch that is taken (``probes.py``).
    """
    return Native(system, optimized, is_probed)


class Weights:
    """Native code for a number per step; the address is good as long as the object lives.

    values: for each instance of the system an expression over the state before the step, from 0 to 2^32 - 1.
    address: of a function like ``step``, with the same successors in the same order. It writes their numbers where
        ``step`` writes their labels; what it writes as states means nothing.
    """

    def __init__(self, native: Native, values: Sequence[Expr]) -> None:
        system = native.system
        # A step that changes nothing and whose label is the number: its label is 0, plus the number as a message code.
        weighed = [
            replace(one, label=0, updates={}, message_code=value, unlowered=None)
            for one, value in zip(system.instances, values, strict=True)
        ]
        module = Module()
        add_step(module, replace(system, instances=tuple(weighed), lowering=None), native.layout)
        self._code = MachineCode(module.text(), optimized=False)
        self.address = self._code.address("step")
