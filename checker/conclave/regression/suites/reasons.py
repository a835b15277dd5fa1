"""The keys of ``because``: which of them must have a reason, and how those for a weakening are spelled.

A property is the key for its own violation or vacuity. Each other key names the very guarantee that was given up, such
as ``latency_below_50``, so that an old reason does not excuse a further weakening. ``weakenings.py`` finds these.
"""

import re

from conclave.base.errors import NoEffect
from conclave.language.diagnostics.warnings import NO_EFFECT, ModelWarning
from conclave.regression.suites.suite import Configuration
from conclave.semantics.results.election_properties import normalize_property_name
from conclave.semantics.results.verdict import Outcome, Run

# Suites store these words, so they never change.
DROPPED = "dropped"
IDLE = "idle"
ASSUMES = "assumes"
BELOW = "below"
ABOVE = "above"
NOT = "not"

CHANGED_VALUE = re.compile(rf"(?P<name>.+) (?P<relation>{BELOW}|{ABOVE}|{NOT}) (?P<former>.+)")

_CHECKED_WITHOUT = "the configuration is checked without it"


def key_of(*words: str) -> str:
    return normalize_property_name(" ".join(words))


def as_written(key: str) -> str:
    return key.replace(" ", "_")


def weakening_keys(configuration: Configuration) -> list[str]:
    """Return the keys of ``because`` that are not properties."""
    properties = {*configuration.properties, *configuration.expect, *configuration.vacuous}
    keys = (key for key in configuration.because if key not in properties)
    return [key for key in keys if key.partition(" ")[0] in (DROPPED, IDLE, ASSUMES) or CHANGED_VALUE.fullmatch(key)]


def missing_reasons(configuration: Configuration) -> list[str]:
    """Return the keys that recording has left for the user to fill in."""
    unproved = [name for name, outcome in configuration.expect.items() if outcome is not Outcome.HOLDS]
    needed = {*unproved, *configuration.vacuous, *weakening_keys(configuration)}
    return [key for key, reason in configuration.because.items() if not reason and key in needed]


def is_vacuity_a_loss(configuration: Configuration, name: str) -> bool:
    """A first recording finds that other properties are vacuous, such as agreement if no run ends."""
    return name == "uniqueness" or name in configuration.properties


def ignored_fault(refusal: NoEffect, configuration: Configuration) -> ModelWarning:
    """Return the warning for a fault that ``conclave run`` would refuse."""
    return ModelWarning(NO_EFFECT, str(refusal), _CHECKED_WITHOUT, configuration.position, parameter=refusal.parameter)


def ignored_faults(result: Run) -> list[str]:
    return [warning.parameter for warning in result.warnings if warning.remedy == _CHECKED_WITHOUT]
