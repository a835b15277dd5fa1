"""Searches the zones with at most k races, for k = 0, 1, 2 and so on (``engines/zones/races.py``).

Each stage continues the last, and its graph decides the properties. A proof names its races as a limit, unless the
stage has added no location. A counterexample is a run of the model.
"""

from collections.abc import Iterator

from conclave.base.deadline import Cause
from conclave.base.thresholds import threshold
from conclave.checking.adapters.explorer.zones.check import ZoneCheck, without_dead_rules
from conclave.checking.adapters.explorer.zones.findings import MANY_ZONES
from conclave.checking.race_limit import trials_of
from conclave.engines.zones.search import Approximation
from conclave.questions.ahead import JobsAhead
from conclave.questions.ledger import report_finding
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Stop
from conclave.semantics.results.weaker import Trial
from conclave.verdicts.decision import decide, has_run
from conclave.verdicts.evidence import Tried

_GROWTH = 6
"""Most stages end before they have so many times the zones of the last."""
_PAUSED = Stop(Cause.NOT_NEEDED, "the search has paused at a violation")


class _NewRun(Exception):
    """A run has decided a property in the middle of a stage."""


class StagedCheck(ZoneCheck):
    """A check up to the races of the request's policy. If that has none, the stages go on until one is exact."""

    approximation = Approximation.FEW_RACES

    def __init__(self, request: Request, ahead: JobsAhead) -> None:
        super().__init__(request.with_policy(may_use_hulls=False), ahead)
        self.stage = 0
        self._tested_zones = 0
        self._is_paused = False

    def run(self) -> Run:
        """Return the result of the last stage. An unknown says which stage it has passed."""
        trials: dict[str, Trial] = {}
        for result in self.stages():
            trials |= trials_of(result, self.stage)
            for verdict in result.verdicts:
                report_finding(self._request, verdict)
        tried = [Tried(name, trial) for name, trial in trials.items()]
        return decide(result, tried)

    def stages(self) -> Iterator[Run]:
        """Yield a result after each stage, and whenever a property fails within one."""
        go_on = super().run
        while True:
            result = go_on()
            yield without_dead_rules(result) if self._search.omits_races else result
            if self._is_paused:
                continue
            is_last = self.stage == self._request.policy.races or not self._search.omits_races
            if is_last or not result.is_complete or result.interrupted or result.lacked_resources:
                return
            self.stage += 1
            self.exact.keep_only_runs()

    def _explore(self) -> Stop | None:
        self._is_paused = False
        try:
            return super()._explore()
        except _NewRun:
            self._is_paused = True
            return _PAUSED

    def _result(self, stop: Stop | None) -> Run:
        """If the time ends while an early stage is being decided, its proofs do not answer the request."""
        if stop is not None and self._search.omits_races and self.stage != self._request.policy.races:
            self.exact.keep_only_runs()
        return super()._result(stop)

    def _slices(self) -> Iterator[None]:
        """Advance to the end of the stage. After a new reduction, that repeats the earlier ones."""
        search = self._search
        known = self._count_runs()
        while True:
            for _ in super()._slices():
                self._look_for_lassos()
                if self._count_runs() > known and not search.has_failed:
                    raise _NewRun
                yield
            if search.has_failed or search.races == self.stage or not search.omits_races:
                return
            search.admit_race()

    def _look_for_lassos(self) -> None:
        """Test the graph of a stage that is far larger than the last, since it may never end."""
        search = self._search
        stored = search.fields.stored
        if search.is_finished:
            self._tested_zones = stored
        elif stored > max(_GROWTH * self._tested_zones, threshold(2 * MANY_ZONES, low=0)) and not search.has_failed:
            self._tested_zones = stored
            self.exact.find_lassos()

    def _count_runs(self) -> int:
        return sum(map(has_run, self.exact.verdicts.values()))
