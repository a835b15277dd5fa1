"""The methods of a mixed cluster that choose by the version of a process, and then run that version's own code.

Each closes over the user's functions as they were loaded. The front end lowers both, like any other method.
"""

from collections.abc import Callable, Sequence
from typing import Any

from conclave.language.faults.version_views import as_version, is_dropped, seen_arguments
from conclave.language.formulas.formula import OR, Formula, StepAtom
from conclave.language.rules import when

Method = Callable[..., Any]


def runs(m: Any, process: Any, release: str) -> bool:
    """Return whether a node or a party takes the steps of this version."""
    if process in m.Node:
        return bool(m.installed[process] == release)
    return process in as_version(m, release).__own_parties__


def of_version(release: str, function: Method) -> Method:
    """Return a function of the mix that calls a version's, such as an initial condition or a duration."""

    def in_version(self: Any, *arguments: Any) -> Any:
        return function(as_version(self, release), *arguments)

    return in_version


def step_of(release: str, name: str, method: Method, subject: int) -> Method:
    """Return the rule ``name`` for the processes that run a version. ``subject`` is the place of that argument."""

    def step(self: Any, *arguments: Any) -> Any:
        view = as_version(self, release)
        seen = seen_arguments(view, name, arguments)
        when(runs(self, arguments[subject], release))
        return method(view, *seen)

    return step


def rule_of(steps: Sequence[tuple[str, Method]], subject: int) -> Method:
    """Return one rule for the steps of several versions, such as a fault with one budget."""
    (release, step), *later = steps
    otherwise = rule_of(later, subject) if len(later) > 1 else later[0][1]

    def rule(self: Any, *arguments: Any) -> Any:
        return step(self, *arguments) if runs(self, arguments[subject], release) else otherwise(self, *arguments)

    return rule


def hook_of(methods: Sequence[tuple[str, Method]]) -> Method:
    """Return a hook that asks the version of its first argument. The last version also answers for any other."""
    *earlier, (newest, of_newest) = methods

    def hook(self: Any, i: Any, *arguments: Any) -> Any:
        for release, method in earlier:
            if runs(self, i, release):
                return method(as_version(self, release), i, *arguments)
        return of_newest(as_version(self, newest), i, *arguments)

    return hook


def no_effect(self: Any, process: int) -> None:
    """The hook of a version that does not define it."""


def drop_of(release: str, network: str) -> Method:
    def drop(self: Any, i: Any, sender: Any, message: Any) -> None:
        """The node's version has no handler for this message, and drops it."""
        when(runs(self, i, release))
        when(is_dropped(self, network, release, i, sender, message))

    return drop


def in_all_versions(mix: Any, formula: Formula) -> Formula:
    """Return an author's formula in which the name of a rule stands for that rule in each version that has it."""
    if not isinstance(formula, StepAtom):
        return formula.rebuild(*(in_all_versions(mix, part) for part in formula.parts))
    names = formula.name.split(OR)
    for name, parenthesis, arguments in [name.partition("(") for name in names]:
        for rule in mix.rules:
            if rule.release and rule.function.__name__ + rule.name.removeprefix(rule.method) == name.strip():
                names.append(rule.name + parenthesis + arguments)
    return StepAtom(OR.join(dict.fromkeys(names)))
