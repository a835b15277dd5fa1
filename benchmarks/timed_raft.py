"""The draft ``drafts/timed_raft.py`` in Promela, with discrete time, crashes, and links that are never slow."""

from dataclasses import dataclass

from benchmarks.process import ROOT
from benchmarks.promela import CRASHING_NODES, identical_nodes, process


@dataclass(frozen=True)
class TimedRaft:
    """An instance of the draft. Links hold ``room`` messages, which must suffice."""

    n: int
    crashes: int
    max_term: int = 2
    room: int = 3

    def conclave(self) -> list[str]:
        """Return the arguments of ``conclave run`` that check safety for this instance."""
        parameters = [f"n={self.n}", f"crashes={self.crashes}", f"max_term={self.max_term}", "slow_links=0"]
        return [str(ROOT / "benchmarks/drafts/timed_raft.py"), *parameters, "--property", "uniqueness"]

    def promela(self, per_node: bool = True) -> str:
        """Return the Promela model, which always has a process for each node, and one for the clock."""
        sizes = {"N": self.n, "CRASHES": self.crashes, "ROOM": self.room, "MAX_TERM": self.max_term}
        nodes = identical_nodes(sizes, CRASHING_NODES + _NODE, [_CAMPAIGN, _HEARTBEAT, _CRASH], [_RECEIVE])

        is_waiting = " || ".join(f"RUNS({i})" for i in range(self.n))
        is_nothing_due = [f"waited[{i}] < LONGEST({i})" for i in range(self.n)]
        is_nothing_due += [f"len(links[{k}]) == 0" for k in range(self.n**2)]
        return nodes + process("clock", [f"({is_waiting}) && {' && '.join(is_nothing_due)} -> tick()"])


_CAMPAIGN = """!leads[me] && waited[me] >= 3 ->
       term[me]++; has_voted[me] = true; votes[me] = 1 << me; waited[me] = 0; broadcast(REQUEST, term[me])"""
_HEARTBEAT = "leads[me] && waited[me] == 1 -> waited[me] = 0; broadcast(HEARTBEAT, term[me])"
_CRASH = "MAY_CRASH -> votes[me] = 0; leads[me] = false; waited[me] = 0; crash()"
_RECEIVE = "LINK({j}, me)?kind,number -> handle({j})"

_NODE = """
mtype = { REQUEST, VOTE, HEARTBEAT };
byte term[N], votes[N];  /* votes: a bit for each node */
bool has_voted[N], leads[N];

/* At most one timer of a node runs, so both share a clock. That of a stopped timer is 0. */
byte waited[N];
#define RUNS(i) (alive[i] && (leads[i] || term[i] < MAX_TERM))
#define LONGEST(i) (leads[i] -> 1 : 6)

inline tick() { for (k : 0 .. N - 1) { waited[k] = waited[k] + RUNS(k) }; skip }

inline handle(sender) {
  if
  :: number > term[me] ->
     if :: leads[me] || number == MAX_TERM -> waited[me] = 0 :: else fi;
     term[me] = number; has_voted[me] = false; votes[me] = 0; leads[me] = false
  :: else
  fi;
  if
  :: number == term[me] && kind == REQUEST && !has_voted[me] ->
     has_voted[me] = true; waited[me] = 0; send(sender, VOTE, number)
  :: number == term[me] && kind == VOTE && votes[me] ->
     votes[me] = votes[me] | 1 << sender;
     count_bits(votes[me]);
     if
     :: 2 * count > N ->
        for (k : 0 .. N - 1) { assert(!(leads[k] && term[k] == number)) };
        votes[me] = 0; leads[me] = true; waited[me] = 0; broadcast(HEARTBEAT, number)
     :: else
     fi
  :: number == term[me] && kind == HEARTBEAT -> votes[me] = 0; waited[me] = 0
  :: else
  fi
}
"""
