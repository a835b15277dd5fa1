"""Small elections and locks as a new user writes them, without lemmas. Each has a wrong variant."""

from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Draft:
    """A model whose leader is unique, unless it gets the parameters ``mistake`` and has ``nodes`` nodes."""

    name: str
    mistake: str
    nodes: int = 3

    @property
    def path(self) -> Path:
        return Path(__file__).with_name(f"{self.name}.py")


DRAFTS = (
    Draft("vote", "stale=true"),
    Draft("tally", "duplicates=1", nodes=5),
    Draft("baton", "equal=true duplicates=1"),
    Draft("once", "half=true", nodes=2),
    Draft("ballots", "disk=false crashes=1 restarts=1"),
    Draft("masters", "again=true"),
    Draft("lend", "keeps=true", nodes=2),
    Draft("coordinator", "impatient=true"),
    Draft("token_ring", "duplicates=1"),
    Draft("ricart", "ties=false"),
    Draft("highest", "sleepy=true"),
    Draft("swap", "blind=true"),
    Draft("tickets", "skips=true"),
    Draft("naimi", "copies=true"),
    Draft("veto", "withdraws=false"),
    Draft("arbiter", "disk=false crashes=1 restarts=1"),
    Draft("open_ballot", "fickle=true"),
    Draft("discovery", "binding=false"),
    Draft("forks", "generous=true"),
    Draft("learners", "all_answer=true", nodes=4),
)
"""The prover is tuned to these."""

UNSEEN = (
    Draft("bakery", "polite=false"),
    Draft("burns", "rechecks=false"),
    Draft("mcs", "spins=false"),
    Draft("suzuki", "hasty=true"),
    Draft("extinction", "late=true"),
    Draft("lelann", "late=true"),
    Draft("registers", "overwrites=true"),
    Draft("splitter", "rereads=false"),
)
"""Textbook algorithms that measure how well it generalizes. If you fit the prover to one, move that to ``DRAFTS``."""
