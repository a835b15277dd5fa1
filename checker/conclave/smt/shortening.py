"""Minimizes counterexamples.

First, steps are deleted greedily, as in delta debugging. Then the solver searches for a run with fewer steps, in an
unrolling with enough rounds to contain every shorter run.
"""

from __future__ import annotations

from collections.abc import Sequence

from conclave.base.deadline import GaveUp, Interrupted, keep_going
from conclave.compiler.evaluate_expr import evaluate
from conclave.compiler.system import CellState
from conclave.language.properties import Scope
from conclave.smt.circuit import FALSE, TRUE, Literal
from conclave.smt.goal import SAID, Goal, Mistake
from conclave.smt.rounds import Rounds

AT_ONCE = (8, 4, 2, 1)
"""Numbers of consecutive steps to try deleting."""


def shortened(goal: Goal, start: CellState, run: Sequence[int]) -> Mistake | None:
    """Delete steps from ``run`` while it fails in the same way. Return None if its last state does not fail."""
    best, states = _followed(goal, start, run)
    kind = _wrong(goal, states[-1])
    if kind is None:
        return None
    is_shorter = True
    while is_shorter:
        is_shorter = False
        for size in AT_ONCE:
            k = 0
            while k + size <= len(best):
                rest, rest_states = _followed(goal, states[k], best[k + size :])
                if _is(goal, rest_states[-1], kind):
                    best, states, is_shorter = best[:k] + rest, states[:k] + rest_states, True
                else:
                    k += 1
    if kind == "fault":
        errors = evaluate([instance.fault for instance in goal.encoding.system.instances], states[-1])
        best.append(next(k for k, error in enumerate(errors) if error))
    return Mistake(kind, tuple(states), tuple(best))


def _followed(goal: Goal, start: CellState, run: Sequence[int]) -> tuple[list[int], list[CellState]]:
    """Execute ``run``, skipping disabled steps. Return the steps taken and the states visited."""
    states, taken = [start], list[int]()
    for index in run:
        keep_going()
        instance, cells = goal.encoding.system.instances[index], states[-1]
        guard, error, *values = evaluate([instance.guard, instance.fault, *instance.updates.values()], cells)
        if guard and not error:
            after = list(cells)
            for number, value in zip(instance.updates, values, strict=True):
                after[number] = value if isinstance(value, tuple) else int(value)
            states.append(tuple(after))
            taken.append(index)
    return taken, states


def _wrong(goal: Goal, cells: CellState) -> str | None:
    """Return the first key of ``FAILURE_KINDS`` that applies to a state, or None."""
    return next((kind for kind in SAID if _is(goal, cells, kind)), None)


def _is(goal: Goal, cells: CellState, kind: str) -> bool:
    instances = goal.encoding.system.instances
    if kind != "fault":
        value, error = evaluate([goal.predicate.value, goal.predicate.fault], cells)
        if not error if kind == "undefined" else error or value:
            return False
        if goal.scope is Scope.ALWAYS:
            return True
    has_step_error = any(evaluate([step.fault for step in instances], cells))
    if kind == "fault" or has_step_error:
        return kind == "fault" and has_step_error
    guards = [step.instance.guard for step in goal.encoding.instances if goal.scope not in step.beside]
    return not any(evaluate(guards, cells))


# Shortest runs.

CONFLICTS = 5_000
"""If a query needs more conflicts, the run is reported without the guarantee of being shortest."""
MOST_GATES = 100_000


def with_fewest_steps(goal: Goal, rounds: Rounds, best: Mistake, safe_depth: int) -> tuple[Mistake, bool]:
    """Search for a shorter failing run. Return the best one, and whether it is proved to be shortest.

    ``safe_depth`` is the depth known to be free of failures. May raise ``Interrupted``.
    """
    counter = _Count(rounds, len(best.cells) - 1)
    saved_limit, rounds.clauses.solver.most = rounds.clauses.solver.most, CONFLICTS
    try:
        while len(best.cells) - 1 > safe_depth + 1:
            steps = len(best.cells) - 1
            if len(rounds) and rounds.size * steps > MOST_GATES * len(rounds):
                return best, False
            failures = rounds.at_end(rounds.system.part(goal.violated, goal.undefined, goal.fault))
            if rounds.clauses.holds(failures[list(SAID).index(best.what)], counter.is_less_than(steps)):
                shorter = shortened(goal, *rounds.run())
                assert shorter is not None
                best = shorter
            elif len(rounds) >= steps - 1 or not rounds.extend():
                return best, True
    except Interrupted:
        raise
    except GaveUp:
        return best, False
    finally:
        rounds.clauses.solver.most = saved_limit
    return best, True


class _Count:
    """A unary (sequential) counter of the steps taken in the unrolling, up to ``max_steps``."""

    def __init__(self, rounds: Rounds, max_steps: int) -> None:
        self._rounds = rounds
        self._counted = 0
        self._at_least: Sequence[Literal] = [FALSE] * max_steps

    def is_less_than(self, count: int) -> Literal:
        """Return the literal for taking fewer than ``count`` steps."""
        circuit = self._rounds.circuit
        for number in range(self._counted, len(self._rounds)):
            for taken in self._rounds.taken_in(number):
                one_less = [TRUE, *self._at_least[:-1]]
                pairs = zip(self._at_least, one_less, strict=True)
                self._at_least = [circuit.either(reached, circuit.both(taken, less)) for reached, less in pairs]
        self._counted = len(self._rounds)
        return self._at_least[count - 1] ^ 1
