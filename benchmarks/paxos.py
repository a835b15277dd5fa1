"""Paxos without faults in Promela, step for step as in ``models/paxos.py``.

Rounds are a ``Counter``, and the Promela normalizes them as Conclave does: after each step it shifts all rounds,
including those in votes and messages, until the lowest is 0. It takes no step that puts a round more than ``spread``
ahead.
"""

from dataclasses import dataclass

from benchmarks.promela import processes


@dataclass(frozen=True)
class Paxos:
    """An instance with at least two nodes. A link holds ``room`` messages and loses any more."""

    n: int
    proposers: int
    spread: int = 2
    room: int = 4

    def conclave(self) -> list[str]:
        """Return the arguments of ``conclave run`` that check safety for this instance."""
        parameters = [f"n={self.n}", f"proposers={self.proposers}", f"spread={self.spread}", f"room={self.room}"]
        return ["paxos", *parameters, "--property", "one_value"]

    def promela(self, per_node: bool = False) -> str:
        """Return the Promela model. Nothing is local or exclusive, since any step may normalize all rounds."""
        nodes = range(self.n)
        proposers = range(self.proposers)
        links = [(i, j) for i in nodes for j in nodes if i != j and min(i, j) in proposers]
        steps: list[list[str]] = [[] for _ in nodes]
        for i in proposers:
            no_request = [f"!q{i}{j}??[{kind},_,_,_]" for j in nodes if j != i for kind in ("PREPARE", "ACCEPT")]
            no_reply = [f"!q{j}{i}??[{kind},_,_,_]" for j in nodes if j != i for kind in ("PROMISE", "ACCEPTED")]
            in_bounds = f"(round[{i}] < {self.spread} || !({self._has_round_0(links, i)}))"  # latest[i] is reset
            guard = " && ".join([f"phase[{i}] != DONE", *no_request, *no_reply, in_bounds])
            steps[i].append(f"{guard} -> prepare({i}); {self._broadcast(i, 'PREPARE', '0')}; lower()")
        for j, i in links:
            branches = ""
            if j in proposers:
                branches += f" :: kind == PREPARE || kind == ACCEPT -> on_request({i}, {j}, q{i}{j})"
            if i in proposers:
                accept = self._broadcast(i, "ACCEPT", "data")
                branches += f" :: kind == PROMISE -> on_promise({i}, {j}); if :: has_won -> {accept} :: else fi"
                branches += f" :: kind == ACCEPTED -> on_vote({i}, {j})"
            steps[i].append(f"q{j}{i}?kind,r,when,data -> if{branches} fi; lower()")
        channels = "".join(f"chan q{i}{j} = [{self.room}] of {{ byte, byte, byte, byte }};\n" for i, j in links)
        normalize = f"""inline lower() {{
  do
  :: {self._has_round_0(links, None)} -> break
  :: else ->
     for (k : 0 .. N - 1) {{
       round[k]--; vote_when[k] = LOWERED(vote_when[k]); latest_when[k] = LOWERED(latest_when[k])
     }};
     {"; ".join(f"lower_in(q{i}{j})" for i, j in links)}
  od; skip
}}
"""
        sizes = f"#define N {self.n}\n#define P {self.proposers}\n#define ROOM {self.room}\n"
        return sizes + channels + _NODES + normalize + processes(steps, per_node)

    def _broadcast(self, i: int, kind: str, data: str) -> str:
        return "; ".join(f"tell(q{i}{j}, {kind}, round[{i}], 0, {data})" for j in range(self.n) if j != i)

    def _has_round_0(self, links: list[tuple[int, int]], without_latest_of: int | None) -> str:
        tests = [f"round[{i}] == 0 || vote_when[{i}] == 1" for i in range(self.n)]
        tests += [f"latest_when[{i}] == 1" for i in range(self.proposers) if i != without_latest_of]
        tests += [f"q{i}{j}??[_,0,_,_] || q{i}{j}??[_,_,1,_]" for i, j in links]
        return " || ".join(tests)


_NODES = """
mtype = { PREPARE, PROMISE, ACCEPT, ACCEPTED };
#define IDLE 0
#define PREPARING 1
#define PROPOSING 2
#define DONE 3

/* A vote is two numbers: its round + 1 (0: no vote), and its proposer * P + its value.
   A message is its kind, its round, and a vote or, in the last field, a value. */
byte round[N], promised[N];  /* promised: the proposer + 1; 0: no promise */
byte vote_when[N], vote[N], latest_when[N], latest[N];
byte phase[N], answers[N], chosen;  /* answers and chosen: a bit for each node or value */
hidden byte kind, r, when, data, k, count, has_won;

#define LOWERED(w) (w > 0 -> w - 1 : 0)
#define IS_OWN(i, proposer) (r == round[i] && promised[i] == proposer + 1)
#define IS_ABOVE(i, proposer) (promised[i] == 0 || round[i] < r || (round[i] == r && promised[i] <= proposer))

inline tell(link, a, b, c, d) { if :: len(link) < ROOM -> link!a,b,c,d :: else fi }

inline lower_in(link) {
  k = len(link);
  do :: k > 0 -> link?kind,r,when,data; link!kind,r - 1,LOWERED(when),data; k-- :: else -> break od
}

inline enter(i, next) { phase[i] = next; answers[i] = 0; latest_when[i] = 0; latest[i] = 0 }

inline note(i, j) {
  answers[i] = answers[i] | 1 << j;
  count = 0;
  for (k : 0 .. N - 1) { count = count + (answers[i] >> k & 1) };
  has_won = 2 * count > N
}

inline prepare(i) {
  round[i]++; promised[i] = i + 1; phase[i] = PREPARING;
  answers[i] = 1 << i; latest_when[i] = vote_when[i]; latest[i] = vote[i]
}

inline on_promise(i, j) {
  has_won = false;
  if
  :: IS_OWN(i, i) && phase[i] == PREPARING ->
     note(i, j);
     if
     :: when > latest_when[i] || (when == latest_when[i] && data / P > latest[i] / P) ->
        latest_when[i] = when; latest[i] = data
     :: else
     fi;
     if
     :: has_won ->
        data = (latest_when[i] > 0 -> latest[i] % P : i);
        enter(i, PROPOSING);
        vote_when[i] = round[i] + 1; vote[i] = i * P + data; answers[i] = 1 << i
     :: else
     fi
  :: else
  fi
}

inline on_vote(i, j) {
  if
  :: IS_OWN(i, i) && phase[i] == PROPOSING ->
     note(i, j);
     if
     :: has_won -> chosen = chosen | 1 << vote[i] % P; assert((chosen & (chosen - 1)) == 0); enter(i, DONE)
     :: else
     fi
  :: else
  fi
}

inline on_request(i, j, back) {
  if
  :: IS_ABOVE(i, j) || (kind == ACCEPT && IS_OWN(i, j)) ->
     round[i] = r; promised[i] = j + 1;
     if :: phase[i] != DONE -> enter(i, IDLE) :: else fi;
     if
     :: kind == PREPARE -> tell(back, PROMISE, r, vote_when[i], vote[i])
     :: else -> vote_when[i] = r + 1; vote[i] = j * P + data; tell(back, ACCEPTED, r, 0, 0)
     fi
  :: else
  fi
}
"""
