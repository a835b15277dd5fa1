"""The tests that can take back an engine's answer. A suite that is older than such a test only warns of it."""

from collections.abc import Iterable
from enum import Enum, auto

from conclave.base.version import version_key


class Safeguard(Enum):
    """Each is named after what it finds."""

    NO_PROGRESS = auto()
    NO_PROGRESS_AT_CONSTANT = auto()
    NO_FAIR_RUN = auto()
    FLAPPING = auto()
    UNSTEADY = auto()
    FAILED_ROUNDS = auto()
    DOOMED = auto()
    CUT_TRAP = auto()
    LACK_OF_CHOICES = auto()
    END_OF_RANGE = auto()
    SECOND_OPINION = auto()
    STARVATION = auto()
    LASTING_TIES = auto()
    TIED_OUTAGES = auto()
    INEXACT_GAPS = auto()
    SPURIOUS_RUN = auto()
    MISSING_RUN = auto()
    UNLUCKY_DURATIONS = auto()
    UNCLEAR_CHANCE = auto()


_RELEASES = {
    "0.3.0": "NO_PROGRESS",
    "0.8.0": "NO_FAIR_RUN FLAPPING",
    "0.9.0": "DOOMED CUT_TRAP LACK_OF_CHOICES SECOND_OPINION STARVATION",
    "0.10.0": "NO_PROGRESS_AT_CONSTANT UNSTEADY FAILED_ROUNDS END_OF_RANGE LASTING_TIES TIED_OUTAGES",
    "0.11.0": "INEXACT_GAPS SPURIOUS_RUN",
    "0.12.0": "MISSING_RUN",
    "0.13.0": "UNLUCKY_DURATIONS",
    "0.14.0": "UNCLEAR_CHANCE",
}
TESTS_CHOSEN_BOUNDS = "0.12.0"
"""The first version that makes the tests of progress at a bound that Conclave has chosen."""
_RELEASE_OF = {Safeguard[name]: release for release, names in _RELEASES.items() for name in names.split()}


def first_release_with(safeguards: Iterable[Safeguard]) -> str:
    """Return the first version that has all of them; "" for none."""
    return max((_RELEASE_OF[safeguard] for safeguard in safeguards), key=version_key, default="")
