"""Tells a run of executable nodes in seconds, with the labels of its messages and the names of its timers.

``Story`` makes one entry of each step: the event, what the process sends in reply, and what changes in the election.
A counterexample leaves out the ticks, and folds routine entries as the timeline of a program does.
``LiveStory`` and ``SearchStory`` say how to read the steps of a live run, and of one that a search has found.
"""

from abc import ABC, abstractmethod
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Any, cast

from conclave.explaining.why.arrows import MessageOutcome, arrows_of
from conclave.language.isolation import describe_counted_leader
from conclave.language.model import RuleAction, State
from conclave.language.partitions import side_of
from conclave.language.properties import Property
from conclave.language.steps import Message
from conclave.semantics.results.statements import Fact, FactForm, Statement
from conclave.semantics.traces.timeline import Direction, Standing, Timeline, TimelineEntry, format_seconds
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import join_with_and, printable
from conclave.systems.actors.formatting import format_message
from conclave.systems.actors.local import LocalState
from conclave.systems.actors.process import EventKind
from conclave.systems.actors.steps import outcome_of
from conclave.systems.executables.config import NodeConfig
from conclave.systems.executables.live.states import Envelope, TimedState
from conclave.systems.executables.messages import describe, party_label
from conclave.systems.executables.model import NodeSystem
from conclave.systems.executables.search.fit import real_times
from conclave.systems.executables.search.model import SearchedNodes, TickedNodes, search_behavior
from conclave.systems.executables.search.process import NodeView
from conclave.systems.executables.standard_error import TimedEvent, standard_error
from conclave.systems.programs.config import leader_within_of
from conclave.systems.programs.leaderless import LEADER_WITHIN
from conclave.systems.programs.model import ProgramSystem
from conclave.systems.programs.timeline.faults import Clause, describe_fault, describe_standing
from conclave.systems.programs.timeline.folding import fold
from conclave.systems.programs.timeline.moments import Moment, loop_ending, process_of, times_of

_MAX_FAULTS = 4
_TIMEOUTS = ("on_timed", "on_untimed", "on_timeout_in_range")


