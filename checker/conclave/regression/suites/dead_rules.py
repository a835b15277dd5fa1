"""Rules that are never enabled. A model that cannot move satisfies most invariants, and no prover objects to it."""

from itertools import islice

from conclave.language.model import Model
from conclave.regression.suites.suite import Configuration
from conclave.semantics.compiler.size_limits import too_many_initial
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.engine_names import BDD, EXPLORER
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.results.verdict import Run, never_enabled_rules

_MAX_STATES = 500


def dead_rules(configuration: Configuration, result: Run) -> list[str] | None:
    """Return None if they are unknown. Without the explorer, they are known only of a model with few states."""
    if configuration.engine != EXPLORER:
        return _search(result.model) if Traits.of(result.model).has_compiled_steps else None
    if not result.is_complete:
        return None
    return never_enabled_rules(result.model, result.rules)


def expects_live_rules(configuration: Configuration) -> bool:
    """Versions up to 0.6.0 recorded neither limits nor dead rules for ``bdd``."""
    if configuration.engine == BDD:
        return configuration.limits is not None or bool(configuration.never or configuration.recorded_with)
    return configuration.engine == EXPLORER or bool(configuration.properties or configuration.never)


def _search(model: Model) -> list[str] | None:
    if too_many_initial(model):
        return None

    interpreter = Interpreter(model)
    methods = {rule.name: rule.method for rule in model.rules}
    dead = {rule.method for rule in model.rules if not belongs_to_environment(rule)}
    states = list(islice(model.initial_states(), _MAX_STATES + 1))
    seen = set(states)
    for state in states:  # The list grows during the loop.
        if not dead:
            break
        if len(states) > _MAX_STATES:
            return None
        for outcome in interpreter.outcomes(state):
            if outcome.state is None:
                return None
            dead.discard(methods[outcome.step.rule])
            if outcome.state not in seen:
                seen.add(outcome.state)
                states.append(outcome.state)
    return sorted(dead)
