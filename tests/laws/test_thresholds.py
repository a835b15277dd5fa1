"""A count that ends far beyond the horizon gets no ✓, in many spellings of the test for its end."""

import re
from random import Random

import pytest

from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Question, answer
from tests.laws.relations import require
from tests.random_cases import some

pytestmark = pytest.mark.soundness

HEAD = """
import itertools
import operator
import queue
import socket
import time
from collections import deque
from dataclasses import make_dataclass
from datetime import timedelta
from enum import IntEnum

from conclave import Actor, Param, Party, Program

K = {count}
Slotted = make_dataclass("Slotted", ["k"], slots=True)
Limit = IntEnum("Limit", dict(ROUNDS=K))


def reached(value, limit):
    return value >= limit


def matches(value):
    match value:
        case {count}:
            return True
"""

REFUSED = """
class M(Actor):
    n = Param(2)

    def on_start(self):
        self.x = {start}
        self.set_timer("campaign", 2)

    def on_timeout(self, timer):
        self.term += 1
        self.send(1 - self.me, STAMP)

    def on_message(self, sender, message):
        if message != "no":
            self.send(sender, "no")
            return
        {step}
        if {is_over}:
            self.leader = self.me
        else:
            self.set_timer("campaign", 2)
"""

CANDIDATE = """
class M(Program):
    n = Param(2)

    def main(self):
        self.x = {start}
        {loop}:
            self.term += 1
            time.sleep(1)
            {step}
            if {is_over}:
                break
        self.leader = self.me
        while True:
            time.sleep(1)
"""

STANDBY = """
class M(Program):
    n = Param(2)
    partitions = Param(1)

    def main(self):
        link = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        link.bind(("0.0.0.0", 5000))
        link.settimeout(2)
        while self.me and self.hears(link):
            pass
        self.leader = self.me
        while True:
            if self.me == 0:
                link.sendto(str(int(time.time())).encode(), ("node1", 5000))
            time.sleep(1)

    def hears(self, link):
        self.x = {start}
        {loop}:
            try:
                return link.recv(100)
            except TimeoutError:
                {step}
            if {is_over}:
                break
"""

CLIENT = """
class Store(Actor):
    def on_request(self, sender, request):
        NOTE

    def is_within(self):
        return self.term <= 8


class M(Actor):
    n = Param(2)
    store = Party("store", actor=Store)

    async def run(self):
        self.x = {start}
        {loop}:
            await self.request(self.store, "acquire")
            {step}
            if {is_over}:
                break
            await self.sleep(1)
        self.leader = self.me
"""

BOUND = """
    def is_within(self):
        return self.term <= 3
"""

ELECTIONS = {
    "terms of an actor": REFUSED.replace("STAMP", "0") + BOUND,
    "last tick of an actor": REFUSED.replace("STAMP", "self.now()"),
    "terms of a program": CANDIDATE + BOUND,
    "last tick of a program": STANDBY,
    "terms of a store": CLIENT.replace("NOTE", "self.term += 1"),
    "last tick of a store": CLIENT.replace("NOTE", "self.seen = self.now()"),
}
COUNTING_TERMS = ["terms of an actor", "last tick of an actor", "terms of a program"]
"""Here ``self.x`` keeps in step with the term."""

