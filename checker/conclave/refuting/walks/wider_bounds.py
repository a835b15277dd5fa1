"""Tells counterexamples of the algorithm from those that a model has only because its bounds were lifted.

A model may use the number of a bound elsewhere, as in ``range(LAST + 1)``. Beyond the bound, it then does what no
algorithm does. So a run counts only if it also refutes the property when the parameters and constants that widen its
bounds are larger. Nor does it count if it ends or is fair only because a rule has run out of choices.

A run is in doubt if that trial is inconclusive, or if it depends on the end of a range that no name ties to the bound.
"""

from collections.abc import Callable, Hashable
from contextlib import suppress
from itertools import takewhile
from math import inf

from conclave.base.errors import ConclaveError, ModelFault
from conclave.engines.counterexamples.confirm import rules_toward_goal
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.classes.referenced_names import names_in_user_code
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model, Rule, State
from conclave.language.properties import NO_MODEL_ERROR, is_checked_if_enabled
from conclave.language.steps import Step
from conclave.questions.lifted.named_numbers import Named, named_values, raised, widening_numbers
from conclave.questions.lifted.number_parameters import chooses_numbers
from conclave.questions.lifted.walks import WALKS
from conclave.refuting.walks.choices import runs_out_of_choices
from conclave.refuting.walks.enumerations import Enumerations
from conclave.refuting.walks.passed_bounds import passes_bound
from conclave.refuting.walks.stepper import Stepper, Walk, Work, failing_step
from conclave.semantics.interpreter.growth import numbers_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results import refutation
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.widened_model import embed_state, has_within
from conclave.verdicts import violations

IsSpurious = Callable[[Walk, int | None], bool]
"""Tests a counterexample, given the start of its loop if it has one."""

LATE_ROUND = 50
"""By this round, a loop is expected to have passed its bound and the ranges of the rules' parameters."""
_DOUBTED_ROUND = 12
"""The later round that is repeated with wider bounds. Their types grow with it, and get slow."""


def is_spurious(lifted: Model, name: str, walk: Walk, loop_start: int | None) -> bool:
    """Return whether a counterexample to the named property may be none with wider bounds and ranges."""
    if _relies_on_bound(lifted, name, walk, loop_start):
        return True
    if loop_start is None:
        if _dead_end_lacks_choices(lifted, name, walk.last.state):
            return True
        disabled = required_disabled(lifted, name)
        return bool(disabled) and runs_out_of_choices(lifted, walk.last.state, disabled)
    if not _loop_lacks_choices(lifted, walk, loop_start):
        return False
    trace = _refutation_in(lifted, lifted, name, walk, loop_start)
    return trace is None or trace.loop_start is not None  # A bad prefix needs no fairness.


def is_in_doubt(lifted: Model, name: str, walk: Walk, loop_start: int | None) -> bool:
    """Return whether a counterexample that is not spurious may still be due to where the model's numbers end."""
    if not has_within(lifted):
        return False
    run = walk, loop_start
    if loop_start is not None:  # a wider model may enable a rule only in a later round
        length = len(walk.edges) - loop_start
        later = _later_rounds(lifted, walk, loop_start, _DOUBTED_ROUND)
        unrolled = Walk(walk.vertices[:loop_start] + later.vertices, walk.edges[:loop_start] + later.edges)
        if _refutation_in(lifted, lifted, name, unrolled, len(unrolled.edges) - length) is not None:
            run = unrolled, len(unrolled.edges) - length
    return _relies_on_bound(lifted, name, *run) is not False or _relies_on_range(lifted, name, *run)


