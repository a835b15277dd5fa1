"""Each refusal has a hint, and code that follows the hint is accepted and does what it does in CPython."""

# ruff: noqa: E501

from __future__ import annotations

import pytest

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.warnings import warnings_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.frontend.lowering import REFUSED
from tests.random_cases import some
from tests.semantics.frontend.beside_python import compare, load

MADE = "{j for j in self.Node if self.a[j]}"

HINTS = [
    # What is refused or warned of, a part of the hint, and what the hint leads to.
    ("try:\n    self.out = self.log[0]\nexcept IndexError:\n    pass", "with if before", "if self.log:\n    self.out = self.log[0]"),
    ("with self.s:\n    self.out = 1", "keep the body alone", "self.out = 1"),
    ("async def f():\n    pass", "make two rules", "self.out = 1"),
    ("def f():\n    yield 1\nself.out = sum(f())", "append to a list", "def f():\n    xs = []\n    xs.append(1)\n    return xs\nself.out = sum(f())"),
    ("global COST", "in variables of the model", "self.out = 1"),
    ("import math\nself.out = math.isqrt(self.x)", "at the top of the file", "self.out = math.isqrt(self.x)"),
    ("class V:\n    pass", "at the top of the file", "self.out = Ask(1).term"),
    ("def f(k):\n    return k and f(k - 1) + 2\nself.out = f(self.x)", "use a loop, with a list", "todo = [self.x]\nwhile todo:\n    if k := todo.pop():\n        self.out += 2\n        todo.append(k - 1)"),
    ("def f(**named):\n    pass", "name each parameter", "def f(k=0):\n    pass"),
    ("self.out = clamp(1, **{'high': 2})", "one by one", "self.out = clamp(1, high=2)"),
    ("self.out = sum(range(*(1, 3)))", "one by one", "self.out = sum(range(1, 3))"),
    ("match COST:\n    case {0: v}:\n        self.out = v", "if key in table", "if 0 in COST:\n    self.out = COST[0]"),
    ("self.out = self.log @ self.log", "zip(x, y)", "self.out = sum(a * b for a, b in zip(self.log, self.log))"),
    ("k = 1\ndel k", "assign another value", "k = 1\nk = None"),
    ("del self.a[0]", "assign None", "self.maybe = None"),
    ("self.out = getattr(self, 'x')", "self.name", "self.out = self.x"),
    ("self.flag = hasattr(self.message, 'term')", "isinstance", "self.flag = isinstance(self.message, (Ask, Vote))"),
    ("import collections\nxs = collections.deque()", "at the top", "xs = list(self.log)\nself.out = xs.pop(0)"),
    ("self.out = self.x / 2", "// divides", "self.out = self.x // 2"),
    ("self.out = self.flag", "int(...)", "self.out = int(self.flag)"),
    ("self.flag = self.x * 5000 > self.out * self.x * 1.5 / (self.x * 5000)", "2 * votes > n", "self.flag = 2 * self.x * 5000 > 3"),
    ("self.flag = self.role == 'leeder'", "'follower', 'leader'", "self.flag = self.role == 'leader'"),
    ("self.flag = Ask(1) < Ask(self.x)", "order=True", "self.flag = Vote(1) < Vote(self.x)"),
    ("self.flag = (1, 2) < [self.x]", "tuple(...)", "self.flag = (1, 2) < tuple([self.x])"),
    ("self.s = self.s | [1]", "set(...)", "self.s = self.s | set([1])"),
    ("self.out = len({[1]})", "a tuple or a frozenset", "self.out = len({(1,)}) + len({frozenset(self.s), frozenset(self.t)})"),
    ("self.out = sum(self.a)", "self.a.values() or self.a.keys()", "self.out = sum(self.a.values()) + sum(self.a.keys())"),
    ("self.out = sum(self.a[:2])", "list(self.a.values())", "self.out = sum(list(self.a.values())[:2])"),
    ("self.out = self.Node[self.x % 3]", "list(self.Node)", "self.out = list(self.Node)[self.x % 3]"),
    ("self.out = self.s[0]", "list(...)", "self.out = list(self.s)[0]"),
    ("self.log = self.log[: self.maybe]", "self.maybe or 0", "self.log = self.log[: self.maybe or 0]"),
    ("self.out = next(self.log)", "next(iter(self.log))", "self.out = next(iter(self.log))"),
    ("self.out = len(v for v in self.log)", "sum(1 for ...)", "self.out = sum(1 for v in self.log)"),
    ("self.flag = not zip(self.log, self.log)", "list(zip(", "self.flag = not list(zip(self.log, self.log))"),
    ("vs = (v for v in self.log)\nself.out = sum(vs) + sum(vs)", "list(...)", "vs = list(v for v in self.log)\nself.out = sum(vs) + sum(vs)"),
    ("self.out = len(list(zip(iter([1]), (6 // v for v in self.log), self.s)))", "write a list", "self.out = len(list(zip(iter([1]), [6 // v for v in self.log], self.s)))"),
    ("self.out = sum(reversed(self.s))", "reverse=True", "self.out = sum(sorted(self.s, reverse=True))"),
    ("xs = [1, 2]\nfor v in xs:\n    xs.remove(v)", "list(xs)", "xs = [1, 2]\nfor v in list(xs):\n    xs.remove(v)"),
    ("fs = [lambda: j for j in self.Node]\nself.out = fs[0]()", "lambda j=j", "fs = [lambda j=j: j for j in self.Node]\nself.out = fs[0]()"),
    (f"for j in {MADE}:\n    self.log[0] = j", "in sorted(", f"for j in sorted({MADE}):\n    self.log[0] = j"),
    (f"for j in {MADE}:\n    self.out = 2 * self.out + j", "in sorted(", f"for j in sorted({MADE}):\n    self.out = 2 * self.out + j"),
    (f"k = 0\nfor j in {MADE}:\n    k = j\nself.out = k", "in sorted(", f"k = 0\nfor j in sorted({MADE}):\n    k = j\nself.out = k"),
    (f"for j in {MADE}:\n    self.out += j\n    break", "in sorted(", f"for j in sorted({MADE}):\n    self.out += j\n    break"),
    (f"self.out = list({MADE})[0]", "sorted(...)", f"self.out = list(sorted({MADE}))[0]"),
    (f"self.log = list({MADE})", "sort the set", f"self.log = sorted({MADE})"),
    (f"self.out = max({MADE}, key=self.a.get)", "sorted(...)", f"self.out = max(sorted({MADE}), key=self.a.get)"),
    (f"self.out = sum(j - k for j, k in combinations({MADE}, 2))", "sorted(...)", f"self.out = sum(j - k for j, k in combinations(sorted({MADE}), 2))"),
    (f"self.out = next(iter({MADE}))", "min(...)", f"self.out = min({MADE})"),
    (f"us = {MADE}\nself.out = us.pop()", "x = min(s), then s.remove(x)", f"us = {MADE}\nself.out = min(us)\nus.remove(self.out)"),
    ("self.entry.term = 1", "make a new one", "self.entry = Entry(1, self.entry.done)"),
    ("when(isinstance(self.message, Ask))\nself.message.term = 1", "dataclasses.replace", "when(isinstance(self.message, Ask))\nself.message = dataclasses.replace(self.message, term=1)"),
    ("self.peer[0] = dataclasses.replace(self.peer[1], term=1)", "copy.deepcopy(old)", "new = copy.deepcopy(self.peer[1])\nnew.term = 1\nself.peer[0] = new"),
    ("COST[1] = 2", "declare a variable", "self.a[1] = 2"),
    ("us = {1}\nself.s = us\nus.add(2)", "assign a .copy()", "us = {1}\nself.s = us.copy()\nus.add(2)"),
    ("us = self.s\nself.s = set()\nus.add(1)", "through self again", "self.s = set()\nus = self.s\nus.add(1)"),
    ("us = self.s\nself.s.add(1)\nself.out = len(us)", ".copy()", "us = self.s.copy()\nself.s.add(1)\nself.out = len(us)"),
    ("us = self.s\nself.s.add(1)\nself.out = len(us)", "through self", "self.s.add(1)\nself.out = len(self.s)"),
    ("old = self.peer\nself.peer[0].term = 1\nself.out = old[0].term", "copy.deepcopy", "old = copy.deepcopy(self.peer)\nself.peer[0].term = 1\nself.out = old[0].term"),
    ("us = self.s\nus |= {1}", "us.update(...)", "us = self.s\nus.update({1})"),
    ("us = self.s\nus |= {1}", ".copy()", "us = self.s.copy()\nus |= {1}"),
    ("us = vs = set()\nus |= self.s\nself.out = len(vs)", "us.update(...)", "us = vs = set()\nus.update(self.s)\nself.out = len(vs)"),
    ("for v in self.log:\n    self.log.remove(v)", "self.log.copy()", "for v in self.log.copy():\n    self.log.remove(v)"),
    ("self.s = self.t\nself.t.clear()", "assign a .copy() to self.s", "self.s = self.t.copy()\nself.t.clear()"),
    ("us = {1}\nself.peer[0] = Peer(1, us)\nus.add(2)", "assign a .copy()", "us = {1}\nself.peer[0] = Peer(1, us.copy())\nus.add(2)"),
    ("self.out = len(sorted([self.s, self.t])[0])", "key=len or key=sorted", "self.out = len(sorted([self.s, self.t], key=sorted)[0])"),
    ("print(', '.join(self.log))", "str(...)", "print(', '.join(str(v) for v in self.log))"),
    ("print(f'{self.x}' + self.x)", "an f-string", "print(f'{self.x}{self.x}')"),
    ("self.flag = not self.maybe", "not in (None, 0)", "self.flag = not (self.maybe not in (None, 0))"),
]  # fmt: skip


