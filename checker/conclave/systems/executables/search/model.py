"""The model of executable nodes for a search, without time or in ticks, and its binders."""

from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.language import timers
from conclave.language.classes.bound_rules import Rule
from conclave.language.classes.overriding import override
from conclave.language.data.domains import Bool, Map, Range, Uniform
from conclave.language.election import Election
from conclave.language.rules import Pace, RuleKind, fault, rule, when
from conclave.language.tables import NumberedType, Table, look_up
from conclave.language.timers import Ticks, count_down, runs
from conclave.systems.actors.audit import audit_of
from conclave.systems.actors.binder import Binder
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.constants import ActorConstants
from conclave.systems.actors.model import CUT_MESSAGE, MESSAGE, TIMEOUT, ActorSystem, Numbered
from conclave.systems.actors.tables import Tables
from conclave.systems.executables.model import NodeSystem
from conclave.systems.executables.protocol import Timer
from conclave.systems.executables.search.audit import NodeAudit
from conclave.systems.executables.search.behavior import SearchBehavior
from conclave.systems.executables.search.timing import has_holds

Member = ActorSystem.Member

audit_of.register(SearchBehavior, lambda behavior, tables: NodeAudit(tables))


class SearchedNodes(NodeSystem):
    """Stands before the model's own class in a search. Without ticks, the rules of actors are all that it needs."""


