"""The default engine: a portfolio of the explorer and, for longer searches, other engines in parallel.

If the states can be enumerated, enumeration is fastest and decides every property. So the explorer starts with all
cores and all memory, and most checks end before a second process exists. Later, it takes turns with
each engine that declares a ``PortfolioRole``: see ``portfolio.py``.

For example, ``bully n=3 crashes=1`` is too small for any other engine to start. The explorer also works alone with
``--threads 1``, with an option of its own such as ``--disk``, or if it searches zones.
"""

from dataclasses import replace
from functools import partial

from conclave.base.deadline import Cause, Deadline
from conclave.checking.adapters.auto.portfolio import Portfolio, has_endless_states
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.checking.adapters.symbolic.engine import TRY_PROOFS
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.checking.dispatch import check_with_open_sizes, search_with_sizes
from conclave.checking.engine import Engine
from conclave.engines.smt.effort import BOUNDED, INDUCTION
from conclave.language.timeouts.expansion import active_repairs
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.questions.search import answer
from conclave.questions.time_method import time_method
from conclave.questions.unknown import all_unknown, memory_note, with_skipped_properties
from conclave.semantics.compiler.size_limits import TOO_MANY_INITIAL, too_many_initial
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.verdict import Run, Stop
from conclave.workers.runner import stated_memory

SOLVER_SECONDS = 60.0
"""The default of ``--seconds`` if the model has too many initial states for the explorer.

The solvers may never end by themselves. The value is what a user will wait for, and no benchmark depends on it.
"""
_MIN_BYTES = 1 << 30
"""With less memory, the explorer needs all of it. No benchmark runs with so little."""


class AutoEngine(Engine):
    """Runs the portfolio, or the explorer alone if options or resources call for that."""

    name = AUTO
    summary = "the default: explorer, joined by other engines if slow"
    options = ExplorerEngine.options

    def check(self, request: Request) -> Run:
        if request.options:
            return search_with_sizes(request, EXPLORER)
        if request.resources.has_company:
            return _ask_explorer(request)
        if too_many_initial(request.model):
            return _check_with_solvers(request)
        if request.threads == 1 or time_method(request).is_by_zones:  # the other engines need ticks
            return _ask_explorer(request)
        if stated_memory(request) < _MIN_BYTES:
            return _ask_explorer_in_little_memory(request)
        return Portfolio(request).check(_ask_explorer_and_look_beyond)


def _ask_explorer(request: Request) -> Run:
    """Search the model, or a copy without its bounds if that may answer sooner."""
    if not _has_unbounded_copy(request):
        return search_with_sizes(request, EXPLORER)
    from conclave.checking.adapters.auto.unbounded_first import UnboundedFirst

    return UnboundedFirst(request, partial(search_with_sizes, name=EXPLORER)).check()


def _has_unbounded_copy(request: Request) -> bool:
    """Return whether a copy without bounds may answer in place of the model."""
    model = request.model
    method = time_method(request)
    if not method.has_durations or not request.question.is_single or request.policy.is_bounded:
        return False
    from conclave.semantics.traces.widened_model import has_within

    # Counters rarely get to their spread unless a node is cut off for a while.
    counts_in_zones = model.counting and method.is_by_zones
    drifts_apart = counts_in_zones and (active_repairs(model) or model.parameters.get(SLOW_LINKS))
    return bool(drifts_apart or has_within(model))


def _ask_explorer_in_little_memory(request: Request) -> Run:
    result = _ask_explorer(request)
    if not result.lacked_resources:
        return result
    note = memory_note(request, f"the other engines, which join from {_MIN_BYTES >> 20} MB on")
    return replace(result, notes=(*result.notes, note))


def _ask_explorer_and_look_beyond(request: Request) -> Run:
    """If the states do not end, look beyond them at once: that may leave nothing to do for the other engines."""
    result = _ask_explorer(request)
    if not has_endless_states(result):
        return result
    return revise_beyond_horizon(request, result)


def _check_with_solvers(request: Request) -> Run:
    """Leave out the explorer, since the model has too many initial states to enumerate."""
    remedy = "; choose smaller parameters"
    if not time_method(request).has_fallback:  # the solvers would need ticks
        return all_unknown(request, AUTO, Stop(Cause.UNSUPPORTED, TOO_MANY_INITIAL + remedy))
    has_default_limit = request.deadline.seconds is None
    if has_default_limit:
        from conclave.checking.adapters.symbolic.query import compile_query

        compile_query(request, BOUNDED)  # fail early if compiling would take minutes
        request = request.until(Deadline(SOLVER_SECONDS))
    result = answer(check_with_open_sizes, request.with_options({TRY_PROOFS.name: True}), BOUNDED)
    result = with_skipped_properties(request, BOUNDED, result)
    if not any(verdict.cause for verdict in result.verdicts):
        remedy = ""
    is_late = request.deadline.is_over or any(verdict.cause is Cause.TIME for verdict in result.verdicts)
    limit = f", with the default limit of --seconds {SOLVER_SECONDS:.0f}" if has_default_limit and is_late else ""
    note = f"{BOUNDED} and {INDUCTION} worked alone{limit}: {TOO_MANY_INITIAL}{remedy}"
    return replace(result, notes=(*result.notes, note))
