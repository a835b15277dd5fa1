"""``NodeTables``: numbers the local states and the messages of a model, and fills each entry when it is first asked.

For example, let node 1 of ``heartbeat.py`` be a follower, and a heartbeat of node 0 its event. The entry has one
outcome: node 1 follows node 0, its timer ``take_over`` starts anew, and it sends nothing.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Disabled, ModelFault, ModelMistake
from conclave.engines.tables.confinement import Confinement, Effect, Values
from conclave.engines.tables.layout import Action, Link, Unfit, layout_of
from conclave.language.data.types import Plain, Type
from conclave.language.data.values import to_view
from conclave.language.model import Model, Rule, State
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.durations import Duration, parse_duration
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.timer_guards import up_to_last_guard

NO_DEADLINE = Duration(0, -1)
"""The duration of a step that only fairness brings about."""

type Running = tuple[tuple[int, Duration], ...]
"""Timers, each with the duration with which it has started."""


@dataclass(frozen=True, eq=False, slots=True)
class Environment:
    """is_up: by process. is_open: by link, whether a message that is sent now enters it."""

    values: Values
    is_up: Sequence[bool]
    is_open: Sequence[bool]


@dataclass(frozen=True, eq=False, slots=True)
class Local:
    """A local state. ``entries`` has its outcomes by event, or by event and environment if they depend on that."""

    process: int
    values: Values
    running: Running
    entries: dict[Any, Sequence[Outcome]] = field(default_factory=dict)


@dataclass(frozen=True, eq=False, slots=True)
class Letter:
    """A message on one link, and the event of its arrival."""

    link: int
    content: Plain


class Outcome(NamedTuple):
    """The result of one choice of a step.

    step: a timeout has the name with which it expires on time. None stands for a change of the environment.
    stopped: the timers that ran, and no longer do.
    started: those that run from now on, or anew.
    environment: the new one, if the step is a fault.
    error: a model error, after which the other fields mean nothing.
    """

    step: Step | None
    local: Local
    stopped: Sequence[int] = ()
    started: Running = ()
    sent: Sequence[Letter] = ()
    environment: Environment | None = None
    error: ModelFault | None = None


type Event = Action | Letter | None
"""None: the environment has changed, and with it perhaps the guard of a timer."""


class NodeTables:
    """The tables of a lifted model. Each method may raise ``Unfit``."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.layout = layout_of(model)
        self.confinement = Confinement(model, self.layout)
        self.locals: dict[tuple[int, Values, Running], Local] = {}
        self.letters: dict[tuple[Link, Plain], Letter] = {}
        self.entry_count = 0
        self._environments: dict[Values, Environment] = {}
        self._running: dict[tuple[int, Values, Environment | None], Running] = {}
        self._link_numbers = {link: k for k, link in enumerate(self.layout.links)}
        self._timer_numbers = {action: k for k, action in enumerate(self.layout.timers)}
        cls: type = type(model)
        self._guards: list[list[tuple[int, list[Callable[[], Any]]]]] = [[] for _ in self.layout.cells]
        for k, action in enumerate(self.layout.timers):
            assert action.rule.function is not None
            guard = up_to_last_guard(cls, action.rule.function)
            self._guards[action.process].append((k, [self._call(guard, choice) for choice in action.choices]))

    def start(self, state: State) -> tuple[list[Local], Environment]:
        """Return the parts of an initial state."""
        of_processes, shared = self.confinement.split(state)
        environment = self._environment(shared)
        return [self._local(k, values, environment, {}) for k, values in enumerate(of_processes)], environment

    def whole(self, locals_: Sequence[Local], environment: Environment) -> State:
        """Return a state in which a predicate can read the variables of the processes and of the environment."""
        return self.confinement.join([local.values for local in locals_], environment.values)

    def typed_values(self, part: Local | Letter) -> Iterator[tuple[Type, Plain]]:
        """Yield the values of a local state, or the content of a message."""
        if isinstance(part, Letter):
            yield self.model.networks[self.layout.links[part.link].network].carries, part.content
            return
        for (name, index), value in zip(self.layout.cells[part.process], part.values, strict=True):
            typ: Any = self.model.variables[name]
            yield typ if index is None else typ.element_type, value

    def outcomes(self, local: Local, event: Event, environment: Environment) -> Sequence[Outcome]:
        """Return one for each choice that is enabled. The process must be up, unless the event is a fault."""
        known = local.entries.get(event)
        if known is None:
            known = local.entries.get((event, environment))
        if known is None:
            check_deadlines()
            self.entry_count += 1
            self.confinement.has_read_environment = event is None or _is_fault(event)
            known = [*self._fill(local, event, environment)]
            local.entries[(event, environment) if self.confinement.has_read_environment else event] = known
        return known

    def _fill(self, local: Local, event: Event, environment: Environment) -> Iterator[Outcome]:
        if event is None:
            yield self._outcome(None, local, Effect(local.values, environment.values, (), ()), environment)
            return
        seen: list[Effect] = []
        is_enabled = False
        for rule, arguments in self._steps(event):
            step = Step(rule.name, arguments)
            call = partial(self._take, rule, arguments)
            try:
                effect = self.confinement.execute(
                    local.process, local.values, environment.values, call, _is_fault(event)
                )
                if isinstance(event, Action) and event in self._timer_numbers:
                    effect = effect._replace(restarted=[*effect.restarted, self._timer_numbers[event]])
                if effect not in seen:
                    seen.append(effect)
                    yield self._outcome(step, local, effect, None if _is_fault(event) else environment)
            except Disabled:
                continue
            except ModelFault as error:
                yield Outcome(step, local, error=error)
            is_enabled = True
        if not is_enabled and not _is_fault(event):
            raise Unfit("a guard keeps a message in its link" if isinstance(event, Letter) else "a guard is unsteady")

    def _steps(self, event: Action | Letter) -> Iterator[tuple[Rule, tuple[Argument, ...]]]:
        if isinstance(event, Action):
            yield from ((event.rule, choice) for choice in event.choices)
            return
        network, source, target = self.layout.links[event.link]
        links = self.model.networks[network]
        for rule, choices in self.layout.receivers.get((network, target), ()):
            types = links.node, links.node, links.carries
            head = tuple(map(Argument, rule.message_names, types, (target, source, event.content)))
            yield from ((rule, (*head, *choice)) for choice in choices)

    def _take(self, rule: Rule, arguments: Sequence[Argument]) -> None:
        model = self.model
        budget = 1 if rule.counter is None else getattr(model, rule.counter)
        if budget == 0:
            raise Disabled
        assert rule.function is not None
        self._call(rule.function, arguments)()
        if rule.counter is not None:
            setattr(model, rule.counter, min(getattr(model, rule.counter), budget - 1))

    def _call(self, function: Callable[..., Any], arguments: Sequence[Argument]) -> Callable[[], Any]:
        return partial(function, self.model, *(to_view(argument.type, argument.value) for argument in arguments))

    def _outcome(self, step: Step | None, before: Local, effect: Effect, same: Environment | None) -> Outcome:
        """``same``: the environment, unless the step may have changed it."""
        environment = same or self._environment(effect.environment)
        kept = {k: duration for k, duration in before.running if k not in effect.restarted}
        after = self._local(before.process, effect.values, environment, kept)
        running = dict(after.running)
        return Outcome(
            step,
            after,
            stopped=[k for k, _ in before.running if k not in running],
            started=tuple((k, duration) for k, duration in after.running if k not in kept),
            sent=[self._letter(link, content) for link, content in effect.sent],
            environment=None if same else environment,
        )

    # The numbering.

    def _local(self, process: int, values: Values, environment: Environment, kept: dict[int, Duration]) -> Local:
        fresh = self._fresh_timers(process, values, environment) if environment.is_up[process] else ()
        key = process, values, tuple((k, kept.get(k, duration)) for k, duration in fresh)
        return self.locals.get(key) or self.locals.setdefault(key, Local(*key))

    def _letter(self, link: Link, content: Plain) -> Letter:
        key = link, content
        return self.letters.get(key) or self.letters.setdefault(key, Letter(self._link_numbers[link], content))

    def _environment(self, values: Values) -> Environment:
        if values not in self._environments:
            model = self.model
            ask = partial(self.confinement.evaluate, None, (), values)
            try:
                is_up = ask(lambda: [model.is_up(process) for process in range(len(self.layout.cells))])
                is_open = ask(lambda: [model.gets_through(link.source, link.target) for link in self.layout.links])
            except (ModelFault, Disabled) as error:  # perhaps for a link that no step uses
                raise Unfit("it is not known of each link whether it works") from error
            self._environments[values] = Environment(values, is_up, is_open)
        return self._environments[values]

    # The timers.

    def _fresh_timers(self, process: int, values: Values, environment: Environment) -> Running:
        """Return the timers whose guards hold, with the durations with which they would start."""
        confinement = self.confinement
        if (running := self._running.get((process, values, None))) is not None:
            return running
        if (running := self._running.get((process, values, environment))) is not None:
            confinement.has_read_environment = True
            return running

        had_read = confinement.has_read_environment
        confinement.has_read_environment = False
        ask = partial(confinement.evaluate, process, values, environment.values)
        enabled = (k for k, guards in self._guards[process] if any(_is_enabled(ask, guard) for guard in guards))
        running = tuple((k, self._duration(self.layout.timers[k], ask)) for k in enabled)
        self._running[process, values, environment if confinement.has_read_environment else None] = running
        confinement.has_read_environment |= had_read
        return running

    def _duration(self, action: Action, ask: Callable[[Callable[[], Any]], Any]) -> Duration:
        timer = action.timer
        if timer is None or not timer.timeout.has_deadline:
            return Duration(0, 0) if action.rule.timing is Pace.PROMPT else NO_DEADLINE
        if timer.duration is not None:
            return timer.duration

        assert timer.timeout.function is not None
        tick = timing_of(self.model).resolution
        try:
            ends = parse_duration(ask(partial(timer.timeout.function, self.model, *(k.value for k in timer.arguments))))
        except (ModelFault, ModelMistake, Disabled) as error:
            raise Unfit(f"the duration of {action.rule.name} is invalid") from error
        if any(end % tick for end in ends) or ends.longest // tick > timer.timeout.most:
            raise Unfit(f"the duration of {action.rule.name} does not fit the ticks")
        return Duration(ends.shortest // tick, ends.longest // tick)


def _is_fault(event: Event) -> bool:
    return isinstance(event, Action) and event.rule.kind is RuleKind.FAULT


def _is_enabled(ask: Callable[[Callable[[], Any]], Any], guard: Callable[[], Any]) -> bool:
    """A timer runs even if its step would fail."""
    try:
        ask(guard)
    except Disabled:
        return False
    except ModelFault:
        return True
    return True
