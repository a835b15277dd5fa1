"""Runs in which some timers expire, and some processes are silent. ``patience.py`` measures them.

Time jumps from one expiry to the next, and each timer takes its longest duration. The processes that are not silent
answer at once. The steps are the model's own Python, in a copy without bounds.
"""

from collections.abc import Callable, Collection, Hashable, Iterator, Sequence
from contextlib import contextmanager, suppress
from math import inf
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.checking.lifted.linear_numbers import NotLinear
from conclave.checking.lifted.stepper import TypeTooSmall
from conclave.language.classes.model_state import sent_messages
from conclave.language.data.types import OutOfRange, Plain
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.durations import with_entry
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers, skip_ticks
from conclave.semantics.interpreter.clocked_steps import ClockedSteps
from conclave.semantics.interpreter.growth import growth_between, numbers_of, with_numbers
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.remembering import RememberingInterpreter

_MAX_REACTIONS = 60
"""To one expiry. Five nodes that all answer each other need fewer, so more are a loop."""


class Silence(NamedTuple):
    """The ``timers`` that expire, the ``processes`` that hear nothing, and the target and source of a stalled link."""

    timers: Sequence[RuleTimer]
    processes: Collection[Plain] = ()
    link: tuple[Plain, ...] = ()


def link_of(receipt: Step) -> tuple[Plain, ...]:
    return tuple(end.value for end in receipt.arguments[:2])


class Event(NamedTuple):
    """The ``state`` after a ``delay``, the expiry of a ``timer``, and all reactions to it.

    timer: None at the start, and if only a ``Timer`` has gone down.
    left: the ticks until each running timer expires.
    links: those on which the expiry has sent.
    reactions: their methods.
    """

    state: State
    left: tuple[tuple[RuleTimer, int], ...] = ()
    timer: RuleTimer | None = None
    delay: int = 0
    links: tuple[Hashable, ...] = ()
    reactions: frozenset[str] = frozenset()

    @property
    def running(self) -> tuple[RuleTimer, ...]:
        return tuple(timer for timer, _ in self.left)


