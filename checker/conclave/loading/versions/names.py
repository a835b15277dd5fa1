"""Loads a rolling upgrade by its name, such as ``v1.4:locks.py -> locks.py``, and gives its parameters their names."""

import atexit
import os
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from functools import cache
from itertools import permutations
from typing import Any

from conclave.base.errors import NAMESAKES, UsageError
from conclave.language.election import Election
from conclave.language.faults.upgrades import RELEASES, releases_of
from conclave.language.model import Model
from conclave.loading.versions.merging import Merge
from conclave.loading.versions.old_tree import Finder, ModelVersion, commit_of, load_version
from conclave.loading.versions.paths import ARROW, LOADED_COMMITS, names_revision, split_revision
from conclave.loading.versions.version import Version


def find_versions(name: str, find_model: Finder) -> type[Model]:
    """Return an upgrade, or the model of a revision.

    Raise ``UsageError`` if a version does not exist, and ``ModelMistake`` if they cannot run together.
    """
    versions = [find_version(part, find_model) for part in name.split(ARROW)]
    return merged(*versions) if len(versions) > 1 else versions[0].model


def find_version(name: str, find_model: Finder) -> ModelVersion:
    """Return a version, which stays loaded for the rest of the process."""
    if not names_revision(name):
        return ModelVersion("", find_model(name))
    revision, path = split_revision(name)
    commit = LOADED_COMMITS[revision, os.path.abspath(path)] = commit_of(revision, path)
    return _of_revision(name, find_model, commit, os.path.abspath(path))


@cache
def _of_revision(name: str, find_model: Finder, commit: str, path: str) -> ModelVersion:
    """The last two arguments tell apart what the name means at different times."""
    stack = ExitStack()
    owner = os.getpid()
    atexit.register(lambda: stack.close() if os.getpid() == owner else None)  # a fork leaves the files to its parent
    return stack.enter_context(load_version(name, find_model))


@cache
def merged(*versions: ModelVersion) -> type[Election]:
    if not 2 <= len(versions) <= len(RELEASES):
        raise UsageError(f"an upgrade has from 2 to {len(RELEASES)} versions, not {len(versions)}")
    models: list[Any] = [version.model for version in versions]
    merge = Merge([*map(Version, models, releases_of(len(versions)))])
    files = {file for version in merge.versions for file in version.files}
    NAMESAKES.update(one for one, other in permutations(files, 2) if os.path.basename(one) == os.path.basename(other))
    return merge.model


def upgrade_parameters[T](model: type[Model], shared: Mapping[str, T], own: Sequence[Mapping[str, T]]) -> dict[str, T]:
    """Return the parameters of an upgrade from those for all versions, and those for each. Raise ``UsageError``."""
    merge: Merge = vars(model)["__merge__"]
    values = dict(shared)
    for version, given in zip(merge.versions, own, strict=True):
        for name in given.keys() - {*version.parameters}:
            if name in model.declared_parameters and name in version.model.declared_parameters:
                remedy = "give it to both" + "; the model raft-members adds and removes nodes" * (name == "n")
                raise UsageError(f"{name} belongs to the environment, which the versions share: {remedy}")
            raise UsageError(f"the {version.release} version has no parameter {name}")
        chosen = {name: value for name, value in {**shared, **given}.items() if name in version.parameters}
        values |= {merge.parameter(version, name): value for name, value in chosen.items()}
    _require_one_environment(merge, values)
    return values


def _require_one_environment(merge: Merge, given: Mapping[str, object]) -> None:
    newest = merge.versions[-1]
    for version in merge.versions[:-1]:
        for name, parameter in version.model.declared_parameters.items():
            other = newest.model.declared_parameters.get(name, parameter)
            if version.is_of_environment(name) and name not in given and parameter.default != other.default:
                values = " and ".join(one.show(one.default) for one in (parameter, other))
                raise UsageError(f"the versions share {name}, but its defaults are {values}: give {name}=...")
