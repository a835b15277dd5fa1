"""How strong a verdict is, in the terms that a suite records."""

from typing import Any

from conclave.base.deadline import Cause
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.runs.engine_names import AUTO, BDD, EXPLORER
from conclave.runs.limits import WITHOUT_MODEL_ERRORS, LimitKind
from conclave.runs.property_selection import select_properties
from conclave.runs.scope_text import Method
from conclave.runs.simulation_options import DEFAULT_RUNS, RUNS, SEED
from conclave.runs.subject import subject_of
from conclave.runs.verdict import Outcome, Run, Verdict
from conclave.smt.effort import BOUNDED
from conclave.suites.bound_definitions import with_definitions
from conclave.suites.suite import Configuration

NOT_SEARCHED = "a saved run has failed first"
"""Why the other properties of a configuration are left out."""

_LIVE_RUNS = 100
"""The default for programs, whose steps take far longer than compiled ones."""


def is_unrefuted(verdict: Verdict) -> bool:
    """Return whether random runs or a bounded search have ended without a violation."""
    is_bounded_search = verdict.engine == BOUNDED and verdict.depth is not None
    is_partial = verdict.extent.method is Method.RANDOM_RUNS or is_bounded_search
    return is_partial and verdict.cause is Cause.INCONCLUSIVE and verdict.trace is None


def simulation_options(configuration: Configuration, model: Model) -> dict[str, Any]:
    """Return options with which random runs do not depend on the clock."""
    runs = _LIVE_RUNS if subject_of(model).machine_version is not None else DEFAULT_RUNS
    return {RUNS.name: runs, SEED.name: SEED.default, **configuration.options}


def limits_of(verdict: Verdict, model: Model) -> list[str]:
    """Return what a proof leaves out; nothing for any other verdict."""
    if verdict.outcome is not Outcome.HOLDS or verdict.has_witness:
        return []
    bounds = {with_definitions(model, limit.text) for limit in verdict.limits if limit.kind is LimitKind.WITHIN}
    return sorted(bounds | {limit.text for limit in verdict.limits if limit.kind is not LimitKind.WITHIN})


def skipped_properties(configuration: Configuration, result: Run) -> list[str]:
    """Return the properties that the named engine has left out, although the configuration asks for all."""
    if configuration.only or configuration.engine in (AUTO, BDD, EXPLORER):
        return []
    return sorted(result.left_out.keys() & select_properties(result.model).names)


def gained_limits(configuration: Configuration, result: Run, verdict: Verdict) -> list[str]:
    """Return the limits that make a proof weaker than the recorded one."""
    if configuration.limits is None:
        return []
    allowed = set(configuration.limits.get(verdict.property, ()))
    errors = [v for v in result.verdicts if v.property == NO_MODEL_ERROR.name]
    has_no_errors = any(v.outcome is Outcome.HOLDS and not v.extent.excludes_errors for v in errors)
    if has_no_errors or WITHOUT_MODEL_ERRORS.text in allowed:
        allowed |= {limit.text for limit in verdict.limits if limit.excludes_errors}
    return [text for text in limits_of(verdict, result.model) if text not in allowed]
