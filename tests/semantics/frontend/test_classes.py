"""Patterns, subscripts and comparisons go by the class of a value, as they do in CPython."""

from __future__ import annotations

from itertools import product

import pytest

from conclave.base.errors import ModelMistake
from tests.semantics.frontend.beside_python import compare

DEFINITIONS = """
import array
from collections import ChainMap, UserList, deque
from collections.abc import Mapping, Sequence
from enum import Enum, EnumType, Flag, StrEnum, auto
from types import MappingProxyType
from typing import NewType, assert_never, cast


class Role(StrEnum):
    FOLLOWER = auto()
    LEADER = auto()


class Right(Flag):
    READ = 1
    WRITE = 2
    BOTH = 3


class Pair(tuple, Enum):
    SHORT = (1, 2)
    LONG = (2, 3, 0)


class Rate(float, Enum):
    SLOW = 0.5
    FAST = 2.0


class Lenient(EnumType):
    def __getitem__(cls, name):
        return super().__getitem__(name.upper())

    def __len__(cls):
        return 7

    def __reversed__(cls):
        return iter(cls)


class Side(Enum, metaclass=Lenient):
    LEFT = 1
    RIGHT = 2


class Step(Enum):
    ONE = 1
    TWO = 2

    def __getitem__(self, k):
        return k + self.value

    def __len__(self):
        return 5

    @classmethod
    def first(cls):
        return cls.ONE


@dataclass(frozen=True)
class Box[T]:
    item: T


@dataclass
class Holder:
    sets: list = dataclasses.field(default_factory=lambda: [{1}])


class Row(tuple):
    pass


class Duck:
    def __len__(self):
        return 2

    def __getitem__(self, k):
        return (1, 2)[k]


class Ring(Duck, Sequence):
    pass


class Skewed(Ring):
    def __iter__(self):
        return iter((2, 1))


class Generous(dict):
    def get(self, key, default=None):
        return 1


class Keys:
    ONE = UNO = 1


Term = NewType("Term", int)
DUCK, RING, SKEWED, ROW, GENEROUS = Duck(), Ring(), Skewed(), Row((1, 2)), Generous()
LISTED, PACKED, BYTES = UserList([1, 2]), array.array("i", [1, 2]), b"ab"
PROXY, LAYERS, WEIGHT = MappingProxyType({1: 1}), ChainMap({0: 1}, {1: 2}), defaultdict(int, {0: 1})
"""


def _listed(text: str) -> list[str]:
    return [one.strip() for one in text.split(";")[:-1]]


def matching(subject: str, pattern: str, result: str = "1") -> str:
    return f"match {subject}:\n    case {pattern}:\n        self.out = {result}\n    case _:\n        self.out = -1"


VALUES = _listed("""
Role[self.role.upper()] is Role.LEADER;
Level[self.level.name] + len(Level) + (self.x in Level) + next(reversed(Level));
Right["BOTH"].value + len(Right) + len(Right.BOTH) + (Right.READ in Right.BOTH);
Side["left"].value + len(Side);
Step["TWO"][self.x] + len(Step) + len(Step.ONE) + Step.TWO.first().value;
Pair["LONG"][self.x % 3] + len(Pair.SHORT) + sum(Pair.LONG) + (self.x in Pair.SHORT) + (Pair.SHORT == (1, 2));
Rate["FAST"] * self.x + (Rate.FAST == self.x) + 2 * (Rate.SLOW < self.x);
DUCK[self.x % 2] + len(DUCK);
Box[int](self.x).item + Box[tuple[int, ...] | None]((1,)).item[0] + len(set[int](self.log));
Term(self.x) + sum(map(Term, self.log)) + len(cast(list[int], self.log));
(self.flag == self.x) + 2 * (self.flag != self.level) + 4 * (self.maybe == self.flag) + 8 * (self.flag in (0, 2));
(self.s <= {True, False}) + 2 * self.s.issubset([self.flag, 2]);
{0: 5, 1: 6}[self.flag] + len({self.flag, self.x}) + self.flag.bit_length();
self.log.count(self.flag) + 4 * (self.log == [self.flag]) + 8 * (self.peer[0] == Peer(True, self.peer[0].votes));
range(self.x, 5)[1] + len(range(9)[self.x :: 2]) + isinstance(range(self.x), (str, (range,)));
isinstance({self.x}, set) + 2 * isinstance(frozenset(self.s), set) + 4 * isinstance(Holder().sets[0], set);
self.role[self.x :][:1] == "l";
""")

