"""The scopes of clauses and measures about a few nodes, whose atoms are those of ``predicates.py``."""

from collections.abc import Sequence
from functools import cached_property
from itertools import chain, count, permutations

import z3

from conclave.engines.every_n.guessing.predicates import Predicates
from conclave.engines.every_n.guessing.scopes import Scope
from conclave.engines.every_n.invariants.lemmas import Lemma, Literal, clause
from conclave.engines.every_n.translation.formulas import has_quantifier, open_quantifier
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.term_views import name_of


class NodeScope(Scope):
    """Applies each predicate to distinct ones of ``arity`` nodes, in every order.

    ``may_claim_existence``: whether a lemma may conclude that some message or node exists. A proof that runs do not end
    too early needs that, but Z3 is more likely to diverge on such lemmas.
    """

    is_symmetric = True

    def __init__(self, predicates: Predicates, arity: int, may_claim_existence: bool = True) -> None:
        super().__init__((), [(node, predicates.node) for node in predicates.nodes[:arity]])
        self._predicates = predicates
        self._may_claim_existence = may_claim_existence

    @cached_property
    def atoms(self) -> list[Term]:
        nodes = [node for node, _ in self.free]
        distinct: dict[object, Term] = {}
        for arity, formula in sorted(self._predicates.all, key=lambda predicate: predicate.arity):
            for arguments in permutations(nodes, arity):
                atom = z3.substitute(formula, *zip(nodes, arguments, strict=False))
                # An equation is the same atom as its mirror image.
                key = frozenset(part.get_id() for part in atom.children()) if z3.is_eq(atom) else atom.get_id()
                distinct.setdefault(key, atom)
        return list(distinct.values())

    def cost_of(self, atom: int, is_premise: bool, is_about_cause: bool) -> int | None:
        alive = self._predicates.alive
        if is_premise and alive is not None and name_of(self.atoms[atom]) == alive.name:
            return 0  # a lemma is tried as early with crashes as without them
        if not is_premise and has_quantifier(self.atoms[atom]) and not self._may_claim_existence:
            return None
        if not self._may_claim_existence and any(map(self.atoms[atom].eq, self._predicates.extreme_identifiers)):
            return None  # its proof needs that some node has that identifier, on which cvc5 diverges
        return 1

    def rank(self, literals: Sequence[Literal]) -> tuple[int, ...]:
        claims_of_existence = sum(is_true and has_quantifier(atom) for atom, is_true in literals)
        return claims_of_existence, len(literals)

    def lemma(self, literals: Sequence[Literal]) -> Lemma:
        """The variables of an existential premise become variables of the lemma."""
        vocabulary = self._predicates.vocabulary
        variables = list(self.variables)
        node_names = chain("cdefgh", (f"c{k}" for k in count(2)))
        number_names = chain("tusr", (f"t{k}" for k in count(2)))
        opened = []
        for atom, is_true in literals:
            if is_true or not z3.is_quantifier(atom):
                opened.append((atom, is_true))
                continue

            names, body = open_quantifier(atom)
            renaming = []
            for name in names:
                kind = vocabulary.kinds[name_of(name)]
                letter = next(node_names if kind is vocabulary.node_kind else number_names)
                variable = vocabulary.variable(f"{letter} of {kind.name}", kind)
                variables.append((variable, kind))
                renaming.append((name, variable))
            conditions = body.children()[len(names) :]  # the first parts give the types of the names
            opened += [(z3.substitute(condition, *renaming), False) for condition in conditions]
        return clause(variables, opened)
