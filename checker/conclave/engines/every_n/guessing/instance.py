"""A small instance whose counterexamples to induction are samples, before and after the step."""

from collections.abc import Iterator, Sequence
from functools import cache, partial
from itertools import product
from typing import Any

import z3

from conclave.engines.every_n.guessing.causes import Cause, cause_of
from conclave.engines.every_n.guessing.relations import relations_of
from conclave.engines.every_n.guessing.simulation import NUMBERS, SampledState
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.small_instance import SmallInstance
from conclave.engines.every_n.invariants.structures import NONE, enum_index
from conclave.engines.every_n.translation.formulas import open_quantifier, range_of
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.signature import COPIES, FALSE, NIL, Leaf, ScalarKind, Term, as_bool
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.every_n.validation.coded_steps import key_names
from conclave.engines.every_n.validation.instances import CopyTable, Key, Table, ValueTable

NARROW = range(3)
WIDE = range(-1, 4)
"""Two *windows*: ranges to which an instance confines its unbounded numbers, except for tallies."""

RLIMIT = 10_000_000
"""Z3's resource limit for finding a counterexample."""


class TooHard(Exception):
    """The search for lemmas has reached a limit."""


class SamplingInstance(SmallInstance):
    """Expands one variable at a time, which leaves most of the work to Z3, and counts majorities directly."""

    def __init__(self, rules: TranslatedRules, nodes: int, window: range = WIDE) -> None:
        self._window = window
        self._grounded = cache(self._ground)
        vocabulary = rules.vocabulary
        sizes = vocabulary.sizes(nodes, NUMBERS)
        windows = {
            kind: range(max(range_of(kind, sizes).start, window.start), window.stop) for kind in vocabulary.unbounded
        }
        super().__init__(rules, nodes, NUMBERS, windows)
        self._constants = {str(name): size for name, size in sizes.items()}
        self._solver.set("smt.relevancy", 0)  # all entries are read anyway
        self._solver.add(NIL == NONE)

        self._decoded: dict[int, tuple[Term, int]] = {NIL.ast.value: (NIL, NONE)}
        self._places: dict[Leaf, dict[Key, Term]] = {leaf: {} for leaf in rules.leaves.values()}
        for relation in relations_of(rules):
            for values in product(*(self.values(kind.sort, kind) for _, kind in relation.slots)):
                self._add_place(relation.leaf, relation.keys_at(values))
        for leaf, places in self._places.items():
            if leaf.value is COPIES:  # a node in an int may be outside of the window
                self._solver.add(*(place >= 0 for place in places.values()))
            if not places:
                for keys in product(*(self.values(kind.sort, kind) for kind in leaf.keys)):
                    self._add_place(leaf, keys)
                if leaf.name not in vocabulary.tallies:
                    self._solver.add(*(self._in_window(place, leaf.value) for place in places.values()))

    def _add_place(self, leaf: Leaf, keys: Sequence[Term]) -> None:
        self._places[leaf][tuple(self._number(key.ast) for key in keys)] = leaf(*keys)

    def _in_window(self, term: Term, kind: ScalarKind) -> Term:
        """Spell out the values of a number, so that Z3 need not derive equalities between keys by arithmetic."""
        if kind.bare not in self._ranges:
            return z3.BoolVal(True)
        return z3.Or([term == value for value in self.values(kind.sort, kind)])

    def _stays_in_window(self, step: GuardedTransition) -> Iterator[Term]:
        """Yield that the step reads and writes no other numbers, since no lemma would constrain their entries."""
        vocabulary = self.rules.vocabulary
        yield from (self._in_window(part, vocabulary.kinds[str(part)]) for part in step.parameters)
        detail = vocabulary.detail
        if detail and not (vocabulary.node_kind in vocabulary.ordered or vocabulary.has_ring or detail.intervals):
            # The nodes seem symmetric, so the first ones may take the step.
            nodes = [argument for argument in step.arguments if vocabulary.kind_of(argument) is vocabulary.node_kind]
            yield from (node <= k for k, node in enumerate(nodes))
        for name, leaf in vocabulary.leaves.items():
            for write in () if name in vocabulary.tallies else step.writes.get(name, ()):
                for term, kind in zip((write.value, *write.keys), (leaf.value, *leaf.keys), strict=True):
                    if kind.bare in vocabulary.unbounded:
                        fits = term < self._window.stop
                        yield self._ground(fits if write.loop_vars else z3.Implies(write.condition, fits))

    def _violation(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]) -> list[Term]:
        return [
            *super()._violation(step, lemma, assumed),
            self._flag((step, self._window), self._stays_in_window(step)),
            self._flag((lemma, self._window), (self._in_window(*pair) for pair in lemma.variables)),
        ]

    def _expand(self, formula: Term) -> Term:
        if not z3.is_quantifier(formula):
            return super()._expand(formula)

        if majority_body(formula) is not None:
            return self._counted_majority(formula)

        names, body = open_quantifier(formula)
        body = self._expand(body)
        join = z3.And if formula.is_forall() else z3.Or
        for name, values in zip(names, self._domains(formula), strict=True):
            body = z3.simplify(join([z3.substitute(body, (name, value)) for value in values]))
        return body

    def violates(self, step: GuardedTransition, lemma: Lemma, assumed: Sequence[Lemma]) -> bool:
        """Return whether there is a counterexample to induction, which ``state`` can then read. Raises ``TooHard``."""
        result = self._check(self._violation(step, lemma, assumed), assumed, RLIMIT)
        if result == z3.unknown:
            raise TooHard
        return bool(result == z3.sat)

    def preferred_core(
        self, step: GuardedTransition, lemma: Lemma, needed: Sequence[Lemma], others: Sequence[Lemma]
    ) -> Sequence[Lemma]:
        """Of lemmas that are known to rule out a violation, return any of ``needed``, and few and early ``others``."""
        kept = [*needed, *others]
        core = self.core(step, lemma, kept)
        if core is None:  # Z3 may need longer than it did for the same query before
            core = self.core(step, lemma, kept, RLIMIT)
        if core is None:
            raise TooHard
        for other in reversed(others):
            rest = [one for one in kept if one is not other]
            smaller = self.core(step, lemma, rest) if other in core else core
            if smaller is not None:
                core = smaller
                kept = rest
        return core

    def cause(self, step: GuardedTransition, lemma: Lemma) -> Cause:
        """Return the entries of the last counterexample that make ``step`` violate ``lemma``."""
        violation = z3.And(self._grounded(step.guard), self._grounded(step.after(lemma.formula)) == FALSE)
        return cause_of(self.rules, violation, partial(self._evaluate, self._solver.model()))

    def state(self, after: GuardedTransition | None = None) -> SampledState:
        """Return the state of the last counterexample, or the state after its step."""
        model = self._solver.model()
        tables: list[Table] = []
        for leaf, places in self._places.items():
            if after is not None and leaf.name in after.writes:
                names = key_names(leaf)
                new = self._ground(after.after(leaf(*names)))
                places = {
                    key: z3.substitute(new, *zip(names, at.children(), strict=True)) for key, at in places.items()
                }
            values = {key: self._evaluate(model, place) for key, place in places.items()}
            if leaf.value.sort == z3.BoolSort():
                tables.append(frozenset(key for key, value in values.items() if value))
            elif leaf.value is COPIES:
                tables.append(CopyTable({key: copies for key, copies in values.items() if copies}))
            else:
                tables.append(ValueTable(values))
        return SampledState(self._constants, tables)

    def _evaluate(self, model: Any, term: Term) -> Any:
        if isinstance(term, z3.ArrayRef):
            return frozenset(node for node in range(self._nodes) if self._evaluate(model, term[node]))
        result = (z3.Ast * 1)()  # a state has thousands of entries, and Z3's Python objects are slow
        z3.Z3_model_eval(model.ctx.ref(), model.model, term.ast, True, result)
        return self._number(result[0])

    def _number(self, value: Any) -> Any:
        if value.value not in self._decoded:
            term = z3.z3._to_expr_ref(value, NIL.ctx)
            if z3.is_bool(term):
                number: Any = int(z3.is_true(term))
            elif z3.is_array(term):
                number = frozenset(node for node in range(self._nodes) if as_bool(term[node]))
            else:
                number = z3.simplify(self._ground(term)).as_long() if z3.is_int(term) else enum_index(term)
            self._decoded[value.value] = term, number  # without the term, Z3 reuses its address
        return self._decoded[value.value][1]
