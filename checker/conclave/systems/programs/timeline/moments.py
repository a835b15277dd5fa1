"""What a trace of programs says without running them: the time of each step, who leads, and the fate of each packet.

``moments_of`` makes a ``Moment`` of each step in three passes. The first adds up the ticks, and looks up the move of
the process and whom each node follows. The second makes a ``Letter`` of each packet, and matches it with an arrow of
the trace to learn whether it arrives. The third pairs replies with their requests, so that ``entries.py`` can show both
as one line.
"""

import weakref
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from conclave.base.errors import ModelFault
from conclave.explaining.why.arrows import Arrow, MessageOutcome, arrows_of
from conclave.language.model import State
from conclave.language.rules import Pace
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.timeline import Standing, TimelineEntry, format_seconds
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.systems.actors.local import LocalState, MoveOutcome
from conclave.systems.actors.process import EventKind
from conclave.systems.actors.steps import outcome_of
from conclave.systems.programs.machine.packets import Datagram, FileCall, FileResult, Segment
from conclave.systems.programs.model import ProgramSystem
from conclave.systems.programs.servers.postgres import wire
from conclave.systems.programs.servers.postgres.server import PostgresServer

_BEGIN = wire.message(b"C", b"BEGIN\0")


@dataclass(eq=False)
class Letter:
    """A packet, from its sending to its end.

    index: its place among the packets of the sending move; None if the kernel or the network has made it.
    end: the moment at which it arrives or is lost.
    reply: the answer, if its receiver sends that without waiting for anything.
    request: the packet that it answers, in whichever step.
    earlier: the part of the same answer that precedes it.
    """

    source: int
    target: int
    packet: Any
    start: Moment
    index: int | None = None
    end: Moment | None = None
    fate: MessageOutcome = MessageOutcome.VANISHED
    is_copy: bool = False
    reply: Letter | None = None
    request: Letter | None = None
    earlier: Letter | None = None

    @property
    def is_prompt_reply(self) -> bool:
        last = self.request and self.request.reply
        while last is not None and last is not self:
            last = last.earlier
        return last is self

    @property
    def has_arrived(self) -> bool:
        return self.fate is MessageOutcome.RECEIVED

    @property
    def channel(self) -> tuple[Any, ...]:
        """What a request and its reply have in common."""
        packet = self.packet
        if isinstance(packet, Segment):
            ends = (self.source, self.target) if packet.from_client else (self.target, self.source)
            return *ends, packet.number
        if isinstance(packet, FileCall):
            return self.source, self.target, packet.thread
        if isinstance(packet, FileResult):
            return self.target, self.source, packet.thread
        return ()


@dataclass(eq=False)
class Moment:
    """A step of a trace, at the time at which it ends.

    process: the node or party that the step is about.
    local, outcome: the state of the process, and its move, if the step runs one.
    standings: those of the nodes that the step changes.
    """

    step: TraceStep
    milliseconds: int
    process: int | None = None
    local: LocalState | None = None
    outcome: MoveOutcome | None = None
    standings: dict[int, Standing] = field(default_factory=dict)
    received: Letter | None = None
    sent: list[Letter] = field(default_factory=list)

    @property
    def number(self) -> int:
        return self.step.number

    @property
    def rule(self) -> str:
        """The name of the rule's function, which is ``crash`` for a party, too."""
        return getattr(self.step.rule.function, "__name__", self.step.rule.name)

    @property
    def event(self) -> EventKind | None:
        return None if self.outcome is None or self.outcome.move is None else self.outcome.move.event.kind


def system_of(trace: Trace) -> ProgramSystem:
    assert isinstance(trace.model, ProgramSystem)
    return trace.model


def process_of(step: TraceStep) -> int | None:
    arguments = step.step.arguments
    if arguments and (step.rule.network is not None or arguments[0].name in ("i", "party")):
        return int(arguments[0].value)
    return None


def ticks_of(step: TraceStep) -> int:
    """Return the ticks of real time that pass in a step. One step of a live run may pass many."""
    if step.rule.timing is not Pace.TICK and step.rule.name != "delay":
        return 0
    if step.rule.name == "gain_tick":
        return 0
    return next((int(argument.value) for argument in step.step.arguments if argument.name == "count"), 1)


def times_of(trace: Trace) -> list[int]:
    """Return the milliseconds since the beginning in each state, and after a last step that fails."""
    tick = Traits.of(trace.model).tick_length() or 1
    times = [0]
    for step in trace:
        times.append(times[-1] + tick * ticks_of(step))
    return times


def loop_ending(entries: Sequence[TimelineEntry], start: int | None, moments: Sequence[Moment]) -> str:
    """Say how a run goes on whose loop begins after the step ``start``."""
    if start is None:
        return ""
    if not any(entry.is_in_loop for entry in entries):
        return "nothing changes from here on"
    period = moments[-1].milliseconds - (moments[start - 1].milliseconds if start else 0)
    return f"and so on, every {format_seconds(period)}" if period else "and so on, while no time passes"


