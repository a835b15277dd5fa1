"""Finds the timers that cannot run out because a bound stops time.

Time waits for a due step even if a bound cuts it off. That is harmless at the last term of an election, where the
timers stand as they did in the terms before. But a bound on numbered heartbeats ends every partition after a few of
them, and the standby's timer never expires.

A bound *outruns* a timer that has come further where a step is cut off than anywhere else, under the same faults. That
test is enough for the timeout that starts an election. For a heartbeat it is not, since the timers of the first
election run out before any heartbeat. The bound then also outruns a timer that has gone on for more than a period.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property, reduce
from itertools import chain, product
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.checking.knowledge.owners import holds_nodes
from conclave.checking.timing.own_steps import counts_of, entry_type, own_steps
from conclave.checking.timing.patience import Patience, patience_of
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.liveness.run_graph import evaluate_predicates
from conclave.engines.search.exploration import Exploration
from conclave.language.data.types import CounterType, EnumType, FifoLeaf, IntType, Type
from conclave.language.election import has_leaders
from conclave.language.model import Model
from conclave.language.timeouts.clock import LEADERLESS_TICKS, SLOW_LINKS_LEFT, RuleTimer, Timeout
from conclave.language.timeouts.durations import Duration
from conclave.language.timeouts.parameters import LEADER_WITHIN
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers
from conclave.semantics.compiler.typed_values import leaf_expr
from conclave.semantics.transitions.expr import Expr, Sort, cells_in
from conclave.semantics.transitions.system import Predicate, TransitionSystem
from conclave.specs.election import elected, has_equal_terms


class TimerProgress:
    """The states of a complete search. Timers are told apart by rank, so representatives give the same answer."""

    def __init__(
        self, model: Model, system: TransitionSystem, states: int, evaluate: Callable[[list[Expr]], Iterator[BoolArray]]
    ) -> None:
        self._model = model
        self._system = system
        self._terms = system.terms
        self._timing = timing_of(system.model)
        self._states = states
        self._evaluate_conditions = evaluate
        self._values: dict[Expr, NDArray[Any]] = {}

    @staticmethod
    def of(exploration: Exploration) -> "TimerProgress":
        def evaluate(conditions: list[Expr]) -> Iterator[BoolArray]:
            never = exploration.system.terms.false
            return evaluate_predicates(exploration, [Predicate("", condition, (), never) for condition in conditions])

        return TimerProgress(exploration.model, exploration.system, exploration.search.all_in_memory.states, evaluate)

    def outrun(self) -> Iterator[tuple[str, str]]:
        """Yield each step that is cut off, with each timer that its bound outruns.

        Without durations, nothing tells how long the nodes count. So a bound that a leader uses up in the ordinary
        course ends each fault too early. So does one that ends the heartbeats during a stall. Both have "" for a timer.
        """
        steps = self._cut_and_taken()
        timers = self._timers()
        patience = patience_of(self._model) if self._timing.has_durations else Patience()
        counts = sorted(patience.counts)
        periods = dict(sorted(patience.periods, reverse=True))  # the shortest of each method
        scalars = self._scalars() if steps.keys() - self._timing.waits.keys() else []
        ordered = [name for name in scalars if isinstance(entry_type(self._model, name), IntType | EnumType)]
        ordered = [name for name in ordered if not holds_nodes(self._model, name)]
        cells = map(self._cells_of, [*ordered, *counts])
        groups = [*steps.values(), self._faults(), [*map(self._flag, scalars)], *cells, *timers.values()]
        values = self._evaluate(groups)
        masks = {step: next(values) > 0 for step in steps}
        masks = {step: pair for step, pair in masks.items() if pair[0].any()}

        *faults, is_leaderless = next(values)
        is_stalled = faults[-1] > 0
        situation = reduce(_numbered_pairs, faults, is_leaderless)
        at_each_flag = [_numbered_pairs(situation, row) for row in next(values)]
        phases = [_numbered_pairs(situation, row) for _ in ordered for row in np.sort(next(values), axis=0)]
        at_each_count = {
            name: [_numbered_pairs(situation, row) for row in np.sort(next(values), axis=0)] for name in counts
        }
        numbers = [
            stage for name in counts if _is_number(entry_type(self._model, name)) for stage in at_each_count[name]
        ]
        for timer, duration in timers:
            is_counted = timer in patience.counted or timer in self._model.variables
            stages = [situation, *chain(*at_each_count.values())] if is_counted else [situation]
            ranked = np.sort(next(values), axis=0)
            for step, (is_cut, is_taken) in masks.items():
                if step not in self._timing.waits:  # only flags and phases tell the first election apart
                    is_outrun = _sets_record([*stages, *at_each_flag], ranked, is_cut, is_taken)
                    is_outrun |= any(_sets_record_in_phase(phase, ranked, is_cut, is_taken) for phase in phases)
                elif step == timer and not is_counted and self._timing.has_one_duration(timer):
                    is_outrun = False  # the other nodes' timers have had as much time as the one that is cut off
                elif step in patience.periodic:
                    is_outrun = _sets_record(stages, ranked, is_cut, is_taken)
                else:  # some roles and flags occur in the last term alone
                    is_outrun = _sets_record([situation, *numbers] if is_counted else stages, ranked, is_cut, ~is_cut)
                if step in periods:
                    is_outrun |= self._is_slower(timer, duration, ranked[:, is_cut], periods[step])
                if is_outrun:
                    yield step, timer

        is_faultless = np.all([row == row[0] for row in faults], axis=0)
        for step in sorted(masks.keys() & patience.periodic):
            is_cut, _ = masks[step]
            # Leaders that take turns use up any bound, but a stall takes at most two of their turns.
            is_turn = 2 * self._timing.waits.get(step, 0) > self._timing.longest_stall and (is_cut & is_faultless).any()
            if (is_cut & is_stalled).any() and not is_turn and not self._is_campaign(step):
                yield step, ""

        if has_leaders(self._model) and not self._timing.has_durations and not is_faultless.all():
            for step, (is_cut, _) in masks.items():
                is_used_up = is_cut & is_faultless
                if is_used_up.any() and not is_leaderless[is_used_up].any():
                    yield step, ""

    def total_wait(self) -> int:
        """Add up how far each timer gets under each set of faults and flags."""
        timers = [waited for (name, _), waited in self._timers().items() if name in self._timing.waits]
        values = self._evaluate([[*self._faults(), *map(self._flag, self._scalars())], *timers])
        situation = reduce(_numbered_pairs, next(values))
        total = 0
        for waited in chain.from_iterable(np.sort(group, axis=0) for group in values):
            longest = np.zeros(situation.max() + 1, np.int64)
            np.maximum.at(longest, situation, waited)
            total += int(longest.sum())
        return total

    def _is_campaign(self, method: str) -> bool:
        """A random timeout whose only number is the term is periodic if elections never end, but is no heartbeat."""
        system = self._system
        if not has_leaders(self._model) or method not in self._timing.random_timeouts(system.rules):
            return False
        terms = cells_in([system.compile_predicate("has equal terms", has_equal_terms).value])
        steps = (step for step in system.instances if system.rules[step.rule].method == method)
        written = {system.cells[cell].variable for step in steps for cell in step.own_updates}
        own = written - self._timing.variables.keys() - self._model.networks.keys()
        numbers = {name for name in own if _is_number(entry_type(self._model, name))}
        numbers = {name for name in numbers if not holds_nodes(self._model, name)}
        return bool(numbers) and numbers <= {system.cells[cell].variable for cell in terms}

    def _is_slower(self, timer: str, duration: Duration | None, progress: NDArray[Any], period: int) -> bool:
        if timer not in self._timing.waits:
            return False
        shortest = self._timing.waits[timer] if duration is None else duration.shortest
        return self._may_be_between(period + self._timing.latency, progress, shortest)

    def _may_be_between(self, low: int, progress: NDArray[Any], high: int) -> bool:
        return bool(((low < progress) & (progress < high)).any())

    def _cut_and_taken(self) -> dict[str, list[Expr]]:
        """Return both conditions for each method for which time waits, and which a bound may cut off."""
        rules = self._system.rules
        cut = defaultdict[str, list[Expr]](list)
        taken = defaultdict[str, list[Expr]](list)
        for step in self._system.cut_off:
            if self._timing.is_urgent(rules[step.block.rule]):
                cut[rules[step.block.rule].method].append(step.condition)
        for instance in self._system.instances:
            if self._timing.is_urgent(rules[instance.rule]):
                taken[rules[instance.rule].method].append(instance.guard)

        terms = self._terms
        is_cut = {method: terms.or_(*conditions) for method, conditions in cut.items()}
        return {method: [one, terms.and_(terms.not_(one), terms.or_(*taken[method]))] for method, one in is_cut.items()}

    def _timers(self) -> dict[tuple[str, Duration | None], list[Expr]]:
        """Return how far the timers have come, by their name and their duration."""
        terms = self._terms
        timers = defaultdict[tuple[str, Duration | None], list[Expr]](list)
        for name, timeout in self._timing.timeouts.items():
            if self._does_nothing(timeout):
                continue
            for timer, waited in self._timers_of(timeout):
                enough = timer.duration.shortest if timer.duration else timeout.most
                timers[name, timer.duration].append(self._waited(timer, waited, enough))

        for lease in bound_timers(self._model):
            left = self._cell(self._system.places[lease.variable][1][lease.leaf])
            progress = terms.ite(terms.truth(left), terms.sub(terms.int(left.high), left), terms.int(0))
            timers[lease.variable, None].append(progress)
        if self._timing.leader_within is not None:
            timers[LEADER_WITHIN, None] = self._cells_of(LEADERLESS_TICKS)
        for variable in () if self._timing.has_durations else sorted(counts_of(self._system)):  # no patience tells them
            initial = self._system.encode(next(self._system.model.initial_states()))
            for cell in self._system.places[variable][1]:
                change = terms.sub(self._cell(cell), terms.int(initial[cell]))
                timers[variable, None].append(terms.mul(change, change))  # a count may go up or down
        return timers

    def _timers_of(self, timeout: Timeout) -> Iterator[tuple[RuleTimer, Expr]]:
        own = (timer for timer in self._timing.timers.values() if timer.timeout is timeout)
        return zip(own, self._cells_of(timeout.waited), strict=True)

    def _waited(self, timer: RuleTimer, cell: Expr, at_most: int) -> Expr:
        terms = self._terms
        return terms.ite(terms.lt(cell, terms.int(at_most)), cell, terms.int(at_most))

    def _given(self, values: NDArray[Any]) -> Expr:
        """Return a placeholder for values that no cell holds."""
        number = len(self._system.cells) + len(self._values)
        placeholder = self._terms.cell(number, 0, int(values.max(initial=1)), Sort.INT)
        self._values[placeholder] = values
        return placeholder

    def _scalars(self) -> list[str]:
        """Return the algorithm's variables whose entries are single values, but no counters."""
        types = {name: entry_type(self._model, name) for name in sorted(self._written - self._timing.variables.keys())}
        return [name for name, typ in types.items() if typ.is_scalar and not isinstance(typ, CounterType)]

    def _flag(self, variable: str) -> Expr:
        """Return how many cells have left their first value. That is one for all, so that symmetric states agree."""
        terms = self._terms
        initial = self._system.encode(next(self._system.model.initial_states()))
        first = min(initial[cell] for cell in self._system.places[variable][1])
        are_set = (terms.truth(terms.sub(cell, terms.int(first))) for cell in self._cells_of(variable))
        return reduce(terms.add, map(terms.number, are_set))

    @cached_property
    def _written(self) -> set[str]:
        """The variables that the algorithm writes."""
        steps = own_steps(self._system)
        return {self._system.cells[cell].variable for step in steps for cell in step.updates}

    def _does_nothing(self, timeout: Timeout) -> bool:
        system = self._system
        steps = [step for step in system.instances if system.rules[step.rule].method == timeout.rule.name]
        written = {system.cells[cell].variable for step in steps for cell in step.own_updates}
        may_fail = any(step.error is not self._terms.false for step in steps)
        return written <= {timeout.waited, timeout.kept, timeout.recent, LEADERLESS_TICKS} and not may_fail

    def _faults(self) -> list[Expr]:
        """Return what tells situations apart: stalls, all that only the environment writes, and if no node leads."""
        system = self._system
        terms = self._terms
        of_time = {*self._timing.variables, *(lease.variable for lease in bound_timers(self._model))}
        names = [name for name in system.places if name == SLOW_LINKS_LEFT or name not in self._written | of_time]
        faults = [reduce(terms.add, self._cells_of(name), terms.int(0)) for name in names]
        stalls = (left for links in self._timing.links.values() for left in self._cells_of(links.stall))
        pauses = (self._is_paused(*timer) for timeout in self._timing.pauses for timer in self._timers_of(timeout))
        is_stalled = terms.or_(*map(terms.truth, chain(stalls, pauses)))
        is_elected = system.compile_predicate("elected", elected).value if has_leaders(self._model) else terms.false
        return [*(fault for fault in faults if not fault.is_const), is_stalled, terms.not_(is_elected)]

    def _is_paused(self, timer: RuleTimer, cell: Expr) -> Expr:
        deadlines = self._system.deadlines
        return cell if deadlines is None else deadlines.timers[timer].runs

    def _cells_of(self, variable: str) -> list[Expr]:
        return [*map(self._cell, self._system.places[variable][1])]

    def _cell(self, number: int) -> Expr:
        """Return a cell as a number: for a queue, its length."""
        terms = self._terms
        leaf = self._system.cells[number].leaf
        if number in self._system.constants:
            return terms.int(0)
        if isinstance(leaf, FifoLeaf):
            return terms.length(terms.fifo_cell(number, leaf.bits, leaf.capacity))
        return terms.number(leaf_expr(terms, leaf, self._system.cells[number].is_bool, number))

    def _evaluate(self, groups: Sequence[Sequence[Expr]]) -> Iterator[NDArray[Any]]:
        """Yield for each group a row for each expression, with its value in all states, less its lowest possible."""
        terms = self._terms
        offsets = [
            [terms.sub(number, terms.int(number.low)) for number in map(terms.number, group)] for group in groups
        ]
        # Only predicates can be evaluated, so that goes by bits.
        unknown = (one for group in offsets for one in group if one not in self._values)
        bits = (terms.extract(one, k, 1) for one in unknown for k in range(one.high.bit_length()))
        values = self._evaluate_conditions([*map(terms.truth, bits)])
        for group in offsets:
            dtype = np.min_scalar_type(max((offset.high for offset in group), default=0))
            rows = np.zeros((len(group), self._states), dtype)
            for row, offset in zip(rows, group, strict=True):
                if offset in self._values:
                    row[:] = self._values[offset]
                    continue
                for k in range(offset.high.bit_length()):
                    row |= next(values).astype(dtype) << k
            yield rows


def _is_number(typ: Type) -> bool:
    return isinstance(typ, IntType | CounterType)


def _numbered_pairs(first: NDArray[Any], second: NDArray[Any]) -> NDArray[Any]:
    """Give equal pairs the same small number."""
    pairs = first.astype(np.int64) * (int(second.max()) + 1) + second.astype(np.int64)
    return pairs if pairs.max() < pairs.size else np.unique(pairs, return_inverse=True)[1]


def _sets_record(stages: Iterable[NDArray[Any]], ranked: NDArray[Any], is_cut: BoolArray, others: BoolArray) -> bool:
    """Return whether a state that is cut off has more progress than all ``others`` of its stage."""
    for stage, progress in product(stages, ranked):
        record = np.full(int(stage.max()) + 1, progress.min())
        np.maximum.at(record, stage[others], progress[others])
        if (progress[is_cut] > record[stage[is_cut]]).any():
            return True
    return False


def _sets_record_in_phase(phase: NDArray[Any], ranked: NDArray[Any], is_cut: BoolArray, is_taken: BoolArray) -> bool:
    """A value with which the step is always cut off, such as the last term, stands for the bound and is no phase."""
    return _sets_record([phase], ranked, is_cut & np.isin(phase, phase[is_taken]), is_taken)
