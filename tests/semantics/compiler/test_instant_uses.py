"""What cannot be checked about instants is refused at its line, and the idioms of leases are not."""

import runpy
from pathlib import Path
from textwrap import dedent, indent
from typing import Any

import pytest

from conclave.base.errors import ModelMistake
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.transitions.system import TransitionSystem

HEAD = """
import math
import time
from datetime import datetime
from conclave import *

class Lease(Election):
    n = Param(3)
    shared = Var(Instant)
    began = Map(Election.Node, Instant, initial=START)
    until = Map(Election.Node, Instant)
    maybe = Map(Election.Node, Optional(Instant))
    never = Var(Instant)
    holder = Var(Optional(Election.Node))
    number = Var(Range(5000))
    count = Var(int)

    @timeout(i=Election.Node, after=1000)
    def begin(self, i):
        self.began[i] = self.monotonic(i)

    def is_leader(self, i):
        return self.holder == i

"""
STEP = """
@timeout(i=Election.Node, after=1000)
def step(self, i):
"""
ECHO = """
Message = Record(is_reply=bool, sent=Instant)
net = Network(Election.Node, carries=Message, capacity=1)

@timeout(i=Election.Node, after=1000)
def ask(self, i):
    self.net.send(i, 1 - i, self.Message(is_reply=False, sent=self.monotonic(i)))

@receive(net)
def on_message(self, i, sender, message):
    if not message.is_reply:
        self.net.send(i, sender, self.Message(is_reply=True, sent={}))
    elif self.monotonic(i) < message.sent + 900:  # here
        self.holder = i
"""


def in_step(statements: str) -> str:
    """Return a rule with a line for each statement. The last is marked."""
    return STEP + indent(statements.replace("; ", "\n"), "    ") + "  # here\n"


def compiled(folder: Path, members: str, **parameters: Any) -> TransitionSystem:
    file = folder / "lease.py"
    file.write_text(HEAD + indent(dedent(members), "    "))
    return compile_model(control_copy(runpy.run_path(str(file))["Lease"](**parameters)))


def assert_refused(folder: Path, members: str, words: str, **parameters: Any) -> None:
    with pytest.raises(ModelMistake, match=words) as refusal:
        compiled(folder, members, **parameters)
    assert refusal.value.position is not None
    assert (folder / "lease.py").read_text().splitlines()[refusal.value.position.line - 1].endswith("# here")


@pytest.mark.parametrize(
    ("statements", "words"),
    [
        ("when(self.monotonic(i) >= self.began[i] + 7); self.began[i] += 7", "moves by 7"),
        ("self.began[i] = max(self.began[i], self.monotonic(i)) + 7", "moves by 7"),
        ("self.maybe[i] = (self.maybe[i] or self.now(i)) - 7", "moves by -7"),
        ("self.until[i], self.began[i] = self.began[i] + 7, self.until[i]", "moves by 7"),
        ("self.number = self.monotonic(i) - self.began[i]", "stores a difference"),
        ("old = self.shared; self.shared = self.now(i); self.count = min(self.now(i) - old, 3)", "a difference"),
        ("self.until[i] = self.monotonic(i) - self.began[i]", "stores a difference"),
        ("self.until[i] = self.began[i] - self.monotonic(i)", "stores a difference"),
        ("self.until[i] = self.monotonic(i) + self.began[i]", "adds two instants"),
        ("when(self.monotonic(i) + self.began[i] > self.monotonic(i))", "adds two instants"),
        ("self.shared = self.now(i) * 1000", "a product"),
        ("when((self.monotonic(i) - self.began[i]) * 1.01 > 5)", "a float"),
        ("self.shared = self.now(i) + 1000 / 2", "a float"),
        ("when(self.now(i) / 1000 > 5)", "a quotient"),
        ("when((self.monotonic(i) - self.began[i]) // 2 > 5)", "a quotient"),
        ("when(self.now(i) % 1000 == 0)", "a remainder"),
        ("self.count = self.now(i)", "as a plain number"),
        ("self.number = max(self.never, self.now(i) + 5)", "as a plain number"),
        ("self.until[i] = 15000", "stores a duration"),
        ("self.maybe[i] = 15000", "stores a duration"),
        ("when(self.now(i) > 5000)", "an instant with a duration"),
        ("when(self.began[i] == 5000)", "an instant with a duration"),
        (
            "when(self.monotonic(0) < self.monotonic(1))",
            "clock of node 0 is compared with the monotonic clock of node 1",
        ),
        ("when(self.monotonic(i) - self.began[0] > 5)", "another process"),
        ("self.shared = max(self.began.values())", "another process"),
        ("old = self.shared; self.shared = self.monotonic(i); when(old + 5 < self.monotonic(i))", "another process"),
        ("when(abs(self.now(i) - self.began[i]) > 5)", "different origins"),
        ("self.shared = self.now(i) + (self.began[i] - self.monotonic(0))", "is combined with"),
        ("when(self.now(i) + 0 > 5000)", "an instant with a duration"),
        ("when(self.now(i) > 0.5)", "an instant with a duration"),
        ("self.shared = self.now(i) + 10**9", "a larger unit"),
        ("self.shared = time.time()", r"self\.now\(i\)"),
        ("self.shared = datetime.now()", r"self\.now\(i\)"),
        ("self.shared = time.monotonic()", r"self\.monotonic\(i\)"),
    ],
)
def test_a_use_is_refused_at_its_line(tmp_path: Path, statements: str, words: str) -> None:
    assert_refused(tmp_path, in_step(statements), words)


