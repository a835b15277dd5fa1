"""Turns the moments of a run into the entries of its timeline.

A request and its reply are one entry, which stands where the server's order of requests puts it. What the client does
with the reply joins that entry, unless something that matters comes between them.
"""

import linecache
import re
import textwrap
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from operator import attrgetter

from conclave.base.errors import Position
from conclave.base.masking import masked
from conclave.explaining.why.arrows import MessageOutcome
from conclave.language.model import RuleAction
from conclave.semantics.traces.timeline import Direction, Standing, Timeline, TimelineEntry, format_seconds
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and, printable
from conclave.systems.actors.local import MoveOutcome
from conclave.systems.actors.process import EventKind
from conclave.systems.actors.steps import choice_lines
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.machine.packets import FileCall, Reset, Segment
from conclave.systems.programs.machine.scheduler import Mishap, Unlisted
from conclave.systems.programs.program import Program
from conclave.systems.programs.timeline.faults import ARMING, describe_fault, describe_standing, is_crash
from conclave.systems.programs.timeline.folding import fold
from conclave.systems.programs.timeline.holdings import is_store
from conclave.systems.programs.timeline.moments import (
    Letter,
    Moment,
    Standings,
    is_request,
    loop_ending,
    moments_of,
    system_of,
)
from conclave.systems.programs.timeline.observation import Note, Site, observe
from conclave.systems.programs.timeline.payloads import Payloads, with_plain_times, with_short_ids

TIME_PASSES = "time passes"
_TRACED_IN_FULL = 200
"""Of a longer run, only the steps near its ends and its faults are followed line by line."""
_TRACED_NEARBY = 15
_RARE = 2
"""A variable that changes up to so many times is shown whenever it does."""
_MAX_VARIABLES = 4
_MAX_OUTPUT = 3
_MAX_VALUE = 70
_UNTELLING = re.compile(r"\[?<[A-Za-z_]\w*>.*|\('[\w.]+', \d+\)")
"""Matches objects of libraries, and addresses of sockets."""
_COLOR = re.compile("\x1b\\[[0-9;]*m")

Key = tuple[float, float]
"""The place of an entry: the number of a step, and the order within it."""
_LAST = 1e6


def timeline_of(trace: Trace, everything: bool = False) -> Timeline:
    """Return the timeline of a run. With ``everything``, nothing is folded, and all variables are shown."""
    return TimelineBuilder(trace, everything).timeline()


def variables_of(trace: Trace) -> set[str]:
    """Return the paths of all variables that a timeline can show."""
    moments = moments_of(trace)
    notes = observe(system_of(trace)._tables.behavior, moments, {moment.number for moment in moments}, True)
    return {"leader", "term", *(path for note in notes for path in note.changes)}


def _traced_steps(moments: Sequence[Moment], everything: bool) -> set[int]:
    if everything or len(moments) <= _TRACED_IN_FULL:
        return {moment.number for moment in moments}
    turns = {node: moment.number for moment in moments for node in moment.standings}
    faults = [moment.number for moment in moments if moment.step.is_fault_of_environment]
    centers = [0, *faults[-_MAX_VARIABLES:], *turns.values(), len(moments)]
    return {number for center in centers for number in range(center - _TRACED_NEARBY, center + _TRACED_NEARBY)}


