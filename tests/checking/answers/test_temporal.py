"""Temporal properties of models: what fairness owes, what faults may do, what is empty, and what cannot be told."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from conclave import (
    ANY,
    FIFO,
    Bool,
    Counter,
    Election,
    Formula,
    Map,
    Model,
    Range,
    Var,
    always,
    eventually,
    rule,
    step,
    temporal,
    when,
    within,
)
from conclave.base.errors import ModelMistake, UsageError
from conclave.checking.run_engine import run_engine
from conclave.engines.counterexamples.confirm import confirm_lasso
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search.exploration import Exploration, explore
from conclave.language.network import Order
from conclave.language.rules import Fairness
from conclave.language.steps import Step
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace
from tests.examples.runs import Alternate, Empty, Lazy, Overtaking, Refresh, Resend, ResendStrongly, Ties

MEMORY = 256 << 20


def run(model: Model, *properties: str, memory: int = MEMORY) -> Run:
    return run_engine(Request(model, "model", properties, memory))


def verdict(model: Model, name: str) -> Verdict:
    return run(model, name).verdict(name)


def test_a_link_that_loses_forever_need_not_deliver() -> None:
    found = verdict(Resend(), "arrives")
    assert found.outcome is Outcome.VIOLATED
    assert found.trace is not None
    assert found.trace.names == ["send()", "lose(target=1, source=0, message=PING)"]
    assert found.trace.loop_start == 0
    assert "weak fairness does not force it" in found.reason and "lose" in found.reason


class Heir(Election):
    """Node 0 leads from the start, and nobody after it."""

    def is_leader(self, i: int) -> bool:
        return i == 0

    def leader_of(self, i: int) -> int | None:
        return 0


def test_a_goal_that_holds_initially() -> None:
    found = verdict(Heir(n=2, crashes=1), "termination")
    assert (found.outcome, found.vacuous) == (Outcome.HOLDS, "a node leads in every initial state")


def test_a_strongly_fair_link_delivers_messages_sent_infinitely_often() -> None:
    assert verdict(ResendStrongly(), "arrives").outcome is Outcome.HOLDS


@pytest.mark.parametrize("order", [FIFO, ANY])
def test_strong_fairness_applies_to_each_message(order: Order) -> None:
    # a run in which every PONG arrives and every PING is lost is not fair to PING
    assert verdict(Alternate(order=order), "both arrive").outcome is Outcome.HOLDS


@pytest.mark.parametrize("order", [FIFO, ANY])
def test_weak_fairness_applies_to_each_message(order: Order) -> None:
    # the link is never empty, but no message stays on it until it is taken
    assert verdict(Refresh(order=order), "arrives").outcome is Outcome.VIOLATED


def test_faults_may_be_assumed_to_stop() -> None:
    assert verdict(Resend(), "arrives if losses stop").outcome is Outcome.HOLDS
    assert verdict(Resend(losses=0), "arrives").outcome is Outcome.HOLDS
    with pytest.raises(ModelMistake, match="there is no rule lose"):  # the step does not exist in this environment
        verdict(Resend(losses=0), "arrives if losses stop")


def test_no_message_is_overtaken_forever() -> None:
    assert verdict(Overtaking(), "arrives").outcome is Outcome.HOLDS
    assert verdict(Overtaking(order=ANY), "arrives").outcome is Outcome.HOLDS


def test_fairness_groups_are_links_or_messages_of_unordered_links() -> None:
    groups = {}
    for order, model in (("fifo", Overtaking()), ("any", Overtaking(order=ANY))):
        fairness = RunGraph(explore(Request(model, memory=MEMORY), ())).fairness
        groups[order] = fairness.kinds
    assert groups["fifo"] == (Fairness.WEAK,) * 3  # ping, pong, the link
    assert groups["any"] == (Fairness.WEAK,) * 4  # ping, pong, PING on the link, PONG on the link


def test_a_run_without_fair_steps_may_stutter_and_faults_do_not_help() -> None:
    found = verdict(Lazy(), "done")
    assert found.outcome is Outcome.VIOLATED
    assert found.trace is not None and len(found.trace) == 0 and found.trace.loop_start == 0
    assert "push" in found.reason
    assert verdict(Lazy(), "can be done").outcome is Outcome.HOLDS
    assert verdict(Lazy(works=True), "done").outcome is Outcome.HOLDS


def test_termination_does_not_rely_on_crashes() -> None:
    # one crash breaks the ring; the others may crash, too, but need not
    found = verdict(ChangRoberts(n=2, identities=(1, 2), crashes=2), "termination")
    assert found.outcome is Outcome.VIOLATED
    assert "only faults are enabled" in found.reason


def test_infinitely_many_ties() -> None:
    found = verdict(Ties(), "decided")
    assert found.outcome is Outcome.VIOLATED
    assert found.trace is not None and found.trace.loop_start == 0 and len(found.trace) == 3
    assert found.reason == "Steps 1 to 3 repeat forever, and nobody wins: the winner is None."
    assert verdict(Ties(), "never too late").outcome is Outcome.HOLDS


def test_random_choices_do_not_split_fairness_groups() -> None:
    fairness = RunGraph(explore(Request(Ties(), memory=MEMORY), ())).fairness
    assert len(fairness.kinds) == 3  # a draw of each node, and the judge


def test_vacuity() -> None:
    found = run(Empty(), "answered", "fills", "stays full")
    assert [one.outcome for one in found.verdicts[1:]] == [Outcome.HOLDS] * 3
    assert "never true" in (found.verdict("answered").vacuous or "")
    assert found.verdict("fills").vacuous == "it never goes on from where it is full"
    assert found.verdict("stays full").vacuous is None


def test_skipped_properties_are_noted() -> None:
    found = run(Empty(), "only for many")
    assert [one.property for one in found.verdicts] == ["no model error"]
    assert found.left_out == {"only for many": "it counts to two only"}
    assert run(Empty(most=3), "only for many").verdict("only for many").outcome is Outcome.HOLDS


def test_a_predicate_that_cannot_be_evaluated_is_a_model_error_of_its_property() -> None:
    found = verdict(Empty(), "halved")
    assert found.outcome is Outcome.MODEL_ERROR
    assert "division by zero" in found.reason
    assert found.trace is not None and len(found.trace) == 2
    assert found.position is not None and found.position.file.endswith("runs.py")


@pytest.mark.soundness
def test_recovery_is_checked_with_and_without_crashes() -> None:
    assert run(ChangRoberts(n=2)).verdict("recovery").outcome is Outcome.HOLDS
    found = run(ChangRoberts(n=2, crashes=1), "recovery").verdict("recovery")
    assert found.outcome is Outcome.VIOLATED


def test_recovery_is_vacuous_if_no_leader_crashes() -> None:
    class Alone(ChangRoberts):
        """Nobody stands, so that nobody leads: a crash of the leader is not possible."""

        @rule(i=ChangRoberts.Node)
        def stand(self, i: int) -> None:
            when(not self.is_alive(i))
            self.status[i] = self.status[i]

    found = run(Alone(n=1, crashes=1), "recovery").verdict("recovery")
    assert found.outcome is Outcome.VIOLATED  # nobody leads, and that stays so

    class Certain(ChangRoberts):
        """Everybody is content without a leader, so that recovery holds, and says nothing."""

        def is_leader(self, i: int) -> bool:
            return False

        def is_alive(self, i: int) -> bool:
            return super().is_alive(i) and self.is_leader(i)

    found = run(Certain(n=2, crashes=1), "recovery").verdict("recovery")
    assert found.outcome is Outcome.HOLDS
    assert found.vacuous == "no leader ever crashes"


@pytest.mark.soundness
def test_a_search_that_is_not_complete_decides_nothing() -> None:
    model = ChangRoberts(n=13, identities=tuple(3 * i % 13 + 1 for i in range(13)))
    found = run(model, "termination", memory=8 << 20).verdict("termination")
    assert found.outcome is Outcome.UNKNOWN
    assert "out of memory" in found.reason and "--memory" in found.reason


def test_a_graph_that_does_not_fit_is_unknown() -> None:
    model = ChangRoberts(n=11, identities=tuple(3 * i % 11 + 1 for i in range(11)))
    exploration = explore(Request(model, memory=MEMORY, threads=1))
    memory = exploration.search.memory + 4 * exploration.search.transitions
    exploration.request = exploration.request.with_resources(memory=memory)
    with pytest.raises(MemoryError, match="takes about"):
        RunGraph(exploration)


def test_building_the_graph_is_reported() -> None:
    told: list[Progress] = []
    model = ChangRoberts(n=10, identities=tuple(3 * i % 10 + 1 for i in range(10)))
    run_engine(Request(model, "ring", ["termination"], MEMORY, on_progress=told.append, threads=1))
    last = told[-1]
    assert (last.states, last.transitions, last.frontier) == (32935, 215015, 0)
    assert last.title.startswith("ring n=10") and last.title.endswith("all runs")


def test_a_product_that_does_not_fit_is_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    def with_little_room(exploration: Exploration) -> RunGraph:
        runs = RunGraph(exploration)
        runs.free_memory = 100
        return runs

    monkeypatch.setattr("conclave.checking.adapters.explorer.graph_analysis.RunGraph", with_little_room)
    monkeypatch.setattr("conclave.engines.liveness.decide.shape_of", lambda formula: None)
    found = run(Resend(), "arrives if losses stop").verdict("arrives if losses stop")
    assert found.outcome is Outcome.UNKNOWN and "no room" in found.reason


def test_an_interrupt_leaves_the_rest_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(*_: Any) -> Verdict:
        raise KeyboardInterrupt

    monkeypatch.setattr("conclave.checking.adapters.explorer.graph_analysis.temporal_verdict", interrupted)
    found = run(Ties())
    assert {one.outcome for one in found.verdicts[1:]} == {Outcome.UNKNOWN}
    assert "run it again" in found.verdicts[-1].reason


class Spinner(Model):
    """Turns round for ever until it is told to stop, which it always can be."""

    turned = Var(Bool)
    stopped = Var(Bool)

    @rule
    def turn(self) -> None:
        when(not self.stopped)
        self.turned = not self.turned

    @rule
    def stop(self) -> None:
        when(not self.stopped)
        self.stopped = True

    @temporal
    def ends(self) -> Formula:
        return eventually(self.has_stopped)

    def has_stopped(self) -> bool:
        return self.stopped


def lasso_of(model: Model, names: list[str], loop_start: int) -> Trace:
    steps = [Step(name, ()) for name in names]
    return replay(model, next(model.initial_states()), steps, loop_start)


@pytest.mark.parametrize(
    ("names", "loop_start", "message"),
    [
        (["turn", "turn"], 0, "unfair"),
        (["turn"], 1, r"turn\(\) has to happen"),
        (["turn", "stop"], 2, "satisfies"),
    ],
)
def test_a_wrong_lasso_is_never_shown(names: list[str], loop_start: int, message: str) -> None:
    model = Spinner()
    assert verdict(model, "ends").outcome is Outcome.HOLDS
    ((_, claim),) = select_properties(model, ["ends"]).temporal
    with pytest.raises(ReplayError, match=message):
        confirm_lasso(lasso_of(model, names, loop_start), resolve_atoms(model, claim))


class Broken(Model):
    """Properties that are no formulas."""

    count = Var(Range(3))

    @rule
    def up(self) -> None:
        when(self.count < 2)
        self.count += 1

    def full(self) -> bool:
        return self.count == 2

    @temporal
    def called(self) -> Formula:
        return eventually(self.full())

    @temporal
    def misspelt(self) -> Formula:
        return eventually("fill")

    @temporal
    def raises(self) -> Formula:
        return eventually(self.absent)

    @temporal
    def combined(self) -> Any:
        return eventually("full") and eventually("full")


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("called", "count has no value here"),
        ("misspelt", r"has no predicate fill; did you mean full\?"),
        ("raises", "has no absent"),
        ("combined", "write & for 'and'"),
    ],
)
def test_mistakes_in_formulas_name_the_property_and_its_place(name: str, message: str) -> None:
    with pytest.raises(ModelMistake, match=message) as caught:
        run(Broken(), name)
    assert name in str(caught.value)
    assert caught.value.position is not None and caught.value.position.file.endswith(Path(__file__).name)


def test_choosing_knows_temporal_properties() -> None:
    with pytest.raises(UsageError, match="did you mean termination"):
        select_properties(ChangRoberts(), ["terminaton"])
    chosen = select_properties(ChangRoberts(), ["termination", "uniqueness"])
    assert [one.name for one in chosen.states] == ["uniqueness"]
    assert [one.name for one, _ in chosen.temporal] == ["termination"]


class Climb(Model):
    """Two climbers, up and up."""

    Node = Range(2)
    height = Map(Node, Range(5))

    @rule(i=Node)
    def up(self, i: int) -> None:
        when(self.height[i] < 4)
        self.height[i] += 1

    def is_low(self) -> bool:
        return self.height[0] < 2

    @temporal
    def all_low(self) -> Formula:
        return always(self.is_low)

    @temporal
    def never_up(self) -> Formula:
        return always(~step("up(i=1)"))

    @temporal
    def low_or_not(self) -> Formula:
        return always(self.is_low) & eventually(self.is_low)


@pytest.mark.soundness
@pytest.mark.parametrize("engine", ["explorer", "bmc"])
def test_a_run_ends_where_nothing_can_make_up_for_it(engine: str) -> None:
    found = run_engine(Request(Climb(), "model", (), MEMORY), engine)
    for name, words in {
        "all low": "'is low' does not hold, whatever happens next.",
        "low or not": "'is low' does not hold, whatever happens next.",
        "never up": "'always(~step(up(i=1)))' does not hold of this run, whatever happens next.",
    }.items():
        verdict = found.verdict(name)
        assert verdict.trace is not None and verdict.trace.loop_start is None
        assert verdict.reason.endswith(words)
        if engine == "explorer":
            assert len(verdict.trace) == (1 if name == "never up" else 2)


class Silent(Election):
    """Leaders come and go, in terms that grow forever. No node follows another one."""

    Term = Counter(spread=1)
    term = Map(Election.Node, Term)

    @rule(i=Election.Node)
    def lead(self, i: int) -> None:
        self.term[i] += 1

    def is_leader(self, i: int) -> bool:
        return all(self.term[i] > self.term[j] for j in self.Node if j != i)

    def leader_of(self, i: int) -> int | None:
        return i if self.is_leader(i) else None


@pytest.mark.soundness
def test_a_goal_unreached_before_the_horizon_is_unknown() -> None:
    verdict = run(Silent(n=2), "no dead end").verdict("no dead end")
    assert verdict.outcome is Outcome.UNKNOWN
    assert verdict.reason.startswith("from the start, no run reaches agreement on a live leader before the bound")


def test_bounded_search_up_to_the_horizon() -> None:
    class Bidding(Model):
        bid = Var(Range(4))

        @rule
        def raise_bid(self) -> None:
            within(self.bid < 2)
            self.bid += 1

        def is_over(self) -> bool:
            return self.bid == 3

        @temporal
        def ends(self) -> Formula:
            return eventually(self.is_over)

    found = run_engine(Request(Bidding(), "model", ("ends",), MEMORY), "bmc").verdict("ends")
    assert found.outcome is Outcome.UNKNOWN and "horizon" in found.reason

    class Over(Bidding):
        def is_over(self) -> bool:
            return self.bid == 2

    found = run_engine(Request(Over(), "model", ("ends",), MEMORY), "bmc").verdict("ends")
    assert found.outcome is Outcome.HOLDS and found.horizon == "bid < 2"