PLAIN = {"start": "0", "step": "self.x += 1", "is_over": "self.x == K", "loop": "while True"}
SPELLINGS = {
    "equal": {},
    "ordered": {"is_over": "not 0 <= self.x < K"},
    "helper": {"is_over": "reached(self.x, 1) and reached(self.x, K)"},
    "remainder": {"is_over": "self.x % K == 0"},
    "countdown": {"start": "K", "step": "self.x -= 1", "is_over": "not self.x"},
    "float": {"step": "self.x += 0.5", "is_over": "self.x >= K / 2"},
    "list": {"start": "[]", "step": "self.x.append(None)", "is_over": "len(self.x) == K"},
    "loop": {"loop": "for _ in range(K)", "step": "pass", "is_over": "False"},
    "numbered loop": {"loop": "for _ in enumerate(range(K))", "step": "pass", "is_over": "False"},
    "lazy loop": {"loop": "for _ in (k for k in range(K))", "step": "pass", "is_over": "False"},
    "member": {"is_over": "self.x in (K, 2 * K)"},
    "range": {"is_over": "self.x not in range(K)"},
    "nanoseconds": {"step": "self.x += 10**9", "is_over": "self.x >= K * 10**9"},
    "ballot": {"is_over": "(self.x, self.me) >= (K, 0)"},
    "window": {"start": "deque([True], K)", "step": "self.x.append(False)", "is_over": "not any(self.x)"},
    "shared test": {"is_over": "reached(K, K) and reached(self.x, K)"},
    "match": {"is_over": "matches(self.x)"},
    "table": {"is_over": "{K: True}.get(self.x)"},
    "function": {"start": "K + 9", "step": "self.x -= 1", "is_over": "operator.eq(self.x, 9)"},
    "text": {"start": "'n:10'", "step": "self.x = f'n:{int(self.x[2:]) + 1}'", "is_over": "self.x == f'n:{K + 10}'"},
    "numeral": {"is_over": "str(self.x) == str(K)"},
    "dots": {"start": "''", "step": "self.x += '.'", "is_over": "self.x[K - 1 :]"},
    "iterator": {"start": "iter(range(K))", "step": "pass", "is_over": "next(self.x, None) is None"},
    "ticket": {"start": "itertools.count(10)", "step": "pass", "is_over": "operator.eq(next(self.x), K + 10)"},
    "duration": {"is_over": "timedelta(seconds=self.x) >= timedelta(seconds=K)"},
    "enum": {"is_over": "self.x >= Limit.ROUNDS"},
    "plan": {"is_over": "([False] * K + [True])[self.x]"},
    "decay": {"start": "1e-5", "step": "self.x *= 0.99", "is_over": "self.x < 1e-5 * 0.99**K"},
    "quotient": {"is_over": "divmod(self.x, K)[0]"},
    "excess": {"is_over": "max(0, self.x + 1 - K) > 0"},
    "nested": {"start": "dict(k=0)", "step": "self.x['k'] += 1", "is_over": "divmod(self.x['k'], K)[0]"},
    "per peer": {"start": "[0, 0, 0]", "step": "self.x[1] += 1", "is_over": "divmod(self.x[1], K)[0]"},
    "slot": {"start": "Slotted(0)", "step": "self.x.k += 1", "is_over": "divmod(self.x.k, K)[0]"},
    "local of a loop": {"start": "k = 0", "step": "k += 1", "is_over": "divmod(k, K)[0]"},
    "phase": {"is_over": "int(self.x / K) == 1"},
    "mask": {"is_over": "self.x & (2 ** (K.bit_length() - 1) - 1) == 0"},
    "library": {"start": "queue.Queue(K)", "step": "self.x.put(None)", "is_over": "self.x.full()"},
}
CASES = [(one, how) for how in SPELLINGS for one in ELECTIONS if "loop" not in how or "{loop}" in ELECTIONS[one]]


def with_line(election: str, line: str) -> Question:
    source = re.sub(r"( +){step}", rf"\g<0>\n\1{line}", HEAD + ELECTIONS[election])
    return Question(source.format(count=1000, **PLAIN | {"is_over": "False"})).about("uniqueness")


def counting(election: str, spelling: str, count: int) -> Question:
    source = HEAD + ELECTIONS[election]
    return Question(source.format(count=count, **PLAIN | SPELLINGS[spelling])).about("uniqueness")


@pytest.mark.parametrize(("election", "spelling"), some(Random(0).sample(CASES, len(CASES)), 4))
def test_a_long_count_gets_no_proof(election: str, spelling: str) -> None:
    assert answer(counting(election, spelling, 2)).verdicts["uniqueness"] == VIOLATED
    question = counting(election, spelling, Random(election + spelling).randint(5_000, 50_000))
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("election", some([*ELECTIONS], 1))
@pytest.mark.parametrize("step", some(["self.x = min(self.x + 1, 2)", "self.x = 1 - self.x", "self.x = self.term"], 1))
def test_a_number_that_does_not_count_on_leaves_the_proof(step: str, election: str) -> None:
    source = HEAD + ELECTIONS[election]
    question = Question(source.format(count=-1, **PLAIN | {"step": step, "is_over": "False"})).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)


@pytest.mark.parametrize(
    "time", some(["self.now() * 1000 + 5", "self.now() - 1", "float(self.now())", "'seen at ' + str(self.now())"], 1)
)
def test_a_time_is_no_count(time: str) -> None:
    question = with_line("last tick of an actor", f"self.seen = {time}")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)


