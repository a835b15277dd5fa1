"""Everyday Python is accepted, and does what it does in CPython."""

from __future__ import annotations

import logging

import pytest

from conclave.base.errors import ModelMistake
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.semantics.frontend.beside_python import compare, load

pytestmark = pytest.mark.soundness

VALUES = """
len([j for j in self.Node if self.a[j] > 0])
[self.a[j] for j in self.Node if self.a[j] != 1][-1]
{j: 2 * self.a[j] for j in self.Node if j != self.x}.get(1, 9)
len({self.a[j]: j for j in self.Node}) + {self.a[j]: j for j in self.Node}[self.a[0]]
sum(j * v for j, v in self.a.items()) + max(self.a.values()) + len(self.a) + (self.x in self.a.values())
sum(k * v for k, v in enumerate(self.log, start=1))
sum(k * j for k, j in enumerate(self.above(1)))
sum(u * v for u, v in zip(self.log, self.above(0)))
sum(u == v for u, v in zip(self.log, self.log[1:], strict=False))
sum(k * v for k, v in enumerate(reversed(self.log)))
sorted(self.a.values())[1] + 4 * sorted(self.a.values(), reverse=True)[0]
sorted(self.Node, key=lambda j: (-self.a[j], j))[0]
sorted(self.Node, key=self.a.get, reverse=True)[1]
sorted(self.s | self.t)[-2]
max(self.a, key=self.a.get) + 3 * min(self.Node, key=self.weight)
max(self.a.items(), key=itemgetter(1))[0]
max(self.peer.values(), key=attrgetter("term")).term
min([self.log, self.above(1)], key=len)[0]
max(self.above(1), default=-1, key=lambda j: self.a[j] % 2)
max({self.x, 1, 2}, key=lambda j: (j % 2, j))
next((j for j in self.Node if self.a[j] == 2), -1)
next(6 // v for v in self.log if v != 1)
next(iter(self.log), 7)
sum(self.a[j] == self.a[k] for j, k in combinations(self.Node, 2))
sum(u < v for u, v in combinations(self.log, 2)) + len(list(permutations(self.above(0), 2)))
sum(self.a[j] < k for j, k in itertools.product(self.Node, self.log))
sum(u < v for u, v in pairwise(self.above(0) + self.log))
sum(chain(self.log, self.s)) + sum(chain.from_iterable(p.votes for p in self.peer.values()))
sum(map(abs, self.log)) + len(list(filter(None, self.log))) + sum(map(self.weight, filter(lambda j: j, self.Node)))
reduce(lambda u, v: 2 * u + v, self.log, 1) + math.prod(self.log)
self.maybe or 7
next(j for j in reversed(self.Node) if self.a[j]) + 3 * next(reversed(self.a)) + next(reversed(self.a.values()))
sum(map(lambda u, v: u * v, self.log, self.a.values()))
sum(set(q) <= self.s for q in combinations({0, 1, self.x}, 2))
(self.x and self.a[0]) or self.a[1]
len(self.s or self.t) + len(self.log or [1])
self.x in [1, 3] and self.role in ("leader",) and self.maybe in {None, 2}
(len(self.s) > self.n / 2) + 2 * (self.x / 2 <= self.a[0]) + 4 * (self.x / 3 == 1)
self.x / self.a[0] >= 0.5
math.ceil(self.x / 2) + int(self.a[0] * 1.5) + round(self.a[1] / 2) + 2**self.x + divmod(7, self.a[2])[1]
min((v for v in self.log if v), default=math.inf) < 2
bin(self.x).count("1") + self.x.bit_length() + len(self.role)
sum(self.log[k] for k in range(len(self.log)))
sum(k * self.log[k] for k in range(len(self.log) - 1, -1, -1))
sum(range(self.x, 9, 2)) + len(range(self.a[0], self.a[1])) + (2 in range(self.x))
self.log[::-1] == self.log or self.log[::2] == [1] or self.log + [0] < [2, 1]
self.log.index(self.x) + self.log.count(1)
len(self.s.union(self.t, [1])) + 4 * len(self.s.intersection(self.log)) + 16 * len(self.s.difference({7, 1}))
self.s.issubset({0, 1, 9}) + 2 * self.s.issuperset(self.log) + 4 * self.s.isdisjoint(self.t) + 8 * (self.s <= {1, 7})
len(set().union(*(p.votes for p in self.peer.values())))
len({(self.a[j], self.a[j] > self.x) for j in self.Node} - {(1, True)})
len({100 * v for v in self.log} | {self.x}) + len({self.role, "leader"})
len({*self.log, *self.s}) + len((*self.log, 1)) + max(*self.a.values())
(self.level > Level.LOW) + 2 * (self.level == 3) + max(self.level, Level.HIGH) + self.level.doubled()
Level(self.x).value + (self.level.name == "MID")
self.weight(1) + self.weight(2, factor=3) + self.weight(factor=self.x, j=0) + clamp(self.x + 2, high=4)
(lambda u, v=self.x: u * v)(3)
(total := self.a[1] + self.a[2]) > 2 and total
any((seen := v) > 1 for v in self.log) and seen
Counter(self.a.values()).most_common(1)[0][0] + Counter(self.log)[1]
COST.get(self.x, 1) + dict(zip(self.Node, self.log)).get(1, 0)
{**COST, self.x: 1}[2] + dict.fromkeys(self.Node, 4)[self.x]
dict(self.a) == {0: 1, 1: self.a[1], 2: self.a[2]}
self.entry.term if self.entry else 9
self.entry is not None and self.entry[0] + self.entry._replace(term=2).term + (self.entry > (1, False))
isinstance(self.message, Ask | Vote) and self.message.term
self.message.following
(self.message == Vote(self.x)) + 2 * (type(self.message) is Ask) + 4 * (Vote(self.x, self.flag) < Vote(2))
((self.x, 2) in self.wide) + 2 * len(self.wide) + sum(v for u, v in self.wide if u == self.x)
(self.flag | (self.x > 1)) + 2 * (self.flag is True) + ([0] * self.x + [1]).index(1)
len(sum(([j] * self.a[j] for j in self.Node), []))
"""

