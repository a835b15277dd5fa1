"""The plan of a check: all questions that are put to the engines, in their order. Start with ``PLAN``, at the end.

The first question is the user's. Each further one revises the verdicts so far, and asks only about the properties that
it can still change. It starts with the sizes that the first has found. ``conclave run --plan`` prints what was asked.

The strongest question does not come first, though its *holds* would settle the others. It has ten times the states or
no end at all, and most drafts have a bug that the user's question shows at once, with the simplest run.

A search that turns out to be expensive may be abandoned for another way to the same answer (``asking/attempt.py``):

* if compiling takes long, for the interpreter (``adapters/explorer/tiers.py``);
* with durations, for a search that skips ignored messages (``adapters/explorer/dropping.py``);
* with durations and a bound, for the copy with counters (``adapters/auto/counted_first.py``).

The modules of a question are imported when it is needed, since most checks need only the first.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from conclave.base.cores import usable_cores
from conclave.base.deadline import Cause, GaveUp, time_limit
from conclave.checking.asking.background import Background
from conclave.checking.asking.follow_up import Ask
from conclave.checking.asking.log import asking
from conclave.checking.asking.unknown import all_unknown, stop_with_remedy, with_skipped_properties
from conclave.checking.beyond import revision
from conclave.checking.further.second_opinion import with_second_opinion
from conclave.checking.further.weaker import WEAKER, WeakerQuestions
from conclave.checking.questions import asks_about_rivals, further_questions, has_default_stall
from conclave.checking.timing.urgency import has_clock
from conclave.checking.verdicts.certificates import without_overturned_certificates
from conclave.language.timeouts.expansion import fairness_for_starvation
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.reuse import reusing_systems
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import withdraw_uncovered
from conclave.semantics.results.engine_names import AUTO, EVERY_N, EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Run, Stop, withheld


@dataclass
class Check:
    """What the questions of one check share."""

    request: Request
    engine: str
    ask: Ask
    background: Background
    weaker: WeakerQuestions
    result: Run = field(init=False)
    """The verdicts so far."""
    early_timeouts: dict[str, int] = field(default_factory=dict)
    """How many a property has been checked with, if that is more than the model has."""


class Question(NamedTuple):
    """An item of the plan.

    answer: returns the revised result.
    start_at_once: starts work in the background, beside the first question.
    start_ahead: likewise, given its verdicts on all states, while those on runs are still open.
    """

    name: str
    applies: Callable[[Check], bool]
    answer: Callable[[Check], Run]
    start_at_once: Callable[[Check], None] | None = None
    start_ahead: Callable[[Check, Run], None] | None = None


def follow_plan(request: Request, engine: str, ask: Ask, run_check: Ask) -> Run:
    """``ask`` answers one question. ``run_check`` takes another configuration to its final verdicts."""
    weaker = WeakerQuestions(request, lambda smaller: run_check(smaller, engine))
    has_second_core = request.may_fork and (request.threads or usable_cores()) > 1
    with Background(has_second_core) as background, closing(weaker), reusing_systems():
        check = Check(request, engine, ask, background, weaker)
        questions = [question for question in PLAN if question.applies(check)]
        for question in questions:
            if has_second_core and question.start_at_once is not None:
                with asking(question.name):
                    question.start_at_once(check)

        first, *further = questions
        with asking(first.name):
            as_given = first.answer(check)
        check.result = as_given
        for question in further:
            with asking(question.name):
                check.result = question.answer(check)
        return without_overturned_certificates(as_given, check.result)


def _start_ahead(check: Check, of_states: Run) -> None:
    if not check.background.is_available or not of_states.is_complete:
        return
    for question in PLAN:
        if question.start_ahead is not None and question.applies(check):
            with asking(question.name):
                question.start_ahead(check, of_states)


def _as_given(check: Check) -> Run:
    """Ask the user's question. If the time ends, the last partial result saves the verdicts known by then."""
    request = check.request
    partial_results: list[Run] = []

    def keep(result: Run) -> None:
        partial_results.append(result)
        _start_ahead(check, result)
        if request.on_partial_result is not None:
            request.on_partial_result(result)

    def watch(progress: Progress) -> None:
        check.weaker.watch(progress)
        if request.on_progress is not None:
            request.on_progress(progress)

    watched = replace(request, on_partial_result=keep, asks_about_starvation=_starves_as_given(request))
    if _may_weaken(check):
        watched = replace(watched, on_progress=watch)
    try:
        with time_limit(request.deadline):
            result = check.ask(watched, check.engine)
            result = with_skipped_properties(request, check.engine, result)
    except GaveUp as problem:  # the deadline passed at a point where the engine does not handle it
        result = all_unknown(request, check.engine, stop_with_remedy(problem.cause, problem), partial_results)
    except MemoryError:
        result = all_unknown(request, check.engine, stop_with_remedy(Cause.MEMORY, "out of memory"), partial_results)

    check.weaker.pause()
    result = replace(result, verdicts=withdraw_uncovered(result.verdicts))
    return Checker.of(result.model).explain_growth(result)


