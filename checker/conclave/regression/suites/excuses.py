"""Turns a difference into a warning if only a version later than the suite's finds it.

That is so if the question of the suite's version still has the recorded answer (``earlier_questions.py``), or if the
difference comes from a test that this version did not make. Only the suite and the verdicts decide it.

A counterexample to the earlier question and a model error are never excused: if the model is unchanged, they show that
the recorded verdict was wrong. Nor is a proof of uniqueness without any leader, if nothing else would notice that.
"""

import re
from dataclasses import dataclass, replace
from fractions import Fraction
from itertools import chain

from conclave.checking.questions import has_default_stall
from conclave.language.data.types import OptionalType, RecordType
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.regression.suites.compare import NEEDS_WIDER_LIMITS, verdict_entries
from conclave.regression.suites.corrected_results import explain_difference
from conclave.regression.suites.evidence import is_unrefuted
from conclave.regression.suites.ledger import Ledger, LedgerEntry, Status, Topic
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.suite import Configuration
from conclave.regression.suites.weaker_proofs import assumption_entries
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.model_properties import temporal_properties
from conclave.semantics.results.verdict import Outcome, Run, Verdict

_OTHER_QUESTION = "the question that an earlier version asked still has the recorded answer, but today's has not"


@dataclass(frozen=True)
class _Difference:
    entry: LedgerEntry
    configuration: Configuration
    run: Run

    @property
    def expected(self) -> Outcome:
        return self.configuration.expected(self.entry.about)

    @property
    def is_of_earlier_machine(self) -> bool:
        present = Traits.of(self.run.model).machine_version
        return present is not None and (self.configuration.machine or 1) < present


def with_excuses(checked: SuiteResult) -> SuiteResult:
    """Mark the differences that are excused. The shipped suites are always of the present version."""
    config = checked.configuration
    result = checked.run
    if result is None or checked.interrupted or config.is_shipped or not config.is_recorded:
        return checked

    result = result.within_first_limits()
    verdicts = {verdict.property: verdict for verdict in result.verdicts}
    asked_again = {answer.property for answer in checked.earlier_answers}
    others = (entry for entry in checked.ledger if entry.about not in asked_again)
    entries = [_excused(_Difference(entry, config, result), verdicts.get(entry.about)) for entry in others]
    for answer in checked.earlier_answers:
        present = [entry for entry in checked.ledger if entry.about == answer.property]
        earlier = [_excused(_Difference(e, config, result), answer) for e in verdict_entries(config, result, answer)]
        entries += _by_earlier_answer(present, Ledger(tuple(earlier)))
    return replace(checked, ledger=Ledger(tuple(entries)))


def _by_earlier_answer(present: list[LedgerEntry], earlier: Ledger) -> list[LedgerEntry]:
    """Return the entries of one property, which fail if and only if those of the earlier question do."""
    if earlier.passes:
        excuse = next((entry.excuse for entry in earlier.having(Status.EXCUSED)), _OTHER_QUESTION)
        return [_with_excuse(entry, excuse) for entry in present]
    changed = [entry for entry in earlier.failures if entry not in present]
    return [*present, *(replace(e, actual=f"{e.actual}, as the suite's version defines it") for e in changed)]


def _excused(difference: _Difference, verdict: Verdict | None) -> LedgerEntry:
    if difference.entry.status is not Status.DIFFERS:
        return difference.entry
    corrections = (_later_doubt, _lack_of_ballots, _liveness_at_horizon, _missed_vacuity, _false_alarm, _guess)
    excuses = (explain(difference, verdict) for explain in corrections if verdict is not None)
    of_figures = (explain(difference) for explain in (_other_sizes, _corrected_figure, _guessed_limit))
    return _with_excuse(difference.entry, next(filter(None, chain(excuses, of_figures)), None))


def _with_excuse(entry: LedgerEntry, excuse: str | None) -> LedgerEntry:
    if excuse is None or entry.status is not Status.DIFFERS:
        return entry
    return replace(entry, status=Status.EXCUSED, excuse=excuse)


def _other_sizes(difference: _Difference) -> str | None:
    """The rules of a program are Conclave's own, and change with the virtual machine as the sizes do."""
    if difference.entry.topic is Topic.SIZE and difference.is_of_earlier_machine:
        return "an earlier version recorded other sizes"
    return None


def _corrected_figure(difference: _Difference) -> str | None:
    """Only for a figure that guarantees nothing. A rule that has become dead may leave a proof empty."""
    entry = difference.entry
    is_size = entry.topic is Topic.SIZE and entry.actual != "never enabled"
    if is_size or (entry.topic is Topic.COST and entry.expected == "unbounded"):
        return explain_difference(difference.configuration, difference.run, entry)
    return None


def _guess(difference: _Difference, verdict: Verdict) -> str | None:
    """Earlier versions guessed what lies beyond a limit: they withheld a proof, or searched further at once."""
    entry = difference.entry
    if not difference.configuration.may_predate("0.11.0"):
        return None
    if entry.actual == NEEDS_WIDER_LIMITS:
        return "versions before 0.11.0 recorded the length of such a counterexample, which depends on the search"
    has_limit = verdict.is_proof and bool(verdict.bounded_by or verdict.horizon)
    if entry.topic is Topic.OUTCOME and entry.expected == Outcome.UNKNOWN.value and has_limit:
        return "versions before 0.11.0 withheld a proof if they suspected a violation beyond its limits"
    return None


