"""Which version a node runs in a state of a rolling upgrade, and which of the author's code is that version's."""

from types import FunctionType, MethodType
from typing import Any

from conclave.language.data.types import IntType, Plain
from conclave.language.faults.upgrades import Upgrades
from conclave.language.faults.version_views import as_version
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step


def release_of(model: Model, state: State, process: Plain) -> str:
    """Return a name such as "old". It is empty for a party, and in a model that is no upgrade."""
    if not isinstance(model, Upgrades) or process not in model.Node:
        return ""
    return str(state[[*model.variables].index("installed")][process])


def is_of_other_version(model: Model, state: State, rule: Rule, process: Plain) -> bool:
    """Return whether a rule belongs to a version that a node does not run."""
    return bool(rule.release) and release_of(model, state, process) not in ("", rule.release)


def owner_of(rule: Rule, step: Step) -> Plain:
    """Return the process whose version decides whether a step is its own; None if all versions share the step."""
    argument = None if rule.subject is None else step.arguments[rule.subject]
    return argument.value if argument is not None and isinstance(argument.type, IntType) else None


def written_name(rule: Rule) -> str:
    """Return the author's name for a rule, which lacks the suffix of its version."""
    return rule.function.__name__ if rule.release and rule.function is not None else rule.method


def self_of(model: Model, rule: Rule) -> Model:
    """Return the ``self`` of the author's function for a rule."""
    own: Model = as_version(model, rule.release) if rule.release else model
    return own


def declaring_class(model: Model, variable: str) -> type | None:
    """Return the class that gives a variable its initial value, which in an upgrade is of the oldest version."""
    merge = getattr(type(model), "__merge__", None)
    classes = [version.model for version in merge.versions if version.declares(variable)] if merge else []
    return next((base for base in [*classes, type(model)][0].__mro__ if variable in vars(base)), None)


def differs_by_version(model: Model, name: str) -> bool:
    """Return whether a helper has other code, or reads other constants, in some version. A hook asks the right one."""
    merge = getattr(type(model), "__merge__", None)
    if merge is None or name in merge.hooks:
        return False
    from conclave.loading.versions.sameness import meaning_of

    views = (as_version(model, version.release) for version in merge.versions)
    return len({tuple(meaning_of(view, name, merge.hooks)) for view in views}) > 1


def own_method(view: Model, name: str) -> Any:
    """Return a method of a version's ``self``. For a hook, that is its own, and not the choice among all versions."""
    version = getattr(type(view), "__version__", None)
    function = None if version is None else version.members.get(name)
    return MethodType(function, view) if isinstance(function, FunctionType) else getattr(view, name)
