"""For which numbers of nodes formulas are validated: few, those beside constants, and those that enter a branch."""

from __future__ import annotations

import dis
import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from types import CodeType, FunctionType
from typing import Any

import z3

from conclave import language
from conclave.every_n.translation.evidence import ROOM, Branch, Exactly, Summed
from conclave.every_n.translation.signature import COPIES, N, Term, is_any, within
from conclave.every_n.translation.steps import Rules
from conclave.every_n.validation.compiled_instance import Size
from conclave.language.domains import Domain
from conclave.language.expressions import Expression
from conclave.language.model import Model
from conclave.smt.solvers import check

FEW = 3
"""Instances of up to so many nodes are always checked."""

EFFORT = 1_000_000
"""What Z3 may do for a question about a branch."""


def first_sizes(model: Model, least: int) -> list[Size]:
    """The smallest instances, and one on each side of every constant that stands beside n in the model."""
    beside = {constant + more for constant in _Constants(model).beside_n(type(model)) for more in (0, 1)}
    return [Size(n) for n in sorted({least, *range(least, FEW + 1), *beside}) if n >= least]


class _Constants:
    """Finds numbers in a model's own code. It reads bytecode, so that it shares no mistake with the translation."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._seen: set[int] = set()

    def beside_n(self, value: Any) -> Iterator[int]:
        """The numbers in lines and declarations that speak of n, in something and in all that it refers to."""
        if id(value) in self._seen:
            return
        self._seen.add(id(value))
        inner: list[Any] = []
        if isinstance(value, Expression):
            yield from self._beside([int(one) if one.isdigit() else one for one in re.findall(r"\w+", value.text)], {})
        elif isinstance(value, FunctionType) and not value.__module__.startswith(language.__name__):
            for words in _lines(value.__code__):
                yield from self._beside(words, value.__globals__)
                inner += [value.__globals__.get(one) for one in words if isinstance(one, str)]
            inner = [one for one in inner if isinstance(one, FunctionType)]
        elif isinstance(value, type) and issubclass(value, Model):
            inner = [one for base in value.__mro__ if base not in Model.__mro__ for one in vars(base).values()]
        elif isinstance(value, Domain | dict):
            inner = list((value if isinstance(value, dict) else vars(value)).values())
        elif isinstance(value, tuple | list):
            inner = list(value)
        for one in inner:
            yield from self.beside_n(one)

    def _beside(self, words: Sequence[Any], outer: dict[str, Any]) -> Iterator[int]:
        for word in words if "n" in words else ():
            if isinstance(word, str) and word != "n":
                word = self._model.parameters.get(word, getattr(type(self._model), word, outer.get(word)))
            numbers = word if isinstance(word, tuple | frozenset) else (word,)
            yield from (abs(one) for one in numbers if type(one) is int)


def _lines(code: CodeType) -> Iterator[list[Any]]:
    """The names and constants in each line of a function."""
    lines: defaultdict[int | None, list[Any]] = defaultdict(list)
    for one in dis.get_instructions(code):
        if isinstance(one.argval, CodeType):
            yield from _lines(one.argval)
        elif one.opname.startswith("LOAD_") and one.positions is not None:
            lines[one.positions.lineno].append(one.argval)
    yield from lines.values()


class BranchSizes:
    """Asks Z3 which instances may enter a branch. most: the largest number of nodes that the model takes."""

    def __init__(self, rules: Rules, most: int | None) -> None:
        self._rules, self._vocabulary = rules, rules.vocabulary
        self._numbers = z3.Int("numbers")
        self._open = [
            one for one in rules.leaves.values() if one.is_network and one.name not in self._vocabulary.capacities
        ]
        self._facts = [one.high == self._numbers for one in rules.vocabulary.endless]
        self._facts += [self._numbers >= Size.numbers, *(() if most is None else (most >= N,))]

    def needed(self, branch: Branch, checked: Collection[Size]) -> Size | None:
        """The smallest instance that may enter a branch, if none of those checked may."""
        solver = self._solver(self._without_quantifiers(branch.condition), ())
        solver.add(z3.Or([z3.And(one.nodes == N, self._numbers == one.numbers) for one in checked]))
        return self.smallest(branch, checked) if check(solver) == z3.unsat else None

    def smallest(self, branch: Branch, tried: Collection[Size]) -> Size | None:
        """The smallest instance not tried yet that may enter a branch, as far as is seen without quantifiers."""
        solver, found = self._solver(self._without_quantifiers(branch.condition), tried), []
        if check(solver) != z3.sat:
            return None
        for unknown in (N, self._numbers):
            low, high = 0, solver.model().eval(unknown, True).as_long()
            while low < high:
                middle = (low + high) // 2
                low, high = (low, middle) if check(solver, unknown <= middle) == z3.sat else (middle + 1, high)
            solver.add(unknown == high)
            found.append(high)
            if check(solver) != z3.sat:
                return None
        return Size(*found)

    def is_dead(self, branch: Branch, checked: Collection[Size], lemmas: Sequence[Term]) -> bool:
        """Whether Z3 shows that no instance but those checked enters a branch in a state that satisfies the lemmas."""
        without = self._without_quantifiers(branch.condition)
        if check(self._solver(without, checked)) == z3.unsat:
            return True
        solver = self._solver(without, checked)
        solver.add(branch.condition, *self._rules.axioms, *lemmas)
        return bool(check(solver) == z3.unsat)

    def _solver(self, formula: Term, others: Collection[Size]) -> Any:
        solver = z3.SimpleSolver()
        solver.set("rlimit", EFFORT)
        solver.add(formula, *self._facts, *self._vocabulary.typing(formula))
        if not self._vocabulary.endless and not self._open:
            solver.add(self._numbers == Size.numbers)
        solver.add(*(z3.Or(one.nodes != N, self._numbers > one.numbers) for one in others))
        return solver

    def _without_quantifiers(self, formula: Term) -> Term:
        """A weaker formula, which also says what is known of its open values."""
        quantifiers = filter(z3.is_quantifier, within(formula, is_deep=False))
        plain = z3.substitute(formula, *((one, z3.FreshBool()) for one in quantifiers))
        facts = [fact for one in within(plain) for fact in self._known_of(one)]
        return z3.And(plain, *facts)

    def _known_of(self, term: Term) -> Iterator[Term]:
        vocabulary, name = self._vocabulary, term.decl().name()
        leaf = self._rules.leaves.get(name)
        if leaf is not None and leaf.value is COPIES:
            yield term <= vocabulary.capacities.get(name, self._numbers - 2)
        witness = vocabulary.witnesses.get(name) if is_any(term) else None
        if witness is not None:
            pairs = list(zip(witness.parameters, term.children(), strict=True))
            if isinstance(witness.meaning, Exactly):
                meant = z3.substitute(witness.meaning.value, *pairs)
                yield z3.If(term, self._without_quantifiers(meant), self._without_quantifiers(z3.Not(meant)))
            elif isinstance(witness.meaning, Summed) and witness.meaning.most is not None:
                most = z3.substitute(witness.meaning.most, *pairs, (ROOM, self._numbers - 2))
                yield z3.And(term >= 0, term <= most)
