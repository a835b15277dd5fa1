"""The memory of a process: the cells that its steps write. It may count in any combination of their values."""

from collections import defaultdict
from collections.abc import Collection

from conclave.checking.timing.own_steps import own_steps, process_of
from conclave.language.data.types import Plain
from conclave.semantics.transitions.system import TransitionSystem


def memories(system: TransitionSystem, cells: Collection[int]) -> dict[tuple[str, ...], list[list[int]]]:
    """Return the memories among ``cells``. Those of the same variables are together, since symmetry may swap them."""
    written = defaultdict[Plain, set[int]](set)
    for step in own_steps(system):
        written[process_of(system, step)].update(cell for cell in step.own_updates if cell in cells)
    of_no_process = sorted({*cells}.difference(*written.values()))

    alike = defaultdict[tuple[str, ...], list[list[int]]](list)
    for memory in (*map(sorted, written.values()), *([cell] for cell in of_no_process)):
        if memory:
            alike[tuple(system.cells[cell].variable for cell in memory)].append(memory)
    return alike
