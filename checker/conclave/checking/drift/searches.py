"""The stand-ins for a model whose clocks drift, as a sequence of searches (``questions/search_sequence.py``).

Widened durations come first, and prove. Copies with fixed rates then supply what needs a real run: a counterexample,
a lower bound on the time without a leader, or a run that puts a proved property to the test.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake, UsageError
from conclave.checking.dispatch import dispatch
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import copy_model, variant_of, with_clocks
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers
from conclave.questions.follow_up import Ask, follow_up
from conclave.questions.search import sample
from conclave.questions.search_sequence import (
    Replay,
    SearchSequence,
    StandInSearch,
    may_be_vacuous,
    seems_vacuous,
)
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.semantics.traces.trace_text import join_with_and
from conclave.verdicts.decision import decide, has_run
from conclave.verdicts.evidence import Carries, Doubt, Relation, StandIn
from conclave.workers.log import asking_all, note_marks

WIDENED = StandIn(Relation.OVER_APPROXIMATION, confirms=Carries.PROBABILITY)
"""Only the scheduler gains choices, and a proof with probability 1 is about every scheduler."""
FIXED_RATES = StandIn(
    Relation.UNDER_APPROXIMATION,
    confirms=Carries.CTL | Carries.PROBABILITY | Carries.TIES,
    scope="at the clock rates that were tried",
)
"""Real clocks may keep their rates forever, so another rate is no way out of a dead end or a trap."""
_WITHOUT_STALLS = StandIn(Relation.UNDER_APPROXIMATION)

_NEEDS_A_RUN = Stop(
    Cause.UNSUPPORTED,
    "this CTL formula asks which runs exist, and durations that are widened by the drift have too many; "
    "state it with @reachable, or with eventually",
)
_NEEDS_CHANCE = Stop(
    Cause.UNSUPPORTED,
    with_remedies(
        "no violation if ties stop, but single ticks do not show that chance stops them whatever the drift",
        "use the default engine without resolution=",
        "widen the range of the random timeouts",
    ),
)
_TOO_MANY_STATES = Stop(
    Cause.INCONCLUSIVE,
    with_remedies(
        "durations that are widened by the drift give no proof, and the search for a real run has too many states",
        "try fewer nodes",
    ),
)
_SHORT_SEARCH, _ = budgets.FIXED_RATES_STATES


class DriftSearches:
    """Makes the searches for one request, of which the first is ``widened``. ``check`` takes a copy to its verdicts."""

    def __init__(self, request: Request, engine: str, check: Ask) -> None:
        self._request = request
        self._engine = engine
        self._check = check
        self.sequence = SearchSequence(request)
        self._unfinished: list[Model] = []
        """The copies with fixed rates that have had too many states in the last round."""

    def run_all(self, searches: Iterable[StandInSearch]) -> Run:
        """Return what is known about real clocks after these searches."""
        result = self.sequence.run_all(self._noting_marks(searches))
        if self._unfinished and self.sequence.stop is None:
            result = decide(result, [Doubt(self.sequence.wanted(self.is_suspect), _TOO_MANY_STATES)])
        if untested := self.sequence.wanted(lambda verdict: verdict.may_be_vacuous and not verdict.vacuous):
            note = f"{join_with_and(untested)} may hold only vacuously: no search with fixed clock rates has ended"
            result = decide(result, [note])
        return note_marks(result, self._last_question)

    def _noting_marks(self, searches: Iterable[StandInSearch]) -> Iterator[StandInSearch]:
        for search in searches:
            yield search
            self.sequence.note_marks(self._last_question)

    @property
    def _last_question(self) -> str:
        return "fixed rates" if len(self.sequence.results) > 1 else "widened durations"

    @property
    def suspects(self) -> list[Verdict]:
        """The runs of widened durations, for the properties that are still undecided."""
        widened = self.sequence.results[0]
        found = widened.with_traces
        if has_drifting_timers(self._request.model):  # the interpreter cannot follow a path of widened phases
            found += [v for v in widened.verdicts if v.cause is Cause.INCONCLUSIVE and v.trace is None]
        return [verdict for verdict in found if not self.sequence.result.verdict(verdict.property).is_final]

    def is_suspect(self, verdict: Verdict) -> bool:
        return any(suspect.property == verdict.property for suspect in self.suspects)

    def widened(self, model: Model, border: Stop, replay: Replay | None = None) -> StandInSearch:
        """Return the search of a copy with widened durations. A run that does not replay is unknown, by ``border``."""

        def explain(verdict: Verdict, missing: Carries) -> Stop:
            if has_run(verdict):
                return border
            return _NEEDS_A_RUN if Carries.CTL in missing else _NEEDS_CHANCE

        def retitled(found: Run) -> Run:
            return replace(
                found, model=with_clocks(found.model, None), parameters=shown_parameters(self._request.model)
            )

        def search(request: Request) -> Run:
            return retitled(self._check(request.about(model).revising_partial_results(retitled), self._engine))

        return StandInSearch(replace(WIDENED, explain=explain), search, replay=replay)

    def refuting(self, models: Iterable[Model], replay: Replay) -> Iterator[StandInSearch]:
        """Yield searches of copies with fixed rates. Each gets a short search before any gets a long one."""
        make_search = partial(
            StandInSearch, FIXED_RATES, wants=self.is_suspect, replay=partial(self._unless_new_doubt, replay)
        )
        if not self.suspects:
            return
        for max_states in budgets.FIXED_RATES_STATES:
            limit = min(max_states, self._request.tactics.max_states or max_states)
            self._unfinished = []
            for model in models:
                yield make_search(partial(self._search, model, limit))
                if self._was_too_large():
                    self._unfinished.append(model)
                    yield make_search(partial(self._sample, model))
                if not self.suspects:
                    return
            models = self._unfinished

    def lacks_failover(self, verdict: Verdict) -> bool:
        """Return whether widened durations have a time without a leader that is no upper bound."""
        if not verdict.is_proof or verdict.failover is not None:
            return False
        return self.sequence.results[0].verdict(verdict.property).failover is not None

    def measuring(self, model: Model, replay: Replay) -> StandInSearch:
        """Return the search for a lower bound on that time, in a copy whose runs are real."""
        search = partial(self._search, model, _SHORT_SEARCH)
        return StandInSearch(FIXED_RATES, search, self.lacks_failover, partial(_unless_doubt, replay))

    def testing_vacuity(self, models: Iterable[Model], replay: Replay) -> Iterator[StandInSearch]:
        """Yield searches of copies whose runs are real, until these put each proved property to the test."""
        if self._request.question.is_follow_up or not self.sequence.wanted(may_be_vacuous):
            return
        make_search = partial(StandInSearch, wants=may_be_vacuous, replay=partial(_unless_doubt, replay))
        for number, model in enumerate(models):
            if (timely := self._without_stalls(model)) is not None:
                yield make_search(_WITHOUT_STALLS, partial(self._search, timely, _SHORT_SEARCH))
            yield make_search(FIXED_RATES, partial(self._search, model, _SHORT_SEARCH))
            # The proof may cover wider limits. Each search of these takes the whole work for widening.
            if number == 0 and self.sequence.results[-1].bounded:
                yield make_search(FIXED_RATES, partial(self._search_wider, model), wants=seems_vacuous)
            # Clocks that drift apart have even more states.
            if not self.sequence.wanted(may_be_vacuous) or not self.sequence.results[-1].is_complete:
                return

    def _without_stalls(self, model: Model) -> Model | None:
        """Return a copy without stalls, if a short search would hardly end with them."""
        figures = self.sequence.result.figures
        if figures is not None and figures.states > _SHORT_SEARCH and model.parameters.get(SLOW_LINKS):
            with suppress(UsageError, ModelMistake):
                return copy_model(model, parameters={SLOW_LINKS: 0})
        return None

    def _was_too_large(self) -> bool:
        found = self.sequence.results[-1]
        causes = {verdict.cause for verdict in found.verdicts if self.is_suspect(verdict)}
        return not found.is_complete and not causes.isdisjoint([Cause.NOT_NEEDED, Cause.MEMORY])

    def _unless_new_doubt(self, replay: Replay, verdict: Verdict) -> Verdict | None:
        """A mere doubt would end the search for the violation that widened durations have."""
        suspect = self.sequence.results[0].verdict(verdict.property)
        return replay(verdict) if has_run(verdict) or not has_run(suspect) else None

    def _search(self, model: Model, max_states: int, request: Request) -> Run:
        with asking_all("fixed rates"):
            return self._check(self._with_limits_of_widened(model, max_states, request), EXPLORER)

    def _search_wider(self, model: Model, request: Request) -> Run:
        limited = self._with_limits_of_widened(model, _SHORT_SEARCH, request)
        with asking_all("fixed rates"):
            return self._check(_with_widening_of(request, limited), EXPLORER)

    def _sample(self, model: Model, request: Request) -> Run:
        with asking_all("fixed rates"):
            return sample(dispatch, self._with_limits_of_widened(model, None, request))

    def _with_limits_of_widened(self, model: Model, max_states: int | None, request: Request) -> Request:
        widened = self.sequence.results[0]
        suspects = [verdict for verdict in self.suspects if verdict.property in request.properties]
        stall = max((variant_of(v.trace.model).extra_stall for v in suspects if v.trace is not None), default=0)
        with suppress(UsageError):
            variant = replace(variant_of(model), extra_stall=stall)
            copy = copy_model(model, sizes=size_overrides(widened.model), variant=variant)
            model = model if timing_of(copy).too_long else copy
        limited = follow_up(request, model, request.properties, max_states)
        if any(verdict.needs_wider_limits or verdict.widening > 1 for verdict in suspects):
            limited = _with_widening_of(request, limited)
        return limited.with_question(is_follow_up=False).with_listener(on_progress=request.listener.on_progress)


def _with_widening_of(request: Request, limited: Request) -> Request:
    widened = limited.with_question(wider=request.question.wider)
    return widened.with_tactics(widening_seconds=request.tactics.widening_seconds)


def _unless_doubt(replay: Replay, verdict: Verdict) -> Verdict | None:
    """Only a real run overturns a proof."""
    return replay(verdict) if has_run(verdict) else None
