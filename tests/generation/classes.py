"""Random classes with special methods of their own, and rule bodies for ``beside_python`` that use their instances.

``P`` and ``Q`` are constants of the class ``C``; ``p`` and ``q`` are instances that depend on the state.
"""

from __future__ import annotations

import textwrap
from dataclasses import dataclass
from random import Random

from hypothesis import strategies as st

from tests.generation.drawing import strategy_of
from tests.generation.source import Source

IMPORTS = """\
from collections import ChainMap, OrderedDict, UserDict, UserList, deque
from enum import Enum, Flag, IntFlag, StrEnum
from types import MappingProxyType
"""

_CHOSEN = "p, q = (P if self.flag else Q), (P, Q)[self.x % 2]"
_MADE = "p, q = C(self.x, 1), C(self.a[0], self.a[1] % 2)"
_FIELDS = "    first: int\n    second: int\n"
_RECORDS = "P, Q = C(1, 0), C(2, 1)"


def _subclass(base: str, first: str, second: str) -> tuple[str, str, str]:
    return f"class C({base}):\n    pass\n", f"P, Q = C({first}), C({second})", _CHOSEN


def _enum(bases: str, first: str, second: str) -> tuple[str, str, str]:
    return f"class C({bases}):\n    A = {first}\n    B = {second}\n", "P, Q = C.A, C.B", _CHOSEN


_MAPPINGS = "{0: 2, 1: 0}", "{1: 0, 0: 2, 3: 1}"
CLASSES = [
    *(_subclass(base, "1", "2") for base in ("int", "float")),
    _subclass("str", "'leader'", "'a'"),
    *(_subclass(base, "[1, 2]", "[2, 0, 3]") for base in ("tuple", "list", "set", "frozenset", "deque", "UserList")),
    *(_subclass(base, *_MAPPINGS) for base in ("dict", "OrderedDict", "Counter", "ChainMap", "UserDict")),
    *(_enum(bases, "1", "2") for bases in ("Enum", "IntEnum", "IntEnum", "Flag", "IntFlag")),
    _enum("StrEnum", "'leader'", "'a'"),
    *(
        (head, _RECORDS, instances)
        for instances in (_CHOSEN, _MADE)
        for head in (
            f"class C(NamedTuple):\n{_FIELDS}",
            f"class Base(NamedTuple):\n{_FIELDS}class C(Base):\n    pass\n",
            f"@dataclass(frozen=True)\nclass C:\n{_FIELDS}",
            f"@dataclass\nclass C:\n{_FIELDS}",
            f"@dataclass(frozen=True, order=True)\nclass Base:\n{_FIELDS}class C(Base):\n    pass\n",
        )
    ),
]
"""The head of a class, its constants, and the statement that binds ``p`` and ``q``."""

LIBRARY = [
    ("", f"C = {name}\nP, Q = {first}, {second}", instances)
    for instances in (_CHOSEN, "p, q = P.copy(), Q.copy()")
    for name, first, second in [
        ("Counter", "Counter({0: 2, 1: 0})", "Counter({0: 2})"),
        ("OrderedDict", "OrderedDict({0: 2, 1: 0})", "OrderedDict({1: 0, 0: 2})"),
        ("defaultdict", "defaultdict(int, {0: 2})", "defaultdict(list, {1: 3})"),
        ("deque", "deque([1, 2])", "deque([2])"),
        ("MappingProxyType", "MappingProxyType({0: 2})", "MappingProxyType({1: 3})"),
    ]
]
"""The same for classes of the standard library."""

