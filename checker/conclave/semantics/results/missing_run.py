"""The *unknown* of a property that needs some run, if an artificial limit may have cut off that run."""

from functools import reduce

from conclave.base.deadline import Cause
from conclave.language.formulas.formula import CtlFormula, Formula, Implies, Not
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind, describe_cutoffs
from conclave.semantics.results.reasons import COLD_START, Rerun, with_remedies
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Stop, Verdict

_REMEDIES = {
    CutoffKind.STALL: Rerun("give longest_stall=, or search further with --wider", ("--wider",)),
    CutoffKind.EARLY_TIMEOUTS: Rerun("give early_timeouts=", ("--wider",)),
    CutoffKind.RACES: Rerun("give more --races", ("--races",)),
    CutoffKind.SETTLED: COLD_START,
    CutoffKind.OFFSETS: Rerun("--wider tries more offsets", ("--wider",)),
    CutoffKind.SUSPENDS: Rerun("give suspend_length=, or try more lengths with --wider", ("--wider",)),
}


def stop_for_missing_run(violation: Verdict, cutoffs: tuple[Cutoff, ...]) -> Stop:
    """Word why a violation is none: it needs the absence of a run, which a limit may have cut off."""
    finding = "no run reaches such a state" if violation.lacks_witness else "it needs a run that does not exist"
    reason = f"{finding} {describe_cutoffs(cutoffs)}, but there may be one beyond that"
    remedies = [_REMEDIES[cutoff.kind] for cutoff in cutoffs if cutoff.kind in _REMEDIES]
    return Stop(Cause.HORIZON, reduce(with_remedies, remedies, reason), Safeguard.MISSING_RUN)


def may_need_run_with_faults(formula: Formula, is_positive: bool = True) -> bool:
    """Return whether a further run with faults can make the formula true; or false, unless ``is_positive``."""
    match formula:
        case Not(operand):
            return may_need_run_with_faults(operand, not is_positive)
        case Implies(premise, conclusion):
            return may_need_run_with_faults(~premise | conclusion, is_positive)
        case CtlFormula(path=path, avoids_faults=False) if (path == "E") == is_positive:
            return True
    return any(may_need_run_with_faults(part, is_positive) for part in formula.parts)


def may_lack_run(verdict: Verdict) -> bool:
    """Return whether a property is unknown because a limit may have cut off the run that it needs."""
    return Safeguard.MISSING_RUN in verdict.safeguards
