"""Random rule bodies for ``beside_python`` in which an iterator meets a consumer.

The iterators read what the consumer changes, have side effects, or raise an exception for some element.
"""

from __future__ import annotations

from random import Random

from hypothesis import strategies as st

from tests.generation.drawing import strategy_of
from tests.generation.source import Source

START = """\
k, xs, ys, us, d, calls = 0, [self.x], [1, 2, self.a[1]], {self.a[0], 1}, {1: self.x, 2: 0}, []
def noted(v):
    calls.append(v)
    return v
def counted(v):
    self.out += 1
    return v"""
END = """\
for value in (k % 7, *xs, 9, *ys, 9, *sorted(us), 9, *d, *d.values(), 9, *calls):
    self.out = (3 * self.out + value) % 997"""

SOURCES = ["(self.x, self.a[0], self.x)", "self.Node", "ys", "list(self.log)", "self.above(0)", "range(self.x)"]
ELEMENTS = ["v", "v", "noted(v)", "counted(v)", "(v + {size}) % 4", "(v + k) % 4", "3 // v", "ys[v]", "(k := v)"]
CONDITIONS = ["", "", " if v not in {target}", " if {size} < 3", " if v != self.x", " if noted(v)", " if v >= k"]
SHAPES = [
    "({element} for v in {source}{condition})",
    "({element} for v in {source}{condition})",
    "({element} for w in ({source}, [2]) for v in w{condition})",
    "map(lambda v: {element}, {source})",
    "filter(lambda v: {element}, {source})",
    "iter({inner})",
    "chain([self.x], {inner})",
    "({inner} if self.flag else {inner})",
    "({inner} if self.flag else [2, 3])",
    "(p for p, q in zip({inner}, {source}))",
    "(q for p, q in zip({source}, {inner}))",
    "((p + q) % 4 for p, q in zip({inner}, {inner}))",
    "(p for p, q in zip({inner}, {source}, strict=True))",
    "((p + q) % 4 for p, q in enumerate({inner}))",
    "((p + q) % 4 for p, q in pairwise({inner}))",
]
_OF_SETS = [
    "@.update(%)", "@.update([0], %, %)", "@.difference_update(%)", "@.intersection_update(%)",
    "@.symmetric_difference_update(%)", "k = int(@.isdisjoint(%))", "k = int(@.issuperset(%))",
    "k = int(@.issubset(%))", "k = sum(@.union(%))", "k = sum(@.intersection(%))",
    "k = sum(@.intersection([1, 2], %))", "k = sum(@.difference(%))",
]  # fmt: skip
_OF_ANY = [
    "k = int(self.a[2] in %)", "k = int(1 not in %)", "k = int(any(%))", "k = int(all(%))",
    "k = next(%, 3)", "k = sum(%)", "k = len(list(reversed(list(%))))", "k = len({*%})",
    "k = max(%, key=noted, default=0)", "xs = sorted(%, key=noted)", "k, *xs = %", "k, j = %", "xs[1:] = %",
    "k = reduce(lambda a, b: noted(b) + a, %, 0)", "d = dict(zip(%, ys))", "d = dict.fromkeys(%, 1)", "d = Counter(%)",
    "for u in %:\n    xs.append(u)\n    k += 1", "for u in %:\n    if u == 2:\n        break\n    xs.append(u)",
    "g = %\nxs.append(2)\nk = 1\nys[0] = 3\nxs.extend(g)", "(xs if self.flag else calls).extend(%)",
]  # fmt: skip
CONSUMERS = [
    *((target, form) for target in ("xs", "self.log") for form in ("@.extend(%)", "@ += %")),
    ("log", "log = self.log\nlog += %"),
    *((target, form) for target in ("us", "self.s") for form in _OF_SETS),
    ("d", "d.update((u, len(d)) for u in %)"),
    ("d", "d.update(zip(%, ys))"),
    ("self.a.values()", "self.a.update((j, u) for j, u in zip(self.Node, %))"),
    *(("xs", form) for form in _OF_ANY),
]
"""Each with the collection that it changes. ``@`` stands for that collection, and ``%`` for an iterator."""


def program(chance: Random, target: str, consumer: str) -> Source:
    """A body with one of the ``CONSUMERS``."""
    size = f"sum({target})" if "values" in target else f"len({target})"

    def iterator(depth: int, may_assign: bool) -> str:
        shape = chance.choice(SHAPES if depth else SHAPES[:5])
        elements = ELEMENTS if may_assign and shape in SHAPES[:3] else ELEMENTS[:-1]
        while "{inner}" in shape:
            shape = shape.replace("{inner}", iterator(depth - 1, False), 1)
        shape = shape.replace("{element}", chance.choice(elements)).replace("{condition}", chance.choice(CONDITIONS))
        return shape.format(source=chance.choice(SOURCES), target=target, size=size)

    first, *rest = consumer.replace("@", target).split("%")
    may_assign = ") for " not in consumer  # Python forbids := in the iterable of a comprehension
    return Source("\n".join([START, first + "".join(iterator(1, may_assign) + part for part in rest), END]))


def programs(target: str, consumer: str) -> st.SearchStrategy[Source]:
    return strategy_of(program, target, consumer)
