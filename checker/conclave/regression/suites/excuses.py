"""Excuses the differences that a correction of Conclave explains, in a suite that was recorded before it.

A difference is excused if the suite may be older than the correction, and the model has not changed since. If the
history of the model is unknown, the file itself has to show that it has recorded the mistake.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace

from conclave.base.deadline import Cause
from conclave.language.election import Election, has_lasting_cuts, takes_turns
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.regression.suites.history import History, history_of
from conclave.regression.suites.ledger import Entry, Ledger, Status, Topic
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.suite import Configuration
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.model_properties import temporal_properties
from conclave.semantics.results.verdict import Outcome, Run, Verdict

_LAST_MACHINE_WITHOUT_VACUITY = 3
_ABOUT_HEARING = ("agreement", "no stuck state", "recovery", "no dead end")


@dataclass(frozen=True)
class _Difference:
    entry: Entry
    configuration: Configuration
    run: Run

    @property
    def verdict(self) -> Verdict | None:
        return next((verdict for verdict in self.run.verdicts if verdict.property == self.entry.about), None)

    @property
    def expected(self) -> Outcome:
        return self.configuration.expected(self.entry.about)

    @property
    def is_of_earlier_machine(self) -> bool:
        present = Traits.of(self.run.model).machine_version
        return present is not None and (self.configuration.machine or 1) < present


@dataclass(frozen=True)
class _Excuse:
    """``is_evident``: whether the suite shows the mistake, so that the model need not be known to be unchanged."""

    text: str
    is_evident: bool = False


def with_excuses(checked: SuiteResult) -> SuiteResult:
    """Mark the differences that are excused. The shipped suites are always of the present version."""
    config = checked.configuration
    result = checked.run
    if result is None or checked.interrupted or config.is_shipped or not config.is_recorded:
        return checked

    found = {entry: _find_excuse(_Difference(entry, config, result)) for entry in checked.ledger.having(Status.DIFFERS)}
    if not any(found.values()):
        return checked

    history = history_of(result.model, config.suite)
    return replace(checked, ledger=Ledger(tuple(_excused(e, found.get(e), history) for e in checked.ledger)))


def _excused(entry: Entry, excuse: _Excuse | None, history: History) -> Entry:
    if excuse is None or history is History.CHANGED:
        return entry
    if history is History.UNCHANGED or excuse.is_evident:
        return replace(entry, status=Status.EXCUSED, excuse=excuse.text)
    return replace(entry, excuse=excuse.text)


def _find_excuse(difference: _Difference) -> _Excuse | None:
    if difference.entry.topic is Topic.REASON:
        return None
    for version, explain in _CORRECTIONS:
        if difference.configuration.may_predate(version) and (excuse := explain(difference)):
            return excuse
    return None


def _other_sizes(difference: _Difference) -> _Excuse | None:
    """The rules of a program are Conclave's own, and change with the virtual machine as the sizes do."""
    if difference.entry.topic is Topic.SIZE and difference.is_of_earlier_machine:
        return _Excuse("an earlier version recorded other sizes", is_evident=True)
    return None


def _false_alarm(difference: _Difference) -> _Excuse | None:
    config = difference.configuration
    verdict = difference.verdict
    if verdict is None or verdict.outcome is not Outcome.HOLDS or difference.entry.topic is not Topic.OUTCOME:
        return None

    # A model error keeps the other properties from being decided.
    name = NO_MODEL_ERROR.name if difference.expected is Outcome.UNKNOWN else verdict.property
    reason = Advisor.of(difference.run.model).corrections_since(config.machine or 1).get(name)
    if reason is None or config.expected(name) not in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
        return None
    return _Excuse(f"an earlier version recorded a false alarm: {reason}", is_evident=config.machine is not None)


def _missed_vacuity(difference: _Difference) -> _Excuse | None:
    config = difference.configuration
    verdict = difference.verdict
    if verdict is None or difference.entry.topic is not Topic.VACUITY or not config.sizes:
        return None
    if not (verdict.is_leaderless or verdict.is_met_initially) or (config.machine or 1) > _LAST_MACHINE_WITHOUT_VACUITY:
        return None
    return _Excuse("versions before 0.7.0 missed this vacuity", is_evident=config.machine is not None)