class Loop:
    """Events whose last differs from the first in numbers alone. The same timers run in both."""

    def __init__(self, model: Model, events: Sequence[Event]) -> None:
        self.events = events
        self._model = model
        self._period = sum(event.delay for event in events[1:])
        before = dict(events[0].left)
        self._slower = {timer: ticks for timer, ticks in events[-1].left if ticks != before[timer]}
        waits = self._slower.items()
        rounds = (ticks // self._period - 1 if before[timer] - ticks == self._period else 0 for timer, ticks in waits)
        self.most_rounds = min(rounds, default=inf)
        """Those that fit before a slower timer expires."""

    @property
    def periods(self) -> set[tuple[str, int]]:
        """If a number grows, each method of the loop, with the ticks of a round."""
        if self.events[0].state == self.events[-1].state:
            return set()
        reactions = (method for event in self.events[1:] for method in event.reactions)
        expiries = (event.timer.timeout.rule.method for event in self.events[1:] if event.timer)
        return {(method, self._period) for method in (*reactions, *expiries)}

    def state_after(self, rounds: Any) -> State:
        model = self._model
        last = self.events[-1].state
        numbers = zip(numbers_of(model, last), growth_between(model, self.events[0].state, last), strict=True)
        return with_numbers(model, last, [number + growth * rounds for number, growth in numbers])

    def after(self, rounds: int) -> Event:
        """Return one event that stands for so many further rounds."""
        last = self.events[-1]
        delay = rounds * self._period
        left = tuple((timer, ticks - delay if timer in self._slower else ticks) for timer, ticks in last.left)
        return last._replace(state=self.state_after(rounds), left=left, delay=delay)


class SilentRuns:
    """``on_reaction`` gets the process, the step, and the states around it. ``extensible``: see ``TypeTooSmall``."""

    def __init__(
        self,
        lifted: Model,
        rules: Sequence[Rule],
        extensible: Collection[str],
        on_reaction: Callable[[Plain, Step, State, State], None],
    ) -> None:
        self.model = lifted
        self.interpreter = Interpreter(lifted)
        self._remembering = RememberingInterpreter(lifted)
        self._is_linear = False
        self._extensible = extensible
        self._on_reaction = on_reaction

        clock = timing_of(lifted)
        self._reactions = [rule for rule in rules if rule.expiry is None]
        names = {rule.name for rule in rules}
        self._has_leases = any(timer.variable not in clock.variables for timer in bound_timers(lifted))
        self.timers: dict[Plain, list[RuleTimer]] = {}
        """By process. Those of no process may belong to one or to several, so None has all, and each is its own."""

        # Between events, links are empty and each timer seems to have waited, so that a restart shows.
        self.transient = {name: lifted.variables[name].first for name in (*clock.variables, *lifted.networks)}
        for timer in clock.timers.values():
            if timer.timeout.rule.name in names:
                self.timers.setdefault(timer.process and timer.process.value, []).append(timer)
                if timer.process is None:
                    self.timers[timer] = [timer]
                self.transient[timer.timeout.waited] = with_entry(
                    self.transient[timer.timeout.waited], timer.indices, 1
                )

    @property
    def _clocked(self) -> ClockedSteps:
        clocked = (self.interpreter if self._is_linear else self._remembering).clocked
        assert clocked is not None
        return clocked

    @contextmanager
    def with_linear_numbers(self) -> Iterator[None]:
        """Such numbers note their comparisons, so each step is executed. The block ends if they cannot follow one."""
        self._is_linear = True
        try:
            with suppress(NotLinear):
                yield
        finally:
            self._is_linear = False

    def start(self, state: State, silence: Silence) -> Event:
        return self._settled(Event(state), silence)

    def after(self, event: Event, silence: Silence) -> Event | None:
        """Return the next event; None if no timer runs, or its step fails."""
        timer, delay = min(event.left, key=lambda pair: pair[1], default=(None, 0))
        state = event.state
        if self._has_leases:  # a guard may read any of their values
            if timer is None or delay > 1:
                timer = None
                delay = 1
            self.model.load(state)
            skip_ticks(self.model, delay)
            state = self.model.dump()

        left = tuple((other, ticks - delay) for other, ticks in event.left if other is not timer)
        if timer is None:
            return self._settled(Event(state, left, None, delay), silence) if delay else None
        for arguments in reversed(timer.draws):  # the largest draw is mostly the longest wait
            if (expired := self.take(state, Step(timer.timeout.rule.name, arguments))) is not None:
                links = tuple((sent.network, sent.target) for sent in sent_messages(self.model))
                return self._settled(Event(expired, left, timer, delay, links), silence)
        return None

    def take(self, state: State, step: Step) -> State | None:
        """Take a step without regard to the clock."""
        check_deadlines()
        obstacle = self._clocked.attempt(state, step)
        if isinstance(obstacle, OutOfRange) and obstacle.type.size_name in self._extensible:
            raise TypeTooSmall(obstacle.type.size_name)
        return self.model.dump() if obstacle is None else None

    def choices(self, state: State, rule: Rule) -> Iterator[State]:
        """Yield all successors by a rule, of which a run takes only the first."""
        return filter(None, (self.take(state, step) for step in self.interpreter.steps(state, [rule])))

    def without_messages(self, state: State) -> State:
        return tuple(self.transient.get(name, value) for name, value in zip(self.model.variables, state, strict=True))

    def _settled(self, event: Event, silence: Silence) -> Event:
        states = [event.state]
        taken = set()
        while len(states) < _MAX_REACTIONS:
            reaction = next((found for found in self._react(states[-1], silence) if found[-1] not in states), None)
            if reaction is None:
                break
            if not self._is_linear:
                self._on_reaction(*reaction)
            _, step, _, successor = reaction
            states.append(successor)
            taken.add(step.rule)

        reacted = self._clocked.moment(states[-1])
        going_on = {timer: ticks for timer, ticks in event.left if reacted.waited(timer)}
        now = self._clocked.moment(self.without_messages(states[-1]))
        running = filter(now.runs, silence.timers)
        left = tuple((timer, going_on.get(timer, now.duration(timer).longest)) for timer in running)
        methods = frozenset(rule.method for rule in self._reactions if rule.name in taken)
        return event._replace(state=now.state, left=left, reactions=methods)

    def _react(self, state: State, silence: Silence) -> Iterator[tuple[Plain, Step, State, State]]:
        for rule in self._reactions:
            for step in self.interpreter.steps(state, [rule]):
                actor = None if rule.actor is None else step.arguments[rule.actor].value
                is_silent = actor in silence.processes or (rule.network and link_of(step) == silence.link)
                if not is_silent and (successor := self.take(state, step)) is not None:
                    yield actor, step, state, successor
