"""A violated property names its false part. Python's own evaluation of that part is the reference."""

import json
import random
from collections.abc import Iterator, Sequence
from itertools import product
from pathlib import Path
from textwrap import indent
from types import SimpleNamespace
from typing import Any

import pytest

from conclave import assert_holds, check
from conclave.command.main import main
from conclave.command.reports.false_parts import false_part_lines
from conclave.explaining.why.false_parts import evaluation
from conclave.explaining.why.false_parts.finding import with_false_parts
from conclave.language.properties import invariants_of
from conclave.loading.find_model import find_model
from conclave.semantics.results.condition import Condition
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace import Trace
from tests.random_cases import cases, middle

HEAD = """from conclave import *
def implies(p, q):
    return not p or q
class _Base(Model):
    Node = Range(3)
    x = Map(Node, Range(4), initial=[0, 1, 2])
    y = Map(Node, Range(4), initial=[2, 1, 0])
    def low(self, k, limit=2):
        return self.x[k] < limit
    @property
    def is_flat(self):
        return self.x[0] == self.x[1]
    @rule(i=Node)
    def grow(self, i):
        when(self.x[i] < 3)
        self.x[i] += 1
class Sample(_Base):
"""
STATE = SimpleNamespace(Node=range(3), x=[0, 1, 2], y=[2, 1, 0])
BELOW_THREE = "@invariant\ndef p(self):\n    return self.y[0] == 2 and all(self.x[i] < 3 for i in [2])"


def write(folder: Path, members: str, head: str = HEAD) -> str:
    file = folder / "sample.py"
    file.write_text(head + indent(members, "    ") + "\n")
    return str(file)


def initial_parts(folder: Path, bodies: Sequence[str]) -> list[tuple[Condition, ...]]:
    members = [f"@invariant\ndef p{k}(self):\n{indent(body, '    ')}" for k, body in enumerate(bodies)]
    model = find_model(write(folder, "\n".join(members)))()
    verdict = Verdict("p", Outcome.VIOLATED, "", "", trace=Trace(model, next(model.initial_states()), ()))
    return [with_false_parts(verdict, prop).false_parts for prop in invariants_of(model)]


def summary(parts: Sequence[Condition]) -> str:
    lines = false_part_lines(parts, everything=True)
    return " | ".join(line.split(": ", 1)[1] if ".py:" in line else line.strip() for line in lines).replace("self.", "")


IDIOMS = {
    "return 0 <= self.x[2] <= 1": "x[2] <= 1 is false | where x[2] = 2",
    "return not any(self.x[i] == 1 for i in self.Node)": "x[i] == 1 is true for i = 1 | where x[i] = 1",
    "return all([self.x[0] == 0, self.x[1] == 0])": "x[1] == 0 is false | where x[1] = 1",
    "return self.is_flat": "is_flat is false | x[0] == x[1] is false | where x[0] = 0, x[1] = 1",
    "return super().low(1, limit=1)": (
        "super().low(1, limit=1) is false | x[k] < limit is false | where k = 1, x[k] = 1, limit = 1"
    ),
    "return implies(self.x[1] > 0, self.y[2] > 0)": (
        "implies(x[1] > 0, y[2] > 0) is false | where x[1] = 1, y[2] = 0"
        " | x[1] > 0 is true | where x[1] = 1 | y[2] > 0 is false | where y[2] = 0"
    ),
    "return sum(self.low(i) for i in self.Node) <= 1": (
        "sum(low(i) for i in Node) <= 1 is false | where sum(low(i) for i in Node) = 2 (from i = 0; i = 1)"
    ),
    "if self.x[0]:\n    return True\nreturn self.y[2] > 0": (
        "x[0] is false | where x[0] = 0 | y[2] > 0 is false | where y[2] = 0"
    ),
    "seen = set()\nfor i in self.Node:\n    if i % 2 in seen:\n        return False\n    seen.add(i % 2)": (
        "i % 2 in seen is true for i = 2 | where i % 2 = 0, seen = {0, 1}"
    ),
    "ok = True\nfor i in self.Node:\n    ok &= i != 1\nreturn ok": "i != 1 is false for i = 1",
    "ok = True\nfor i in self.Node:\n    if i > 0:\n        ok = False\n        break\nreturn ok": (
        "i > 0 is true for i = 1"
    ),
    "for i in self.Node:\n    if i > 0:\n        break\nelse:\n    return True\nreturn False": (
        "i > 0 is true for i = 1"
    ),
    "rest = [1, 2]\nwhile rest:\n    if rest.pop() < 2:\n        return False": (
        "rest.pop() < 2 is true | where rest = [1], rest.pop() = 1"
    ),
    "def odd(k):\n    return k % 2 == 1\nreturn odd(2)": (
        "odd(2) is false | k % 2 == 1 is false | where k = 2, k % 2 = 0"
    ),
    "match self.x[1]:\n    case 0:\n        return True\n    case 1:\n        return False": (
        "case 1 is true | where x[1] = 1"
    ),
    "return all((d := i - 1) < 5 for i in self.Node) and d == 0": "d == 0 is false | where d = 1",
    "return any(i for i in [])": "any(i for i in []) is false",
    "return all(map(lambda i: i < 1, self.Node))": "i < 1 is false for i = 1",
    "return all(map(self.low, self.Node))": (
        "low(_) is false for _ = 2 | x[k] < limit is false | where k = 2, x[k] = 2, limit = 2"
    ),
    "return False": "False is false",
    "return self.x[0] == 0": "",
    "return 1 // self.x[0] == 0": "",
}


