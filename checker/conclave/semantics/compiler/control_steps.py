"""Compiles the steps of a model with durations for a search of zones, which keeps the times itself.

No guard of this copy asks what time it is. The variables of the clock hold marks instead, from which the search reads
what a step has started, stopped or received; see ``engines/zones/clocks.py``.

The clock of a zone cannot stop. So a suspend *postpones* each running timer of its node: it adds its length to both
ends of the duration. Until the node wakes up, it takes no step that could tell the difference.
"""

from dataclasses import replace

from conclave.language.classes.bound_rules import Expiry, Rule
from conclave.language.timeouts.clock import RuleTimer, indices_of
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timers import SUSPENDS_LEFT
from conclave.semantics.compiler.candidates import Candidate
from conclave.semantics.compiler.clocked_steps import ClockedSteps
from conclave.semantics.compiler.context import Context
from conclave.semantics.interpreter.clocked_steps import Link, clock_variable
from conclave.semantics.transitions.expr import Expr, Op, subterms
from conclave.semantics.transitions.system import Deadlines, Instance, TimerState

KEPT = 1
"""The mark of a timer or a stall that the last step has left alone. A reset leaves 0."""
RIPE = 2
"""The mark of a timer that has run out while its node is paused."""
BEGUN = 2
"""The mark of a stall that the last step has begun."""


class ControlSteps(ClockedSteps):
    def deadlines(self) -> Deadlines:
        state = Context(self._cells, writable=False)
        timers = {timer: self._timer_state(state, timer) for timer in self._timers}
        receivable = {self._cell(*link): self._is_receivable(*link) for link in self._due}
        selective = (link for link in self._due if self._is_selective(*link))
        overdue = {self._cell(*link): self._is_receivable(*link, with_clock=0) for link in selective}
        return Deadlines(timers, receivable, overdue)

    def _timer_state(self, state: Context, timer: RuleTimer) -> TimerState:
        terms = self._terms
        shortest, longest = self._duration(state, timer)
        plain = TimerState(
            cell=self._cell(timer.timeout.waited, timer.indices),
            runs=self._conditions.runs_before(timer, state),
            is_held=terms.false,
            may_be_late=self._is_stalled(state, timer),
            may_be_postponed=terms.false,
            is_random=self._is_random(state, timer),
            shortest=shortest,
            longest=longest,
        )
        if not self._clock.stops_in_suspend(timer):
            return plain

        postponed = self._old(state, timer.timeout.postponed, timer.indices)
        return plain._replace(
            is_held=terms.and_(self._is_stopped(state, timer), terms.not_(terms.truth(postponed))),
            may_be_postponed=terms.truth(self._old(state, SUSPENDS_LEFT, ())),
            shortest=terms.add(shortest, postponed),
            longest=terms.add(longest, postponed),
        )

    def with_deadlines(self, step: Instance) -> Instance:
        network = self._clock.stalled_by(self._model.rules[step.rule])
        if network is None:
            return step
        is_receivable = self._is_receivable(network, indices_of(step.arguments))
        return replace(step, guard=self._terms.and_(step.guard, is_receivable))

    def update(self, context: Context, rule: Rule, step: Candidate, message: Expr | None) -> None:
        super().update(context, rule, step, message)
        if (network := self._clock.stalled_by(rule)) is not None and context.result.enabled is not self._terms.false:
            stall = self._cell(self._clock.links[network].stall, indices_of(step.arguments))
            context.put(stall, self._terms.int(BEGUN))
        for timer in filter(self._clock.stops_in_suspend, self._timers):
            if context.result.enabled is not self._terms.false:
                self._update_postponed(context, timer, rule, step)

    def _update_postponed(self, context: Context, timer: RuleTimer, rule: Rule, step: Candidate) -> None:
        """Add the length of a suspend that the step begins, and forget all of them if it resets the timer."""
        terms = self._terms
        cell = self._cell(timer.timeout.postponed, timer.indices)
        if rule.counter == SUSPENDS_LEFT:
            node, length = indices_of(step.arguments)
            if node == timer.node:
                longer = terms.add(context.current(cell), terms.int(self._clock.suspend_lengths[length]))
                most = suspends_of(self._model) * max(self._clock.suspend_lengths)
                context.put(cell, terms.narrow(longer, 0, most), self._conditions.runs_before(timer, context))
        mark = self._cell(timer.timeout.waited, timer.indices)
        if mark in context.changes:
            context.put(cell, self._zero, terms.eq(context.current(mark), self._zero))

    def _is_receivable(self, network: str, link: Link, with_clock: int = 1) -> Expr:
        """Return the condition that a step can take a ripe message, or one of the next ``with_clock``."""
        if not self._is_selective(network, link):
            return self._takes_head(network, link)
        terms = self._terms
        ripe = self._cells.read(self._cell(self._clock.links[network].older[-1], link), set())
        steps = self._due[network, link].items()
        return terms.or_(*(terms.and_(guard, terms.lt(terms.int(s.place - with_clock), ripe)) for s, guard in steps))

    def _takes_head(self, network: str, link: Link) -> Expr:
        steps = self._due.get((network, link), {}).items()
        return self._terms.or_(*(guard for step, guard in steps if step.place == 0))

    def _is_selective(self, network: str, link: Link) -> bool:
        """Return whether a guard may refuse the head of a link, and take a message behind it."""
        if not any(step.place for step in self._due.get((network, link), ())):
            return False
        if self._model.networks[network].timestamps is not None:
            from conclave.semantics.compiler.timestamps import guards_read_message

            guards = [(step.kind, guard) for step, guard in self._due[network, link].items() if step.place == 0]
            return guards_read_message(self._cells, self._model.networks[network], self._cell(network, link), guards)
        return any(term.op is Op.ITEM for term in subterms([self._takes_head(network, link)]))

    def _is_due(self, context: Context, network: str, link: Link, message: Expr | None) -> Expr:
        return self._terms.true

    def _has_due_timer(self, context: Context) -> Expr:
        return self._terms.false

    def _expires(self, context: Context, timer: RuleTimer, expiry: Expiry) -> Expr:
        """Any random expiry may pass for a tie. That adds no run, and "no tie" remains a bound on clocks."""
        terms = self._terms
        if expiry is Expiry.EARLY:
            shortest, _ = self._duration(context, timer)
            mark = self._old(context, timer.timeout.waited, timer.indices)
            return terms.and_(terms.truth(shortest), terms.lt(mark, terms.int(RIPE)))
        if expiry is Expiry.TOGETHER and any(map(timer.ties_with, self._timers)):
            return self._is_random(context, timer)
        return terms.bool(expiry is Expiry.ON_TIME)

    def _count_outage(self, context: Context, rule: Rule, limit: int) -> None:
        """An outage has a clock."""

    def _pass_time(self, context: Context) -> None:
        """No search takes this tick. It shows the compiler, and the proof of obsolete messages, which marks change."""
        terms = self._terms
        for node in self.waiting_clocks(context):
            context.put(self._cell(*clock_variable(node)), self._zero)
        for timer in self._timers:
            mark = terms.ite(self._conditions.runs_before(timer, context), terms.int(RIPE), terms.int(KEPT))
            context.put(self._cell(timer.timeout.waited, timer.indices), mark)
        for network, links in self._clock.links.items():
            lengths = self._in_transit(context, network)
            for name in links.older:
                for cell, length in zip(self._cells.places[name].rows[0], lengths, strict=True):
                    context.put(cell, length)
