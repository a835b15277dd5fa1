"""The variables and expressions that the reader of a trace wants to see."""

import re
from dataclasses import dataclass

USUAL = "*"
"""Stands for the variables that appear without a choice."""


@dataclass(frozen=True)
class UserExpression:
    """``text`` is what the user has typed. ``source`` is how a method would spell it: ``self.total() + self.x``."""

    text: str
    source: str


@dataclass(frozen=True)
class VariableChoice:
    """If ``shown`` has names, only these variables appear. Those in ``hidden`` never do.

    ``shown`` has the texts of the ``expressions``, too, so an expression alone replaces the variables.
    """

    shown: frozenset[str] = frozenset()
    hidden: frozenset[str] = frozenset()
    expressions: tuple[UserExpression, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.shown or self.hidden)

    def shows(self, path: str, by_default: bool = True) -> bool:
        """Return whether a variable appears. The path of an actor's, such as ``lease.owner``, has several names."""
        names = names_in_path(path)
        if names & self.hidden:
            return False
        return bool(names & self.shown) or (by_default and (not self.shown or USUAL in self.shown))


ALL_VARIABLES = VariableChoice()


def names_in_path(path: str) -> set[str]:
    """Return ``peers``, ``term`` and ``peers.term`` for ``peers[1].term``."""
    plain = re.sub(r"\[.*?\]", "", path)
    return {plain, *plain.split(".")}
