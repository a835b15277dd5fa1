"""Names the timing that each *holds* of a model with timeouts assumes."""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from conclave.base.numerals import plural
from conclave.language.classes.bound_rules import Expiry
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.rules import RuleKind
from conclave.language.timeouts.budget import budget_of, has_unstated_budget
from conclave.language.timeouts.expansion import DUE
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and, join_with_or

RELIES_ON_TIMING = "no timeout expires early, so the verdicts rely on timing; leave early_timeouts=0 out to drop that"


def name_timing(request: Request, result: Run, covered: Mapping[str, int]) -> Run:
    """Limit each *holds* to the timing that was checked. ``covered``: the budgets that are larger than the model's."""
    model = request.model
    budget = budget_of(model)
    assert budget is not None
    linear = {prop.name for prop, formula in request.selection.temporal if not is_ctl(formula)}

    def limited(verdict: Verdict) -> Verdict:
        limits = timing_limits(model, covered.get(verdict.property, budget), verdict.property in linear)
        return replace(verdict, extent=replace(verdict.extent, limits=(*verdict.limits, *limits)))

    timed = [verdict.property for verdict in result.verdicts if _rests_on_timing(verdict)]
    result = replace(result, verdicts=tuple(limited(v) if v.property in timed else v for v in result.verdicts))

    assumptions = []
    if timed and budget == 0:
        assumptions.append(RELIES_ON_TIMING)
    if linear.intersection(timed):
        assumptions += _assumptions_on_ties(model)
    return result.assuming(assumptions)


def timing_limits(model: Model, checked: int, is_linear: bool) -> tuple[Limit, ...]:
    """Return what a proof with ``checked`` early timeouts leaves out. ``is_linear``: it is about an LTL formula."""
    conditions = []
    if checked == 0:
        conditions.append("no early timeout")
    elif checked != UNLIMITED and has_unstated_budget(model):  # the user has not chosen this bound
        conditions.append(f"at most {plural(checked, 'early timeout')}")
    elif checked == UNLIMITED and is_linear:
        conditions.append("finitely many early timeouts")
    if is_linear and _random_timeouts(model):
        conditions.append("finitely many ties")
    if not conditions:
        return ()
    text = f"runs with {join_with_and(conditions)}"
    return (Limit(LimitKind.TIMING, text, budget=None if checked == UNLIMITED else checked),)


def _random_timeouts(model: Model) -> list[str]:
    return [rule.method for rule in model.rules if rule.expiry is Expiry.TOGETHER and rule.kind is RuleKind.FAULT]


def _assumptions_on_ties(model: Model) -> Iterator[str]:
    if random := _random_timeouts(model):
        yield f"{join_with_and(random)} expires together with others only finitely often (random=True)"

    timeouts = [rule for rule in model.rules if rule.expiry is Expiry.ON_TIME and rule.parameters]
    if timeouts and DUE not in model.variables:
        names = join_with_or([rule.name for rule in timeouts])
        yield f"no two steps of {names} expire together; name the type of the processes Node to allow such ties"


def notes_on_first_budget(result: Run) -> Iterator[str]:
    """Name the timing of the results that are no verdicts, and that no search with more early timeouts revises."""
    model = result.model
    if has_unstated_budget(model):
        about_one = "runs with at most 1 early timeout; early_timeouts= sets another bound"
        if any(verdict.certificate for verdict in result.verdicts if _rests_on_timing(verdict)):
            yield f"the certificate is about {about_one}"
        if result.chances is not None or result.costs:
            yield f"the probabilities and costs are about {about_one}"
    if result.chances is not None and not result.chances.is_certain and (random := _random_timeouts(model)):
        yield (
            f"random=True gives the ties of {join_with_and(random)} no probability, so a scheduler may repeat them "
            "forever; to compute with chance, let a Uniform parameter decide who goes on"
        )


def _rests_on_timing(verdict: Verdict) -> bool:
    return verdict.outcome is Outcome.HOLDS and not verdict.has_witness and verdict.extent.method is not Method.EVERY_N
