"""Checks safety, and in small models liveness, with more early timeouts than the one of an unstated budget.

Any timing is tried first. If that has too many states, a bound is covered, and runs with more are sampled. Counts limit
these searches, so without ``--seconds`` their results are the same on every machine, unless one ends just
beyond its limit.
"""

from collections.abc import Collection, Iterator
from functools import partial

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.checking.further.assumed_timing import notes_on_first_budget, rests_on_timing
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.questions.follow_up import as_search, follow_up, with_limits_of
from conclave.questions.ledger import report_finding
from conclave.questions.lifted.walks import WalksBeyond
from conclave.questions.search import Check, obstacle_of, sample, search
from conclave.questions.unknown import memory_note, ran_out_of_memory
from conclave.semantics.requests.questions import FIRST_BUDGET, TimingQuestion, further_questions
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.reasons import Rerun, with_remedies
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.verdicts.decision import carries_over, has_run
from conclave.verdicts.evidence import (
    Carries,
    Doubt,
    Evidence,
    RelatedModel,
    Unreached,
    if_cut_short,
)

_MIN_GROWTH = 4
"""Each further early timeout adds at least about this many times the states, so a large search is not repeated."""
_USUAL_GROWTH = 25
"""From one early timeout to three. If three are unlikely to fit, they are searched only after two have.

With much less, ``randomized-tolerant crashes=1`` makes one more search in vain. With much more, further models lose the
partial search with three, and the violations that only it would find.
"""
_SAMPLED = "runs with more early timeouts were sampled"
_TOO_LARGE = DetailNote(f"any timing has too many states, so {_SAMPLED}; early_timeouts= covers more")


def start_any_timing(check: Check, of_states: Run) -> None:
    """Begin the first search ahead of its turn, on the guess that the temporal properties will hold."""
    request = check.request
    names = [verdict.property for verdict in of_states.verdicts if _needs_search(request, of_states, verdict)]
    if _has_few_states(of_states):
        names += [prop.name for prop, _ in request.selection.temporal]
    questions = further_questions(request.model, request.policy.is_bounded)
    if not questions or not names or not _may_fit(of_states, FIRST_BUDGET + 1):
        return

    model = with_limits_of(of_states.model, questions[0].model)
    check.ahead.start_search(as_search(follow_up(request, model, names, budgets.EARLY_TIMEOUTS_STATES)), check.ask)
    if any(verdict.horizon for verdict in of_states.verdicts) and not _has_few_states(of_states):
        from conclave.refuting.walks.look import start_compiled_runs

        start_compiled_runs(model, WalksBeyond(tuple(names), {}, is_brief=False), check.ahead)


def more_early_timeouts(check: Check) -> Iterator[Evidence]:
    """Also note in ``check`` which budget is covered for each property."""
    yield from notes_on_first_budget(check.result)
    if further_questions(check.request.model, check.request.policy.is_bounded):
        yield from _Search(check).evidence()
    elif has_unstated_budget(check.request.model):
        yield from _Search(check).as_demanded()


def _witnesses(request: Request) -> set[str]:
    return {prop.name for prop in request.selection.states if prop.is_witness}


def _has_few_states(result: Run) -> bool:
    figures = result.figures
    return figures is not None and figures.complete and figures.states <= budgets.EARLY_TIMEOUTS_GRAPH_STATES


def _is_about_states(request: Request, name: str) -> bool:
    return any(prop.name == name for prop in request.selection.states)


def _needs_search(request: Request, first: Run, verdict: Verdict) -> bool:
    """Return whether more early timeouts may overturn a verdict. A proof for every n is about any timing already."""
    if verdict.outcome is Outcome.UNKNOWN or has_run(verdict) or verdict.extent.method is Method.EVERY_N:
        return False
    if verdict.property in request.selection.temporal_names:
        return _has_few_states(first)
    return verdict.property == NO_MODEL_ERROR.name or _is_about_states(request, verdict.property)


def _needs_sample(request: Request, verdict: Verdict) -> bool:
    """A sample may still refute a state property that the engine could not decide."""
    is_undecided = verdict.cause in (Cause.INCONCLUSIVE, Cause.TIME, Cause.MEMORY)
    return is_undecided and _is_about_states(request, verdict.property) and verdict.engine != EVERY_N


def _may_fit(first: Run, budget: int) -> bool:
    """Return whether a search with this many early timeouts may end, to judge by the one with 1."""
    figures = first.figures
    if figures is None:
        return True
    fewest_states = _MIN_GROWTH * (budget - 1) * figures.states
    return figures.complete and fewest_states <= budgets.EARLY_TIMEOUTS_STATES


