"""A standby that takes over long after a fault gets no ✓ from an early last tick, however it measures the wait."""

from random import Random

import pytest

from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Question, answer
from tests.laws.relations import require
from tests.random_cases import some

pytestmark = pytest.mark.soundness

STANDBY = """
from bisect import bisect
from datetime import date, timedelta

from conclave import Actor, Param, Party

SETTINGS = dict(down={ticks})


def is_long(age):
    return {is_long}


class Witness(Actor):
    def on_start(self):
        self.heard = self.now()

    def on_message(self, sender, message):
        self.heard = self.now()

    def on_request(self, sender, request):
        age = self.now() - self.heard
        return {reply}


class M(Actor):
    n = Param(2)
    pauses = Param(1)
    witness = Party("witness", actor=Witness)

    async def run(self):
        self.leader = 0
        while self.me == 0:
            self.send(self.witness, "beat")
            await self.sleep(1)
        while not ({is_down}):
            pass
        self.leader = self.me

    async def ask(self, after=1):
        await self.sleep(after)
        return await self.request(self.witness, "down?")
"""

TESTS = [
    "int(age / SETTINGS['down']) >= 1",
    "max(0, age - SETTINGS['down']) > 0",
    "divmod(age, SETTINGS['down'])[0]",
    "bisect([SETTINGS['down']], age)",
    "date.min + timedelta(age) > date.min + timedelta(SETTINGS['down'])",
]
JUDGES = {
    "witness": {"reply": "bool(is_long(age))", "is_down": "await self.ask()"},
    "standby": {"reply": "age", "is_down": "is_long(await self.ask())"},
    "later": {"reply": "age", "is_down": "is_long((await self.ask(), await self.sleep(1))[0])"},
}


@pytest.mark.parametrize("judge", some([*JUDGES], 1))
@pytest.mark.parametrize("is_long", some(TESTS, 1))
def test_a_long_timeout_gets_no_proof(is_long: str, judge: str) -> None:
    def with_timeout(ticks: int) -> Question:
        return Question(STANDBY.format(ticks=ticks, is_long=is_long, **JUDGES[judge])).about("uniqueness")

    assert answer(with_timeout(3)).verdicts["uniqueness"] == VIOLATED
    question = with_timeout(Random(is_long + judge).randint(1000, 40_000))
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("is_long", some(["age > SETTINGS['down']", *TESTS[:-1]], 2))
def test_a_timeout_in_milliseconds_gets_no_proof(is_long: str) -> None:
    ticks = Random(is_long).choice([60_000, 3_600_000, 86_400_000])
    question = Question(STANDBY.format(ticks=ticks, is_long=is_long, **JUDGES["witness"])).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("waits", some([5, 4, 8], 1))
def test_waits_in_a_row_add_up(waits: int) -> None:
    is_down = " and ".join(["await self.ask(4)"] * waits)
    question = Question(STANDBY.format(ticks=0, is_long=False, reply="age > 2", is_down=is_down)).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == VIOLATED, "uniqueness is not violated", question)


@pytest.mark.parametrize("judge", some([*JUDGES], 1))
def test_an_age_that_decides_nothing_leaves_the_proof(judge: str) -> None:
    question = Question(STANDBY.format(ticks=0, is_long=False, **JUDGES[judge])).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)


PROGRAM = """
import time
from bisect import bisect
from datetime import date, timedelta

from conclave import Param, Program

SETTINGS = dict(down={ticks})


class M(Program):
    n = Param(2)

    def main(self):
        start = int(time.time())
        while self.me and not self.is_long(int(time.time()) - start):
            time.sleep(1)
        self.leader = self.me
        while True:
            time.sleep(1)

    def is_long(self, age):
        return {is_long}
"""


@pytest.mark.parametrize("is_long", some(TESTS, 1))
def test_a_long_timeout_of_a_program_gets_no_proof(is_long: str) -> None:
    assert (
        answer(Question(PROGRAM.format(ticks=3, is_long=is_long)).about("uniqueness")).verdicts["uniqueness"]
        == VIOLATED
    )
    question = Question(PROGRAM.format(ticks=Random(is_long).randint(20_000, 40_000), is_long=is_long)).about(
        "uniqueness"
    )
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("is_long", some(["timedelta(seconds=age).days >= 7", *TESTS], 1))
def test_a_program_that_waits_for_a_week_gets_no_proof(is_long: str) -> None:
    question = Question(PROGRAM.format(ticks=7 * 86_400, is_long=is_long)).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("days", some([30, 365], 1))
def test_a_month_in_milliseconds_is_no_guard_against_overflow(days: int) -> None:
    source = STANDBY.format(ticks=days * 86_400_000, is_long="age > SETTINGS['down']", **JUDGES["witness"])
    question = Question(source).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("slot", some([10, 5, 7], 1))
def test_turns_by_the_clock_are_no_long_timeout(slot: int) -> None:
    turn = f"setattr(self, 'is_busy', age // {slot} % 3 == 2 and age % {slot} < 4)"
    question = Question(PROGRAM.format(ticks=0, is_long=turn)).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)
