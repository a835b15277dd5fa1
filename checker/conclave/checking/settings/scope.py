"""What a formula covers and assumes: the same as a check at one setting, with names in place of open values."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from conclave.base.form_text import form_text
from conclave.base.text import Summarized
from conclave.checking.further.assumed_timing import assumption_on_outages, assumptions_on_links
from conclave.checking.settings.standstills import may_stop_anywhere
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.semantics.results.assumptions import AssumptionKind, describe_delays
from conclave.semantics.results.cutoffs import Cutoff
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.scope_text import describe_runs, summarize_runs
from conclave.semantics.results.verdict import Run
from conclave.verdicts.cutoffs import cutoffs_of

_ABOUT_LINKS = (AssumptionKind.LATENCY, AssumptionKind.SLOW_LINKS, AssumptionKind.LONGEST_STALL)
_ABOUT_DELAYS = (AssumptionKind.DELAY, AssumptionKind.NOT_MODELED)


def cutoffs_in_box(parametric: ParametricAutomaton, proved: Run, horizon: Sequence[Limit]) -> Iterator[Cutoff]:
    """Yield the limits of a formula. ``horizon`` has the bounds that any of its proofs may have reached."""
    model = parametric.model  # unlike the checked one, it still has its default stall
    stall = "" if parametric.default_stall is None else form_text(parametric.default_stall, parametric.names)
    for proof in proved.verdicts:
        limits = (*horizon, *(limit for limit in proof.limits if not limit.is_horizon))
        # Another setting may enable a rule that this one does not.
        in_box = replace(proof, extent=replace(proof.extent, limits=limits)).revise_proof(unused_rules=frozenset())
        yield from cutoffs_of(replace(proved, model=model), in_box, stall)


def covered_runs(proved: Run) -> str:
    extent = proved.verdicts[-1].extent
    runs = describe_runs(extent)
    circumstances = [*extent.setting.faults, extent.setting.early_timeouts]
    return Summarized(", ".join(filter(None, [runs, *circumstances])), summarize_runs(runs, circumstances))


def proviso_in_box(parametric: ParametricAutomaton, proved: Run) -> str:
    """Name the delays that have no range. The formula has the others."""
    assumed = (one for proof in proved.verdicts if proof.proviso for one in proof.assumptions)
    return describe_delays(one for one in assumed if set(one.names).isdisjoint(parametric.names))


def assumed_in_box(parametric: ParametricAutomaton, proved: Run) -> Iterator[str]:
    """Yield the assumptions. They call a default stall by its name, since its length follows the setting."""
    names = parametric.names if parametric.default_stall is None else (*parametric.names, LONGEST_STALL)
    for assumption in (one for proof in proved.verdicts for one in proof.assumptions):
        if assumption.kind in _ABOUT_LINKS:
            yield next(assumptions_on_links(proved.model, open_names=names)).phrase
        elif assumption.kind is AssumptionKind.LONGEST_OUTAGE:
            yield assumption_on_outages(proved.model, names).phrase
        elif assumption.kind in _ABOUT_DELAYS and assumption.names and assumption.names[0] in names:
            setting = assumption.subject
            name = assumption.names[0]
            yield Summarized(assumption.text.replace(setting, name), assumption.brief.replace(setting, name))
        elif assumption.phrase:
            yield assumption.phrase
    if may_stop_anywhere(parametric):
        yield Summarized("no loop of steps stops time (only spot checks ask that)", "no endless loop stops time")