@pytest.mark.parametrize(("refused", "hint", "followed"), some(HINTS, 29), ids=lambda text: " ".join(text.split())[:30])
def test_a_hint_leads_to_what_is_accepted(refused: str, hint: str, followed: str) -> None:
    try:
        (told,) = {one.remedy for one in compare(refused, states=0).warnings}
    except ModelMistake as mistake:
        told = mistake.remedy
    assert hint in told
    found = compare(followed, states=12)
    assert found.steps > 0 and not found.warnings


def test_each_hint_for_syntax_is_followed() -> None:
    assert [remedy for _, remedy in REFUSED.values() if not any(hint in remedy for _, hint, _ in HINTS)] == []


def test_all_mistakes_come_at_once_also_where_the_parameters_switch_them_off() -> None:
    body = """
        k = random.random()
        self.role = 3
        if self.n > 5:
            self.level = "high"
            self.out = self.otu
        for j in self.n:
            self.flag = j + k
            self.x = None
        try:
            pass
        finally:
            pass
    """
    with pytest.raises(ModelMistake) as caught:
        compile_model(load(body)["M"]())
    told = [line for line in str(caught.value).splitlines() if "<beside Python" in line]
    words = ("random.random", "3 is no value", "'high'", "no otu", "a loop over 3", "None is no value", "try")
    assert [[one in line for line in told].count(True) for one in words] == [1] * len(words), caught.value
    assert len(told) == len(words), caught.value


def test_a_call_of_a_library_that_the_parameters_switch_off_gets_a_warning() -> None:
    model = load("if self.n > 5:\n    self.flag = random.random() > 0")["M"]()
    compile_model(model)
    assert ["random.random" in one.problem for one in warnings_of(model)] == [True]
