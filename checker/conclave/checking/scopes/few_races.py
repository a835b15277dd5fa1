"""The side search that tries all runs with at most k races, for ever larger k (``adapters/explorer/zones/stages.py``).

It refutes. A stage without a violation only accompanies an *unknown*, since the next one may have a counterexample.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.deadline import Cause, GaveUp, interruptible
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.checking import budgets
from conclave.checking.asking.findings import is_finding
from conclave.checking.asking.follow_up import follow_up
from conclave.checking.asking.log import asking_all
from conclave.checking.asking.search import FoldedSearch
from conclave.checking.claims import evidence_of
from conclave.checking.decision import carried
from conclave.checking.engine import engines
from conclave.checking.evidence import Tried
from conclave.checking.race_limit import FEW_RACES, can_stall, trials_of
from conclave.checking.scopes.answers import SideAnswers
from conclave.checking.scopes.easier import SHORTER_STALLS
from conclave.checking.scopes.sequence import EasierScope
from conclave.checking.scopes.side_search import CheckScope, Need, Report, SideSearch, Situation
from conclave.checking.time_method import allows_zones, time_method
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import Trial, TrialKind

_NAME = "with few races"
_WITHOUT_STALLS = EasierScope({SLOW_LINKS: 0})


def _applies(request: Request) -> bool:
    return bool(timing_of(request.model).links) and allows_zones(request)


def _need(situation: Situation) -> Need:
    """Take turns if the cores are busy: with a search of ticks, which scales well, or with shorter stalls."""
    if SHORTER_STALLS.name in situation.reporting:  # all runs without a stall have been searched
        return Need.NONE
    if situation.progress is None:
        return Need.NOW
    if situation.elapsed <= budgets.SECONDS_BEFORE_RACES:
        return Need.NOT_YET
    is_alone = situation.progress.unit == "zone" and SHORTER_STALLS.name not in situation.silent
    is_long = situation.elapsed > budgets.SECONDS_WITHOUT_ANSWER
    has_core = situation.cores > (1 if is_alone and is_long else budgets.CORES_FOR_ALL_SEARCHES)
    has_turn = (situation.elapsed - budgets.SECONDS_BEFORE_RACES) % budgets.RACE_PERIOD_SECONDS < 1
    return Need.NOW if has_core or has_turn else Need.NONE


def _work(request: Request, check: CheckScope) -> Iterator[Report | Verdict]:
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
        self._answers = SideAnswers()
        self._trials: dict[str, Trial] = {}

    def work(self, check: CheckScope) -> Iterator[Report | Verdict]:
        checked = 0
        for races, found in _stages(self._question):
            yield from self._take_stage(races, found)
            at_horizon = [one.property for one in found.verdicts if one.cause is Cause.HORIZON]
            names = [name for name in at_horizon if name not in self._answers.runs]
            if names and races > checked:  # only a whole check looks beyond the bounds
                checked = races
                question = self._question.for_properties(names).with_policy(races=races)
                with asking_all(_NAME):
                    beyond = check(question, FoldedSearch())
                yield from self._take_stage(races, beyond)
        if FEW_RACES.is_exact(found) and not self._drops_stalls and not time_method(self._request).is_by_zones:
            # Zones are within reach, though ticks may not be. A ✓ needs the further questions of a whole check.
            verdicts = check(self._question, FoldedSearch()).verdicts
            self._answers.proofs = {one.property: one for one in verdicts if one.is_proof and not one.bounded_by}
            yield self._report()

    def _take_stage(self, races: int, found: Run) -> Iterator[Report | Verdict]:
        for name, trial in trials_of(found, races).items():
            if races >= self._trials.get(name, trial).amount:
                self._trials[name] = trial
        for verdict in found.verdicts:
            yield from self._take(found, carried(evidence_of(FEW_RACES, self._question, verdict)))
        yield self._report()

    def _take(self, found: Run, verdict: Verdict) -> Iterator[Report | Verdict]:
        """Pass on a new run, once it is one of the user's model."""
        answers = self._answers
        if verdict.property in answers.runs or not is_finding(self._question, verdict):
            return
        if not self._drops_stalls:
            answers.add_run(verdict)
        elif verdict.outcome is Outcome.VIOLATED:
            answers.add_replayed(self._request, found, verdict)
        if verdict.property in answers.runs:
            yield answers.runs[verdict.property]
            if verdict.outcome is Outcome.VIOLATED:
                yield self._report(f"{_NAME}: {verdict.sign} {verdict.property} is violated")

    def _report(self, line: str = "") -> Report:
        from conclave.checking.asking.serialization import to_bytes

        kind = TrialKind.RACES_WITHOUT_STALL if self._drops_stalls else TrialKind.RACES
        tried = [Tried(name, trial._replace(kind=kind)) for name, trial in self._trials.items()]
        kept = SideAnswers(proofs=self._answers.proofs, tried=tried)
        return Report(line, set(), set(), to_bytes(kept), to_bytes(None), self._answers.refuted)


def _stages(request: Request) -> Iterator[tuple[int, Run]]:
    """Yield the races and the results of the stages. If an open size overflows, begin again."""
    from conclave.checking.sizes.sizing import enlarge_after_overflow, guess_first_sizes

    question = follow_up(request, guess_first_sizes(request, request.model), request.properties)
    question = question.with_listener(on_progress=request.listener.on_progress)
    while True:
        for races, found in engines()[EXPLORER].stages_of_races(question):
            yield races, found
        overflowing = next((one.trace for one in found.verdicts if one.overflow and one.overflow.size.is_open), None)
        if overflowing is None:
            return
        question = question.about(enlarge_after_overflow(question, overflowing))


RACES = SideSearch(
    _NAME,
    need=_need,
    work=_work,
    applies=_applies,
    memory_share=budgets.RACES_MEMORY_SHARE,
    seconds_afterwards=budgets.SECONDS_AFTERWARDS,
    has_same_scope=True,
)