_ORDER = ["p < q", "p > q", "p <= q", "p >= q", "2 < p", "max(p, q) == P", "min([p, q]) == P", "sorted([p, q])[0] == P"]
_EQUALITY = [
    "p == q",
    "p != q",
    "p == 1",
    "2 != p",
    "p in [q]",
    "[p] == [q]",
    "p in self.s",
    "p in self.Node",
    "p == None",
]
_HASHING = ["len({p, q})", "{P: 1}.get(q, 2)", "p in {1: 0}", "p in {(1, 0), (2, 1)}", "p in {q}"]
_ITERATION = ["sum(p)", "[*p][0]", "[u for u, v in [p]][0]", "len(set(p))", "len(dict(p))", "list(zip(p, q))[0][1]"]
_INDEXING = ["p[self.x]", "p[0]", "len(p[1:])", "p.get(self.x, 3)", "next(reversed(p))", "self.x in p", "len(p)"]
METHODS = [
    *((f"def __{name}__(self, other): return other is not None", _ORDER) for name in ("lt", "gt", "le", "ge")),
    ("def __lt__(self, other): return str(self) > str(other)", [*_ORDER, "(p, 0) < (q, 1)"]),
    ("def __eq__(self, other): return True", _EQUALITY + _HASHING),
    ("def __eq__(self, other): return self is other\ndef __hash__(self): return 1", _EQUALITY + _HASHING),
    ("def __ne__(self, other): return False", _EQUALITY),
    ("def __hash__(self): return 7", _HASHING),
    ("__hash__ = None", _HASHING),
    *(
        (f"def __{side}{name}__(self, other): return 3", [f"p {sign} q", f"p {sign} 1", f"self.x {sign} p", *more])
        for name, sign, more in [
            ("add", "+", ["sum([p, q])", "sum([1], p)"]),
            ("mul", "*", ["math.prod([p, q])"]),
            ("or", "|", ["(p | q) & p == p", "p in (p | q)"]),
            ("floordiv", "//", ["divmod(p, 2)[0]", "divmod(5, p)[0]"]),
        ]
        for side in ("", "r")
    ),
    ("def __iadd__(self, other): return 3", ["p += 1\nresult = p", "p += q\nresult = p"]),
    *(
        (f"def __{name}__(self): return 3", ["-p", "+p", "~p == q", "abs(p)", "int(p)", "self.a[p]", "len(range(p))"])
        for name in ("neg", "pos", "invert", "abs", "int", "index")
    ),
    ("def __bool__(self): return False", ["not p", "any([p])", "(p or 3) == 3", "len([*filter(None, [p])])"]),
    ("def __len__(self): return 0", ["bool(p)", "len(p)", *_ITERATION]),
    ("def __iter__(self): return iter((3, 1))", [*_ITERATION, "3 in p", "p.count(3)", "p._replace(first=0).second"]),
    ("def __contains__(self, item): return item == 3", _INDEXING),
    ("def __getitem__(self, key): return (3, 1)[key]", [*_INDEXING, "match p:\n    case [result, _]: pass"]),
    ("def __missing__(self, key): return 3", _INDEXING),
    ("def __reversed__(self): return iter((3, 1))", _INDEXING),
    *(
        (f"def {name}(self, key=0, other=0): return 3", [f"p.{name}(1)", f"p.{name}()"])
        for name in ("count", "index", "get", "copy", "bit_length", "upper")
    ),
    ("def __copy__(self): return 3", ["copy.copy(p) == 3"]),
    ("@classmethod\ndef _missing_(cls, value): return cls.B", ["C(self.x) == Q", "C(3) == Q", "C(self.x).value"]),
    ("def __new__(cls, a, b): return super().__new__(cls, b, a)", ["p.first", "p._replace(second=3).first"]),
    ("def __setattr__(self, name, value): object.__setattr__(self, name, 3)", ["p.first"]),
    ("def __post_init__(self): object.__setattr__(self, 'first', 3)", ["p.first", "p == q"]),
    ("def __getattr__(self, name):\n    if name[0] == '_': raise AttributeError\n    return 3", ["p.third", "p.first"]),
    ("@property\ndef first(self): return 3", ["p.first", "p[0]"]),
    ("def __repr__(self): return 'same'", ["len(repr(p))", "(p, q)[self.x % 2] == P", "p + 1", "p.value"]),
    ("pass", ["type(p) is C", "isinstance(p, C)", "isinstance(p, dict)", "type(p) is int", "len({} | p)", "p in C"]),
    ("pass", ["print('%d' % p)", "print('%s' % p)", "print('%s %s' % p)", "print('' % p)", "print(f'{p:>3}')"]),
    ("pass", [*_ORDER, *_EQUALITY, *_HASHING, *_ITERATION, *_INDEXING, "~p == q", "sum(p.values())"]),
]  # fmt: skip
"""A member of a class, and expressions whose values may depend on it."""


@dataclass(frozen=True, repr=False)
class ClassProgram(Source):
    """A body that stores what an expression gives, and definitions for the top of the file."""

    definitions: str

    def __repr__(self) -> str:
        return f"{super().__repr__()}\nwith the definitions:\n{self.definitions}"


def program(chance: Random) -> ClassProgram:
    while True:
        head, constants, instances = chance.choice(CLASSES * 2 + LIBRARY)
        method, uses = chance.choice(METHODS if head else METHODS[-3:])
        definitions = f"{IMPORTS}{head}{textwrap.indent(method, '    ') if head else ''}\n{constants}\n"
        use = chance.choice(uses)
        statement = use if "result" in use else f"result = {use}"
        body = f"{instances}\nresult = 0\n{statement}\nself.out = 0 if result is None else int(result)"
        if _runs(definitions, body) or (_runs(definitions, instances) and chance.random() < 0.1):
            return ClassProgram(body, definitions)


def programs() -> st.SearchStrategy[ClassProgram]:
    return strategy_of(program)


def _runs(definitions: str, body: str) -> bool:
    """Whether CPython gets through the body in one state."""
    state = "self = SimpleNamespace(x=1, flag=True, a=[0, 1, 2, 3], s={1}, Node=range(3))"
    try:
        exec(f"{_PRELUDE}\n{definitions}\n{state}\n{body}", {"print": str, "__name__": __name__})
    except Exception:
        return False
    return True


_PRELUDE = """\
import copy, math
from collections import Counter, defaultdict
from dataclasses import dataclass
from enum import IntEnum
from types import SimpleNamespace
from typing import NamedTuple"""
