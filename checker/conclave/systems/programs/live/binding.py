"""Binds the model of programs for live runs: with room for any number of states, and with seeds in place of choices.

Such a model is only ever interpreted. Its numbers would not fit into the keys of compiled tables.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.language.classes.bound_rules import Rule, RuleParameter
from conclave.language.classes.model_state import plain_value
from conclave.language.data.types import Plain
from conclave.language.network import ANY
from conclave.language.params import UNLIMITED
from conclave.language.rules import Pace, RuleKind, when
from conclave.language.tables import NumberedType, look_up
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.local import EventOutcomes, LocalState, MoveOutcome
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.numbering import LookupKind, Numbering, TableShape
from conclave.systems.actors.process import ActorEvent, EventKind
from conclave.systems.actors.tables import AFTER, ENABLED, TIMED, TIMERS, WITHIN, Tables
from conclave.systems.programs.behavior import new_modules
from conclave.systems.programs.binder import ProgramBinder
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.live.behavior import MAX_TICKS, SEEDS, LiveBehavior, LiveWorld
from conclave.systems.programs.live.interface import RunBehavior
from conclave.systems.programs.machine.packets import Alarm
from conclave.systems.programs.model import ProgramSystem

ALARM = 0
"""The number of the only timer of a process."""
_MAX_STATES = 1 << 24
_LINK_CAPACITY = 256


@dataclass(frozen=True)
class _SampledType(NumberedType):
    """Numbers that are too many to try. Whoever lists the steps of a state gets the first one."""

    def values(self) -> Iterator[Plain]:
        return iter([self.first])


_SEED = _SampledType(0, SEEDS - 1, str, is_shown=False)
_COUNT = _SampledType(1, MAX_TICKS, str)


class LiveNumbering(Numbering):
    """A numbering that has all the room from the beginning, and so needs no warm-up."""

    def _warm_up(self) -> tuple[int, bool]:
        self._need_timer(Alarm.wait, "timed")
        return 1, True

    def _is_silent(self, unstarted: LocalState, start: MoveOutcome) -> bool:
        return not start.options and super()._is_silent(unstarted, start)  # another seed might send something

    def _note_step(self, local: LocalState, lookup: LookupKind, step: EventOutcomes) -> None:
        """Only give numbers: the shape has room for everything."""
        for outcome in (*step.outcomes, *step.cuts):
            self.number(outcome)

    def number(self, outcome: MoveOutcome) -> None:
        if outcome.after is not None and outcome.after not in self.numbers:
            self.numbers[outcome.after] = len(self.states)
            self.states.append(outcome.after)
        for _, message in outcome.sent:
            self._add_message(message)

    def shape(self, generation: int) -> TableShape:
        size = self.behavior.config.size
        return TableShape(
            states=_MAX_STATES,
            messages=_MAX_STATES,
            timed=frozenset({ALARM}),
            untimed=frozenset(),
            ticks=MAX_TICKS + 1,
            max_outcomes=(2,) * len(LookupKind),  # so that each rule keeps its parameter for the seed
            bursts=((0,) * size,) * size,
            reads_detector=True,
        )


class LiveTables(Tables):
    """The tables of a live model.

    The ``way`` of a step is the seed of its choices. A row has only the first three fields.
    """

    numbering: LiveNumbering
    _last: tuple[int, tuple[LocalState, MoveOutcome | None]] | None = None

    def outcome(self, key: int) -> tuple[LocalState, MoveOutcome | None]:
        if self._last is None or self._last[0] != key:  # a step asks for its row, and then for its messages
            self._last = key, super().outcome(key)
        return self._last[1]

    def _count_ways(self) -> int:
        return SEEDS

    def _require_short_keys(self) -> None:
        """Keys are only ever Python's integers."""

    def _outcome(self, local: LocalState, lookup: LookupKind, event: ActorEvent, choice: int) -> MoveOutcome | None:
        event = event._replace(seed=choice)
        if lookup is LookupKind.RESTART and self._start_has_choices(local, event):
            return MoveOutcome(None, local)  # as in a search, they are left to a step of on_start
        outcomes = self.numbering.outcomes(local, lookup, event)
        return outcomes[choice % len(outcomes)] if outcomes else None

    def _start_has_choices(self, local: LocalState, event: ActorEvent) -> bool:
        return event.kind is EventKind.START and bool(self.behavior.step(local, event).outcomes[0].options)

    def _step(self, key: int) -> list[int]:
        row = [0] * len(self.steps.widths)
        local, outcome = self.outcome(key)
        if outcome is None:
            return row
        if outcome.failure is not None:
            raise outcome.failure

        row[ENABLED] = 1
        row[WITHIN] = outcome.after is not None
        row[AFTER] = self.numbering.numbers[outcome.after or local]
        return row


