"""The suites that are about a model: shipped ones, and those that stand beside its file."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path

from conclave.checking.find_model import name_of
from conclave.checking.suites.suite import Configuration, Suite, read_suite, suite_files, suites_in
from conclave.language.model import Model


def suites_about(model: type[Model], others: Sequence[Suite] = ()) -> list[Suite]:
    """Those beside its file and among the others, or else those that are shipped for a model of this name.

    The latter are for versions of the shipped model alone, which have all parameters that they name.
    """
    file = Path(getattr(sys.modules[model.__module__], "__file__", None) or "-").resolve()
    beside = [read_suite(path) for path in suites_in(file.parent)]
    own = [
        suite
        for suite in (*beside, *(one for one in others if one.path.parent != file.parent))
        if _names(suite, file, model)
    ]
    if own:
        return own
    shipped = [suite for suite in map(read_suite, suite_files()) if suite.model == name_of(model)]
    named = {name for suite in shipped for one in suite.configurations for name in one.parameters}
    return shipped if named <= model.declared_parameters.keys() else []


def _names(suite: Suite, file: Path, model: type[Model]) -> bool:
    path, _, title = suite.model.partition(":")
    return Path(path).resolve() == file and title in ("", model.__name__, name_of(model))


def quickest_first(suites: list[Suite]) -> list[Configuration]:
    """Their configurations that are not large, in order of their recorded sizes."""
    small = [one for suite in suites for one in suite.configurations if not one.large]
    return sorted(small, key=lambda one: one.sizes.get("states", 0))
