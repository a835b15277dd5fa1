"""Corrections to shipped models since a release, which invalidate recorded suites and checkpoints.

Shipped models are a public interface, so more faithful behavior is added behind a parameter. Only a model that gave a
wrong verdict is changed in place, and that change is listed here.
"""

from dataclasses import dataclass

from conclave.language.model import Model


@dataclass(frozen=True)
class Correction:
    """A correction to a shipped model.

    model: the name of the class.
    after: the commit of the last release without the correction.
    description: the corrected behavior.
    """

    model: str
    after: str
    description: str
    changes_steps: bool = True
    """False if only verdicts differ. The states are then the same, and checkpoints remain valid."""
    assumptions: tuple[str, ...] = ()
    """What the new steps add to the ``limits`` of a suite. They make no recorded proof weaker."""

    @property
    def version(self) -> str:
        """The first version with the correction."""
        return _NEXT_VERSION[self.after]

    def __str__(self) -> str:
        return (
            f"the shipped model {self.model} was corrected in version {self.version}: {self.description}. "
            "A suite that was recorded before that has to be recorded again."
        )


_NEXT_VERSION = {"2360ba6": "0.2.0", "8c74324": "0.3.0", "380a40f": "0.4.0", "098c56d7": "0.13.0", "f003f40": "0.15.0"}
_NO_PROGRESS = "a temporal property is unknown if a bound ends the runs before they reach its goal"

CORRECTIONS = (
    Correction(
        "Kubernetes",
        "2360ba6",
        "a holder takes its own lease back without waiting, and its first renewal is due at once",
    ),
    Correction("Raft", "2360ba6", "a hand-over passes the lease, and a node that is down begins no election"),
    Correction(
        "Zookeeper", "2360ba6", "a server joins a majority of its round also if the followers name different epochs"
    ),
    Correction(
        "RaftMembers",
        "8c74324",
        f"the cluster need not elect a leader while no majority of its members is up, and {_NO_PROGRESS}",
        changes_steps=False,
    ),
    Correction("Raft", "8c74324", _NO_PROGRESS, changes_steps=False),
    Correction("Lease", "8c74324", _NO_PROGRESS, changes_steps=False),
    Correction(
        "RaftMembers",
        "380a40f",
        "a node that has missed a committed change of the members does not excuse the cluster from electing a leader",
        changes_steps=False,
    ),
    Correction(
        "ClientGo",
        "098c56d7",
        "the lease and the timestamps count in whole seconds, the first poll is immediate, a paused leader keeps "
        "leading, and the settings that client-go or the API server rejects are refused",
        assumptions=("prompt poll_at_once", "reads party_is_cut in poll_at_once"),
    ),
    Correction("ReadLease", "098c56d7", "a follower waits 9 to 19 s by default, as in TiKV, and not 10 to 20 s"),
    Correction(
        "PatroniTimed",
        "f003f40",
        "a late answer of etcd delays the watchdog's keepalive, the member key may need a renewal of its own, and "
        "overrun has no default",
    ),
)


def corrections_of(model: type[Model]) -> list[Correction]:
    shipped = {base.__name__ for base in model.__mro__ if base.__module__.startswith("conclave.models.")}
    return [correction for correction in CORRECTIONS if correction.model in shipped]