class Standings:
    """Reads whom each node takes for the leader. A node that is down follows nobody."""

    def __init__(self, model: ProgramSystem) -> None:
        self._model = model
        self._actor = list(model.variables).index("actor")

    def of(self, state: State, node: int) -> Standing:
        model = self._model
        local = model._tables.numbering.states[state[self._actor][node]]
        if local.is_running and local.machine.exit_status is None and model._constants.has_timed_views:
            model.load(state)
            with suppress(ModelFault):
                return Standing(model.leader_of(node), model.term_of(node))
        return Standing(local.leader, local.term)

    def in_state(self, state: State) -> list[Standing]:
        return [self.of(state, node) for node in range(self._model.n)]


def moments_of(trace: Trace) -> list[Moment]:
    """The explanation of a run and its timeline both read these, so they are kept while the trace lives."""
    if id(trace) not in _moments:
        _moments[id(trace)] = _new_moments(trace)
        weakref.finalize(trace, _moments.pop, id(trace))
    return _moments[id(trace)]


_moments: dict[int, list[Moment]] = {}


def _new_moments(trace: Trace) -> list[Moment]:
    model = system_of(trace)
    standings = Standings(model)
    present = standings.in_state(trace.initial)
    moments = []
    for step, milliseconds in zip(trace, times_of(trace)[1:], strict=True):
        moment = Moment(step, milliseconds, process_of(step))
        if found := outcome_of(model, step.rule, step.step, step.before):
            moment.local, moment.outcome = found

        for node in range(model.n):
            if step.state is not None and moment.process in (node, None):
                standing = standings.of(step.state, node)
                if standing != present[node]:
                    present[node] = moment.standings[node] = standing
        moments.append(moment)

    _add_letters(trace, moments)
    _pair_replies(moments, model._tables.behavior.config.classes)
    return moments


def _add_letters(trace: Trace, moments: list[Moment]) -> None:
    numbering = system_of(trace)._tables.numbering
    arrows = defaultdict[int, list[Arrow]](list)
    for arrow in arrows_of(trace):
        arrows[arrow.duplicated_at or arrow.sent].append(arrow)

    for moment in moments:
        # The model discards some packets of a move without a trace, and adds resets of its own.
        unmatched = {}
        for index, (target, message) in enumerate(moment.outcome.sent if moment.outcome else ()):
            assert moment.process is not None
            letter = Letter(moment.process, target, message.value, moment, index, end=moment)
            unmatched[letter] = message
            moment.sent.append(letter)

        for arrow in arrows[moment.number]:
            message = numbering.messages[arrow.message.content]
            same = (one for one in unmatched if one.target == arrow.message.target and unmatched[one] is message)
            letter = next(same, None) or Letter(arrow.message.source, arrow.message.target, message.value, moment)
            unmatched.pop(letter, None)

            letter.fate = arrow.outcome
            letter.is_copy = arrow.duplicated_at is not None
            letter.end = None if arrow.end is None else moments[arrow.end - 1]
            if letter.end is not None and arrow.outcome in (MessageOutcome.RECEIVED, MessageOutcome.LOST):
                letter.end.received = letter


def _pair_replies(moments: list[Moment], classes: Sequence[type]) -> None:
    unanswered: dict[tuple[Any, ...], Letter] = {}
    last_sender: dict[int | None, Moment] = {}
    for moment in moments:
        received = moment.received
        if received is not None and is_request(received.packet):
            unanswered[received.channel] = received

        # PostgreSQL takes a step for each statement of a request.
        is_stepwise = moment.process is not None and issubclass(classes[moment.process], PostgresServer)
        for letter in moment.sent:
            if _is_reply(letter.packet):
                letter.request = (unanswered.get if is_stepwise else unanswered.pop)(letter.channel, None)
            elif received is not None and received.reply is None and _answers_datagram(letter, received):
                letter.request = received

            request = letter.request
            if request is not None and (request is received or _continues(request, moment, last_sender)):
                letter.earlier = request.reply
                request.reply = letter
        if moment.sent:
            last_sender[moment.process] = moment


def _continues(request: Letter, moment: Moment, last_sender: dict[int | None, Moment]) -> bool:
    """Return whether a step goes on with an answer, and nothing that matters has come between."""
    begun = request.reply
    if begun is None or moment.event is not EventKind.TIMEOUT or begun.start.milliseconds != moment.milliseconds:
        return False
    return begun.packet.data == _BEGIN or last_sender[moment.process] is begun.start


def is_request(packet: object) -> bool:
    return isinstance(packet, FileCall) or (isinstance(packet, Segment) and packet.from_client and bool(packet.data))


def _is_reply(packet: object) -> bool:
    is_from_server = isinstance(packet, Segment) and not packet.from_client and bool(packet.data)
    return is_from_server or isinstance(packet, FileResult)


def _answers_datagram(letter: Letter, received: Letter) -> bool:
    """A datagram back to the sender is an answer, unless it goes to others too, or follows an answer itself."""
    if not isinstance(letter.packet, Datagram) or not isinstance(received.packet, Datagram):
        return False
    copies = [one for one in letter.start.sent if getattr(one.packet, "data", None) == letter.packet.data]
    return letter.target == received.source and len(copies) == 1 and received.request is None