@pytest.mark.parametrize(
    ("expression", "unit"),
    [
        ("self.now(i) // 1000 * 1000", "1000"),
        ("self.now(i) - self.now(i) % 60_000", "60000"),
        ("(self.now(i) + 5) // 10 * 10", "10"),
        ("-(-self.now(i) // 1000) * 1000", "1000"),
        ("int(self.now(i) / 1000) * 1000", "1000"),
        ("math.ceil(self.now(i) / 1e3) * 1000", "1000"),
        ("int(self.now(i) * 0.001) * 1000", "1000"),
        ("round(self.now(i), -2)", "100"),
        ("round(self.now(i), ndigits=-3)", "1000"),
        ("divmod(self.now(i), 250)[0] * 250", "250"),
        ("self.now(i) >> 10 << 10", "1024"),
        ("self.now(i) & ~1023", "1024"),
        ("self.now(i) // self.n * self.n", "lambda m: m.n"),
        ("int(time.time())", "1000"),
        ("self.began[i] // 1000 * 1000", "1000"),
    ],
)
def test_a_truncation_gets_a_declaration_that_works(tmp_path: Path, expression: str, unit: str) -> None:
    with pytest.raises(ModelMistake) as refusal:
        compiled(tmp_path, in_step(f"self.shared = {expression}"))
    declaration = f"truncate = Truncation({unit})"
    assert declaration in refusal.value.remedy and "self.truncate(self.now(i))" in refusal.value.remedy
    compiled(tmp_path, declaration + in_step("self.shared = self.truncate(self.now(i))"))


TRUNCATE = "truncate = Truncation(1000)\n"


@pytest.mark.parametrize(
    ("members", "words"),
    [
        (TRUNCATE + in_step("self.shared = self.truncate(self.monotonic(i))"), "a present reading of a wall clock"),
        (TRUNCATE + in_step("self.shared = self.truncate(self.began[i])"), "a present reading of a wall clock"),
        (TRUNCATE + in_step("when(self.truncate(self.now(i) - self.began[i]) > 5)"), "a present reading"),
        (TRUNCATE + in_step("self.shared = self.truncate(self.now(i), 5)"), "takes one instant"),
        (TRUNCATE + in_step("when(self.truncate(self.now(i)) < self.monotonic(i))"), "different origins"),
        (TRUNCATE + in_step("self.shared = self.now(i) // 1000"), r"\n *write self\.truncate"),
        (in_step("when((self.now(i) - self.shared) // 1000 >= 5)"), "compare a difference undivided"),
        (TRUNCATE + "odd = Truncation(59999)  # here", "coincides with the others only every 59999000"),
        (TRUNCATE + "hours = Truncation(3600000)" + in_step("self.shared = self.truncate(self.now(i))"), "60 times"),
        ("truncate = Truncation(0)  # here", "a whole number from 1"),
        ("truncate = Truncation(0.5)  # here", "a whole number from 1"),
        (TRUNCATE + "first = Var(Instant, initial=lambda m: m.truncate(m.now(0)))  # here", "an initial value cannot"),
        (
            "truncate = Truncation(1000)  # here\n@initial\ndef even(self): return self.truncate(self.now(0)) == START",
            "an initial condition cannot",
        ),
    ],
)
def test_a_misuse_of_a_truncation_is_refused_at_its_line(tmp_path: Path, members: str, words: str) -> None:
    assert_refused(tmp_path, members, words)


