"""Minimizes counterexamples.

First, steps are deleted greedily, as in delta debugging. Then the solver searches for a run with fewer steps, in an
unrolling with enough rounds to contain every shorter run.
"""

from collections.abc import Sequence

from conclave.base.deadline import GaveUp, Interrupted, check_deadlines
from conclave.base.shrinking import shrink_by_windows
from conclave.engines.smt.circuit import FALSE, TRUE
from conclave.engines.smt.goal import FAILURE_KINDS, FailingRun, SafetyGoal
from conclave.engines.smt.rounds import RoundUnrolling
from conclave.language.properties import Scope
from conclave.semantics.transitions.evaluate_expr import apply_updates, evaluate
from conclave.semantics.transitions.system import CellState


def shrink_run(goal: SafetyGoal, start: CellState, run: Sequence[int]) -> FailingRun:
    """Delete steps from ``run`` while it fails in the same way. Its last state must fail."""
    taken, states = _replay(goal, start, run)
    kind = next((kind for kind in FAILURE_KINDS if _fails_as(goal, states[-1], kind)), None)
    assert kind is not None, "nothing is wrong at the end of a run that was to show it"

    def without(longer: FailingRun, first: int, end: int) -> FailingRun | None:
        rest, cells = _replay(goal, longer.cells[first], longer.instances[end:])
        if not _fails_as(goal, cells[-1], kind):
            return None
        return FailingRun(kind, (*longer.cells[:first], *cells), (*longer.instances[:first], *rest))

    best = shrink_by_windows(FailingRun(kind, tuple(states), tuple(taken)), without, lambda run: len(run.instances))
    if kind != "fault":
        return best
    # The run ends with the step that has the model error.
    errors = evaluate([instance.error for instance in goal.encoding.system.instances], best.cells[-1])
    failing = next(k for k, error in enumerate(errors) if error)
    return FailingRun(kind, best.cells, (*best.instances, failing))


def _replay(goal: SafetyGoal, start: CellState, run: Sequence[int]) -> tuple[list[int], list[CellState]]:
    """Execute ``run``, skipping disabled steps. Return the steps taken and the states visited."""
    states = [start]
    taken = list[int]()
    for index in run:
        check_deadlines()
        instance = goal.encoding.system.instances[index]
        cells = states[-1]
        guard, error, *values = evaluate([instance.guard, instance.error, *instance.updates.values()], cells)
        if guard and not error:
            states.append(apply_updates(instance, cells, values))
            taken.append(index)
    return taken, states


def _fails_as(goal: SafetyGoal, cells: CellState, kind: str) -> bool:
    instances = goal.encoding.system.instances
    if kind != "fault":
        value, error = evaluate([goal.predicate.value, goal.predicate.error], cells)
        if kind == "undefined":
            predicate_fails = bool(error)
        else:
            predicate_fails = not (error or value)
        if not predicate_fails:
            return False
        if goal.scope is Scope.ALWAYS:
            return True

    has_step_error = any(evaluate([step.error for step in instances], cells))
    if kind == "fault" or has_step_error:
        return kind == "fault" and has_step_error
    guards = [step.instance.guard for step in goal.encoding.instances if goal.scope not in step.checked_scopes]
    return not any(evaluate(guards, cells))


# Shortest runs.

MAX_CONFLICTS = 5_000
"""If a query needs more conflicts, the run is reported without the guarantee of being shortest."""
MAX_GATES = 100_000


def minimize_run(
    goal: SafetyGoal, rounds: RoundUnrolling, best: FailingRun, safe_depth: int
) -> tuple[FailingRun, bool]:
    """Search for a shorter failing run. Return the best one, and whether it is proved to be shortest.

    ``safe_depth`` is the depth known to be free of failures. May raise ``Interrupted``.
    """
    # A unary counter of the steps in the first ``counted`` rounds: ``at_least[k]`` means more than k steps.
    at_least = [FALSE] * (len(best.cells) - 1)
    counted = 0
    saved_limit = rounds.clauses.solver.max_conflicts
    rounds.clauses.solver.max_conflicts = MAX_CONFLICTS

    try:
        while len(best.cells) - 1 > safe_depth + 1:
            steps = len(best.cells) - 1
            if len(rounds) and len(rounds.circuit) * steps > MAX_GATES * len(rounds):
                return best, False

            failures = rounds.at_end(rounds.system.cone(goal.violated, goal.undefined, goal.error))
            for taken in rounds.taken_since(counted):
                pairs = zip(at_least, [TRUE, *at_least], strict=False)
                at_least = [rounds.circuit.or_(reached, rounds.circuit.and_(taken, less)) for reached, less in pairs]
            counted = len(rounds)

            if rounds.clauses.is_sat(failures[list(FAILURE_KINDS).index(best.kind)], at_least[steps - 1] ^ 1):
                best = shrink_run(goal, *rounds.decode_run())
            elif len(rounds) >= steps - 1 or not rounds.extend():
                return best, True
    except Interrupted:
        raise
    except GaveUp:
        return best, False
    finally:
        rounds.clauses.solver.max_conflicts = saved_limit
    return best, True
