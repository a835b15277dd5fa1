"""Proves which messages are *refreshing*: their receipt only restarts timers, whatever happens before it.

A heartbeat to a failure detector is the usual example. The condition is the greatest set of pairs of a local state and
a message in which receiving changes nothing else, and in which no step leaves the set or changes which timers are
restarted. The expiries of these timers are left out. So it holds for an instant in which none of them can expire, and
there the receipt commutes with every other step (``engines/zones/kernels_lookahead.py``).

The models that the comments name are in ``tests/engines/zones/test_refreshing_deliveries.py``.
"""

from collections.abc import Generator, Iterator, Mapping, Sequence
from dataclasses import replace

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.confluence.ignored_messages import MessageProof, without_deadlines
from conclave.engines.liveness.graph.labels import is_tick
from conclave.language.classes.bound_rules import Expiry
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.control_steps import KEPT
from conclave.semantics.transitions.expr import Expr, cells_in
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import Condition, Instance, TransitionSystem


def find_refreshing(system: TransitionSystem, memory: int) -> dict[int, tuple[Condition, list[int]]]:
    """Return for the cell of a link the condition on its head, and the marks of the timers that it may restart.

    ``system`` is a control copy. Raises ``Unsupported`` and ``MemoryError``.
    """
    proof = _RefreshProof(system, memory)
    found: dict[int, tuple[Condition, list[int]]] = {}
    for _ in proof.fill(found):  # it need not pause
        pass
    return found


class _RefreshProof(MessageProof):
    """Its steps lack the marks of the timers, which are the same in all locations."""

    def __init__(self, system: TransitionSystem, memory: int) -> None:
        assert system.deadlines is not None
        self._timing = timing_of(system.model)
        self._timers = {state.cell: timer for timer, state in system.deadlines.timers.items()}
        self._whole = [step for step in without_deadlines(system, self._timing) if not is_tick(system.rules[step.rule])]
        super().__init__(system, [*map(self._without_marks, self._whole)], memory)

    def _without_marks(self, step: Instance) -> Instance:
        return replace(step, updates={cell: new for cell, new in step.updates.items() if cell not in self._timers})

    def fill(self, found: dict[int, tuple[Condition, list[int]]]) -> Iterator[None]:
        yield from self.translate_steps()
        for link in self.variables.links:
            if restarts := self._restarts(link):
                condition = yield from self._refreshing(link, restarts)
                if condition.satisfiable():
                    found[link] = self.variables.decisions(condition), [*restarts]

    def _restarts(self, link: int) -> dict[int, Expr]:
        """Return by its mark when the handler of a link restarts a timer, or nothing if the link does not qualify."""
        system = self._system
        terms = system.terms
        handlers = [step for step in self._whole if system.block_of(step.label).queue == link]
        if len(handlers) != 1:  # a search takes only one of them (``RivalHandlers``)
            return {}
        marks = {cell: new for cell, new in handlers[0].updates.items() if cell in self._timers}
        for timer in map(self._timers.__getitem__, marks):
            # A duration that reads the state depends on the order (``ReadsItsDuration``), and one of 0 ends at once.
            # A tie has a clock of its own.
            if timer.duration is None or not timer.duration.shortest or timer.timeout.can_tie:
                return {}
        settled = dict.fromkeys(self._timers, terms.int(KEPT))
        after = {cell: substitute(terms, new, settled, {}) for cell, new in marks.items()}
        return {cell: terms.not_(terms.eq(new, settled[cell])) for cell, new in after.items()}

    def _refreshing(self, link: int, restarts: Mapping[int, Expr]) -> Generator[None, None, Bdd]:
        variables = self.variables
        variables.begin_task()
        local = self._local_cells(link) | cells_in(restarts.values()) & variables.bits.keys() - variables.links.keys()
        in_range = variables.conjunction(map(self._abstraction.is_in_range, local))
        steps = zip(self._steps, self._whole, strict=True)
        others = [step for step, whole in steps if not self._expires(whole, [*restarts])]
        moves = [move for move in self._moves(link, local, in_range, others) if move]
        moves += (self._shift_with_message(shift, link) for shift in self._shifts)

        tests = [*map(self._abstraction.truth, restarts.values())]
        hidden = variables.all_but(bit for cell in (*local, link) for bit in variables.of(cell))
        has_head = variables.links[link].has_head
        condition = in_range & self._changes_nothing(link, {}, hidden)
        while True:
            previous = condition
            for test in tests:  # (``RestartsInOneRole``)
                always, never = (condition & ~(has_head & side).exists(hidden) for side in (~test, test))
                condition = yield from self._greatest_stable(always, moves, hidden)
                condition |= yield from self._greatest_stable(never, moves, hidden)
            if condition == previous:
                return condition

    def _expires(self, step: Instance, marks: Sequence[int]) -> bool:
        """An early timeout needs no clock, so it is a step like any other."""
        rule = self._system.rules[step.rule]
        timer = self._timing.timer_of(rule, step.arguments)
        return rule.expiry is Expiry.ON_TIME and any(timer is self._timers[mark] for mark in marks)
