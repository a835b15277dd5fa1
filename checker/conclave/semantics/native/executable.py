"""What a search and the analysis of its graph need of a model: machine code, and the meaning of its numbers."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import TYPE_CHECKING

from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import CellState, LabeledSystem, Predicate

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray


class ExecutableSystem(ABC):
    """A compiled model, or a table of its states. The addresses of its functions are valid while this object lives.

    words: the number of 64-bit words per state.
    bits: the number of bits that the cells of a state take.
    fanout: an upper bound on the successors of a state, at least 1.
    """

    system: LabeledSystem
    words: int
    bits: int
    fanout: int

    @property
    @abstractmethod
    def initial(self) -> NDArray[np.uint64]:
        """The packed initial states, one per row."""

    @abstractmethod
    def address(self, function: str) -> int:
        """Return the address of a function by its name."""

    @property
    def step(self) -> int:
        """The address of the function that writes all successors and their labels; see ``add_step``."""
        return self.address("step")

    @property
    def advances(self) -> int:
        """The address of the variant of ``step`` that reports which counter minimums grow; see ``add_step``."""
        return self.address("advances")

    @property
    def check(self) -> int:
        """The address of ``uint64 check(const uint64* state, uint64 part)``.

        A part is a batch of ``PER_CHECK`` predicates. Bit k of the result is set if its k-th predicate is false or has
        a model error, and ``ERROR_BIT`` if any has a model error.
        """
        return self.address("check")

    @abstractmethod
    def unpack(self, words: NDArray[np.uint64]) -> CellState:
        """Return the values of all cells of a packed state, including constants."""

    @abstractmethod
    def relevant_bits(self, selected: int) -> list[int]:
        """Return, per word, the bits that affect the predicates in the mask ``selected`` or any predicate's model
        error.
        """

    @abstractmethod
    def predicates_address(self, predicates: Sequence[Predicate]) -> int:
        """Compile ``uint64 holds(const uint64* state, uint64 part)`` and return its address.

        Parts are as for ``check``. Bit k of the result is set if the k-th predicate is true and has no model error.
        """

    @abstractmethod
    def weights_address(self, values: Sequence[Expr]) -> int:
        """Compile a function like ``step`` that writes weights instead of labels, and return its address.

        values: the weight of each rule instance, as an expression over the pre-state in the range 0 to 2^32 - 1.

        The order of the successors is the same, but the states that it writes are meaningless.
        """
