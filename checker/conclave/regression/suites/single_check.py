"""Checks a model with durations as ``conclave run`` does, if its exact search is too large.

A *single check* has first runs, hulls, eager steps and attempts. It decides far more than the exact search, but
has no sizes, and perhaps only an upper bound on the failover time. So a new configuration gets the exact search first,
which ``unless_large`` gives up at the same state on every machine. Recording then writes ``engine = "auto"``, and later
checks begin with the single check. A configuration that has the figures of an exact search keeps that search.
"""

from collections.abc import Callable
from dataclasses import replace

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.checking.run_engine import run_engine
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_fine_ticks
from conclave.regression.suites.suite import Configuration
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Run, Stop, Verdict, withheld
from conclave.workers.abandoning import Abandonable

MAX_EXACT_STATES = 600_000
"""A second or two of search. With more zones than that is worth, the exact search would begin to prove reductions."""

_NOT_REPEATABLE = Stop(Cause.TIME, "out of time, with a proof only for some stalls")


def has_single_check(model: Model) -> bool:
    """Return whether a single check has means that the exact search lacks."""
    return Traits.of(model).has_editable_rules and (timing_of(model).has_durations or has_fine_ticks(model))


def takes_single_check(configuration: Configuration, model: Model) -> bool:
    """The engines in ``decided_by`` have searched exactly, so they keep their properties."""
    has_exact_engines = bool({*configuration.decided_by.values()} - {SIMULATE})
    return configuration.engine == AUTO and not has_exact_engines and has_single_check(model)


def may_give_up_exact_search(configuration: Configuration, model: Model) -> bool:
    """Return whether a configuration leaves the engine open, and neither has nor asks for an exact figure."""
    config = configuration
    has_figures = config.is_recorded or config.never or config.counterexamples or config.without_leader
    asks_explorer = config.names_engine or config.options or config.races is not None
    is_counting = config.bounds is not None or config.chances is not None
    return config.engine == EXPLORER and not (has_figures or asks_explorer or is_counting) and has_single_check(model)


def decide_by_size(
    request: Request, configuration: Configuration, decide: Callable[[Request, Configuration], Run]
) -> tuple[Run, Configuration]:
    """Return the result of ``decide``, and the configuration that it is of: with ``auto``, if that had to take over."""
    if may_give_up_exact_search(configuration, request.model):
        if (result := unless_large(request, lambda exact: decide(exact, configuration))) is not None:
            return result, configuration
        configuration = replace(configuration, engine=AUTO)
    return decide(request, configuration), configuration


def unless_large(request: Request, check: Callable[[Request], Run]) -> Run | None:
    """Return the result of ``check``, or None once its search of the user's question has too many states."""
    block = Abandonable()

    def watch(progress: Progress) -> None:
        if not progress.is_between_milestones and _is_large(progress.states, progress.unit == "zone"):
            block.abandon("the exact search is large")

    with block:
        result = check(request.with_listener(on_own_progress=watch))
        figures = result.figures  # the search may have ended between two reports
        if figures is None or result.interrupted or not _is_large(figures.states, figures.has_zones):
            return result
    return None


def _is_large(count: int, has_zones: bool) -> bool:
    return count * (budgets.STATES_PER_ZONE if has_zones else 1) > MAX_EXACT_STATES


def single_check(request: Request) -> Run:
    """Return the verdicts of ``conclave run``, in the form in which they are compared.

    Neither the environment nor the speed of other engines has a say in them.
    """
    # A recorded ✓ may have taken long, and a ◐ in its place would fail the suite.
    single = request.with_question(is_single=True, wants_proof=True).with_options({})
    single = single.with_tactics(widening_seconds=None, history=SearchHistory())
    result = run_engine(single.with_resources(has_company=True), AUTO)
    result = replace(result, verdicts=tuple(map(_with_final_stall, result.verdicts)))
    if request.deadline.is_over:  # which stalls have a proof by then depends on the machine
        result = withheld(result, _NOT_REPEATABLE, lambda verdict: bool(_stalls(verdict.narrower or verdict)))
    return result


def _with_final_stall(verdict: Verdict) -> Verdict:
    """Make a proof for any stall the one that is compared, and have each other proof assume the length that it covers.

    The stall of a ◐ may be shorter than the default here, so a proof is weaker if it gains or lowers that assumption.
    """
    if not verdict.is_proof:
        return verdict
    narrower = _with_final_stall(verdict.narrower) if verdict.narrower is not None and verdict.widening > 1 else None
    return verdict.revise_proof(narrower=narrower, assumptions=(*verdict.assumptions, *_stalls(verdict)))


def _stalls(verdict: Verdict) -> list[Assumption]:
    cutoffs = (cutoff for cutoff in verdict.bounded_by if cutoff.stall is not None)
    texts = {cutoff.stall: cutoff.text.removeprefix("for ") for cutoff in cutoffs}
    return [Assumption(AssumptionKind.LONGEST_STALL, covered=one, text=text, brief=text) for one, text in texts.items()]
