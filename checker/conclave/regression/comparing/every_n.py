"""Compares two versions in a configuration that is about every number of nodes. Steps are compared for one only."""

from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.questions.unknown import all_unknown
from conclave.regression.comparing.difference import BehaviorDifference, EnterTree, VersionChange
from conclave.regression.suites.deciding import decide
from conclave.regression.suites.suite import Configuration
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.verdict import Run, Stop


def with_proofs(change: VersionChange, old: Request, new: Request, configuration: Configuration) -> VersionChange:
    """Ask ``every-n`` about two versions that are the same with their number of nodes, which ``change`` is about."""
    if not change.is_none:
        return change

    before = _prove(old, configuration, change.in_old)
    after = _prove(new, configuration, change.in_new)
    nodes = f"n={new.model.parameters['n']}" if "n" in new.model.parameters else "these parameters"
    evidence = f"only with {nodes}: {change.evidence}; for every n, the verdicts of {EVERY_N} are the same"
    proved = replace(change, old=before, new=after, evidence=evidence, is_exhaustive=True)

    asked = [verdict for verdict in after.verdicts if configuration.only or verdict.cause is not Cause.UNSUPPORTED]
    if undecided := [verdict.property for verdict in asked if not verdict.is_final]:
        reason = f"the versions are the same with {nodes}, but {EVERY_N} does not decide {', '.join(undecided)}"
        return replace(proved, difference=BehaviorDifference(unknown=reason))
    return proved


def _prove(request: Request, configuration: Configuration, entered: EnterTree) -> Run:
    with entered():
        try:
            result, _ = decide(request, configuration)
        except ModelMistake as mistake:  # it cannot be translated
            return all_unknown(request, EVERY_N, Stop(Cause.INCONCLUSIVE, mistake.problem))
        return simplify_traces(result, deadline=request.deadline)