@pytest.mark.parametrize(("harmless", "expected"), some([("", UNKNOWN), ("x", HOLDS)], 1))
def test_a_statistic_has_to_be_declared_harmless(harmless: str, expected: str) -> None:
    source = HEAD + STANDBY + f"    harmless = {tuple(harmless)}\n"
    question = Question(source.format(count=-1, **PLAIN)).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == expected, f"uniqueness is not {expected}", question)


@pytest.mark.parametrize("election", some(COUNTING_TERMS, 1))
@pytest.mark.parametrize(
    "habit",
    some(
        [
            "if self.me and self.x % K == 0: print(self.x)",
            "assert self.x < 2**31",
            "assert all(map(str.isidentifier, locals()))",
        ],
        1,
    ),
)
def test_a_harmless_habit_leaves_the_proof(habit: str, election: str) -> None:
    question = with_line(election, habit)
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)


@pytest.mark.parametrize("election", some(COUNTING_TERMS, 1))
@pytest.mark.parametrize("spelling", some(["numeral", "equal", "remainder"], 1))
def test_a_very_late_term_gets_no_proof(spelling: str, election: str) -> None:
    question = counting(election, spelling, Random(election + spelling).randint(2**16, 2**28))
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("count", some([600, 5000], 1))
def test_a_threshold_that_is_tested_in_every_other_term_gets_no_proof(count: int) -> None:
    spelling = PLAIN | {"is_over": "self.x % 2 == 0 and self.x == K"}
    question = Question((HEAD + ELECTIONS["terms of an actor"]).format(count=count, **spelling)).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("election", some([*ELECTIONS], 1))
def test_a_takeover_in_the_condition_of_a_log_line_gets_no_proof(election: str) -> None:
    question = with_line(election, "if self.x == K and not setattr(self, 'leader', self.me): print('took over')")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


SHORT_COUNTS = {
    "window": {"start": "deque([True] * K, K)", "step": "self.x.append(False)", "is_over": "not any(self.x)"},
    "seeds": {"start": "set(range(K))", "step": "self.x.remove(min(self.x))", "is_over": "self.x == set()"},
    "stages": {"start": "'a'", "step": "self.x = chr(ord(self.x) + 1)", "is_over": "self.x == chr(97 + K)"},
    "term in a text": {"is_over": "str(self.term) == str(K)"},
}


@pytest.mark.parametrize("spelling", some([*SHORT_COUNTS], 1))
def test_more_faults_hide_no_short_count(spelling: str) -> None:
    source = HEAD + ELECTIONS["terms of an actor"].replace("1 - self.me", "(self.me + 1) % self.n")
    question = Question(source.format(count=Random(spelling).randint(5, 7), **PLAIN | SHORT_COUNTS[spelling]))
    question = question.given(n=3, losses=2, pauses=1).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize(
    "step", some(["while self.x <= self.now(): self.x += 2", "if self.now() - self.x < 3: self.x = self.now()"], 1)
)
def test_code_may_rely_on_a_clock_that_starts_at_zero(step: str) -> None:
    source = HEAD + ELECTIONS["last tick of an actor"]
    question = Question(source.format(count=0, **PLAIN | {"step": step, "is_over": "False"})).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)


POLLING = """
from conclave import Actor, Param


class M(Actor):
    n = Param(2)

    def on_start(self):
        self.elapsed = 0
        self.set_timer("poll", 1)

    def on_timeout(self, timer):
        self.elapsed += 1
        if self.elapsed >= {polls}:
            self.elapsed = 0
            self.term += 1
        self.set_timer("poll", {wait})
"""


@pytest.mark.parametrize(("polls", "wait"), some([(10, "1"), (7, "2"), (1, "self.choose(range(1, 2**self.term))")], 1))
def test_a_bounded_wait_within_each_term_leaves_the_proof(polls: int, wait: str) -> None:
    question = Question(POLLING.format(polls=polls, wait=wait) + BOUND).given(crashes=1).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)


@pytest.mark.parametrize("name", some(["num_requests", "unfinished_tasks", "_sequence_generator"], 1))
def test_a_count_may_have_the_name_of_a_librarys_statistic(name: str) -> None:
    source = counting("last tick of a program", "function", 5000).source
    question = Question(source.replace("self.x", f"self.{name}")).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)
