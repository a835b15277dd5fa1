"""The models to which the laws apply, by name.

``Lock-7`` is generated from a seed, ``lease,n=2`` is shipped, and ``cases/missed_beats,limit=5`` is in this folder.
"""

import re
from collections.abc import Iterable
from importlib.resources import files
from pathlib import Path
from random import Random

from tests import random_cases
from tests.laws import families
from tests.laws.question import Question

TIMED_FAMILIES = ("Standby", "Jitter", "Bounded", "Probes", "Lock", "Vote", "Lease", "Ranks", "Watchdog")
UNTIMED_FAMILIES = ("Asks", "Bids", "Tickets")
SEEDS = range(30)


def generated(*names: str) -> list[str]:
    return [f"{family}-{seed}" for seed in SEEDS for family in names]


TIMED = [
    *generated(*TIMED_FAMILIES),
    "bully_timed,n=2,crashes=1",
    "bully_timed,n=2,slow_links=1,latency=0",
    "lamport_timed,n=2,crashes=1",
    "ring_timed,n=2,crashes=1",
    "chang_roberts_timed,n=2,crashes=1",
    "raft_timed,n=2,slow_links=0",
    "raft_timed,n=2,slow_links=1",
    "raft_timed,n=3,slow_links=0,crashes=1",
    "randomized_timed,n=2,crashes=1",
]
"""The subjects that have durations."""

UNTIMED = [
    *generated(*UNTIMED_FAMILIES),
    "chang_roberts_tolerant,n=2,crashes=1",
    "echo,n=2",
    "franklin,n=3",
    "garcia_molina,n=2,crashes=1",
    "hirschberg_sinclair,n=3",
    "invitation,n=2",
    "itai_rodeh,n=2",
    "kubernetes,n=2,pauses=1",
    "latch,n=2,party_cuts=1",
    "lease,n=2,drift=1",
    "lock,n=2,crashes=1",
    "patroni,n=2,crashes=1",
    "paxos,n=2",
    "peterson,n=3",
    "plain/bully,n=2,wrong_suspicions=1",
    "plain/chang_roberts,n=3,crashes=1",
    "plain/lamport,n=2",
    "plain/randomized,n=2",
    "plain/ring,n=2,crashes=1",
    "promotion,n=2,crashes=1",
    "raft,n=2",
    "randomized_tolerant,n=2",
    "redlock,n=2,drift=1",
    "ring_tolerant,n=2",
    "sentinel,n=2",
    "zookeeper,n=2",
]

ALL = TIMED + UNTIMED


def chosen(every: Iterable[str], default: str) -> list[str]:
    """The subjects of a law: those that ``default`` names, and with ``--full`` the others, too."""
    others = every if random_cases.is_full else ()
    return list(dict.fromkeys([*default.split(), *others]))


def member(name: str) -> families.Family:
    family, _ = name.split("-")
    return getattr(families, family).draw(Random(name))


def case(name: str) -> Question:
    return Question(Path(__file__).with_name("cases").joinpath(f"{name}.py").read_text(encoding="utf-8"))


def subject(name: str) -> Question:
    if "," not in name:
        return member(name).question

    file, *settings = name.split(",")
    if file.startswith("cases/"):
        source = case(file.removeprefix("cases/")).source
    else:
        source = files("conclave.models").joinpath(f"{file}.py").read_text(encoding="utf-8")
    # A proof for every n is in another file, which no rewriting reaches. The default check does not need it.
    source = re.sub(r"^ +__proof__ = .*", "", source, flags=re.M)
    pairs = (setting.split("=") for setting in settings)
    return Question(source).given(**{parameter: int(value) for parameter, value in pairs})