def _relies_on_bound(lifted: Model, name: str, walk: Walk, loop_start: int | None) -> bool | None:
    """Return None if larger numbers break the model, or change the run before its horizon, as a quorum would."""
    numbers = numbers_of_bounds(lifted, walk, loop_start)
    bounded = walk.prefix(len(_before_horizon(lifted, walk))) if numbers else walk
    # Wide types are slow, so the larger amount is only for numbers that outrun the smaller one.
    for amount in sorted({2 * len(steps_that_refute(name, walk)), _ample_amount(lifted, walk)}):
        with raised(lifted, numbers, amount) as wide:
            if wide is lifted:
                break
            trace = _refutation_in(wide, lifted, name, walk, loop_start)
            if trace is None:
                is_conclusive = _is_run_of(wide, lifted, bounded) and not _fails(wide, lifted, name, walk, loop_start)
                return True if is_conclusive else None
            if not passes_bound(wide, ((taken.before, taken.step) for taken in trace)):
                break
    return False


def _relies_on_range(lifted: Model, name: str, walk: Walk, loop_start: int | None) -> bool:
    """Return whether a run is no counterexample with longer ranges, which change no step before its horizon."""
    amount = _ample_amount(lifted, walk)
    enumerations = Enumerations(lifted, amount)
    states = [state for state, _ in _before_horizon(lifted, walk)]
    if "range" in names_in_user_code(type(lifted)):
        with enumerations.extended(()) as copy:  # this notes the calls
            _refutation_in(copy, lifted, name, walk, loop_start)

    def successors(model: Model, state: State) -> list[State | None]:
        return [outcome.state for outcome in Interpreter(model).outcomes(embed_state(lifted, model, state))]

    def is_unnoticed(one: Hashable) -> bool:
        with suppress(ConclaveError), enumerations.extended([one]) as copy:
            embedded = ([after and embed_state(lifted, copy, after) for after in row] for row in expected)
            is_same = all(successors(copy, state) == row for state, row in zip(states, embedded, strict=True))
            return is_same and not _fails(copy, lifted, name, walk, loop_start)
        return False

    fixed = [one for one, ends in enumerations.ends.items() if len(ends) == 1 and max(ends) <= amount]
    if not fixed:
        return False
    expected = [successors(lifted, state) for state in states]
    with suppress(ConclaveError), enumerations.extended([*filter(is_unnoticed, fixed)]) as copy:
        return _refutation_in(copy, lifted, name, walk, loop_start) is None
    return True


def _is_run_of(copy: Model, lifted: Model, walk: Walk) -> bool:
    states = [embed_state(lifted, copy, vertex.state) for vertex in walk.vertices]
    outcomes = map(Interpreter(copy).perform, states, [edge.step for edge in walk.edges])
    return [outcome and outcome.state for outcome in outcomes] == states[1:]


def _before_horizon(lifted: Model, walk: Walk) -> list[tuple[State, Step]]:
    return list(takewhile(lambda step: not passes_bound(lifted, [step]), walk.steps()))


def _ample_amount(lifted: Model, walk: Walk) -> int:
    numbers = (abs(number) for vertex in walk.vertices for number in numbers_of(lifted, vertex.state))
    return 2 * int(max([len(walk.edges), *numbers]))


def numbers_of_bounds(lifted: Model, walk: Walk, loop_start: int | None = None) -> set[Named]:
    """Return the parameters and constants that widen the bounds which a run passes, if only in a later round."""
    if not has_within(lifted) or not any(type(one.value) is int for one in named_values(lifted)):
        return set()
    if loop_start is not None and not passes_bound(lifted, walk.steps()):
        walk = _later_rounds(lifted, walk, loop_start)
    return widening_numbers(lifted, walk.steps(), _ample_amount(lifted, walk))


def _refutation_in(copy: Model, lifted: Model, name: str, walk: Walk, loop_start: int | None) -> Trace | None:
    with suppress(ReplayError, ModelFault):
        verdict = _judged_in(copy, lifted, name, walk, loop_start)
        return verdict.trace if verdict.outcome is Outcome.VIOLATED or name == NO_MODEL_ERROR.name else None
    return None


