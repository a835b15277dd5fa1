"""The timed system can follow random runs of the interpreter, tick by tick, with the same values of all invariants."""

from itertools import chain
from random import Random

import pytest

from conclave.checking.adapters.explorer.zones.check import require_exact_stalls
from conclave.engines.timed_smt.system import TimedSystem
from conclave.engines.zones.automaton import Automaton, Kind
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.sizes import open_sizes, resized
from conclave.language.timeouts.waits import control_copy, tick_of
from conclave.questions.time_method import time_method
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.evaluate_expr import evaluator
from conclave.specs.operation import leader_within
from tests.durations.cases import case_of
from tests.engines.zones import generated_instants, generated_timers
from tests.engines.zones.against_ticks import generated_election
from tests.engines.zones.generated_bursts import bursts
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness

GENERATORS = {
    "links": bursts,
    "protocols": lambda seed, _: case_of(seed).made.model(),
    "elections": lambda seed, folder: generated_election(seed, folder)[0],
    "timers": generated_timers.generated,
    "instants": generated_instants.generated,
}
MAX_STATES = 20
SILENT = (Kind.RIPENING, Kind.LEAVING, Kind.CROSSING)


class Follower:
    """Computes successors of sets of states. The last cell of a state is the delay, which is one tick."""

    def __init__(self, model, properties) -> None:
        automaton = Automaton(compile_model(control_copy(model), properties))
        require_exact_stalls(automaton)
        system = TimedSystem(automaton)
        self.initial = {(*cells, 0, *system.initial_ages.values(), 1) for cells in system.initial_locations()}
        self.clocks = [clock.data for clock in chain(*system.clocks)]
        self.exist = evaluator(*chain(*system.exists))
        self.may_tick = evaluator(system.may_delay)
        self.moves = [(one, evaluator(one.enabled), evaluator(*one.updates.values())) for one in system.transitions]
        values = [predicate.value for predicate in automaton.system.predicates]
        for k, prop in enumerate(properties):
            if prop.function is leader_within:
                values[k] = system.terms.not_(system.outage_reaches(automaton.timing.leader_within + 1))
        self.values = evaluator(*values)

    def updated(self, state, updates):
        """A clock that does not exist gets a value that no deadline allows."""
        cells = [updates.get(cell, value) for cell, value in enumerate(state)]
        for clock, exists in zip(self.clocks, self.exist(cells), strict=True):
            if not exists:
                cells[clock] = 10**9
        return tuple(cells)

    def after(self, states, is_chosen):
        return {
            self.updated(state, dict(zip(transition.updates, values(state), strict=True)))
            for transition, is_enabled, values in self.moves
            if is_chosen(transition.move)
            for state in states
            if is_enabled(state)[0]
        }

    def after_step(self, states, step):
        def is_chosen(move) -> bool:
            pairs = zip(move.block.arguments[:2], step.arguments, strict=False)
            has_arguments = all(own.value == other.value for own, other in pairs)
            return move.kind is Kind.STEP and move.rule.name == step.rule.removesuffix("_at_once") and has_arguments

        return self.after(states, is_chosen)

    def after_tick(self, states):
        waiting = (state for state in states if self.may_tick(state)[0])
        return {self.updated(state, {clock: state[clock] + 1 for clock in self.clocks}) for state in waiting}

    def closure(self, states):
        new = states
        while new := self.after(new, lambda move: move.kind in SILENT) - states:
            states = states | new
        return states


def followed_steps(model, seed) -> int:
    model = resized(model, {size.name: 4 for size in open_sizes(model) if size.name in model.networks})
    properties = [*Request(model).selection.states]
    if not time_method(Request(model), "bmc").is_by_delays:
        return 0
    try:
        follower = Follower(model, properties)
    except Undecided:
        return 0
    interpreter = Interpreter(model)
    random = Random(seed)
    count = 0
    for _ in range(6):
        state = random.choice([*model.initial_states()])
        states = follower.closure(follower.initial)
        steps = []
        while len(steps) < 25 and len(states) <= MAX_STATES:
            outcomes = [one for one in interpreter.outcomes(state) if one.state is not None]
            if not outcomes:
                break
            are_ticks = [one.step.rule == tick_of(model).name for one in outcomes]
            (k,) = random.choices(range(len(outcomes)), [1 + 3 * is_tick for is_tick in are_ticks])
            state = outcomes[k].state
            steps.append(str(outcomes[k].step))
            states = follower.after_tick(states) if are_ticks[k] else follower.after_step(states, outcomes[k].step)
            expected = [bool(interpreter.evaluate(prop.function, state)) for prop in properties]
            states = {one for one in follower.closure(states) if [*map(bool, follower.values(one))] == expected}
            assert states, f"seed {seed}: {steps}"
        count += len(steps)
    return count


@pytest.mark.costly
@pytest.mark.parametrize("family", GENERATORS)
@batches(4, full=300)
def test_every_run_of_the_interpreter_is_a_path(seeds: range, family, tmp_path) -> None:
    assert sum(followed_steps(GENERATORS[family](seed, tmp_path), seed) for seed in seeds)