STATEMENTS = """
xs = []
for j in self.Node:
    if self.a[j] > 0:
        xs.append(j)
xs.insert(self.x - 1, 3)
xs.reverse()
self.out = xs.pop(0) + 10 * len(xs)
self.log = xs

xs = ys = [self.x]
ys += [2, self.a[0]]
xs.sort()
xs.remove(2)
self.log = ys

xs = list(self.log)
for k, v in enumerate(xs):
    xs[(k + 1) % len(xs)] = 3 - v
self.log = xs

rows = [[0] * 2 for _ in self.Node]
rows[self.a[0] % 3][self.flag] += 5
same = [[0]] * 2
same[0].append(1)
self.out = sum(k * sum(row) for k, row in enumerate(rows)) + len(same[1])

seen = set()
for v in self.log:
    if v in seen:
        self.out += 1
    seen.add(v)
seen.discard(self.x)
seen |= self.t
self.s = seen

counts = {}
for v in self.log:
    counts[v] = counts.get(v, 0) + 1
counts.pop(0, None)
for k, v in counts.items():
    self.out = 5 * self.out + k * v

groups = defaultdict(list)
for j, v in self.a.items():
    groups[v].append(j)
self.out = max(len(group) for group in groups.values()) + 10 * groups[self.a[1]][0]

groups = {}
for j in self.Node:
    groups.setdefault(self.a[j], set()).add(j)
del groups[self.x]
self.out = sum(len(group) for group in groups.values())

first, *rest = self.log
*_, last = self.above(0)
(u, v), w = (first, last), len(rest)
self.out = u + 4 * v + 16 * w

(only,) = set(self.Node) - self.s
self.out = only

self.out = self.x = self.a[self.x % 3] = self.a[0]

best = None
for j in self.Node:
    if self.a[j] and (best is None or (self.a[j], j) > best):
        best = (self.a[j], j)
self.out = -1 if best is None else best[1]

least = float("inf")
for v in self.log:
    least = min(least, v)
if least != math.inf:
    self.out = least

if self.flag:
    found = self.x
if self.x > 1:
    self.out = found

match self.message:
    case Ask(term) if term > self.x:
        self.message = Vote(term, granted=self.flag)
    case Vote(term=0 | 1 as low, granted=True):
        self.out = low
    case Ship(entries=[first, *rest]):
        self.log = [*rest, first]
    case Vote() | Ask():
        self.message = Ship(tuple(self.log))

match (self.role, self.maybe):
    case ("leader", None):
        self.out = 1
    case (_, int(v)) if v:
        self.out = 10 * v
    case (other, _):
        self.role = "leader" if other == "follower" else "follower"

match self.log:
    case []:
        self.out = 1
    case [only]:
        self.out = 10 * only
    case [_, *_, last]:
        self.out = 100 * last

if isinstance(self.message, Vote):
    self.message = dataclasses.replace(self.message, granted=not self.message.granted)
self.entry = Entry(self.x) if self.flag else None

def scaled(j, factor=self.x):
    return factor * self.a[j] + offset
offset = 1
self.out = scaled(1)
offset = 10
self.out += scaled(2, 1)

total = 0
def add(v):
    nonlocal total
    if v > 1:
        total += v
for v in self.log:
    if v != self.x:
        add(v)
self.out = total

rest = set(self.Node) - self.s
when(len(rest) == 1)
self.out = next(iter(rest)) + rest.pop() + len(rest)

def adder(k):
    return lambda v: v + k
def total(*values):
    return sum(values)
one, other = adder(self.x), adder(10)
pick = max if self.flag else min
self.out = total(one(1), other(2), pick(self.a[0], 2))

def note(into, v):
    if v > 1:
        into.append(v)
        return True
    return False
xs = []
self.out = sum(note(xs, v) for v in self.a.values())
self.log = xs

k = len(self.log)
while k > 0 and self.log[k - 1] >= self.x:
    k -= 1
else:
    self.out = 10
self.out += k

while self.log:
    v = self.log.pop()
    if v == 0:
        continue
    if v == 3:
        break
    self.out += v

reached, todo = {0}, [0]
while todo and len(reached) < 3:
    following = self.a[todo.pop()] % 3
    if following not in reached:
        reached.add(following)
        todo.append(following)
self.s = reached

j = 0
while self.a[j] % 3 != j:
    j = self.a[j] % 3
self.out = j

j = 0
while True:
    if self.a[j] % 3 == j:
        break
    if self.a[j] == 3:
        return
    j = self.a[j]
    self.out = j

if self.x == 3:
    raise ValueError(f"{self.x} is too high")
print("x is", self.x, f"{self.role} {self.log[0]}", sep=", ")
logger.debug("%s", sorted(self.s))
logging.info("level " + self.level.name + " of {}".format(self.x) + str(self.s))
assert self.flag, f"{len(self.s)} votes"

def check():
    assert self.x > 1
check()
when(self.flag)

self.log[0] = self.x
self.log[1:] = self.log[:0:-1]
self.log.sort(reverse=self.flag)

del self.log[self.x :]
self.log += [1]
self.log.extend(v for v in self.s if v > 2)

self.log = self.log[:1] + [self.x]
self.log.insert(1, self.log.pop())

self.s.update(self.log)
self.t.difference_update({self.x}, self.s)
self.s.remove(self.x)

self.a = {j: self.a[(j + 1) % 3] for j in self.Node}
self.a.update({self.x % 3: 0})

self.wide.add((self.x, self.a[0]))
self.wide.discard((1, 2))
self.wide -= {(u, v) for u, v in self.wide if u == self.a[1]}

for j in set(self.Node) - {self.x}:
    self.a[j] = j
    self.out += j
    self.t.add(j)

total, top, top2, xs = 0, 0, 0, []
for v in {self.x, self.a[0], 2}:
    twice = 2 * v
    total += twice
    top = max(top, v)
    if top2 < twice:
        top2 = twice
    xs.append(v)
self.out = total + 20 * top + top2 + 100 * sorted(xs)[0]

def has_zero():
    for j in {0, self.x % 3}:
        if self.a[j] == 0:
            return True
    return False
self.flag = has_zero()

for v in (self.a[j] for j in self.Node if j != self.x):
    self.a[2] = v
    self.out += v

me = self.peer[self.x % 3]
me.term = (me.term + 1) % 4
me.votes.add(me.term)
me.votes |= {0}
self.out = len(me.votes) + self.peer[0].term

one, other = self.peer[self.a[0] % 3], self.peer[self.a[1] % 3]
one.term = (one.term + 1) % 4
other.term = (other.term + 2) % 4
self.out = one.term

for me in self.peer.values():
    if me.term < 3:
        me.term += 1

me = self.peer_of(1)
self.vote_for(me, self.x)
self.out = me.bump() + len(me.votes)

votes = self.s if self.flag else self.t
votes.add(self.x)
self.s.add(1)
self.out = len(votes)

log, row = self.log, self.a
log += [1]
row[0] = len(log)

self.s, self.t = self.t, self.s
self.s.add(1)

old = self.s
self.s = set()
self.s.add(1)
self.out = len(old)

old, row, entries, peers = self.s.copy(), self.a.copy(), self.log.copy(), copy.deepcopy(self.peer)
self.s.clear()
self.a[0] = 0
self.log.clear()
self.peer[0].votes.clear()
old.add(3)
self.out = len(old) + row[0] + len(entries) + len(peers[0].votes)

fresh = Peer(self.x, set())
fresh.votes.add(fresh.bump())
self.peer[0] = fresh
"""