def test_idioms(tmp_path: Path) -> None:
    assert dict(zip(IDIOMS, map(summary, initial_parts(tmp_path, list(IDIOMS))), strict=True)) == IDIOMS


def random_formula(rng: random.Random, bound: str, depth: int) -> str:
    def term() -> str:
        return f"self.{rng.choice('xy')}[{rng.choice(bound * 3 + '012')}]"

    def part(names: str = bound) -> str:
        return random_formula(rng, names, depth - 1)

    fresh = "ijkl"[len(bound)]
    match rng.randrange(7) if depth else 0:
        case 0:
            return term() + "".join(
                f" {rng.choice(['<', '<=', '==', '!='])} {term()}" for _ in range(rng.randint(1, 2))
            )
        case 1:
            return f"(not {part()})"
        case 2 | 3:
            return f"({part()}\n {rng.choice(['and', 'or'])} {part()})"
        case 4:
            return f"({part()} if {part()} else {part()})"
    condition = f" if {part(bound + fresh)}" if rng.random() < 0.3 else ""
    return f"{rng.choice(['all', 'any'])}({part(bound + fresh)} for {fresh} in self.Node{condition})"


def leaves(parts: Sequence[Condition]) -> Iterator[Condition]:
    for part in parts:
        yield from leaves(part.parts) if part.parts else [part]


def value_in(state: Any, expression: str, bindings: Sequence[tuple[str, str]] = ()) -> Any:
    return eval(expression, {"self": state, **{name: int(text) for name, text in bindings}})


BODIES = {
    "return all({} for i in self.Node)": "all",
    "for i in self.Node:\n    if not {}:\n        return False\nreturn True": "all",
    "ok = True\nfor i in self.Node:\n    ok = ok and {}\nreturn ok": "all",
    "for i in self.Node:\n    if {}:\n        return True\nreturn False": "any",
    "for i in self.Node:\n    if not {}:\n        continue\n    return True\nreturn False": "any",
    "for i in self.Node:\n    if {}:\n        break\nelse:\n    return False\nreturn True": "any",
}


@pytest.mark.parametrize("seed", [0, middle(1), middle(2)])
def test_named_parts_are_right_and_suffice(tmp_path: Path, seed: int) -> None:
    """Each part has the stated truth, values and line, and other states that agree on the parts are violations, too."""
    rng = random.Random(seed)
    samples = [(rng.choice(list(BODIES)), random_formula(rng, "i", rng.randrange(3))) for _ in range(cases(240))]
    found = initial_parts(tmp_path, [body.format(formula) for body, formula in samples])
    source = (tmp_path / "sample.py").read_text().splitlines()
    states = [SimpleNamespace(Node=range(3), x=x, y=STATE.y) for x in product(range(3), repeat=3)]
    states += [SimpleNamespace(Node=range(3), x=STATE.x, y=state.x) for state in states]

    assert sum(map(bool, found)) > len(found) / 4
    for (body, formula), parts in zip(samples, found, strict=True):
        whole = f"{BODIES[body]}({formula} for i in self.Node)"
        assert bool(parts) != value_in(STATE, whole), whole
        for part in leaves(parts):
            assert value_in(STATE, part.expression, part.bindings) == part.is_true
            assert source[part.position.line - 1][part.position.column - 1 :].startswith(part.expression)
            assert part.values and all(str(value_in(STATE, name, part.bindings)) == text for name, text in part.values)
        for state in states if parts else ():
            if all(value_in(state, part.expression, part.bindings) == part.is_true for part in leaves(parts)):
                assert not value_in(state, whole), whole


