"""Takes back the violation of a CTL formula if it may be due to a run that a default limit leaves out.

``EF(p)`` fails because no run reaches ``p``, but one with a longer stall or more early timeouts may. A dead end stands
if the run can use up its stalls and pauses without leaving it, since no limit matters after that.
"""

from collections.abc import Iterator

from conclave.base import budgets
from conclave.engines.counterexamples.confirm import reachability_goal
from conclave.language.formulas.formula import Formula, Implies
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.timeouts.budget import has_unstated_budget, with_early_timeouts
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.questions.follow_up import with_limits_of
from conclave.questions.search import Check
from conclave.semantics.requests.questions import FIRST_BUDGET
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.results.missing_run import may_need_run_with_faults
from conclave.verdicts.cutoffs import cutoffs_of
from conclave.verdicts.evidence import BoundedBy, Evidence, if_cut_short


def missing_runs(check: Check) -> Iterator[Evidence]:
    """Yield the limits on which each violation may depend."""
    result = check.result
    for prop, formula in check.request.selection.temporal:
        violation = result.refuted.get(prop.name)
        if violation is None or not may_need_run_with_faults(formula):
            continue
        limits = []
        if not _outlasts_stalls(result.model, formula):
            limits += [cutoff for cutoff in cutoffs_of(result, violation) if cutoff.kind is CutoffKind.STALL]
        if result.model.parameters.get("clock_steps") and not _outlasts_clock_steps(result.model, formula):
            limits += [cutoff for cutoff in cutoffs_of(result, violation) if cutoff.kind is CutoffKind.OFFSETS]
        if not _is_dead_end(formula):
            limits += [cutoff for cutoff in cutoffs_of(result, violation) if cutoff.kind is CutoffKind.SUSPENDS]
        if has_unstated_budget(result.model) and not _is_dead_end(formula):
            any_timing = with_limits_of(result.model, with_early_timeouts(check.request.model, UNLIMITED))
            found = check.explore(any_timing, [prop.name], budgets.MISSING_RUNS_STATES)
            yield from if_cut_short(found)
            if prop.name not in found.refuted:
                limits.append(Cutoff(CutoffKind.EARLY_TIMEOUTS, f"with at most {FIRST_BUDGET} early timeout"))
        yield BoundedBy(prop.name, tuple(limits))


def _is_dead_end(formula: Formula) -> bool:
    """Return whether the formula is ``AG(EF(p))``, which every state after a violation violates, too."""
    return reachability_goal(formula) is not None and not isinstance(formula.parts[0], Implies)


def _outlasts_clock_steps(model: Model, formula: Formula) -> bool:
    return _is_dead_end(formula) and model.parameters["clock_steps"] != UNLIMITED


def _outlasts_stalls(model: Model, formula: Formula) -> bool:
    faults = [model.parameters.get(name) for name in (SLOW_LINKS, "pauses", "hangs")]
    return _is_dead_end(formula) and UNLIMITED not in faults
