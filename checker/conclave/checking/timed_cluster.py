"""What ``--cluster`` means for a model with durations: the ordinary check, with its attempts on the cluster.

Dividing the states among machines rules out zones and reductions, and costs a round of messages for each tick. So it is
only the last resort of a search of ticks that has run out of memory.
"""

from collections.abc import Callable
from dataclasses import replace

from conclave.base.errors import UsageError
from conclave.base.ray_cluster import require_cluster
from conclave.questions.time_method import time_method
from conclave.questions.unknown import ran_out_of_memory
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from conclave.verdicts.decision import decide
from conclave.workers.cluster import ClusterWorkers
from conclave.workers.runner import Runner


def check_with_cluster(request: Request, check: Callable[[Request], Run], runner: Runner) -> Run:
    """Answer a request that has ``--cluster``. ``check`` divides the states if it gets that option."""
    options = dict(request.options)
    address = str(options.pop("cluster"))
    local = request.with_options(options)
    if not _begins_here(local):
        return check(request)

    require_cluster(address)
    cluster = ClusterWorkers(address)
    with runner.using(cluster):
        result = check(local)
    if _has_searched_zones(local, result):
        return decide(result, [f"one search of zones stays on one machine; {cluster.describe()}"])

    if not ran_out_of_memory(result) or result.interrupted or request.deadline.is_over:
        return decide(result, [f"a search of ticks stays on one machine while it fits there; {cluster.describe()}"])
    try:
        return _better(result, check(request))
    except UsageError as problem:
        return decide(result, [f"the cluster could not divide the states: {problem}"])


def _begins_here(request: Request) -> bool:
    method = time_method(request)
    if method.is_by_zones:
        return True
    is_timed = method.are_ticks_fine or method.has_durations
    has_files = request.options.get("disk") or request.options.get("checkpoint")  # memory would never run out
    return is_timed and not has_files and Traits.of(request.model).has_editable_rules


def _has_searched_zones(request: Request, result: Run) -> bool:
    method = time_method(request)
    if result.figures is None or not method.has_fallback:
        return method.is_by_zones
    return result.figures.has_zones


def _better(local: Run, divided: Run) -> Run:
    """Return the result of the divided search if it adds a verdict, and loses none."""
    if _decided(local) < _decided(divided):
        return decide(divided, ["the states did not fit on this machine, so the cluster divided them"])
    local = replace(local, interrupted=divided.interrupted)
    return decide(local, ["the cluster divided the states, too, but its answer was no better"])


def _decided(result: Run) -> set[str]:
    return {verdict.property for verdict in result.verdicts if verdict.outcome is not Outcome.UNKNOWN}
