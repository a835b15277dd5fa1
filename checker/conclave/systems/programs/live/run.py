"""One live run: its state, the steps that it can take, and the properties that it has violated.

A driver (``sweep.py``, ``swarm.py``) offers steps to ``LiveRun.take``. Starts, arrivals, timeouts and ticks go the
quick way, through the ``EventQueue``. Faults go through the interpreter, and so does a step that fails on the quick
way, after the queue is restored from the last checkpoint. Invariants are checked after each step; those that depend
only on the leaders, after each change of these. Steps are recorded as ``Choice``, so that another run can follow them.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import starmap
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Disabled, ModelFault
from conclave.language.data.sizes import Overflow
from conclave.language.data.types import Plain
from conclave.language.isolation import ends_outage
from conclave.language.model import Rule, State
from conclave.language.network import FIFO
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.results.refutation import is_in_scope
from conclave.semantics.traces.replay import rule_signature
from conclave.specs.election import uniqueness, validity
from conclave.systems.programs.live.binding import LiveSystem
from conclave.systems.programs.live.events import Queues

_RECEIVER, _SOURCE, _MESSAGE = range(3)
"""Places among the arguments of a rule on messages."""

Leadership = tuple[tuple[int, int] | None, ...]
"""For each node that is alive, the number of its leader plus 1 (or 0), and its term."""


class Choice(NamedTuple):
    """A step in a form that another run can take, in which messages have other numbers.

    values: the arguments; in place of a message, its position on the link, or by its text if the link has no order.
    """

    rule: str
    values: tuple[Plain, ...]


class Rules:
    """The rules of a live model, by their part in a run."""

    def __init__(self, model: LiveSystem) -> None:
        self.model = model
        self.interpreter = Interpreter(model)
        self.by_name = {rule.name: rule for rule in model.rules}
        self.signatures = {rule.name: rule_signature(model, rule) for rule in model.rules}
        self.queues = Queues.of(model)
        self.initial = next(model.initial_states())

        regular = [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]
        self.tick = next(rule for rule in regular if rule.timing is Pace.TICK)
        self.urgent = [rule for rule in regular if rule.timing is Pace.PROMPT]
        self.optional = [rule for rule in model.rules if rule is not self.tick and rule not in self.urgent]
        """Faults, and the steps that end them."""
        self.regular = {rule.name for rule in (self.tick, *self.urgent)}
        self.step = cache(self._new_step)

    def is_of_leaders(self, prop: Property) -> bool:
        """Return whether a property depends only on who is alive, who leads, and in which term."""
        return prop.function is uniqueness or (prop.function is validity and not self.model._constants.has_rightful)

    def link_of(self, step: Step) -> tuple[int, ...]:
        """Return the receiver and the sender of the message that a step takes, if it takes one."""
        if self.by_name[step.rule].network is None:
            return ()
        return step.arguments[_RECEIVER].value, step.arguments[_SOURCE].value

    def _new_step(self, rule: str, values: tuple[Plain, ...]) -> Step:
        pairs = zip(self.signatures[rule], values, strict=True)
        return Step(rule, tuple(Argument(name, typ, value) for (name, typ), value in pairs))


class Gap(NamedTuple):
    """A time without a leader and without a fault. It ``is_open`` if it has not ended after so many ``steps``."""

    ticks: int
    steps: int
    is_open: bool


class Gaps:
    """The times without a leader of one run. ``longest`` is among those that a leader has ended."""

    def __init__(self) -> None:
        self.longest: Gap | None = None
        self.since: int | None = None

    def open(self, now: int, steps: int) -> Gap | None:
        return None if self.since is None else Gap(now - self.since, steps, is_open=True)

    def note(self, system: LiveSystem, leaders: Sequence[int], now: int, steps: int, follows_fault: bool) -> None:
        """Follow a change of the leaders, or a fault."""
        if any(ends_outage(system, i) for i in leaders):
            ticks = 0 if self.since is None else now - self.since
            if self.longest is None or ticks > self.longest.ticks:
                self.longest = Gap(ticks, steps, is_open=False)
            self.since = None
        elif not system._is_leaderless():
            self.since = None
        elif follows_fault or self.since is None:
            self.since = now


class LiveRun:
    """A run from the initial state, which grows by ``take``.

    ``violations`` has, by the name of a property, the number of steps after which it is first violated.

    is_interpreted: whether the interpreter takes all steps, and not only faults and what is unusual.
    """

    def __init__(self, rules: Rules, properties: Sequence[Property], is_interpreted: bool = False) -> None:
        self.rules = rules
        self.queue = rules.queues.new_queue(rules.urgent)
        self.steps: list[Step] = []
        self.choices: list[Choice] = []
        self.last_outcome: StepOutcome | None = None
        """That of the last step that the interpreter has taken."""
        self.now = 0
        """The ticks that have passed in steps that are no faults."""
        self.violations: dict[str, int] = {}
        self.is_over = False
        self.leadership: Leadership = ()
        self._leaders: list[int] = []
        self.first_leader: int | None = None
        """The number of steps after which some node first leads."""
        self.gaps = Gaps()

        self._properties = properties
        self._invariants = [prop for prop in properties if prop.scope is Scope.ALWAYS]
        self._other_invariants = [prop for prop in self._invariants if not rules.is_of_leaders(prop)]
        self._is_interpreted = is_interpreted
        self._load(rules.initial)
        self._check_invariants(_leadership(self.queue.system), follows_fault=True)

    def _load(self, state: State) -> None:
        self.queue.load(state)
        self._checkpoint = state
        self._since_checkpoint: list[tuple[Rule, tuple[Plain, ...]]] = []

    @property
    def state(self) -> State:
        if self._since_checkpoint:
            self._checkpoint = self.queue.dump()
            self._since_checkpoint = []
        return self._checkpoint

    @property
    def open_gap(self) -> Gap | None:
        return self.gaps.open(self.now, len(self.steps))

    def leaders(self) -> list[int]:
        return self._leaders

    def is_led(self) -> bool:
        """Return whether some node leads that ends a time without a leader."""
        return any(ends_outage(self.queue.system, i) for i in self._leaders)

    def urgent_steps(self) -> Iterator[Step]:
        """Yield the starts, arrivals and timeouts that may be enabled. Time passes only if none is."""
        return starmap(self.rules.step, self.queue.pending())

    def steps_of(self, rule: Rule) -> list[Step]:
        return list(self.rules.interpreter.steps(self.state, [rule]))

    def is_spent(self, fault: Rule) -> bool:
        """Return whether a fault has used up its budget. The interpreter takes as long as a step to say so."""
        counter = fault.counter or f"{fault.bound}_left"
        is_counted = fault.is_bounded and counter in self.rules.model.variables
        return is_counted and getattr(self.queue.system, counter) == 0

    def is_enabled(self, step: Step) -> bool:
        return self.rules.interpreter.perform(self.state, step) is not None

    def ticks_to_next_alarm(self) -> int | None:
        return self.queue.system._ticks_to_next_alarm()

    def pass_time(self, ticks: int) -> bool:
        """Let so many ticks pass, or fewer if something expires earlier. Return whether that was enabled."""
        count = min(ticks, self.ticks_to_next_alarm() or ticks)
        if count > 1 and self.rules.model._constants.has_timed_views and self._changes_within(count - 1):
            count = bisect_left(range(count), True, lo=1, key=self._changes_within)  # a lease ends without any event
        return self.take(self.rules.step(self.rules.tick.name, (count,)))

    def _changes_within(self, ticks: int) -> bool:
        system: Any = self.queue.system
        readings = system.stopwatch
        system.stopwatch = [max(reading - ticks, 0) for reading in readings]
        try:
            return _leadership(system) != self.leadership
        finally:
            system.stopwatch = readings

    def follow(self, choice: Choice) -> bool:
        """Take a step of another run, and return whether it was enabled."""
        rule = self.rules.by_name.get(choice.rule)
        if rule is None:
            return False

        values = list(choice.values)
        if rule.network is not None:
            link = self._link(rule.network, values)
            if values[_MESSAGE] >= len(link):
                return False
            values[_MESSAGE] = link[values[_MESSAGE]]
        return self.take(self.rules.step(rule.name, tuple(values)))

    def take(self, step: Step) -> bool:
        """Take a step if it is enabled, and return whether it was."""
        check_deadlines()
        if self.is_over:
            return False
        choice = self.choice_of(step)
        if not self._take_directly(step) and not self._interpret(step):
            return False

        self.choices.append(choice)
        self.steps.append(step)
        if step.rule == self.rules.tick.name:
            self.now += choice.values[0]
        if self.is_over:
            self.violations[NO_MODEL_ERROR.name] = len(self.steps)
        else:
            self._check_invariants(self._leadership_after(choice), follows_fault=step.rule not in self.rules.regular)
        return True

    def _leadership_after(self, choice: Choice) -> Leadership:
        """The step of a process changes no view but its own."""
        system = self.queue.system
        if choice.rule not in self.rules.regular or choice.rule == self.rules.tick.name or not self.leadership:
            return _leadership(system)
        i = choice.values[0]
        if i >= len(self.leadership):
            return self.leadership
        local = self.queue.local(i)
        if not local.is_running:  # it has ended after a SIGTERM
            return _leadership(system)
        view = 0 if local.leader is None else local.leader + 1, local.term
        return *self.leadership[:i], view, *self.leadership[i + 1 :]

    def _take_directly(self, step: Step) -> bool:
        rule = self.rules.by_name[step.rule]
        if self._is_interpreted or step.rule not in self.rules.regular:
            return False
        if rule is self.rules.tick and self.queue.pending():
            return False

        values = tuple([argument.value for argument in step.arguments])
        try:
            self.queue.take(rule, values)
        except Disabled, ModelFault:  # This is rare, and the steps of processes are not executed again.
            self.queue.load(self._checkpoint)
            for earlier in self._since_checkpoint:
                self.queue.take(*earlier)
            return False
        self._since_checkpoint.append((rule, values))
        return True

    def _interpret(self, step: Step) -> bool:
        outcome = self.rules.interpreter.perform(self.state, step)
        if outcome is None:
            return False
        self.last_outcome = outcome
        if outcome.state is None:
            self.is_over = True
        else:
            self._load(outcome.state)
        return not isinstance(outcome.fault, Overflow)  # messages pile up; that is a limit of the run, and no error

    def end(self) -> None:
        """Check the properties of quiescent and terminal states, if this state is one."""
        for prop in self._properties:
            if prop.scope is Scope.ALWAYS or self.is_over:
                continue
            if not self._holds(prop) and is_in_scope(self.rules.interpreter, prop, self.state):
                self.violations.setdefault(prop.name, len(self.steps))
        self.is_over = True

    def choice_of(self, step: Step) -> Choice:
        values = [argument.value for argument in step.arguments]
        network = self.rules.by_name[step.rule].network
        if network is not None:
            values[_MESSAGE] = self._link(network, values).index(values[_MESSAGE])
        return Choice(step.rule, tuple(values))

    def _link(self, network: str, values: Sequence[Plain]) -> Sequence[int]:
        model = self.rules.model
        link = self.queue.link(network, values[_SOURCE], values[_RECEIVER])
        if model.networks[network].order is FIFO:
            return link
        return sorted(link, key=lambda number: repr(model._tables.numbering.messages[number].value))

    def _check_invariants(self, leadership: Leadership, follows_fault: bool) -> None:
        before = self.leadership
        self.leadership = leadership
        is_unchanged = bool(before) and self.leadership == before
        if follows_fault or not is_unchanged:
            self._note_leaders(follows_fault)

        for prop in self._other_invariants if is_unchanged else self._invariants:
            if not self._holds(prop):
                self.violations.setdefault(prop.name, len(self.steps))

    def _note_leaders(self, follows_fault: bool) -> None:
        self._leaders = [i for i, view in enumerate(self.leadership) if view is not None and view[0] == i + 1]
        if self._leaders and self.first_leader is None:
            self.first_leader = len(self.steps)
        if self.leadership:
            self.gaps.note(self.queue.system, self._leaders, self.now, len(self.steps), follows_fault)
        else:
            self.gaps.since = None

    def _holds(self, prop: Property) -> bool:
        try:
            return bool(prop.function(self.queue.system))
        except ModelFault:  # the replay makes a model error of it
            return False


def _leadership(model: LiveSystem) -> Leadership:
    try:
        return tuple([(model._leader_number(i), model.term_of(i)) if model.alive[i] else None for i in model.Node])
    except ModelFault:  # the property that reads it fails, too
        return ()
