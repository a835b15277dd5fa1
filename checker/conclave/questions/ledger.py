"""Keeps the best verdict of each property outside the work that finds it, so that no ending of that work can lose it.

A verdict enters only by ``Ledger.offer``, with the stand-in that it is about. ``decision.py`` says how much of it is
true of the model, and adds the limits of that stand-in to a proof.

A *finding* is a verdict with a replayed run that no further question can take back. An engine passes it to
``Listener.on_verdict`` as soon as it is replayed, and a question of the plan to ``report_finding``. So a caller who
listens there hears of each finding once, while the check goes on, and again only if a simpler run turns up.
"""

from typing import NamedTuple

from conclave.base.deadline import Cause, GaveUp
from conclave.language.timeouts.timing import timing_of
from conclave.questions.simplest import supersedes
from conclave.questions.unknown import all_unknown, stop_for_ending
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.missing_run import may_need_run_with_faults
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.starved_timeouts import describe_starvation
from conclave.verdicts.decision import carried, decide, has_run
from conclave.verdicts.evidence import THE_MODEL, Carries, CutShort, RelatedAnswer, StandIn


class KeptVerdict(NamedTuple):
    """A verdict that is true of the model. finder: the attempt that has it, or "" for the user's question."""

    verdict: Verdict
    stand_in: StandIn
    finder: str

    @property
    def is_about_goal(self) -> bool:
        """Whether it leaves out only what follows the goal of its property, and so has the limits of the question."""
        return Carries.PROOFS in self.stand_in.confirms


class Ledger:
    """The best verdicts on one request. The work gets ``request``, which reports here, and then to the caller."""

    def __init__(self, request: Request) -> None:
        self._asked = request
        self.request = request.with_listener(on_verdict=self._hear)
        self.runs: dict[str, KeptVerdict] = {}
        self.proofs: dict[str, KeptVerdict] = {}

    @property
    def refuted(self) -> set[str]:
        return {name for name, entry in self.runs.items() if not entry.verdict.has_witness}

    def offer(self, stand_in: StandIn, verdict: Verdict, finder: str = "") -> Verdict | None:
        """Keep and return what a verdict about a stand-in says of the model, if that is better than the known one."""
        if stand_in != THE_MODEL:
            from conclave.verdicts.claims import evidence_of

            verdict = carried(evidence_of(stand_in, self._asked, verdict))
        entry = KeptVerdict(verdict, stand_in, finder)
        name = verdict.property
        if is_finding(self._asked, verdict) and self._is_simplest(verdict):
            self.runs[name] = entry
        elif verdict.is_proof and _width(entry) >= _width(self.proofs.get(name, entry)):
            self.proofs[name] = entry
        else:
            return None
        return verdict

    def _is_simplest(self, verdict: Verdict) -> bool:
        known = self.runs.get(verdict.property)
        return known is None or supersedes(verdict, known.verdict)

    def _hear(self, verdict: Verdict) -> None:
        """An engine may also report a proof, but that has yet to pass the further questions."""
        if not self._is_simplest(verdict):
            return
        if has_run(verdict):
            self.offer(THE_MODEL, verdict)
        if self._asked.listener.on_verdict is not None:
            self._asked.listener.on_verdict(verdict)

    def added_to(self, result: Run) -> Run:
        """Return a result that has all findings, even if its work was cut short."""
        if not result.interrupted and not result.lacked_resources:
            return result
        return decide(result, [RelatedAnswer(entry.verdict, Carries.RUNS) for entry in self.runs.values()])

    def after(self, ending: BaseException, engine: str) -> Run:
        """Return the result of work that has ended so. An ending before the deadline is raised if nothing is found."""
        request = self._asked
        is_late = isinstance(ending, GaveUp) and request.deadline.is_over
        if not self.runs and not is_late:
            raise ending
        unknown = all_unknown(request, engine, stop_for_ending(ending, request.deadline))
        return self.added_to(cut_short(request, unknown, ending))


def _width(proof: KeptVerdict) -> tuple[bool, bool, bool]:
    """Of two proofs with limits, one for any stall is the wider, and else one within the limits of the question."""
    return not proof.verdict.bounded_by, not names_stall(proof.verdict), proof.is_about_goal


def names_stall(verdict: Verdict) -> bool:
    return any(cutoff.kind is CutoffKind.STALL for cutoff in verdict.bounded_by)


def cut_short(request: Request, result: Run, ending: BaseException) -> Run:
    return decide(result, [CutShort(request.deadline.cause_of(ending) is Cause.INTERRUPT)])


def report_finding(request: Request, verdict: Verdict) -> None:
    """Pass on a verdict about the request, if it is a finding."""
    if request.listener.on_verdict is not None and is_finding(request, verdict):
        request.listener.on_verdict(verdict)


def is_finding(request: Request, verdict: Verdict) -> bool:
    """Return whether a run decides the property, whatever larger sizes and further questions may show."""
    if not has_run(verdict) or verdict.overflow is not None or describe_starvation(verdict.trace):
        return False
    if verdict.outcome is not Outcome.VIOLATED or not timing_of(request.model).has_timeouts:
        return True
    formulas = (formula for prop, formula in request.selection.temporal if prop.name == verdict.property)
    return not any(map(may_need_run_with_faults, formulas))
