"""Dicts, the dict methods of maps, and lists that are made from sorted ones are translated as Python runs them."""

from itertools import product
from random import Random
from typing import Any

import pytest

from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.engines.every_n.validation import sampled
from conclave.engines.every_n.validation.validator import Validator
from conclave.language.model import Model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.every_n.against_interpreter import Instance, compare
from tests.random_models import RandomModel

SOURCE = """\
from conclave import *
class M(Model):
    n = Param(3, least=1)
    Node = Range(n)
    Vote = Record(voter=Node, rank=Range(2))
    on = Map(Node, Bool, initial=Anything)
    rank = Map(Node, Range(2), initial=Anything)
    seen = Map(Node, Optional(Range(2)))
    heard = Map(Node, Map(Node, Bool))
    peers = Map(Node, Set(Node))
    board = Set(Vote)
    @rule(i=Node)
    def see(self, i):
        self.seen[i] = self.rank[i]
        self.peers[0].add(i)
        self.board.add(self.Vote(voter=i, rank=self.rank[i]))
    @rule(i=Node, guess=Node)
    def go(self, i, guess):
        live = [j for j in self.Node if self.on[j]]
        {code}
"""

DICTS = (
    "{j: self.rank[j] for j in self.Node if self.on[j]}",
    "{j: r for j, r in self.seen.items() if r is not None}",
    "dict((j, 1 - self.rank[j]) for j in reversed(live))",
    "dict.fromkeys(live, 1)",
    "self.rank",
    "dict(self.rank)",
    "{0: 1, 1: self.rank[i], 0: self.rank[guess]}",
)
COMPUTED_KEYS = ("{self.rank[j]: j for j in live}", "{r: j for j, r in sorted(self.rank.items(), reverse=True)}")
LOOKUPS = (
    "i in d and d[i] == guess",
    "d.get(i) is None",
    "d.get(i - 1, 2) == guess",
    "d and d[min(d.keys())] == guess",
)
TRAVERSALS = (
    "len(d) == 1",
    "d and guess == max(d, key=d.get)",
    "d and guess == min(d.items(), key=lambda pair: pair[1])[0]",
    "guess in d.values()",
    "guess == next(iter(d.keys()), i)",
    "all(r == guess for j, r in d.items() if j != i)",
)
SORTED = (
    "[j for r, j in sorted((r, j) for j, r in self.seen.items() if r is not None)]",
    "sorted(live, key=lambda j: self.rank[j])",
    "sorted(self.Node, key=self.rank.get, reverse=True)",
    "list(reversed(sorted(self.Node, key=lambda j: self.rank[j])))",
    "sorted(self.peers[0], reverse=True)",
    "list({j: 0 for j in sorted(self.Node, key=lambda j: self.on[j])})",
    "sorted([j for j in sorted(self.Node, reverse=True)])",
)
ENDS = ("rest[0]", "rest[-1]", "next(j for j in ordered if j != i)", "next(reversed(rest))")
STATEMENTS = (
    "self.rank = {j: self.rank[(j + 1) % self.n] for j in self.Node}",
    "self.heard[i] = {j: j == guess for j in self.Node}",
    "self.heard[i] = self.on",
    "self.peers = {j: {j, i} for j in self.Node}",
    "if self.on[i]: self.seen = dict.fromkeys(self.Node)",
    "old = dict(self.rank); self.rank[i] = 0; when(old[guess] == 1)",
    "ranks = self.rank.values(); self.rank[i] = 0; when(guess in ranks)",
    "for j, r in self.rank.items(): self.rank[j] = 1 - r",
    "for j in self.Node: self.heard[j] = {k: k < j for k in self.Node}",
    "for j, r in self.rank.items():\n            if r == guess: self.on[j] = True; break",
    "for j in [(k + 1) % self.n for k in live]: self.heard[i][j] = True",
    "for r in [self.rank[j] for j in reversed(live)]: self.seen[i] = r",
    "votes = {c: sum(self.rank[j] == c for j in self.Node) for c in self.Node}; when(votes[i] > 1)",
    "when(guess == max((v.voter for v in self.board if v.rank == i), default=0))",
    "when(guess == min({self.rank[j] + j + 1 for j in live}, default=0))",
    "backers = {c: {j for j in live if self.rank[j] == c} for c in self.Node}; when(len(backers[i]) > 1)",
    "backers = dict(self.peers); self.peers[0].clear(); when(any(guess in backers[j] for j in backers[i]))",
    "when(any(i in backers and c == guess for c, backers in self.peers.items()))",
    "backers = {c: {j for j in self.Node if c in self.peers[j]} for c in self.Node}; self.peers = backers",
    "for c, backers in self.peers.items(): self.on[c] = i in backers",
    "for j, r in self.rank.items():\n            if r == 1: self.rank[(j + 1) % self.n] = 1",
    "for j, backers in self.peers.items(): self.peers[j].clear(); self.on[j] = i in backers",
    *(f"when(guess == {use}({{0: 2, 1: i}}))" for use in ("min", "max", "sum")),
    *(f"when(guess in {use}({{0: 2, 1: i}}))" for use in ("list", "set", "sorted", "dict")),
)
CODE = [
    *(f"d = {made}; when({use})" for made, use in product(DICTS, LOOKUPS + TRAVERSALS)),
    *(f"d = {made}; when({use})" for made, use in product(COMPUTED_KEYS, LOOKUPS)),
    *(
        f"ordered = {made}; rest = [j for j in ordered if j != i]; when(rest); when(guess == {end})"
        for made, end in product(SORTED, ENDS)
    ),
    *STATEMENTS,
]


