"""The expectations of a suite that an earlier version has recorded because of a mistake of its own."""

from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.properties import NO_MODEL_ERROR
from conclave.runs.subject import subject_of
from conclave.runs.verdict import Outcome, Run
from conclave.suites.suite import Configuration


def recorded_false_alarms(configuration: Configuration, result: Run) -> dict[str, str]:
    """Return the properties that hold against the suite's expectation, each with the correction that explains it."""
    corrections = subject_of(result.model).corrections_since(configuration.machine or 1)
    holding = [verdict.property for verdict in result.verdicts if verdict.outcome is Outcome.HOLDS]
    expected = {name: configuration.expected(name) for name in holding}
    alarms = {
        name: corrections[name]
        for name, outcome in expected.items()
        if name in corrections and outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)
    }

    if NO_MODEL_ERROR.name in alarms:  # the error has kept the other properties from being decided
        undecided = (name for name, outcome in expected.items() if outcome is Outcome.UNKNOWN)
        alarms |= dict.fromkeys(undecided, alarms[NO_MODEL_ERROR.name])
    return alarms


def false_alarm_warning(configuration: Configuration, alarms: dict[str, str]) -> ModelWarning:
    reasons = "; ".join(dict.fromkeys(alarms.values()))
    problem = f"an earlier version recorded a false alarm for {', '.join(alarms)} ({reasons})"
    return ModelWarning("false alarm", problem, "--record renews the suite", configuration.position)