IDIOMS = [f"self.out = int({value})" for value in VALUES.strip().splitlines()] + STATEMENTS.strip().split("\n\n")


@pytest.mark.parametrize("body", IDIOMS, ids=lambda body: " ".join(body.split()).removeprefix("self.out = int")[:50])
def test_an_idiom_does_what_it_does_in_python(body: str) -> None:
    found = compare(body, states=25)
    assert found.steps > 0
    assert not found.warnings


STALE = [
    "votes = self.s\nself.s.add(1)\nself.out = len(votes)",
    "me = self.peer[0]\nself.peer[self.x % 3].term = 1\nself.out = me.term",
    "votes = self.peer[0].votes\nself.peer[0].votes |= {1}\nself.flag = 1 in votes",
    "row = self.a\nself.a[1] = 0\nself.out = sum(row.values())",
    "def size(of):\n    self.log.clear()\n    return len(of)\nself.out = size(self.log)",
    "votes = self.s\nvotes |= {1}\nself.out = len(votes)",
    "for v in self.log:\n    self.log.remove(v)",
    "for j, v in self.a.items():\n    self.a[(j + 1) % 3] = v",
]


@pytest.mark.quick
@pytest.mark.parametrize("body", STALE)
def test_a_copy_that_python_would_see_change_is_refused(body: str) -> None:
    with pytest.raises(ModelMistake, match="Python would"):
        compare(body, states=10)


@pytest.mark.parametrize(
    "body",
    [
        "self.s = self.t = set()\nself.s.add(1)",
        "self.peer[0] = self.peer[1]\nself.peer[1].term = 0",
        "for v in self.s:\n    self.s.discard(v)",
    ],
)
def test_a_copy_that_must_be_meant_gives_a_warning(body: str) -> None:
    assert {one.kind for one in compare(body, states=10).warnings} == {"alias"}


def test_a_loop_may_change_its_queue_as_it_ends() -> None:
    body = "for v in self.log:\n    if v == self.x:\n        self.log.remove(v)\n        break"
    assert not compare(body, states=25).warnings


def test_a_test_that_takes_zero_for_none_gives_a_warning() -> None:
    assert [one.kind for one in compare("self.out = 5 if self.maybe else 6", states=10).warnings] == ["truth"]


def test_the_interpreter_prints_and_logs_nothing(
    capsys: pytest.CaptureFixture[str], caplog: pytest.LogCaptureFixture
) -> None:
    model = load('print("x")\nlogger.error("y")')["M"]()
    assert Interpreter(model).perform(model.dump(), Step("step", ())).state is not None
    logging.error("after")
    assert (capsys.readouterr().out, caplog.messages) == ("", ["after"])
