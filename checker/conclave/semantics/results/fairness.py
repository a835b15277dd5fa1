"""The fairness of a model's rules, as results state it."""

from collections.abc import Sequence

from conclave.language.model import Model, Rule
from conclave.language.rules import Fairness, RuleKind
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.scope_text import belongs_to_environment, is_switched_off
from conclave.semantics.traces.trace_text import join_with_and


def fairness_by_rule(model: Model) -> dict[str, str]:
    """Return the fairness of each rule that is no fault, in the words of ``fair=``, or "none"."""
    rules = (rule for rule in model.rules if rule.kind is not RuleKind.FAULT and not is_switched_off(model, rule))
    return {rule.name: _describe(rule) for rule in rules if not rule.is_clocked_tie}


def _describe(rule: Rule) -> str:
    if not rule.is_fair:
        return Fairness.NONE.value
    return f"{rule.fairness.value} per {rule.per.value}" if rule.per.value else rule.fairness.value


def strongly_fair_rules(model: Model) -> list[Rule]:
    """Return those of the algorithm. That timeouts expire and time passes are assumptions of their own."""
    if not Traits.of(model).has_editable_rules:
        return []
    strong = (rule for rule in model.rules if rule.is_fair and rule.fairness is Fairness.STRONG)
    return [rule for rule in strong if not rule.expiry and not belongs_to_environment(rule)]


def strong_fairness(names: Sequence[str]) -> list[Assumption]:
    brief = f"{join_with_and(names)} {'is' if len(names) == 1 else 'are'} strongly fair"
    text = f"{brief}: a step that is enabled infinitely often is taken, even if it never stays enabled"
    return [Assumption(AssumptionKind.STRONG_FAIRNESS, name, text=text, brief=brief) for name in names]
