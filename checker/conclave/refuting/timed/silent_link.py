"""Searches for violations of safety during a stall of any length.

A stall that has not ended yet needs no backlog: its link just delivers nothing. So the search cuts a link in place of
stalling one, which is far cheaper than a long stall. It only refutes, once its run has replayed with a real stall.
"""

from collections.abc import Iterator
from contextlib import suppress
from functools import partial

from conclave.base.deadline import Cause, GaveUp, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.work import Allowance, spending
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.election import Election
from conclave.language.properties import Scope
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.questions.backstops import doubts_after, with_backstop_notes
from conclave.questions.follow_up import follow_up, widening_work, with_limits_of
from conclave.questions.search import Check, search
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.notes import BackstopNote
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Run
from conclave.verdicts.evidence import Carries, CutShort, Evidence, RelatedAnswer


def start_silent_link(check: Check) -> None:
    with suppress(ModelMistake, UsageError):
        if question := _question(check):
            check.ahead.start_search(question, partial(_search_within_budget, check))


def silent_link(check: Check) -> Iterator[Evidence]:
    try:
        with suppress(ModelMistake, UsageError):  # a model need not accept these parameters
            if question := _question(check):
                found = check.ahead.search(question, partial(_search_within_budget, check))
                yield from _refutations(check, found)
                yield from _doubts(check, question, found)
    except GaveUp as problem:
        yield CutShort(problem.cause is Cause.INTERRUPT)


def _question(check: Check) -> Request | None:
    request = check.request
    model = request.model
    if request.policy.is_bounded or request.tactics.widening_seconds == 0 or check.result.interrupted:
        return None
    # No outage counts during a stall.
    invariants = [prop for prop in request.selection.states if prop.scope is Scope.ALWAYS and prop.name != TIME_LIMIT]
    stalled = {v.property for v in check.proofs if any(cutoff.kind is CutoffKind.STALL for cutoff in v.bounded_by)}
    names = [prop.name for prop in invariants if prop.name in stalled]
    can_cut = isinstance(model, Election) and model.cut_links == 0
    if not names or not can_cut or not model.parameters[SLOW_LINKS]:
        return None

    variant = variant_of(model).with_clocks_only()
    silent = copy_model(model, parameters={"cut_links": 1, SLOW_LINKS: 0}, variant=variant, keeps_sizes=False)
    return follow_up(request, with_limits_of(check.result.model, silent), names)


def _search_within_budget(check: Check, question: Request, engine: str) -> Run:
    """The result names a backstop itself, since it may come from another process."""

    def within_budget() -> Run:
        allowance = Allowance(widening_work(check.request), "the search with a silent link")
        with spending(allowance, question.deadline.remaining) as deadline:
            return search(check.ask, question.until(deadline), engine)

    return with_backstop_notes(within_budget)


def _doubts(check: Check, question: Request, found: Run) -> Iterator[Evidence]:
    if notes := [note for note in found.notes if isinstance(note, BackstopNote)]:
        unfinished = {verdict.property for verdict in found.verdicts if not verdict.is_final} & {*question.properties}
        yield from doubts_after(notes[-1], (proof for proof in check.proofs if proof.property in unfinished))


def _refutations(check: Check, found: Run) -> Iterator[Evidence]:
    if found.interrupted:
        yield CutShort(is_interrupted=True)
    for verdict in found.refuted.values():
        from conclave.refuting.saved.stalling import replay_as_stall

        with interruptible(check.request.deadline):
            stalled = replay_as_stall(check.result.model, found, verdict)
        if stalled is not None:
            yield RelatedAnswer(stalled.revise_search(needs_wider_limits=True), Carries.RUNS)