@pytest.mark.parametrize("engine", ["explorer", *map(middle, ["auto", "bmc", "induction", "bdd", "simulate"])])
def test_engines(tmp_path: Path, engine: str) -> None:
    verdict = check(write(tmp_path, BELOW_THREE), engine=engine, properties="p").violated["p"]
    assert summary(verdict.false_parts) == "x[i] < 3 is false for i = 2 | where x[i] = 3"


OTHER_KINDS = {
    "@step_property\ndef p(self, after):\n    return all(after.x[i] <= self.x[i] for i in [1])": (
        "after.x[i] <= x[i] is false for i = 1 | where after.x[i] = 2, x[i] = 1"
    ),
    "@invariant\ndef p(self):\n    assert self.x[0] < 4 and self.x[2] < 3\n    return True": (
        "x[2] < 3 is false | where x[2] = 3"
    ),
    "def take(self):\n    y = self.y\n    y[0] -= 1\n    return y[0] > 0\n"
    "@rule\ndef drain(self):\n    for k in range(2):\n        assert (k < 2\n            and self.take())": (
        "take() is false | y[0] > 0 is false | where y[0] = 0"
    ),
}


@pytest.mark.parametrize("members", OTHER_KINDS, ids=["step", "assertion in a property", "assertion with an effect"])
def test_step_properties_and_assertions(tmp_path: Path, members: str) -> None:
    verdict = check(write(tmp_path, members), engine="explorer").with_traces[0]
    assert summary(verdict.false_parts) == OTHER_KINDS[members]


def test_every_report_has_the_part(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = write(tmp_path, BELOW_THREE)
    line = "sample.py:20: self.x[i] < 3 is false for i = 2"
    with pytest.raises(AssertionError) as failure:
        assert_holds(file)
    assert line in str(failure.value)

    main(["run", file])
    brief = capsys.readouterr().out
    assert "x[2] = 3 since step 1 (grow" in brief
    assert line not in brief

    main(["run", file, "--verbose", "--report", str(tmp_path / "report.html")])
    assert line in capsys.readouterr().out
    assert "<strong>self.x[i] &lt; 3</strong>" in (tmp_path / "report.html").read_text()

    main(["run", file, "--json"])
    (part,) = json.loads(capsys.readouterr().out)["properties"]["p"]["false_parts"]
    assert (part["position"]["line"], part["bindings"], part["values"]) == (20, {"i": "2"}, {"self.x[i]": "3"})


def test_a_failed_explanation_leaves_the_verdict(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(evaluation, "MAX_EVALUATIONS", 1)
    assert check(write(tmp_path, BELOW_THREE)).violated["p"].false_parts == ()


@pytest.mark.middle
def test_standard_properties_show_no_source() -> None:
    violated = check("bully", n=2, crashes=1, restarts=1).violated
    assert violated and not any(verdict.false_parts for verdict in violated.values())


ACTOR = """from conclave import Actor, invariant
class Sample(Actor):
    def on_start(self):
        self.count = self.until = 0
        self.send(1 - self.me, "hello")
    def on_message(self, sender, message):
        self.until = 4
        self.count += 2 * self.me
"""
PROGRAM = """import time
from conclave import Program, invariant
class Sample(Program):
    count = until = 0
    def main(self):
        for _ in range(3):
            time.sleep(1)
            self.until = time.monotonic() + 2
            self.count += self.me
"""


@pytest.mark.parametrize("kind", ["actor", middle("program")])
def test_actors_and_programs(tmp_path: Path, kind: str, capsys: pytest.CaptureFixture[str]) -> None:
    members = "@invariant\ndef p(self):\n    until = self.until\n    return self.count < 2 or until is None"
    file = write(tmp_path, members, ACTOR if kind == "actor" else PROGRAM)
    assert main(["run", file, "n=2", "--engine", "explorer", "--show", "count"]) == 1
    *_, steps, heading, _ = capsys.readouterr().out.split("\n\n")
    assert "self.count < 2 is false for self = node 1" in heading
    assert f"where until = {4 if kind == 'actor' else '<4 s>'}" in heading
    assert ("count: 0 → 2" if kind == "actor" else "count = 2") in steps
    assert "until" not in steps
