"""Checks safety, and in small models liveness, with more early timeouts than the one of an unstated budget.

Any timing is tried first. If that has too many states, a bound is covered, and runs with more are sampled. Counts limit
these searches, so without ``--seconds`` their results are the same on every machine.
"""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause, GaveUp, Interrupted, OutOfTime, time_limit
from conclave.base.numerals import plural
from conclave.checking.asking.background import Background
from conclave.checking.asking.follow_up import Ask, as_sample, as_search, follow_up, with_sizes_of
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.checking.beyond.sample import Sample
from conclave.checking.questions import FIRST_BUDGET, TimingQuestion, further_questions
from conclave.checking.timing.assumptions import notes_on_first_budget
from conclave.checking.verdicts.unknown import ran_out_of_memory, remedy_for, with_memory_note
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld

_MAX_STATES = 1_000_000
"""A second or two, which a model with too many states loses. The tutorial's vote with a crash needs a third of it."""
_MIN_GROWTH = 4
"""Each further early timeout adds at least about this many times the states, so a large search is not repeated."""
_FEW_STATES = 5_000
"""Temporal properties need the graph of each search, and so take part only if the first has at most so many states."""
_SAMPLED = "runs with more early timeouts were sampled"
_TOO_LARGE = f"any timing has too many states, so {_SAMPLED}; early_timeouts= covers more"


def start_any_timing(request: Request, of_states: Run, ask: Ask, background: Background) -> None:
    names = _holding_properties(request, of_states)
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
    stop = None
    try:
        search.run()
    except GaveUp as problem:
        reason = f"no violation with 1 early timeout, but more were not tried; {remedy_for(problem.cause)}"
        stop = Stop(problem.cause, f"{reason}, or write early_timeouts=1")

    verdicts = tuple(search.decided.get(verdict.property, verdict) for verdict in result.verdicts)
    known = {verdict.property for verdict in verdicts}
    errors = [verdict for name, verdict in search.decided.items() if name not in known and verdict.trace is not None]
    result = replace(result, verdicts=(*errors, *verdicts), is_cut_short=result.is_cut_short or search.is_cut_short)
    if search.largest is not None:
        result = replace(result, unreached=search.largest.unreached)
    if stop is not None:
        result = withheld(result, stop, lambda verdict: verdict.property in search.open)
        return replace(result, interrupted=result.interrupted or stop.cause is Cause.INTERRUPT), search.covered

    for name in _witnesses(request).intersection(search.open):
        result = _with_unknown_witness(result, name, search.covered[name])
    if search.open and search.obstacle:
        result = replace(result, notes=(*result.notes, search.obstacle))
    if search.lacked_memory:
        result = with_memory_note(result, request, "the search with more early timeouts")
    return result, search.covered


def _with_unknown_witness(result: Run, name: str, budget: int) -> Run:
    runs = f"no run with at most {plural(budget, 'early timeout')}"
    stop = Stop(Cause.INCONCLUSIVE, f"{runs} reaches such a state, but one with more may; give early_timeouts=")
    return withheld(result, stop, lambda verdict: verdict.property == name)


def _witnesses(request: Request) -> set[str]:
    return {prop.name for prop in request.selection.states if prop.is_witness}


def _has_few_states(result: Run) -> bool:
    return result.figures is not None and result.figures.complete and result.figures.states <= _FEW_STATES


def _holding_properties(request: Request, result: Run) -> list[str]:
    """Return those for which no run is known, though all were tried. A proof for every n is about any timing."""
    names = {NO_MODEL_ERROR.name, *(prop.name for prop in request.selection.states)}
    if _has_few_states(result):
        names |= {prop.name for prop, _ in request.selection.temporal}
    holding = (verdict for verdict in result.verdicts if _rules_out_runs(request, verdict))
    return [v.property for v in holding if v.property in names and v.extent.method is not Method.EVERY_N]


