"""Base class of the parsers that produce steps of ``models/raft.py``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from conclave.language.network import Order
from conclave.language.params import UNLIMITED
from conclave.systems.logs.event import Event
from conclave.systems.logs.event_parser import EventParser

RAFT: Mapping[str, Any] = {"lease": False, "check_quorum": True, "order": Order.ANY, "losses": UNLIMITED}
"""The parameters of the model for all these formats. No log shows when a lease expires, so the model has none."""

RULES = {"VOTE": "on_request", "PRE_VOTE": "on_request", "APP": "on_leader"}
"""The rule that receives each kind of message; ``on_answer`` receives all other kinds."""


class RaftParser(EventParser):
    def __init__(self, name: str, names: Sequence[str]) -> None:
        super().__init__(name)
        self.names = names
        self.role = ""
        self.leader: str | None = None
        self.candidacy_term = 0
        """The last term in which the member was a candidate."""
        self.first_term: int | None = None
        """Up to this term, the member may have sent messages that its log does not show."""
        self.heard: list[tuple[Event, int]] = []
        """All messages that the member received, each with the term of its sender."""

    def receive(self, sender: str | None, kind: str, term: int, unlogged: bool = False) -> Event:
        """Begin a step that receives a message. A pre-vote carries the term after that of its sender."""
        event = self.begin(RULES.get(kind, "on_answer"), sender, {"kind": kind, "term": term}, unlogged=unlogged)
        self.heard.append((event, term - kind.startswith("PRE_")))
        return event

    def hear_term(self, term: int, sender: str | None = None) -> Event:
        """Begin a step in which the member learns of a later term, from any other member if no line names one."""
        sender = sender or next((name for name in self.names if name != self.name), self.name)
        self.term, self.role = term, "FOLLOWER"
        return self.receive(sender, "APP_RESP", term, unlogged=True)

    def time_out(self, **extra: Any) -> Event:
        """Begin a step in which the member times out, which makes a leader step down."""
        return self.begin("early_timeout", message=None, **extra)
