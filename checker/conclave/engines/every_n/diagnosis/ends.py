"""Explains why a proof cannot rule out that a run ends in a wrong state. The model's own Python examines that state."""

from collections.abc import Callable, Sequence
from contextlib import suppress

import z3

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.engines.every_n.diagnosis.explanation import is_initial, sampled_model
from conclave.engines.every_n.diagnosis.facts import Fact, TooLarge, parts_of, state_of
from conclave.engines.every_n.diagnosis.search import Narrowing, require_state, smallest_state
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.small_instance import MAX_EXAMPLE_NODES, MIN_EXAMPLE_NODES, SmallInstance
from conclave.engines.every_n.termination.conditions import VerificationCondition
from conclave.engines.every_n.translation.transitions import TranslatedRules, is_built_in
from conclave.engines.every_n.validation.formula_code import has_havoc_values
from conclave.engines.smt.solvers import check
from conclave.language.model import Model, Rule
from conclave.semantics.interpreter.interpreter import Interpreter


def explain_end(
    model: Model,
    rules: TranslatedRules,
    vc: VerificationCondition,
    lemmas: Sequence[Lemma],
    prevents_end: Callable[[Rule], bool],
) -> str:
    """Describe the failure of a condition about the ends of runs. A state is shown only if a run would end there."""
    no_lemma = f"{vc.problem}, and no lemma rules this out"
    for nodes in range(max(MIN_EXAMPLE_NODES, rules.vocabulary.min_nodes), MAX_EXAMPLE_NODES + 1):
        with suppress(TooLarge, UsageError, ModelMistake, ModelFault):  # the model may reject this number of nodes
            small = sampled_model(model, nodes)
            facts = _example(small, rules, SmallInstance(rules, nodes).solver_for(vc.formulas, lemmas))
            if facts is None:
                continue

            enabled = {step.rule for step in Interpreter(small).enabled_steps(state_of(small, facts))}
            for rule in small.rules:
                if rule.name in enabled and prevents_end(rule):
                    return f"the proof cannot rule out that {vc.problem}: {_unknown_guard(rules, rule)}"
            example = f"The lemmas allow this state with n={nodes}, which need not be reachable: {_describe(facts)}"
            return f"{no_lemma}. {example}. If no run gets there, say why in a @lemma"
    return no_lemma


def describe_example(model: Model, rules: TranslatedRules, vc: VerificationCondition, lemmas: Sequence[Lemma]) -> str:
    """Describe a state with few nodes in which ``vc`` fails. The text is empty if none is found."""
    for nodes in range(max(MIN_EXAMPLE_NODES, rules.vocabulary.min_nodes), MAX_EXAMPLE_NODES + 1):
        with suppress(TooLarge, UsageError, ModelMistake):  # the model may reject this number of nodes
            solver = SmallInstance(rules, nodes).solver_for(vc.formulas, lemmas)
            facts = _example(sampled_model(model, nodes), rules, solver)
            if facts is not None:
                return _describe(facts)
    return ""


def _example(small: Model, rules: TranslatedRules, solver: z3.Solver) -> list[Fact] | None:
    if check(solver) != z3.sat:
        return None
    query = Narrowing(solver)
    parts = list(parts_of(small, rules))
    return smallest_state(query, parts) if require_state(query, parts) else None


def _describe(facts: Sequence[Fact]) -> str:
    changed = [str(fact) for fact in facts if not is_initial(fact)]
    if not changed:
        return "all is as it begins"
    return f"{', '.join(changed)}; all else is as it begins"


def _unknown_guard(rules: TranslatedRules, rule: Rule) -> str:
    problem = f"it does not know when step {rule.name} is enabled"
    requirements = (pair for step in rules.steps if step.name == rule.name for pair in step.requirements)
    for guard, position in requirements:
        if has_havoc_values(guard) and not is_built_in(position):
            return (
                f"{problem}, since it lacks the exact value of a count or a choice at {position}; use all or any there"
            )
    return f'{problem}; see "What every-n lacks" in docs/proofs.md'
