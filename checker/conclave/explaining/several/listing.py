"""Lists the counterexamples to a property that differ, and says whether there are more.

The searches go in rounds with growing budgets of work, so that a large one does not hold up an easy answer. They end
when one more run is known than the user has asked for, when all have an answer, or with the time.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from math import inf

from conclave.base import budgets
from conclave.base.deadline import ENDINGS, Cause, Deadline, interruptible
from conclave.base.errors import ConclaveError, UsageError
from conclave.base.numerals import plural
from conclave.base.stopwatch import activity
from conclave.base.text import Text
from conclave.base.work import Allowance, spending
from conclave.explaining.several.barred_search import search_without, uses_in
from conclave.explaining.several.minimal_sets import MinimalSets
from conclave.explaining.shrinking.simplification import simplify_traces, sliced
from conclave.language.barring import Uses, all_uses, uses_by_kind
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.verdict import Counterexample, Counterexamples, Others, Outcome, Run, Stop, Verdict
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and
from conclave.workers.log import asking_all

_ROUND_FACTOR = 8
_OF_ONE_SEARCH = ("checkpoint", "cluster", "disk")
_ENDED = {
    Cause.TIME: "the time is over; give more with --seconds",
    Cause.MEMORY: "the memory is full; give more with --memory",
    Cause.INTERRUPT: "the search was interrupted",
}


def validate_count(request: Request, engine: str, count: object) -> None:
    """Raise ``UsageError`` unless the check can list so many counterexamples."""
    if type(count) is not int or count < 1:
        raise UsageError(f"--counterexamples takes a whole number of at least 1, not {count!r}")
    if not Traits.of(request.model).has_editable_rules:
        problem = "--counterexamples tells runs apart by their rules, and actors and programs have none"
        raise UsageError(f"{problem}: leave it out, and switch a known fault off, as with crashes=0")
    if engine not in (AUTO, EXPLORER):
        raise UsageError(f"--counterexamples does not work with --engine {engine}: it is for {AUTO} or {EXPLORER}")
    for option in filter(request.options.get, _OF_ONE_SEARCH):
        raise UsageError(f"--counterexamples does not work with --{option}, which is for one search: leave one out")


@activity("counterexamples")
def with_counterexamples(request: Request, result: Run, count: int, names: Collection[str] | None = None) -> Run:
    """Give each violated property, or each of ``names``, up to ``count`` counterexamples that differ."""
    verdicts = {verdict.property: verdict for verdict in result.verdicts}
    wanted = [one for one in result.verdicts if _is_refuted_by_run(one) and (names is None or one.property in names)]
    listings = [_Listing(request, result, verdict, count) for verdict in wanted]
    ending = Cause.INTERRUPT if result.interrupted else _search_all(request, listings)
    for listing in listings:
        found = listing.conclude(ending)
        verdicts[listing.first.property] = listing.first.revise_refutation(counterexamples=found)
    return replace(result, verdicts=tuple(verdicts.values()), interrupted=ending is Cause.INTERRUPT)


def _is_refuted_by_run(verdict: Verdict) -> bool:
    is_failure = verdict.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)
    return is_failure and verdict.trace is not None and verdict.overflow is None


def _search_all(request: Request, listings: list[_Listing]) -> Cause | None:
    """Return what has ended the searches early, if anything has."""
    work = budgets.FIRST_ROUND_WORK
    try:
        with interruptible(request.deadline):
            while remaining := sum(len(listing.open_questions()) for listing in listings):
                for listing in listings:
                    listing.search_round(work if remaining > 1 else inf)
                work *= _ROUND_FACTOR
    except ENDINGS as ending:
        return request.deadline.cause_of(ending)
    return None


class _Listing:
    """The search for the counterexamples to one property. ``first`` is the verdict of the check."""

    def __init__(self, request: Request, result: Run, first: Verdict, count: int) -> None:
        self.first = first
        self._result = result
        self._request = request
        self._count = count
        self._sets = MinimalSets[Verdict](all_uses(request.model), _faults(request.model))
        self._sets.add(uses_in(_trace_of(first)), first)
        self._stops: dict[Uses, Stop] = {}
        """The searches that more work would not help."""

    def open_questions(self) -> list[Uses]:
        """Return the sets of uses that are still to be barred."""
        sets = self._sets
        questions = [*(sets.hitting_sets() if len(sets.found) <= self._count else ()), *sets.shrinking_sets()]
        return [one for one in dict.fromkeys(questions) if one not in self._stops and sets.proof_for(one) is None]

    def search_round(self, work: float) -> None:
        """Give each open question, and each that arises, so many nominal seconds."""
        tried: set[Uses] = set()
        while barred := next((one for one in self.open_questions() if one not in tried), None):
            tried.add(barred)
            self._search(barred, work)
            if work == inf:  # the answer may raise several questions
                return

    def _search(self, barred: Uses, work: float) -> None:
        overall = self._request.deadline
        overall.check_time()
        request = self._reporting(barred)
        allowance = Allowance(work, "the search for another counterexample")
        with asking_all(f"without {self._listed(barred)}"), spending(allowance, overall.remaining) as metered:
            deadline = Deadline(overall.remaining) if work == inf else metered
            try:
                answer = search_without(request, self.first, barred, deadline)
            except ConclaveError as error:
                answer = Stop(Cause.UNSUPPORTED, str(error))
            except ENDINGS as ending:
                answer = Stop(deadline.cause_of(ending), str(ending))

        if isinstance(answer, Verdict):
            # A proof whose budget is spent may have stopped at narrower limits than the next round reaches.
            if not (answer.bounded_by and deadline.is_over and not overall.is_over):
                self._record(barred, answer)
        elif answer.cause is Cause.INTERRUPT and not deadline.is_over:
            overall.is_interrupted = True
        elif not deadline.is_over:
            self._stops[barred] = answer
        overall.is_interrupted |= deadline.is_interrupted and deadline.is_ctrl_c()
        if overall.is_interrupted:
            overall.check_time()

    def _record(self, barred: Uses, verdict: Verdict) -> None:
        if verdict.trace is None:
            self._sets.proofs[barred] = verdict
        else:
            scope = Text(verdict.scope, f", without {self._listed(barred)}")
            uses = uses_in(verdict.trace)
            self._sets.add(uses, replace(verdict, scope=scope))
            if uses in self._sets.found:  # at once, since no time may be left at the end
                self._sets.found[uses] = self._explained(self._sets.found[uses])

    def _reporting(self, barred: Uses) -> Request:
        """Return the request whose progress tells what is found, and what is searched."""
        request = self._request
        found = plural(len(self._sets.found), "counterexample")
        title = f"{found} to {self.first.property}; searching without {self._listed(barred)}"

        def report(progress: Progress) -> None:
            request.report_progress(replace(progress, title=title, seconds=request.deadline.elapsed, violated=()))

        report(Progress(title, activity="compiling"))
        return request.with_listener(on_progress=report)

    def _listed(self, uses: Uses) -> str:
        return join_with_and(self._sets.in_order(uses))

    def conclude(self, ending: Cause | None) -> Counterexamples:
        first, *rest = self._sets.found.items()
        shown = [first, *sorted(rest, key=lambda one: len(one[0]))][: self._count]
        found = tuple(
            Counterexample(verdict, tuple(self._sets.in_order(uses)), self._difference(uses, shown[0][0]))
            for uses, verdict in shown
        )
        if len(self._sets.found) > self._count:
            remedy = f"--counterexamples {2 * self._count} shows further ones"
            return Counterexamples(found, Others.MORE, f"There are more: {remedy}.")
        if doubt := next(self._doubts(ending), None):
            return Counterexamples(found, Others.UNKNOWN, f"Whether there are more is unknown: {doubt}.")

        limits = tuple(dict.fromkeys(filter(None, (proof.limit_qualifier.strip() for proof in self._proofs()))))
        scope = f" {', and '.join(limits)}" if limits else ""
        which = "this one" if len(found) == 1 else "one of these"
        claim = f"There are no more{scope}: every counterexample uses all the rules and faults of {which}."
        return Counterexamples(found, Others.NONE, claim, limits)

    def _proofs(self) -> list[Verdict]:
        proofs = map(self._sets.proof_for, self._sets.hitting_sets())
        return [proof for proof in proofs if proof is not None]

    def _doubts(self, ending: Cause | None) -> Iterator[str]:
        """Yield the reasons why the searches do not prove that the list is complete."""
        unproved = [one for one in self._sets.hitting_sets() if self._sets.proof_for(one) is None]
        if ending in _ENDED and any(one not in self._stops for one in unproved):
            yield _ENDED[ending]
        for barred in unproved:
            stop = self._stops.get(barred, Stop(Cause.INCONCLUSIVE, "the search has not ended"))
            yield f"without {self._listed(barred)}, {_ENDED.get(stop.cause, stop.reason).rstrip('.')}"

        # A barred step may be all that leads on from a state, and the search cannot tell where.
        formulas = (formula for prop, formula in self._request.selection.temporal if prop.name == self.first.property)
        if any(map(is_ctl, formulas)):
            yield "a branching-time property also depends on steps that its counterexample does not take"
        if any(verdict.is_almost_sure for verdict in (self.first, *self._proofs())):
            yield "a claim with probability 1 also depends on steps that its counterexample does not take"

    def _difference(self, uses: Uses, first: Uses) -> str:
        if uses == first:
            return f"uses {self._listed(uses) or 'no rule'}"
        return f"needs {self._listed(uses - first)}; does without {self._listed(first - uses)}"

    def _explained(self, verdict: Verdict) -> Verdict:
        """Simplify and explain a run, unless it would then use other rules."""
        trace = _trace_of(verdict)
        alone = replace(self._result, verdicts=(verdict,))
        (simple,) = simplify_traces(alone, None, self._request.deadline, may_search=False).verdicts
        if uses_in(_trace_of(simple)) == uses_in(trace):
            return simple
        return sliced(alone, replace(verdict, trace=with_absolute_counters(trace)))


def _faults(model: Model) -> Uses:
    rules = (rule for rule in model.rules if rule.kind is RuleKind.FAULT and rule.expiry is None)
    return frozenset(use for rule in rules for uses in uses_by_kind(model, rule).values() for use in uses)


def _trace_of(verdict: Verdict) -> Trace:
    assert verdict.trace is not None
    return verdict.trace