class _Search:
    """The searches with larger budgets. ``_open`` has the properties that hold so far, but not under any timing."""

    def __init__(self, check: Check) -> None:
        self._check = check
        self._request = check.request
        self._first = check.result
        self._sized = check.result.model
        self._open = [v.property for v in self._first.verdicts if _needs_search(self._request, self._first, v)]
        self._obstacle: str = _TOO_LARGE
        """The note on why the open properties were only sampled."""
        self._refuted: set[str] = set()
        self._covered = check.early_timeouts
        self._covered.update(dict.fromkeys(self._open, FIRST_BUDGET))

    def evidence(self) -> Iterator[Evidence]:
        unlimited, three, two = further_questions(self._request.model)
        limited = as_search(self._request)
        searches = {FIRST_BUDGET: self._first}
        for question in self._worthwhile(unlimited, three, two):
            if any(found.interrupted for found in searches.values()):
                break
            searches[question.budget] = search(self._explore, self._request_for(question, limited, self._open))
            yield from self._take(question, searches[question.budget])

        if not any(found.interrupted for found in searches.values()):
            yield from self.as_demanded()

        if complete := [budget for budget, found in searches.items() if found.is_complete]:
            yield Unreached(searches[UNLIMITED if UNLIMITED in complete else max(complete)].unreached)
        if any(found.interrupted for found in searches.values()):
            yield self._unreached_witnesses()
        else:
            yield from self._sample(unlimited)
        if any(ran_out_of_memory(found) for found in searches.values() if found is not self._first):
            yield memory_note(self._request, "the search with more early timeouts")

    def _sample(self, question: TimingQuestion) -> Iterator[Evidence]:
        self._open = [name for name in self._open if name not in self._request.selection.temporal_names]
        undecided = [verdict.property for verdict in self._first.verdicts if _needs_sample(self._request, verdict)]
        if not self._open and not undecided:
            return
        found = sample(self._check.ask, self._request_for(question, self._request, [*self._open, *undecided]))
        yield from self._take(question, found)
        yield self._unreached_witnesses()
        if self._open and self._obstacle and not obstacle_of(found):
            yield self._obstacle

    def _unreached_witnesses(self) -> Doubt:
        """That no run reaches a state is a violation, which has no bounded form."""
        names = _witnesses(self._request).intersection(self._open)
        covered = min((self._covered[name] for name in names), default=FIRST_BUDGET)
        more = Rerun("give early_timeouts=", settings=(f"early_timeouts={covered + 1}",))
        runs = f"no run with at most {plural(covered, 'early timeout')}"
        reason = with_remedies(f"{runs} reaches such a state, but one with more may", more)
        return Doubt(names, Stop(Cause.INCONCLUSIVE, reason))

    def as_demanded(self) -> Iterator[Evidence]:
        """With ``--wider K``, each proof has to cover K early timeouts, however many states that takes."""
        request = self._request
        least = max(request.question.wider, request.question.least_early_timeouts)
        proofs = [proof.property for proof in self._check.proofs if rests_on_timing(proof)]
        covered = {name: self._covered.get(name, FIRST_BUDGET) for name in proofs if name not in self._refuted}
        names = [name for name, budget in covered.items() if budget != UNLIMITED and budget < least]
        if not names:
            return

        self._open = [*dict.fromkeys([*self._open, *names])]
        question = TimingQuestion(request.model, least)
        found = search(self._explore, self._request_for(question, request, names).with_tactics(max_states=None))
        yield from self._take(question, found)
        for verdict in (found.verdict(name) for name in names if self._covered.get(name) != least):
            reason = Text(f"no answer with {plural(least, 'early timeout')}: ", verdict.reason)
            yield Doubt([verdict.property], Stop(verdict.cause or Cause.INCONCLUSIVE, reason))

    def _worthwhile(
        self, unlimited: TimingQuestion, three: TimingQuestion, two: TimingQuestion
    ) -> Iterator[TimingQuestion]:
        """Yield each search that may cover more than those before it have."""
        if not self._open or not _may_fit(self._first, two.budget):
            return
        yield unlimited  # it needs no counter, and so often has no more states than the smallest bound

        figures = self._first.figures
        expects_three = figures is None or _USUAL_GROWTH * figures.states <= budgets.EARLY_TIMEOUTS_STATES
        if expects_three and self._is_any_open_at(FIRST_BUDGET):
            yield three
        if self._is_any_open_at(FIRST_BUDGET):
            yield two
        if not expects_three and self._is_any_open_at(two.budget) and _may_fit(self._first, three.budget):
            yield three

    def _is_any_open_at(self, budget: int) -> bool:
        return any(self._covered[name] == budget for name in self._open)

    def _request_for(self, question: TimingQuestion, limits: Request, names: Collection[str]) -> Request:
        request = follow_up(limits, with_limits_of(self._sized, question.model), names, budgets.EARLY_TIMEOUTS_STATES)
        report = partial(report_finding, self._request)
        request = request.with_tactics(history=limits.tactics.history)
        return request.with_listener(on_verdict=report, on_progress=limits.listener.on_progress)

    def _explore(self, request: Request, _: str) -> Run:
        found = self._check.ahead.search(request.with_listener(on_partial_result=None), self._check.ask)
        if not found.is_unbounded:
            self._sized = found.model

        # What holds in the unbounded copy does not depend on how large the numbers are, only on how far apart.
        is_brief = not request.selection.temporal and {*request.properties} <= self._first.holding_with_counters.keys()
        return revise_beyond_horizon(request, found, self._check.ahead, is_brief)

    def _take(self, question: TimingQuestion, found: Run) -> Iterator[Evidence]:
        yield from if_cut_short(found)
        for answer in RelatedModel(question.model, Carries.RUNS | Carries.PROOFS).answers(found):
            verdict = answer.verdict
            name = verdict.property
            if verdict.overflow is not None and not verdict.overflow.size.is_open:
                self._obstacle = f"{_SAMPLED}, since in some of them {verdict.reason}"
            if not carries_over(answer) or not (has_run(verdict) or name in self._open):
                continue

            yield answer
            self._covered[name] = question.budget
            if has_run(verdict):
                self._refuted.add(name)
            if verdict.outcome is Outcome.MODEL_ERROR:
                self._obstacle = ""
            if name in self._open and (has_run(verdict) or question.budget == UNLIMITED):
                self._open.remove(name)
