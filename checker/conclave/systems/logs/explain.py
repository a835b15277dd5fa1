"""Trace validation: finds a run of a model that matches the logs, or the lines that no run explains.

If a shipped model has no such run, the model or the parser may be incomplete. The system is therefore blamed only if it
breaks a rule of ``rules.py``. With the user's own steps or model, an unexplained line is a violation.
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
"""Faults that are off by default: logs cannot distinguish them from wrong suspicions and lost messages."""

MOST_TRIED = 30_000
"""Number of steps that a search tries without progress before it gives up."""

FEW_TRIED = 500
"""The budget if the search cannot change the exit status, or if a more thorough search follows."""

MANY = 100
"""With more events than this, the cheapest search order is tried first."""

MOST_STARTS = 1_000

APART, MOST_SHIFTED = (0.5, 1, 2, 5, 10, 20, 50), 500
"""Offsets in seconds to try for the clock of one node, and the largest log for which they are tried."""

MOST_NAMED, LONGEST = 5, 100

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
    """The run that explains the longest prefix of the logs.

    events: the event of each step of the run; None for a hidden step.
    stuck: the events that cannot follow; empty if the logs are fully explained.
    is_complete: whether the search was exhaustive.
    missing: descriptions of the places where a step should have left a line.
    doubts: reasons why the result is inconclusive, each with a remedy.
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
        """Whether the readable part of the logs is a run of the model."""
        return not self.stuck and not self.breaches

    steps: int = 0
    """Length of the run. For long logs, ``trace`` does not keep the steps."""
    tried: int = 0
    breaches: tuple[Breach, ...] = ()

    @property
    def unseen(self) -> int:
        return self.told.count(None) - len(self.missing)

    @cached_property
    def leads(self) -> list[Lead]:
        if self.logs.evidence is None:
            return leads(list(told_by(self.trace, self.told, self.names)))
        facts = [*self.logs.facts, *hearsay(self.logs.evidence, self.logs.facts)]
        periods = leads([*implied(self.logs.evidence, facts), *facts])
        if not self.logs.missing:
            return periods
        # A member without a log may have led in a term that is left out.
        return [
            lead if lead.term <= prev + 1 or lead.why == HEARSAY or lead.is_implied else replace(lead, gap=None, why="")
            for prev, lead in zip([1, *(lead.term for lead in periods)], periods, strict=False)
        ]

    @cached_property
    def failures(self) -> list[Failure]:
        return failures(self.logs.evidence) if self.logs.evidence else []


def parameters_for(model: type[Model], logs: Logs, chosen: Mapping[str, Any]) -> dict[str, Any]:
    """Choose model parameters: ``n`` from the logs, and unlimited faults unless the logs or ``chosen`` set them."""
    unknown = [name for name in logs.parameters if name not in model.declared_parameters]
    if unknown:
        file = next((event.lines[0].file for log in logs.nodes.values() for event in log if event.lines), "a log")
        raise UsageError(
            f"these are logs of another system: {file} is one of {logs.format}, and {model.__name__} has no parameter "
            f"{unknown[0]}. Leave out the logs of other programs, or name another model"
        )
    faults = {name: UNLIMITED for name, param in model.declared_parameters.items() if param.unlimited}
    faults |= {name: 0 for name in RARE if name in faults}
    nodes = {"n": len(logs.nodes)} if "n" in model.declared_parameters else {}
    if "losses" in faults and not takes_notice(model(**nodes), "losses", UNLIMITED):
        del faults["losses"]
    return faults | nodes | dict(logs.parameters) | dict(chosen)