class Story(ABC):
    """The entries of a trace. With ``everything``, they also show the values and disks that each step changes."""

    def __init__(self, trace: Trace, everything: bool = False) -> None:
        assert isinstance(trace.model, NodeSystem)
        self._trace = trace
        self._model = trace.model
        self._behavior = trace.model._tables.behavior
        self._names = self._behavior.config.names
        self._everything = everything
        self._actors = list(trace.model.variables).index("actor")
        self.times = self._times()
        """The milliseconds since the beginning in each state."""
        self._moments = [Moment(step, self.times[step.number], process_of(step)) for step in trace]
        arriving = (MessageOutcome.RECEIVED, MessageOutcome.UNDERWAY)
        self._reached = {(one.sent, one.message.target) for one in arrows_of(trace) if one.outcome in arriving}
        """Each step with the targets at which one of its messages has arrived, or still may."""

    def timeline(self) -> Timeline:
        steps = self._entries()
        is_lasso = self._trace.loop_start is not None
        entries = [entry for entry in steps if not entry.is_clock or (entry is steps[-1] and not is_lasso)]
        if not self._everything:
            fold(entries, self._model.n, [entry for entry in entries if entry.takes_lead])
        ending = loop_ending(entries, self._trace.loop_start, self._moments)
        return Timeline([*map(printable, self._names)], entries, ending)

    def logs(self) -> list[str]:
        """Return the standard error of the nodes concerned. A step that fails shows that of its node itself."""
        entries = self._entries()
        if not entries or (self._trace.fault is not None and not self._everything):
            return []
        last = entries[-1]
        concerned = {*last.leaders, last.process}
        if self._everything or last.process not in self._model.Node or self._trace.loop_start is not None:
            concerned = {*self._model.Node}

        nodes = NodeConfig(self._behavior.config)
        logs = (
            standard_error(nodes, me, [*self._events(me)], self._everything)
            for me in self._model.Node
            if me in concerned
        )
        return [line for log in logs for line in log]

    @abstractmethod
    def _times(self) -> list[int]: ...

    @abstractmethod
    def _events(self, me: int) -> Iterator[TimedEvent]:
        """Yield the events to which a node has replied."""

    @abstractmethod
    def _timer_of(self, moment: Moment) -> Hashable:
        """Return the name of the timer that expires; None if only the node's clock advances."""

    def _is_refusal(self, message: Message) -> bool:
        content = self._content(message)
        return isinstance(content, Envelope) and content.is_refusal

    def _content(self, message: Message) -> Any:
        return self._model._tables.numbering.messages[message.content].value

    def explain(self, prop: Property) -> list[Statement]:
        """Return who leads since when, and the last faults."""
        trace = self._trace
        if prop.name == LEADER_WITHIN:
            limit = format_seconds(leader_within_of(self._behavior.config) or 0)
            end = format_seconds(self.times[-1])
            counted = f" {describe_counted_leader(self._model)}".rstrip()
            return [Fact.of(trace, FactForm.LEADERLESS, end=end, limit=limit, counted=counted)]

        events: dict[int, str] = {}
        entries = self._entries()
        if prop.name == "uniqueness" and entries:
            since = {entry.process: entry for entry in entries if entry.takes_lead}
            for node in entries[-1].leaders:
                events[since[node].steps[0]] = f"{self._names[node]} leads from {since[node].time} on"
        faults = [moment for moment in self._moments if moment.step.is_fault_of_environment][-_MAX_FAULTS:]
        for fault in faults:
            events.setdefault(
                fault.number, self._clause(fault).in_full(self._names, format_seconds(fault.milliseconds))
            )
        facts: list[Statement] = [Fact.of(trace, FactForm.EVENT, event=printable(events[k])) for k in sorted(events)]
        return [*facts, Fact.of(trace, FactForm.NO_FAULT)] if facts and not faults else facts

    def _entries(self) -> list[TimelineEntry]:
        standings = dict.fromkeys(range(self._model.n), Standing())
        entries = []
        for entry, state in [*self._silent_starts(), *((self._entry(one), one.step.state) for one in self._moments)]:
            after = self._local(state, entry.process)
            if after is not None and after.me in standings:
                standing = Standing(after.leader, after.term)
                if standing != standings[after.me]:
                    entry.standing = standing
                    if after.is_running or standings[after.me].leader == after.me:
                        entry.outcome = describe_standing(self._names, after.me, standing, standings)
                    standings[after.me] = standing
            entry.leaders = frozenset(node for node, standing in standings.items() if standing.leader == node)
            self._model.load(state or self._trace[-1].before)
            entry.down = frozenset(i for i in self._model.Member if not self._model.is_up(i))
            entry.paused = frozenset(i for i in self._model.Node if self._model.is_paused(i))
            entry.text = printable(entry.text)
            entry.details = [*map(printable, entry.details)]
            entries.append(entry)
        return entries

    def _silent_starts(self) -> Iterator[tuple[TimelineEntry, State | None]]:
        """In a search, a start that sends nothing is no step."""
        for me in self._model.Member:
            if (local := self._local(self._trace.initial, me)) and local.is_running:
                yield TimelineEntry(0, [0], me, "starts"), self._trace.initial

    def _entry(self, moment: Moment) -> TimelineEntry:
        step = moment.step
        entry = TimelineEntry(moment.milliseconds, [step.number], moment.process, "")
        entry.is_in_loop = self._trace.loop_start is not None and step.number > self._trace.loop_start
        if moment.rule == "tick":
            entry.text = f"{format_seconds(moment.milliseconds - self.times[step.number - 1])} passes"
            entry.is_clock = True
        elif moment.rule in ("on_start", "on_message", "restart", *_TIMEOUTS):
            self._describe_move(moment, entry)
        else:
            clause = self._clause(moment)
            entry.process = clause.process
            entry.text = clause.text
            entry.is_fault = True
        if step.fault is not None:
            entry.is_error = True
            entry.outcome = "fails"
            entry.details.append(step.fault.problem)
        entry.details += step.output
        if self._everything:
            entry.details += self._changes(step, entry.process)
        return entry

    def _describe_move(self, moment: Moment, entry: TimelineEntry) -> None:
        step = moment.step
        sent = [message for message in step.sent if not self._is_refusal(message)]
        if step.received is not None:
            cause = f"gets {self._label(step.received)} from {self._names[step.received.source]}"
            cause += ", which was down" * self._is_refusal(step.received)
        elif moment.rule not in _TIMEOUTS:
            cause = "restarts" if moment.rule == "restart" else "starts"
        elif (timer := self._timer_of(moment)) is not None:
            cause = f"the timer {timer if isinstance(timer, str) else format_message(timer)} expires"
        else:
            cause = "" if sent else "its clock advances"

        by_label: dict[str, list[Message]] = {}
        for message in sent:
            by_label.setdefault(self._label(message), []).append(message)
        sends = [f"{label} to {self._targets(messages)}" for label, messages in by_label.items()]
        if step.received is not None and [message.target for message in sent] == [step.received.source]:
            sends = []
            cause += f" → {self._label(sent[0])}{' (never arrives)' * sent[0].vanished}"
        entry.text = "; ".join(filter(None, (cause, f"sends {', '.join(sends)}" if sends else "")))
        entry.is_fault = moment.rule == "restart"

        entry.unreached = frozenset(one.target for one in sent if (step.number, one.target) not in self._reached)
        if step.received is not None:
            entry.peers = (step.received.source,)
            entry.direction = Direction.BOTH if sent and not sends else Direction.IN
        elif sent:
            entry.peers = tuple(dict.fromkeys(message.target for message in sent))
            entry.direction = Direction.OUT

    def _targets(self, messages: Sequence[Message]) -> str:
        """Return text such as "nodes 1 and 2 (never arrives at node 2)"."""
        targets = dict.fromkeys(message.target for message in messages)
        if len(targets) == 1:
            return self._names[messages[0].target] + " (never arrives)" * messages[0].vanished
        if max(targets) < self._model.n:
            text = f"nodes {join_with_and(map(str, targets))}"
        else:
            text = join_with_and(self._names[target] for target in targets)
        lost = dict.fromkeys(self._names[message.target] for message in messages if message.vanished)
        return f"{text} (never arrives at {join_with_and(lost)})" if lost else text

    def _clause(self, moment: Moment) -> Clause:
        step = moment.step
        if step.received is not None:
            verb = "is lost" if step.rule.action is RuleAction.LOSE else "is duplicated"
            link = f"from {self._names[step.received.source]} to {self._names[step.received.target]}"
            return Clause(None, f"the message {self._label(step.received)} {link} {verb}")
        return _describe_fault(self._model, moment, self._moments)

    def _label(self, message: Message) -> str:
        content = self._content(message)
        if self._is_refusal(message):
            return f"a refusal of {describe(content.message, content.label, self._everything)}"
        if message.source < self._model.n:
            return describe(content.message, content.label, self._everything)
        if message.target < self._model.n:
            return describe(content.message, party_label(content.message), self._everything)
        return self._behavior.format_message(content)

    def _local(self, state: State | None, process: int | None) -> LocalState | None:
        if process is None or state is None:
            return None
        return self._model._tables.numbering.states[int(state[self._actors][process])]

    def _changes(self, step: TraceStep, process: int | None) -> list[str]:
        before = self._local(step.before, process)
        after = self._local(step.state, process)
        if before is None or after is None:
            return []
        old = self._behavior.parts(before)
        new = self._behavior.parts(after)
        return [
            f"{name} = {new[name]}" for name in new if new[name] != old.get(name) and name not in ("leader", "term")
        ]


