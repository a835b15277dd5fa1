"""The methods of a mixed cluster that choose by the version of a process, and then run that version's own code.

Each closes over the user's functions as they were loaded. The front end lowers both, like any other method.
"""

from collections.abc import Callable, Sequence
from typing import Any

from conclave.language.faults.version_views import as_version, is_dropped, seen_arguments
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
        when(runs(self, arguments[subject], release))
        view = as_version(self, release)
        return method(view, *seen_arguments(view, name, arguments))

    return step


def fault_of(steps: Sequence[tuple[str, Method]], subject: int) -> Method:
    """Return one rule for a fault of several versions, which share its budget."""

    def fault(self: Any, *arguments: Any) -> Any:
        for release, step in steps:
            if runs(self, arguments[subject], release):
                return step(self, *arguments)
        return when(False)

    return fault


def hook_of(methods: Sequence[tuple[str, Method]]) -> Method:
    """Return a hook that asks the version of its first argument. The last version also answers for any other."""
    *earlier, (newest, of_newest) = methods

    def hook(self: Any, i: Any, *arguments: Any) -> Any:
        for release, method in earlier:
            if runs(self, i, release):
                return method(as_version(self, release), i, *arguments)
        return of_newest(as_version(self, newest), i, *arguments)

    return hook


def no_effect(self: Any, party: int) -> None:
    """The hook of a party in a version that does not define it."""


def drop_of(release: str, network: str) -> Method:
    def drop(self: Any, i: Any, sender: Any, message: Any) -> None:
        """The node's version has no handler for this message, and drops it."""
        when(runs(self, i, release))
        when(is_dropped(self, network, release, i, sender, message))

    return drop
