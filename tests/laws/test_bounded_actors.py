"""A bound that stops time gives actors and programs no ✓ that a wider one takes back."""

from random import Random

import pytest

from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Question, answer
from tests.laws.relations import require
from tests.random_cases import some

pytestmark = pytest.mark.soundness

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

KINDS = {
    "numbered pings": (FOLLOWER.format(count_ping="self.pings += 1", stamp=0, count="{count}"), {"partitions": 1}),
    "numbered heartbeats": (STANDBY, {"partitions": 1}),
    "silent attempts": (CANDIDATE, {}),
    "refused attempts": (REFUSED, {}),
    "program": (PROGRAM, {}),
}


@pytest.mark.parametrize("seed", some(range(4), 1))
@pytest.mark.parametrize("kind", KINDS)
def test_a_narrow_bound_hides_no_second_leader(kind: str, seed: int) -> None:
    random = Random(f"{kind} {seed}")
    count = random.randint(8, 25)
    source, faults = KINDS[kind]
    question = Question(source.format(count=count)).given(**faults).about("uniqueness")
    assert answer(question.given(bound=count + 2)).verdicts["uniqueness"] == VIOLATED
    narrow = question.given(bound=random.randint(1, 5))
    require(answer(narrow).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", narrow)


@pytest.mark.parametrize("source", [STANDBY.format(count=5), CANDIDATE.format(count=-1)], ids=["standby", "candidate"])
def test_a_bound_that_hides_nothing_leaves_the_proof(source: str) -> None:
    question = Question(source).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)


@pytest.mark.parametrize("count", some([12, 9, 20], 1))
def test_the_last_tick_lies_beyond_a_count_of_missed_answers(count: int) -> None:
    source = FOLLOWER.format(count_ping="", stamp="self.now()", count=count)
    question = Question(source).given(n=2, partitions=1).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == VIOLATED, "uniqueness is not violated", question)


@pytest.mark.parametrize("count", some([20, 9, 14], 1))
def test_a_full_link_hides_no_late_answer(count: int) -> None:
    question = Question(FOLLOWER.format(count_ping="", stamp=0, count=count)).given(pauses=1).about("uniqueness")
    assert answer(question.given(n=2, room=count + 1)).verdicts["uniqueness"] == VIOLATED
    narrow = question.given(room=2)
    require(answer(narrow).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", narrow)


@pytest.mark.parametrize("count", some([300, 150, 1000], 1))
def test_a_count_of_refusals_gets_no_proof_however_far_it_goes(count: int) -> None:
    source = REFUSED.replace("refusals = 0", "refusals = {count}").replace("refusals += 1", "refusals -= 1")
    question = Question(source.replace("== {count}", "== 0").format(count=count)).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("habit", ['self.set_timer("campaign", 2**self.term)', "self.previous = self.term - 1"])
def test_neither_a_backoff_nor_an_earlier_term_is_taken_for_a_count(habit: str) -> None:
    source = CANDIDATE.format(count=-1).replace("\n    def is_within", f"        {habit}\n\n    def is_within")
    question = Question(source).given(crashes=1).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)
