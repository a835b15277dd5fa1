"""The pending events of a live run, and a quick way to take one.

Starts, arrivals, timeouts and ticks are nearly all steps. For these, the methods of the model run on plain lists,
without the interpreter, the checks of types, and the table of steps. So there is no second statement of the rules.
"""

from functools import cache, cached_property
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.base.errors import Disabled
from conclave.language.data.types import MapType, Plain, Type
from conclave.language.model import Rule, State
from conclave.language.network import FIFO
from conclave.language.timers import bound_timers
from conclave.semantics.interpreter.subject import SubjectInterface
from conclave.systems.actors.local import EventOutcomes, LocalState
from conclave.systems.actors.model import MESSAGE, START, TIMEOUT, ActorSystem
from conclave.systems.actors.process import ActorEvent, EventKind
from conclave.systems.actors.tables import LEADER, RIGHTFUL, RUNNING, TERM, TIMED, TIMERS
from conclave.systems.programs.constants import LEADER as TIMED_LEADER
from conclave.systems.programs.constants import LISTENS, SPAN
from conclave.systems.programs.links import RESET
from conclave.systems.programs.live.binding import ALARM, LiveSystem, LiveTables
from conclave.systems.programs.machine.packets import Alarm

_EVENTS = {START: EventKind.START, MESSAGE: EventKind.MESSAGE, TIMEOUT: EventKind.TIMEOUT}


class _Links:
    """The operations of a ``Network`` that the steps of processes use."""

    def __init__(self, model: LiveSystem, name: str, queues: list[list[tuple[int, ...]]]) -> None:
        self._model = model
        self._capacity = model.networks[name].capacity
        self._is_fifo = model.networks[name].order is FIFO
        self.queues = queues

    def count(self, source: int, target: int) -> int:
        return len(self.queues[source][target])

    def between(self, source: int, target: int) -> tuple[int, ...]:
        return self.queues[source][target]

    def send(self, source: int, target: int, message: int) -> None:
        if not self._model.gets_through(source, target):
            return
        queue = (*self.queues[source][target], message)
        if len(queue) > self._capacity:
            raise Disabled
        self.queues[source][target] = queue if self._is_fifo else tuple(sorted(queue))

    def arriving(self, source: int, target: int) -> tuple[int, ...]:
        queue = self.queues[source][target]
        return queue[:1] if self._is_fifo else tuple(dict.fromkeys(queue))

    def remove(self, source: int, target: int, message: int) -> None:
        if message not in self.arriving(source, target):
            raise Disabled
        queue = list(self.queues[source][target])
        queue.remove(message)
        self.queues[source][target] = tuple(queue)


class _DirectSteps(ActorSystem):
    """Stands behind the rules of programs, and asks the process in place of the table."""

    if TYPE_CHECKING:
        _tables: ClassVar[LiveTables]
        _last_event: EventOutcomes

    def _take(self, i: int, kind: int, payload: int, sender: int, way: int) -> None:
        numbering = self._tables.numbering
        local = numbering.states[self.actor[i]]
        if local.is_running == (kind == START):
            raise Disabled

        content: Any = None
        if kind == MESSAGE:
            content = numbering.messages[payload]
        elif kind == TIMEOUT:
            content = Alarm.wait
        now = numbering.behavior.time_at(local, self._reading(i))
        event = ActorEvent(_EVENTS[kind], content, sender, self._environment(i), now, way)
        self._last_event = numbering.behavior.step(local, event)
        outcome = self._last_event.outcomes[0]
        if outcome.after is None or not outcome.after.is_running:
            raise Disabled

        if outcome.after.machine.listens != local.machine.listens:
            vars(self)["_status"].cache_clear()
        numbering.number(outcome)
        self.actor[i] = numbering.numbers[outcome.after]
        for _, left in outcome.ticks:
            self._set_ticks(i, ALARM, left)
        for target, message in outcome.sent:
            self._post(i, target, numbering.numbers[message])


class _PlainSystem(LiveSystem):
    """Stands before the rules, and reads local states in place of the tables about them."""

    if TYPE_CHECKING:
        _states: list[LocalState]
        _timer_names: set[str]

    def _view(self, i: int, field: int) -> int:
        local = self._states[self.actor[i]]
        if field == RUNNING:
            return local.is_running
        if field == LEADER:
            return 0 if local.leader is None else local.leader + 1
        if field == TERM:
            return local.term
        if field == TIMERS + ALARM and local.timers.get(Alarm.wait):
            return TIMED
        return local.is_rightful if field == RIGHTFUL else ActorSystem._view(self, i, field)

    def _machine(self, i: int, field: int) -> int:
        view = self._states[self.actor[i]].machine
        if field == SPAN:
            return view.span
        return view.listens if field == LISTENS else self._constants._machine(self.actor[i])[field]

    def _timed_view(self, i: int, field: int) -> int:
        local = self._states[self.actor[i]]
        if local.move is not None and local.move.event.now == local.machine.span - self.stopwatch[i]:
            return self._view(i, LEADER if field == TIMED_LEADER else TERM)  # no time has passed since its step
        return super()._timed_view(i, field)

    def _left(self, i: int, timer: int) -> int:
        return self.timer[i][timer] if i < self.n else self.party_timer[i - self.n][timer]

    def _is_due(self, i: int, timer: int) -> bool:
        return bool(self._states[self.actor[i]].timers) and self._left(i, timer) == 0

    def _is_resetting(self, source: int, target: int) -> bool:
        return RESET in self.tcp.between(source, target)

    def _skip_ticks(self, count: int) -> None:
        for name in self._timer_names:
            vars(self)[name] = _counted_down(vars(self)[name], count)


