"""A search without obsolete and idle messages reaches what the plain one does, with the same verdicts and failovers."""

from __future__ import annotations

from functools import cache
from random import Random
from typing import Any

import pytest

from conclave import check
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.checking.run_engine import run_engine
from conclave.engines.search.exploration import Exploration, compile_for_search, explore
from conclave.semantics.results.verdict import Outcome, Run
from tests.durations.election_files import FOLDER, parsed
from tests.durations.ignored_messages import drops_messages, reduced_system, request_for
from tests.editing import edited
from tests.random_cases import large, middle
from tests.random_models import RandomModel

pytestmark = pytest.mark.soundness

MOST_STATES = 40_000
SEEDS = [0, middle(1), large(2), *map(middle, range(3, 6)), *map(large, range(6, 60))]

SOURCE = """
from conclave import *


class M(Election):
    n = Param({n})
    crashes = Param({crashes})
    restarts = Param({restarts})
    latency = Param({latency})
    slow_links = Param({slow_links})
    longest_stall = Param({stall})
    Term = {term}
    Message = Record(kind=Range(4), term=Term)
    term = Map(Election.Node, Term)
    phase = Map(Election.Node, Range(3))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after=({shortest}, {longest}), random=True)
    def stand(self, i):
        when(self.phase[i] != 2)
        {next_term}
        self.phase[i] = {standing}
        self.tell_all(i, 0)

    @timeout(i=Election.Node, after={period})
    def beat(self, i):
        when(self.phase[i] == 2)
        self.tell_all(i, 2)

    @receive(net)
    def on_message(self, i, sender, message):
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.phase[i] = 0
        if message.term < self.term[i]:
            if message.kind == {old_kind} and self.phase[i] {old_phase}:
                {on_old}
        elif message.kind == 0 and {grants}:
            restart_timer(self.stand, i)
            self.tell(i, sender, 1)
        elif message.kind == 0:
            {refusal}
        elif message.kind == 1 and self.phase[i] == 1:
            self.phase[i] = 2
        elif message.kind == 2:
            self.phase[i] = 0
            {on_beat}
            {answer}

    def tell_all(self, i, kind):
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind)

    def tell(self, i, j, kind):
        self.net.send(i, j, self.Message(kind=kind, term=self.term[i]))

    def forget(self, i):
        self.phase[i] = {forgotten}

    def is_leader(self, i):
        return self.phase[i] == 2

    def term_of(self, i):
        return self.term[i]

    def can_elect(self):
        return self.majority_is_up()
"""


def election(rng: Random) -> RandomModel:
    """Messages are ignored for good, or only until some step, such as one that wraps the term around."""
    term, next_term = rng.choice(
        [
            ("Counter(spread=2)", "self.term[i] += 1"),
            ("Counter(spread=3)", "self.term[i] += 1"),
            ("Range(4)", "within(self.term[i] < 3); self.term[i] += 1"),
            ("Range(3)", "self.term[i] = min(self.term[i] + 1, 2)"),
            ("Range(3)", "self.term[i] = self.term[i] % 2 + 1"),
        ]
    )
    latency = rng.choice([0, 0, 1, 2])
    shortest = 2 * latency + rng.choice([2, 3])
    source = SOURCE.format(
        crashes=(crashes := rng.randrange(2)),
        restarts=crashes * rng.randrange(2),
        n=2 if latency else rng.choice([2, 3]),
        refusal=rng.choice(["pass", "self.tell(i, sender, 3)"]),
        latency=latency,
        slow_links=rng.choice([0, 1, 1, 2] if latency < 2 else [0, 1]),
        stall=rng.randint(2, 5),
        term=term,
        next_term=next_term,
        shortest=shortest,
        longest=shortest + latency + rng.choice([1, 2]),
        standing=rng.choice([1, 1, "self.phase[i] + 1"]),
        period=latency + 1,
        old_kind=rng.randrange(3),
        old_phase=rng.choice(["== 0", "== 1", "!= 2", ">= 0"]),
        on_old=rng.choice(
            ["pass", "self.phase[i] = 2", "self.tell_all(i, 1)", "self.tell_all(i, 3)", "restart_timer(self.stand, i)"]
        ),
        grants=rng.choice(["self.phase[i] == 0", "self.phase[i] == 0", "self.phase[i] != 2"]),
        on_beat=rng.choice(["restart_timer(self.stand, i)"] * 4 + ["pass"]),
        answer=rng.choice(["pass", "self.tell(i, sender, 1)"]),
        forgotten=rng.choice([0, 0, 1]),
    )
    return RandomModel(source, ())


@cache
def case_of(seed: int) -> tuple[Run, Exploration, Exploration]:
    """Return the plain result and both searches of the first election that is small, and has fewer states reduced."""
    rng = Random(seed)
    while True:
        run = run_engine(request_for(election(rng).model(), max_states=MOST_STATES))
        if not run.figures.complete or run.figures.states > MOST_STATES:
            continue
        plain = explore(request_for(run.model))
        reduced = explore(plain.request, system=reduced_system(plain.system))
        if reduced.search.states != plain.search.states:
            return run, plain, reduced


