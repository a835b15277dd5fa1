"""A link can count, too. If a process is busy for a while after each message, a long stall keeps it busy for long."""

from conclave.checking.timing.own_steps import own_steps
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.transitions.expr import cells_in
from conclave.semantics.transitions.system import Instance, TransitionSystem


def backlog_factor(system: TransitionSystem, lasting: set[int]) -> float:
    """Return how many ticks of a stall may be needed for one tick of work; 0 if no message makes the next one wait.

    lasting: the cells other than times and messages.
    """
    steps = [*own_steps(system)]
    receipts = [step for step in steps if system.rules[step.rule].network is not None]
    read = cells_in([(step.untimed or step).guard for step in receipts])
    gates = lasting.intersection(read, (cell for step in receipts for cell in step.own_updates))
    waits = timing_of(system.model).waits

    def wait_of(step: Instance) -> int:
        return waits.get(system.rules[step.rule].method, 0)

    def sends(step: Instance) -> bool:
        return any(system.cells[cell].variable in system.model.networks for cell in step.own_updates)

    timeouts = [*filter(wait_of, steps)]
    work = [wait_of(step) for step in timeouts if gates.intersection(step.own_updates)]
    if not work:
        return 0
    return max(map(wait_of, [*filter(sends, timeouts)] or timeouts)) / min(work)
