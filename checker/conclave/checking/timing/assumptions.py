"""Names the timing that each ✓ of a model with timeouts rests on."""

from collections.abc import Mapping
from dataclasses import replace

from conclave.base.numerals import plural
from conclave.language.classes.bound_rules import Expiry
from conclave.language.formulas.formula import is_ctl
from conclave.language.params import UNLIMITED
from conclave.language.rules import RuleKind
from conclave.language.timeouts.budget import UnstatedBudget, budget_of
from conclave.runs.limits import Limit, LimitKind
from conclave.runs.request import Request
from conclave.runs.scope_text import Method
from conclave.runs.trace_text import join_with_and
from conclave.runs.verdict import Outcome, Run, Verdict

RELIES_ON_TIMING = "no timeout expires early, so the verdicts rely on timing; leave early_timeouts=0 out to drop that"
SAMPLED = "any timing has too many states, so runs with more early timeouts were sampled; early_timeouts= covers more"


def name_timing(request: Request, result: Run, covered: Mapping[str, int]) -> Run:
    """Limit each ✓ to the timing that was checked. ``covered``: the budgets that are larger than the model's."""
    model = request.model
    budget = budget_of(model)
    assert budget is not None
    random = [rule.method for rule in model.rules if rule.expiry is Expiry.TOGETHER and rule.kind is RuleKind.FAULT]
    linear = {prop.name for prop, formula in request.selection.temporal if not is_ctl(formula)}

    def limited(verdict: Verdict) -> Verdict:
        conditions = []
        checked = covered.get(verdict.property, budget)
        if checked == 0:
            conditions.append("no early timeout")
        elif checked != UNLIMITED and isinstance(budget, UnstatedBudget):  # the user has not chosen this bound
            conditions.append(f"at most {plural(checked, 'early timeout')}")
        elif checked == UNLIMITED and verdict.property in linear:
            conditions.append("finitely many early timeouts")
        if random and verdict.property in linear:
            conditions.append("finitely many ties")
        if not conditions:
            return verdict
        text = f"runs with {join_with_and(conditions)}"
        limit = Limit(LimitKind.TIMING, text, budget=None if checked == UNLIMITED else checked)
        return replace(verdict, extent=replace(verdict.extent, limits=(*verdict.limits, limit)))

    timed = [verdict.property for verdict in result.verdicts if _rests_on_timing(verdict)]
    result = replace(result, verdicts=tuple(limited(v) if v.property in timed else v for v in result.verdicts))

    assumptions = []
    if timed and budget == 0:
        assumptions.append(RELIES_ON_TIMING)
    if random and linear.intersection(timed):
        assumptions.append(f"{join_with_and(random)} expires together with others only finitely often (random=True)")
    result = result.assuming(assumptions)

    temporal = {prop.name for prop, _ in request.selection.temporal}
    if any(covered.get(name, UNLIMITED) != UNLIMITED for name in timed if name not in temporal):
        result = replace(result, notes=(*result.notes, SAMPLED))
    return result


def _rests_on_timing(verdict: Verdict) -> bool:
    return verdict.outcome is Outcome.HOLDS and not verdict.has_witness and verdict.extent.method is not Method.EVERY_N
