"""JIT-compiles the steps and predicates of a transition system for explicit-state search.

``compile_native`` lays out the state, emits one LLVM module with the functions ``step`` and ``check``, and compiles
it in a thread. The resulting ``NativeSystem`` hands out their addresses, which the search kernels call, and the
packed initial states. Predicates and weights that are needed later get small modules of their own.

A large system starts with unoptimized code, and a long search switches to code that another process has optimized.
Both yield the successors in the same order, so the switch changes no result.
"""

import ctypes
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause, GaveUp, check_deadlines
from conclave.base.stopwatch import COMPILATION, activity
from conclave.base.work import ASSEMBLY_LINE, NATIVE_SYSTEM, spend
from conclave.semantics.native.assembly import ModuleBuilder
from conclave.semantics.native.branches import BranchFinder
from conclave.semantics.native.executable import ExecutableSystem
from conclave.semantics.native.jit import JitModule, SubprocessJitModule
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.predicates import add_check
from conclave.semantics.native.probes import BranchSample, Probes, read_records
from conclave.semantics.native.step import add_step
from conclave.semantics.requests.memory_limit import default_memory
from conclave.semantics.transitions.expr import Expr, Terms, cells_in
from conclave.semantics.transitions.system import CellState, Predicate, Reduction, TransitionSystem

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

MAX_EAGER_LINES = 1600
"""IR up to this size is optimized right away. That takes at most 0.08 s, and so overlaps with the import of NumPy."""

_SECONDS_PER_LINE = 5e-5
"""Optimized compile time per line of IR on a busy machine. Unoptimized compilation takes a sixth of that."""

_PROCESS_START_SECONDS = 0.1

MAX_LABELS = 2**32 - 1
"""Step labels are 32 bits wide."""
_LABEL_BYTES = 8
"""A search keeps the kind of each label in a table, and copies that once."""
FEW_LABELS = 1 << 24
"""Up to here, that table costs little."""


class TooManyLabels(GaveUp):
    """Each message that an unordered link can carry has a label of its own."""

    cause = Cause.UNSUPPORTED

    @classmethod
    def of(cls, system: TransitionSystem) -> TooManyLabels:
        block = max(system.blocks, key=lambda block: block.count)
        network = system.rules[block.rule].network
        return cls(
            f"a message of {network} has {block.count.bit_length() - 1} bits, too many for an explicit search with "
            "order=any; give its fields smaller types (Range, capacity=), choose a smaller n, or use --engine bmc"
        )


