"""The draft ``drafts/kraft.py`` in Promela, step for step, with crashes and without wrong suspicions."""

from dataclasses import dataclass

from benchmarks.process import ROOT
from benchmarks.promela import CRASHING_NODES, identical_nodes


@dataclass(frozen=True)
class KRaft:
    """An instance of the draft. Links hold ``room`` messages, which must suffice."""

    n: int
    crashes: int
    max_epoch: int = 2
    room: int = 6

    def conclave(self) -> list[str]:
        """Return the arguments of ``conclave run`` that check safety for this instance."""
        parameters = [f"n={self.n}", f"crashes={self.crashes}", f"max_epoch={self.max_epoch}"]
        return [str(ROOT / "benchmarks/drafts/kraft.py"), *parameters, "--property", "uniqueness"]

    def promela(self, per_node: bool = True) -> str:
        """Return the Promela model, which always has a process for each node."""
        sizes = {"N": self.n, "CRASHES": self.crashes, "ROOM": self.room, "MAX_EPOCH": self.max_epoch}
        return identical_nodes(sizes, CRASHING_NODES + _NODE, [_TIMEOUT, "MAY_CRASH -> crash()"], [_RECEIVE])


_TIMEOUT = """alive[me] && role[me] != LEADER && (leader[me] == N || !alive[leader[me]]) && epoch[me] < MAX_EPOCH ->
       unattach(epoch[me] + 1); role[me] = CANDIDATE; voted[me] = me; votes[me] = 1 << me; broadcast(VOTE, epoch[me])"""
_RECEIVE = "LINK({j}, me)?kind,number -> handle({j})"

_NODE = """
mtype = { VOTE, GRANTED, REFUSED, BEGIN_EPOCH };
#define UNATTACHED 0
#define VOTED 1
#define CANDIDATE 2
#define LEADER 3
#define FOLLOWER 4

byte role[N], epoch[N], voted[N] = N, leader[N] = N, votes[N];  /* N: nobody; votes: a bit for each node */

inline unattach(next) { epoch[me] = next; role[me] = UNATTACHED; voted[me] = N; leader[me] = N; votes[me] = 0 }

inline handle(sender) {
  if :: number > epoch[me] -> unattach(number) :: else fi;
  if
  :: kind == VOTE ->
     if
     :: number == epoch[me] && leader[me] == N && (voted[me] == N || voted[me] == sender) ->
        voted[me] = sender; role[me] = VOTED; send(sender, GRANTED, epoch[me])
     :: else -> send(sender, REFUSED, epoch[me])
     fi
  :: kind == GRANTED && number == epoch[me] && role[me] == CANDIDATE ->
     votes[me] = votes[me] | 1 << sender;
     count_bits(votes[me]);
     if
     :: 2 * count > N ->
        for (k : 0 .. N - 1) { assert(!(alive[k] && role[k] == LEADER && epoch[k] == epoch[me])) };
        role[me] = LEADER; leader[me] = me; broadcast(BEGIN_EPOCH, number)
     :: else
     fi
  :: kind == BEGIN_EPOCH && number == epoch[me] -> role[me] = FOLLOWER; leader[me] = sender
  :: else
  fi
}
"""
