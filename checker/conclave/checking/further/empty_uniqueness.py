"""Is a proof of uniqueness vacuous? Only the explorer notices by itself that no node ever leads."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import islice
from random import Random

from conclave.base import budgets
from conclave.base.deadline import Cause, check_deadlines
from conclave.base.errors import ModelFault, ModelMistake
from conclave.checking.sizing import fit_sizes
from conclave.language.election import Election, has_leaders
from conclave.language.model import Model
from conclave.questions.search import Check
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.scope_text import is_switched_off
from conclave.semantics.results.verdict import UNIQUENESS, Stop
from conclave.specs.election import elected, has_equal_terms
from conclave.verdicts.evidence import Doubt, Evidence, Vacuous

FIRST_RUNS = 10
RUNS = 100
_STEPS = 200
_LONG_STEPS = 5000
_LONG_EVERY = 25
"""A few runs are long, since each tick of a timeout is a step."""
NO_LEADER_SEEN = f"no node leads in {RUNS} random runs of up to {_LONG_STEPS} steps"
PERHAPS_VACUOUS = Stop(
    Cause.INCONCLUSIVE,
    f"it is proved, but perhaps vacuously: {NO_LEADER_SEEN}; a complete search with --engine {EXPLORER} decides that",
)


def empty_uniqueness(check: Check) -> Iterator[Evidence]:
    """A few random runs usually put the proof to the test. Otherwise a short search tells, or else more runs."""
    model = check.request.model
    proofs = (v for v in check.result.verdicts if v.property == UNIQUENESS and v.is_proof and not v.vacuous)
    if all(proof.engine == EXPLORER for proof in proofs) or not has_leaders(model):
        return
    if not Traits.of(model).has_compiled_steps or check.result.interrupted:
        return
    if check.request.deadline.is_over and not check.result.has_only_proofs:
        return  # the check fails anyway, and keeps what it has proved

    goals = [elected] if type(model).term_of is Election.term_of else [elected, has_equal_terms]
    if all(is_met_in_random_runs(goal, model, FIRST_RUNS) for goal in goals):
        return
    with suppress(ModelFault, ModelMistake):  # a prover may accept a larger model than the explorer does
        explored = check.explore(model, [UNIQUENESS], budgets.SECOND_OPINION_STATES).verdict(UNIQUENESS)
        if explored.vacuous:
            yield Vacuous(UNIQUENESS, explored.vacuous)
        if explored.is_proof:
            return
    if not has_leader_in_random_runs(model):
        yield Doubt([UNIQUENESS], PERHAPS_VACUOUS)


def has_leader_in_random_runs(model: Model) -> bool:
    return is_met_in_random_runs(elected, model, RUNS)


def is_met_in_random_runs[M: Model](goal: Callable[[M], bool], model: Model, runs: int) -> bool:
    interpreter = Interpreter(Rebinder.of(Rebinder.of(model).fresh()).for_single_runs(fit_sizes))
    # Many faults have a step for each pair of nodes, and trying them in vain would take nearly all the time.
    excluded = {rule.name for rule in model.rules if is_switched_off(model, rule)}
    random = Random(0)
    for number in range(1, runs + 1):
        start = random_initial_state(interpreter.model, random)
        run = random_run(interpreter, start, random, interpreter.perform, excluded=excluded)
        with suppress(ModelFault):
            for state, _ in islice(run, _STEPS if number % _LONG_EVERY else _LONG_STEPS):
                if interpreter.evaluate(goal, state):
                    return True
                check_deadlines()
    return False
