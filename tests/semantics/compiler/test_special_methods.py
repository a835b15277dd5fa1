"""A subclass is never taken for its base: the compiled step does what CPython does, or is refused."""

from __future__ import annotations

from itertools import product

import pytest

from conclave import Model, Range, Var, rule, step_property, when
from conclave.base.errors import ModelMistake
from conclave.semantics.traces.step_properties import step_properties_of
from tests.generation.classes import IMPORTS, ClassProgram, programs
from tests.generation.examples import choices, map_examples
from tests.random_cases import cases
from tests.semantics.compiler.comparing import difference
from tests.semantics.frontend.beside_python import compare

DEFINITIONS = f"""{IMPORTS}
WEIGHT = defaultdict(lambda: 1, {{0: 2}})
VOTES = Counter([0, 0, 2])
LAYERS = ChainMap({{0: 1}}, {{0: 2, 1: 3}})


class Right(IntFlag):
    READ = 1
    WRITE = 2


class Rank(Enum):
    TOP = "a"
    LOW = "b"

    def __lt__(self, other):
        return self.value > other.value


class Coded(IntEnum):
    def __new__(cls, number):
        member = int.__new__(cls, number)
        member._value_ = 10 * number
        return member

    ONE = 1


class Ordered(Entry):
    def __new__(cls, term, done):
        return super().__new__(cls, min(term, 2), done)


class Clock(NamedTuple):
    time: int

    def __add__(self, ticks):
        return Clock(self.time + ticks)


class Caching(dict):
    def __missing__(self, key):
        self[key] = 2 * key
        return self[key]


DOUBLE = Caching()


@dataclass(frozen=True)
class Config:
    size: int
    note: str = dataclasses.field(default="", compare=False)

    def quorum(self):
        return self.size // 2 + 1


CONFIG = Config(3)


@dataclass(frozen=True)
class Unique:
    term: int

    def __hash__(self):
        return id(self)


@dataclass
class Tally:
    counts: dict = dataclasses.field(default_factory=lambda: defaultdict(int))


Peer.__add__ = lambda self, other: other


def size_as_key(key):
    return len({{key: 1}})
"""


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
@pytest.mark.middle
def test_random_classes_behave_as_in_python_or_are_refused() -> None:
    def is_accepted(program: ClassProgram, seed: int) -> bool:
        try:
            return bool(compare(program.source, states=6, seed=seed, definitions=program.definitions).steps)
        except ModelMistake as mistake:
            assert mistake.position is not None and mistake.remedy, mistake
            return False

    accepted = map_examples(is_accepted, programs(), choices(), seeds=range(cases(800)))
    assert sum(accepted) > 0.55 * len(accepted)


@pytest.mark.parametrize(
    "body",
    [
        "votes = Counter([0, 1])\nvotes[self.x] -= 1\nself.flag = votes == Counter([1 - self.x])",
        "self.flag = Counter({0: 0}) == {} or [Counter({self.x: 0})] != [Counter()]",
        "self.out = len(Counter(self.log).most_common(self.x - 1)) + len(VOTES.most_common(None))",
        "self.out = Counter({1: 3} if self.flag else [1, 1])[1]",
        "self.out = WEIGHT[self.x] + VOTES[self.a[0]] + DOUBLE[self.x]",
        "self.out = sum(WEIGHT.values()) + WEIGHT[0] + len({} | WEIGHT)",
        "d = {1: 1}\nd |= defaultdict(int)\nd |= ((v, len(d)) for v in self.log)\nself.out = d[self.x]",
        "self.out = ({} | defaultdict(int))[self.x] + isinstance(defaultdict(int), defaultdict)",
        "tally = Tally()\ntally.counts[self.x] += 1\nself.out = tally.counts[1]",
        "has = Right.READ if self.flag else Right.WRITE\nself.flag = ~has == Right.WRITE",
        "self.x |= Right.WRITE\nself.flag = bool(self.a[0] & Right.READ)\nself.out = self.a[Right.READ]",
        "has = Right(0)\nfor v in self.log:\n    has |= Right(v)\nself.out = len(has) + 4 * (Right.READ in has)",
        "for v in set(self.log):\n    self.x |= Right.READ if v else Right.WRITE",
        "ranks = [Rank.TOP if v else Rank.LOW for v in self.a.values()]\nself.flag = sorted(ranks)[1] is max(ranks)",
        "self.out = Coded.ONE + Coded.ONE.value",
        "self.out = Ordered(self.x, True).term + Ordered(0, True)._replace(term=3).term",
        "clock = Clock(self.x)\nclock += 2\nself.out = sum([1, 2], clock).time",
        "self.out = LAYERS.get(self.x, 0) + sum(LAYERS.values()) + len(LAYERS)",
        "self.out = CONFIG.quorum() + CONFIG.size",
        "self.out = size_as_key(frozenset(self.s))",
    ],
)
def test_everyday_uses_are_accepted(body: str) -> None:
    assert compare(body, states=20, definitions=DEFINITIONS).steps


@pytest.mark.parametrize(
    ("body", "words"),
    [
        ("self.out = WEIGHT[self.x] + len(WEIGHT)", "gets new keys when it is read"),
        ("self.flag = self.x in DOUBLE or DOUBLE[self.a[0]] > 0", "gets new keys when it is read"),
        ("WEIGHT[self.x] += 1", "is a constant"),
        ("self.out = self.peer[0] + 1", "Peer.__add__"),
        ("WEIGHT.clear()", "clear of a constant of class defaultdict is not part of the language"),
        ("self.out = len({Unique(1), Unique(self.x)})", "Unique.__hash__"),
        ("clock = Clock(0)\nfor v in set(self.log):\n    clock += v", "loop over a set"),
        *((f"self.out = size_as_key({key})", "as a key") for key in ("{self.x}", "set(self.s)", "Tally(0)")),
    ],
)
def test_a_refusal_names_the_cause(body: str, words: str) -> None:
    with pytest.raises(ModelMistake, match=words):
        compare(body, states=1, definitions=DEFINITIONS)


def test_a_format_fails_for_records_and_collections_where_it_fails_in_python() -> None:
    values = ["self.message", "self.entry", "self.peer[0]", "self.s", "self.log", "tuple(self.log)", "[1]", "{1: 1}"]
    for template, value in product(["%d", "%s", "%s %d", "none"], values):
        compare(f"print({template!r} % {value})", states=8, is_plain=value != "self.message")


class Up(Model):
    x = Var(Range(3))

    @rule
    def up(self) -> None:
        when(self.x < 2)
        self.x += 1

    @step_property
    def chosen(self, after) -> bool:
        return (after if self.x == 0 else self).x == 1

    @step_property
    def highest(self, after) -> bool:
        return max((self, after), key=lambda state: state.x).doubled() == 2

    def doubled(self) -> int:
        return 2 * self.x


def test_a_step_property_may_choose_between_its_states() -> None:
    model = Up()
    problem, figures = difference(model, step_properties_of(model))
    assert not problem and figures["predicates"] >= 6
