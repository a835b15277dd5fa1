"""From a model to verdicts: known figures, confirmed counterexamples, model errors, searches that do not end."""

from __future__ import annotations

import gc
import time
from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.checking.answers.states import exploration_result, stop_reason
from conclave.checking.run_engine import run_engine
from conclave.engines.search.exploration import explore
from conclave.engines.search.search import SearchStatus
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.loading.find_model import find_model
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.replay import replay
from conclave.systems.actors.sandbox import without_collector
from tests.examples.coin import Counter, Greedy

MEMORY = 256 << 20


def states_of(model: Model) -> Run:
    return run_engine(Request(model, "model", [], MEMORY))


@pytest.mark.quick
def test_rule_statistics_add_up() -> None:
    run = states_of(ChangRoberts(n=4))
    assert run.figures is not None
    assert sum(rule.taken for rule in run.rules) == run.figures.transitions
    assert sum(rule.fresh for rule in run.rules) == run.figures.states - 24  # all but the initial ones
    assert [rule.name for rule in run.rules] == ["stand", "on_identity"]


@pytest.mark.quick
def test_a_violation_is_a_shortest_run_that_the_interpreter_confirms() -> None:
    model = Greedy(n=3)
    verdict = states_of(model).verdict("uniqueness")
    assert verdict.outcome is Outcome.VIOLATED
    assert verdict.trace is not None
    assert len(verdict.trace) == 2
    again = replay(model, verdict.trace.initial, [step.step for step in verdict.trace])
    leaders = [i for i in range(3) if again.view(again.states[-1], "is_leader", i)]
    assert len(leaders) == 2


def test_a_model_error_stops_the_search() -> None:
    run = states_of(Counter(most=4, slack=1))
    verdict = run.verdict(NO_MODEL_ERROR.name)
    assert verdict.outcome is Outcome.MODEL_ERROR
    assert verdict.trace is not None
    assert verdict.trace.names == ["up()"] * 5
    assert verdict.position is not None and verdict.position.file.endswith("coin.py")
    assert verdict.trace.fault is not None
    assert run.verdict("small").outcome is Outcome.VIOLATED


def test_undecided_properties_are_unknown_after_a_model_error() -> None:
    run = states_of(Counter(most=2, slack=1))
    assert run.verdict(NO_MODEL_ERROR.name).outcome is Outcome.MODEL_ERROR
    assert run.verdict("small").outcome is Outcome.UNKNOWN
    assert "model error" in run.verdict("small").reason


def test_a_property_that_raises_is_a_model_error_of_that_property() -> None:
    verdict = states_of(Counter(most=3)).verdict("divides")
    assert verdict.outcome is Outcome.MODEL_ERROR
    assert "division by zero" in verdict.reason
    assert verdict.trace is not None and len(verdict.trace) == 2
    assert verdict.position is not None and verdict.position.file.endswith("coin.py")


def test_a_rule_that_never_fires_is_noted() -> None:
    assert states_of(Counter(most=3)).notes == ("rules that were never enabled, and so not checked: never",)


def test_out_of_memory_is_unknown_with_a_remedy() -> None:
    identities = tuple(3 * i % 13 + 1 for i in range(13))
    model = ChangRoberts(n=13, identities=identities)
    exploration = explore(Request(model, memory=8 << 20), select_properties(model).states)
    run = exploration_result(exploration)
    verdict = run.verdict("uniqueness")
    assert verdict.outcome is Outcome.UNKNOWN
    assert "out of memory" in verdict.reason and "--memory" in verdict.reason
    assert "not exhaustive" in verdict.scope


def test_too_little_memory_to_start_is_reported_with_a_remedy() -> None:
    run = run_engine(Request(ChangRoberts(n=8), "model", [], 2 << 20))
    for verdict in run.verdicts:
        assert verdict.outcome is Outcome.UNKNOWN
        assert "2 MB are too little for 40 320 initial states; give more with --memory" in verdict.reason


def test_more_states_than_numbers(monkeypatch: pytest.MonkeyPatch) -> None:
    """28 bits number the states of a shard; more memory would not help."""
    for module in ("shard", "growth", "memory_search"):
        monkeypatch.setattr(f"conclave.engines.search.memory.{module}.MAX_SHARD_STATES", 700)
    exploration = explore(Request(ChangRoberts(n=5), memory=1 << 30), [])
    search = exploration.all_in_memory
    assert search.status is SearchStatus.OUT_OF_MEMORY and max(shard.states for shard in search.shards) <= 700
    assert search.states > 2000
    assert "more states than can be numbered after" in stop_reason(exploration).reason


def test_an_interrupt_is_unknown_and_reports_progress() -> None:
    identities = tuple(3 * i % 14 + 1 for i in range(14))

    def interrupt(progress: Progress) -> None:
        if not progress.activity:  # on a busy machine, the compiler reports too
            assert progress.states > 0
            raise KeyboardInterrupt

    model = ChangRoberts(n=14, identities=identities)
    run = exploration_result(
        explore(Request(model, memory=MEMORY, on_progress=interrupt, threads=1), select_properties(model).states)
    )
    assert run.verdict("validity").outcome is Outcome.UNKNOWN
    assert run.verdict("validity").reason.startswith("interrupted after ")
    assert run.figures is not None and not run.figures.complete


def test_choosing_properties() -> None:
    model = ChangRoberts(n=3)
    assert [one.name for one in select_properties(model, ["no-stuck_state"]).states] == ["no stuck state"]
    with pytest.raises(UsageError, match="did you mean uniqueness"):
        select_properties(model, ["uniquness"])
    assert [one.name for one in select_properties(Counter()).states] == ["small", "divides"]


@pytest.mark.full
def test_the_cost_of_many_properties(tmp_path: Path) -> None:
    """Seconds, where it took minutes as long as each was looked for among all functions, and asked about all."""
    invariants = [f"    @invariant\n    def p{k}(self): return self.x != {k} or {k} % 2 == 0\n" for k in range(1500)]
    (tmp_path / "many.py").write_text(
        "from conclave import Model, Range, Var, invariant, rule\n"
        "class Many(Model):\n"
        "    x = Var(Range(1500))\n    y = Var(Range(60))\n"
        "    @rule\n    def go(self): self.x = (self.x + 1) % 1500\n"
        "    @rule\n    def turn(self): self.y = (self.y + 1) % 60\n" + "".join(invariants)
    )
    model = find_model(f"{tmp_path / 'many.py'}")()
    properties = select_properties(model).states
    begun = time.process_time()
    exploration = explore(Request(model, memory=MEMORY), properties)
    assert time.process_time() - begun < 30
    assert exploration.is_complete
    assert sum(number >= 0 for number in exploration.search.first_violation) == 750


@pytest.mark.middle
@pytest.mark.usefixtures("small_heap")
def test_searches_that_are_garbage_do_not_use_up_the_address_space() -> None:
    request, capacities = Request(ChangRoberts(n=2), memory=64 << 30, threads=1), set()
    with without_collector():
        for _ in range(120):  # each reserves more than a terabyte
            cycle: list = [explore(request).search]
            cycle.append(cycle)
            capacities.add(cycle[0].max_rounds)
    del cycle
    gc.collect()
    assert len(capacities) == 1