def _fails(copy: Model, lifted: Model, name: str, walk: Walk, loop_start: int | None) -> bool:
    """Return whether a step or the property has a model error in a copy, as with an index beyond a table."""
    outcomes = (Interpreter(copy).perform(embed_state(lifted, copy, state), step) for state, step in walk.steps())
    if any(outcome and outcome.fault for outcome in takewhile(bool, outcomes)):
        return True
    try:
        return _judged_in(copy, lifted, name, walk, loop_start).outcome is Outcome.MODEL_ERROR
    except (ReplayError, ModelFault) as error:
        return isinstance(error, ModelFault)


def _judged_in(copy: Model, lifted: Model, name: str, walk: Walk, loop_start: int | None) -> Verdict:
    initial = embed_state(lifted, copy, walk.vertices[0].state)
    # The probability of a loop does not depend on the bounds.
    return judge(name, replay(copy, initial, steps_that_refute(name, walk), loop_start), is_trapped=True)


def required_disabled(lifted: Model, name: str) -> list[Rule]:
    """Return the rules that must be disabled for a state to violate the named property."""
    states = select_properties(lifted, [name]).states
    return [rule for prop in states for rule in lifted.rules if not is_checked_if_enabled(rule, prop.scope)]


def _dead_end_lacks_choices(lifted: Model, name: str, start: State) -> bool:
    """Return whether a further choice may lead out of a dead end. A replay has shown that its states are few."""
    formulas = [formula for _, formula in select_properties(lifted, [name]).temporal if is_ctl(formula)]
    rules = [rule for formula in formulas for rule in rules_toward_goal(lifted, formula)]
    if not any(chooses_numbers(lifted, rule) for rule in rules):
        return False

    interpreter = Interpreter(lifted)
    states = [start]
    for state in states:  # grows during the loop
        if runs_out_of_choices(lifted, state, rules):
            return True
        outcomes = [interpreter.perform(state, step) for step in list(interpreter.steps(state, rules))]
        successors = {outcome.state for outcome in outcomes if outcome is not None and outcome.state is not None}
        states += successors.difference(states)
    return False


def _loop_lacks_choices(lifted: Model, walk: Walk, start: int) -> bool:
    moves = walk.moves(start)
    taken = {move.action.rule.name for move in moves}
    idle = [rule for rule in lifted.rules if rule.is_fair and rule.name not in taken and chooses_numbers(lifted, rule)]
    if not idle:
        return False

    later = _later_rounds(lifted, walk, start)
    return any(runs_out_of_choices(lifted, vertex.state, idle) for vertex in later.vertices[-len(moves) - 1 :])


def _later_rounds(lifted: Model, walk: Walk, start: int, rounds: int = LATE_ROUND) -> Walk:
    stepper = Stepper(lifted, Work(inf), ())  # that of the search would extend types for the later rounds
    later = Walk([stepper.vertex(walk.vertices[start].state)])
    stepper.follow(later, walk.moves(start) * (1 + rounds))
    return later


def steps_that_refute(name: str, walk: Walk) -> list[Step]:
    """A walk ends before the step whose computation fails."""
    steps = [edge.step for edge in walk.edges]
    if name == NO_MODEL_ERROR.name and (failing := failing_step(walk.last)):
        steps.append(failing)
    return steps


def judge(name: str, trace: Trace, is_trapped: bool) -> Verdict:
    """Return the verdict that a counterexample proves, without a scope; raise ``ReplayError`` if the run is none."""
    selection = select_properties(trace.model, [name])
    builder = VerdictBuilder(WALKS, trace.model, finds_shortest=False)
    if trace.fault is not None and selection.errors:
        return builder.model_error(NO_MODEL_ERROR, trace.fault, trace)
    if trace.fault is None and selection.states:
        return refutation.confirm_violation(builder, selection.states[0], trace)
    if trace.fault is None and selection.temporal:
        prop, formula = selection.temporal[0]
        undecided = builder.build(prop, Outcome.UNKNOWN)
        return violations.confirm_violation(undecided, trace, prop, resolve_atoms(trace.model, formula), is_trapped)
    raise ReplayError(f"the run does not refute {name}")
