"""The recorded configurations of a shipped model, and the checks that its page shows and recommends."""

import shlex
from dataclasses import dataclass, replace
from functools import cache
from typing import Any

from conclave.base.commands import command_line
from conclave.command.manual.gallery_relatives import PLAIN, family_of, mistakes, shipped
from conclave.language.faults.survived import survived_faults
from conclave.regression.suites.suite import Configuration, read_suite, suite_files
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.verdict import Outcome

_BASIC = {"n", "crashes"}
_NODES = 3
_FEW_STATES = 10_000
_MANY_STATES = 50_000


@dataclass(frozen=True)
class RunArguments:
    """The arguments of a ``conclave run``. Without ``properties``, it asks what that command asks by default."""

    name: str
    parameters: tuple[str, ...] = ()
    properties: tuple[str, ...] = ()

    @property
    def configuration(self) -> str:
        return shlex.join([self.name, *self.parameters])

    @property
    def command(self) -> str:
        options = (word for name in self.properties for word in ("--property", name))
        return command_line("run", self.name, *self.parameters, *options)


@cache
def configurations_of(name: str) -> list[Configuration]:
    """Return the configurations of all suites of a model. The name of a suite begins with that of its model."""
    files = sorted((file for file in suite_files() if file.stem.startswith(name)), key=lambda file: file.stem)
    return [one for suite in map(read_suite, files) if suite.model == name for one in suite.configurations]


def first_question_of(name: str) -> RunArguments:
    """Return a quick check of a model: the plainest in its suites. A mistake brings its own parameters."""
    if name in mistakes():
        return RunArguments(name)
    recorded = configurations_of(family_of(name) if name.startswith(PLAIN) else name)
    quick = [one for one in recorded if one.engine in (EXPLORER, AUTO) and _is_small(one)]
    if not quick:
        return RunArguments(name)
    chosen = min(quick, key=_complexity)
    return RunArguments(name, parameters_of(chosen), chosen.only)


def recommended_question_of(name: str) -> RunArguments:
    """Return the check to try first: that of ``first_question_of``, with the faults that the model should survive."""
    first = first_question_of(name)
    faults = None if name in mistakes() else survived_faults(shipped()[name])
    if not faults:
        return first
    settings = dict(parameter.split("=", 1) for parameter in first.parameters)
    if "crashes" not in faults:  # the model need not survive a crash together with its faults
        settings.pop("crashes", None)
    return replace(first, parameters=tuple(f"{key}={value}" for key, value in (settings | faults).items()))


def _is_small(configuration: Configuration) -> bool:
    """A suite also calls a configuration large only to keep its own check short."""
    return not configuration.large or 0 < configuration.sizes.get("states", 0) <= _FEW_STATES


def _complexity(configuration: Configuration) -> tuple[int, ...]:
    """Prefer a model that works, with its defaults, in a small search, with three nodes, of which one may crash."""
    parameters = configuration.parameters
    nodes = parameters.get("n", _NODES)
    states = configuration.sizes.get("states", 0)
    fails = Outcome.VIOLATED in configuration.expect.values()
    return (
        nodes < 2,
        fails,
        states > _MANY_STATES,
        len(parameters.keys() - _BASIC),
        abs(nodes - _NODES),
        not fails and parameters.get("crashes") != 1,
        states,
    )


def parameters_of(configuration: Configuration) -> tuple[str, ...]:
    """Return the parameters of a configuration as arguments of ``conclave run``."""
    return tuple(f"{name}={_as_argument(value)}" for name, value in configuration.parameters.items())


def _as_argument(value: Any) -> str:
    if isinstance(value, list):
        return ",".join(map(_as_argument, value))
    return str(value).lower() if isinstance(value, bool) else str(value)