class TimelineBuilder:
    def __init__(self, trace: Trace, everything: bool, skipped: int = 0) -> None:
        self._trace = trace
        self._skipped = skipped
        self._model = system_of(trace)
        behavior = self._model._tables.behavior
        assert isinstance(behavior.config, ProgramConfig)
        self._config = behavior.config
        self._names = behavior.config.names
        self._everything = everything

        self._moments = moments_of(trace)
        sees_all = everything or bool(trace.choice.shown)
        self._notes = observe(behavior, self._moments, _traced_steps(self._moments, sees_all), sees_all, skipped)
        self._payloads = Payloads(behavior.config, self._moments)
        self._frequency = Counter(
            (moment.process, name)
            for moment, note in zip(self._moments, self._notes, strict=True)
            for name in note.changes.keys() - note.appeared
        )
        self._faults = [one for one in self._moments if one.step.is_fault_of_environment and one.rule not in ARMING]
        self._previous: dict[Moment, int] = {}
        """For each move, the number of the last one of the same process."""
        self._latest: dict[int | None, int] = {}
        for moment in self._moments:
            self._previous[moment] = self._latest.get(moment.process, 0)
            if moment.event is not None:
                self._latest[moment.process] = moment.number

        self._keys: dict[TimelineEntry, Key] = {}
        self._exchanges: dict[Letter, TimelineEntry] = {}
        """The entries that hold a request with its arrival and its reply, by request."""
        self._joinable: dict[TimelineEntry, TimelineEntry] = {}
        """For the arrival of a reply, the entry of its request."""
        self._singled_out: set[TimelineEntry] = set()

    def timeline(self) -> Timeline:
        for moment in self._moments:
            self._add_moment(moment)
        entries = self._joined(sorted(self._keys, key=self._keys.__getitem__))
        entries = [*self._initial_entries(), *entries]
        self._complete(entries, dict.fromkeys(range(self._config.n), Standing()))
        if not self._everything:
            fold(entries, self._config.n, self._singled_out)
        return Timeline(
            [*map(printable, self._names)], entries, loop_ending(entries, self._trace.loop_start, self._moments)
        )

    def _note(self, moment: Moment) -> Note:
        return self._notes[moment.number - 1]

    def _add(self, moment: Moment, order: float, process: int | None, text: str) -> TimelineEntry:
        entry = TimelineEntry(moment.milliseconds, [moment.number], process, text)
        self._keys[entry] = moment.number, order
        return entry

    def _is_program(self, process: int | None) -> bool:
        return process is not None and issubclass(self._config.classes[process], Program)

    def _is_in_loop(self, moment: Moment) -> bool:
        return self._trace.loop_start is not None and moment.number > self._trace.loop_start

    def _initial_entries(self) -> Iterator[TimelineEntry]:
        """A start that no other process can observe is no step of the trace."""
        behavior = self._model._tables.behavior
        standings = Standings(self._model).in_state(self._trace.initial)
        for local in self._model._tables.numbering.initial:
            if local.parent is not None and local.move is not None:
                entry = TimelineEntry(0, [0], local.me, "starts")
                entry.details = self._output(behavior.step(local.parent, local.move.event).outcomes[0], Note())
                if local.me < len(standings) and standings[local.me] != Standing():
                    entry.standing = standings[local.me]
                if entry.details or entry.standing:
                    yield entry

    # One moment

    def _add_moment(self, moment: Moment) -> None:
        step = moment.step
        is_move = moment.event not in (None, EventKind.CRASH) and moment.rule != "sigterm"
        if moment.rule == "restart" or not is_move:
            self._add_environment(moment, -2)
        if is_move:
            self._add_move(moment)
            if is_crash(moment):
                self._add_environment(moment, _LAST)
        elif step.rule.action is RuleAction.DUPLICATE and step.received is not None:
            packet = self._model._tables.numbering.messages[step.received.content].value
            copy = Letter(step.received.source, step.received.target, packet, moment)
            text = f"duplicates {self._payloads[copy]} from {self._names[copy.source]} to {self._names[copy.target]}"
            self._add(moment, 0, None, text).is_fault = True

    def _add_environment(self, moment: Moment, order: float) -> None:
        standings = dict(moment.standings) if moment.event in (None, EventKind.CRASH) or is_crash(moment) else {}
        if clause := describe_fault(self._model, moment, self._moments):
            entry = self._add(moment, order, clause.process, clause.text)
            entry.is_fault = True
            entry.position = self._note(moment).last_line if moment.rule.startswith("crash_in_") else None
            if is_crash(moment) and moment.process is not None:
                entry.standing = standings.pop(moment.process, None)
            elif losses := self._note(moment).losses:
                entry.text += f", and has lost {join_with_and(holding.name for holding in losses)}"
            if moment.rule in ("pause", "crash"):
                self._keys[entry] = max([self._keys[entry], *self._pending_exchanges(moment)])

        for node, standing in standings.items():
            self._add(moment, order + 1, node, TIME_PASSES).standing = standing

    def _pending_exchanges(self, pause: Moment) -> Iterator[Key]:
        """Yield the place after each request of a paused or crashed node that its server has yet to answer."""
        for request, entry in self._exchanges.items():
            if request.source == pause.process and request.end is not None and request.end.number > pause.number:
                number, order = self._keys[entry]
                yield number, order + 0.5

    def _add_move(self, moment: Moment) -> None:
        assert moment.outcome is not None
        note = self._note(moment)
        sends = self._add_sends(moment)
        self._add_struck_faults(moment)

        standing = None if moment.process is None or is_crash(moment) else moment.standings.get(moment.process)
        variables = self._variables(moment, standing is not None)
        details = [*self._output(moment.outcome, note), *variables]
        raised = [one for one in note.raised if self._is_telling(one.name)]
        if moment.outcome.failure is not None:
            raised = raised[:-1]
            self._add_failure(moment)
        elif (status := _exit_status(moment)) or _is_stop(moment) or (status == 0 and standing is not None):
            ending = self._add(moment, _LAST, moment.process, f"exits with status {status}" if status else "exits")
            ending.standing = standing
            standing = None
        raised = [one for one in raised if one.name != "SystemExit"]

        caught = None
        if raised:
            text = ": ".join(filter(None, [f"catches {raised[0].name}", _shortened(raised[0].message)]))
            caught = self._add(moment, -0.5, moment.process, text)
            caught.position = raised[0].position
            caught.lines = [*note.lines]

        # Details need no entry of their own if the move has another. Those of a reply join its request.
        others = [*filter(None, [caught]), *sends]
        is_reply = moment.received is not None and self._shown_exchange(moment.received) is not None
        is_needed = standing is not None or bool(details and (is_reply or not others))
        entry = self._trigger(moment, is_needed) or next(iter(others), None)
        if entry is None:
            return

        entry.details += details
        entry.standing = entry.standing or standing
        entry.lines = [*dict.fromkeys([*entry.lines, *note.lines])]
        if variables and (len(self._moments) <= _TRACED_IN_FULL or self._trace.choice.shown):
            self._singled_out.add(entry)
        if standing is not None and note.turn is not None and note.turn.position is not None:
            self._show_turn(moment, entry, note.turn)

    def _show_turn(self, moment: Moment, entry: TimelineEntry, turn: Site) -> None:
        """Name the line that changes the leader. If only a wait has ended, that line is the entry."""
        assert turn.position is not None
        if entry.text in ("wakes up", "starts") and moment.rule != "restart":
            entry.text = _source_of(turn.position) or entry.text
            entry.position = turn.position
            self._keys[entry] = moment.number, turn.order - 0.25
        elif entry.direction is Direction.IN:
            entry.position = turn.position

    def _is_telling(self, name: str) -> bool:
        """A loop that polls a queue or a datagram socket catches a timeout in each round."""
        is_poll = name == "Empty" or (name == "TimeoutError" and not self._model._constants.has_tcp)
        return self._everything or not is_poll

    def _add_failure(self, moment: Moment) -> None:
        assert moment.outcome is not None and moment.outcome.failure is not None
        failure = moment.outcome.failure
        note = self._note(moment)
        entry = self._add(moment, _LAST, moment.process, f"raises {failure.problem}")
        entry.position = failure.position
        entry.is_error = True
        entry.lines = [*note.lines]
        if note.raised and note.raised[-1].variables:
            values = note.raised[-1].variables.items()
            shown = [f"{name} = {_shortened(text)}" for name, text in values if not text.startswith("<")]
            entry.details += filter(None, [", ".join(shown)])

        output = moment.outcome.output
        start = next((k for k, line in enumerate(output) if line.startswith("Traceback")), len(output))
        entry.details += [line for line in output[start:-1] if line.strip(" ^~")]

    def _add_struck_faults(self, moment: Moment) -> None:
        """Add the faults that are choices of a move: lost segments and preemptions."""
        assert moment.outcome is not None and moment.process is not None
        note = self._note(moment)
        for option in moment.outcome.chosen:
            if not isinstance(option, Mishap):
                continue
            text = option.event
            if option.is_outgoing is not None:
                contents = (self._payloads[Letter(moment.process, peer, one, moment)] for peer, one in note.held)
                content = next(contents, "") if option.is_outgoing else ""
                text += f"{f' ({content})' * bool(content)}, and the connection hangs"
            self._add(moment, _LAST - 1 if option.is_last else -1.5, moment.process, text).is_fault = True

    # What begins a move

    def _trigger(self, moment: Moment, is_needed: bool) -> TimelineEntry | None:
        """Add the entry for the event of a move if it tells anything, or if it ``is_needed`` to show an effect."""
        assert moment.process is not None
        note = self._note(moment)
        losses = "; ".join(" ".join(holding) for holding in note.losses if moment.event is not EventKind.START)
        letter = moment.received
        if letter is not None:
            return self._arrival(moment, letter, losses, is_needed)

        if moment.event is EventKind.START:
            is_restart = moment.local is not None and moment.local.parent is not None
            if moment.rule == "restart":
                return next(entry for entry, key in reversed(self._keys.items()) if key == (moment.number, -2))
            if note.losses:
                text = f"has lost {join_with_and(holding.name for holding in note.losses)}"
                return self._add(moment, -1, moment.process, text)
            is_needed |= moment.milliseconds > 0 and not is_restart
            return self._add(moment, -1, moment.process, "starts") if is_needed else None

        if not self._is_program(moment.process):
            is_custom = not is_store(self._config.classes[moment.process])
            is_needed = (
                bool(losses) or (is_custom and (is_needed or bool(moment.sent))) or (is_needed and self._everything)
            )
            return self._add(moment, -1, moment.process, losses or "a deadline expires") if is_needed else None
        if not is_needed:
            return None
        entry = self._add(moment, -1, moment.process, "wakes up")
        entry.position = note.woken
        return entry

    def _arrival(self, moment: Moment, letter: Letter, losses: str, is_needed: bool) -> TimelineEntry | None:
        source = self._names[letter.source]
        content = self._payloads[letter]
        exchange = self._shown_exchange(letter)
        is_joined = letter in self._exchanges
        is_late = moment.milliseconds != letter.start.milliseconds

        if is_joined and not self._is_program(moment.process) and not losses:
            return self._exchanges[letter]
        if isinstance(letter.packet, Reset):
            text = f"its connections with {source} break"
            is_needed |= self._is_program(moment.process)
        elif isinstance(letter.packet, FileCall) and letter.packet.name == "exit":
            text = f"the files of {source} are closed"
        elif not content:
            text = f"{source} {'closes the connection' if _closes(letter) else 'connects'}"
        else:
            text = f"gets {content} from {source}"
            is_needed |= (
                not is_joined and not letter.is_prompt_reply and self._is_consequential(moment, letter, is_late)
            )

        if not is_needed and not losses and moment.outcome is not None and moment.outcome.failure is None:
            return None
        if content and letter.is_copy:
            text += " again"
        if content and is_late and not isinstance(letter.packet, Reset):
            text += f", sent at {format_seconds(letter.start.milliseconds)}"
        if content and not is_joined:
            text += self._answer(letter)

        entry = self._add(moment, -1, moment.process, f"{text}: {losses}" if losses else text)
        entry.position = self._note(moment).woken
        entry.peers = (letter.source,)
        entry.direction = Direction.BOTH if letter.reply is not None and not is_joined else Direction.IN
        if exchange is not None and not is_late and moment.milliseconds == exchange.milliseconds:
            self._joinable[entry] = exchange
        return entry

    def _shown_exchange(self, reply: Letter) -> TimelineEntry | None:
        entry = self._exchanges.get(reply.request) if reply.request and reply.is_prompt_reply else None
        return entry if entry in self._keys else None

    def _answer(self, request: Letter) -> str:
        """Return the text after the arrow."""
        parts: list[str] = []
        reply = request.reply
        while reply is not None:
            parts.insert(0, self._payloads[reply])
            reply = reply.earlier
        if request.reply is not None:
            return f" → {'; '.join(parts)}{self._fate(request.reply, 'the reply ')}"

        expects_reply = getattr(request.packet, "thread", 0) is not None and self._payloads[request] != "log out"
        is_store_request = is_request(request.packet) and is_store(self._config.classes[request.target])
        return " (waits)" if is_store_request and expects_reply and not _closes(request) else ""

    def _is_consequential(self, moment: Moment, letter: Letter, is_late: bool) -> bool:
        """Return whether the entry of its sending does not tell enough about the arrival of a message."""
        if letter in self._payloads.greetings and not self._everything:
            return False
        overtakes = self._is_overtaken(letter)
        return is_late or letter.is_copy or overtakes or bool(moment.sent) or not self._is_program(moment.process)

    def _is_overtaken(self, letter: Letter) -> bool:
        assert letter.end is not None
        between = (moment.received for moment in self._moments[letter.start.number : letter.end.number - 1])
        rivals = (one for one in between if one and (one.source, one.target) == (letter.source, letter.target))
        return any((one.start.number, one.index or 0) > (letter.start.number, letter.index or 0) for one in rivals)

    # What a move sends

    def _add_sends(self, moment: Moment) -> list[TimelineEntry]:
        entries: list[TimelineEntry] = []
        broadcasts: dict[tuple[str, str, Position | None], TimelineEntry] = {}
        sites = self._note(moment).sites
        for letter in moment.sent:
            assert letter.index is not None
            site = sites[letter.index] if len(sites) == len(moment.sent) else Site(None, letter.index)
            if letter.is_prompt_reply:
                continue  # the entry of its request has it

            content = self._payloads[letter]
            if self._is_exchange(letter):
                entry = self._add_exchange(letter, site)
            elif not content or self._is_silent(letter):
                continue
            else:
                fate = self._fate(letter)
                entry = broadcasts.get((content, fate, site.position)) or self._add(
                    moment, site.order, letter.source, ""
                )
                if letter.target in entry.peers:
                    entry = self._add(moment, site.order, letter.source, "")
                broadcasts[content, fate, site.position] = entry
                entry.peers += (letter.target,)
                entry.direction = Direction.LOST if _is_lost(letter) else Direction.OUT
                entry.is_fault = letter.fate is MessageOutcome.LOST
                entry.steps += [letter.end.number] if letter.end and letter.end is not moment else []
                targets = join_with_and(self._names[peer] for peer in entry.peers)
                entry.text = f"{'replies' if letter.request else 'sends'} {content} to {targets}{fate}"

            entry.position = site.position
            entry.lines = [*self._note(moment).lines]
            if entry in self._keys and entry not in entries:
                entries.append(entry)
        return sorted(entries, key=self._keys.__getitem__)

    def _is_silent(self, letter: Letter) -> bool:
        """Return whether the sending of a message needs no entry, although it is no part of an exchange."""
        if isinstance(letter.packet, FileCall) and letter.packet.name == "exit":
            return True
        if letter.fate is MessageOutcome.UNDERWAY and self._trace.loop_start is None and not self._everything:
            # At the very end, it matters only if a program acts without having heard of it.
            is_last = letter.start.milliseconds == self._moments[-1].milliseconds
            is_outrun = self._is_program(letter.target) and self._latest.get(letter.target, 0) > letter.start.number
            return is_last and not is_outrun and bool(self._moments[-1].standings)
        if letter.fate is MessageOutcome.UNDERWAY and self._is_in_loop(letter.start):
            # It arrives in the next round, and so stands at the beginning of the loop.
            crossing = (one for one in self._exchanges if one.end and self._is_in_loop(one.end))
            return any(one.packet is letter.packet and not self._is_in_loop(one.start) for one in crossing)
        return False

    def _is_exchange(self, letter: Letter) -> bool:
        """Return whether a request is served at once: at the same time, and with no fault in between."""
        end = letter.end
        if end is None or not letter.has_arrived or end.milliseconds != letter.start.milliseconds:
            return False
        if letter.reply is None and (self._is_program(letter.target) or not self._payloads[letter]):
            return False
        if self._is_silent(letter):
            return False
        between = (fault for fault in self._faults if letter.start.number < fault.number <= end.number)
        return all(self._may_follow(fault, letter, end) for fault in between)

    def _may_follow(self, fault: Moment, request: Letter, served: Moment) -> bool:
        """Return whether a fault between the sending and the serving of a request may as well be shown after both."""
        if fault.process in (request.target, None):
            return False
        if fault.process != request.source or fault.rule == "pause":
            return True
        later = self._moments[fault.number : served.number]
        return fault.rule == "crash" and not any(one.standings or one.process == fault.process for one in later)

    def _add_exchange(self, letter: Letter, site: Site) -> TimelineEntry:
        moment = letter.start
        reply = letter.reply
        served = letter.end if reply is None else reply.start
        assert served is not None

        text = self._payloads[letter]
        if self._is_program(letter.target) or len(self._names) > self._config.n + 1:
            text += f" to {self._names[letter.target]}"
        entry = self._add(moment, site.order, letter.source, text + self._answer(letter))
        entry.steps.append(served.number)
        entry.peers = (letter.target,)
        entry.direction = Direction.OUT if reply is None else Direction.BOTH
        entry.is_fault = reply is not None and reply.fate is MessageOutcome.LOST
        if reply is not None and reply.end is not None and reply.end.milliseconds == served.milliseconds:
            entry.steps.append(reply.end.number)

        # The server's order is kept, and the loop of a lasso has each request that is served in it.
        earliest = max(self._previous[served], self._trace.loop_start or 0 if self._is_in_loop(served) else 0)
        if earliest >= moment.number:
            self._keys[entry] = earliest + 0.5, served.number
        self._exchanges[letter] = entry

        is_greeting = letter in self._payloads.greetings and reply in self._payloads.greetings
        if is_greeting and reply is not None and not self._fate(reply) and not self._everything:
            del self._keys[entry]
        return entry

    def _fate(self, letter: Letter, subject: str = "") -> str:
        """Say what becomes of a message, unless it arrives at once."""
        end = letter.end
        if letter.has_arrived and end is not None:
            if end.milliseconds == letter.start.milliseconds:
                return ""
            was_paused = letter.target in self._absent(self._last_tick_before(end).step.before)[1]
            return f" ({subject}{'is read' if was_paused else 'arrives'} at {format_seconds(end.milliseconds)})"
        if letter.fate is MessageOutcome.LOST:
            return " (the reply is lost)" if subject else " (lost)"
        if letter.fate is MessageOutcome.UNDERWAY and self._trace.loop_start is None:
            return " (the reply is still in transit)" if subject else " (still in transit)"
        if letter.fate is MessageOutcome.UNDERWAY and self._is_in_loop(letter.start):
            return ""
        return f" ({subject}never arrives)"

    def _last_tick_before(self, moment: Moment) -> Moment:
        first = bisect_left(self._moments, moment.milliseconds, key=attrgetter("milliseconds"))
        return self._moments[first]

    # Details

    def _output(self, recorded: MoveOutcome, note: Note) -> list[str]:
        seen = recorded if self._everything or note.output is None else note
        printed = [with_plain_times(_COLOR.sub("", line)) for line in seen.output or () if line.startswith("| ")]
        choices = [option for option in seen.chosen if not isinstance(option, Unlisted)]
        if not self._everything:
            printed = [line for line in printed if not line.startswith("| DEBUG")][-_MAX_OUTPUT:]
        if note.losses:  # they tell what a server has chosen to expire
            choices = []
        return [*choice_lines(dict.fromkeys(choices)), *printed]

    def _variables(self, moment: Moment, is_turn: bool) -> list[str]:
        """Show the variables that rarely change, and all that change where the election turns or the run ends."""
        note = self._note(moment)
        choice = self._trace.choice
        changes = {name: text for name, text in note.changes.items() if choice.shows(name)}
        if self._everything or choice.shown:
            return [f"{name} = {text}" for name, text in changes.items()]

        is_decisive = is_turn or moment is self._moments[-1]
        received = self._payloads[moment.received] if moment.received else ""
        now = f"<{format_seconds(moment.milliseconds)}>"
        shown: dict[tuple[str, str], str] = {}  # one object may have several names
        for name, text in changes.items():
            is_file = name.startswith("disk[")
            is_rare = self._frequency[moment.process, name] <= _RARE and len(self._moments) <= _TRACED_IN_FULL
            is_rare &= name not in note.appeared
            is_known = name in ("leader", "term") or text == now or text.removeprefix("b").strip("'") == received
            if is_known or _UNTELLING.fullmatch(text):
                continue
            if is_file or (moment.event is not EventKind.START and (is_decisive or is_rare)):
                shown.setdefault((name.rpartition(".")[2], text), f"{name} = {_shortened(text)}")

        shortest = sorted(shown.values(), key=len)
        more = ", …" * (len(shortest) > _MAX_VARIABLES)
        return [", ".join(shortest[:_MAX_VARIABLES]) + more] if shortest else []

    # The whole

    def _joined(self, entries: list[TimelineEntry]) -> list[TimelineEntry]:
        """Move what a client does with a reply into the entry of its request, if nothing that matters is between."""
        joined: list[TimelineEntry] = []
        for entry in entries:
            exchange = self._joinable.get(entry)
            for earlier in reversed(joined if exchange in self._keys else ()):
                if earlier is exchange and exchange.standing is None and self._is_same_part(exchange, entry):
                    exchange.standing = entry.standing
                    exchange.details += entry.details
                    exchange.lines += entry.lines
                    self._singled_out.update([exchange] if entry in self._singled_out else [])
                    entry.steps = []
                if earlier is exchange or not _commute(earlier, entry):
                    break
            if entry.steps:
                joined.append(entry)
        return joined

    def _is_same_part(self, one: TimelineEntry, other: TimelineEntry) -> bool:
        start = self._trace.loop_start
        return start is None or (self._keys[one][0] > start) == (self._keys[other][0] > start)

    def _complete(self, entries: Sequence[TimelineEntry], standings: dict[int, Standing]) -> None:
        """Say what each entry means for the election, and note the state of all processes after it."""
        threads: dict[int, Sequence[tuple[str, Position]]] = {}
        start = self._trace.loop_start
        states = self._trace.states
        for entry in entries:
            place = self._keys.get(entry, (0, 0))[0]
            entry.is_in_loop = start is not None and place > start
            if entry.standing is not None and entry.process is not None:
                entry.outcome = describe_standing(self._names, entry.process, entry.standing, standings)
                standings[entry.process] = entry.standing
            entry.leaders = frozenset(node for node, standing in standings.items() if standing.leader == node)

            state = states[min(int(place), len(states) - 1)]
            entry.down, entry.paused = self._absent(state)
            for number in entry.steps:
                moment = self._moments[number - 1] if number else None
                if moment is not None and moment.process is not None and moment.event is not None:
                    threads = threads | {moment.process: self._note(moment).threads or ()}
            entry.threads = threads

            entry.text = printable(entry.text if self._everything else with_short_ids(entry.text))
            entry.details = [printable(line if self._everything else with_short_ids(line)) for line in entry.details]

    def _absent(self, state: Sequence[object]) -> tuple[frozenset[int], frozenset[int]]:
        """Return the processes that are down, and those that are paused."""
        if not self._faults:
            return frozenset(), frozenset()
        model = self._model
        model.load(tuple(state))
        members = range(len(self._names))
        return frozenset(i for i in members if not model.is_up(i)), frozenset(filter(model.is_paused, members))


