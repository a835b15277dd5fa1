"""The explorer's second phase: temporal properties, cost bounds and probabilities on the finished state graph.

``analyze_graph`` builds the graph, evaluates the atoms of all formulas in one pass, and decides each property
(``answers/temporal.py``). After a search with symmetry reduction, it tries the quotient graph first, and searches
all states only for the properties that this leaves open. After a search on a cluster, it searches again on this
machine. Each finding is stored as soon as it is known, so that a limit or Ctrl-C makes only the rest *unknown*.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from conclave.base.budgets import IN_PASSING_STATES
from conclave.base.deadline import Cause, GaveUp, cancel_alarm
from conclave.base.errors import ModelFault
from conclave.base.work import GRAPH_EDGE, is_metered, spend
from conclave.checking.answers.states import stop_reason, verdict_builder_for
from conclave.checking.answers.temporal import evaluate_all, temporal_verdict, unreached_goal_note
from conclave.checking.further.changing_leaders import lasting_recovery
from conclave.engines.audit.by_coverage import audit_atoms
from conclave.engines.liveness.run_graph import RunGraph, memory_after_graph
from conclave.engines.search.exploration import Exploration, explore
from conclave.questions.spurious import unless_spurious
from conclave.questions.unknown import SMALLER, stop_with_remedy
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.results.probabilistic_results import Unfinished
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.random_loops import random_rules_in_loop

if TYPE_CHECKING:
    from conclave.language.formulas.formula import Formula
    from conclave.language.properties import TemporalProperty
    from conclave.semantics.results.costs import Cost
    from conclave.semantics.results.probabilistic_results import Average, Chances


def analyze_graph(
    exploration: Exploration, result: Run, bounds: bool, get_chances: Callable[[RunGraph], Chances] | None
) -> Run:
    """Add the verdicts on temporal properties to ``result``, and costs and probabilities if requested.

    ``get_chances`` computes the probabilities, or is None. Anything that an incomplete search, the memory limit, the
    deadline or Ctrl-C prevents is reported as unknown.
    """
    analysis = _GraphAnalysis(exploration, result, bounds, get_chances)
    analysis.run()
    return analysis.result()


class _GraphAnalysis:
    """The findings on one graph. They are kept in attributes so that they survive an exception at any point."""

    def __init__(
        self, exploration: Exploration, result: Run, bounds: bool, get_chances: Callable[[RunGraph], Chances] | None
    ) -> None:
        self._exploration = exploration
        self._of_states = result
        self._wants_bounds = bounds
        self._get_chances = get_chances
        self._builder = verdict_builder_for(exploration)
        self._temporal = exploration.request.selection.temporal

        self._verdicts: dict[str, Verdict] = {}
        self._costs: tuple[Cost, ...] = ()
        self._mean: Average | None = None
        self._chances: Chances | None = None
        self._lasting_leader: Verdict | None = None
        self._notes: list[str] = []
        self._known_so_far = ""

        self._interrupted = result.interrupted
        self._stopped = _obstacle_to_analysis(exploration, result)

    def run(self) -> None:
        """Decide as much as the limits allow, and record what stopped the rest."""
        try:
            if not self._stopped:
                self._pay_for_graph()
                self._obtain_full_search()
            if not self._stopped:
                self._analyze_full_graph()
        except MemoryError as problem:
            self._stopped = _stop_for_memory(problem)
        except ModelFault as error:
            self._stopped = Stop(Cause.MODEL_ERROR, error.problem)
        except GaveUp:
            if not self._exploration.is_out_of_time:
                raise
            self._stopped = _stop_reason(self._exploration)
        except (KeyboardInterrupt, Unfinished) as end:
            self._interrupted = self._exploration.request.deadline.is_ctrl_c()
            self._known_so_far = str(end)
            self._stopped = _stop_reason(self._exploration)

        if self._exploration.is_out_of_time:
            cancel_alarm()  # it must not interrupt the report of what is decided

    def result(self) -> Run:
        verdicts = self._verdicts
        notes = [*self._of_states.notes, *self._notes]
        if self._stopped:
            unknown = {prop.name: self._builder.unknown(prop, self._stopped) for prop, _ in self._temporal}
            verdicts = unknown | verdicts
            notes += self._notes_on_missing_figures(self._stopped.reason)
        if self._costs and self._builder.extent.horizon:
            from conclave.semantics.results.costs import COUNTED_TO_HORIZON

            notes.append(COUNTED_TO_HORIZON)

        return replace(
            self._of_states,
            verdicts=(*self._of_states.verdicts, *(verdicts[prop.name] for prop, _ in self._temporal)),
            costs=self._costs,
            mean_messages=self._mean,
            chances=self._chances,
            lasting_leader=self._lasting_leader,
            notes=tuple(notes),
            interrupted=self._interrupted,
        )

    def _pay_for_graph(self) -> None:
        """Charge the analysis beforehand, so that one which the budget cannot afford does not begin."""
        if is_metered():
            passes = 1 + len(self._temporal)
            spend(GRAPH_EDGE, passes * self._exploration.all_in_memory.transitions)
            self._exploration.request.deadline.check_time()

    def _obtain_full_search(self) -> None:
        """Search again if the graph needs states that symmetry has merged, or that other machines hold."""
        if self._exploration.is_reduced:
            # The quotient is smaller, so the full graph is built only for what it leaves open.
            self._decide_on_quotient()
            remaining = [prop.name for prop, _ in self._temporal if prop.name not in self._verdicts]
            if remaining:
                self._search_again(f"all states were searched one by one for {' and '.join(remaining)}")
        elif self._exploration.search.is_remote:
            self._search_again("what runs do was decided on this machine, which searched all states again")

    def _decide_on_quotient(self) -> None:
        from conclave.engines.liveness.symmetry.quotient_graph import QuotientGraph
        from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph

        with suppress(NeedsFullGraph, MemoryError):
            runs = QuotientGraph(self._exploration)
            with suppress(NeedsFullGraph):  # only the properties with a faulty predicate need all states
                evaluate_all(runs, self._temporal)
            audit_atoms(self._exploration)
            for prop, formula in self._temporal:
                with suppress(NeedsFullGraph):
                    self._decide(runs, prop, formula)

    def _decide(self, runs: RunGraph, prop: TemporalProperty, formula: Formula) -> None:
        decide = partial(temporal_verdict, runs, prop, formula, self._builder)
        verdict = unless_spurious(runs.exploration.system, self._builder, prop, decide)
        if verdict.outcome is Outcome.HOLDS and (note := unreached_goal_note(runs, prop, formula)):
            self._notes.append(note)
        self._verdicts[prop.name] = verdict

    def _search_again(self, note: str) -> None:
        self._exploration = _explore_unreduced(self._exploration)
        self._interrupted = self._exploration.interrupted
        self._builder = verdict_builder_for(self._exploration)
        self._stopped = stop_reason(self._exploration)
        if not self._stopped:
            self._notes.append(note)

    def _analyze_full_graph(self) -> None:
        pending = [(prop, formula) for prop, formula in self._temporal if prop.name not in self._verdicts]
        if not pending and not self._wants_bounds and self._get_chances is None:
            return

        runs = RunGraph(self._exploration)
        evaluate_all(runs, pending)
        audit_atoms(self._exploration)

        for prop, formula in pending:
            try:
                self._decide(runs, prop, formula)
            except MemoryError as problem:  # the next formula may need less
                self._verdicts[prop.name] = self._builder.unknown(prop, _stop_for_memory(problem))

        self._compute_figures(runs)
        if self._may_ask_in_passing():
            self._decide_lasting_leader(runs)

    def _may_ask_in_passing(self) -> bool:
        """Return whether the graph can answer a further question exactly, and without delaying the user's."""
        exploration = self._exploration
        system = exploration.system
        has_all_runs = not (system.reduction or system.ignored or system.gaps or self._builder.extent.horizon)
        is_compiled = isinstance(exploration.native, NativeSystem) and Traits.of(system.model).has_editable_rules
        has_figures = self._wants_bounds or self._get_chances is not None
        is_cheap = exploration.search.states <= IN_PASSING_STATES and not is_metered()
        return has_all_runs and is_compiled and is_cheap and not has_figures

    def _decide_lasting_leader(self, runs: RunGraph) -> None:
        """Spare ``further/changing_leaders.py`` its own compilation and search."""
        if "recovery" not in self._verdicts or not self._verdicts["recovery"].is_proof:
            return
        for prop, formula in lasting_recovery(self._exploration.request):
            evaluate_all(runs, [(prop, formula)])
            audit_atoms(self._exploration)
            decide = partial(temporal_verdict, runs, prop, formula, self._builder)
            self._lasting_leader = unless_spurious(self._exploration.system, self._builder, prop, decide)

    def _compute_figures(self, runs: RunGraph) -> None:
        if self._wants_bounds:
            from conclave.checking.quantitative.message_bounds import compute_costs

            self._costs = compute_costs(runs)

        if self._get_chances is not None:
            self._chances = self._get_chances(runs)
        elif any(random_rules_in_loop(verdict.trace) for verdict in self._verdicts.values()):
            # A lasso of a randomized algorithm may have probability 0, which the user should know.
            from conclave.checking.quantitative.probabilities import almost_sure_notes

            verdicts = self._verdicts
            unlucky = [(p, formula) for p, formula in self._temporal if random_rules_in_loop(verdicts[p.name].trace)]
            self._notes += almost_sure_notes(runs, unlucky)

        if self._wants_bounds and any(p.is_random for rule in runs.model.rules for p in rule.parameters):
            from conclave.checking.quantitative.probabilities import mean_messages

            self._mean = mean_messages(runs)

    def _notes_on_missing_figures(self, reason: str) -> list[str]:
        notes = []
        if self._wants_bounds:
            missing = "the mean of messages is not known" if self._costs else "messages and steps were not counted"
            notes.append(f"{missing}: {reason}")
        if self._get_chances is not None:
            if self._known_so_far:
                notes.append(f"{reason}; known so far: {self._known_so_far}")
            else:
                notes.append(f"nothing is known of probabilities: {reason}")
        return notes