def _counted_down(timers: Any, count: int) -> Any:
    return [_counted_down(one, count) for one in timers] if type(timers) is list else max(timers - count, 0)


class EventQueue:
    """One state, which its steps change in place. Properties can read ``system`` like any model."""

    steady: ClassVar[tuple[str, ...]] = ("is_up", "is_paused", "_is_active", "_status")
    """Only faults and their ends change the answers of these methods. Resets and ports change the last, too."""

    def __init__(self, model: LiveSystem, cls: type[_PlainSystem], urgent: list[Rule]) -> None:
        self.system = object.__new__(cls)
        self._values = vars(self.system)
        self._values.update(vars(model))
        self._values.update({name: cache(getattr(self.system, name)) for name in self.steady})
        self._urgent = urgent
        self._pending: list[tuple[str, tuple[int, ...]]] | None = None
        self._loaded: State | None = None
        """The state that was loaded, until a step changes it."""

    def load(self, state: State) -> None:
        system = self.system
        for k, (name, typ) in enumerate(system.variables.items()):
            if self._loaded is None or self._loaded[k] is not state[k]:
                value = _thawed(typ, state[k])
                self._values[name] = _Links(system, name, value) if name in system.networks else value

        self._loaded = state
        self._pending = None
        for name in self.steady:
            self._values[name].cache_clear()

    def dump(self) -> State:
        return tuple(_frozen(self._values[name]) for name in self.system.variables)

    def local(self, i: int) -> LocalState:
        return self.system._states[self.system.actor[i]]

    @property
    def last_event(self) -> EventOutcomes:
        """What the last process that has taken a step here did in it."""
        event: EventOutcomes = self._values["_last_event"]
        return event

    def link(self, network: str, source: int, target: int) -> tuple[int, ...]:
        links: _Links = self._values[network]
        return links.between(source, target)

    def pending(self) -> list[tuple[str, tuple[int, ...]]]:
        """Return the urgent steps that may be enabled, each as its rule and its arguments, with the seed 0."""
        if self._pending is not None:
            return self._pending

        system: Any = self.system
        states = system._states
        actors = system.actor
        active = [*filter(system._is_active, system.Member)]
        steps = self._pending = []
        for rule in self._urgent:
            if rule.network is not None:
                links = self._values[rule.network]
                for i in active:
                    for j, queues in enumerate(links.queues):
                        if queues[i] and system._may_pass(j, i):
                            steps += [(rule.name, (i, j, message, 0)) for message in links.arriving(j, i)]
            elif rule.name == "on_start":
                steps += [(rule.name, (i, 0)) for i in active if not states[actors[i]].is_running]
            else:
                left = system.timer + system.party_timer
                steps += [(rule.name, (i, ALARM, 0)) for i in active if not left[i][ALARM] and states[actors[i]].timers]
        return steps

    def take(self, rule: Rule, values: tuple[Plain, ...]) -> None:
        """Take an urgent step, or a tick if none is pending.

        ``Disabled`` or a ``ModelFault`` says only that the step is unusual, and leaves the state half changed.
        """
        self._pending = self._loaded = None
        if rule.is_node_step and not self.system._is_active(values[0]):
            raise Disabled
        if rule.network is not None:
            target, source, message = values[:3]
            self._values[rule.network].remove(source, target, message)
            if message == RESET:
                self._values["_status"].cache_clear()
        assert rule.function is not None
        rule.function(self.system, *values)


class Queues(SubjectInterface):
    """Makes the event queues of a live model. This is the implementation for programs."""

    queue_class: ClassVar[type[EventQueue]] = EventQueue
    before: ClassVar[tuple[type, ...]] = (_PlainSystem,)
    behind: ClassVar[tuple[type, ...]] = (_DirectSteps,)
    """The classes that stand before and behind that of the model."""

    model: LiveSystem

    @cached_property
    def _plain_class(self) -> type[_PlainSystem]:
        """A subclass in which variables are ordinary attributes, and parameters are constants."""
        model = self.model
        bound: Any = type(model)
        cls: type[_PlainSystem] = type(bound)(bound.__name__, (*self.before, bound, *self.behind), {})
        members: dict[str, Any] = dict.fromkeys(model.variables) | dict(model.parameters)
        members |= {name: tuple(getattr(model, name)) for name in ("Node", "Member", "Alarm")}
        members["_states"] = model._tables.numbering.states
        members["_timer_names"] = {timer.variable for timer in bound_timers(model)}
        members["is_up"] = _is_up  # the body of a class may not replace these two
        members["__setattr__"] = object.__setattr__
        for name, member in members.items():
            setattr(cls, name, member)
        return cls

    def new_queue(self, urgent: list[Rule]) -> EventQueue:
        return self.queue_class(self.model, self._plain_class, urgent)


def _is_up(system: _PlainSystem, party: int) -> bool:
    if party < system.n:
        return system.alive[party]
    return "party_is_up" not in system.variables or bool(system.party_is_up[party])


def _thawed(typ: Type, value: Plain) -> Any:
    if not isinstance(typ, MapType):
        return value
    elements = [_thawed(typ.element_type, element) for element in value]
    return elements if typ.keys[0] == 0 else dict(zip(typ.keys, elements, strict=True))


def _frozen(value: Any) -> Plain:
    if type(value) is list:
        return tuple(map(_frozen, value))
    if type(value) is dict:
        return _frozen([*value.values()])
    return _frozen(value.queues) if type(value) is _Links else value
