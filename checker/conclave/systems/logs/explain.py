"""Is there a run of a model that does what logs say? The answer is the run, or the lines that nothing explains.

If a shipped model has no such run, the gap may be in the model or in the reader. So a system is accused only of a
broken rule (``rules.py``). With one's own steps or one's own model, a line that nothing explains is the accusation.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice, product
from typing import Any

from conclave.base.errors import ModelMistake, UsageError
from conclave.base.numerals import plural
from conclave.language.counters import ENDLESS, moved
from conclave.language.links import takes_notice
from conclave.language.model import Model, State
from conclave.language.params import UNLIMITED
from conclave.language.types import CounterType
from conclave.runs.parties import node_type
from conclave.runs.real_numbers import that_counts_on
from conclave.runs.replay import trace_step
from conclave.runs.trace import Trace
from conclave.runs.words import listed
from conclave.systems.logs.elections import Failure, failures
from conclave.systems.logs.event import HEARD, SEEN, Event, Line, Logs
from conclave.systems.logs.fits import Names, check_event
from conclave.systems.logs.format import UNREAD
from conclave.systems.logs.hidden import hidden_by_ends
from conclave.systems.logs.in_transit import with_messages
from conclave.systems.logs.leaders import HEARSAY, Lead, hearsay, implied, leads, told_by
from conclave.systems.logs.rules import Breach, breaches, disputed, founded_anew
from conclave.systems.logs.search import Order, Point, Search
from conclave.systems.logs.told_steps import Stuck, ToldSteps
from conclave.systems.logs.unseen import Move

RARE = ("duplicates", "partitions", "broken_links", "cut_links", "pauses", "hangs", "drift")
"""Faults that are not looked for unless somebody says so: in logs, wrong suspicions and lost messages look alike."""

MOST_TRIED = 30_000
"""So many steps are tried without getting any farther, before a search gives up."""

FEW_TRIED = 500
"""The same if the search cannot change the exit status, or if a more thorough one follows."""

MANY = 100
"""If there are more events, the cheapest order is tried first."""

MOST_STARTS = 1_000
"""So many initial states are looked at."""

APART, MOST_SHIFTED = (0.5, 1, 2, 5, 10, 20, 50), 500
"""By so many seconds, the clock of one node may be ahead or behind; tried if there are at most so many steps."""

MOST_NAMED, LONGEST = 5, 100
"""So many lines that cannot be read are shown, each with so many characters."""

UNEXPLAINED = (
    "the model does not explain the line {place}, but no rule of the protocol is broken. Lines may be missing (try "
    "--missing 2), or the system does something that the model leaves out"
)
NO_STEP = "no line shows a step of an election, so there is nothing to check: give logs that cover an election"
UNKNOWN_SIZE = (
    "the lines name one member, and do not show the size of the cluster: add the logs of the other members, or give "
    "n=1 if there are none"
)
DISPUTED = (
    "{place} names {leader} as the leader of a term that {winner} won. The line may mean an earlier leader, but no "
    "later line corrects it: add the rest of that log"
)
ANEW = "the cluster starts with empty or restored storage at {place}: give the logs before that line, or from there on"


@dataclass(frozen=True)
class Explanation:
    """The run that explains most of some logs, and the events at which it ends; all is explained if there are none.

    told: for each step of the run the event that tells of it; None for one that left no line. is_complete: whether no
    other way is left to be tried. missing: where steps should have left lines, in words. doubts: why nothing can be
    said for sure, each with the remedy. breaches: the rules of the protocol that are broken.
    """

    trace: Trace
    told: tuple[Event | None, ...]
    names: Names
    stuck: tuple[Stuck, ...]
    is_complete: bool
    missing: tuple[str, ...] = ()
    logs: Logs = field(default_factory=lambda: Logs({}))
    doubts: tuple[str, ...] = ()

    @property
    def is_explained(self) -> bool:
        """Whether the logs are a run of the model, as far as they can be read."""
        return not self.stuck and not self.breaches

    steps: int = 0
    """How many there are. Of long logs, the steps themselves are not kept."""
    tried: int = 0
    """How many steps were tried to find them."""
    breaches: tuple[Breach, ...] = ()

    @property
    def unseen(self) -> int:
        """How many steps left no line."""
        return self.told.count(None) - len(self.missing)

    @cached_property
    def leads(self) -> list[Lead]:
        """Who led when."""
        if self.logs.evidence is None:
            return leads(list(told_by(self.trace, self.told, self.names)))
        facts = [*self.logs.facts, *hearsay(self.logs.evidence, self.logs.facts)]
        found = leads([*implied(self.logs.evidence, facts), *facts])
        if not self.logs.missing:
            return found
        # A member without a log may have led in a term that is left out.
        return [
            one if one.term <= before + 1 or one.why == HEARSAY or one.is_implied else replace(one, gap=None, why="")
            for before, one in zip([1, *(one.term for one in found)], found, strict=False)
        ]

    @cached_property
    def failures(self) -> list[Failure]:
        """The elections that failed."""
        return failures(self.logs.evidence) if self.logs.evidence else []


def parameters_for(model: type[Model], logs: Logs, chosen: Mapping[str, Any]) -> dict[str, Any]:
    """What logs leave open may have gone wrong any number of times; how many nodes there are can be seen."""
    unknown = [name for name in logs.parameters if name not in model.declared_parameters]
    if unknown:
        file = next((event.lines[0].file for log in logs.nodes.values() for event in log if event.lines), "a log")
        raise UsageError(
            f"these are logs of another system: {file} is one of {logs.format}, and {model.__name__} has no parameter "
            f"{unknown[0]}. Leave out the logs of other programs, or name another model"
        )
    open_ = {name: UNLIMITED for name, one in model.declared_parameters.items() if one.unlimited}
    open_ |= {name: 0 for name in RARE if name in open_}
    nodes = {"n": len(logs.nodes)} if "n" in model.declared_parameters else {}
    if "losses" in open_ and not takes_notice(model(**nodes), "losses", UNLIMITED):
        del open_["losses"]
    return open_ | nodes | dict(logs.parameters) | dict(chosen)


def explain(model: Model, logs: Logs, missing: int = 0) -> Explanation:
    """Look for a run of the model that does what the logs say, but for the lines of as few steps as possible.

    missing: at most so many of them may be missing.
    """
    of = node_type(model)
    if of is None or of.size != len(logs.nodes):
        many = "no nodes" if of is None else f"{of.size} nodes"
        raise UsageError(f"there are logs of {len(logs.nodes)} nodes, and the model has {many}")
    told = ToldSteps(_with_real_numbers(model, logs), Names(of, _names(logs, list(of))))
    events = list(logs.nodes.values())
    for log in events:
        for event in log:
            check_event(told.model, told.names, event)
    is_shipped = type(model).__module__ == f"conclave.models.{logs.model}"
    broken: list[Breach] = []
    if is_shipped and (evidence := logs.evidence) is not None:
        if anew := founded_anew(evidence):
            logs = replace(logs, hint=ANEW.format(place=f"{anew.file}:{anew.number}"))
        elif evidence.is_one_cluster:
            quorum = model.parameters["quorum"] if logs.model == "raft" else 0
            broken = breaches(evidence, not logs.unread and not missing, quorum)
    is_decided = bool(broken or logs.missing or logs.hint or logs.is_size_unknown)
    most = FEW_TRIED if is_decided else MOST_TRIED
    best: tuple[Search, Point, State] | None = None
    is_complete = True
    orders = [Order.BY_TIME] if logs.complete else list(Order)[0 if sum(map(len, events)) > MANY else 1 :]
    starts = islice(model.initial_states(), 1) if logs.complete else _starts(told, model, events)
    for allowed, order, initial in product(range(missing + 1), orders, starts):
        search = Search(told, logs, FEW_TRIED if order is Order.PLAIN else most, order, allowed)
        point = search.explain(initial)
        is_complete = is_complete and (search.is_complete or order is not orders[-1])
        if best is None or point.done > best[1].done:
            best = search, point, initial
        if search.is_end(point):
            break
    may_be_clocks = logs.complete and not is_decided and (logs.needs_order or not is_shipped)
    if best is not None and may_be_clocks and not best[0].is_end(best[1]):
        best = next(_with_other_clocks(told, logs, best[2], missing), best)
    if best is None:
        raise UsageError("no initial state of the model fits what the first lines say")
    found = _told(told, *best, logs, is_complete)
    if broken:
        return replace(found, breaches=tuple(broken), doubts=())
    if is_shipped and found.stuck and not found.doubts:
        line = found.stuck[0].event.lines[0]
        return replace(found, doubts=(UNEXPLAINED.format(place=f"{line.file}:{line.number}"),))
    if not found.stuck and not found.doubts:
        return replace(found, doubts=tuple(islice(_unfounded(found), 1)))
    return found


def _unfounded(explanation: Explanation) -> Iterator[str]:
    """Yield the reasons why a run that explains all lines still does not show that the logs are right."""
    logs = explanation.logs
    no_election = (SEEN, HEARD) if logs.evidence is None else (SEEN, HEARD, "crash", "restart")
    if all(event.step in no_election for log in logs.nodes.values() for event in log):
        yield NO_STEP
    for winner, act in disputed(logs.evidence) if logs.evidence else ():
        yield DISPUTED.format(place=f"{act.line.file}:{act.line.number}", leader=act.other, winner=winner)


def _with_real_numbers(model: Model, logs: Logs) -> Model:
    """The model with counters that go as far as the numbers in the logs, and as their steps can count on."""
    events = [event for log in logs.nodes.values() for event in log]
    told = (n for one in events for n in _numbers([one.had, one.has, one.given, one.message]))
    try:
        return that_counts_on(model, max(max(told, default=0) + len(events), ENDLESS))
    except ModelMistake:  # its messages have no room for such numbers, which then are no counters
        return that_counts_on(model)


def _with_other_clocks(
    told: ToldSteps, logs: Logs, initial: State, missing: int
) -> Iterator[tuple[Search, Point, State]]:
    """Explanations in other orders than that of the times, which clocks that are apart have confused."""
    few = sum(map(len, logs.nodes.values())) <= MOST_SHIFTED
    shifts = [{k: by * sign} for by in APART for k in range(len(logs.nodes)) for sign in (1, -1)] if few else []
    by_ends = [{k: times.get(name, 0) for k, name in enumerate(logs.nodes)} for times in (logs.begins, logs.ends)]
    end = told.tried + MOST_TRIED
    for ahead in [*by_ends, {}, *shifts]:
        if told.tried > end:
            return
        search = Search(told, logs, MOST_TRIED // 10, Order.BY_TIME if ahead else Order.ALL, missing)
        search.ahead = ahead
        point = search.explain(initial)
        if search.is_end(point):
            yield search, point, initial


def _names(logs: Logs, nodes: list[Any]) -> dict[Any, Any]:
    """The nodes by the names in the logs: by their own, where they are the same, else in the order of the logs."""
    own = {
        name: next((node for node in nodes if name in (node, getattr(node, "name", None))), None) for name in logs.nodes
    }
    return own if None not in own.values() else dict(zip(logs.nodes, nodes, strict=True))


def _starts(told: ToldSteps, model: Model, logs: list[list[Event]]) -> Iterator[State]:
    """The initial states that fit the first lines, with endless numbers beginning where those of the logs do.

    Variables that the logs give may start with anything.
    """
    firsts = [log[0] for log in logs if log]
    numbers = {n - less for event in firsts for n in _numbers([event.had, event.has, event.message]) for less in (0, 1)}
    lowest = sorted({0, *(n for n in numbers if n >= 0)}) if model.counting else [0]
    given = {name for log in logs for event in log for name in event.given}
    known = set()
    for initial in islice(model.initial_states(), MOST_STARTS):
        kept = tuple(value for name, value in zip(model.variables, initial, strict=True) if name not in given)
        if kept in known:
            continue
        known.add(kept)
        for by in lowest:
            state = _raised(told.model, initial, by)
            if not any(told.differences(told.given(state, event), event, event.had) for event in firsts):
                yield state


def _raised(model: Model, state: State, by: int) -> State:
    """The state with larger endless numbers."""

    def raised(_: CounterType, number: int) -> int:
        return number + by

    return tuple(moved(of, value, raised) for of, value in zip(model.variables.values(), state, strict=True))


def _numbers(told: Any) -> Iterator[int]:
    if isinstance(told, int) and not isinstance(told, bool):
        yield told
    elif isinstance(told, dict | list):
        for one in told.values() if isinstance(told, dict) else told:
            yield from _numbers(one)


def _told(told: ToldSteps, search: Search, point: Point, initial: State, logs: Logs, is_complete: bool) -> Explanation:
    moves = point.moves if search.is_short else []
    if logs.complete:
        moves = with_messages(search.said, moves)
    steps = [
        trace_step(told.model, told.rules[move.outcome.step.rule], number, move.before, move.outcome)
        for number, move in enumerate(moves, start=1)
    ]
    search.recall(point)
    stuck = [search.stuck(point, *one) for one in search.pending(point)]
    stuck.sort(key=lambda one: one.obstacle.waits)
    return Explanation(
        Trace(told.model, initial, tuple(steps)),
        tuple(None if move.event and move.event.is_inferred else move.event for move in moves),
        told.names,
        tuple(stuck),
        is_complete,
        tuple(_gaps(told, moves)),
        logs,
        tuple(doubts(logs, stuck, is_complete)),
        len(moves) if search.is_short else point.done,
        told.tried,
    )


def _gaps(told: ToldSteps, moves: list[Move]) -> Iterator[str]:
    """After which line of which log each missing step belongs."""
    for k, move in enumerate(moves):
        if move.is_missing:
            name = told.names.told(told.actor(move.outcome.step))
            lines = [line for one in moves[:k] if one.event and str(one.event.node) == name for line in one.event.lines]
            yield (
                f"{lines[-1].file} after line {lines[-1].number}"
                if lines
                else f"the log of {name} before its first line"
            )


def doubts(logs: Logs, stuck: Sequence[Stuck], is_complete: bool) -> Iterator[str]:
    """Why nothing can be said for sure, each reason with the remedy. Logs contradict a model only if there are none."""
    by_version: dict[str, list[Line]] = {}
    for line in logs.unread:
        by_version.setdefault(logs.older.get(line, ""), []).append(line)
    for version, lines in by_version.items():
        named = "; ".join(f"{line.file}:{line.number}: {_shown(line)}" for line in lines[:MOST_NAMED])
        more = f"; and {len(lines) - MOST_NAMED} more" if len(lines) > MOST_NAMED else ""
        count = plural(len(lines), "line")
        if version:
            yield f"{count} {'is' if len(lines) == 1 else 'are'} in the wording of {version}: {named}{more}"
        else:
            yield f"{count} cannot be read: {named}{more}. Such a line is {UNREAD}. Correct it, or remove it"
    if logs.is_size_unknown:
        yield UNKNOWN_SIZE
    if logs.missing:
        yield f"there is no log of {listed(logs.missing)}: add {'it' if len(logs.missing) == 1 else 'them'}"
    if logs.untold and stuck:
        them = "its log" if len(logs.untold) == 1 else "their logs"
        yield f"no log tells anything of {listed(logs.untold)}: add {them}"
    if logs.hint:
        yield logs.hint
    if hidden := hidden_by_ends(logs, stuck):
        yield hidden
    if stuck and not is_complete:
        yield "the search was given up: not all ways to explain the lines were tried. Give the logs of a shorter time"


def _shown(line: Line) -> str:
    text = " ".join(line.text.split())
    return text if len(text) <= LONGEST else f"{text[: LONGEST // 2]} … {text[-LONGEST // 2 :]}"