def _commute(earlier: TimelineEntry, arrival: TimelineEntry) -> bool:
    """Return whether an arrival may be shown before an earlier entry. No two leaderships begin or cease to overlap."""
    if earlier.process == arrival.process or earlier.is_fault:
        return False
    if earlier.standing is None or arrival.standing is None:
        return True
    return earlier.standing.leader == earlier.process and arrival.standing.leader == arrival.process


def _is_stop(moment: Moment) -> bool:
    """Return whether a process ends in a move, after a SIGTERM."""
    after = moment.outcome.after if moment.outcome else None
    return after is not None and not after.is_running and not is_crash(moment)


def _exit_status(moment: Moment) -> int | None:
    """Return the status of a process that ends in a move."""
    after = moment.outcome.after if moment.outcome else None
    if after is None or moment.local is None or moment.local.machine.exit_status is not None:
        return None
    return after.machine.exit_status


def _closes(letter: Letter) -> bool:
    return isinstance(letter.packet, Segment) and (letter.packet.closes or letter.packet.ends)


def _is_lost(letter: Letter) -> bool:
    return letter.fate not in (MessageOutcome.RECEIVED, MessageOutcome.UNDERWAY)


def _shortened(text: str) -> str:
    return text if len(text) <= _MAX_VALUE else f"{text[: _MAX_VALUE - 1]}…"


def _source_of(position: Position) -> str:
    return textwrap.shorten(masked(linecache.getline(position.file, position.line)).partition("  #")[0], _MAX_VALUE)
