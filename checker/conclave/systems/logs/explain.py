"""Trace validation: finds a run of a model that matches the logs, or the lines that no run explains.

If a shipped model has no such run, the model or the parser may be incomplete. The system is therefore blamed only if it
breaks a rule of ``rules.py``. With the user's own steps or model, an unexplained line is a violation.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice, product
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import ModelMistake, NoEffect, UsageError
from conclave.base.numerals import plural
from conclave.language.data.counters import ABSOLUTE_SPREAD, map_counters
from conclave.language.faults.party_cuts import PARTY_CUTS
from conclave.language.model import Model, State
from conclave.language.params import UNLIMITED
from conclave.semantics.interpreter.parties import node_type
from conclave.semantics.traces.absolute_counters import absolute_model
from conclave.semantics.traces.replay import trace_step
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and
from conclave.systems.logs.coverage_gaps import describe_coverage_gap
from conclave.systems.logs.elections import FailedElection, failed_elections
from conclave.systems.logs.event import HEARD, SEEN, Event, Logs
from conclave.systems.logs.format import UNREAD
from conclave.systems.logs.hidden_steps import MatchedStep
from conclave.systems.logs.leader_facts import facts_from_lines, facts_from_trace
from conclave.systems.logs.leaders import LeaderPeriod, leader_periods
from conclave.systems.logs.log_line import Line, abbreviate
from conclave.systems.logs.rules import Breach, disputed, find_breaches, find_cluster_reset
from conclave.systems.logs.search import Interleaving, SearchPoint, TraceSearch
from conclave.systems.logs.step_matcher import StepMatcher, StuckEvent
from conclave.systems.logs.value_matching import NodeNames, check_event

SHIPPED = "conclave.models."

RARE_FAULTS = ("duplicates", "partitions", "broken_links", "cut_links", "party_cuts", "pauses", "hangs", "drift")
"""Faults that are off by default: logs cannot distinguish them from wrong suspicions and lost messages."""

STEP_BUDGET = 30_000
"""Number of steps that a search tries without progress before it gives up."""

QUICK_STEP_BUDGET = 500
"""The budget if the search cannot change the exit status, or if a more thorough search follows."""

LONG_LOG_EVENTS = 100
"""With more events than this, the cheapest search order is tried first."""

MAX_INITIAL_STATES = 1_000

CLOCK_OFFSETS = (0.5, 1, 2, 5, 10, 20, 50)
MAX_SHIFTED_EVENTS = 500
"""Offsets in seconds to try for the clock of one node, and the largest log for which they are tried."""

SKEWED_STEP_BUDGET = STEP_BUDGET // 10
"""The budget for one guess of the clock offsets. All guesses together have ``STEP_BUDGET``."""

MAX_SHOWN_LINES = 5
MAX_LINE_LENGTH = 100

UNEXPLAINED = (
    "the model does not explain the line {place}, but no rule of the protocol is broken. Lines may be missing (try "
    "--missing 2), or the system does something that the model leaves out"
)
UNREAD_REMEDY = "Correct it if it is cut off or changed, or else remove it"
NO_STEP = "no line shows a step of an election, so there is nothing to check: give logs that cover an election"
UNKNOWN_SIZE = (
    "the lines name one member, and do not show the size of the cluster: add the logs of the other members, or give "
    "n=1 if there are none"
)
DISPUTED = (
    "{place} names {leader} as the leader of a term that {winner} won. The line may mean an earlier leader, but no "
    "later line corrects it: add the rest of that log"
)
TWO_PRIMARIES = (
    "by their own clocks, two members are primary at once. Either that is so, or their clocks or time zones differ: "
    "compare the clocks, and give logs whose times agree"
)
STORAGE_RESET = (
    "the cluster starts with empty or restored storage at {place}: give the logs before that line, or from there on"
)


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
    events: tuple[Event | None, ...]
    names: NodeNames
    stuck: tuple[StuckEvent, ...]
    is_complete: bool
    missing: tuple[str, ...] = ()
    logs: Logs = field(default_factory=lambda: Logs({}))
    doubts: tuple[str, ...] = ()
    steps: int = 0
    """Length of the run. For long logs, ``trace`` does not keep the steps."""
    tried: int = 0
    breaches: tuple[Breach, ...] = ()

    @property
    def is_explained(self) -> bool:
        """Whether the readable part of the logs is a run of the model."""
        return not self.stuck and not self.breaches

    @property
    def hidden_steps(self) -> int:
        return self.events.count(None) - len(self.missing)

    @cached_property
    def leads(self) -> list[LeaderPeriod]:
        if self.logs.evidence is None:
            return leader_periods(list(facts_from_trace(self.trace, self.events, self.names)), self.logs)
        return leader_periods(facts_from_lines(self.logs.stated), self.logs.stated)

    @property
    def findings(self) -> list[str]:
        """What the lines say that an operator should know, whether or not it breaks a rule."""
        return [*(lead.overlap for lead in self.leads if lead.overlap), *self.logs.findings]

    @cached_property
    def failures(self) -> list[FailedElection]:
        evidence = self.logs.stated.evidence
        return [] if evidence is None else failed_elections(evidence, self.logs.possible_owners)


@dataclass(frozen=True)
class _Attempt:
    """One search from one initial state, and the furthest point that it reached."""

    search: TraceSearch
    point: SearchPoint
    initial: State


def parameters_for(model: type[Model], logs: Logs, chosen: Mapping[str, Any]) -> dict[str, Any]:
    """Choose model parameters: ``n`` from the logs, and unlimited faults unless the logs or ``chosen`` set them."""
    unknown = [name for name in logs.parameters if name not in model.declared_parameters]
    modules = [base.__module__ for base in model.__mro__]
    is_other = logs.model and modules[0].startswith(SHIPPED) and f"{SHIPPED}{logs.model}" not in modules
    if unknown or is_other:
        file = next((event.lines[0].file for log in logs.nodes.values() for event in log if event.lines), "a log")
        lack = "does not have its steps" if is_other else f"has no parameter {unknown[0]}"
        raise UsageError(
            f"these are logs of another system: {file} is one of {logs.format}, and {model.__name__} {lack}. "
            f"Use {command_line('explain', logs.model)}, or leave out the logs of other programs"
        )

    faults = {name: UNLIMITED for name, param in model.declared_parameters.items() if param.unlimited}
    faults |= {name: 0 for name in RARE_FAULTS if name in faults}
    if model.__has_own_cuts__ and PARTY_CUTS in faults:  # logs show the steps of the model's own fault
        faults[PARTY_CUTS] = UNLIMITED
    nodes = {"n": len(logs.nodes)} if "n" in model.declared_parameters else {}
    if "losses" in faults:
        try:
            model(**nodes, losses=UNLIMITED)
        except NoEffect:
            del faults["losses"]
    return faults | nodes | dict(logs.parameters) | dict(chosen)


def explain(model: Model, logs: Logs, missing: int = 0) -> Explanation:
    """Search for a run that matches the logs, with as few missing steps as possible and at most ``missing``."""
    id_type = node_type(model)
    if id_type is None or id_type.size != len(logs.nodes):
        actual = "no nodes" if id_type is None else plural(id_type.size, "node")
        raise UsageError(f"there are logs of {plural(len(logs.nodes), 'node')}, and the model has {actual}")

    matcher = StepMatcher(_with_wide_counters(model, logs), NodeNames(id_type, _map_names(logs, list(id_type))))
    for log in logs.nodes.values():
        for event in log:
            check_event(matcher.model, matcher.names, event)

    is_shipped = type(model).__module__ == f"{SHIPPED}{logs.model}"
    violations: list[Breach] = []
    evidence = logs.evidence
    if is_shipped and evidence is not None:
        if reset := find_cluster_reset(evidence):
            # Terms begin again after a reset, so the rules would blame a correct system.
            logs = replace(logs, hint=STORAGE_RESET.format(place=reset.location))
        elif evidence.is_one_cluster:
            quorum = model.parameters["quorum"] if logs.model == "raft" else 0
            violations = find_breaches(evidence, is_complete=not logs.unread and not missing, quorum=quorum)

    is_decided = bool(violations or logs.missing or logs.hint or logs.is_size_unknown)
    budget = QUICK_STEP_BUDGET if is_decided else STEP_BUDGET
    best, is_complete = _search_in_each_order(matcher, model, logs, missing, budget)
    if best is None:
        raise UsageError("no initial state of the model fits what the first lines say")

    may_be_clocks = logs.complete and not is_decided and (logs.needs_order or not is_shipped)
    if may_be_clocks and not best.search.is_end(best.point):
        best = next(_search_with_clock_skew(matcher, logs, best.initial, missing), best)

    explanation = _build_explanation(matcher, best, logs, is_complete)
    if violations:
        return replace(explanation, breaches=tuple(violations), doubts=())
    if is_shipped and explanation.stuck and not explanation.doubts:
        place = explanation.stuck[0].event.lines[0].location
        return replace(explanation, doubts=(UNEXPLAINED.format(place=place),))
    if not explanation.stuck and not explanation.doubts:
        return replace(explanation, doubts=tuple(islice(_residual_doubts(explanation), 1)))
    return explanation


def _search_in_each_order(
    matcher: StepMatcher, model: Model, logs: Logs, missing: int, budget: int
) -> tuple[_Attempt | None, bool]:
    """Return the attempt that explains the most events, if any, and whether the search was exhaustive."""
    events = list(logs.nodes.values())
    starts: Iterator[State]
    if logs.complete:
        orders = [Interleaving.BY_TIME]
        starts = islice(model.initial_states(), 1)
    else:
        orders = list(Interleaving)
        if sum(map(len, events)) <= LONG_LOG_EVENTS:
            del orders[0]  # the cheapest order pays only for long logs
        starts = _initial_states(matcher, model, events)

    best: _Attempt | None = None
    is_complete = True
    # The number of missing steps varies slowest, so the first full explanation has the fewest.
    for allowed, order, initial in product(range(missing + 1), orders, starts):
        order_budget = QUICK_STEP_BUDGET if order is Interleaving.GREEDY else budget
        search = TraceSearch(matcher, logs, order_budget, order, allowed)
        point = search.explain(initial)

        if order is orders[-1]:  # the others are shortcuts, which may give up
            is_complete = is_complete and search.is_complete
        if best is None or point.explained > best.point.explained:
            best = _Attempt(search, point, initial)
        if search.is_end(point):
            break

    return best, is_complete


def _residual_doubts(explanation: Explanation) -> Iterator[str]:
    """Yield the reasons why a run that explains all lines still does not show that the logs are right."""
    logs = explanation.logs
    no_election = (SEEN, HEARD) if logs.evidence is None else (SEEN, HEARD, "crash", "restart")
    if all(event.step in no_election for log in logs.nodes.values() for event in log):
        yield NO_STEP

    if logs.evidence:
        for winner, act in disputed(logs.evidence):
            yield DISPUTED.format(place=act.line.location, leader=act.other, winner=winner)
        # With votes, a stale leader can decide nothing. Behind a lock, it goes on taking writes.
        if not logs.evidence.has_votes and any(lead.overlap for lead in explanation.leads):
            yield TWO_PRIMARIES


def _with_wide_counters(model: Model, logs: Logs) -> Model:
    """Return the model with counters large enough for the logged numbers plus one increment per event."""
    events = [event for log in logs.nodes.values() for event in log]
    numbers = (n for event in events for n in _numbers([event.had, event.has, event.given, event.message]))
    try:
        return absolute_model(model, max(max(numbers, default=0) + len(events), ABSOLUTE_SPREAD))
    except ModelMistake:  # such numbers do not fit into its messages, so they are not counters
        return absolute_model(model)


def _search_with_clock_skew(matcher: StepMatcher, logs: Logs, initial: State, missing: int) -> Iterator[_Attempt]:
    """Yield complete explanations under other event orders, in case the clocks of the nodes are skewed."""
    offsets_to_try = CLOCK_OFFSETS if sum(map(len, logs.nodes.values())) <= MAX_SHIFTED_EVENTS else ()
    shifts = [{k: dt * sign} for dt in offsets_to_try for k in range(len(logs.nodes)) for sign in (1, -1)]
    alignments = [{k: times.get(name, 0) for k, name in enumerate(logs.nodes)} for times in (logs.begins, logs.ends)]

    limit = matcher.tried + STEP_BUDGET
    for offsets in [*alignments, {}, *shifts]:
        if matcher.tried > limit:
            return
        order = Interleaving.BY_TIME if offsets else Interleaving.ALL
        search = TraceSearch(matcher, logs, SKEWED_STEP_BUDGET, order, missing)
        search.clock_offsets = offsets
        point = search.explain(initial)
        if search.is_end(point):
            yield _Attempt(search, point, initial)


def _map_names(logs: Logs, nodes: list[Any]) -> dict[Any, Any]:
    """Map the names in the logs to nodes: by name if all match, otherwise by position."""
    by_name = {name: next((n for n in nodes if name in (n, getattr(n, "name", None))), None) for name in logs.nodes}
    return by_name if None not in by_name.values() else dict(zip(logs.nodes, nodes, strict=True))


def _initial_states(matcher: StepMatcher, model: Model, logs: list[list[Event]]) -> Iterator[State]:
    """Yield the initial states that match the first events, with counters shifted to the logged values.

    Variables that an event sets through ``given`` may start with any value.
    """
    firsts = [log[0] for log in logs if log]

    # The first step may already have incremented a counter, so each number is also tried less one.
    numbers = {n - less for event in firsts for n in _numbers([event.had, event.has, event.message]) for less in (0, 1)}
    lowest = sorted({0, *(n for n in numbers if n >= 0)}) if model.counting else [0]

    given = {name for log in logs for event in log for name in event.given}
    seen = set()
    for initial in islice(model.initial_states(), MAX_INITIAL_STATES):
        kept = tuple(value for name, value in zip(model.variables, initial, strict=True) if name not in given)
        if kept in seen:
            continue
        seen.add(kept)

        for offset in lowest:
            state = _shift_counters(matcher.model, initial, offset)
            if not any(matcher.differences(matcher.apply_given(state, event), event, event.had) for event in firsts):
                yield state


def _shift_counters(model: Model, state: State, offset: int) -> State:
    variables = zip(model.variables.values(), state, strict=True)
    return tuple(map_counters(typ, value, lambda _, number: number + offset) for typ, value in variables)


def _numbers(value: object) -> Iterator[int]:
    if isinstance(value, int) and not isinstance(value, bool):
        yield value
    elif isinstance(value, dict):
        yield from _numbers(list(value.values()))
    elif isinstance(value, list):
        for item in value:
            yield from _numbers(item)


def _build_explanation(matcher: StepMatcher, attempt: _Attempt, logs: Logs, is_complete: bool) -> Explanation:
    search = attempt.search
    point = attempt.point

    moves: list[MatchedStep] = []
    if search.keeps_steps:
        for earlier in point.path:
            moves += earlier.last_moves
    if logs.complete:
        moves = search.sent.with_messages_in_transit(moves)
    steps = [
        trace_step(matcher.model, matcher.rules[move.outcome.step.rule], number, move.before, move.outcome)
        for number, move in enumerate(moves, start=1)
    ]

    search.restore_messages(point)
    stuck = [search.diagnose(point, *pending) for pending in search.pending(point)]
    stuck.sort(key=lambda blocked: blocked.obstacle.awaits_message)

    return Explanation(
        trace=Trace(matcher.model, attempt.initial, tuple(steps)),
        events=tuple(None if move.event and move.event.is_inferred else move.event for move in moves),
        names=matcher.names,
        stuck=tuple(stuck),
        is_complete=is_complete,
        missing=tuple(_describe_gaps(matcher, moves)),
        logs=logs,
        doubts=tuple(doubts(logs, stuck, is_complete)),
        steps=len(moves) if search.keeps_steps else point.explained,
        tried=matcher.tried,
    )


def _describe_gaps(matcher: StepMatcher, moves: list[MatchedStep]) -> Iterator[str]:
    for k, move in enumerate(moves):
        if move.is_missing:
            name = matcher.names.name_of(matcher.actor(move.outcome.step))
            lines = [line for m in moves[:k] if m.event and str(m.event.node) == name for line in m.event.lines]
            if lines:
                yield f"{lines[-1].file} after line {lines[-1].number}"
            else:
                yield f"the log of {name} before its first line"


def _describe_unread_lines(logs: Logs) -> Iterator[str]:
    """Yield a doubt for each old version whose wording occurs, and one for the lines that are just unreadable."""
    by_version: dict[str, list[Line]] = {}
    for line, version in logs.unread.items():
        by_version.setdefault(version, []).append(line)

    for version, lines in by_version.items():
        texts = {line: " ".join(line.text.split()) for line in lines[:MAX_SHOWN_LINES]}
        named = "; ".join(f"{line.location}: {abbreviate(text, MAX_LINE_LENGTH)}" for line, text in texts.items())
        more = f"; and {len(lines) - MAX_SHOWN_LINES} more" if len(lines) > MAX_SHOWN_LINES else ""
        count = plural(len(lines), "line")
        if version:
            yield f"{count} {'is' if len(lines) == 1 else 'are'} in the wording of {version}: {named}{more}"
        else:
            yield f"{count} cannot be read: {named}{more}. Such a line is {UNREAD}. {UNREAD_REMEDY}"


def doubts(logs: Logs, stuck: Sequence[StuckEvent], is_complete: bool) -> Iterator[str]:
    """Yield the reasons why the result is inconclusive. Logs contradict a model only if there are none."""
    yield from _describe_unread_lines(logs)

    if logs.is_size_unknown:
        yield UNKNOWN_SIZE
    if logs.missing:
        yield f"there is no log of {join_with_and(logs.missing)}: add {'it' if len(logs.missing) == 1 else 'them'}"
    if logs.unidentified and stuck:
        pronoun = "its log" if len(logs.unidentified) == 1 else "their logs"
        yield f"no log has a line written by {join_with_and(logs.unidentified)}: add {pronoun}"

    if logs.hint:
        yield logs.hint
    if hidden := describe_coverage_gap(logs, stuck):
        yield hidden
    if stuck and not is_complete:
        yield "the search was given up: not all ways to explain the lines were tried. Give the logs of a shorter time"
