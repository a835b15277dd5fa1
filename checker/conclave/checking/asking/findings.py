"""Keeps what a check has found outside the work that finds it, so that no ending of that work can lose it.

A *finding* is a verdict with a replayed run that no further question can take back. An engine passes it to
``Listener.on_verdict`` as soon as it is replayed, and a question of the plan to ``report_finding``. So a caller who
listens there hears of each finding once, while the check goes on, and again only if a simpler run turns up.
"""

from conclave.base.deadline import Cause, GaveUp
from conclave.checking.asking.simplest import supersedes
from conclave.checking.asking.unknown import all_unknown, stop_for_ending
from conclave.checking.decision import decide, has_run
from conclave.checking.evidence import Carries, CutShort, RelatedAnswer
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.missing_run import may_need_run_with_faults
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.starved_timeouts import describe_starvation


class Findings:
    """The findings of one request. The work gets ``request``, which reports here, and then to the caller."""

    def __init__(self, request: Request) -> None:
        self._asked = request
        self.request = request.with_listener(on_verdict=self._receive)
        self.verdicts: dict[str, Verdict] = {}

    def _receive(self, verdict: Verdict) -> None:
        if not supersedes(verdict, self.verdicts.get(verdict.property)):
            return
        if is_finding(self._asked, verdict):
            self.verdicts[verdict.property] = verdict
        if self._asked.listener.on_verdict is not None:
            self._asked.listener.on_verdict(verdict)

    def added_to(self, result: Run) -> Run:
        """Return a result that has all findings, even if its work was cut short."""
        if not result.interrupted and not result.lacked_resources:
            return result
        return decide(result, [RelatedAnswer(verdict, Carries.RUNS) for verdict in self.verdicts.values()])

    def after(self, ending: BaseException, engine: str) -> Run:
        """Return the result of work that has ended so. An ending before the deadline is raised if nothing is found."""
        request = self._asked
        is_late = isinstance(ending, GaveUp) and request.deadline.is_over
        if not self.verdicts and not is_late:
            raise ending
        unknown = all_unknown(request, engine, stop_for_ending(ending, request.deadline))
        return self.added_to(cut_short(request, unknown, ending))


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
