"""What a proof leaves out, as a suite records it: the kind of each limit, and for a bound a digest of its meaning."""

import re

from conclave.language.data.counters import counter_types
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.regression.suites.bound_definitions import BoundFinder
from conclave.regression.suites.earlier_limits import has_earlier_form, present_form
from conclave.regression.suites.suite import Configuration
from conclave.semantics.compiler.conversion import describe_spread
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.verdict import Outcome, Run, Verdict

_ALMOST_SURE = "probability 1"


def limits_of(verdict: Verdict, model: Model) -> list[str]:
    """Return what a proof leaves out; nothing for any other verdict."""
    forms = {_recorded_form(limit, model) for limit in _limits_of_proof(verdict)}
    if is_almost_sure(verdict):
        forms.add(_ALMOST_SURE)
    return sorted(forms)


def is_almost_sure(verdict: Verdict) -> bool:
    """The sizes of a search do not show this limit, so it is recorded for the explorer, too."""
    return verdict.outcome is Outcome.HOLDS and verdict.is_almost_sure


def gained_limits(configuration: Configuration, result: Run, verdict: Verdict, is_unchanged: bool = False) -> list[str]:
    """Describe the limits that make a proof weaker than the recorded one. ``is_unchanged``: so is the model."""
    recorded = (configuration.limits or {}).get(verdict.property, [])
    gained = []
    if configuration.properties and is_almost_sure(verdict) and _ALMOST_SURE not in recorded:
        gained.append(_ALMOST_SURE)
    if configuration.limits is None:
        return gained

    allowed = {_identity(present_form(text)) for text in recorded}
    errors = [v for v in result.verdicts if v.property == NO_MODEL_ERROR.name]
    has_no_errors = any(v.outcome is Outcome.HOLDS and not v.extent.excludes_errors for v in errors)

    for limit in _limits_of_proof(verdict):
        form = _recorded_form(limit, result.model)
        if _identity(form) in allowed or _covers_more_timing(limit, allowed):
            continue
        if limit.kind is LimitKind.WITHIN:
            if not has_earlier_form(result.model, limit.text, recorded, is_unchanged):
                gained.append(form.partition(": ")[2])
        elif not limit.excludes_errors or not (has_no_errors or LimitKind.MODEL_ERRORS.value in allowed):
            gained.append(limit.text)
    return sorted({*gained})


def _covers_more_timing(limit: Limit, allowed: set[str]) -> bool:
    if limit.kind is not LimitKind.TIMING:
        return False
    budgets = [int(match[1]) for form in allowed if (match := re.fullmatch(r"timing (\d+)", form))]
    return any(limit.budget is None or limit.budget > budget for budget in budgets)


def _limits_of_proof(verdict: Verdict) -> tuple[Limit, ...]:
    return verdict.limits if verdict.outcome is Outcome.HOLDS and not verdict.has_witness else ()


def _recorded_form(limit: Limit, model: Model) -> str:
    """Such as "model errors", "spread Term 2", or "within 5e8c0a1f: term < last, last = 7"."""
    kind = limit.kind.value
    if limit.kind is LimitKind.WITHIN:
        bound = BoundFinder(model).define(limit.text)
        return f"{kind} {bound.digest}: {bound}"
    if limit.kind is LimitKind.SPREAD:
        counters = [counter for counter in counter_types(model) if describe_spread(counter) == limit.text]
        return f"{kind} {counters[0].name} {counters[0].spread}" if counters else f"{kind} {limit.text}"
    return kind if limit.budget is None else f"{kind} {limit.budget}"


def _identity(form: str) -> str:
    """What follows the colon is for the reader."""
    return form.partition(": ")[0]


def bounds_of(result: Run) -> dict[str, str]:
    """Describe the bounds that the verdicts end at, by their identity."""
    limits = {limit for verdict in result.verdicts for limit in verdict.limits if limit.is_horizon}
    forms = sorted(_recorded_form(limit, result.model) for limit in limits)
    return {_identity(form): form.partition(": ")[2] or form for form in forms}
