"""Tests that a proof is not empty. Provers leave out runs with a model error, and most do not notice vacuity.

A model that fails in its first step, or never elects a leader, would otherwise pass its suite. So each claim that is
not the explorer's is tested by a short explicit search; for every n, of the smallest instances. If that does not
finish, random runs look for a model error and for a leader. The findings are added to the verdicts.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import GaveUp, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.stack import call_on_large_stack
from conclave.checking.adapters.every_n.small_instances import MAX_NODES, search_instance
from conclave.checking.dispatch import dispatch
from conclave.checking.further.empty_uniqueness import NO_LEADER_SEEN, PERHAPS_VACUOUS, has_leader_in_random_runs
from conclave.language.data.variant import copy_model
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.regression.suites.evidence import is_unrefuted
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER, SIMULATE
from conclave.semantics.results.outage import NO_LIVE_LEADER
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld

_COMPILED_RUNS = 1000
_UNIQUENESS = "uniqueness"


def with_empty_proofs_marked(request: Request, result: Run, engine: str) -> Run:
    """Add the model errors and the vacuity that a short search shows. ``engine`` is that of the configuration."""
    claims = [v for v in result.verdicts if v.engine != EXPLORER and _is_claim(v)]
    if not claims or result.interrupted:
        return result

    if Traits.of(request.model).machine_version is not None:  # a search of a program takes long
        return _with_leaderless_runs_marked(result)

    test = _Test(request, [verdict.property for verdict in claims], is_every_n=engine == EVERY_N)
    try:
        with interruptible(request.deadline):
            call_on_large_stack(test.run)
    except GaveUp as problem:
        stop = Stop(problem.cause, f"the test whether the proof is empty did not finish: {problem}")
        result = withheld(result, stop, lambda verdict: any(verdict is claim for claim in claims))
        return replace(result, interrupted=request.deadline.is_interrupted)

    verdicts = {verdict.property: verdict for verdict in result.verdicts}
    for claim in claims:
        if not claim.vacuous and (vacuous := test.vacuous.get(claim.property)):
            is_guess = claim.is_proof and vacuous == NO_LEADER_SEEN
            verdicts[claim.property] = (
                claim.as_unknown(PERHAPS_VACUOUS) if is_guess else replace(claim, vacuous=vacuous)
            )
    for error in test.errors:
        if error.property not in verdicts or verdicts[error.property].outcome is not Outcome.MODEL_ERROR:
            verdicts[error.property] = error
    left_out = {name: reason for name, reason in result.left_out.items() if name not in verdicts}
    return replace(
        result,
        verdicts=tuple(verdicts.values()),
        left_out=left_out,
        is_cut_short=result.is_cut_short or test.is_cut_short,
    )


def _with_leaderless_runs_marked(result: Run) -> Run:
    if not result.has_no_live_leader:
        return result
    verdicts = list(result.verdicts)
    for k, verdict in enumerate(verdicts):
        if verdict.property == _UNIQUENESS and is_unrefuted(verdict):
            verdicts[k] = replace(verdict, vacuous=NO_LIVE_LEADER)
    return replace(result, verdicts=tuple(verdicts))


def _is_claim(verdict: Verdict) -> bool:
    return (verdict.outcome is Outcome.HOLDS and not verdict.has_witness) or is_unrefuted(verdict)


class _Test:
    """``vacuous``: the reason for each property that is vacuous in all instances that could be searched."""

    def __init__(self, request: Request, names: Sequence[str], is_every_n: bool) -> None:
        self._request = request
        self._names = [*dict.fromkeys([NO_MODEL_ERROR.name, *names])]
        self._is_every_n = is_every_n and "n" in request.model.parameters
        self.errors: list[Verdict] = []
        self.vacuous: dict[str, str] = {}
        self.is_cut_short = False

    def run(self) -> None:
        reasons: dict[str, list[str | None]] = {}
        for model in self._instances():
            verdicts = search_instance(self._request, model, self._names)
            self._request.deadline.check_time()
            self.is_cut_short |= any(verdict.lacked_resources for verdict in verdicts)
            self.errors = [verdict for verdict in verdicts if verdict.outcome is Outcome.MODEL_ERROR]
            if self.errors:
                return

            for verdict in verdicts:
                if verdict.outcome is Outcome.HOLDS:
                    reasons.setdefault(verdict.property, []).append(verdict.vacuous)
            if not any(v.property == NO_MODEL_ERROR.name and v.outcome is Outcome.HOLDS for v in verdicts):
                self._look_for_errors_in_random_runs()
                self._after_incomplete_search(model, reasons)
                return
        self._conclude(reasons)

    def _instances(self) -> Iterator[Model]:
        model = self._request.model
        if not self._is_every_n:
            yield Rebinder.of(model).fresh()
            return
        for n in range(2, MAX_NODES + 1):
            instance = None
            with suppress(UsageError, ModelMistake):  # the model may reject this number of nodes
                instance = copy_model(model, parameters={"n": n})
            if instance is not None:
                yield instance

    def _look_for_errors_in_random_runs(self) -> None:
        model = Rebinder.of(self._request.model).fresh()
        options = {RUNS.name: _COMPILED_RUNS}
        request = self._request.about(model).for_properties([NO_MODEL_ERROR.name]).with_options(options)
        with suppress(ModelMistake):  # a prover may accept what is too large for machine code
            self.errors = [v for v in dispatch(request, SIMULATE).verdicts if v.outcome is Outcome.MODEL_ERROR]
        request.deadline.check_time()

    def _conclude(self, reasons: dict[str, list[str | None]]) -> None:
        place = " in the smallest instances" if self._is_every_n else ""
        self.vacuous = {name: f"{texts[-1]}{place}" for name, texts in reasons.items() if all(texts)}

    def _after_incomplete_search(self, model: Model, reasons: dict[str, list[str | None]]) -> None:
        """Two nodes alone say little: they have no majority after a crash. But a leader has to be seen somewhere."""
        self._conclude({name: texts for name, texts in reasons.items() if len(texts) > 1})
        self.vacuous.pop(_UNIQUENESS, None)
        is_in_doubt = _UNIQUENESS in self._names and all(reasons.get(_UNIQUENESS, ()))
        if not is_in_doubt or not isinstance(model, Election):
            return
        if not any(map(has_leader_in_random_runs, dict.fromkeys([model, self._request.model]))):
            self.vacuous[_UNIQUENESS] = NO_LEADER_SEEN
