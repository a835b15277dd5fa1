"""Names the kind of a fault."""

from conclave.language.faults.fault_bounds import budget_parameter
from conclave.language.model import Model, Rule, RuleAction
from conclave.language.params import Parameter
from conclave.semantics.results.scope_text import belongs_to_environment


def kind_of(model: Model, rule: Rule) -> str:
    """Return the parameter that limits a fault, or else the name of its rule."""
    rule = rule.at_head or rule
    if rule.name.startswith("crash_in_") and belongs_to_environment(rule):  # an actor crashes within a step
        return "crashes"
    if rule.network is None:
        return rule.bound or budget_parameter(rule.name, model.declared_parameters) or rule.name
    name = "losses" if rule.action is RuleAction.LOSE else "duplicates"
    budget = getattr(model.declared_variables.get(rule.network), name, None)
    if isinstance(budget, Parameter):
        return budget.name
    return name if model.parameters.get(name) == getattr(model.networks[rule.network], name) else rule.name
