"""Tests that a node's ``state`` determines its replies, and replays counterexamples on new processes.

The tables know each state by its first history. A *trial* replays another history of that state, or the same one with
another ``seed`` or ``now``, and goes on with events whose replies the tables have. It is not a proof.
"""

from collections.abc import Hashable, Iterator, Sequence
from itertools import combinations, count
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.audit import HiddenStateAudit
from conclave.systems.actors.local import HiddenState, LocalState, MoveOutcome
from conclave.systems.actors.process import EventKind
from conclave.systems.executables.pipe import NodeError, NodeHangs
from conclave.systems.executables.protocol import canonical, quoted
from conclave.systems.executables.search.behavior import RepeatedSeed, SearchBehavior
from conclave.systems.executables.search.histories import Event, History
from conclave.systems.executables.search.process import SEEDS, NodeView, seed_of

_BASE_WORK = 4000
"""Events for each kind of trial, in addition to a share of those of the search."""
_MIN_TRIALS = 200
_MAX_LOOPS = 100
_FURTHER_EVENTS = (0, 2, 4, 4, 8, 8, 8, 40)
"""How far a trial goes on. What ``state`` omits may matter only some events later."""
_OTHER_SEEDS = 3
_HOUR = 3_600_000


class _Step(NamedTuple):
    """An event, and what the tables expect of it."""

    event: Event
    expected: History | NodeError


class _Difference(NamedTuple):
    """A step in which a node has not done as expected, after the ``earlier`` ones."""

    earlier: Sequence[_Step]
    step: _Step
    found: History | NodeError


