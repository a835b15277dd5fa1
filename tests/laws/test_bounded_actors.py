"""A bug beyond a limit gets actors and programs no ✓, and wider limits find it with a run that replays."""

from pathlib import Path
from random import Random

import pytest

from conclave import check
from conclave.loading.find_model import find_model
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import read_saved_run, save
from conclave.semantics.results.verdict import Outcome, Run
from tests.editing import edited
from tests.random_cases import some

pytestmark = [
    pytest.mark.soundness,
    pytest.mark.usefixtures("short_audit"),
    pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning"),
]

STANDBY = """
from conclave import Actor, Param


class M(Actor):
    n = Param(2)
    bound = Param(3)

    def on_start(self):
        self.number = 0
        self.leader = 0
        self.set_timer("wait", {count} if self.me else 1)

    def on_timeout(self, timer):
        self.leader = self.me
        if self.me == 0:
            self.number += 1
            self.send(1, self.number)
            self.set_timer("wait", 1)

    def on_message(self, sender, message):
        self.set_timer("wait", {count})

    def is_within(self):
        return self.number <= self.bound
"""

CANDIDATE = """
from conclave import Actor, Param


class M(Actor):
    n = Param(2)
    bound = Param(3)

    def on_start(self):
        self.set_timer("campaign", 2)

    def on_timeout(self, timer):
        self.term += 1
        if self.term == {count}:
            self.leader = self.me
        else:
            self.set_timer("campaign", 2)

    def is_within(self):
        return self.term <= self.bound
"""

REFUSED = """
from conclave import Actor, Param


class M(Actor):
    n = Param(2)
    bound = Param(3)

    def on_start(self):
        self.refusals = 0
        self.set_timer("campaign", 2)

    def on_timeout(self, timer):
        self.term += 1
        self.send(1 - self.me, "vote for me")

    def on_message(self, sender, message):
        if message != "no":
            self.send(sender, "no")
            return
        self.refusals += 1
        if self.refusals == {count}:
            self.leader = self.me
        else:
            self.set_timer("campaign", 2)

    def is_within(self):
        return self.term <= self.bound
"""

PROGRAM = """
import time

from conclave import Param, Program


class M(Program):
    n = Param(2)
    bound = Param(3)

    def main(self):
        for _ in range({count}):
            self.term += 1
            time.sleep(1)
        self.leader = self.me
        while True:
            time.sleep(1)

    def is_within(self):
        return self.term <= self.bound
"""

FOLLOWER = """
from conclave import Actor, Param


class M(Actor):
    n = Param(3)
    bound = Param(3)

    def on_start(self):
        self.missed = 0
        self.pings = 0
        self.leader = None if self.me else 0
        self.set_timer("ping", 1)

    def on_timeout(self, timer):
        if self.leader is None:
            {count_ping}
            self.missed += 1
            self.leader = self.me if self.missed == {count} else None
            self.send(0, {stamp})
            self.set_timer("ping", 1)

    def on_message(self, sender, message):
        self.missed = 0
        if self.me == 0:
            self.send(sender, message)

    def is_within(self):
        return self.pings <= self.bound
"""

LATE_PROGRAM = """
import time

from conclave import Param, Program


class M(Program):
    n = Param(2)

    def main(self):
        start = int(time.time())
        while self.me and int(time.time()) - start != {count}:
            time.sleep(1)
        self.leader = self.me
"""

PINGS = FOLLOWER.format(count_ping="self.pings += 1", stamp=0, count="{count}")
KINDS = {
    "numbered pings": (PINGS, {"n": 2, "partitions": 1}, "pings"),
    "numbered heartbeats": (STANDBY, {"partitions": 1}, "number"),
    "silent attempts": (CANDIDATE, {}, "term"),
    "refused attempts": (REFUSED, {}, "term"),
    "program": (PROGRAM, {}, "term"),
}


def written(folder: Path, source: str) -> Path:
    path = folder / "model.py"
    path.write_text(source)
    return path


def checked(path: Path, **parameters: object) -> Run:
    return check(path, properties=["uniqueness"], engine="explorer", **parameters)


def limits_of(run: Run) -> list[str]:
    verdict = run.verdict("uniqueness")
    assert verdict.outcome is Outcome.HOLDS
    return [cutoff.text for cutoff in verdict.bounded_by]


def assert_refuted(path: Path, wider: int, **parameters: int) -> None:
    """The saved run has to replay in the model with the narrow limits, as in a suite."""
    run = checked(path, wider=wider, **parameters)
    file = path.with_suffix(".json")
    file.write_text(save(run, run.violated["uniqueness"]).text(path.parent))

    parameters.pop("bounded", None)
    replayed = replay_saved(find_model(str(path))(**parameters), read_saved_run(file))
    assert replayed.verdict is not None, replayed.reason
    assert replayed.verdict.outcome is Outcome.VIOLATED


@pytest.mark.parametrize("seed", some(range(4), 1))
@pytest.mark.parametrize("kind", KINDS)
def test_a_second_leader_beyond_is_within(tmp_path: Path, kind: str, seed: int) -> None:
    random = Random(f"{kind} {seed}")
    source, faults, variable = KINDS[kind]
    path = written(tmp_path, source.format(count=random.randint(8, 25)))
    bound = random.randint(1, 5)
    assert limits_of(checked(path, bound=bound, **faults)) == [f"while {variable} <= {bound}"]
    assert_refuted(path, 4, bound=bound, **faults)


@pytest.mark.parametrize("count", some([12, 9, 20], 1))
def test_a_second_leader_beyond_the_last_tick(tmp_path: Path, count: int) -> None:
    path = written(tmp_path, FOLLOWER.format(count_ping="", stamp="self.now()", count=count))
    assert limits_of(checked(path, n=2, partitions=1, bounded=True)) == ["up to tick 8"]
    assert_refuted(path, 4, n=2, partitions=1, bounded=True)


def test_a_second_leader_beyond_the_last_tick_of_a_program(tmp_path: Path) -> None:
    path = written(tmp_path, LATE_PROGRAM.format(count=15))
    assert limits_of(checked(path, last_tick=5, bounded=True)) == ["up to 5 s"]
    assert_refuted(path, 4, last_tick=5, bounded=True)


@pytest.mark.parametrize("count", some([20, 9, 14], 1))
def test_a_second_leader_beyond_a_full_link(tmp_path: Path, count: int) -> None:
    path = written(tmp_path, FOLLOWER.format(count_ping="", stamp=0, count=count))
    assert limits_of(checked(path, n=2, pauses=1, room=2)) == ["with at most 2 messages on a link"]
    assert_refuted(path, 16, n=2, pauses=1, room=2)


def test_the_loop_refutes_unasked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CONCLAVE_WIDENING_SECONDS", "600")
    assert list(checked(written(tmp_path, CANDIDATE.format(count=12))).violated) == ["uniqueness"]


def test_a_bug_that_no_search_reaches_gets_no_proof(tmp_path: Path) -> None:
    path = written(tmp_path, REFUSED.format(count=1000))
    verdict = checked(path, wider=4).verdict("uniqueness")
    assert verdict.outcome is Outcome.UNKNOWN
    assert "no violation while term <= 3" in verdict.reason
    assert "--wider drops is_within" in verdict.reason


def test_states_that_end_beyond_is_within_keep_that_bound(tmp_path: Path) -> None:
    """They may end only because the number of the bound also ends a range."""
    source = edited(CANDIDATE.format(count=12), "self.leader = self.me", "self.leader = 0")
    assert limits_of(checked(written(tmp_path, source), wider=4)) == ["while term <= 3"]
