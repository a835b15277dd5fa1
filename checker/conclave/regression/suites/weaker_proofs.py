"""Holds the assumptions of a proof against those that its suite has recorded under ``limits``."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import zip_longest

from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.language.timeouts.parameters import LEADER_WITHIN
from conclave.loading.corrections import corrections_of
from conclave.regression.suites.earlier_limits import in_present_form, was_compared
from conclave.regression.suites.evidence import is_unrefuted, uses_int
from conclave.regression.suites.ledger import LedgerEntry, Topic, compared
from conclave.regression.suites.limits import assumptions_of, count_zones
from conclave.regression.suites.renaming import Renaming
from conclave.regression.suites.single_check import takes_single_check
from conclave.regression.suites.suite import Configuration
from conclave.semantics.results.assumptions import UNSTORED_KINDS, Assumption, AssumptionKind, gained
from conclave.semantics.results.cutoffs import HORIZON_KINDS, Cutoff, describe_cutoffs
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.passing import Status
from conclave.semantics.results.verdict import Run, Verdict

_ALL_PROOFS = "*"
"""The key of the assumptions that all proofs of a configuration share."""


def limits_entry(configuration: Configuration, result: Run) -> dict[str, list[str]]:
    """Return the table ``limits`` to record. The explorer's sizes show its bounds, but not its assumptions."""
    with_limits = configuration.engine != EXPLORER or count_zones(result) > 0
    table = {}
    for verdict in result.verdicts:
        if verdict.is_proof:
            table[verdict.property] = {
                one.stored for one in _to_guard(configuration, verdict, result.model, with_limits)
            }
        elif not verdict.is_final and not is_unrefuted(verdict):
            table[verdict.property] = {*recorded_limits(configuration, verdict)}

    if len(table) > 1:
        assumed = {one.stored for verdict in result.verdicts for one in verdict.assumptions}
        shared = assumed.intersection(*table.values())
        table = {_ALL_PROOFS: shared} | {name: forms - shared for name, forms in table.items()}
    return {name: sorted(forms) for name, forms in table.items() if forms}


def unbounded_entry(result: Run) -> list[str]:
    """Return the list ``unbounded`` to record. Sizes miss a bound on an ``int`` that only a further search needs."""
    if not uses_int(result.model):
        return []
    return [verdict.property for verdict in result.verdicts if verdict.is_proof and not _bounds_on_numbers(verdict)]


def proved_beyond_limits(result: Run) -> list[str]:
    """Return the list ``unbounded`` for a single check. ``limits`` names a bound even if a proof goes beyond it."""
    at_horizon = (v for v in result.verdicts if v.is_proof and any(limit.is_horizon for limit in v.limits))
    return [verdict.property for verdict in at_horizon if not _bounds_on_numbers(verdict)]


def _bounds_on_numbers(verdict: Verdict) -> list[Cutoff]:
    return [cutoff for cutoff in verdict.bounded_by if cutoff.kind in HORIZON_KINDS]


def assumption_entries(configuration: Configuration, result: Run, verdict: Verdict) -> Iterator[LedgerEntry]:
    """A new assumption is a difference, unless the version that recorded the suite did not store its kind."""
    name = verdict.property
    if configuration.sizes and name not in (NO_MODEL_ERROR.name, *configuration.properties):
        return  # the property is newer than the suite, so no proof of it is recorded
    is_guarded = LEADER_WITHIN in (*configuration.parameters, *configuration.defaults)
    limit = result.model.parameters.get(LEADER_WITHIN)
    may_lack_limit = configuration.may_predate("0.10.0") and not configuration.is_shipped
    if name == "leader within" and limit is not None and may_lack_limit and not is_guarded:
        yield LedgerEntry(Topic.LIMITS, name, "nothing", f"{LEADER_WITHIN}={limit}", Status.UNRECORDED, name)

    if name in configuration.unbounded and (bounds := _bounds_on_numbers(verdict)):
        yield compared(Topic.LIMITS, name, "a proof for all numbers", f"that it holds {describe_cutoffs(bounds)}", name)

    found = _Gains(configuration, result, verdict)
    for old, present in found.guessed_names:
        entry = compared(Topic.LIMITS, "a variable in limits", old, present, name)
        yield replace(entry, status=Status.UNRECORDED, guess=f"{present} is taken for {old}, renamed")
    if weakening := found.compared:
        actual = f"a weaker one, which is limited to: {'; '.join(sorted({*map(str, weakening)}))}"
        yield compared(Topic.LIMITS, name, "the recorded proof", actual, name)
    elif configuration.may_predate("0.11.0") and not configuration.is_shipped:  # later ones store the same kinds
        for one in found.new:
            if one.kind is not AssumptionKind.EARLY_TIMEOUTS:  # the sizes or the parameters show these
                yield LedgerEntry(Topic.LIMITS, name, "nothing", str(one), Status.UNRECORDED, name)


