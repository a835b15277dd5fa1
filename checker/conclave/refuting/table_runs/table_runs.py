"""``TableRuns``: takes random runs on the tables, and yields the verdicts that the interpreter confirms.

The runs are seeded and limited by work, so they are the same on every machine.
"""

import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial
from random import Random

from conclave.base import budgets
from conclave.base.coroutine import end_turn
from conclave.base.deadline import check_deadlines
from conclave.base.work import Tally, spending
from conclave.engines.tables.layout import Unfit as Unfit
from conclave.engines.tables.layout import layout_of
from conclave.engines.tables.tables import Letter, Local, NodeTables
from conclave.language.data.sizes import INITIAL_SIZE, INT_SIZE, NEGATIVE_INT_SIZE
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.lifted.lifting import lift
from conclave.refuting.first_runs.refuting import invariants_of, predicates_in, refutable_claims
from conclave.refuting.table_runs.confirming import as_saved, confirmed, proved
from conclave.refuting.table_runs.observations import Observations, Position
from conclave.refuting.table_runs.runs import Ending, Simulation, TableRun
from conclave.refuting.table_runs.schedules import Schedule, Schedules
from conclave.refuting.table_runs.shrinking import Shrinker
from conclave.refuting.table_runs.steps import named_run
from conclave.semantics.compiler.checks import may_interpret_first
from conclave.semantics.compiler.size_limits import has_many_cells, too_many_initial
from conclave.semantics.interpreter.number_slots import ints_in
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.results.weaker import Trial, TrialKind
from conclave.semantics.traces.widened_model import embed_state
from conclave.workers.log import new_entry, record

TABLES = "tables"
"""What ``--plan`` calls the engine."""

_STARTS = 24
"""So many initial states are drawn. More would share fewer entries."""
_ROUNDS_BEFORE_PROOF = 40
"""A count that ends, such as that of retries, mostly does so sooner."""
_RUNS_OF_A_TURN = 16
_MAX_ENTRIES = 200_000
"""About 100 MB."""