class LiveSystem(ProgramSystem):
    """Stands before the model's own class, and replaces what depends on the layout of a row."""

    if TYPE_CHECKING:
        _tables: ClassVar[LiveTables]

    def _act(self, i: int, key: int) -> None:
        _, outcome = self._tables.outcome(key)
        if outcome is not None:
            for _, left in outcome.ticks:
                self._set_ticks(i, ALARM, left)
            for target, message in outcome.sent:
                self._post(i, target, self._tables.numbering.numbers[message])

    # Each step reads these dozens of times, so they do without the views of the variables.

    def _view(self, i: int, field: int) -> int:
        return look_up(self._tables.views, plain_value(self, "actor")[i], field)

    def _machine(self, i: int, field: int) -> int:
        return look_up(self._constants.machines, plain_value(self, "actor")[i], field)

    def _left(self, i: int, timer: int) -> int:
        timers = plain_value(self, "timer") + plain_value(self, "party_timer")
        return int(timers[i][timer])

    def __is_lock__(self) -> bool:
        return self._constants.may_be_lock and not self._constants.world.has_followers

    def _ticks_to_next_alarm(self) -> int | None:
        """Return how long nothing expires in a process that is not paused; None if nothing ever does."""
        left = [self._left(i, ALARM) for i in self.Member if not self.is_paused(i)]
        return min(filter(None, [*left, self.tcp_ticks_left]), default=None) or self._ticks_to_violation()

    def _ticks_to_violation(self) -> int | None:
        """Even if no process waits for anything, ``leader_within`` may run out."""
        return self._constants.allowed_ticks + 1 if self._is_counting() else None

    def _does_time_matter(self) -> bool:
        has_alarm = any(self._view(i, TIMERS + ALARM) == TIMED for i in self.Member)
        has_alarm |= self.tcp_ticks_left > 0
        return has_alarm or self._constants.has_timed_views or any(self.is_paused(i) for i in self.Node)


def live_behavior(model: LiveSystem) -> LiveBehavior:
    behavior = model._tables.behavior
    assert isinstance(behavior, LiveBehavior)
    return behavior


def run_behavior(model: ActorSystem) -> RunBehavior:
    behavior = model._tables.behavior
    assert isinstance(behavior, RunBehavior)
    return behavior


def tick(model: LiveSystem, count: int) -> None:
    """Time passes, at most up to the next deadline."""
    when(model._does_time_matter() or model._is_counting())
    when(count <= (model._ticks_to_next_alarm() or MAX_TICKS))
    model._pass_ticks(count)


class LiveBinder(ProgramBinder):
    numbering_class = LiveNumbering
    tables_class = LiveTables
    mixins = (LiveSystem,)
    template: ClassVar[LiveBehavior | None] = None
    """The same programs with fewer faults. A forked process takes over its copy of their libraries and their world."""

    def new_behavior(self, config: ActorConfig, may_crash: Sequence[bool]) -> LiveBehavior:
        live_config = ProgramConfig.of(config, LiveWorld(dict(config.values)))
        template = self.template
        if template is not None and template.config.classes == config.classes:
            live_config.world.learn_from(template.world)
            return LiveBehavior(live_config, may_crash, template.own_modules)
        return LiveBehavior(live_config, may_crash, [new_modules(live_config)] * config.size)

    def link_capacity(self, numbering: Numbering, values: Mapping[str, Any]) -> int:
        return _LINK_CAPACITY

    def specialize(self, rule: Rule, model: ActorSystem) -> Rule | None:
        return for_live_runs(rule, tick, lambda: ProgramBinder.specialize(self, rule, model))


def for_live_runs(rule: Rule, tick: Callable[..., None], specialized: Callable[[], Rule | None]) -> Rule | None:
    """Let the clock's rule pass many ticks at once, and give any other rule a seed in place of its choices."""
    if rule.timing is Pace.TICK and rule.kind is not RuleKind.FAULT:
        return replace(rule, function=tick, parameters=(RuleParameter("count", _COUNT, is_random=False),))

    special = specialized()
    if special is None:
        return None
    parameters = (replace(one, type=_SEED) if one.name == "way" else one for one in special.parameters)
    return replace(special, parameters=tuple(parameters))


def can_run_live(config: ActorConfig) -> bool:
    """Return False for a link that keeps a bit for each possible message, and for parties that are plain actors."""
    values = config.values
    is_monotonic = values["losses"] == values["duplicates"] == UNLIMITED and values["order"] is ANY
    classes: Sequence[type[Actor]] = config.classes
    return not is_monotonic and all(cls.__is_virtual__ for cls in classes)
