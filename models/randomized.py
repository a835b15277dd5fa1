"""The randomized election with its proofs. Read ``plain/randomized.py`` first: it has the algorithm.

The algorithm is folklore; symmetry breaking by coin tosses goes back to A. Itai and M. Rodeh, *Symmetry breaking in
distributed networks*, FOCS 1981. All nodes know the outcome of a round, so no announcement is needed.

Nodes are symmetric, and tell each other apart only by their links. A node can be at most one round ahead of another,
since each round needs a number from every node. So messages carry their round modulo ``rounds`` (two suffice), and a
number of the next round waits on its link until the receiver reaches that round.

The algorithm assumes no crashes, loss or duplication. Messages may be reordered. Then

* there is at most one leader, and all nodes agree on it when the election ends;
* the election ends with probability 1, but not in every run, since ties may repeat forever. A round decides with
  probability n · Σ ((v - 1) / K)^(n - 1) / K over v = 1, ..., K, where K is ``numbers``: 1/2 for n = K = 2, 3/8 for n =
  3, K = 2.

Without the assumptions,

* a crash or a lost message makes the nodes wait forever for a number. A crashed leader is not replaced, and the others
  keep following it;
* a restarted node chooses again in a round in which others have counted its first number. With three or more numbers
  there may be two leaders;
* with ``rounds=2``, a duplicate is mistaken for a number of the next round and blocks the link. With reordering it may
  be counted in the round after that, which can yield two leaders. ``rounds=3`` identifies old duplicates on FIFO links.
  With reordering a duplicate may be of any age, so no bounded round number suffices.
"""

from conclave import Election, Network
from conclave.models.plain.randomized import PlainRandomized
from conclave.models.plain.randomized import Status as Status
from conclave.specs.proofs import ProofIn


class Randomized(PlainRandomized):
    """All nodes choose random numbers and send them; the highest leads, and after a tie all choose again."""

    net = Network(
        Election.Node,
        carries=PlainRandomized.Draw,
        order=Election.order,
        capacity=lambda m: 2 + max(m.restarts, 0) + max(m.duplicates, 0),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    # Uniqueness for every n: specs/proofs/randomized.py
    __proof__ = ProofIn("randomized", globals())
