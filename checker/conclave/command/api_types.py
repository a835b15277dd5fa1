"""The classes that the annotations in ``api.py`` name. They are slow to load, so only reading an annotation does."""

from conclave.checking.settings.result import SafeSettings
from conclave.command.reports.standalone.standalone_page import StandalonePage
from conclave.explaining.failover.result import FailoverTimes
from conclave.regression.comparing.upgrading import UpgradeResult
from conclave.regression.faults.rows import FaultTable
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.trace import Trace
from conclave.systems.actors.actor import Actor, Actors
from conclave.systems.conformance.conform import Conformance

__all__ = [
    "Actor",
    "Actors",
    "Conformance",
    "FailoverTimes",
    "FaultTable",
    "Run",
    "SafeSettings",
    "StandalonePage",
    "Trace",
    "UpgradeResult",
]
