"""Explains a condition of a termination proof that Z3 has not refuted, by a small state in which it fails."""

from collections.abc import Callable, Sequence
from contextlib import suppress

import z3

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.engines.every_n.diagnosis.explanation import messages_in, small_model
from conclave.engines.every_n.diagnosis.facts import TooLarge, parts_of, state_of
from conclave.engines.every_n.diagnosis.narrowing import Narrowing
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.small_instance import SmallInstance
from conclave.engines.every_n.termination.conditions import VerificationCondition
from conclave.engines.every_n.translation.transitions import TranslatedRules, is_built_in
from conclave.engines.every_n.validation.formula_code import has_havoc_values
from conclave.engines.smt.solvers import check
from conclave.language.model import Model, Rule, State
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import changes_between

MAX_NODES = 3
"""A state that is shown in a sentence has at most this many nodes."""


def explain_condition(
    model: Model,
    rules: TranslatedRules,
    vc: VerificationCondition,
    lemmas: Sequence[Lemma],
    prevents_end: Callable[[Rule], bool],
) -> str:
    """Describe the failure of ``vc``. A state is shown as the end of a run only if a run would end there."""
    no_lemma = f"{vc.problem}, and no lemma rules this out"
    for nodes in range(max(2, rules.vocabulary.min_nodes), MAX_NODES + 1):
        with suppress(TooLarge, UsageError, ModelMistake, ModelFault):  # the model may reject this number of nodes
            small = small_model(model, nodes)
            solver = SmallInstance(rules, nodes).solver_for(vc.formulas, lemmas)
            facts = Narrowing(solver).smallest_state([*parts_of(small, rules)]) if check(solver) == z3.sat else None
            if facts is None:
                continue

            state = state_of(small, facts)
            enabled = {step.rule for step in Interpreter(small).enabled_steps(state)} if vc.is_about_end else set()
            for rule in small.rules:
                if rule.name in enabled and prevents_end(rule):
                    return f"the proof cannot rule out that {vc.problem}: {_unknown_guard(rules, rule)}"
            example = f"The lemmas allow this state with n={nodes}, which need not be reachable"
            return f"{no_lemma}. {example}: {_describe(small, state)}. If no run gets there, say why in a @lemma"
    return no_lemma


def _describe(model: Model, state: State) -> str:
    changes = changes_between(model, next(model.initial_states()), state)
    parts = [f"{change.place} is {change.after}" for change in changes]
    for name, value in zip(model.variables, state, strict=True):
        if name in model.networks:
            parts += [f"{message} is in transit on {name}" for _, message in messages_in(model, name, value)]
    return f"{', '.join(parts)}; all else is as it begins" if parts else "all is as it begins"


def _unknown_guard(rules: TranslatedRules, rule: Rule) -> str:
    problem = f"it does not know when step {rule.name} is enabled"
    requirements = (pair for step in rules.steps if step.name == rule.name for pair in step.requirements)
    for guard, position in requirements:
        if has_havoc_values(guard) and not is_built_in(position):
            return (
                f"{problem}, since it lacks the exact value of a count or a choice at {position}; use all or any there"
            )
    return f'{problem}; see "What every-n lacks" in docs/proofs.md'
