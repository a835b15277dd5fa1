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
        system = self._system
        for link in self.variables.links:
            handlers = [step for step in self._whole if system.block_of(step.label).queue == link]
            if len(handlers) == 1:  # a search takes only one of them (``RivalHandlers``)
                condition, marks = yield from self._refreshing(link, self._restarts(handlers[0]))
                if condition.satisfiable():
                    found[link] = self.variables.decisions(condition), marks

    def _restarts(self, handler: Instance) -> dict[int, Expr]:
        """Return for the mark of each timer when the handler restarts it."""
        terms = self._system.terms
        kept = terms.int(KEPT)
        settled = dict.fromkeys(self._timers, kept)
        marks = {cell: substitute(terms, new, settled, {}) for cell, new in handler.updates.items() if cell in settled}
        return {cell: terms.not_(terms.eq(new, kept)) for cell, new in marks.items()}

    def _refreshing(self, link: int, restarts: Mapping[int, Expr]) -> Generator[None, None, tuple[Bdd, list[int]]]:
        variables = self.variables
        variables.begin_task()
        local = self._local_cells(link) | cells_in(restarts.values()) & variables.bits.keys() - variables.links.keys()
        in_range = variables.conjunction(map(self._abstraction.is_in_range, local))
        tests = {mark: self._abstraction.truth(test) for mark, test in restarts.items()}
        hidden = variables.all_but(bit for cell in (*local, link) for bit in variables.of(cell))

        def possibly(test: Bdd) -> Bdd:
            return (variables.links[link].has_head & test).exists(hidden)

        condition = in_range & self._changes_nothing(link, {}, hidden)
        for mark in tests:
            if not self._is_plain(mark):
                condition &= ~possibly(tests[mark])
        marks = [mark for mark, test in tests.items() if (condition & possibly(test)).satisfiable()]
        if not marks:  # for speed
            return variables.false, marks
        steps = zip(self._steps, self._whole, strict=True)
        others = [step for step, whole in steps if not self._expires(whole, marks)]
        moves = [move for move in self._moves(link, local, in_range, others) if move]
        moves += (self._shift_with_message(shift, link) for shift in self._shifts)

        while True:
            previous = condition = yield from self._greatest_stable(condition, moves, hidden)
            for mark in marks:  # (``RestartsInOneRole``)
                always = yield from self._greatest_stable(condition & ~possibly(~tests[mark]), moves, hidden)
                never = yield from self._greatest_stable(condition & ~possibly(tests[mark]), moves, hidden)
                condition = always | never
            if condition == previous:
                return condition, marks

    def _is_plain(self, mark: int) -> bool:
        """A duration that reads the state depends on the order (``ReadsItsDuration``), and one of 0 ends at once.

        A tie has a clock of its own.
        """
        timer = self._timers[mark]
        return timer.duration is not None and timer.duration.shortest > 0 and not timer.timeout.can_tie

    def _expires(self, step: Instance, marks: Sequence[int]) -> bool:
        """An early timeout needs no clock, so it is a step like any other."""
        rule = self._system.rules[step.rule]
        timer = self._timing.timer_of(rule, step.arguments)
        return rule.expiry is Expiry.ON_TIME and any(timer is self._timers[mark] for mark in marks)
