"""The JavaScript library liferaft 1.0.0, unmodified, behind the adapter in ``adapter.js``.

It needs Node.js and npm. The library elects two leaders in one term in two ways:
a restart loses a node's vote, and a candidate counts a duplicated vote twice.

    conclave run ./check_liferaft.py n=3 crashes=1 restarts=1
    conclave run ./check_liferaft.py n=5 duplicates=1
"""

from conclave import Executable, Param


class Liferaft(Executable):
    """A member of a cluster that uses liferaft."""

    build = "test -d node_modules/liferaft || npm install --ignore-scripts --no-package-lock"
    command = ("node", "adapter.js")
    needs_majority = True
    claims = ("uniqueness",)

    terms = Param(1, "the last term of an exhaustive search")

    def is_within(self):
        return self.term <= self.terms
