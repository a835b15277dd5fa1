"""Finds the proofs that need a fair choice: each value of a rule's parameter is fair by itself, which few expect."""

from conclave.engines.liveness.graph.stuttering import without_stuttering
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.formulas.formula import Formula
from conclave.language.rules import FairnessGroup
from conclave.semantics.interpreter.parties import node_type
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.scope_text import belongs_to_environment


def assumed_choices(runs: RunGraph, formula: Formula, valuation: Valuation) -> tuple[Assumption, ...]:
    """Return the assumption if an LTL formula that holds would fail without it."""
    choices = [
        (rule.name, parameter.name)
        for rule in runs.model.rules
        if rule.is_fair and rule.per is FairnessGroup.STEP and not rule.expiry and not belongs_to_environment(rule)
        for k, parameter in enumerate(rule.parameters, len(rule.message_names) if rule.network else 0)
        if k != rule.actor and not parameter.is_random and parameter.type != node_type(runs.model)
    ]
    if not choices or runs.is_acyclic or not Traits.of(runs.model).has_editable_rules:
        return ()

    fairness = without_stuttering(runs.graph, runs.labels.fairness(unfair=choices)).fairness
    if runs.checker(runs.extend_valuation(formula, valuation), fairness).counterexample(runs.weaken(formula)) is None:
        return ()
    names = ", ".join(f"{parameter} in {rule}" for rule, parameter in choices)
    text = f'each value of {names} is chosen eventually if it stays enabled; see fair="weak per rule"'
    return (Assumption(AssumptionKind.FAIR_CHOICES, text=text, brief=f"each value of {names} gets its turn"),)