@pytest.mark.parametrize(
    "statements",
    [
        "self.shared = self.now(i) + (900 - (self.monotonic(i) - self.began[i])); when(self.now(0) < self.shared)",
        "self.until[i] = self.monotonic(i) + self.shared - self.now(i); self.shared = self.now(i)",
        "when(2 * (self.monotonic(i) - self.began[i]) > 900 and self.began[i] != 0); self.began[i] = 0",
        "when(self.now(i) - self.never > 5); self.shared = self.never + 5",
        "when(max([], default=0) + 9 - 2 < self.now(i))",
        "self.shared = 0; when(self.now(i) - self.shared > 5)",
        "self.maybe[i] = None if self.maybe[i] else self.now(i) + 5",
        "self.until[i], self.began[i] = self.began[i] + 7, self.until[i] - 7",
        "when(self.monotonic(i) > START + 5 and self.now(i) - START > 5)",
        "when(self.holder is None or self.monotonic(self.holder) > self.began[self.holder]); self.holder = i",
        "when(self.holder != i or self.monotonic(i) > self.began[self.holder]); self.holder = i",
    ],
)
def test_an_idiom_is_accepted(tmp_path: Path, statements: str) -> None:
    compiled(tmp_path, in_step(statements))


@pytest.mark.parametrize(
    ("members", "words"),
    [
        ("seen = Set(Instant)  # here", "a Set cannot hold"),
        ("seen = Bag(Instant)  # here", "a Bag cannot hold"),
        ("seen = Fifo(Record(at=Instant))  # here", "a Fifo cannot hold"),
        ("seen = Map(Instant, bool)  # here", "the key of a Map"),
        ("seen = Var(Instant, initial=Anything)  # here", "every instant"),
        ("seen = Map(Election.Node, Optional(Instant), initial=5000)  # here", "begins with a duration"),
        ("seen = Var(int, initial=START)  # here", "as a plain number"),
        ("@rule(at=Instant)  # here\ndef choose(self, at): self.shared = at", "cannot choose"),
        ("@timeout(after=lambda m: max(START + 9 - m.now(0), 1))  # here\ndef wake(self): pass", "prompt=True"),
        ("left = Timer(most=9, initial=9)" + in_step("self.shared = self.now(i) + self.left"), "a Timer with"),
    ],
)
def test_a_declaration_is_refused_at_its_line(tmp_path: Path, members: str, words: str) -> None:
    assert_refused(tmp_path, members, words)


def test_a_helper_may_count_from_long_ago(tmp_path: Path) -> None:
    helper = "def age(self, i, since): return self.monotonic(i) - since"
    compiled(tmp_path, helper + in_step("when(self.age(i, 0) > 5)"))


def test_an_echo_returns_to_its_own_clock(tmp_path: Path) -> None:
    compiled(tmp_path, ECHO.format("message.sent"), n=2)


@pytest.mark.soundness
def test_the_monotonic_timestamp_of_another_node_is_refused(tmp_path: Path) -> None:
    assert_refused(tmp_path, ECHO.format("self.monotonic(i)"), "in a message", n=2)


def test_an_instant_is_not_sent_as_a_number(tmp_path: Path) -> None:
    members = "net = Network(Election.Node, carries=int)\n@receive(net)\ndef on(self, i, sender, sent): pass\n"
    assert_refused(tmp_path, members + in_step("self.net.send(i, 0, self.now(i))"), "as a plain number")


TAGGED = """
@timeout(i=Election.Node, after=1000)
def take(self, i):
    if self.holder is None:
        self.holder = i
        self.shared = self.monotonic(i) + 900
    elif self.holder == i:
        self.holder = {}

@invariant
def is_valid(self):
    return all(self.monotonic(i) < self.shared for i in self.Node if self.holder == i)  # here
"""


def test_a_variable_may_hold_the_reading_of_its_holder(tmp_path: Path) -> None:
    compiled(tmp_path, TAGGED.format("None"))


def test_the_holder_must_not_change_alone(tmp_path: Path) -> None:
    assert_refused(tmp_path, TAGGED.format("0"), "another process")


def test_a_later_predicate_is_checked(tmp_path: Path) -> None:
    system = compiled(tmp_path, "def is_first(self):\n    return self.began[0] < self.began[1]")
    with pytest.raises(ModelMistake, match="another process"):
        system.compile_predicate("is first", vars(type(system.model))["is_first"])