MATCHES = [
    ("range(self.x, 3)", "[a]", "a"),
    ("range(self.x, 4)", "[a, *rest]", "a + len(rest)"),
    ("self.log if self.flag else range(2)", "[_, a]", "a"),
    ("Pair.SHORT if self.flag else Pair.LONG", "[_, a]", "a"),
    ("deque(self.log)", "[*rest, a]", "a + len(rest)"),
    ("RING", "[*rest, a]", "a + len(rest)"),
    ("(2, self.x)", "tuple((2, a))", "a"),
    ("self.level", "Level(a)", "a"),
    ("ROW", "Row([_, a])", "a"),
    ("self.flag", "1", "1"),
    ("self.message", "object(term=a)", "a"),
    ("{self.x: 1, 2: 2}", "{1: a, **rest}", "a + len(rest)"),
    ("{1: self.x} if self.flag else [self.x]", "{1: a} | [a]", "a"),
    ("self.a", "{0: 3, **rest}", "sum(rest.values())"),
    ("Counter(self.log)", "{1: a}", "a"),
    ("WEIGHT", "{1: a}", "a"),
]


@pytest.mark.soundness
@pytest.mark.parametrize("value", VALUES, ids=lambda value: value[:40])
def test_an_operation_goes_by_the_class(value: str) -> None:
    assert compare(f"self.out = int({value})", states=12, definitions=DEFINITIONS).steps


@pytest.mark.soundness
@pytest.mark.parametrize(("subject", "pattern", "result"), MATCHES)
def test_a_pattern_matches_what_it_matches_in_python(subject: str, pattern: str, result: str) -> None:
    assert compare(matching(subject, pattern, result), states=12, definitions=DEFINITIONS).steps


def test_assert_never_is_a_model_error() -> None:
    assert 0 < compare("if self.flag:\n    assert_never(self.x)", states=12, definitions=DEFINITIONS).steps < 12


SUBJECTS = _listed("""
self.x; self.flag; self.maybe; self.s; self.log; self.a; self.level; self.role; self.entry; self.message; self.peer[0];
self.Node; None; 1.5; [self.x, 1]; (self.x, 1); {self.x}; frozenset(self.s); {1: self.x}; range(2); range(self.x);
deque(self.log); Counter(self.log); self.a.values(); self.a.keys(); iter(self.log); Role.LEADER; Right.BOTH; Pair.SHORT;
Rate.FAST; Level; DUCK; RING; SKEWED; ROW; GENEROUS; LISTED; PACKED; BYTES; PROXY; LAYERS; WEIGHT; COST;
""")
PATTERNS = _listed("""
[*_]; [1, 2]; [*_, 2]; {}; {1: 1 | 2}; {0: _, **rest}; int(1); str(_); float(_); tuple([_, _]); list(_); set(_);
frozenset(_); dict(_); range(); object(term=1); object(value=_);
""")


@pytest.mark.middle
def test_any_pattern_does_as_in_python_or_is_refused() -> None:
    refused = 0
    for subject, pattern in product(SUBJECTS, PATTERNS):
        try:
            compare(matching(subject, pattern), states=4, definitions=DEFINITIONS)
        except ModelMistake as mistake:
            assert mistake.position is not None and mistake.remedy, mistake
            refused += 1
    assert refused < len(SUBJECTS) * len(PATTERNS) / 4


@pytest.mark.soundness
@pytest.mark.parametrize(
    ("body", "words"),
    [
        (matching("self.Node", "[_, _, _]"), "for the type Range(0, 3)"),
        (matching("SKEWED", "[1, 2]"), "depends on Skewed.__iter__"),
        (matching("GENEROUS", "{0: _}"), "depends on Generous.get"),
        (matching("{1: 1, 2: 2}", "{Keys.ONE: _, Keys.UNO: _}"), "may be equal"),
        (matching("self.x", "int(_, _)"), "at most 1 pattern"),
        (matching("Vote(1)", "Vote(1, term=2)"), "two patterns for one field"),
        (matching("self.message", "Ask(trem=1)"), "Ask has no field trem"),
        ("self.out = next(reversed(Side)).value", "depends on Lenient.__len__"),
        ("self.flag = self.flag in self.Node", "a value of Bool in the type Range(0, 3)"),
        ("self.flag = self.a == {0: True, 1: 1, 2: 1}", "compared with a dict"),
        ("{1: 2}.popitem()", "popitem of a dict is not part of the language"),
    ],
    ids=lambda text: " ".join(text.split())[:30],
)
def test_what_cannot_be_decided_is_refused_truthfully(body: str, words: str) -> None:
    with pytest.raises(ModelMistake) as refusal:
        compare(body, states=1, definitions=DEFINITIONS)
    assert words in refusal.value.problem