def _starves_as_given(request: Request) -> bool:
    """Return whether the question about starved timeouts is about the same states and fairness as the user's."""
    model = request.model
    return (
        timing_of(model).has_timeouts
        and not further_questions(model, request.is_bounded)
        and not fairness_for_starvation(model)
    )


def _second_opinion(check: Check) -> Run:
    return with_second_opinion(check.request, check.result, check.ask)


def _has_bounds_to_pass(check: Check) -> bool:
    return revision.may_look_beyond(check.request)


def _beyond_horizon(check: Check) -> Run:
    return revision.revise_beyond_horizon(check.request, check.result, check.background)


def _start_first_walks(check: Check) -> None:
    if check.engine not in (SIMULATE, EVERY_N):  # nothing of theirs holds up to a horizon
        revision.start_first_walks(check.request, check.background)


def _start_walks_with_counters(check: Check, of_states: Run) -> None:
    revision.start_walks_with_counters(check.request, of_states, check.background)


def _stopped_time(check: Check) -> Run:
    from conclave.checking.further.stopped_time import withhold_if_time_stops

    return withhold_if_time_stops(check.request, check.result, check.ask)


def _longer_stalls(check: Check) -> Run:
    from conclave.checking.further.longer_stalls import rests_on_stall, with_longer_stall

    result = check.result
    try:
        while (model := with_longer_stall(check.request, result, check.ask)) is not None:
            check.request = replace(check.request, model=model, on_verdict=None)
            result = _as_given(check)
    except GaveUp as problem:
        stop = Stop(problem.cause, f"no violation with the default stall, but {problem}; give longest_stall=", "0.10.0")
        return withheld(result, stop, rests_on_stall)
    return result


def _limits_outages_with_ties(check: Check) -> bool:
    model = check.request.model
    return timing_of(model).leader_within is not None and bool(timing_of(model).random_timeouts(model.rules))


def _tied_outages(check: Check) -> Run:
    from conclave.checking.further.tied_outages import with_tied_outages

    return with_tied_outages(check.request, check.result, check.ask)


def _has_timeouts(check: Check) -> bool:
    return timing_of(check.request.model).has_timeouts


def _more_early_timeouts(check: Check) -> Run:
    from conclave.checking.further.more_early_timeouts import check_more_early_timeouts

    result, check.early_timeouts = check_more_early_timeouts(check.request, check.result, check.ask, check.background)
    return result


def _start_any_timing(check: Check, of_states: Run) -> None:
    from conclave.checking.further.more_early_timeouts import start_any_timing

    start_any_timing(check.request, of_states, check.ask, check.background)


def _starved_timeouts(check: Check) -> Run:
    """This is the last question on timeouts, so it also names the timing that the verdicts assume."""
    from conclave.checking.further.starvation import withhold_if_starved, without_starving_loops
    from conclave.checking.timing.assumptions import name_timing

    result = without_starving_loops(check.result)
    result = withhold_if_starved(check.request, result, check.early_timeouts, check.ask)
    return name_timing(check.request, result, check.early_timeouts)


def _competing_candidates(check: Check) -> Run:
    from conclave.checking.further.rivals import check_with_rivals

    return check_with_rivals(check.request, check.result, check.ask, check.background)


def _start_rivals(check: Check) -> None:
    from conclave.checking.further.rivals import start_rivals

    start_rivals(check.request, check.ask, check.background)


def _may_have_rivals(check: Check) -> bool:
    return check.engine == AUTO and asks_about_rivals(check.request)


def _may_weaken(check: Check) -> bool:
    request = check.request
    is_plain_search = check.engine in (AUTO, EXPLORER) and not request.options
    return request.is_single and is_plain_search and Traits.of(request.model).has_editable_rules


PLAN = (
    # Do the properties hold in the model as it is bound?
    Question("as given", lambda _: True, _as_given),
    # Does the default stall outlast what the nodes count in the states that were reached?
    Question("length of a stall", lambda check: has_default_stall(check.request.model), _longer_stalls),
    # Is a temporal proof of another engine vacuous, or due to the horizon? Only the state graph shows that.
    Question("second opinion", lambda check: check.engine != EXPLORER, _second_opinion),
    # Does a property that holds up to the horizon fail behind it?
    Question(
        "beyond the horizon", _has_bounds_to_pass, _beyond_horizon, _start_first_walks, _start_walks_with_counters
    ),
    # Does a bound stop time before a timer has run out?
    Question("stopped time", lambda check: has_clock(check.request.model), _stopped_time),
    # Does the limit on the time without a leader hold in the outages with a tie, too?
    Question("outages with ties", _limits_outages_with_ties, _tied_outages),
    # If their number is left open, does a property hold with any number of early timeouts, or else with three or two?
    Question("more early timeouts", _has_timeouts, _more_early_timeouts, start_ahead=_start_any_timing),
    # Can a loop keep a timeout from expiring, so that the model lacks what would follow?
    Question("starved timeouts", _has_timeouts, _starved_timeouts),
    # Do the invariants of a synchronous model hold if several nodes become candidates at once?
    Question("competing candidates", _may_have_rivals, _competing_candidates, start_at_once=_start_rivals),
    # If time or memory has run out, what is the answer with fewer nodes or faults?
    Question(WEAKER, _may_weaken, lambda check: check.weaker.added_to(check.result)),
)
