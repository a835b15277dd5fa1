"""A few states of a search, in which most renamings that are no symmetry show that at once: no proof is begun then."""

from __future__ import annotations

from collections import Counter
from functools import cached_property
from random import Random
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.compiler.evaluate_expr import evaluate
from conclave.compiler.expr import Terms
from conclave.language.domains import Domain
from conclave.native.compiled import Native
from conclave.native.successors import Words, successors
from conclave.search.memory.memory_search import MemorySearch
from conclave.search.symmetry.group import Order
from conclave.search.symmetry.renaming import Renaming

COUNT = 30
"""States that are looked at."""


class SampledStates:
    """Compares the steps of a renamed state with the steps of the state, renamed."""

    def __init__(self, native: Native, node: Domain[Any], search: MemorySearch) -> None:
        self._native, self._node, self._search = native, node, search
        self._rule_start = np.array(native.system.rule_start)
        self._predicates = [part for one in native.system.predicates for part in (one.value, one.fault)]
        self._numbers = Random(0).sample(range(search.states), min(COUNT, search.states))

    @cached_property
    def _states(self) -> list[Words]:
        return [self._search.state(number) for number in self._numbers]

    def show_a_difference(self, to: Order) -> bool:
        """Whether it does make a difference that each node k gets the name ``to[k]``. Raises as ``Renaming.value``."""
        renaming = Renaming(Terms(), self._node, to)
        return any(self._differs(renaming, state) for state in self._states)

    def _differs(self, renaming: Renaming, state: Words) -> bool:
        other = self._renamed(renaming, state)
        before, after = self._steps(state), self._steps(other)
        if before is None or after is None:
            return before is not after
        (states, rules), (others, their_rules) = before, after
        if not np.array_equal(np.sort(rules), np.sort(their_rules)):
            return True
        if self._predicates:
            one, another = (evaluate(self._predicates, self._native.layout.unpack(words)) for words in (state, other))
            if one != another:
                return True
        mine = Counter((rule, self._renamed(renaming, one).tobytes()) for one, rule in zip(states, rules, strict=True))
        return mine != Counter((rule, one.tobytes()) for one, rule in zip(others, their_rules, strict=True))

    def _renamed(self, renaming: Renaming, state: Words) -> Words:
        system, layout = self._native.system, self._native.layout
        declared = system.model.declared_variables
        values = system.decode(layout.unpack(state))
        return layout.pack(
            system.encode(
                tuple(
                    renaming.value(declared[name], of, value) if name in declared else value
                    for (name, (of, _)), value in zip(system.places.items(), values, strict=True)
                )
            )
        )

    def _steps(self, state: Words) -> tuple[Words, NDArray[np.int64]] | None:
        """Where the steps of a state lead, and their rules; None if one of them goes wrong."""
        control = self._search.control
        with self._native.unobserved():  # a renamed state need not be reachable
            made = successors(self._native.step, state, control.fanout, int(control.kind_of))
        return None if made is None else (made[0], np.searchsorted(self._rule_start, made[1], side="right"))
