"""Adds the clock of a model with durations to compiled steps.

``semantics/interpreter/clocked_steps.py`` is the reference, and defines the terms. The compiler calls ``begin`` before
the method of a step, ``end`` after it, and ``update`` on the result. Whether a message is due depends on the guards of
other steps, so ``with_deadlines`` adds that when all are compiled.
"""

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, reduce
from typing import Any

from conclave.language.classes.bound_rules import Expiry
from conclave.language.isolation import leaderless_predicate
from conclave.language.model import Model, Rule, RuleAction
from conclave.language.network import FIFO
from conclave.language.params import UNLIMITED
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument
from conclave.language.timeouts.clock import (
    AFTER_TIE,
    LEADERLESS_TICKS,
    NO_DURATION,
    RESTARTED,
    SLOW_LINKS_LEFT,
    RuleTimer,
    indices_of,
)
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import Timing
from conclave.language.timers import IS_SUSPENDED
from conclave.semantics.compiler.candidates import Candidate
from conclave.semantics.compiler.context import Cells, Context
from conclave.semantics.compiler.environment import is_stalled
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.packing import bag_add, bag_remove, unpack
from conclave.semantics.compiler.queues import size_of
from conclave.semantics.compiler.symbolic_values import Place, SelfReference, Value
from conclave.semantics.compiler.timer_conditions import TimerConditions, is_wider, passes_guards
from conclave.semantics.compiler.typed_values import constant
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.interpreter.clocked_steps import (
    Link,
    clock_variable,
    ends_of,
    has_stalled_link,
    is_owed_a_leader,
    stalls_between,
)
from conclave.semantics.traces.starved_timeouts import timeout_runs
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import Deadlines, Instance


