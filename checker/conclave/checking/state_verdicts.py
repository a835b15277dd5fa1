"""What an exploration amounts to: a verdict about each property of states, sizes, and figures for each rule."""

from __future__ import annotations

from collections.abc import Container, Sequence

from conclave.base.numerals import grouped, plural
from conclave.checking.advice import advice
from conclave.checking.engine import EXPLORER
from conclave.checking.reading_notes import reading_notes
from conclave.checking.unknown_verdicts import STOPPED_AT_ERROR
from conclave.compiler.system import TransitionSystem
from conclave.language.parameter_words import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope
from conclave.language.rules import RuleKind
from conclave.runs.environment import belongs_to_environment, scope_in_words
from conclave.runs.horizon import HORIZONS
from conclave.runs.interpreter import Interpreter
from conclave.runs.memory_limit import more_memory
from conclave.runs.refutation import refuted
from conclave.runs.replay import ReplayError, replay
from conclave.runs.verdict import Figures, Judge, Outcome, RuleFigures, Run, Verdict
from conclave.search.exploration import Exploration


def left_out_of(properties: Sequence[Property], system: TransitionSystem) -> dict[str, str]:
    """The properties that are not asked, since no state of the system could violate them, and what is lacking."""
    return {
        one.name: one.lacking.what
        for one, predicate in zip(properties, system.predicates, strict=True)
        if one.lacking is not None and one.lacking.is_left_out and predicate.is_always_true
    }


def run_of(exploration: Exploration) -> Run:
    """The verdicts that a search amounts to, with what was found on the way."""
    search, long = exploration.search, exploration.long
    rules = _rules(exploration)
    figures = Figures(
        search.states,
        search.transitions - (int(search.taken[-2:].sum()) if exploration.system.horizon else 0),
        search.depth,
        search.terminal_states,
        search.quiescent_states,
        search.memory,
        exploration.seconds,
        exploration.request.deadline.elapsed,
        exploration.is_complete,
        exploration.native.layout.bits,
        search.on_disk,
        long.resumed if long is not None else None,
        search.representatives,
        len(exploration.native.initial),
    )
    never = [rule.name for rule in rules if exploration.is_complete and rule.enabled == 0]
    notes = [f"rules that were never enabled, and so not checked: {', '.join(never)}"] if never else []
    notes += [*advice(exploration, rules), *reading_notes(exploration.model)]
    left_out = left_out_of(exploration.properties, exploration.system)
    model, name = exploration.model, exploration.request.name
    verdicts = tuple(_verdicts(exploration, left_out))
    return Run(
        model,
        name,
        shown_parameters(model),
        verdicts,
        figures,
        rules,
        tuple(notes),
        interrupted=exploration.interrupted,
        left_out=left_out,
    )


def judge_of(exploration: Exploration) -> Judge:
    """Who judges an exploration, and how far that goes."""
    how_far = "exhaustive" if exploration.is_complete else "not exhaustive"
    scope = f"{scope_in_words(exploration.model)}, {grouped(exploration.search.states)} states, {how_far}"
    long = exploration.long
    if exploration.search.on_disk:
        scope += ", from disk"
    if long is not None and long.resumed is not None:
        scope += f", resumed at {grouped(long.resumed)} states"
    return Judge(EXPLORER, scope, horizon=_horizon(exploration))


def _horizon(exploration: Exploration) -> str:
    """The bounds that cut runs short, and how many states have a step beyond them; nothing if none is known."""
    bounds, reached = exploration.system.horizon, int(exploration.search.enabled[-2:].sum())
    return f"{' and '.join(bounds)}, reached in {grouped(reached)} states" if bounds and reached else ""


def violation_of(exploration: Exploration, k: int) -> Verdict:
    """The verdict about the k-th property, of which a violation is known."""
    trace = exploration.trace(exploration.search.first_violation[k])
    return refuted(judge_of(exploration), exploration.properties[k], trace)


