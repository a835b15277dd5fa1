"""Checks safety, and in small models liveness, with more early timeouts than the one of an unstated budget.

Any timing is tried first. If that has too many states, a bound is covered, and runs with more are sampled. Counts limit
these searches, so without ``--seconds`` their results are the same on every machine, unless one ends just
beyond its limit.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from enum import Enum, auto

from conclave.base.deadline import Cause, GaveUp, Interrupted, OutOfTime, time_limit
from conclave.base.numerals import plural
from conclave.checking.asking.background import Background
from conclave.checking.asking.follow_up import Ask, as_sample, as_search, follow_up, with_sizes_of
from conclave.checking.asking.unknown import ran_out_of_memory, remedy_for, with_memory_note
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.checking.beyond.sample import Sample
from conclave.checking.questions import FIRST_BUDGET, TimingQuestion, further_questions
from conclave.checking.timing.assumptions import notes_on_first_budget
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld

_MAX_STATES = 1_000_000
"""A second or two, which a larger model loses. With a third, ``benchmarks/drafts/vote.py crashes=1`` covers less."""
_MIN_GROWTH = 4
"""Each further early timeout adds at least about this many times the states, so a large search is not repeated."""
_USUAL_GROWTH = 25
"""From one early timeout to three. If three are unlikely to fit, they are searched only after two have.

