"""Ties the revisions in the name of a saved run's model to their commits, since ``HEAD`` and branches move on."""

import os
from collections.abc import Mapping
from contextlib import suppress

from conclave.base.errors import UsageError
from conclave.loading.versions.paths import ARROW, LOADED_COMMITS, split_revision

_SHORT_COMMIT = 12


def with_commits(name: str) -> tuple[str, dict[str, str]]:
    """Return a name with the commits from which its versions were loaded, and what the user has called each."""
    versions = []
    revisions = {}
    for version in name.split(ARROW):
        revision, path = split_revision(version)
        commit = LOADED_COMMITS.get((revision, os.path.abspath(path))) if revision else None
        versions.append(f"{commit}:{path}" if commit else version)
        if commit:
            revisions[commit] = revision
    return ARROW.join(versions), revisions


def with_revisions(name: str, revisions: Mapping[str, str]) -> str:
    """Return a name with the user's word for each commit, if that still means it, or else with a short hash."""

    def readable(version: str) -> str:
        commit, path = split_revision(version)
        if commit in revisions:
            from conclave.loading.versions.old_tree import commit_of

            for revision in (revisions[commit], commit[:_SHORT_COMMIT]):
                with suppress(UsageError):  # loading the model reports it
                    if commit_of(revision, path) == commit:
                        return f"{revision}:{path}"
        return version

    return ARROW.join(map(readable, name.split(ARROW)))