def why_stopped(exploration: Exploration) -> str:
    """Why an exploration is not complete and how to go on; empty if it is."""
    from conclave.search.search import Status

    search = exploration.search
    if search.status is Status.DONE:
        return ""
    if search.status is Status.MODEL_ERROR:
        return STOPPED_AT_ERROR
    if search.status is Status.DECIDED:
        return f"no violation within {plural(search.depth, 'step')}; add --exhaustive to search on"
    how_far = (
        f"after {grouped(search.states)} states, complete up to depth {max(search.depth - 1, 0)}, "
        f"with {grouped(search.frontier)} states in the frontier"
    )
    long = exploration.long
    again = "run it again to finish"
    if long is not None and long.is_kept:
        again = f"the same command goes on from the checkpoint in {long.directory}"
    if long is not None and long.problem:
        return f"disk error {how_far}: {long.problem}; free some space, then {again}"
    if search.is_out_of_numbers:
        return f"more states than can be numbered {how_far}; choose smaller parameters"
    if search.status is Status.OUT_OF_MEMORY:
        further = "add machines" if search.is_remote else "go on with --disk DIR"
        return f"out of memory {how_far}; {more_memory()}, {further}, or choose smaller parameters"
    if exploration.is_late:
        more = again if long is not None and long.is_kept else "give more with --seconds"
        return f"out of time {how_far}; {more}, or choose smaller parameters"
    return f"interrupted {how_far}; {again}, or choose smaller parameters"


def _rules(exploration: Exploration) -> tuple[RuleFigures, ...]:
    search, system = exploration.search, exploration.system
    instances = {instance.rule for instance in system.instances}
    found = []
    for r, rule in enumerate(system.rules):
        is_fault = rule.kind is RuleKind.FAULT
        if rule in HORIZONS or (r not in instances and belongs_to_environment(rule)):
            continue  # no step of the model, or an environment without this fault
        enabled, taken, fresh = (int(table[r]) for table in (search.enabled, search.taken, search.fresh))
        found.append(RuleFigures(rule.name, enabled, taken, fresh, rule.position, is_fault))
    return tuple(found)


def _verdicts(exploration: Exploration, left_out: Container[str]) -> list[Verdict]:
    judge, stopped = judge_of(exploration), why_stopped(exploration)
    first_violation = exploration.search.first_violation
    verdicts = [_about_errors(exploration, judge, stopped)]
    for k, one in enumerate(exploration.properties):
        if one.name in left_out:
            continue
        if first_violation[k] >= 0:
            verdicts.append(violation_of(exploration, k))
        elif stopped:
            verdicts.append(judge.says(one, Outcome.UNKNOWN, stopped))
        else:
            verdicts.append(judge.says(one, Outcome.HOLDS, vacuous=_never_asked(exploration, k, one)))
    return verdicts


def _never_asked(exploration: Exploration, k: int, one: Property) -> str | None:
    """Why a property that is violated nowhere says nothing, if that is so."""
    search = exploration.search
    if one.scope is Scope.QUIESCENT and search.quiescent_states == 0:
        return f"no quiescent state is reachable{_before(exploration)}"
    if one.scope is Scope.STUCK and search.terminal_states == 0:
        return f"no terminal state is reachable{_before(exploration)}"
    if one.lacking is not None and exploration.system.predicates[k].is_always_true:
        return one.lacking.what
    return None


def _before(exploration: Exploration) -> str:
    return " before the horizon" if _horizon(exploration) else ""


def _about_errors(exploration: Exploration, judge: Judge, stopped: str) -> Verdict:
    """The verdict about model errors: with the first step that goes wrong of the state whose expansion failed."""
    from conclave.search.search import Status

    if exploration.search.status is not Status.MODEL_ERROR:
        return judge.says(NO_MODEL_ERROR, Outcome.UNKNOWN if stopped else Outcome.HOLDS, stopped)
    number = exploration.search.error_state
    initial, steps = exploration.path(number)
    for outcome in Interpreter(exploration.model).outcomes(exploration.state(number)):
        if outcome.fault is not None:
            trace = replay(exploration.model, initial, [*steps, outcome.step])
            return judge.failed(NO_MODEL_ERROR, outcome.fault, trace)
    raise ReplayError("the explorer reports a model error in a state where the interpreter finds none")