class NodeAudit(HiddenStateAudit):
    """Adds the nodes to the audit of actors, which is left with the parties."""

    _behavior: SearchBehavior

    def run(self) -> None:
        behavior = self._behavior
        if behavior.config.parties:
            HiddenStateAudit(self._tables).run()  # its random runs need no new processes
        behavior.check_unchanged()

        searched = behavior.histories.work
        histories = behavior.node_states.all_histories()
        firsts = [(history, first) for history, first in histories if history is first]
        with ROW_LOCK:
            self._try_histories([pair for pair in histories if pair[0] is not pair[1]], searched // 2)
            self._try_seeds(firsts, searched // 16)
            if behavior.config.values["restarts"] or behavior.config.values["pauses"]:
                self._try_times(firsts, searched // 32)

    def follow(self, moves: Sequence[tuple[LocalState, MoveOutcome]]) -> None:
        super().follow(moves)
        with ROW_LOCK:
            for me, steps, is_restart in self._lives(moves):
                if difference := self._difference(me, steps, is_fresh=True):
                    raise self._state_error(me, difference)
                if is_restart and not self._behavior.counts_lives:
                    self._require_seedless(me, steps)
                if is_restart or self._behavior.config.values["pauses"]:
                    self._require_timeless(me, steps)
                    self._require_timeless_lengths(me, steps)
            self._behavior.histories.close()

    def _lives(self, moves: Sequence[tuple[LocalState, MoveOutcome]]) -> list[tuple[int, list[_Step], bool]]:
        """Return each life of a node in a run: its number, its steps, and whether it follows a crash."""
        behavior = self._behavior
        initial = filter(None, map(behavior.history_of, self._tables.numbering.initial))
        lives = [(start.me, _steps_of(start), False) for start in initial]
        for local, outcome in moves:
            process = behavior.live(local)
            if isinstance(process, NodeView) and outcome.move and outcome.move.event.kind is not EventKind.CRASH:
                if not local.is_running:
                    lives.append((local.me, [], local.parent is not None))
                steps = next(steps for me, steps, _ in reversed(lives) if me == local.me)
                expected = process.ask(outcome.move.event)
                if not isinstance(expected, NodeHangs):  # it would take its time again
                    steps.append(_Step(process.event_for(outcome.move.event), expected))
        return [(me, steps, is_restart) for me, steps, is_restart in lives if steps]

    # Trials

    def _try_histories(self, pairs: Sequence[tuple[History, History]], work: int) -> None:
        for me, steps in self._trials(pairs, work):
            if difference := self._difference(me, steps):
                raise self._state_error(me, difference)

    def _try_seeds(self, pairs: Sequence[tuple[History, History]], work: int) -> None:
        for me, steps in self._trials(pairs, work):
            if self._depends_on_start(me, steps, self._random.randrange(SEEDS), now=0):
                self._behavior.lessons.uses_seed = True
                return

    def _try_times(self, pairs: Sequence[tuple[History, History]], work: int) -> None:
        for me, steps in self._trials(pairs, work):
            self._require_timeless(me, steps)

    def _require_seedless(self, me: int, steps: Sequence[_Step]) -> None:
        """All lives of a node have one seed at first, since counting them multiplies the states."""
        seeds = (seed_of(me, life) for life in range(1, _OTHER_SEEDS + 1))
        if any(self._depends_on_start(me, steps, seed, now=0) for seed in seeds):
            position = class_position(self._behavior.config.classes[me])
            raise RepeatedSeed("the run gives two lives of a node the same seed", "check the node again", position)

    def _require_timeless(self, me: int, steps: Sequence[_Step]) -> None:
        """The search starts each node with ``now`` 0, also after a crash or a pause."""
        if self._depends_on_start(me, steps, seed_of(me, steps[0].event.life), now=self._random.randrange(1, _HOUR)):
            raise self._now_error(me)

    def _require_timeless_lengths(self, me: int, steps: Sequence[_Step]) -> None:
        """A search without time ignores the lengths of timers, but its counterexample has to fit them."""
        start, *others = (step.event for step in steps)
        late = self._other_start(me, start, seed_of(me, start.life), now=self._random.randrange(1, _HOUR))
        lives = (self._behavior.histories.replay(me, [first, *others]) for first in (start, late))
        one, other = ([found.timers for found in life if isinstance(found, History)] for life in lives)
        if one != other:
            raise self._now_error(me)

    def _other_start(self, me: int, start: Event, seed: int, now: int) -> Event:
        return start._replace(line=self._behavior.histories.nodes.start_event(me, start.disk, seed, now))

    def _depends_on_start(self, me: int, steps: Sequence[_Step], seed: int, now: int) -> bool:
        other = self._other_start(me, steps[0].event, seed, now)
        if not self._difference(me, [steps[0]._replace(event=other), *steps[1:]]):
            return False
        if difference := self._difference(me, steps):
            raise self._state_error(me, difference)
        return True

    def _trials(self, pairs: Sequence[tuple[History, History]], work: int) -> Iterator[tuple[int, list[_Step]]]:
        """Yield each history followed by each known event of its state, in random order, as long as the work lasts.

        A history whose state has no such event is a trial by itself.
        """
        histories = self._behavior.histories
        end = histories.work + _BASE_WORK + work
        trials: list[tuple[History, _Step | None]] = []
        for history, first in pairs:
            trials += [(history, step) for step in _steps_from(first)] or [(history, None)]
        self._random.shuffle(trials)

        for number in count():
            check_deadlines()
            if not trials or histories.work > end or number >= max(len(trials), _MIN_TRIALS):
                return
            history, step = trials[number % len(trials)]
            yield history.me, [*_steps_of(history), *(() if step is None else self._walk(step))]

    def _walk(self, step: _Step) -> Iterator[_Step]:
        yield step
        states = self._behavior.node_states
        for _ in range(self._random.choice(_FURTHER_EVENTS)):
            assert isinstance(step.expected, History)
            steps = _steps_from(states.representative(step.expected))
            if not steps:
                return
            step = self._random.choice(steps)
            yield step

    def _difference(self, me: int, steps: Sequence[_Step], is_fresh: bool = False) -> _Difference | None:
        events = [step.event for step in steps]
        results = self._behavior.histories.replay(me, events, is_fresh)
        for number, (step, found) in enumerate(zip(steps, results, strict=False)):
            if not self._is_alike(step.expected, found):
                return _Difference(steps[:number], step, found)
        return None

    def _is_alike(self, expected: History | NodeError, found: History | NodeError) -> bool:
        if isinstance(expected, NodeError) or isinstance(found, NodeError):
            return type(expected) is type(found)
        return self._effects(expected) == self._effects(found)

    def _effects(self, history: History) -> Hashable:
        """Return what the search uses of the last reply."""
        reply = history.reply
        sent = [(send.to, send.message) for send in reply.send]
        started = {} if self._behavior.tick is None else reply.timers
        lengths = frozenset((name, length) for name, length in started.items() if length is not None)
        return self._behavior.node_states.key(history), tuple(sent), lengths

    # Errors

    def _now_error(self, me: int) -> HiddenState:
        remedy = "for a search with restarts= or pauses=, keep it out of the replies"
        return HiddenState('the node depends on "now"', remedy, class_position(self._behavior.config.classes[me]))

    def _shortened(self, me: int, difference: _Difference) -> _Difference:
        """Cut out each loop from a state back to it without which the node still differs."""
        steps = [*difference.earlier, difference.step]
        key = self._behavior.node_states.key
        states = [key(step.expected) for step in difference.earlier if isinstance(step.expected, History)]
        loops = [(begin, end) for begin, end in combinations(range(len(states)), 2) if states[begin] == states[end]]
        for begin, end in sorted(loops, key=lambda loop: loop[0] - loop[1])[:_MAX_LOOPS]:
            if shorter := self._difference(me, steps[: begin + 1] + steps[end + 1 :]):
                return self._shortened(me, shorter)
        return difference

    def _state_error(self, me: int, difference: _Difference) -> ModelMistake:
        steps, (event, expected), found = self._shortened(me, difference)
        earlier = [step.event for step in steps]
        position = class_position(self._behavior.config.classes[me])
        if isinstance(expected, NodeError):
            problem = f"node {me} fails only sometimes, or only after some histories of one state: {expected.problem}"
            return ModelMistake(problem, 'it must depend only on its events, and "state" must be complete', position)

        first = [prefix.event for prefix in expected.prefixes()[:-1]]
        if expected.parent is None or first == earlier:
            return self._behavior.histories.unrepeatable(expected, found.reply if isinstance(found, History) else found)

        one, other = _contrast(expected, found)
        lines = [
            f'two histories of node {me} end in the same "state", but it replies differently to the next event',
            f"state: {quoted(expected.parent.reply.state or '')}",
            f"next event: {quoted(event.line)}",
            *_describe_history("one history", first, one),
            *_describe_history("the other history", earlier, other),
        ]
        remedy = 'add to "state" what these histories leave different, such as votes, counters or a random generator'
        return ModelMistake("\n    ".join(lines), remedy, position)


def _steps_of(history: History) -> list[_Step]:
    return [_Step(prefix.event, prefix) for prefix in history.prefixes()]


def _steps_from(history: History) -> list[_Step]:
    return [_Step(event, child) for event, child in history.children.items() if isinstance(child, History)]


def _describe_history(title: str, events: Sequence[Event], reply: str) -> list[str]:
    return [f"{title}:", *(f"  {quoted(event.line)}" for event in events), f"  reply to the next event: {reply}"]


def _contrast(expected: History, found: History | NodeError) -> tuple[str, str]:
    """Return the parts in which two replies differ."""
    one = _parts(expected)
    if isinstance(found, NodeError):
        return quoted(canonical(one)), found.problem
    other = _parts(found)
    keys = [key for key in one if one[key] != other[key]]
    first, second = (quoted(", ".join(f'"{key}": {parts[key]}' for key in keys)) for parts in (one, other))
    return first, second


def _parts(history: History) -> dict[str, str]:
    reply = history.reply
    sent = ",".join(f'{{"to":{send.to},"message":{send.message}}}' for send in reply.send)
    plain = {"leader": reply.leader, "term": reply.term, "timers": reply.timers, "values": reply.values}
    encoded = {key: canonical(value) for key, value in plain.items()}
    return {"send": f"[{sent}]", **encoded, "disk": history.disk or "null", "state": reply.state or "null"}