class TableRuns:
    """The runs for one request. The constructor and ``verdicts`` raise ``Unfit``."""

    def __init__(self, request: Request, seed: int = 0) -> None:
        model = request.model
        if not Traits.of(model).has_editable_rules:
            raise Unfit("the model has no rules of its own")
        layout_of(model)  # so that a model without tables is spared its lifted copy
        if has_many_cells(model) or too_many_initial(model) or (lifted := lift(model, {})) is None:
            raise Unfit("the model is too large")
        if not may_interpret_first(model, predicates_in(request)):
            raise Unfit("the model has code that only the compiler may judge")

        self.runs = 0
        self.steps = 0
        self.longest_run = 0
        self.has_leader = False
        self._has_model_error = False
        self.unproved: set[str] = set()
        """The properties that a loop with growing numbers may violate, though no proof has shown it."""
        self.tables = NodeTables(lifted)
        self._request = request
        self._random = Random(seed)
        self._invariants = invariants_of(request)
        self._claims = refutable_claims(request)
        self._open = {prop.name for prop in self._invariants} | {prop.name for prop, _ in self._claims}
        self._observations = Observations(self.tables, self._invariants, [formula for _, formula in self._claims])
        drawn = dict.fromkeys(random_initial_state(model, self._random) for _ in range(_STARTS))
        self._initial = [embed_state(model, lifted, state) for state in drawn]
        self._simulation = Simulation(self.tables, self._observations, [*map(self.tables.start, self._initial)])
        self._schedules = Schedules(lifted, self.tables.layout, self._random)
        self._work = Tally()
        self._patient_steps = 0
        self._suspects = Counter[str]()
        self._passed = defaultdict[str, Counter[TrialKind]](Counter)
        self._settled: set[Local | Letter] = set()
        """The parts of the runs that have closed a loop without a fault."""
        self._longest_queue = 0

    @property
    def open(self) -> set[str]:
        """The properties that a run may still refute."""
        return set(self._open)

    @property
    def open_claims(self) -> tuple[str, ...]:
        """Those of them that are temporal."""
        return tuple(prop.name for prop, _ in self._claims if prop.name in self._open)

    @property
    def is_finished(self) -> bool:
        return not self._open or self.tables.entry_count >= _MAX_ENTRIES

    def skip(self, names: Iterable[str]) -> None:
        """Look no further for violations of these properties."""
        self._open -= {*names}
        self._observations.watched = sum(1 << k for k, prop in enumerate(self._invariants) if prop.name in self._open)

    def verdicts(self, work: float, reports_errors: bool = False) -> Iterator[Verdict]:
        """Yield what runs with so much work refute, in nominal seconds. A model error ends them."""
        for run, names in self._runs(work):
            if run.ending is Ending.MODEL_ERROR and not reports_errors:
                continue
            for name in [NO_MODEL_ERROR.name] if run.ending is Ending.MODEL_ERROR else names:
                # Once the interpreter has rejected a run, it sees ever fewer.
                self._suspects[name] += 1
                if self._suspects[name].bit_count() == 1 and (verdict := self._verdict(run, name)) is not None:
                    self.skip(self._open if verdict.outcome is Outcome.MODEL_ERROR else [name])
                    yield verdict

    def logged_verdicts(self, work: float) -> Iterator[Verdict]:
        """Like ``verdicts``, with model errors. Each gets a row in ``--plan``."""
        before = self.steps
        began = time.perf_counter()
        for verdict in self.verdicts(work, reports_errors=True):
            entry = replace(new_entry(TABLES, self._request.model), unit="step", answer=f"1 {verdict.sign}")
            record(replace(entry, states=self.steps - before, seconds=time.perf_counter() - began))
            yield verdict

    def suspects(self, work: float) -> set[str]:
        """Return the properties that such runs violate. No run is replayed, so this is good only for saving work."""
        found: set[str] = set()
        for run, names in self._runs(work):
            found.update(() if run.ending is Ending.GROWING_LOOP else names)
            self.skip(found)
        return found

    def meets_model_error(self, work: float) -> bool:
        """Return whether a run has met one, or further runs do. These go on where a violation would have ended them."""
        end = self._work.spent + work
        while not self._has_model_error and self._work.spent < end:
            check_deadlines()
            with spending(self._work):
                self._note(self._next_run(), [])
        return self._has_model_error

    def trials(self) -> dict[str, Trial]:
        """Return for each property the runs with a stall; without any, those with a fault; without any, all."""
        kinds = {name: next(filter(counts.get, TrialKind)) for name, counts in self._passed.items()}
        return {name: Trial(kind, self._passed[name][kind]) for name, kind in kinds.items()}

    def passed(self, name: str) -> int:
        """Return how many runs have tested a property in vain; 0 if any has seemed to violate it."""
        return 0 if self._suspects[name] or self._has_model_error else self._passed[name].total()

    def used_sizes(self) -> dict[str, int]:
        """Return how much of the links the runs without faults have used, of ``int``, and of each ``while`` loop.

        Numbers that may grow forever are left out. The smaller their size, the sooner a search notices that.
        """
        nodes = len(self.tables.layout.cells)
        highest = nodes if nodes > INITIAL_SIZE else 0
        small = [number for number in self._ints(self.tables.locals.values()) if -INITIAL_SIZE <= number <= highest]
        sizes = _sizes_for([*small, *self._ints(self._settled)], self._longest_queue, self.tables)
        return sizes | self.tables.confinement.loop_counts.needed

    # The runs.

    def _runs(self, work: float) -> Iterator[tuple[TableRun, list[str]]]:
        """Yield each with the open properties that it violates."""
        end = self._work.spent + work
        while not self.is_finished and self._work.spent < end:
            check_deadlines()
            with spending(self._work):
                run = self._next_run()
                names = [*self._violated_by(run)]
            self._note(run, names)
            yield run, names
            if self.runs % _RUNS_OF_A_TURN == 0:
                end_turn()

    def _next_run(self) -> TableRun:
        """Runs that wait long for their loop get half of the steps."""
        seeks_loop = bool(self.open_claims)
        is_patient = seeks_loop and 2 * self._patient_steps < self.steps
        run = self._simulation.run(self._schedules.draw(is_patient), self._observations.watched, seeks_loop)
        self._patient_steps += len(run.steps) * is_patient
        return run

    def _violated_by(self, run: TableRun) -> Iterator[str]:
        names = [*(prop.name for prop in self._invariants), *(prop.name for prop, _ in self._claims)]
        return (name for name in names if name in self._open and self._violates(run, name))

    def _violates(self, run: TableRun, name: str) -> bool:
        if run.ending is Ending.MODEL_ERROR:
            return name == NO_MODEL_ERROR.name
        if run.ending is Ending.BAD_STATE:
            return any(run.last.broken >> k & 1 for k, prop in enumerate(self._invariants) if prop.name == name)
        number = next((k for k, (prop, _) in enumerate(self._claims) if prop.name == name), None)
        if number is None or not run.has_loop:
            return False

        loop = _positions(run, run.loop_start, run.loop_end) or [(run.last, None)]
        if not self._observations.violates(number, partial(_positions, run, 0, run.loop_start), loop):
            return False
        # Only a search can tell whether chance ends such a loop.
        named = named_run(self.tables, run)
        return not named.has_tie and not (named.has_draw and self._claims[number][0].is_almost_sure)

    def _note(self, run: TableRun, violated: list[str]) -> None:
        self.runs += 1
        self.steps += len(run.steps)
        self.longest_run = max(self.longest_run, len(run.steps))
        if not self.has_leader:
            self.has_leader = any(map(self._observations.leaders, {run.last, *(taken[-1] for taken in run.steps)}))
        self._has_model_error |= run.ending is Ending.MODEL_ERROR or self._observations.has_failed
        if not run.faults and run.ending is not Ending.FLOOD:
            self._longest_queue = max(self._longest_queue, run.longest_queue)
        if not run.faults and run.ending is Ending.LOOP:
            self._settled.update(_parts_of(run))

        kind = TrialKind.RUNS_WITH_FAULT if run.faults else TrialKind.RUNS_WITHOUT_FAULT
        tested = [prop.name for prop in (NO_MODEL_ERROR, *self._invariants)] * (run.ending is not Ending.MODEL_ERROR)
        tested += [prop.name for prop, _ in self._claims] * run.has_loop
        for name in tested:
            if name not in violated and (name in self._open or name == NO_MODEL_ERROR.name):
                self._passed[name][TrialKind.RUNS_WITH_STALL if run.stalls else kind] += 1

    def _ints(self, parts: Iterable[Local | Letter]) -> set[int]:
        return {n for part in parts for typ, value in self.tables.typed_values(part) for n in ints_in(typ, value)}

    # A counterexample.

    def _verdict(self, run: TableRun, name: str) -> Verdict | None:
        if run.ending is Ending.GROWING_LOOP:
            longer = run.schedule._replace(rounds=_ROUNDS_BEFORE_PROOF, patience=len(run.steps) * _ROUNDS_BEFORE_PROOF)
            if self._attempt(name, longer, longer.calm + longer.patience) is None:
                self._suspects[name] -= 1
                return None

        shrinking = Tally()
        with spending(shrinking):
            shrinker = Shrinker(self.tables.layout, self._schedules, self._random, partial(self._attempt, name))
            # A loop mostly does without a stall, and its replay is too slow to find that out later.
            timely = run
            if run.has_loop:
                timely = shrinker.without_stalls(run, lambda: shrinking.spent > budgets.TABLE_TRIAL_WORK)
            end = shrinking.spent + budgets.TABLE_SHRINKING_WORK
            smaller = shrinker.shrink(timely, lambda: shrinking.spent > end)
        # Shrinking may slip into a run that only the interpreter rejects.
        verdict = self._replayed(smaller, name)
        if verdict is None and smaller is not run:
            verdict = self._replayed(run, name)
        if verdict is None and run.ending is Ending.GROWING_LOOP:
            self.unproved.add(name)
        return verdict

    def _attempt(self, name: str, schedule: Schedule, max_steps: int) -> TableRun | None:
        watched = sum(1 << k for k, prop in enumerate(self._invariants) if prop.name == name)
        run = self._simulation.run(schedule, watched, not watched and name != NO_MODEL_ERROR.name, max_steps)
        return run if self._violates(run, name) else None

    def _replayed(self, run: TableRun, name: str) -> Verdict | None:
        lifted = self.tables.model
        initial = self._initial[run.schedule.start % len(self._initial)]
        saved = as_saved(lifted, initial, named_run(self.tables, run), name)
        if run.ending is Ending.GROWING_LOOP and not lifted.counting:
            return proved(self._request, lifted, saved)
        verdict = confirmed(
            self._request, saved, _sizes_for(self._ints(_parts_of(run)), run.longest_queue, self.tables)
        )
        return verdict if verdict is not None and verdict.property == name and verdict.overflow is None else None


def _positions(run: TableRun, start: int, end: int) -> list[Position]:
    return [(before, outcome and outcome.step) for _, _, outcome, before in run.steps[start:end]]


def _parts_of(run: TableRun) -> set[Local | Letter]:
    outcomes = [outcome for _, _, outcome, _ in run.steps if outcome is not None]
    return {*run.first, *(outcome.local for outcome in outcomes), *(one for each in outcomes for one in each.sent)}


def _sizes_for(numbers: Iterable[int], longest_queue: int, tables: NodeTables) -> dict[str, int]:
    numbers = {0, *numbers}
    links = dict.fromkeys(tables.model.networks, longest_queue)
    return {INT_SIZE: 1 + max(numbers), NEGATIVE_INT_SIZE: -min(numbers), **links}