def explain(model: Model, logs: Logs, missing: int = 0) -> Explanation:
    """Search for a run that matches the logs, with as few missing steps as possible and at most ``missing``."""
    id_type = node_type(model)
    if id_type is None or id_type.size != len(logs.nodes):
        actual = "no nodes" if id_type is None else f"{id_type.size} nodes"
        raise UsageError(f"there are logs of {len(logs.nodes)} nodes, and the model has {actual}")
    matcher = ToldSteps(_with_real_numbers(model, logs), Names(id_type, _names(logs, list(id_type))))
    events = list(logs.nodes.values())
    for log in events:
        for event in log:
            check_event(matcher.model, matcher.names, event)
    is_shipped = type(model).__module__ == f"conclave.models.{logs.model}"
    violations: list[Breach] = []
    if is_shipped and (evidence := logs.evidence) is not None:
        if reset := founded_anew(evidence):
            logs = replace(logs, hint=ANEW.format(place=f"{reset.file}:{reset.number}"))
        elif evidence.is_one_cluster:
            quorum = model.parameters["quorum"] if logs.model == "raft" else 0
            violations = breaches(evidence, not logs.unread and not missing, quorum)
    is_decided = bool(violations or logs.missing or logs.hint or logs.is_size_unknown)
    budget = FEW_TRIED if is_decided else MOST_TRIED
    best: tuple[Search, Point, State] | None = None
    is_complete = True
    orders = [Order.BY_TIME] if logs.complete else list(Order)[0 if sum(map(len, events)) > MANY else 1 :]
    starts = islice(model.initial_states(), 1) if logs.complete else _starts(matcher, model, events)
    for allowed, order, initial in product(range(missing + 1), orders, starts):
        search = Search(matcher, logs, FEW_TRIED if order is Order.PLAIN else budget, order, allowed)
        point = search.explain(initial)
        is_complete = is_complete and (search.is_complete or order is not orders[-1])
        if best is None or point.done > best[1].done:
            best = search, point, initial
        if search.is_end(point):
            break
    may_be_clocks = logs.complete and not is_decided and (logs.needs_order or not is_shipped)
    if best is not None and may_be_clocks and not best[0].is_end(best[1]):
        best = next(_with_other_clocks(matcher, logs, best[2], missing), best)
    if best is None:
        raise UsageError("no initial state of the model fits what the first lines say")
    explanation = _told(matcher, *best, logs, is_complete)
    if violations:
        return replace(explanation, breaches=tuple(violations), doubts=())
    if is_shipped and explanation.stuck and not explanation.doubts:
        line = explanation.stuck[0].event.lines[0]
        return replace(explanation, doubts=(UNEXPLAINED.format(place=f"{line.file}:{line.number}"),))
    if not explanation.stuck and not explanation.doubts:
        return replace(explanation, doubts=tuple(islice(_unfounded(explanation), 1)))
    return explanation


def _unfounded(explanation: Explanation) -> Iterator[str]:
    """Yield the reasons why a run that explains all lines still does not show that the logs are right."""
    logs = explanation.logs
    no_election = (SEEN, HEARD) if logs.evidence is None else (SEEN, HEARD, "crash", "restart")
    if all(event.step in no_election for log in logs.nodes.values() for event in log):
        yield NO_STEP
    for winner, act in disputed(logs.evidence) if logs.evidence else ():
        yield DISPUTED.format(place=f"{act.line.file}:{act.line.number}", leader=act.other, winner=winner)


def _with_real_numbers(model: Model, logs: Logs) -> Model:
    """Return the model with counters large enough for the logged numbers plus one increment per event."""
    events = [event for log in logs.nodes.values() for event in log]
    numbers = (n for event in events for n in _numbers([event.had, event.has, event.given, event.message]))
    try:
        return that_counts_on(model, max(max(numbers, default=0) + len(events), ENDLESS))
    except ModelMistake:  # such numbers do not fit into its messages, so they are not counters
        return that_counts_on(model)


