"""Lemmas that some node is the highest or the lowest of its kind, which is true because nodes are finitely many."""

from collections.abc import Iterator, Sequence

import z3

from conclave.engines.every_n.guessing.atoms import is_of_environment
from conclave.engines.every_n.guessing.predicates import Predicates
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.wording import Wording
from conclave.engines.every_n.translation.signature import NIL, ScalarKind, Term
from conclave.engines.every_n.translation.term_views import ORDERS, name_of, subviews


class Extremes:
    """Offers such lemmas a few at a time: Z3 cannot derive them, but each one slows it down."""

    def __init__(self, predicates: Predicates) -> None:
        self._predicates = predicates
        self._wording = Wording(predicates.rules)
        self._x, self._y, _ = predicates.nodes
        self._is_live = [] if predicates.alive is None else [predicates.alive(self._x)]
        self._orders = {"highest": self._y <= self._x, "lowest": self._x <= self._y}
        self.basic = list(self._basic())
        self._of_states = list(self._by_state())
        numbers = predicates.numbers(self._x)
        self._of_numbers = {name_of(entry): list(self._by_number(entry, kind)) for entry, kind in numbers}

    def groups(self, formula: Term) -> list[list[Lemma]]:
        """Return further lemmas, in groups to be tried together. A number matters if ``formula`` orders its entries."""
        comparisons = (view for view in subviews(formula) if view.operator in ORDERS)
        ordered = {view.parts[0].name for view in comparisons if view.parts[0].name == view.parts[1].name}
        return [
            *([lemma] for name, lemmas in self._of_numbers.items() if name in ordered for lemma in lemmas),
            *self._of_states,
        ]

    def _basic(self) -> Iterator[Lemma]:
        """Yield that there is a highest and a lowest live node, and that some node has each extreme identifier."""
        predicates = self._predicates
        if self._is_live:
            yield from (self._extreme([], beats, f"is the {word}") for word, beats in self._orders.items())
        for leaf in predicates.rules.identifiers:
            if leaf in predicates.maps:
                for is_end in predicates.states_of(leaf(self._x), leaf.value):
                    sentence = f"Some node x has {self._wording.literal(is_end)}."
                    yield _lemma(predicates.exists([self._x], is_end), sentence)

    def _by_state(self) -> Iterator[list[Lemma]]:
        predicates = self._predicates
        states = []
        for entry, kind in predicates.entries(self._x):
            if not is_of_environment(predicates.vocabulary, predicates.rules.leaves[entry.decl().name()]):
                tests = list(predicates.states_of(entry, kind))
                states += tests if tests[1:] else [*tests, *map(z3.Not, tests)]
        for word, beats in self._orders.items():
            yield [self._extreme([state], beats, f"is the {word}") for state in states]

    def _by_number(self, entry: Term, kind: ScalarKind) -> Iterator[Lemma]:
        rival = z3.substitute(entry, (self._x, self._y))
        conditions = [z3.Not(entry == NIL)] if kind.optional else []
        for end, word in (
            ("largest", "highest"),
            ("smallest", "lowest"),
            ("largest", "lowest"),
            ("smallest", "highest"),
        ):
            wins = entry > rival if end == "largest" else entry < rival
            claim = f"is the {word} of those with the {end} {self._wording.term(entry)}"
            yield self._extreme(conditions, z3.Or(wins, z3.And(entry == rival, self._orders[word])), claim)

    def _extreme(self, conditions: Sequence[Term], beats: Term, claim: str) -> Lemma:
        """State that some live x meets the conditions and ``beats`` each live y that does, unless no node does."""
        own = [*self._is_live, *conditions]
        rival = [z3.substitute(condition, (self._x, self._y)) for condition in own]
        is_rival = z3.And(self._predicates.node.contains(self._y), *rival)
        is_extreme = z3.ForAll([self._y], z3.Implies(is_rival, z3.And(*own, beats)))
        premise = " and ".join(map(self._wording.literal, own))
        sentence = f"If nodes x have {premise}, one of them {claim}." if own else f"Some node x {claim}."
        return _lemma(self._predicates.exists([self._x], is_extreme), sentence)


def _lemma(formula: Term, sentence: str) -> Lemma:
    return Lemma((), formula, [(formula, True)], sentence)