class NativeSystem(ExecutableSystem):
    """The machine code of a transition system, whose states are packed as ``layout`` says.

    Large systems start with unoptimized code, which slows the search by 5 to 20 %; see ``compile_optimized``.
    """

    system: TransitionSystem

    def __init__(self, system: TransitionSystem, optimized: bool | None = None, is_probed: bool = False) -> None:
        is_table_too_large = system.labels > FEW_LABELS and system.labels * _LABEL_BYTES > default_memory()
        if system.labels > MAX_LABELS or is_table_too_large:
            raise TooManyLabels.of(system)

        self.system = system
        self.layout = StateLayout(system)
        self.words = self.layout.words
        self.bits = self.layout.bits
        self.fanout = system.fanout

        module = ModuleBuilder()
        self._branches = BranchFinder()
        self._probes = Probes(module, self.layout, self._branches) if is_probed else None
        add_step(module, system, self.layout, self._probes)
        self.gaps = None
        if system.gaps is not None:
            from conclave.semantics.native.saturation import NativeGaps

            self.gaps = NativeGaps(system.gaps, self.layout)
            self.gaps.add_step(module)
        add_check(module, "check", system.predicates, self.layout, polarity=False)
        if self._probes is not None:
            self._probes.finish()

        self.assembly = module.text()
        lines = self.assembly.count("\n")
        spend(NATIVE_SYSTEM)
        spend(ASSEMBLY_LINE, lines)
        check_deadlines()  # the wait for LLVM polls only on a slow machine
        if optimized is None:
            optimized = lines <= MAX_EAGER_LINES
        self.is_optimized = optimized
        self._initial_code = JitModule(self.assembly, self.is_optimized)
        self._code: JitModule | SubprocessJitModule = self._initial_code
        self._extra_code: list[tuple[JitModule, Probes | None]] = []

    @property
    def step(self) -> int:
        """If the system has a reduction, that is applied to the successors; see ``add_reduced_step``."""
        if self.gaps is not None:
            return self.address("saturated_step")
        return self.address("reduced_step" if self.system.skips_states else "step")

    @property
    def unpruned_step(self) -> int:
        """Like ``step``, but it takes all steps where a reduction would take those of a stubborn set."""
        return self.address("forwarded_step") if self.system.reduction else self.step

    def address(self, function: str) -> int:
        return self._code.address(function)

    def unpack(self, words: NDArray[np.uint64]) -> CellState:
        return self.layout.unpack(words)

    @property
    def is_being_compiled(self) -> bool:
        """Whether reading ``step`` would block."""
        return self._initial_code.is_compiling

    def compile_optimized(self) -> SubprocessJitModule:
        """Start an optimizing compilation in the background, for ``switch_to``.

        Unoptimized code adds 5 to 20 % to the search time, so this pays off for searches of about 20 times
        ``optimization_seconds``.
        """
        return SubprocessJitModule(self.assembly)

    def switch_to(self, code: SubprocessJitModule) -> None:
        """Switch to finished optimized code. Successors keep their order, and old addresses stay valid."""
        self._code = code
        self.is_optimized = True

    @property
    def optimization_seconds(self) -> float:
        """The estimated duration of ``compile_optimized``."""
        if self.is_optimized:
            return 0.0
        return _PROCESS_START_SECONDS + self.assembly.count("\n") * _SECONDS_PER_LINE

    def relevant_bits(self, selected: int) -> list[int]:
        predicates = self.system.predicates
        values = [predicate.value for k, predicate in enumerate(predicates) if selected >> k & 1]
        return self.layout.masks(cells_in([*values, *(predicate.error for predicate in predicates)]))

    @cached_property
    def initial(self) -> NDArray[np.uint64]:
        """Raises ``UsageError`` if there are too many to enumerate."""
        from conclave.semantics.native.initial_states import initial_words

        words = initial_words(self.system, self.layout)
        if self.system.start is None:
            return words
        return words[self._may_start(words, self.system.start)]

    def _may_start(self, words: NDArray[np.uint64], start: Predicate) -> list[bool]:
        """Evaluate the model's initial condition on packed states. Raises ``ModelMistake`` if the evaluation fails."""
        has_error = Predicate("", start.error, (), Terms().false)
        prototype = ctypes.CFUNCTYPE(ctypes.c_uint64, ctypes.c_void_p, ctypes.c_uint64)
        holds = prototype(self.predicates_address([start, has_error]))

        holds_bit = 1 << 0
        error_bit = 1 << 1
        allowed = []
        for row, address in enumerate(range(words.ctypes.data, words.ctypes.data + words.nbytes, words.strides[0])):
            check_deadlines()
            mask = holds(address, 0)
            if mask & error_bit:  # Let the model's Python code raise the detailed error.
                self.system.model.may_start(self.system.decode(self.layout.unpack(words[row])))
            allowed.append(mask == holds_bit)
        return allowed

    def predicates_address(self, predicates: Sequence[Predicate]) -> int:
        module = ModuleBuilder()
        is_probed = self._probes is not None and any(predicate.python for predicate in predicates)
        probes = Probes(module, self.layout, self._branches) if is_probed else None
        add_check(module, "holds", predicates, self.layout, polarity=True, probes=probes)
        if probes is not None:
            probes.finish()

        code = JitModule(module.text(), optimized=False)
        self._extra_code.append((code, probes))  # keeps the address valid
        return code.address("holds")

    def weights_address(self, values: Sequence[Expr]) -> int:
        system = self.system
        # A step's label is its base label plus its message code, so use 0 and the weight.
        pairs = zip(system.instances, values, strict=True)
        weighted = [replace(step, label=0, message_code=value, raw_updates=None) for step, value in pairs]
        if self.gaps is None:  # else the successors decide how many transitions a step has
            weighted = [replace(step, updates={}) for step in weighted]

        # Stubborn sets decide which transitions exist. Confluent steps and resets only change the states.
        reduction = None
        if system.reduction:
            reduction = Reduction({}, (), frozenset(), system.reduction.stubborn)
        weighing = replace(
            system,
            instances=tuple(weighted),
            normalizer=None,
            reduction=reduction,
            ignored=system.ignored if system.gaps else (),
        )

        module = ModuleBuilder()
        add_step(module, weighing, self.layout)
        function = "reduced_step" if reduction else "step"
        if self.gaps is not None:
            self.gaps.add_step(module)
            function = "saturated_step"
        self._weights = JitModule(module.text(), optimized=False)  # keeps the address valid until the next call
        return self._weights.address(function)

    def samples(self, remote_records: Sequence[bytes] = (), only_later: bool = False) -> Iterator[BranchSample]:
        """Yield the samples that the probes recorded here and in other processes that ran the same ``assembly``.

        only_later: yield only those of the predicates that were compiled after the search.
        """
        assert self._probes is not None
        for records in remote_records:
            yield from self._probes.samples(records)

        modules: list[tuple[JitModule | SubprocessJitModule, Probes | None]] = []
        if not only_later:
            # The initial code has recorded what the search reached until the switch to optimized code.
            modules += [(code, self._probes) for code in dict.fromkeys([self._initial_code, self._code])]
        modules += self._extra_code
        for code, probes in modules:
            if probes is not None:
                yield from probes.samples(read_records(code.address("recorded")))

    @contextmanager
    def without_probes(self) -> Iterator[None]:
        """Suspend the probes, so that ``step`` may be called on unreachable states."""
        with nullcontext() if self._probes is None else self._probes.suspended(self._code.address("awaited")):
            yield


@activity(COMPILATION)
def compile_native(system: TransitionSystem, optimized: bool | None = None, is_probed: bool = False) -> NativeSystem:
    """Compile the steps and predicates of a system.

    optimized: whether to run LLVM's optimizer; by default only for small systems.
    is_probed: whether the code records a sample state for each branch taken; see ``probes.py``.
    """
    return NativeSystem(system, optimized, is_probed)