def _rules_out_runs(request: Request, verdict: Verdict) -> bool:
    return verdict.outcome is (Outcome.VIOLATED if verdict.property in _witnesses(request) else Outcome.HOLDS)


def _undecided_properties(request: Request, result: Run) -> list[str]:
    """Return the state properties that the engine could neither prove nor refute. A sample may still refute them."""
    names = {prop.name for prop in request.selection.states}
    unknown = (v for v in result.verdicts if v.cause in (Cause.INCONCLUSIVE, Cause.TIME, Cause.MEMORY))
    return [v.property for v in unknown if v.property in names and v.engine != EVERY_N]


def _may_fit(first: Run, budget: int) -> bool:
    """Return whether a search with this many early timeouts may end, to judge by the one with 1."""
    figures = first.figures
    return figures is None or (figures.complete and _MIN_GROWTH * (budget - 1) * figures.states <= _MAX_STATES)


class _Search:
    """The searches with larger budgets. ``open`` has the properties that hold so far, but not under any timing."""

    def __init__(self, request: Request, first: Run, ask: Ask, background: Background) -> None:
        self._request = request
        self._first = first
        self._ask_engine = ask
        self._background = background
        self._sized = first.model
        self.open = _holding_properties(request, first)
        self.obstacle = _TOO_LARGE
        """The note on why the open properties were only sampled."""
        self.decided: dict[str, Verdict] = {}
        self.covered = dict.fromkeys(self.open, FIRST_BUDGET)
        self.is_cut_short = False
        self.lacked_memory = False
        self.largest: Run | None = None
        """The complete search with the most early timeouts."""

    def run(self) -> None:
        """Raise ``GaveUp`` if not even the sample is taken."""
        if self._first.interrupted:
            raise Interrupted("interrupted")

        *searches, sample = further_questions(self._request.model)
        limited = as_search(self._request)
        try:
            for question in filter(self._is_worth_a_search, searches):
                self._ask(question, self._request_for(question, limited, self.open))
        except OutOfTime:  # the verdicts then name a smaller bound
            self.is_cut_short = True

        temporal = {prop.name for prop, _ in self._request.selection.temporal}
        self.open = [name for name in self.open if name not in temporal]
        if names := [*self.open, *_undecided_properties(self._request, self._first)]:
            self._ask(sample, as_sample(self._request_for(sample, self._request, names)))

    def _is_worth_a_search(self, question: TimingQuestion) -> bool:
        """An unlimited budget needs no counter, so it often has no more states than the smallest bound."""
        budget = FIRST_BUDGET + 1 if question.budget == UNLIMITED else question.budget
        return _may_fit(self._first, budget) and any(self.covered[name] == FIRST_BUDGET for name in self.open)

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
        self.is_cut_short |= found.lacked_resources
        self.lacked_memory |= ran_out_of_memory(found)
        if self.largest is None and found.figures is not None and found.figures.complete:
            self.largest = found
        for verdict in found.verdicts:
            self._take(verdict, question.budget)
        if self.open and deadline.remaining == 0:
            raise OutOfTime.after(deadline)
        if found.interrupted and deadline.remaining != 0:
            raise Interrupted("interrupted")

    def _take(self, verdict: Verdict, budget: int) -> None:
        name = verdict.property
        if verdict.overflow is not None:
            # Without a bound, the links of a model may fill faster than they empty. That is no error of the algorithm.
            if not verdict.overflow.size.is_open:
                self.obstacle = f"{_SAMPLED}, since in some of them {verdict.reason}"
            return
        if verdict.outcome is Outcome.MODEL_ERROR:
            self.obstacle = ""

        is_covered = name in self.open and _rules_out_runs(self._request, verdict)
        has_run = verdict.outcome is not Outcome.UNKNOWN and not _rules_out_runs(self._request, verdict)
        if has_run or is_covered:
            self.decided[name] = verdict
            self.covered[name] = budget
        if has_run or (is_covered and budget == UNLIMITED):
            with suppress(ValueError):  # a model error is reported even if it was not asked for
                self.open.remove(name)
