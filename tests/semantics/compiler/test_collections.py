"""Deques, ``zip(*rows)``, ``replace``, flags and nested constants do what they do in CPython, or are refused."""

from __future__ import annotations

from random import Random

import pytest

from conclave.base.errors import ModelMistake
from tests.generation.drawing import strategy_of
from tests.generation.examples import choices, map_examples
from tests.generation.source import Source
from tests.random_cases import cases
from tests.semantics.frontend.beside_python import compare

pytestmark = pytest.mark.soundness

DEFINITIONS = """
from collections import deque
from enum import Enum, Flag, IntFlag

class Right(IntFlag):
    READ = 1
    WRITE = 2

class Mode(Flag):
    A = 1
    B = 2

class Holder(Enum):
    ONLY = (1, [1])

LISTS, SETS = ([1], [2, 3]), ({1}, {2, 3})
BY_KEY = {0: [{1}], 1: [{2}]}
DEFAULTS = defaultdict(list, {0: [1]})
QUEUE = deque([[1], [2]])
"""
DEQUE_STEPS = [
    "d.append(self.x)", "d.appendleft(3)", "k += d.popleft()", "k += d.pop()", "d.extend(self.above(1))", "d += [1]",
    "d.reverse()", "d.remove(1)", "d.insert(1, 2)", "d[0] = self.x", "del d[-1]", "k += d[self.x - 1]", "d.clear()",
    "k += d.count(1) + (2 in d)", "e = d\ne.append(1)", "e = d.copy()\ne.append(1)\nk += len(e)", "k += d == [1]",
    "k += d == deque([1])", "k += isinstance(d, list) + 2 * isinstance(d, deque)", "while d:\n    k += d.popleft()",
    "match d:\n    case [first, *_]:\n        k += first", "k += next(reversed(d), 1)", "d = deque(sorted(d))",
]  # fmt: skip
ROWS = [
    "[(j, self.a[j]) for j in self.Node if self.a[j] > 1]",
    "[[v, 1, 2][:v] for v in self.log]",
    "[self.above(v) for v in self.log]",
    "[row for row in (self.entry, (1, True)) if row is not None]",
    "[row for row in (self.entry, (1, True)) if self.flag]",
    "sorted({(v, 3 - v) for v in self.log})",
]
USES = [
    "left, right = zip(*rows{})\nself.out = 4 * left[0] + right[-1] + 16 * len(left)",
    "for column in zip(*rows{}):\n    self.out = 3 * self.out + sum(column) + column[0]",
    "self.flag = any(1 in column for column in zip(*rows{}))",
]


def deque_body(random: Random) -> Source:
    middle = "\n".join(random.choice(DEQUE_STEPS) for _ in range(3))
    return Source(f"d, k = deque(self.log), 0\n{middle}\nself.out = k + sum(j * v for j, v in enumerate(d, 2))")


def test_random_operations_on_a_deque() -> None:
    def steps_of(body: Source, seed: int) -> int:
        return compare(body.source, states=6, seed=seed, definitions=DEFINITIONS).steps

    steps = map_examples(steps_of, strategy_of(deque_body), choices(), seeds=range(cases(30)))
    assert sum(steps) > 2 * len(steps)


@pytest.mark.costly
@pytest.mark.parametrize("rows", ROWS)
def test_zip_of_rows_whose_number_depends_on_the_state(rows: str) -> None:
    bodies = [f"rows = {rows}\n{use.format(option)}" for use in USES for option in ("", ", strict=True")]
    assert sum(compare(body, states=8, seed=seed).steps for seed, body in enumerate(bodies))


@pytest.mark.parametrize(
    "body",
    [
        "self.entry = self.entry._replace(term=1)",
        "vote = Vote(1) if self.flag else None\nself.message = dataclasses.replace(vote, term=self.x)",
        "f = Right(self.x // 2 * 2)\nif self.flag:\n    f |= Right.READ\nself.out = int(Right.READ in f)",
        "f = Mode.A | Mode.B if self.x else Mode.B\nself.flag = Mode.A in f",
        "left, right = zip(*{(v, 1) for v in self.log})\nself.out = max(left) + sum(right)",
        "v = LISTS[self.x % 2].copy()\nv += [2]\nself.out = len(v) + len(LISTS[0])",
        "self.s = SETS[self.x % 2]\nself.flag = self.x in BY_KEY[self.x % 2][0] and SETS[0] in {frozenset({1})}",
        "self.out = sum(sum(row) for row in QUEUE) + len(DEFAULTS[0] + QUEUE[self.x % 2])",
    ],
)
def test_accepted(body: str) -> None:
    assert compare(body, states=12, definitions=DEFINITIONS).steps


@pytest.mark.parametrize(
    "use",
    [
        "k = len(d[1:])", "d.pop(0)", "d.sort()", "k = len(d + [1])", "k = len({d})", "k = len(deque(d, 2))",
        "g = iter(d)\nd.append(1)\nk = sum(g)", "g = pairwise(d)\nd.append(1)\nk = len(list(g))",
        "for v in d:\n    d.append(v)", "k = list(zip(*{(v, 1) for v in d}))[0][0]",
    ],
)  # fmt: skip
def test_refused(use: str) -> None:
    with pytest.raises(ModelMistake):
        compare(f"d = deque(self.log)\n{use}", states=1, definitions=DEFINITIONS)


NESTED_LISTS = ["LISTS[0]", "LISTS[self.x % 2]", "BY_KEY[0]", "DEFAULTS[0]", "DEFAULTS.copy()[0]", "QUEUE[0]"]
NESTED_LISTS += ["Holder.ONLY.value[1]"]
NESTED_SETS = ["SETS[0]", "SETS[self.x % 2]", "BY_KEY[1][0]"]


@pytest.mark.parametrize("part", NESTED_LISTS + NESTED_SETS)
def test_a_part_of_a_constant_is_neither_changed_nor_hashed(part: str) -> None:
    update = "v |= {2}" if part in NESTED_SETS else "v += [2]"
    for use, problem in (update, "is a constant"), ("k = len({v: 1})", "as a key"), ("k = len({v})", "in a set"):
        with pytest.raises(ModelMistake, match=problem):
            compare(f"v = {part}\n{use}", states=1, definitions=DEFINITIONS)