def new_assumptions(configuration: Configuration, result: Run, verdict: Verdict) -> list[Assumption]:
    """Return the assumptions that make a proof weaker than the recorded one."""
    return _Gains(configuration, result, verdict).compared


class _Gains:
    """The assumptions of a proof that its suite lacks.

    new: all of them, except those that are recorded under other names.
    compared: those of a kind that the recording version stored.
    guessed_names: the former and the present name of each variable whose renaming the suite cannot confirm.
    """

    def __init__(self, configuration: Configuration, result: Run, verdict: Verdict) -> None:
        model = result.model
        renaming = Renaming(configuration.names, model)
        recorded = in_present_form(recorded_limits(configuration, verdict), verdict, model, renaming)
        if LimitKind.MODEL_ERRORS.value in recorded or _has_no_errors(result):
            recorded += [limit.kind.value for limit in verdict.limits if limit.excludes_errors]

        if not configuration.is_shipped:
            recorded += [form for fix in corrections_of(type(model)) for form in fix.assumptions]

        with_limits = configuration.limits is not None and not configuration.sizes
        lacking = gained(_to_guard(configuration, verdict, model, with_limits), recorded)
        renamed = _renamed(lacking, recorded, model, renaming)
        self.new = [one for one in lacking if one not in renamed]
        self.compared = [one for one in self.new if was_compared(one, configuration, recorded)]
        self.guessed_names = [
            (old, present)
            for changes in renamed.values()
            for old, present in changes.items()
            if not renaming.is_recorded(old) and present in model.variables
        ]


def _renamed(
    new: list[Assumption], recorded: list[str], model: Model, renaming: Renaming
) -> dict[Assumption, dict[str, str]]:
    """Return the assumptions that are recorded with names that the model lacks, and the present name of each."""
    names = {*dir(model), *model.variables}
    unused = [form.split() for form in recorded]
    unrecorded = names.difference(*unused)
    renamed = {}
    for one in new:
        candidates = unrecorded & {*one.subject.split()}
        for words in unused:
            changes = [(old, word) for old, word in zip_longest(words, one.stored.split()) if old != word]
            are_replaced = all(old and old not in names and word in candidates for old, word in changes)
            if are_replaced and all(renaming.allows(old, word) for old, word in changes):
                unused.remove(words)
                renamed[one] = dict(changes)
                break
    return renamed


def _to_guard(configuration: Configuration, verdict: Verdict, model: Model, with_limits: bool) -> list[Assumption]:
    """The early timeouts that a configuration states are a part of its question."""
    is_stated = "early_timeouts" in configuration.parameters and not has_unstated_budget(model)
    assumptions = assumptions_of(verdict, model, with_limits)
    assumptions = [one for one in assumptions if one.kind not in UNSTORED_KINDS]
    if configuration.engine != EXPLORER and not takes_single_check(configuration, model):
        assumptions = [one for one in assumptions if one.kind is not AssumptionKind.FAIR_CHOICES]
    return [one for one in assumptions if not (is_stated and one.kind is AssumptionKind.EARLY_TIMEOUTS)]


def recorded_limits(configuration: Configuration, verdict: Verdict) -> list[str]:
    table = configuration.limits or {}
    return [*table.get(_ALL_PROOFS, ()), *table.get(verdict.property, ())]


def _has_no_errors(result: Run) -> bool:
    errors = [verdict for verdict in result.verdicts if verdict.property == NO_MODEL_ERROR.name]
    return any(verdict.is_proof and not verdict.extent.excludes_errors for verdict in errors)
