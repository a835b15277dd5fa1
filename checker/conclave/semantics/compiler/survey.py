"""Compiles just enough of a model to learn what the compiler would refuse, warn of, and assume.

The interpreter has found all states by then. The survey executes some instances of each rule symbolically, and takes
only a few turns of long loops. It takes more until it has seen all code that the interpreter ran. Its expressions
are therefore wrong, and nothing may search with them. A mistake that it finds is a suspicion for the compiler to check.
"""

import math
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Any

from conclave.language.data.types import Plain
from conclave.language.model import Model, State
from conclave.language.properties import Property
from conclave.semantics.compiler.candidates import Candidate
from conclave.semantics.compiler.compile import Compiler
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.meter import WORK_PER_SECOND
from conclave.semantics.compiler.symbolic_execution import SymbolicExecution
from conclave.semantics.frontend import core
from conclave.semantics.transitions.execution_log import ExecutionLog, ReachedCall
from conclave.semantics.transitions.system import Predicate, TransitionSystem

_FIRST_TURNS = 2
_SPARE_WORK = WORK_PER_SECOND // 8
"""The work after which no instance is executed that the interpreter has not asked for."""

_SAMPLE_SIZE = 24
"""The instances of each rule that are executed, while there is spare work, for code that no run reaches."""


@dataclass
class Observations:
    """What the interpreter has seen.

    witnesses: instances that together run all of ``nodes``, each as the name of its rule and its arguments.
    nodes: the statements and elements of comprehensions that were executed.
    counter_users: the rules that read or write counters, and None for the predicates. They are executed in full:
        Python sees only normalized counters, and the compiler alone shows that their true values make no difference.
    """

    states: Sequence[State]
    witnesses: set[tuple[str, tuple[Plain, ...]]] = field(default_factory=set)
    nodes: set[core.Node] = field(default_factory=set)
    counter_users: set[str | None] = field(default_factory=set)


class Survey(Compiler):
    """Its methods raise ``ModelMistake`` for what the compiler may refuse."""

    def __init__(self, model: Model, observed: Observations) -> None:
        super().__init__(model, for_search=True)
        self._slow_at = math.inf
        self._observed = observed
        self._turns = _FIRST_TURNS
        self._is_exact = False
        self._evaluators: list[SymbolicExecution] = []
        self._visited: set[core.Node] = set()

        possible = self.cells.possible_bits
        for k, (value_type, numbers) in enumerate(self.variable_cells.values()):
            for value in {state[k] for state in observed.states}:
                for number, leaf in zip(numbers, value_type.split(value), strict=True):
                    if self.constants.get(number, leaf) != leaf:
                        del self.constants[number]
                    if number in possible:
                        possible[number] |= leaf

    def sketch(self, properties: Sequence[Property]) -> TransitionSystem:
        """Return a system whose cells, bounds and dead counters are the model's, and some of its instances."""
        needed = set()
        sample = []
        for r, group in groupby(self._candidates(), lambda candidate: candidate.rule):
            name = self.model.rules[r].name
            candidates = list(group)
            if name in self._observed.counter_users:
                needed.update(candidates)
            needed.update(c for c in candidates if (name, _values(c)) in self._observed.witnesses)
            needed.add(candidates[0])
            spread = {*candidates[:: len(candidates) // _SAMPLE_SIZE + 1], candidates[-1]}
            sample += [candidate for candidate in candidates if candidate in needed or candidate in spread]

        self._needed = needed
        return self._covering(self._observed.nodes, lambda: self.system(list(properties), sample))

    def later_predicate(
        self, name: str, function: Callable[..., Any], arguments: Sequence[Any], nodes: Collection[core.Node]
    ) -> None:
        self._covering(nodes, lambda: self._late_predicate(name, function, arguments))

    def is_always_true(self, prop: Property) -> bool:
        self._is_exact = True
        try:
            return self.predicate(prop.name, prop.function).is_always_true
        finally:
            self._is_exact = False

    def _covering[T](self, nodes: Collection[core.Node], compile_part: Callable[[], T]) -> T:
        """Compile with more and more turns of each loop, until all ``nodes`` are visited or no loop is cut short."""
        self._turns = _FIRST_TURNS
        while True:
            self._executions.clear()
            self.cells.pure_calls.clear()
            result = compile_part()

            is_cut = any(evaluator.loop_limits.is_cut for evaluator in self._evaluators)
            seen: set[int] = set()
            self._visited.update(node for e in self._evaluators for node in _nodes_in(e.context.result.log, seen))
            self._evaluators.clear()
            if not is_cut or self._visited.issuperset(nodes):
                return result
            self._turns += (self._turns + 1) // 2

    def _evaluator(self, context: Context) -> SymbolicExecution:
        evaluator = super()._evaluator(context)
        if self._is_exact:
            self.cells.pure_calls.clear()  # they may have been cut short
        else:
            evaluator.loop_limits.max_turns = self._turns
        self._evaluators.append(evaluator)
        return evaluator

    def _execute(self, candidate: Candidate) -> Any:
        if candidate not in self._needed and candidate not in self._executions and self.cells.meter.work > _SPARE_WORK:
            return None, set()

        self._is_exact = self.model.rules[candidate.rule].name in self._observed.counter_users
        try:
            return super()._execute(candidate)
        finally:
            self._is_exact = False

    def predicate(self, name: str, function: Callable[..., Any], arguments: Sequence[Any] = ()) -> Predicate:
        was_exact = self._is_exact
        self._is_exact |= None in self._observed.counter_users
        try:
            return super().predicate(name, function, arguments)
        finally:
            self._is_exact = was_exact


def _values(candidate: Candidate) -> tuple[Plain, ...]:
    return tuple(argument.value for argument in candidate.arguments)


def _nodes_in(log: ExecutionLog, seen: set[int]) -> Iterator[core.Node]:
    if id(log) in seen:
        return
    seen.add(id(log))
    for entry in log:
        if isinstance(entry, ReachedCall):
            yield from _nodes_in(entry.log, seen)
        else:
            yield entry.node