def sampled_cases(cases: list[Any], every: int) -> list[Any]:
    return [pytest.param(case, marks=[pytest.mark.full] if k % every else []) for k, case in enumerate(cases)]


def model_with(code: str) -> Model:
    return RandomModel(SOURCE.format(code=code), ()).model()


@pytest.mark.parametrize("code", sampled_cases(CODE, every=19))
def test_the_formulas_have_the_steps_of_python_and_no_others(code: str, monkeypatch: pytest.MonkeyPatch) -> None:
    model = model_with(code)
    rules = translate_rules(model)
    random = Random(code)
    interpreter = Interpreter(model)
    states = random.sample([*model.initial_states()], 4)
    for _ in range(3):
        states = [random.choice([o.state for o in interpreter.outcomes(s) if o.step.rule == "see"]) for s in states]

    instance = Instance(model, rules.vocabulary, rules.leaves)
    _, missing, extra = compare(instance, {step.name: step for step in rules.steps}, states)
    assert (missing, extra) == ([], [])

    monkeypatch.setattr(sampled, "MAX_NODES", 1)
    assert "in all states of n = 1, 2, 3" in Validator(model, rules).check([], [])


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        ("d = dict(self.rank); d[i] = 0", "not reached through self"),
        ("d = dict(self.rank); d.pop(i)", "d.pop"),
        ("when(i in {j: set(range(j + 2)) for j in live}[0])", "another type"),
        ("when(dict(self.rank) == dict(self.seen))", "more than simple values"),
        ("when(len({self.rank[j]: j for j in live}) == 1)", "len"),
        ("when(i in {self.rank[j]: j for j in live}.values())", "computed twice"),
        ("when({self.rank[j]: j for j in self.peers[0]}[0] == i)", "whose order a proof does not know"),
        ("when(next(iter({j: 0 for j in self.peers[0]})) == i)", "may depend on the order"),
        ("when({0: j for j in {i, 5}}[0] == i)", "may depend on the order"),
        ("when({0: j for j in list({i, 5})}[0] == i)", "may depend on the order"),
        ("when(max({j + 7 for j in live}, key=lambda j: 0) == i)", "going through"),
        ("when(i == max((k for j in live for k in range(j)), default=0))", "more than one simple variable"),
        *(
            (f"read = self.{method}; self.rank[i] = 0; self.peers[0].clear(); when(read({key}))", "has changed since")
            for method, key in (("rank.get", "i"), ("rank.values", ""), ("rank.items", ""), ("peers[0].copy", ""))
        ),
        *(
            (f"match {{0: 1}}.{view}():\n            case [_]: self.on[i] = True", "class of a collection")
            for view in ("keys", "values", "items")
        ),
        ("for j in sorted(live, reverse=True): self.seen[i] = self.rank[j]", "reads or overwrites"),
        ("for j in sorted(live, reverse=True): break", "leaving a loop over a sorted list"),
    ],
)
def test_what_the_formulas_lack_is_refused(code: str, reason: str) -> None:
    with pytest.raises(ModelMistake, match=reason):
        translate_rules(model_with(code))


QUEUE = """\
from conclave import *
class M(Election):
    drawn = Var(int)
    ticket = Map(Election.Node, Optional(int))
    waits = Map(Election.Node, bool, initial=lambda m: {{j: j >= 0 for j in m.Node}})
    @rule(i=Election.Node)
    def draw(self, i):
        when(self.ticket[i] is None)
        self.ticket[i] = self.drawn
        self.drawn += 1
    @rule(i=Election.Node)
    def enter(self, i):
        tickets = {{j: t for j, t in self.ticket.items() if t is not None}}
        when(i in tickets)
        when(i == {chosen})
        self.waits[i] = False
    def is_leader(self, i):
        return not self.waits[i]
"""
CHOICES = [
    *(f"{best}(tickets, key=tickets.get)" for best in ("min", "max")),
    *(f"[j for t, j in sorted((t, j) for j, t in tickets.items())][{end}]" for end in (0, -1)),
    *(f"{{t: j for j, t in tickets.items()}}[{best}(tickets.values())]" for best in ("min", "max")),
]


@pytest.mark.middle
@pytest.mark.parametrize("chosen", sampled_cases(CHOICES, every=3))
def test_the_verdict_is_that_of_the_explorer(chosen: str) -> None:
    model = RandomModel(QUEUE.format(chosen=chosen), ()).model()
    runs = [run_engine(Request(model, properties=["uniqueness"]), engine) for engine in ("explorer", "every-n")]
    explored, proved = (run.verdict("uniqueness").outcome for run in runs)
    assert proved is explored is not Outcome.UNKNOWN