def _beyond_horizon(difference: _Difference) -> _Excuse | None:
    verdict = difference.verdict
    if verdict is None or difference.entry.topic is not Topic.OUTCOME or not _is_due_to_horizon(verdict):
        return None
    if difference.expected not in (Outcome.HOLDS, Outcome.UNKNOWN):
        return None
    is_evident = difference.configuration.machine is not None and difference.is_of_earlier_machine
    return _Excuse("the recorded results are true only within the bounds", is_evident)


def _liveness_at_horizon(difference: _Difference) -> _Excuse | None:
    config = difference.configuration
    verdict = difference.verdict
    if verdict is None or verdict.property not in [prop.name for prop in temporal_properties(difference.run.model)]:
        return None
    if difference.entry.topic not in (Topic.OUTCOME, Topic.VACUITY) or verdict.vacuous:
        return None

    has_bound = bool(verdict.horizon) or config.bounded is not None
    if not (_is_due_to_horizon(verdict) or (verdict.outcome is Outcome.HOLDS and has_bound)):
        return None
    has_shown_nothing = verdict.property in config.vacuous or difference.expected is not Outcome.HOLDS
    text = "version 0.8.0 corrects temporal properties whose runs get to the horizon"
    return _Excuse(text, is_evident=has_shown_nothing and config.bounded is not None)


def _recovery_after_every_fault(difference: _Difference) -> _Excuse | None:
    """Recovery assumes that wrong suspicions stop, and asks less of leaders that take turns."""
    verdict = difference.verdict
    model = difference.run.model
    if verdict is None or verdict.property != "recovery" or not isinstance(model, Election):
        return None
    if verdict.outcome is not Outcome.HOLDS or difference.entry.topic not in (Topic.OUTCOME, Topic.VACUITY):
        return None
    is_lock = takes_turns(model) and Traits.of(model).has_editable_rules
    if model.wrong_suspicions != UNLIMITED and not is_lock:
        return None
    return _Excuse("version 0.8.0 corrects the definition of recovery", is_evident=_has_recorded_sizes(difference))


def _cut_off_nodes(difference: _Difference) -> _Excuse | None:
    """The property holds, or has another counterexample. Recovery may also fail for a leader of a minority."""
    verdict = difference.verdict
    model = difference.run.model
    if verdict is None or verdict.property not in _ABOUT_HEARING or not isinstance(model, Election):
        return None
    was_too_strict = difference.expected is not Outcome.HOLDS
    if not has_lasting_cuts(model) or not (was_too_strict or verdict.property == "recovery"):
        return None
    text = "version 0.8.0 corrects what is required if links stay broken"
    return _Excuse(text, is_evident=_has_recorded_sizes(difference))


def _has_recorded_sizes(difference: _Difference) -> bool:
    figures = difference.run.figures
    sizes = difference.configuration.sizes
    return figures is not None and bool(sizes) and all(getattr(figures, name) == size for name, size in sizes.items())


def _empty_proof(difference: _Difference) -> _Excuse | None:
    verdict = difference.verdict
    if verdict is None or difference.configuration.engine == EXPLORER:
        return None
    if verdict.vacuous and difference.entry.topic is Topic.VACUITY:
        return _Excuse("versions before 0.8.0 did not test whether a proof is vacuous")
    if verdict.outcome is Outcome.MODEL_ERROR and difference.expected is Outcome.HOLDS:
        return _Excuse("versions before 0.8.0 did not look for the model errors that a proof leaves out")
    return None


def _is_due_to_horizon(verdict: Verdict) -> bool:
    return bool(verdict.beyond) or verdict.cause is Cause.HORIZON


_CORRECTIONS: tuple[tuple[str, Callable[[_Difference], _Excuse | None]], ...] = (
    ("0.8.0", _liveness_at_horizon),
    ("0.8.0", _recovery_after_every_fault),
    ("0.8.0", _cut_off_nodes),
    ("0.8.0", _empty_proof),
    ("0.8.0", _other_sizes),
    ("0.7.0", _false_alarm),
    ("0.7.0", _missed_vacuity),
    ("0.7.0", _beyond_horizon),
)
"""Each with the first version that has it. ``RULES_VERSION`` is the latest of these."""
