"""The text that ``conclave new NAME --from ALGORITHM`` writes. Start with ``copy_of``.

A short form leaves out the parameters of exercises, such as ``initiators``. A copy gets them from the mixin of the
shipped model, so that both take the same command. The lines that read them are edited in place: a subclass would
override what the user is about to change.
"""

import re
from pathlib import Path

SHORT_FORMS = Path(__file__).parent.parent / "models" / "plain"

_BEGINNINGS = {
    "rule, when\n": "rule, when\nfrom conclave.models.beginnings import Beginning, Beginnings\n",
    "        leader = self.leader[i]\n        when(": (
        "        when(self.initiators == () or self.rank(i) in self.initiators)\n"
        "        leader = self.leader[i]\n        when("
    ),
    "    def forget(": (
        "    def rank(self, i: int) -> int:\n"
        '        """Return the identity of node ``i``."""\n'
        "        return i if self.identities == () else self.identities[i]\n\n"
        "    def forget("
    ),
}
_ADDS = "  # Beginnings adds beginning=, initiators= and identities=\n"
_LEADER = "    leader = Map(Election.Node, Optional(Election.Node))\n"
_LEADER_AT_FIRST = """\
    leader = Map(
        Election.Node,
        Optional(Election.Node),
        initial=lambda m: None if m.beginning == Beginning.NOBODY else max(m.Node, key=m.rank),
    )
"""

_EXERCISES = {
    "bully": {
        **_BEGINNINGS,
        "(Election):\n": f"(Beginnings, Election):{_ADDS}",
        _LEADER: _LEADER_AT_FIRST,
        "return j > i\n": "return self.rank(j) > self.rank(i)\n",
    },
    "ring": {
        **_BEGINNINGS,
        '(Election, survives=""):\n': f'(Beginnings, Election, survives=""):{_ADDS}',
        _LEADER: _LEADER_AT_FIRST,
        "        return max(j for j in self.Node if j == i or j in message.passed)\n": (
            "        largest = max(self.rank(j) for j in self.Node if j == i or j in message.passed)\n"
            "        return max(j for j in self.Node if self.rank(j) == largest)\n"
        ),
        "any(j > i and": "any(self.rank(j) > self.rank(i) and",
    },
    "chang-roberts": {
        "Permutations, Range, ": "",
        "rule, when\n": "rule, when\nfrom conclave.models.identities import Initiators\n",
        '(Election, survives=""):\n': (
            '(Initiators, Election, survives=""):  # Initiators adds identities= and initiators=\n'
        ),
        "    Identity = Range(1, Election.n + 1)\n\n": "",
        "    identity = Map(Election.Node, Identity, initial=Permutations)  # in every order around the ring\n": (
            "    # Initiators declares identity[i], in every order around the ring unless identities= gives one.\n"
        ),
        "carries=Identity": "carries=Initiators.Identity",
        "when(self.status[i] == Status.NONPARTICIPANT)": (
            "when(self.status[i] == Status.NONPARTICIPANT and self.initiates(i))"
        ),
    },
}
"""For each algorithm with such parameters: pieces of its short form, each with its replacement."""

_ASSUMES = re.compile(r"^    __assumes__ = \{\n.*?^    \}\n\n?", re.DOTALL | re.MULTILINE)
"""These words never cover the methods of a user, so they would only mislead."""


def copy_of(algorithm: str) -> str:
    """Return the source of the short form, with the parameters of exercises."""
    text = (SHORT_FORMS / f"{algorithm.replace('-', '_')}.py").read_text("utf-8")
    for old, new in _EXERCISES.get(algorithm, {}).items():
        assert text.count(old) == 1, f"the short form of {algorithm} must have {old!r} once"
        text = text.replace(old, new)
    return _ASSUMES.sub("", text).replace("`` without its options", "`` in short")