def _guessed_limit(difference: _Difference) -> str | None:
    """A guess only ever lengthened a limit, so it explains neither more states nor a longer outage."""
    config = difference.configuration
    entry = difference.entry
    run = difference.run
    has_last_tick = "last_tick" not in config.parameters and any(map(ends_at_last_tick, run.verdicts))
    if config.recorded_with != "0.10.0" or not (has_default_stall(run.model) or has_last_tick):
        return None

    if entry.topic is Topic.COST and entry.about == "recovery":
        recorded = re.search(r"\d+(\.\d+)?", config.without_leader)
        time = None if run.failover is None else run.failover.time
        is_smaller = time is not None and recorded is not None and time <= Fraction(recorded[0])
    else:
        has_fewer_states = run.figures is not None and run.figures.states < config.sizes.get("states", 0)
        is_smaller = entry.topic is Topic.SIZE and has_fewer_states
    return "version 0.10.0 may have guessed a longer stall or a later last tick" if is_smaller else None


def _false_alarm(difference: _Difference, verdict: Verdict) -> str | None:
    config = difference.configuration
    if verdict.outcome is not Outcome.HOLDS or difference.entry.topic is not Topic.OUTCOME:
        return None
    if not config.may_predate("0.9.0"):
        return None

    # A model error keeps the other properties from being decided.
    name = NO_MODEL_ERROR.name if difference.expected is Outcome.UNKNOWN else verdict.property
    reason = Advisor.of(difference.run.model).corrections_since(config.machine or 1).get(name)
    if reason is None or config.expected(name) not in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
        return None
    return f"an earlier version recorded a false alarm: {reason}"


def _later_doubt(difference: _Difference, verdict: Verdict) -> str | None:
    """The answer that a later test takes back has to be the recorded one."""
    config = difference.configuration
    if verdict.outcome is not Outcome.UNKNOWN or difference.entry.topic is not Topic.OUTCOME:
        return None
    if not verdict.unknown_since or not config.may_predate(verdict.unknown_since):
        return None

    answer = replace(verdict, outcome=Outcome.VIOLATED if verdict.was_violated else Outcome.HOLDS, trace=None)
    is_weaker = any(entry.status is Status.DIFFERS for entry in assumption_entries(config, difference.run, answer))
    if answer.outcome is not difference.expected or is_weaker:
        return None
    correction = explain_difference(config, difference.run, difference.entry)
    return correction or f"versions before {verdict.unknown_since} did not make the test that leaves this open"


def _lack_of_ballots(difference: _Difference, verdict: Verdict) -> str | None:
    """A run beyond the horizon is no counterexample if it is stuck only because the numbers in a parameter end."""
    config = difference.configuration
    if not verdict.is_proof or not verdict.horizon or difference.expected is not Outcome.VIOLATED:
        return None
    if any(prop.scope is Scope.ALWAYS for prop in select_properties(difference.run.model, [verdict.property]).states):
        return None  # no invariant is violated for lack of a step
    types = (parameter.type for rule in difference.run.model.rules for parameter in rule.parameters)
    has_nested_numbers = any(isinstance(typ, RecordType | OptionalType) for typ in types)
    if config.may_predate("0.9.0") and not config.bounded and has_nested_numbers:
        return "versions before 0.9.0 raised a false alarm if the numbers in a rule's parameter end at the horizon"
    return None


def _missed_vacuity(difference: _Difference, verdict: Verdict) -> str | None:
    config = difference.configuration
    if not verdict.vacuous or difference.entry.topic is not Topic.VACUITY:
        return None
    if verdict.may_be_vacuous and config.may_predate("0.13.0"):
        return "versions before 0.13.0 missed this vacuity with clocks that drift"
    if verdict.property == "uniqueness" and not _may_have_had_no_leader(difference):
        return None
    if verdict.engine != EXPLORER and config.may_predate("0.8.0"):
        return "versions before 0.8.0 did not test whether a proof is vacuous"
    if (verdict.is_leaderless or verdict.is_met_initially) and config.sizes and config.may_predate("0.7.0"):
        return "versions before 0.7.0 missed this vacuity"
    return None


def _may_have_had_no_leader(difference: _Difference) -> bool:
    """Without sizes or a verdict on termination, nothing else would notice that a model has lost its leaders."""
    config = difference.configuration
    is_only_sampled = any(v.property == "termination" and is_unrefuted(v) for v in difference.run.verdicts)
    return bool(config.sizes) or ("termination" in config.properties and not is_only_sampled)


def _liveness_at_horizon(difference: _Difference, verdict: Verdict) -> str | None:
    """Only for a verdict that was no proof, so no guarantee is lost."""
    config = difference.configuration
    if verdict.property not in [prop.name for prop in temporal_properties(difference.run.model)]:
        return None
    if difference.entry.topic not in (Topic.OUTCOME, Topic.VACUITY) or verdict.vacuous:
        return None
    has_bound = bool(verdict.horizon) or config.bounded is not None
    if not (verdict.beyond or (verdict.outcome is Outcome.HOLDS and has_bound)):
        return None

    if config.may_predate("0.8.0") and (verdict.property in config.vacuous or difference.expected is not Outcome.HOLDS):
        return "version 0.8.0 corrects temporal properties whose runs get to the horizon"
    if config.may_predate("0.9.0") and difference.expected is Outcome.UNKNOWN and config.sizes:
        return "version 0.9.0 decides more temporal properties whose runs get to the horizon"
    return None
