"""Small searches of a model with fewer faults, which show whether a counterexample needs all of its own."""

from collections.abc import Sequence
from contextlib import suppress

from conclave.base import budgets
from conclave.base.deadline import Deadline, GaveUp, interruptible
from conclave.base.errors import ConclaveError
from conclave.base.stack import call_on_large_stack
from conclave.base.work import Allowance, spending
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.checking.settled_start import from_settled
from conclave.explaining.shrinking.changes import Change
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.prepared import Prepared, preparing
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.memory_limit import default_memory
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Verdict
from conclave.workers.log import recording

_MEMORY = 256 << 20


class VariantSearch:
    """Searches each variant once, for all of the named properties, in at most ``seconds`` altogether.

    has_only_runs: the check has compiled nothing, so the variants get only runs on the tables, too.
    """

    def __init__(
        self, model: Model, names: Sequence[str], seconds: float, is_settled: bool = False, has_only_runs: bool = False
    ) -> None:
        self.model = model
        self.has_only_runs = has_only_runs
        self.is_settled = is_settled
        self.deadline = Deadline(seconds)
        self._names = names
        self._is_compiled = Traits.of(model).has_compiled_steps
        is_timed = self._is_compiled and timing_of(model).has_durations
        work = budgets.TIMED_SHRINKING_WORK if is_timed else budgets.SHRINKING_WORK
        self._allowance = Allowance(work, "the search for a simpler counterexample")
        self._trial_allowance = Allowance(budgets.TIMING_TRIAL_WORK, "the trial with better timing")
        self._nodes_allowance = Allowance(budgets.FEWER_NODES_WORK, "the search for a shorter lasso")
        self._is_large = False
        self._results: dict[tuple[Change, str], Sequence[Verdict]] = {}
        self.proofs: dict[tuple[Change, str], Verdict] = {}
        """What whole checks of variants have proved already, by property."""
        self._passed: dict[tuple[Change, str], int] = {}
        self._prepared = Prepared()
        """A whole check repeats the search that has proposed its variant, but not the compilation."""

    def verdict(self, variant: Change, name: str, is_smallest: bool = False) -> Verdict | None:
        """Return the verdict on a property of a variant; None if the limits or the model allow no search.

        Once a variant has had too many states, the others probably do too, and get only random runs. The one that
        ``is_smallest``, without any fault, is searched all the same.
        """
        if (variant, name) in self.proofs:
            return self.proofs[variant, name]
        if is_smallest or not self._is_large or (variant, EXPLORER) in self._results:
            found = self._ask(variant, EXPLORER, name)
            if found is None or found.is_final:
                return found
            self._is_large = True
        return self._ask(variant, SIMULATE, name) if self._is_compiled and not self.is_settled else None

    def passed_runs(self, variant: Change, name: str) -> int:
        """Return how many runs on the tables of a variant have found no violation, if none has found one."""
        return self._passed.get((variant, name), 0)

    def with_nodes(self, nodes: int, name: str) -> Verdict | None:
        """Return the verdict for another number of nodes. These searches have a budget of their own."""
        if self.deadline.is_over or self._nodes_allowance.is_spent():
            return None
        verdicts = self._search(Change((("n", nodes),)), EXPLORER, [name], self._nodes_allowance)
        return next((verdict for verdict in verdicts if verdict.property == name), None)

    def proof(self, variant: Change, name: str) -> Verdict | None:
        """Return the verdict of a whole check, if the property holds in a variant.

        One search knows neither all limits of its proof nor the runs beyond them, so it only rules variants out.
        """
        found = self.verdict(variant, name)
        if found is None or not found.is_proof:
            return None
        if (variant, name) in self.proofs:
            return found
        with (
            suppress(ConclaveError, GaveUp),
            interruptible(self.deadline),
            spending(self._trial_allowance, self.deadline.remaining) as deadline,
            preparing(self._prepared),
            recording(),  # its searches are no questions of the plan
        ):
            request = Request(
                variant.bind(self.model),
                properties=[name],
                memory=min(default_memory(), _MEMORY),
                deadline=deadline,
                threads=1,
                is_bounded=True,
                is_settled=self.is_settled,
                widening_seconds=0,
                max_states=budgets.TRIAL_STATES,
            )
            result = run_engine(request)
            self.deadline.is_interrupted |= result.interrupted and deadline.is_ctrl_c()
            proofs = (verdict for verdict in result.verdicts if verdict.property == name and verdict.is_proof)
            return None if deadline.is_over else next(proofs, None)
        return None

    def _ask(self, variant: Change, engine: str, name: str) -> Verdict | None:
        key = variant, engine
        has_time = not self.deadline.is_over and not self.deadline.is_interrupted and not self._allowance.is_spent()
        if key not in self._results and len(self._results) < budgets.SHRINKING_SEARCHES and has_time:
            self._results[key] = self._search(variant, engine, self._names, self._allowance)
        return next((verdict for verdict in self._results.get(key, ()) if verdict.property == name), None)

    def _search(self, variant: Change, engine: str, names: Sequence[str], allowance: Allowance) -> Sequence[Verdict]:
        with (
            suppress(ConclaveError, GaveUp),  # a model need not accept the variant
            interruptible(self.deadline),
            spending(allowance, self.deadline.remaining) as deadline,
            preparing(self._prepared),
        ):
            request = Request(
                variant.bind(self.model),
                properties=names,
                memory=min(default_memory(), _MEMORY),
                deadline=deadline,
                threads=1,
                options={RUNS.name: budgets.SHRINKING_RUNS} if engine == SIMULATE else {},
                is_bounded=True,
                max_states=budgets.SHRINKING_STATES if self._is_compiled else budgets.SHRINKING_STATES_OF_ACTORS,
            )
            if (engine == SIMULATE or self.has_only_runs) and not self.is_settled:
                found = self._on_tables(variant, request)
                if found is not None or self.has_only_runs:
                    return found or ()
            request = from_settled(request) if self.is_settled else request
            result = call_on_large_stack(lambda: dispatch(request, engine))
            self.deadline.is_interrupted |= result.interrupted and deadline.is_ctrl_c()
            return result.verdicts
        return ()

    def _on_tables(self, variant: Change, request: Request) -> list[Verdict] | None:
        if not timing_of(request.model).has_durations:
            return None
        from conclave.refuting.table_runs.table_runs import TableRuns, Unfit

        with suppress(Unfit):
            runs = TableRuns(request)
            found = [*runs.verdicts(budgets.TABLE_TRIAL_WORK, reports_errors=True)]
            self._passed |= {(variant, name): runs.passed(name) for name in request.properties}
            return found
        return None
