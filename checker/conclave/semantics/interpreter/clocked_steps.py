"""The reference semantics of durations. ``semantics/compiler/clocked_steps.py`` says the same in expressions.

A timer *runs* if its process is up and its guard holds, even if the step would then fail or pass a bound. It is *due*
when it has waited its longest duration. A message is due when it has waited the latency, unless its link stalls.

* A timeout expires from its shortest duration on, or earlier as a fault.
* Time does not pass while a due timeout or message can be taken.
* A link stalls only if time can then pass, given the slow links that are left. An earlier stall would add states and no
  behavior, since the messages of an instant are received in every order anyway.
* A timer does not count the ticks in which its node is suspended.
* After each step, the timers that it has stopped are reset, and the others keep the durations with which they started.

``language/timeouts/clock.py`` describes the variables.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain, compress, repeat, takewhile
from typing import Any

from conclave.base.errors import Disabled, ModelFault, ModelMistake
from conclave.language.classes.bound_rules import Expiry, after_fault
from conclave.language.classes.model_state import plain_value, sent_messages
from conclave.language.data.types import Plain
from conclave.language.isolation import leaderless_predicate
from conclave.language.model import Model, Rule, RuleAction, State
from conclave.language.network import FIFO
from conclave.language.params import UNLIMITED
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.clock import (
    AFTER_TIE,
    LEADERLESS_TICKS,
    NO_DURATION,
    NODE_CLOCK_RUNS,
    REAL_TIME_RUNS,
    RESTARTED,
    SLOW_LINKS_LEFT,
    RuleTimer,
    indices_of,
)
from conclave.language.timeouts.durations import Duration, EndlessRange, entry, parse_duration, with_entry
from conclave.language.timeouts.parameters import RESOLUTION, SLOW_LINKS
from conclave.language.timeouts.timing import Timing, timing_of
from conclave.language.timeouts.waits import is_wait, ticks_of
from conclave.language.timers import IS_SUSPENDED
from conclave.semantics.interpreter.parties import is_party_of
from conclave.semantics.interpreter.timed_steps import Attempt, Steps

Link = tuple[int, ...]
"""The indices of a source and a target."""


def ends_of(model: Model, network: str, link: Link) -> tuple[Plain, ...]:
    """Return the source and the target. Their indices differ between networks."""
    return tuple(model.networks[network].node.at(index) for index in link)


def stalls_between(model: Model, ends: tuple[Plain, ...]) -> Iterator[tuple[str, Link]]:
    """Yield where each network keeps its stall from one process to another. Any of them holds up all networks."""
    for network, links in timing_of(model).links.items():
        processes = model.networks[network].node
        if all(is_party_of(processes, end) for end in ends):
            yield links.stall, tuple(map(processes.index, ends))


def is_owed_a_leader(model: Any) -> bool:
    """The predicate under which time without a leader counts. The compiler has its own definition."""
    lacks_leader = leaderless_predicate(model)
    return not has_stalled_link(model) and bool(lacks_leader(model))


def has_stalled_link(model: Any) -> bool:
    """The compiler has its own definition."""
    return any(any(row) for links in timing_of(model).links.values() for row in plain_value(model, links.stall))


class ClockedSteps:
    """Adds the clock to the steps of an interpreter.

    attempt: executes a step without the clock, and returns its obstacle.
    attempt_awake: the same, as if no node were paused.
    evaluate: calls a function of the model in a state.
    """

    def __init__(
        self,
        model: Model,
        clock: Timing,
        steps: Steps,
        attempt: Attempt,
        attempt_awake: Attempt,
        evaluate: Callable[[Callable[[Any], Any], State], Any],
    ) -> None:
        clock.require_ticks()
        self.model = model
        self.clock = clock
        self.steps = steps
        self.attempt = attempt
        self.attempt_awake = attempt_awake
        self.evaluate = evaluate
        self._rules = {rule.name: rule for rule in model.rules}
        with_ages = (network for network, links in clock.links.items() if links.ages)
        self._unordered_with_ages = [network for network in with_ages if model.networks[network].order is not FIFO]
        self._last: Moment | None = None

    def moment(self, state: State) -> Moment:
        # The steps of a state are usually tried in a row. Comparing values would disturb a proof by linear numbers.
        if self._last is None or self._last.state is not state:
            self._last = Moment(self, tuple(state))
        return self._last

    def obstacle(self, state: State, step: Step) -> Exception | None:
        """Like ``Interpreter.obstacle``."""
        if not is_wait(step):
            return self._obstacle(state, step, ticks=1)

        ticks_left = ticks_of(step)
        while True:
            ticks = min(self.moment(state).next_deadline or ticks_left, ticks_left)
            obstacle = self._obstacle(state, Step(step.rule, ()), ticks)
            ticks_left -= ticks
            if obstacle is not None or not ticks_left:
                return obstacle
            state = self.model.dump()

    def is_enabled(self, state: State, step: Step) -> bool:
        """Decide that for a step other than a wait. It is far cheaper than the clock of the next state."""
        rule = self._rules[step.rule]
        if not self._allows(self.moment(state), rule, step, self.clock.timer_of(rule, step.arguments)):
            return False
        return type(self.attempt(self.start_of(state, step), step)) is not Disabled

    def _obstacle(self, state: State, step: Step, ticks: int) -> Exception | None:
        rule = self._rules[step.rule]
        before = self.moment(state)
        expired = self.clock.timer_of(rule, step.arguments)
        if not self._allows(before, rule, step, expired):
            self.model.load(state)
            return Disabled()

        obstacle = self.attempt(self.start_of(state, step), step)
        if obstacle is not None:
            return obstacle
        after = Moment(self, self.model.dump())
        sent = list(sent_messages(self.model))  # asking whether a timer runs overwrites these

        if expired is not None and expired.duration is None and before.code(expired) == NO_DURATION:
            return before.duration_error(expired)
        if rule.timing is Pace.TICK:
            self._pass_time(before, after, ticks)
        self._update_link(before, after, rule, step)
        for network in self._unordered_with_ages:
            self._align_ages(before, after, network, rule, step)
        for timer in self.clock.timers.values():
            self._update_timer(before, after, timer, has_expired=timer is expired)
        if expired is not None and rule.expiry is not Expiry.EARLY and before.is_random(expired):
            after.write(expired.timeout.recent, expired.indices, self.clock.latency + 1)
        if self.clock.leader_within is not None:
            after.values[LEADERLESS_TICKS] = _count_outage(before, rule, ticks, self.clock.leader_within)

        self.model.load(tuple(after.values.values()))
        sent_messages(self.model)[:] = sent
        return None

    def on_own_clocks(self, start: State, end: State, advances: Mapping[str, int]) -> State:
        """Return the end of a wait, with each timeout advanced by the ticks of its own clock."""
        before = self.moment(start)
        after = Moment(self, end)
        for timer in self.clock.timers.values():
            waited = before.waited(timer)
            if before.runs(timer):
                waited = min(waited + advances[timer.clock], before.duration(timer).longest)
            after.write(timer.timeout.waited, timer.indices, waited)
            if timer.duration is None:
                after.write(timer.timeout.kept, timer.indices, before.read(timer.timeout.kept, timer.indices))
            self._update_timer(before, after, timer, has_expired=False)
        return tuple(after.values.values())

    def start_of(self, state: State, step: Step) -> State:
        """Return the state in which the method of a step begins. See ``REAL_TIME_RUNS``."""
        if self._rules[step.rule].timing is not Pace.TICK:
            return state
        start = Moment(self, state)
        for node in self.moment(state).waiting_clocks:
            start.write(*clock_variable(node), 1)
        return tuple(start.values.values())

    def _allows(self, now: Moment, rule: Rule, step: Step, timer: RuleTimer | None) -> bool:
        if timer is not None and rule.expiry is not None:
            return now.expiry(timer) is rule.expiry
        if timer is not None and rule.ends_suspend:
            return now.expiry(timer) is Expiry.ON_TIME
        if rule.timing is Pace.TICK:
            return not now.due_ends and not now.has_due_timer
        if (network := self.clock.released_by(rule)) is not None:
            return bool(now.read(self.clock.links[network].stall, indices_of(step.arguments)))

        network = self.clock.stalled_by(rule)
        if network is None:
            return True
        if self.model.parameters[SLOW_LINKS] != UNLIMITED and not now.values[SLOW_LINKS_LEFT] >= len(now.due_ends):
            return False
        return (network, indices_of(step.arguments)) in now.due_links and not now.has_due_timer

    def _pass_time(self, before: Moment, after: Moment, ticks: int) -> None:
        advanced = {node for node in before.waiting_clocks if after.read(*clock_variable(node)) == 0}
        for node in before.waiting_clocks:
            after.write(*clock_variable(node), 0)

        for timer in self.clock.timers.values():
            counts = timer.node in advanced and before.counts(timer)
            if counts and before.waited(timer) < before.duration(timer).longest:
                after.write(timer.timeout.waited, timer.indices, before.waited(timer) + ticks)
        if None not in advanced:
            return

        for name, indices in before.countdowns():
            after.write(name, indices, before.read(name, indices) - ticks)
        for network, links in self.clock.links.items():
            younger = chain(repeat(before.in_transit(network), ticks), (before.values[name] for name in links.older))
            after.values.update(zip(links.older, younger, strict=False))
            if links.ages:
                for link, ages in before.ages(network):
                    after.write(links.ages, link, tuple(min(age + ticks, self.clock.latency) for age in ages))

    def _update_link(self, before: Moment, after: Moment, rule: Rule, step: Step) -> None:
        if (network := self.clock.stalled_by(rule)) is not None:
            after.write(self.clock.links[network].stall, indices_of(step.arguments), self.clock.longest_stall)
        if (network := self.clock.released_by(rule)) is not None:
            after.write(self.clock.links[network].stall, indices_of(step.arguments), 0)
        is_queued = rule.at_head is not None
        rule = rule.at_head or rule
        if rule.network is None or rule.network not in self.clock.links:
            return

        target, source, message = step.arguments[:3]
        link = indices_of((source, target))
        links = self.clock.links[rule.network]
        if rule.action is RuleAction.METHOD:
            after.write(links.stall, link, 0)

        # Of equal messages, the step is about the oldest. That leaves the others the most time.
        place = len(before.read(rule.network, link)) - 1 - step.arguments[2].value if is_queued else 0
        is_copied = rule.action is RuleAction.DUPLICATE
        if links.ages and rule.network not in self._unordered_with_ages:
            after.write(links.ages, link, after_fault(after.read(links.ages, link), place, rule.action))
        for name in links.older:
            older = after.read(name, link)
            if isinstance(older, int) and older > place:
                capacity = self.model.networks[rule.network].capacity
                after.write(name, link, min(older + 1, capacity) if is_copied else older - 1)
            elif isinstance(older, tuple) and message.value in older:
                k = older.index(message.value)
                copies = (message.value, message.value) if is_copied else ()
                after.write(name, link, (*older[:k], *copies, *older[k + 1 :]))

    def _align_ages(self, before: Moment, after: Moment, network: str, rule: Rule, step: Step) -> None:
        """Give each message of an unordered link the age that it has had, and 0 if it is new."""
        name = self.clock.links[network].ages
        for link, _ in before.ages(network):
            ages: defaultdict[Plain, tuple[int, ...]] = defaultdict(tuple)
            for message, age in zip(before.read(network, link), after.read(name, link), strict=False):
                ages[message] += (age,)
            if rule.network == network and indices_of(step.arguments[1::-1]) == link:
                taken = step.arguments[2].value
                ages[taken] = after_fault(ages[taken], 0, rule.action)
            oldest_first = {message: iter(ages[message]) for message in after.read(network, link)}
            aligned = tuple(next(oldest_first[message], 0) for message in after.read(network, link))
            after.write(name, link, aligned if any(aligned) else ())

    def _update_timer(self, before: Moment, after: Moment, timer: RuleTimer, has_expired: bool) -> None:
        timeout = timer.timeout
        if timer.duration is not None and after.waited(timer) == 0:
            return

        is_reset = has_expired or (not after.runs(timer) and before.runs(timer))
        if is_reset:
            after.write(timeout.waited, timer.indices, 0)
        if timer.duration is not None:
            return

        if is_reset or after.read(timeout.kept, timer.indices) == RESTARTED:
            after.write(timeout.kept, timer.indices, NO_DURATION)
        elif before.runs(timer) and after.fresh_code(timer) != before.fresh_code(timer):
            started_with = before.code(timer)
            is_current = started_with == after.fresh_code(timer)
            after.write(timeout.kept, timer.indices, NO_DURATION if is_current else started_with)


def _count_outage(before: Moment, rule: Rule, passed: int, limit: int) -> int:
    ticks: int = before.values[LEADERLESS_TICKS]
    if rule.kind is RuleKind.FAULT or not before.is_owed_a_leader:
        return 0
    if rule.is_clocked_tie or ticks == AFTER_TIE:
        return AFTER_TIE
    return min(ticks + passed, limit + 1) if rule.timing is Pace.TICK else ticks


def clock_variable(node: int | None) -> tuple[str, tuple[int, ...]]:
    """Return where it is noted that the clock of a node runs, or real time."""
    return (REAL_TIME_RUNS, ()) if node is None else (NODE_CLOCK_RUNS, (node,))


class Moment:
    """The clock in one state. ``write`` changes ``values``, but not the ``state`` in which guards are asked."""

    def __init__(self, steps: ClockedSteps, state: State) -> None:
        self._steps = steps
        self._clock = steps.clock
        self._model = steps.model
        self.state = state
        self.values: dict[str, Plain] = dict(zip(steps.model.variables, state, strict=True))
        self._runs: dict[RuleTimer, bool] = {}
        self._fresh_codes: dict[RuleTimer, int] = {}

    def read(self, name: str, indices: Sequence[int]) -> Plain:
        return entry(self.values[name], indices)

    def write(self, name: str, indices: Sequence[int], value: Plain) -> None:
        self.values[name] = with_entry(self.values[name], indices, value)

    # Timers.

    def runs(self, timer: RuleTimer) -> bool:
        if timer not in self._runs:
            self._runs[timer] = self._is_enabled(timer, self._steps.attempt_awake)
        return self._runs[timer]

    def counts(self, timer: RuleTimer) -> bool:
        """Return whether a timer runs, and no suspend has stopped its clock."""
        is_stopped = self._clock.stops_in_suspend(timer) and self.values[IS_SUSPENDED][timer.node]
        return not is_stopped and self.runs(timer)

    def _is_enabled(self, timer: RuleTimer, attempt: Attempt) -> bool:
        steps = (Step(timer.timeout.rule.name, arguments) for arguments in timer.draws)
        return any(type(attempt(self.state, step)) is not Disabled for step in steps)

    def waited(self, timer: RuleTimer) -> int:
        return int(self.read(timer.timeout.waited, timer.indices))

    def duration(self, timer: RuleTimer) -> Duration:
        """An invalid duration counts as 0, so that the timeout is due at once, and reports it."""
        return timer.duration or timer.timeout.decode(self.code(timer))

    def code(self, timer: RuleTimer) -> int:
        """Return the code of the duration with which a timer started."""
        return int(self.read(timer.timeout.kept, timer.indices) or self.fresh_code(timer))

    def fresh_code(self, timer: RuleTimer) -> int:
        """Return the code of the duration with which a timer would start in this state."""
        if timer not in self._fresh_codes:
            duration = self._fresh_duration(timer)
            self._fresh_codes[timer] = timer.timeout.encode(duration) if isinstance(duration, Duration) else NO_DURATION
        return self._fresh_codes[timer]

    def duration_error(self, timer: RuleTimer) -> ModelFault:
        rule = timer.timeout.rule
        return ModelFault(f"the duration of {rule.name}: {self._fresh_duration(timer)}", rule.position)

    def _fresh_duration(self, timer: RuleTimer) -> Duration | str:
        """Return the duration in ticks, or what is wrong with it."""
        function: Any = timer.timeout.function
        keys = [argument.value for argument in timer.arguments]
        try:
            shortest, longest = parse_duration(self._steps.evaluate(lambda model: function(model, *keys), self.state))
        except EndlessRange as error:
            return f"{error.problem}; {error.remedy}"
        except (ModelFault, ModelMistake) as error:
            return error.problem

        tick = self._clock.resolution
        for end in (shortest, longest):
            if end % (tick * timer.stretch.grain):
                return f"{end} is no multiple of the resolution {tick}; give a smaller {RESOLUTION}="
        stretched = timer.stretch.of(Duration(shortest // tick, longest // tick))
        if max(longest // tick, stretched.longest) > timer.timeout.most:
            return f"{longest} is more than {timer.timeout.most} ticks; limit it with min(...)"
        return stretched

    def is_random(self, timer: RuleTimer) -> bool:
        """Return whether chance can separate two expiries by more than a message takes."""
        if not timer.timeout.can_tie:
            return False
        return not timer.timeout.has_deadline or timer.stretch.is_wider(self.duration(timer), self._clock.latency)

    def expiry(self, timer: RuleTimer) -> Expiry:
        """Return the one way in which a running timer can expire."""
        shortest, longest = self.duration(timer)
        waited = self.waited(timer)
        if waited < shortest:
            return Expiry.EARLY

        rivals = filter(timer.ties_with, self._clock.timers.values())
        is_tie = self.is_random(timer) and any(self.read(rival.timeout.recent, rival.indices) for rival in rivals)
        if waited == 0 < longest:
            return Expiry.TOGETHER_AT_ONCE if is_tie else Expiry.AT_ONCE
        return Expiry.TOGETHER if is_tie else Expiry.ON_TIME

    @cached_property
    def has_due_timer(self) -> bool:
        timers = (timer for timer in self._clock.timers.values() if timer.timeout.has_deadline)
        due = (timer for timer in timers if self.waited(timer) >= self.duration(timer).longest)
        return any(self._is_enabled(timer, self._steps.attempt) for timer in due)

    # Messages.

    def in_transit(self, network: str) -> Plain:
        """Return all messages of a network, in the form of ``TimedLinks.older``."""
        if self._model.networks[network].order is FIFO:
            return tuple(tuple(map(len, row)) for row in self.values[network])
        return self.values[network]

    def ages(self, network: str) -> Iterator[tuple[Link, tuple[int, ...]]]:
        """Yield the links that hold messages, with the ages of these. None exceeds the latency."""
        links = self._clock.links[network]
        for source, row in enumerate(self.values[network]):
            for target in compress(range(len(row)), row):
                link = source, target
                count = len(row[target])
                if links.ages:
                    yield link, (*self.read(links.ages, link), *[0] * count)[:count]
                else:
                    older = (self.values[name][source][target] for name in links.older)
                    counts = [held if isinstance(held, int) else len(held) for held in takewhile(bool, older)]
                    yield link, tuple(sum(held > place for held in counts) for place in range(count))

    @cached_property
    def due_links(self) -> set[tuple[str, Link]]:
        """The links with a due message that can be received."""
        due = set()
        for rule in self._model.rules:
            if rule.network is None or not self._clock.must_be_received(rule):
                continue
            for step in self._steps.steps(self.state, [rule]):
                target, source, message = step.arguments[:3]
                link = indices_of((source, target))
                is_due = self._is_due(rule.network, link, message.value)
                if is_due and type(self._steps.attempt(self.state, step)) is not Disabled:
                    due.add((rule.network, link))
        return due

    @cached_property
    def due_ends(self) -> set[tuple[Plain, ...]]:
        """The ends of those links for which time waits, since no other network stalls between them."""
        due = (ends_of(self._model, network, link) for network, link in self.due_links)
        return {ends for ends in due if not any(self.read(*stall) for stall in stalls_between(self._model, ends))}

    def _is_due(self, network: str, link: Link, message: Plain) -> bool:
        links = self._clock.links[network]
        if self.read(links.stall, link):
            return False
        if links.ages and self._model.networks[network].order is not FIFO:
            aged = zip(self.read(network, link), self.read(links.ages, link), strict=False)
            return (message, self._clock.latency) in aged
        if links.ages:
            return self._clock.latency in self.read(links.ages, link)
        if not links.older:
            return True
        oldest = self.read(links.older[-1], link)
        return oldest > 0 if isinstance(oldest, int) else message in oldest

    # Time.

    def countdowns(self) -> Iterator[tuple[str, Sequence[int]]]:
        """Yield the places of the stalls, and of the chances of a tie, that have not ended."""
        for timer in self._clock.timers.values():
            if timer.timeout.can_tie and self.read(timer.timeout.recent, timer.indices):
                yield timer.timeout.recent, timer.indices
        for links in self._clock.links.values():
            for source, row in enumerate(self.values[links.stall]):
                yield from ((links.stall, (source, target)) for target, left in enumerate(row) if left)

    def _real_time_left(self) -> Iterator[int]:
        """Yield the ticks until the end of each stall, chance of a tie, latency, and limit on an outage."""
        clock = self._clock
        yield from (self.read(*countdown) for countdown in self.countdowns())
        if clock.latency:
            for network in clock.links:
                yield from (clock.latency - age for _, ages in self.ages(network) for age in ages)
        limit = clock.leader_within
        if limit is not None and self.values[LEADERLESS_TICKS] != AFTER_TIE and self.is_owed_a_leader:
            yield limit + 1 - self.values[LEADERLESS_TICKS]

    @cached_property
    def next_deadline(self) -> int | None:
        """The ticks until the next time runs out, if any does. If one tick can pass, so can all of these."""
        running = filter(self.counts, self._clock.timers.values())
        left = (self.duration(timer).longest - self.waited(timer) for timer in running)
        return min(filter(None, chain(left, self._real_time_left())), default=None)

    @cached_property
    def waiting_clocks(self) -> set[int | None]:
        """The nodes on whose clocks something waits, and None if something waits for real time."""
        clocks = {timer.node for timer in self._clock.timers.values() if self.runs(timer)}
        return clocks | {None} if any(self._real_time_left()) else clocks

    @cached_property
    def is_owed_a_leader(self) -> bool:
        try:
            return bool(self._steps.evaluate(is_owed_a_leader, self.state))
        except ModelFault:  # an error in ``is_leader`` must not stop the count
            return True
