"""Refutes most non-symmetries on a few reachable states, which is much cheaper than a failed proof."""

from __future__ import annotations

from collections import Counter
from random import Random
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.compiler.evaluate_expr import evaluate
from conclave.compiler.expr import Terms
from conclave.language.domains import Domain
from conclave.native.compiled import NativeSystem
from conclave.native.successors import Words, successors
from conclave.search.memory.memory_search import MemorySearch
from conclave.search.symmetry.group import Permutation
from conclave.search.symmetry.renaming import Renaming

MIN_SAMPLE, MAX_SAMPLE, TERMS_PER_STATE = 25, 100, 150
"""The more ``terms`` a proof would compare, the larger the sample: a tie between nodes may show in few states."""


class SampledStates:
    """Tests on sampled states whether a permutation commutes with the steps and preserves the predicates."""

    def __init__(self, native: NativeSystem, node: Domain[Any], search: MemorySearch, terms: int = 0) -> None:
        self._native, self._node, self._search = native, node, search
        self._rule_start = np.array(native.system.rule_start)
        self._predicates = [expr for pred in native.system.predicates for expr in (pred.value, pred.error)]
        size = min(max(MIN_SAMPLE, terms // TERMS_PER_STATE), MAX_SAMPLE, search.states)
        self._states = [search.state(number) for number in Random(0).sample(range(search.states), size)]

    def refutes(self, permutation: Permutation) -> bool:
        """Return whether some state shows that ``permutation`` is no symmetry. May raise ``UnsupportedType``."""
        renaming = Renaming(Terms(), self._node, permutation)
        if any(self._differs(renaming, state) for state in self._states):
            return True
        del self._states[MIN_SAMPLE:]  # a model with one symmetry rarely hides an asymmetry
        return False

    def _differs(self, renaming: Renaming, state: Words) -> bool:
        permuted = self._renamed(renaming, state)
        before, after = self._successors(state), self._successors(permuted)
        if before is None or after is None:
            return before is not after
        (states, rules), (permuted_states, permuted_rules) = before, after
        if not np.array_equal(np.sort(rules), np.sort(permuted_rules)):
            return True
        unpack = self._native.layout.unpack
        if evaluate(self._predicates, unpack(state)) != evaluate(self._predicates, unpack(permuted)):
            return True
        expected = zip(rules, (self._renamed(renaming, target).tobytes() for target in states), strict=True)
        actual = zip(permuted_rules, (target.tobytes() for target in permuted_states), strict=True)
        return Counter(expected) != Counter(actual)

    def _renamed(self, renaming: Renaming, state: Words) -> Words:
        system, layout = self._native.system, self._native.layout
        declared = system.model.declared_variables
        values = system.decode(layout.unpack(state))
        renamed = tuple(
            renaming.value(declared[name], value_type, value) if name in declared else value
            for (name, (value_type, _)), value in zip(system.places.items(), values, strict=True)
        )
        return layout.pack(system.encode(renamed))

    def _successors(self, state: Words) -> tuple[Words, NDArray[np.int64]] | None:
        """Return the successors of a state and their rules, or None on a model error."""
        control = self._search.control
        with self._native.without_probes():  # a renamed state need not be reachable
            edges = successors(self._native.step, state, control.fanout, int(control.kind_of))
        return None if edges is None else (edges[0], np.searchsorted(self._rule_start, edges[1], side="right"))