class TickConstants(ActorConstants):
    """Adds the ranges of timers, and the stamps that tell the age of a message."""

    def __init__(self, tables: Tables, parameters: Mapping[str, Any]) -> None:
        super().__init__(tables, parameters)
        behavior = tables.behavior
        assert isinstance(behavior, SearchBehavior)
        assert behavior.tick is not None
        self._behavior = behavior
        self._numbering = tables.numbering
        self.slacks = Table(self._slacks, [tables.shape.ticks.bit_length()] * tables.shape.timers, is_total=True)
        """For each state and timer, the ticks by which it may expire early."""

        self.longest_hold = parameters["longest_stall"] // behavior.tick if has_holds(parameters) else 0
        """The ticks for which a stall or a pause may last; 0 for any number."""
        self.stamps = stamps = 1 + parameters["latency"] // behavior.tick
        show = self.types["messages"].describe
        self.types["messages"] = NumberedType(0, tables.shape.messages * stamps - 1, lambda k: show(k // stamps))

    def _slacks(self, number: int) -> list[int]:
        history = self._behavior.history_of(self._numbering.states[number])
        running: Mapping[Any, Timer] = {} if history is None else history.timers
        slack = self._behavior.node_states.slack
        slacks = [slack(running[name]) or 0 if name in running else 0 for name in self._numbering.timers]
        return (slacks + [0] * len(self.slacks.widths))[: len(self.slacks.widths)]


class TickedNodes(SearchedNodes):
    """A timer counts down from its greatest length. A message carries the ``phase`` of its link when it was sent.

    The phase stands still while a stall or a pause holds back a message that is due. The messages behind it do not
    age meanwhile, so the model has some runs too many, which ``fit.has_late_message`` recognizes.
    """

    phase = Map(Member, Map(Member, Range(lambda m: m._constants.stamps)), initial=0)
    stalled = Map(Member, Map(Member, Bool))
    stall_ticks = Map(Member, Map(Member, Ticks(lambda m: max(m._constants.longest_hold, 1))))
    pause_ticks = Map(Election.Node, Ticks(lambda m: max(m._constants.longest_hold, 1)))

    if TYPE_CHECKING:
        _constants: ClassVar[TickConstants]

    @rule(
        i=Member, timer=ActorSystem.Alarm, way=Numbered("TIMEOUT"), draw=Uniform(Numbered("TIMEOUT draws")), fair=None
    )
    def on_timeout_in_range(self, i: int, timer: int, way: int = 0, draw: int = 0) -> None:
        """A timer expires between its least and its greatest length."""
        when(0 < self._left(i, timer) <= look_up(self._constants.slacks, self.actor[i], timer))
        self._expire(i, TIMEOUT, timer, way + self._tables.ways * draw)

    @fault(i=Member, j=Member)
    def slow_link(self, i: int, j: int) -> None:
        """The link from ``i`` to ``j`` stalls: its messages wait."""
        when(not self.stalled[i][j] and self._has_due_message(i, j))  # an earlier stall would allow no other run
        self.stalled[i][j] = True
        self.stall_ticks[i][j] = self._constants.longest_hold

    @rule(i=Member, j=Member, by=None)
    def slow_link_recovers(self, i: int, j: int) -> None:
        """The stall ends."""
        when(self.stalled[i][j])
        self.stalled[i][j] = False
        self.stall_ticks[i][j] = 0

    @override
    def pause(self, i: int) -> None:
        super().pause(i)
        self.pause_ticks[i] = self._constants.longest_hold

    @override
    def resume(self, i: int) -> None:
        super().resume(i)
        self.pause_ticks[i] = 0

    def _key(self, i: int, kind: int, payload: int, sender: int, way: int) -> int:
        number = payload // self._constants.stamps if kind in (MESSAGE, CUT_MESSAGE) else payload
        return super()._key(i, kind, number, sender, way)

    def _take(self, i: int, kind: int, payload: int, sender: int, way: int) -> None:
        if kind in (MESSAGE, CUT_MESSAGE):
            when(not self.stalled[sender][i])
            self._reset_phase_if_empty(sender, i)
        super()._take(i, kind, payload, sender, way)

    def _reset_phase_if_empty(self, i: int, j: int) -> None:
        if self.net.count(i, j) == 0:
            self.phase[i][j] = 0

    def _post(self, i: int, j: int, message: int) -> None:
        super()._post(i, j, message * self._constants.stamps + self.phase[i][j])

    def _has_due_message(self, i: int, j: int) -> bool:
        """Return whether a message has been on a link for the whole latency."""
        oldest = (self.phase[i][j] + 1) % self._constants.stamps
        return any(message % self._constants.stamps == oldest for message in self.net.between(i, j))

    def _is_link_held(self, i: int, j: int) -> bool:
        return self.stalled[i][j] or self.is_paused(j)

    def _must_hold_end(self) -> bool:
        is_stall_over = any(
            self.stalled[i][j] and self.stall_ticks[i][j] == 0 for i in self.Member for j in self.Member
        )
        return is_stall_over or any(self.is_paused(i) and self.pause_ticks[i] == 0 for i in self.Node)


def tick(model: TickedNodes) -> None:
    """Time passes: every running timer gets closer to its expiry, and every message to its latency."""
    when(runs(model))
    when(model._constants.longest_hold == 0 or not model._must_hold_end())
    for i in model.Member:
        for j in model.Member:
            if model._has_due_message(i, j):
                when(model._is_link_held(i, j))
            else:
                model.phase[i][j] = (model.phase[i][j] + 1) % model._constants.stamps
                model._reset_phase_if_empty(i, j)
    count_down(model)


class _UntimedBinder(Binder):
    mixins: ClassVar[tuple[type[ActorSystem], ...]] = (SearchedNodes,)


class _TickBinder(Binder):
    mixins = (TickedNodes,)
    constants_class = TickConstants

    def specialize(self, rule: Rule, model: ActorSystem) -> Rule | None:
        assert isinstance(model, TickedNodes)
        special = super().specialize(rule, model)
        if special is None or (special.name.startswith("slow_link") and not model.slow_links):
            return None
        if special.name == "on_timeout_in_range" and not search_behavior(model).has_ranges:
            return None
        if special.function is timers.tick:
            return replace(special, function=tick)
        is_late = special.kind is RuleKind.RECEIVE and model._constants.stamps > 1
        return replace(special, timing=Pace.LATE) if is_late else special


def bound_for_search(model: ActorSystem, behavior: SearchBehavior) -> SearchedNodes:
    """Bind the configuration of a model to the steps of a search."""
    bound = rebind(model, behavior, _UntimedBinder() if behavior.tick is None else _TickBinder())
    assert isinstance(bound, SearchedNodes)
    return bound


def search_behavior(model: ActorSystem) -> SearchBehavior:
    behavior = model._tables.behavior
    assert isinstance(behavior, SearchBehavior)
    return behavior