def local_states(exploration: Exploration) -> set[tuple[Any, ...]]:
    """Return the phases, timers and terms that occur together, with counters as their distance."""
    found = set()
    for number in range(exploration.search.states):
        values = dict(zip(exploration.model.variables, exploration.state(number), strict=True))
        terms = values["term"]
        if exploration.model.counting:
            terms = all(values["alive"]) and tuple(term - terms[0] for term in terms)
        found.add((terms, *(values[name] for name in ("alive", "phase", "_stand_waited", "_beat_waited"))))
    return found


def assert_same_answers(plain: Run, reduced: Run) -> None:
    for verdict in plain.verdicts:
        if verdict.outcome is not Outcome.UNKNOWN:
            assert reduced.verdict(verdict.property).outcome is verdict.outcome, verdict.property
    if plain.failover is not None:
        assert str(reduced.failover).removeprefix("at least ") == str(plain.failover).removeprefix("at least ")


@pytest.mark.parametrize("seed", SEEDS)
def test_the_nodes_reach_the_same_states(seed: int) -> None:
    run, plain, reduced = case_of(seed)
    assert reduced.is_complete
    if run.model.counting and run.verdicts[0].horizon:
        assert local_states(reduced) >= local_states(plain)
        return

    assert local_states(reduced) == local_states(plain)
    phase = list(run.model.variables).index("phase")
    for number in Random(seed).choices(range(reduced.search.states), k=8):
        assert reduced.trace(number).states[-1][phase] == reduced.state(number)[phase]


@pytest.mark.parametrize("seed", SEEDS)
def test_verdicts_and_failovers_are_the_same(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    sized, _, _ = case_of(seed)
    plain = ExplorerEngine().check(request_for(sized.model))  # a whole check would also try a finer tick
    monkeypatch.setenv(LOW_THRESHOLDS, str(seed % 2))  # with symmetry, and without
    request = request_for(plain.model)
    system = reduced_system(compile_for_search(request, request.selection.states))
    reduced = ExplorerEngine().check_compiled(request, system)
    assert drops_messages(reduced)
    assert_same_answers(plain, reduced)


@pytest.mark.parametrize(
    ("settings", "signs"),
    [
        large("bug=old_votes", "✗✓✓"),
        middle("most=3", "✓✗✗"),
        large("crashes=1", "✓✓✓"),
        large("bug=votes_twice", "✗✓✓"),
        large("period=3", "✓✓✗"),
        large("crashes=1 stale=true bug=restart_on_refusal", "✓✗✗"),
        large("latency=2 slow_links=0", "✓✗✗"),
    ],
)
def test_the_default_engine_finds_the_mistakes_of_raft(
    settings: str, signs: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    run = check(FOLDER / "raft.py", **parsed(settings))
    assert drops_messages(run)
    assert "".join(run.verdict(name).outcome.sign for name in ("uniqueness", "termination", "recovery")) == signs


@pytest.mark.parametrize(
    "observer",
    [
        "@invariant\n    def short(self):\n        return self.net.count(0, 1) < 99",
        middle(
            "@temporal\n    def ever(self):\n        return always(atom(lambda m: m.net.count(0, 1) < 99, 'short'))"
        ),
        middle("@temporal\n    def quiet(self):\n        return eventually_always(~step('on_message'))"),
        middle("losses = Param(1)"),
    ],
)
@pytest.mark.middle
def test_messages_stay_if_they_can_be_noticed(observer: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    source = (
        FOLDER / "raft.py"
    ).read_text() + "\n    n = Param(2)\n    slow_links = Param(0)\n    latency = Param(1)\n"
    source = edited(f"from conclave import *\n{source}", "class Raft", "class M")
    for addition in ("", observer):
        model = RandomModel(f"{source}    {addition}\n", ()).model()
        assert drops_messages(run_engine(request_for(model, may_drop_messages=True))) == (not addition)


OVERTAKEN = """
from conclave import *


class M(Election):
    n = Param(2)
    latency = Param(2)
    slow_links = Param(0)
    Round = Counter(spread=4)
    round = Var(Round)
    has_heard = Var(bool)
    net = Network(Election.Node, carries=Round)

    @timeout(after=1)
    def begin_round(self):
        self.round += 1
        self.net.send(0, 1, self.round)

    @receive(net)
    def on_message(self, i, sender, message):
        if message == self.round:
            self.has_heard = True

    def is_leader(self, i):
        return i == 1 and self.has_heard
"""


def test_a_loop_is_fair_if_each_message_is_dropped_before_it_is_due() -> None:
    """The link is never empty, and the reduced loop never receives from it."""
    plain = run_engine(request_for(RandomModel(OVERTAKEN, ()).model(), properties=["termination"]))
    request = request_for(plain.model, properties=["termination"])
    reduced = ExplorerEngine().check_compiled(request, reduced_system(explore(request).system))
    assert drops_messages(reduced)
    assert reduced.verdict("termination").outcome is plain.verdict("termination").outcome is Outcome.VIOLATED


@pytest.mark.full
def test_raft_with_five_nodes_has_the_states_of_an_independent_count() -> None:
    """The figure is from a separate program, whose rules, timers and conditions were written out for this model."""
    run = check("raft-timed", n=5, crashes=1, properties="no model error", threads=1)
    assert drops_messages(run)
    assert run.figures.representatives == 777_478