def _obstacle_to_analysis(exploration: Exploration, result: Run) -> Stop | None:
    """Return why the graph cannot be analyzed at all, or None."""
    # The verdict on model errors has the reason already. Computing its advice again takes time, which may be up.
    on_errors = result.verdicts[0]
    if on_errors.cause:
        return Stop(on_errors.cause, on_errors.reason)

    stopped = stop_reason(exploration)
    if not stopped and result.interrupted:
        return _stop_reason(exploration)
    return stopped


def _explore_unreduced(exploration: Exploration) -> Exploration:
    """Search again, locally and without symmetry. Raise ``MemoryError`` at once if the graph will not fit."""
    search = exploration.search
    request = exploration.request
    memory_after_graph(search.states, search.transitions, search.memory, request.memory)
    # The first search still holds its memory, unless that is on other machines.
    in_use = 0 if search.is_remote else search.memory
    request = request.with_resources(memory=request.memory - in_use)
    return explore(request, exploration.properties, for_graph=True, system=exploration.compiled.system)


def _stop_reason(exploration: Exploration) -> Stop:
    if exploration.is_out_of_time:
        return stop_with_remedy(Cause.TIME, "out of time after all states were found")
    return stop_with_remedy(Cause.INTERRUPT, "interrupted after all states were found")


def _stop_for_memory(problem: MemoryError) -> Stop:
    return stop_with_remedy(Cause.MEMORY, f"out of memory: {problem}", SMALLER)
