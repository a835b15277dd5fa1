"""The side search that tries all runs with at most k races, for ever larger k (``adapters/explorer/zones/stages.py``).

It refutes. A stage without a violation only accompanies an *unknown*, since the next one may have a counterexample.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.deadline import GaveUp, interruptible
from conclave.base.errors import ModelFault, ModelMistake
from conclave.checking import budgets
from conclave.checking.asking.background import Background
from conclave.checking.asking.findings import is_finding
from conclave.checking.asking.follow_up import follow_up
from conclave.checking.asking.search import FoldedSearch
from conclave.checking.claims import evidence_of
from conclave.checking.decision import carried
from conclave.checking.evidence import Tried
from conclave.checking.race_limit import FEW_RACES
from conclave.checking.scopes.answers import Answers
from conclave.checking.scopes.easier import SHORTER_STALLS
from conclave.checking.scopes.side_search import CheckScope, Need, Report, SideSearch, Situation
from conclave.checking.time_method import time_method
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import Trial

_NAME = "with few races"


def _applies(request: Request) -> bool:
    return bool(timing_of(request.model).links) and time_method(request.with_policy(prefers_zones=True)).is_by_zones


def _need(situation: Situation) -> Need:
    """Take turns if the cores are busy: with a search of ticks, which scales well, or with shorter stalls."""
    if situation.progress is None:
        return Need.NOW
    if situation.elapsed <= budgets.SECONDS_BEFORE_RACES:
        return Need.SOON if situation.elapsed > budgets.SECONDS_ALONE else Need.NOT_YET
    has_stalls = SHORTER_STALLS.name in {*situation.silent, *situation.reporting}
    may_take_second_core = situation.cores > 1 and situation.progress.unit == "zone" and not has_stalls
    has_core = may_take_second_core or situation.cores > budgets.CORES_FOR_ALL_SEARCHES
    has_turn = (situation.elapsed - budgets.SECONDS_BEFORE_RACES) % budgets.RACE_PERIOD_SECONDS < 1
    return Need.NOW if has_core or has_turn else Need.NONE


def _work(request: Request, check: CheckScope) -> Iterator[Report | Verdict]:
    from conclave.checking.asking.serialization import to_bytes
    from conclave.engines.zones.undecided import Undecided

    by_zones = request.with_policy(prefers_zones=True)
    answers = Answers()
    trials: dict[str, Trial] = {}

    def report(line: str = "") -> Report:
        kept = Answers(proofs=answers.proofs, tried=[Tried(name, trial) for name, trial in trials.items()])
        return Report(line, set(), set(), to_bytes(kept), to_bytes(None), answers.refuted)

    # The user's question reports an invalid model, and may well get along with its own sizes and memory.
    with suppress(ModelMistake, ModelFault, MemoryError, Undecided, GaveUp), interruptible(request.deadline):
        for found in _stages(by_zones, trials):
            for verdict in (carried(evidence_of(FEW_RACES, request, one)) for one in found.verdicts):
                if verdict.property not in answers.runs and is_finding(request, verdict):
                    answers.add_run(verdict)
                    yield verdict
                    if verdict.outcome is Outcome.VIOLATED:
                        yield report(f"{_NAME}: {verdict.sign} {verdict.property} is violated")
            yield report()
            if FEW_RACES.is_exact(found) and not time_method(request).is_by_zones:
                # Zones are within reach, though ticks may not be. A ✓ needs the further questions of a whole check.
                verdicts = check(by_zones, FoldedSearch()).verdicts
                answers.proofs = {one.property: one for one in verdicts if one.is_proof and not one.bounded_by}
                yield report()


def _stages(request: Request, trials: dict[str, Trial]) -> Iterator[Run]:
    """Yield the results of the stages, and keep ``trials`` up to date. If an open size overflows, begin again."""
    from conclave.checking.adapters.explorer.zones.stages import StagedCheck
    from conclave.checking.sizes.sizing import with_guessed_sizes, with_room_after

    question = follow_up(request, with_guessed_sizes(request, request.model), request.properties)
    question = question.with_listener(on_progress=request.listener.on_progress)
    while True:
        staged = StagedCheck(question, Background())
        for found in staged.stages():
            trials |= {name: one for name, one in staged.trials.items() if one.amount >= trials.get(name, one).amount}
            yield found
        overflowing = next((one.trace for one in found.verdicts if one.overflow and one.overflow.size.is_open), None)
        if overflowing is None:
            return
        question = question.about(with_room_after(question, overflowing))


RACES = SideSearch(
    _NAME,
    need=_need,
    work=_work,
    applies=_applies,
    memory_share=budgets.RACES_MEMORY_SHARE,
    seconds_afterwards=budgets.SECONDS_AFTERWARDS,
)
