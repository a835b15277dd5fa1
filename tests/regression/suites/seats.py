"""A family of small elections, in which each field changes one thing that a suite is meant to guard."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

GUARDS = {
    "free seat": "not any(self.leads[j] for j in self.Node)",
    "any time": "not self.leads[i]",
    "late terms": "not self.leads[i] and (self.term > 8 or not any(self.leads[j] for j in self.Node))",
    "fourth node": "not self.leads[i] and (i == 3 or not any(self.leads[j] for j in self.Node))",
    "never": "self.leads[i] and not self.leads[i]",
}

BOUNDS = {
    "literal": ("", "", "within(self.term < {top})"),
    "parameter": ("", "terms = Param({top})", "within(self.term < self.terms)"),
    "derived": ("", "one = Param(1)\n    last = one + {top} - 1", "within(self.term < self.last)"),
    "type": ("", "Term = Range({top})", "within(self.term < len(self.Term))"),
    "largest": ("", "Term = Range({top})", "within(self.term <= max(self.Term))"),
    "constant": ("TOP = {top}", "", "within(self.term < TOP)"),
    "set": ("EARLY = frozenset(range({top}))", "", "within(self.term < len(EARLY))"),
    "nested": ("class Limits:\n    class Terms:\n        top = {top}", "", "within(self.term < Limits.Terms.top)"),
    "imported": ("from limit import top", "", "within(self.term < top())"),
    "default": ("def top(most={top}):\n    return most", "", "within(self.term < top())"),
    "budget": ("", "left = Var(Range(4), initial={top})", "within(self.term < self.left)"),
    "branch": ("", "", "if self.term >= {top}:\n            within(self.term < 0)"),
}
"""What a module, its class and its rule say to bound the terms."""

_SOURCE = """from conclave import *
{module}

class Seat(Election):
    claims = {claims}
    n = Param({nodes})
    crashes = Param({crashes})
    restarts = Param({crashes})
    {declaration}

    term = Var(int)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node, fair={fair!r})
    def take(self, i):
        when({guard})
        self.leads[{key}] = True

    @rule
    def next_term(self):
        {bound}
        self.term += 1

    def wake(self, i):
        self.leads[i] = {wakes_as_leader}

    def is_leader(self, i):
        return {leader}
"""


@dataclass(frozen=True)
class Seat:
    """``bound``: a key of ``BOUNDS``, or "" if a guard ends the terms."""

    claims: tuple[str, ...] = ("uniqueness", "termination")
    guard: str = "free seat"
    bound: str = ""
    top: int = 3
    nodes: int = 2
    crashes: int = 0
    is_fair: bool = True
    can_lead: bool = True
    has_error: bool = False
    wakes_as_leader: bool = False

    def write(self, file: Path) -> None:
        parts = BOUNDS.get(self.bound, ("", "", "when(self.term < {top})"))
        module, declaration, bound = (part.format(top=self.top) for part in parts)
        file.with_name("limit.py").write_text(f"def top():\n    return {self.top}\n")
        text = _SOURCE.format(
            module=module,
            declaration=declaration,
            bound=bound,
            claims=self.claims,
            nodes=self.nodes,
            crashes=self.crashes,
            fair="weak" if self.is_fair else None,
            guard=GUARDS[self.guard],
            key="i + self.n" if self.has_error else "i",
            wakes_as_leader=self.wakes_as_leader,
            leader="self.leads[i]" if self.can_lead else "False",
        )
        file.write_text(text)
