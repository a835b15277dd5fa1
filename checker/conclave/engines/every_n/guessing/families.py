"""The families of candidate lemmas: which scopes are searched, for clauses of which cost, in which order.

| family | says, for example |
| --- | --- |
| ``about_votes`` | a node votes once in a term; a leader has a majority |
| ``about_rules`` | a token is in one place; the condition under which a message was sent still holds |
| ``about_nodes`` | no identifier passes a larger one on the ring; a candidate's request is still in transit |

One family with all clauses would prove less. Many clauses hold in all samples and do not help, and each of them that is
tried uses up counterexamples. After a change, run ``python -m benchmarks.elections`` for the first two families, and
``pytest --full -k test_the_classics_recover`` for the third.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import NamedTuple

from conclave.engines.every_n.guessing.atoms import Atoms
from conclave.engines.every_n.guessing.node_scopes import NodeScope
from conclave.engines.every_n.guessing.predicates import Predicates
from conclave.engines.every_n.guessing.relations import relations_of
from conclave.engines.every_n.guessing.rows import States
from conclave.engines.every_n.guessing.scopes import (
    LITERAL,
    RuleScope,
    Scope,
    basic_scopes,
    evident_lemmas,
    scope_of,
    sources_of,
    wider_scopes,
)
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import TranslatedRules

MAX_LITERALS = 4
MAX_COST_OF_CAUSES = 11
"""The longest clause about a whole state, and the dearest about a cause, which has far fewer atoms to choose from.

Each further literal multiplies the time of a search that fails, and admits more clauses that only fit the samples.
"""

WIDTHS = (1, 2)
"""What a narrow scope can say, a wide one repeats with a needless premise. So the narrow ones come first."""

SHAPES = ((1, 1), (2, 1), (1, 2), (2, 2), (1, 3), (3, 2), (2, 3), (3, 3), (1, 4), (2, 4), (2, 5), (3, 4))
"""The numbers of nodes and of literals in ``about_nodes``, roughly by the number of such clauses."""


class Round(NamedTuple):
    """Scopes that are searched together, each for the clauses whose literals cost exactly its budget."""

    budgets: Mapping[Scope, int]
    is_about_cause: bool = False


class Family(NamedTuple):
    """``evident``: lemmas that are assumed from the start. They are proved like the others, if they are used."""

    rounds: Sequence[Round]
    evident: Sequence[Lemma] = ()

    @property
    def uses_causes(self) -> bool:
        return any(one.is_about_cause for one in self.rounds)


def about_votes(rules: TranslatedRules, goal: Term) -> Family:
    vocabulary = rules.vocabulary
    relations = list(relations_of(rules))
    atoms = Atoms(rules, relations, goal)
    sources = list(sources_of(vocabulary, relations))

    evident = [lemma for source in sources for lemma in evident_lemmas(vocabulary, atoms, source)]
    scopes = list(basic_scopes(vocabulary, atoms, sources))
    return Family([*_rounds_about_state(scopes)], evident)


def about_rules(rules: TranslatedRules, goal: Term, samples: States) -> Family:
    vocabulary = rules.vocabulary
    relations = list(relations_of(rules))
    atoms = Atoms(rules, relations, goal)
    narrow = {source: scope_of(vocabulary, atoms, source) for source in sources_of(vocabulary, relations)}

    evident = [lemma for source in narrow for lemma in evident_lemmas(vocabulary, atoms, source)]
    occurring = [source for source, scope in narrow.items() if samples.occurs(scope)]
    scopes = [*narrow.values(), *wider_scopes(vocabulary, atoms, occurring)]
    return Family([*_rounds_about_cause(scopes), *_rounds_about_state(scopes)], evident)


def about_nodes(predicates: Predicates, *, may_claim_existence: bool) -> Family:
    scopes = {nodes: NodeScope(predicates, nodes, may_claim_existence) for nodes, _ in SHAPES}
    return Family([Round({scopes[nodes]: literals}) for nodes, literals in SHAPES])


def _rounds_about_cause(scopes: Sequence[RuleScope]) -> Iterator[Round]:
    """Yield rounds whose clauses read only the entries that make the step violate the lemma.

    Such a clause excludes all similar counterexamples, too (compare Conchon et al., FMCAD 2013).
    """
    for total, width in product(range(MAX_COST_OF_CAUSES + 1), WIDTHS):
        budgets: dict[Scope, int] = {}
        for scope in scopes:
            # That two messages have one sender makes a lemma weaker, so it earns no discount.
            budget = total - LITERAL * max(scope.cost, len(scope.premises) - 1)
            if scope.width == width and budget >= 0:
                budgets[scope] = budget
        yield Round(budgets, is_about_cause=True)


def _rounds_about_state(scopes: Sequence[RuleScope]) -> Iterator[Round]:
    for total, width in product(range(MAX_LITERALS + 1), WIDTHS):
        lengths = {scope: total - scope.cost for scope in scopes if scope.width == width}
        yield Round({scope: LITERAL * length for scope, length in lengths.items() if 0 <= length <= MAX_LITERALS})
