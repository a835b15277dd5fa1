"""Tries all runs with at most k races, for ever larger k (``adapters/explorer/zones/stages.py``).

It refutes. A stage without a violation only accompanies an *unknown*, since the next one may have a counterexample.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.deadline import Cause, GaveUp, interruptible
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.checking.engine import engines
from conclave.checking.race_limit import FEW_RACES, can_stall, trials_of
from conclave.checking.scopes.report import CheckScope, Report, StandInAnswer, replayed
from conclave.checking.scopes.sequence import EasierScope
from conclave.deciding.asking.follow_up import follow_up
from conclave.deciding.asking.ledger import Ledger, is_finding
from conclave.deciding.asking.log import asking_all
from conclave.deciding.asking.search import FoldedSearch
from conclave.deciding.evidence import THE_MODEL, Tried
from conclave.deciding.time_method import time_method
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import Trial, TrialKind

WITH_FEW_RACES = "with few races"
_WITHOUT_STALLS = EasierScope({SLOW_LINKS: 0})


def search_few_races(request: Request, check: CheckScope) -> Iterator[Report]:
    from conclave.engines.search.restored_runs import FullLink
    from conclave.engines.zones.undecided import Undecided

    # The user's question reports an invalid model, and may well get along with its own sizes and memory.
    with (
        suppress(UsageError, ModelMistake, ModelFault, MemoryError, Undecided, FullLink, GaveUp),
        interruptible(request.deadline),
    ):
        yield from _RaceSearch(request).work(check)


class _RaceSearch:
    """The stages for one check, with what they have found."""

    def __init__(self, request: Request) -> None:
        self._request = request
        self._drops_stalls = can_stall(request.model)
        model = _WITHOUT_STALLS.model(request.model) if self._drops_stalls else request.model
        self._question = request.about(model).with_policy(prefers_zones=True)
        self._known = Ledger(request)
        self._trials: dict[str, Trial] = {}

    def work(self, check: CheckScope) -> Iterator[Report]:
        checked = 0
        for races, found in _stages(self._question):
            yield from self._take_stage(races, found)
            at_horizon = [one.property for one in found.verdicts if one.cause is Cause.HORIZON]
            names = [name for name in at_horizon if name not in self._known.runs]
            if names and races > checked:  # only a whole check looks beyond the bounds
                checked = races
                question = self._question.for_properties(names).with_policy(races=races)
                with asking_all(WITH_FEW_RACES):
                    beyond = check(question, FoldedSearch())
                yield from self._take_stage(races, beyond)
        if FEW_RACES.is_exact(found) and not self._drops_stalls and not time_method(self._request).is_by_zones:
            # Zones are within reach, though ticks may not be. A ✓ needs the further questions of a whole check.
            verdicts = check(self._question, FoldedSearch()).verdicts
            yield Report(
                answers=[StandInAnswer(THE_MODEL, one) for one in verdicts if one.is_proof and not one.bounded_by]
            )

    def _take_stage(self, races: int, found: Run) -> Iterator[Report]:
        for name, trial in trials_of(found, races).items():
            if races >= self._trials.get(name, trial).amount:
                self._trials[name] = trial
        for verdict in found.verdicts:
            if verdict.property not in self._known.runs and is_finding(self._question, verdict):
                yield from self._take(found, verdict)
        kind = TrialKind.RACES_WITHOUT_STALL if self._drops_stalls else TrialKind.RACES
        yield Report(tried=[Tried(name, trial._replace(kind=kind)) for name, trial in self._trials.items()])

    def _take(self, found: Run, verdict: Verdict) -> Iterator[Report]:
        """Pass on a new run, once it is one of the user's model."""
        is_violated = verdict.outcome is Outcome.VIOLATED
        line = f"{WITH_FEW_RACES}: {verdict.sign} {verdict.property} is violated" if is_violated else ""
        for answer in (
            replayed(self._request, found, verdict) if self._drops_stalls else [StandInAnswer(FEW_RACES, verdict)]
        ):
            if self._known.offer(*answer) is not None:
                yield Report(line, [answer])


def _stages(request: Request) -> Iterator[tuple[int, Run]]:
    """Yield the races and the results of the stages. If an open size overflows, begin again."""
    from conclave.checking.sizing import enlarge_after_overflow, guess_first_sizes

    question = follow_up(request, guess_first_sizes(request, request.model), request.properties)
    question = question.with_listener(on_progress=request.listener.on_progress)
    while True:
        for races, found in engines()[EXPLORER].stages_of_races(question):
            yield races, found
        overflowing = next((one.trace for one in found.verdicts if one.overflow and one.overflow.size.is_open), None)
        if overflowing is None:
            return
        question = question.about(enlarge_after_overflow(question, overflowing))