def _with_other_clocks(
    matcher: ToldSteps, logs: Logs, initial: State, missing: int
) -> Iterator[tuple[Search, Point, State]]:
    """Yield complete explanations under other event orders, in case the clocks of the nodes are skewed."""
    small = sum(map(len, logs.nodes.values())) <= MOST_SHIFTED
    shifts = [{k: dt * sign} for dt in APART for k in range(len(logs.nodes)) for sign in (1, -1)] if small else []
    alignments = [{k: times.get(name, 0) for k, name in enumerate(logs.nodes)} for times in (logs.begins, logs.ends)]
    limit = matcher.tried + MOST_TRIED
    for offsets in [*alignments, {}, *shifts]:
        if matcher.tried > limit:
            return
        search = Search(matcher, logs, MOST_TRIED // 10, Order.BY_TIME if offsets else Order.ALL, missing)
        search.ahead = offsets
        point = search.explain(initial)
        if search.is_end(point):
            yield search, point, initial


def _names(logs: Logs, nodes: list[Any]) -> dict[Any, Any]:
    """Map the names in the logs to nodes: by name if all match, otherwise by position."""
    by_name = {
        name: next((node for node in nodes if name in (node, getattr(node, "name", None))), None) for name in logs.nodes
    }
    return by_name if None not in by_name.values() else dict(zip(logs.nodes, nodes, strict=True))


def _starts(matcher: ToldSteps, model: Model, logs: list[list[Event]]) -> Iterator[State]:
    """Yield the initial states that match the first events, with counters shifted to the logged values.

    Variables that an event sets through ``given`` may start with any value.
    """
    firsts = [log[0] for log in logs if log]
    numbers = {n - less for event in firsts for n in _numbers([event.had, event.has, event.message]) for less in (0, 1)}
    lowest = sorted({0, *(n for n in numbers if n >= 0)}) if model.counting else [0]
    given = {name for log in logs for event in log for name in event.given}
    seen = set()
    for initial in islice(model.initial_states(), MOST_STARTS):
        kept = tuple(value for name, value in zip(model.variables, initial, strict=True) if name not in given)
        if kept in seen:
            continue
        seen.add(kept)
        for offset in lowest:
            state = _raised(matcher.model, initial, offset)
            if not any(matcher.differences(matcher.given(state, event), event, event.had) for event in firsts):
                yield state


def _raised(model: Model, state: State, offset: int) -> State:

    def shift(_: CounterType, number: int) -> int:
        return number + offset

    return tuple(moved(typ, value, shift) for typ, value in zip(model.variables.values(), state, strict=True))


def _numbers(value: Any) -> Iterator[int]:
    if isinstance(value, int) and not isinstance(value, bool):
        yield value
    elif isinstance(value, dict | list):
        for item in value.values() if isinstance(value, dict) else value:
            yield from _numbers(item)


def _told(
    matcher: ToldSteps, search: Search, point: Point, initial: State, logs: Logs, is_complete: bool
) -> Explanation:
    moves = point.moves if search.is_short else []
    if logs.complete:
        moves = with_messages(search.said, moves)
    steps = [
        trace_step(matcher.model, matcher.rules[move.outcome.step.rule], number, move.before, move.outcome)
        for number, move in enumerate(moves, start=1)
    ]
    search.recall(point)
    stuck = [search.stuck(point, *pending) for pending in search.pending(point)]
    stuck.sort(key=lambda blocked: blocked.obstacle.waits)
    return Explanation(
        Trace(matcher.model, initial, tuple(steps)),
        tuple(None if move.event and move.event.is_inferred else move.event for move in moves),
        matcher.names,
        tuple(stuck),
        is_complete,
        tuple(_gaps(matcher, moves)),
        logs,
        tuple(doubts(logs, stuck, is_complete)),
        len(moves) if search.is_short else point.done,
        matcher.tried,
    )


def _gaps(matcher: ToldSteps, moves: list[Move]) -> Iterator[str]:
    for k, move in enumerate(moves):
        if move.is_missing:
            name = matcher.names.told(matcher.actor(move.outcome.step))
            lines = [line for m in moves[:k] if m.event and str(m.event.node) == name for line in m.event.lines]
            yield (
                f"{lines[-1].file} after line {lines[-1].number}"
                if lines
                else f"the log of {name} before its first line"
            )


def doubts(logs: Logs, stuck: Sequence[Stuck], is_complete: bool) -> Iterator[str]:
    """Yield the reasons why the result is inconclusive. Logs contradict a model only if there are none."""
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
        pronoun = "its log" if len(logs.untold) == 1 else "their logs"
        yield f"no log tells anything of {listed(logs.untold)}: add {pronoun}"
    if logs.hint:
        yield logs.hint
    if hidden := hidden_by_ends(logs, stuck):
        yield hidden
    if stuck and not is_complete:
        yield "the search was given up: not all ways to explain the lines were tried. Give the logs of a shorter time"


def _shown(line: Line) -> str:
    text = " ".join(line.text.split())
    return text if len(text) <= LONGEST else f"{text[: LONGEST // 2]} … {text[-LONGEST // 2 :]}"
