"""Finds the suites of a model, among the shipped ones and those next to its file."""

import sys
from collections.abc import Sequence
from pathlib import Path

from conclave.language.model import Model
from conclave.loading.find_model import name_of
from conclave.regression.suites.suite import Configuration, Suite, read_suite, suite_files, suites_in
from conclave.regression.suites.toml_values import read_toml
from conclave.semantics.results.engine_names import EXPLORER


def suites_for(model: type[Model], extra: Sequence[Suite] = ()) -> list[Suite]:
    """Return the model's suites from its folder and from ``extra``, or else the shipped suites of the same name.

    A shipped suite applies only if the model has all its parameters, and those of the suite that bears its name, as a
    version of the shipped model does.
    """
    file = Path(getattr(sys.modules[model.__module__], "__file__", None) or "-").resolve()
    adjacent = [read_suite(path) for path in suites_in(file.parent)]
    elsewhere = [suite for suite in extra if suite.path.parent != file.parent]
    matching = [suite for suite in (*adjacent, *elsewhere) if _refers_to(suite, file, model)]
    if matching:
        return matching

    shipped = [read_suite(path) for path in suite_files() if read_toml(path).get("model") == name_of(model)]
    fitting = [suite for suite in shipped if _has_parameters_of(model, suite)]
    return fitting if any(suite.path.stem == name_of(model) for suite in fitting) else []


def _has_parameters_of(model: type[Model], suite: Suite) -> bool:
    return all(name in model.declared_parameters for config in suite.without_upgrades for name in config.parameters)


def _refers_to(suite: Suite, file: Path, model: type[Model]) -> bool:
    path, _, class_name = suite.model.partition(":")
    return Path(path).resolve() == file and class_name in ("", model.__name__, name_of(model))


def smallest_first(suites: list[Suite], with_large: bool = False) -> list[Configuration]:
    """Return the configurations by number of states; those without one come last."""
    chosen = [config for suite in suites for config in suite.without_upgrades if with_large or not config.large]
    return sorted(chosen, key=lambda config: (config.large, config.engine != EXPLORER, config.sizes.get("states", 0)))