class LiveStory(Story):
    def _times(self) -> list[int]:
        return times_of(self._trace)

    def _events(self, me: int) -> Iterator[TimedEvent]:
        for moment in self._moments:
            before, after = self._around(moment)
            if before and after and after.me == me and after.last is not None:
                yield from ((moment.milliseconds, exchange.event) for exchange in after.last.since(before.last))

    def _timer_of(self, moment: Moment) -> Hashable:
        before, after = self._around(moment)
        if after is not None:
            return after.cause
        return before.first_due() if before is not None and before.alarm <= moment.milliseconds else None

    def _around(self, moment: Moment) -> list[TimedState | None]:
        states = moment.step.before, moment.step.state
        return [cast("TimedState | None", self._local(state, moment.process)) for state in states]


class SearchStory(Story):
    def _times(self) -> list[int]:
        """A run without time gets the earliest times that fit."""
        earliest = None if isinstance(self._model, TickedNodes) else real_times(self._trace)
        return times_of(self._trace) if earliest is None else [0, *earliest]

    def _events(self, me: int) -> Iterator[TimedEvent]:
        behavior = search_behavior(self._model)
        if start := behavior.history_of(self._model._tables.numbering.initial[me]):
            yield 0, start.event.line
        for moment in self._moments:
            step = moment.step
            taken = moment.process == me and step.state and outcome_of(self._model, step.rule, step.step, step.before)
            if taken and (move := taken[1].move) and move.event.kind is not EventKind.CRASH:
                yield moment.milliseconds, cast(NodeView, behavior.live(taken[0])).event_for(move.event).line

    def _timer_of(self, moment: Moment) -> Hashable:
        return list(self._model._tables.numbering.timers)[moment.step.step.arguments[1].value]

    def _content(self, message: Message) -> Any:
        stamps = self._model._constants.stamps if isinstance(self._model, TickedNodes) else 1
        return super()._content(replace(message, content=message.content // stamps))


def story_of(trace: Trace, everything: bool = False) -> Story:
    return (SearchStory if isinstance(trace.model, SearchedNodes) else LiveStory)(trace, everything)


def _describe_fault(model: NodeSystem, moment: Moment, moments: Sequence[Moment]) -> Clause:
    names = model._tables.behavior.config.names
    values = [argument.value for argument in moment.step.step.arguments]
    if moment.rule.startswith("slow_link"):
        verb = "stalls" if moment.rule == "slow_link" else "recovers"
        return Clause(None, f"the link from {names[values[0]]} to {names[values[1]]} {verb}")
    if moment.rule in ("cut_from_party", "reconnect_party"):
        verb = "is cut off from" if moment.rule == "cut_from_party" else "reconnects to"
        return Clause(moment.process, f"{verb} {names[values[1]]}")
    if moment.rule == "partition":  # unlike that of programs, it spares the parties
        sides = ([names[i] for i in model.Node if bool(side_of(model, values[0], i)) is side] for side in (True, False))
        few, many = sorted(sides, key=len)
        return Clause(None, f"{join_with_and(few)} {'are' if few[1:] else 'is'} cut off from {join_with_and(many)}")
    return describe_fault(cast("ProgramSystem", model), moment, moments) or Clause(moment.process, "resumes")
