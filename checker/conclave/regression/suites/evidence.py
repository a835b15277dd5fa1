"""How strong a verdict is, in the terms that a suite records."""

from typing import Any

from conclave.base.deadline import Cause
from conclave.base.masking import masked
from conclave.engines.smt.effort import BOUNDED
from conclave.language.classes.bytecode import is_user_class
from conclave.language.data.sizes import INT_SIZE, Size, open_sizes
from conclave.language.model import Model
from conclave.language.party import party_argument
from conclave.language.rules import RuleKind
from conclave.language.stored_parameters import stored_parameters
from conclave.regression.suites.suite import Configuration
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.simulation_options import DEFAULT_RUNS, RUNS, SEED
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.scope_text import Method, belongs_to_environment
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.author_code import AuthorCode

NOT_SEARCHED = "a saved run has failed first"
"""Why the other properties of a configuration are left out."""


def is_unrefuted(verdict: Verdict) -> bool:
    """Return whether random runs or a bounded search have ended without a violation."""
    is_bounded_search = verdict.engine == BOUNDED and verdict.depth is not None
    is_partial = verdict.extent.method is Method.RANDOM_RUNS or is_bounded_search
    return is_partial and verdict.cause is Cause.INCONCLUSIVE and verdict.trace is None


def simulation_options(configuration: Configuration, model: Model) -> dict[str, Any]:
    """Return options with which random runs do not depend on the clock."""
    runs = Traits.of(model).suite_runs or DEFAULT_RUNS
    return {RUNS.name: runs, SEED.name: SEED.default, **configuration.options}


def defaults_of(configuration: Configuration, model: Model, has_sizes: bool) -> dict[str, str]:
    """Return the parameters that the suite leaves to the model's author. Sizes miss those of properties."""
    classes = [*dict.fromkeys([*type(model).__mro__, *AuthorCode.of(model).source_classes()])]
    own = {name for cls in classes if is_user_class(cls) for name in vars(cls)}
    names = {*own, "n"} - stored_parameters(type(model), configuration.parameters).keys()
    if (has_sizes and "n" not in own) or configuration.engine == EVERY_N:
        names.discard("n")
    faults = {name: count for name, count in declared_faults(model).items() if count != "0" and not has_sizes}
    return faults | {name: text for name, text in stored_values(model).items() if name in names}


def stored_values(model: Model) -> dict[str, str]:
    """Return the text of each parameter. A default may come from the environment, and be a secret."""
    return {name: masked(one.show(model.parameters[name])) for name, one in model.declared_parameters.items()}


def declared_faults(model: Model) -> dict[str, str]:
    """Return the faults that need no parameter. They are counted, so that they may be renamed."""
    faults = (rule for rule in model.rules if rule.kind is RuleKind.FAULT)
    counts = {"own_faults": str(sum(not (rule.expiry or belongs_to_environment(rule)) for rule in faults))}
    for name in ("crashes", "restarts"):
        budgets = (party_argument(party, name, model) for party in model.declared_parties.values())
        counts[f"{name}_of_parties"] = ", ".join(str(budget) for budget in budgets if budget) or "0"
    return counts


def uses_int(model: Model) -> bool:
    """Return whether a model of rules has numbers without a declared range."""
    return Traits.of(model).has_editable_rules and Size(INT_SIZE) in open_sizes(model)


def skipped_properties(configuration: Configuration, result: Run) -> list[str]:
    """Return the properties that the engine has left out, although the configuration asks for all."""
    return [] if configuration.only or not result.left_out else select_properties(result.model).undecided(result)
