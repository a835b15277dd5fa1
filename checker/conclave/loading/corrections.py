"""Corrections to shipped models, each with the migration of the suites and saved runs of earlier versions.

Shipped models are a public interface, so more faithful behavior is added behind a parameter. Only a model that gave a
wrong verdict is changed in place. To do that, add a ``Correction`` to ``CORRECTIONS``, and name it in the changelog.
``tests/released/test_every_model.py`` fails until its fields migrate the stored files of the model.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.base.version import version_key
from conclave.language.classes.bytecode import is_user_class
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_table


@dataclass(frozen=True)
class Correction:
    """A correction to a shipped model.

    model: the name of the class.
    version: the first version with the correction.
    description: the corrected behavior.
    """

    model: str
    version: str
    description: str
    changes_steps: bool = True
    """False if only verdicts differ. The states are then the same, and checkpoints remain valid."""
    assumptions: tuple[str, ...] = ()
    """What the new steps add to the ``limits`` of a suite. They make no recorded proof weaker."""
    former_defaults: Mapping[str, Any] = field(default_factory=dict, compare=False)
    """What an earlier file means if it leaves out a parameter, in the form of a suite's ``parameters``."""
    former_defaults_in_upgrades: Mapping[str, Any] = field(default_factory=dict, compare=False)
    """Likewise for the parameters that matter only if the nodes run different versions."""
    moved_rules: tuple[str, ...] = ()
    """The rules that are new, gone, or due at other times. The replay of an earlier run places their steps anew."""

    def __str__(self) -> str:
        return f"the shipped model {self.model} was corrected in version {self.version}: {self.description}"


_NO_PROGRESS = "a temporal property is unknown if a bound ends the runs before they reach its goal"

CORRECTIONS = (
    Correction(
        "Kubernetes",
        "0.2.0",
        "a holder takes its own lease back without waiting, and its first renewal is due at once",
    ),
    Correction("Raft", "0.2.0", "a hand-over passes the lease, and a node that is down begins no election"),
    Correction(
        "Zookeeper", "0.2.0", "a server joins a majority of its round also if the followers name different epochs"
    ),
    Correction(
        "RaftMembers",
        "0.3.0",
        f"the cluster need not elect a leader while no majority of its members is up, and {_NO_PROGRESS}",
        changes_steps=False,
    ),
    Correction("Raft", "0.3.0", _NO_PROGRESS, changes_steps=False),
    Correction("Lease", "0.3.0", _NO_PROGRESS, changes_steps=False),
    Correction(
        "RaftMembers",
        "0.4.0",
        "a node that has missed a committed change of the members does not excuse the cluster from electing a leader",
        changes_steps=False,
    ),
    Correction(
        "ClientGo",
        "0.13.0",
        "the lease and the timestamps count in whole seconds, the first poll is immediate, a paused leader keeps "
        "leading, and the settings that client-go or the API server rejects are refused",
        assumptions=("prompt poll_at_once", "reads party_is_cut in poll_at_once"),
        moved_rules=("poll_at_once",),
    ),
    Correction("ReadLease", "0.13.0", "a follower waits 9 to 19 s by default, as in TiKV, and not 10 to 20 s"),
    Correction(
        "PatroniTimed",
        "0.15.0",
        "a late answer of etcd delays the watchdog's keepalive, the member key may need a renewal of its own, and "
        "overrun has no default",
        former_defaults={"overrun": 0},
        moved_rules=("call_is_late", "feed_watchdog", "end_loop", "begin_loop"),
    ),
    Correction(
        "ClientGo",
        "0.17.0",
        "during an upgrade, a candidate waits for the lease in the record, and not for its own",
        former_defaults_in_upgrades={"own_lease": True},
    ),
)


def corrections_of(model: type[Model], since: str = "") -> list[Correction]:
    """Return those that the version ``since`` lacked; by default, all."""
    shipped = {base.__name__ for base in model.__mro__ if base.__module__.startswith("conclave.models.")}
    return [fix for fix in CORRECTIONS if fix.model in shipped and version_key(since) < version_key(fix.version)]


def former_defaults(model: type[Model], table: Mapping[str, Any], since: str) -> dict[str, Any]:
    """Return the parameters that a file's ``table`` needs in addition, to mean what it meant in version ``since``."""
    if merge := vars(model).get("__merge__"):
        return {
            merge.parameter(version, name): value
            for version in merge.versions
            for fix in reversed(corrections_of(version.model, since))
            for name, value in fix.former_defaults_in_upgrades.items()
            if name in version.parameters and table.keys().isdisjoint([name, merge.parameter(version, name)])
        }
    fixes = reversed(corrections_of(model, since))  # the earliest has the default that the file knew
    own = {name for base in model.__mro__ if is_user_class(base) for name in vars(base)}
    former = {name: value for fix in fixes for name, value in fix.former_defaults.items()}
    former = {name: value for name, value in former.items() if name not in table and name not in own}
    return {name: value for name, value in former.items() if _matters(name, model, {**former, **table})}


def _matters(name: str, model: type[Model], table: Mapping[str, Any]) -> bool:
    """A delay without a default counts as 0. If the model does not ask for it, a file is not made to assume it."""
    try:
        values = parameters_from_table(model, table)
        former = values.pop(name)
        return bool(instantiate(model, values).parameters[name] != former)
    except ConclaveError:
        return True