With much less, ``randomized-tolerant crashes=1`` makes one more search in vain. With much more, further models lose the
partial search with three, and the violations that only it would find.
"""
_FEW_STATES = 5_000
"""Temporal properties need the graph of each search, and so take part only if the first has at most so many states."""
_SAMPLED = "runs with more early timeouts were sampled"
_TOO_LARGE = f"any timing has too many states, so {_SAMPLED}; early_timeouts= covers more"


class _Finding(Enum):
    """What a verdict says about the runs of its budget. More early timeouts only add runs."""

    RUN = auto()
    """A counterexample, a witness or a model error. It stands with any larger budget."""
    NO_RUN = auto()
    UNDECIDED = auto()


def _finding(request: Request, verdict: Verdict) -> _Finding:
    if verdict.outcome is Outcome.UNKNOWN:
        return _Finding.UNDECIDED
    without_run = Outcome.VIOLATED if verdict.property in _witnesses(request) else Outcome.HOLDS
    return _Finding.NO_RUN if verdict.outcome is without_run else _Finding.RUN


def start_any_timing(request: Request, of_states: Run, ask: Ask, background: Background) -> None:
    """Begin the first search ahead of its turn, on the guess that the temporal properties will hold."""
    names = [verdict.property for verdict in of_states.verdicts if _needs_search(request, of_states, verdict)]
    if _has_few_states(of_states):
        names += [prop.name for prop, _ in request.selection.temporal]
    questions = further_questions(request.model, request.is_bounded)
    if not questions or not names or not _may_fit(of_states, FIRST_BUDGET + 1):
        return

    model = with_sizes_of(of_states.model, questions[0].model)
    background.start_search(as_search(follow_up(request, model, names, _MAX_STATES)), ask)
    if any(verdict.horizon for verdict in of_states.verdicts) and not _has_few_states(of_states):
        from conclave.checking.beyond.look import start_compiled_runs

        start_compiled_runs(model, Sample(tuple(names), {}, is_brief=False), background)


def check_more_early_timeouts(
    request: Request, result: Run, ask: Ask, background: Background
) -> tuple[Run, dict[str, int]]:
    """Return the revised result, and for each property that it has checked again the budget that is covered."""
    result = replace(result, notes=(*result.notes, *notes_on_first_budget(result)))
    if not further_questions(request.model, request.is_bounded):
        return result, {}

    search = _Search(request, result, ask, background)
    try:
        search.run()
    except GaveUp as problem:
        return search.stopped_result(problem.cause), search.covered
    return search.result(), search.covered


def _with_unknown_witness(result: Run, name: str, budget: int) -> Run:
    runs = f"no run with at most {plural(budget, 'early timeout')}"
    stop = Stop(Cause.INCONCLUSIVE, f"{runs} reaches such a state, but one with more may; give early_timeouts=")
    return withheld(result, stop, lambda verdict: verdict.property == name)


def _witnesses(request: Request) -> set[str]:
    return {prop.name for prop in request.selection.states if prop.is_witness}


def _has_few_states(result: Run) -> bool:
    return result.figures is not None and result.figures.complete and result.figures.states <= _FEW_STATES


def _is_temporal(request: Request, name: str) -> bool:
    return any(prop.name == name for prop, _ in request.selection.temporal)


def _is_about_states(request: Request, name: str) -> bool:
    return any(prop.name == name for prop in request.selection.states)


def _needs_search(request: Request, first: Run, verdict: Verdict) -> bool:
    """Return whether more early timeouts may overturn a verdict. A proof for every n is about any timing already."""
    if _finding(request, verdict) is not _Finding.NO_RUN or verdict.extent.method is Method.EVERY_N:
        return False
    if _is_temporal(request, verdict.property):
        return _has_few_states(first)
    return verdict.property == NO_MODEL_ERROR.name or _is_about_states(request, verdict.property)


def _needs_sample(request: Request, verdict: Verdict) -> bool:
    """A sample may still refute a state property that the engine could not decide."""
    is_undecided = verdict.cause in (Cause.INCONCLUSIVE, Cause.TIME, Cause.MEMORY)
    return is_undecided and _is_about_states(request, verdict.property) and verdict.engine != EVERY_N


def _may_fit(first: Run, budget: int) -> bool:
    """Return whether a search with this many early timeouts may end, to judge by the one with 1."""
    figures = first.figures
    return figures is None or (figures.complete and _MIN_GROWTH * (budget - 1) * figures.states <= _MAX_STATES)


class _Search:
    """The searches with larger budgets. ``_open`` has the properties that hold so far, but not under any timing."""

    def __init__(self, request: Request, first: Run, ask: Ask, background: Background) -> None:
        self._request = request
        self._first = first
        self._ask_engine = ask
        self._background = background
        self._sized = first.model
        self._open = [verdict.property for verdict in first.verdicts if _needs_search(request, first, verdict)]
        self._obstacle = _TOO_LARGE
        """The note on why the open properties were only sampled."""
        self._decided: dict[str, Verdict] = {}
        self.covered = dict.fromkeys(self._open, FIRST_BUDGET)
        self._is_cut_short = first.is_cut_short
        self._lacked_memory = False
        self._complete: dict[int, Run] = {FIRST_BUDGET: first}
        """The searches that have ended, by their budgets."""

    def run(self) -> None:
        """Raise ``GaveUp`` if not even the sample is taken."""
        if self._first.interrupted:
            raise Interrupted("interrupted")

        *searches, sample = further_questions(self._request.model)
        limited = as_search(self._request)
        try:
            for question in self._worthwhile(*searches):
                self._ask(question, self._request_for(question, limited, self._open))
        except OutOfTime:  # the verdicts then name a smaller bound
            self._is_cut_short = True

        self._open = [name for name in self._open if not _is_temporal(self._request, name)]
        undecided = [verdict.property for verdict in self._first.verdicts if _needs_sample(self._request, verdict)]
        if names := [*self._open, *undecided]:
            self._ask(sample, as_sample(self._request_for(sample, self._request, names)))

    def result(self) -> Run:
        result = self._revised()
        for name in _witnesses(self._request).intersection(self._open):
            result = _with_unknown_witness(result, name, self.covered[name])
        if self._open and self._obstacle:
            result = replace(result, notes=(*result.notes, self._obstacle))
        if self._lacked_memory:
            result = with_memory_note(result, self._request, "the search with more early timeouts")
        return result

    def stopped_result(self, cause: Cause) -> Run:
        reason = f"no violation with 1 early timeout, but more were not tried; {remedy_for(cause)}"
        stop = Stop(cause, f"{reason}, or write early_timeouts=1")
        result = withheld(self._revised(), stop, lambda verdict: verdict.property in self._open)
        return replace(result, interrupted=result.interrupted or cause is Cause.INTERRUPT)

    def _revised(self) -> Run:
        first = self._first
        verdicts = [self._decided.get(verdict.property, verdict) for verdict in first.verdicts]
        # A model error is reported even if it was not asked for.
        asked = {verdict.property for verdict in verdicts}
        errors = [v for v in self._decided.values() if v.property not in asked and v.trace is not None]
        unreached = self._complete.get(UNLIMITED, self._complete[max(self._complete)]).unreached
        return replace(first, verdicts=(*errors, *verdicts), unreached=unreached, is_cut_short=self._is_cut_short)

    def _worthwhile(
        self, unlimited: TimingQuestion, three: TimingQuestion, two: TimingQuestion
    ) -> Iterator[TimingQuestion]:
        """Yield each search that may cover more than those before it have."""
        if not self._open or not _may_fit(self._first, two.budget):
            return
        yield unlimited  # it needs no counter, and so often has no more states than the smallest bound

        figures = self._first.figures
        expects_three = figures is None or _USUAL_GROWTH * figures.states <= _MAX_STATES
        if expects_three and self._is_any_open_at(FIRST_BUDGET):
            yield three
        if self._is_any_open_at(FIRST_BUDGET):
            yield two
        if not expects_three and self._is_any_open_at(two.budget) and _may_fit(self._first, three.budget):
            yield three

    def _is_any_open_at(self, budget: int) -> bool:
        return any(self.covered[name] == budget for name in self._open)

    def _request_for(self, question: TimingQuestion, limits: Request, names: Collection[str]) -> Request:
        request = follow_up(limits, with_sizes_of(self._sized, question.model), names, _MAX_STATES)
        return replace(request, on_progress=limits.on_progress, budget=limits.budget)

    def _answer(self, question: TimingQuestion, request: Request) -> Run:
        if question.is_sample:
            return self._ask_engine(request, question.engine)
        found = self._background.search(request, self._ask_engine)
        if not found.is_unbounded:
            self._sized = found.model

        # What holds in the counted copy does not depend on how large the numbers are, only on how far apart.
        is_brief = not request.selection.temporal and {*request.properties} <= self._first.holding_with_counters.keys()
        return revise_beyond_horizon(request, found, self._background, is_brief)

    def _ask(self, question: TimingQuestion, request: Request) -> None:
        deadline = request.deadline
        deadline.check_time()
        with time_limit(deadline):
            found = self._answer(question, request)
        self._is_cut_short |= found.lacked_resources
        self._lacked_memory |= ran_out_of_memory(found)
        if found.is_complete:
            self._complete[question.budget] = found
        for verdict in found.verdicts:
            self._take(verdict, question.budget)
        if self._open and deadline.remaining == 0:
            raise OutOfTime.after(deadline)
        if found.interrupted and deadline.remaining != 0:
            raise Interrupted("interrupted")

    def _take(self, verdict: Verdict, budget: int) -> None:
        name = verdict.property
        if verdict.overflow is not None:
            # Without a bound, the links of a model may fill faster than they empty. That is no error of the algorithm.
            if not verdict.overflow.size.is_open:
                self._obstacle = f"{_SAMPLED}, since in some of them {verdict.reason}"
            return
        if verdict.outcome is Outcome.MODEL_ERROR:
            self._obstacle = ""

        finding = _finding(self._request, verdict)
        if finding is _Finding.UNDECIDED or (finding is _Finding.NO_RUN and name not in self._open):
            return
        self._decided[name] = verdict
        self.covered[name] = budget
        if name in self._open and (finding is _Finding.RUN or budget == UNLIMITED):
            self._open.remove(name)