class ClockedSteps:
    def __init__(self, model: Model, clock: Timing, cells: Cells, evaluator: Callable[[Context], Evaluator]) -> None:
        clock.require_ticks(to_compile=True)
        self._model = model
        self._clock = clock
        self._cells = cells
        self._terms = cells.terms
        self._evaluator = evaluator
        self._timers = list(clock.timers.values())
        self._conditions = TimerConditions(clock, evaluator)
        self.duration_logs = self._conditions.duration_logs.values()
        self._due: dict[tuple[str, Link], dict[Candidate, Expr]] = {}
        """For each link and each step that receives from it, the condition that it can take a due message."""

    @cached_property
    def _zero(self) -> Expr:
        return self._terms.int(0)

    def _place(self, name: str, indices: Sequence[int]) -> Place:
        place: Any = self._cells.places[name]
        for index in indices:
            element = place.type.element_type
            place = place.part(element, index * len(element.leaves), name)
        return Place(*place)

    def _cell(self, name: str, indices: Sequence[int]) -> int:
        return self._place(name, indices).rows[0][0]

    def _old(self, context: Context, name: str, indices: Sequence[int]) -> Expr:
        return self._cells.read(self._cell(name, indices), context.usage.assumed)

    # Guards.

    def begin(self, context: Context, rule: Rule, arguments: Sequence[Argument] | None) -> None:
        """Add the guards of the clock. Without ``arguments``, leave out those that depend on them."""
        terms = self._terms
        if rule.timing is Pace.TICK:
            context.guard(terms.not_(self._has_due_timer(context)))
            for node, waits in self.waiting_clocks(context).items():
                context.put(self._cell(*clock_variable(node)), terms.number(waits))
        if arguments is None:
            return

        if (network := self._clock.stalled_by(rule)) is not None:
            context.guard(self._has_message(context, network, indices_of(arguments)))
            context.guard(terms.not_(self._has_due_timer(context)))
        if (network := self._clock.released_by(rule)) is not None:
            stall = self._cell(self._clock.links[network].stall, indices_of(arguments))
            context.guard(terms.truth(context.current(stall)))
            context.put(stall, self._zero)
        if rule.at_head is not None:
            self._hit_queued(context, rule, arguments)
        timer = self._clock.timer_of(rule, arguments)
        if timer is not None and rule.expiry is not None:
            context.guard(self._expires(context, timer, rule.expiry))
        if timer is not None and rule.ends_suspend:
            context.guard(self._expires(context, timer, Expiry.ON_TIME))

    def _hit_queued(self, context: Context, rule: Rule, arguments: Sequence[Argument]) -> None:
        """Lose or duplicate a message behind the head of its link."""
        assert rule.at_head is not None and rule.at_head.network is not None
        terms = self._terms
        network = rule.at_head.network
        links = self._model.networks[network]
        link = indices_of(arguments[1::-1])
        behind = arguments[2].value
        queue = self._old(context, network, link)
        place = terms.sub(terms.length(queue), terms.int(behind + 1))
        context.guard(terms.lt(self._zero, place))
        if rule.counter is not None:
            context.guard(terms.truth(self._old(context, rule.counter, ())))

        is_copied = rule.at_head.action is RuleAction.DUPLICATE
        if is_copied and links.is_open:
            context.check_capacity(queue, "the link is full", None)
        elif is_copied:
            context.guard(terms.lt(terms.length(queue), terms.int(links.capacity)))
        if links.timestamps is not None:
            from conclave.semantics.compiler.timestamps import LinkTimestamps

            LinkTimestamps(context, links, self._cell(network, link)).edit(place, is_copied)
        context.put(self._cell(network, link), terms.edit_at(queue, terms.narrow(place, 1, place.high), is_copied))
        for name in self._clock.links[network].older:
            older = self._old(context, name, link)
            context.put(
                self._cell(name, link), terms.add(older, terms.int(1 if is_copied else -1)), terms.lt(place, older)
            )

    def end(self, context: Context, rule: Rule, step: Candidate, message: Expr | None) -> None:
        """``message`` is the code of the one that the step takes from an unordered link."""
        terms = self._terms
        arguments = step.arguments
        timer = self._clock.timer_of(rule, arguments)
        if timer is not None and timer.duration is None:
            context.check(terms.truth(self._code(context, timer)), "the duration is invalid", rule.position)

        if rule.network is not None and self._clock.must_be_received(rule):
            link = indices_of(arguments[1::-1])
            is_due = terms.and_(passes_guards(context), self._is_due(context, rule.network, link, message))
            self._due.setdefault((rule.network, link), {})[step] = is_due

    def with_deadlines(self, step: Instance) -> Instance:
        """Let time wait for the messages that are due, and offer their links the fault."""
        terms = self._terms
        rule = self._model.rules[step.rule]
        network = self._clock.stalled_by(rule)
        if rule.timing is not Pace.TICK and network is None:
            return step

        due = {link: terms.or_(*conditions.values()) for link, conditions in self._due.items()}
        due_ends = self._due_ends(due)
        if network is None:
            is_allowed = terms.not_(terms.or_(*due_ends))
        else:
            is_allowed = due.get((network, indices_of(step.arguments)), terms.false)
            if self._model.parameters[SLOW_LINKS] != UNLIMITED:
                left = self._cells.read(self._cell(SLOW_LINKS_LEFT, ()), set())
                needed = reduce(terms.add, map(terms.number, due_ends), self._zero)
                is_allowed = terms.and_(is_allowed, terms.le(needed, left))
        return replace(step, guard=terms.and_(step.guard, is_allowed))

    def deadlines(self) -> Deadlines | None:
        """With ticks, the guards say what time waits for."""
        return None

    def _due_ends(self, due: Mapping[tuple[str, Link], Expr]) -> list[Expr]:
        """Return, for each source and target, the condition that time waits for a message between them."""
        terms = self._terms
        by_ends: dict[Hashable, list[Expr]] = {}
        for (network, link), is_due in due.items():
            ends = ends_of(self._model, network, link)
            own = self._clock.links[network].stall
            others = (self._cell(name, place) for name, place in stalls_between(self._model, ends) if name != own)
            are_flowing = (terms.eq(self._cells.read(cell, set()), self._zero) for cell in others)
            by_ends.setdefault(ends, []).append(terms.and_(is_due, *are_flowing))
        return [terms.or_(*conditions) for conditions in by_ends.values()]

    def _code(self, context: Context, timer: RuleTimer) -> Expr:
        kept = self._old(context, timer.timeout.kept, timer.indices)
        return self._terms.ite(self._terms.truth(kept), kept, self._conditions.fresh_code_before(timer, context))

    def _duration(self, context: Context, timer: RuleTimer) -> tuple[Expr, Expr]:
        terms = self._terms
        if timer.duration is not None:
            return terms.int(timer.duration.shortest), terms.int(timer.duration.longest)
        code = self._code(context, timer)
        bits = timer.timeout.bits
        return terms.extract(code, 1, bits), terms.extract(code, 1 + bits, bits)

    def _is_random(self, context: Context, timer: RuleTimer) -> Expr:
        terms = self._terms
        if not timer.timeout.can_tie or not timer.timeout.has_deadline:
            return terms.bool(timer.timeout.can_tie)
        shortest, longest = self._duration(context, timer)
        return is_wider(terms, timer.stretch, shortest, longest, terms.int(self._clock.latency))

    def _expires(self, context: Context, timer: RuleTimer, expiry: Expiry) -> Expr:
        terms = self._terms
        shortest, longest = self._duration(context, timer)
        waited = self._old(context, timer.timeout.waited, timer.indices)
        is_early = terms.lt(waited, shortest)
        if expiry is Expiry.EARLY:
            return is_early

        rivals = filter(timer.ties_with, self._timers)
        recent = (terms.truth(self._old(context, rival.timeout.recent, rival.indices)) for rival in rivals)
        is_tie = terms.and_(self._is_random(context, timer), terms.or_(*recent))
        is_instant = terms.and_(terms.eq(shortest, self._zero), terms.eq(waited, self._zero), terms.truth(longest))
        return terms.and_(
            terms.not_(is_early),
            is_tie if expiry.is_tie else terms.not_(is_tie),
            is_instant if expiry.is_instant else terms.not_(is_instant),
        )

    def _has_due_timer(self, context: Context) -> Expr:
        terms = self._terms
        due = []
        for timer in self._timers:
            if not timer.timeout.has_deadline:
                continue
            _, longest = self._duration(context, timer)
            is_over = terms.le(longest, self._old(context, timer.timeout.waited, timer.indices))
            is_awake = terms.not_(self._is_stalled(context, timer))
            due.append(terms.and_(is_over, self._conditions.runs_before(timer, context), is_awake))
        return terms.or_(*due)

    def _is_stopped(self, context: Context, timer: RuleTimer) -> Expr:
        """Return the condition that a suspend has stopped the clock of a timer."""
        if timer.node is None or not self._clock.stops_in_suspend(timer):
            return self._terms.false
        return self._terms.truth(self._old(context, IS_SUSPENDED, (timer.node,)))

    def _is_stalled(self, context: Context, timer: RuleTimer) -> Expr:
        if timer.process is None:
            return self._terms.false
        process = constant(self._terms, timer.process.type, timer.process.value)
        return is_stalled(self._evaluator(context), process, timer.timeout.rule.may_hang)

    def _has_message(self, context: Context, network: str, link: Link) -> Expr:
        messages = context.load(self._place(network, link))
        return self._terms.lt(self._zero, size_of(self._evaluator(context), messages))

    def _is_due(self, context: Context, network: str, link: Link, message: Expr | None) -> Expr:
        terms = self._terms
        links = self._clock.links[network]
        is_flowing = terms.eq(self._old(context, links.stall, link), self._zero)
        if not links.older:
            return is_flowing

        place = self._place(links.older[-1], link)
        oldest = Value(place.type, tuple(self._cells.read(cell, context.usage.assumed) for cell in place.rows[0]))
        is_old = terms.truth(oldest.leaf) if message is None else bag_remove(terms, oldest, message)[1]
        return terms.and_(is_flowing, is_old)

    def waiting_clocks(self, context: Context) -> dict[int | None, Expr]:
        """Return, for real time and the clock of each node, the condition that something waits on it before a step."""
        terms = self._terms
        waits: dict[int | None, list[Expr]] = {None: []}
        for timer in self._timers:
            waits.setdefault(timer.node, []).append(self._conditions.runs_before(timer, context))

        waits[None] += (terms.truth(self._cells.read(cell, context.usage.assumed)) for cell in self._countdowns())
        for network, links in self._clock.links.items():
            if links.older:
                pairs = zip(self._all_old(context, links.older[-1]), self._in_transit(context, network), strict=True)
                waits[None] += (terms.not_(terms.eq(oldest, present)) for oldest, present in pairs)
        if self._clock.leader_within is not None:
            is_in_time = terms.between(0, self._old(context, LEADERLESS_TICKS, ()), self._clock.leader_within)
            waits[None].append(terms.and_(is_in_time, self.is_owed_a_leader(context)))
        return {node: terms.or_(*conditions) for node, conditions in waits.items()}

    def predicate(self, function: object) -> Expr | None:
        """Return the expression for a predicate that asks the clock, or None for any other."""
        state = Context(self._cells, writable=False)
        if function is timeout_runs:
            return self._terms.or_(*self.waiting_clocks(state).values())
        if function is has_stalled_link:
            return self._terms.not_(self._terms.and_(*self._flowing_links(state)))
        return self.is_owed_a_leader(state) if function is is_owed_a_leader else None

    def is_owed_a_leader(self, context: Context) -> Expr:
        """Return the condition under which time without a leader counts, in the state before a step."""
        terms = self._terms
        before = Context(self._cells, writable=False)
        before.usage.assumed = context.usage.assumed
        evaluator = self._evaluator(before)
        lacks_leader = leaderless_predicate(self._model)
        is_lacking = evaluator.truth(evaluator.call(lacks_leader, [SelfReference()], {}, None), lower(lacks_leader))
        return terms.and_(terms.or_(is_lacking, before.error()), *self._flowing_links(context))

    def _flowing_links(self, context: Context) -> list[Expr]:
        """Return for each link the condition that it is not stalled."""
        stalls = (left for links in self._clock.links.values() for left in self._all_old(context, links.stall))
        return [self._terms.eq(left, self._zero) for left in stalls]

    def _countdowns(self) -> Iterator[int]:
        names = [timeout.recent for timeout in self._clock.timeouts.values() if timeout.can_tie]
        names += [links.stall for links in self._clock.links.values()]
        return (cell for name in names for cell in self._cells.places[name].rows[0])

    def _all_old(self, context: Context, name: str) -> list[Expr]:
        return [self._cells.read(cell, context.usage.assumed) for cell in self._cells.places[name].rows[0]]

    def _in_transit(self, context: Context, network: str) -> list[Expr]:
        links = self._model.networks[network]
        cells = self._all_old(context, network)
        if links.order is not FIFO:
            return cells
        lengths = list(map(self._terms.length, cells))
        assert all(length.high <= links.capacity for length in lengths), "the ages of messages need bounded links"
        return lengths

    # Updates.

    def update(self, context: Context, rule: Rule, step: Candidate, message: Expr | None) -> None:
        """Add what a finished step does to the clock."""
        arguments = step.arguments
        if context.result.enabled is self._terms.false:
            return
        if rule.timing is Pace.TICK:
            self._pass_time(context)
        if (network := self._clock.stalled_by(rule)) is not None:
            stall = self._cell(self._clock.links[network].stall, indices_of(arguments))
            context.put(stall, self._terms.int(self._clock.longest_stall))
        if rule.network in self._clock.links:
            self._update_link(context, rule, indices_of(arguments[1::-1]), message, step.place)

        expired = self._clock.timer_of(rule, arguments)
        for timer in self._timers:
            self._update_timer(context, timer, has_expired=timer is expired)
        if expired is not None and expired.timeout.can_tie and rule.expiry is not Expiry.EARLY:
            recent = self._cell(expired.timeout.recent, expired.indices)
            context.put(recent, self._terms.int(self._clock.latency + 1), self._is_random(context, expired))
        if self._clock.leader_within is not None:
            self._count_outage(context, rule, self._clock.leader_within)

    def _count_outage(self, context: Context, rule: Rule, limit: int) -> None:
        terms = self._terms
        ticks = self._old(context, LEADERLESS_TICKS, ())
        if rule.timing is Pace.TICK:
            ticks = terms.ite(terms.between(0, ticks, limit), terms.add(ticks, terms.int(1)), ticks)
        if rule.is_clocked_tie:
            ticks = terms.int(AFTER_TIE)
        goes_on = terms.false if rule.kind is RuleKind.FAULT else self.is_owed_a_leader(context)
        context.put(self._cell(LEADERLESS_TICKS, ()), terms.ite(goes_on, ticks, self._zero))

    def _pass_time(self, context: Context) -> None:
        terms = self._terms
        advances = {}
        for node, waits in self.waiting_clocks(context).items():
            # Which clocks a step counts down depends on its arguments alone. Advancing an idle one changes nothing.
            cell = self._cell(*clock_variable(node))
            advances[node] = context.current(cell) is not terms.number(waits)
            context.put(cell, self._zero)

        for timer in self._timers:
            if advances[timer.node]:
                waited = self._old(context, timer.timeout.waited, timer.indices)
                _, longest = self._duration(context, timer)
                counts = terms.and_(self._conditions.runs_before(timer, context), terms.lt(waited, longest))
                counts = terms.and_(counts, terms.not_(self._is_stopped(context, timer)))
                context.put(self._cell(timer.timeout.waited, timer.indices), terms.add(waited, terms.int(1)), counts)
        if not advances[None]:
            return

        for cell in self._countdowns():
            self._count_down(context, cell)
        for network, links in self._clock.links.items():
            for k, name in enumerate(links.older):
                younger = self._all_old(context, links.older[k - 1]) if k else self._in_transit(context, network)
                for cell, value in zip(self._cells.places[name].rows[0], younger, strict=True):
                    context.put(cell, value)

    def _count_down(self, context: Context, cell: int) -> None:
        left = context.current(cell)
        context.put(cell, self._terms.sub(left, self._terms.int(1)), self._terms.truth(left))

    def _update_link(self, context: Context, rule: Rule, link: Link, message: Expr | None, ahead: int) -> None:
        assert rule.network is not None
        terms = self._terms
        links = self._clock.links[rule.network]
        network = self._model.networks[rule.network]
        stall = self._cell(links.stall, link)
        if rule.action is RuleAction.METHOD:
            context.put(stall, self._zero)

        is_copied = rule.action is RuleAction.DUPLICATE
        for name in links.older:
            place = self._place(name, link)
            older = context.load(place)
            if message is not None:
                changed, is_older = bag_remove(terms, older, message)
                if is_copied:
                    changed, _ = bag_add(terms, older, unpack(terms, network.carries, message))
                for cell, slot in zip(place.rows[0], changed.leaves, strict=True):
                    context.put(cell, slot, is_older)
            elif is_copied:
                is_older = terms.between(ahead + 1, older.leaf, network.capacity - 1)
                context.put(place.rows[0][0], terms.add(older.leaf, terms.int(1)), is_older)
            elif ahead:
                is_older = terms.lt(terms.int(ahead), older.leaf)
                context.put(place.rows[0][0], terms.sub(older.leaf, terms.int(1)), is_older)
            else:
                self._count_down(context, place.rows[0][0])

    def _update_timer(self, context: Context, timer: RuleTimer, has_expired: bool) -> None:
        terms = self._terms
        conditions = self._conditions
        has_run = conditions.runs_before(timer, context)
        is_reset = terms.true
        if not has_expired:
            runs = conditions.runs_after(timer, context)
            is_reset = terms.false if runs is has_run else terms.and_(has_run, terms.not_(runs))
        if is_reset is not terms.false:
            context.put(self._cell(timer.timeout.waited, timer.indices), self._zero, is_reset)
        if timer.duration is not None:
            return

        kept = self._cell(timer.timeout.kept, timer.indices)
        nothing = terms.int(NO_DURATION)
        starts_anew = terms.or_(is_reset, terms.eq(context.current(kept), terms.int(RESTARTED)))
        fresh = conditions.fresh_code_after(timer, context)
        has_changed = terms.not_(terms.eq(fresh, conditions.fresh_code_before(timer, context)))
        started_with = self._code(context, timer)
        to_keep = terms.ite(terms.eq(started_with, fresh), nothing, started_with)
        goes_on = terms.ite(terms.and_(has_run, has_changed), to_keep, self._cells.read(kept, context.usage.assumed))
        context.put(kept, terms.ite(starts_anew, nothing, goes_on))
