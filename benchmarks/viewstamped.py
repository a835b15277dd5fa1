"""The draft ``drafts/vr.py`` in Promela, step for step, with crashes and wrong suspicions.

Uniqueness follows from the numbering of the views, so the Promela checks only that no link overflows.
"""

from dataclasses import dataclass

from benchmarks.process import ROOT
from benchmarks.promela import CRASHING_NODES, identical_nodes


@dataclass(frozen=True)
class Viewstamped:
    """An instance of the draft. Links hold ``room`` messages, which must suffice."""

    n: int
    crashes: int
    wrong_suspicions: int
    room: int = 4

    def conclave(self) -> list[str]:
        """Return the arguments of ``conclave run`` that check safety for this instance."""
        parameters = [f"n={self.n}", f"crashes={self.crashes}", f"wrong_suspicions={self.wrong_suspicions}"]
        return [str(ROOT / "benchmarks/drafts/vr.py"), *parameters, "--property", "uniqueness"]

    def promela(self, per_node: bool = True) -> str:
        """Return the Promela model, which always has a process for each node."""
        sizes = {"N": self.n, "CRASHES": self.crashes, "ROOM": self.room, "SUSPICIONS": self.wrong_suspicions}
        return identical_nodes(sizes, CRASHING_NODES + _NODE, [_TIMEOUT, _CRASH], [_RECEIVE, _SUSPECT, _TRUST])


_TIMEOUT = "alive[me] && SUSPECTS(view[me] % N) && view[me] < MAX_VIEW -> start_view_change(view[me] + 1)"
_CRASH = """MAY_CRASH ->
       crash(); suspected[me] = 0; for (k : 0 .. N - 1) { suspected[k] = suspected[k] & ~(1 << me) }; skip"""
_RECEIVE = "LINK({j}, me)?kind,number -> handle({j})"
_SUSPECT = """suspicions_left > 0 && alive[me] && me != {j} && !SUSPECTS({j}) ->
       suspicions_left--; suspected[me] = suspected[me] | 1 << {j}"""
_TRUST = "suspected[me] >> {j} & 1 -> suspected[me] = suspected[me] & ~(1 << {j})"

_NODE = """
mtype = { START_VIEW_CHANGE, DO_VIEW_CHANGE, START_VIEW };
#define MAX_VIEW 2
#define QUORUM (N / 2 + 1)
#define SUSPECTS(j) (!alive[j] || suspected[me] >> (j) & 1)

bool is_changing[N];
byte view[N], svc[N], dvc[N], suspected[N];  /* the last three: a bit for each node */
byte suspicions_left = SUSPICIONS;

inline start_view_change(new_view) {
  view[me] = new_view; is_changing[me] = true; svc[me] = 1 << me; dvc[me] = 0; broadcast(START_VIEW_CHANGE, view[me])
}

inline got_do_view_change(from) {
  dvc[me] = dvc[me] | 1 << from;
  count_bits(dvc[me]);
  if :: count >= QUORUM && is_changing[me] -> is_changing[me] = false; broadcast(START_VIEW, view[me]) :: else fi
}

inline handle(sender) {
  if :: number > view[me] && kind != START_VIEW -> start_view_change(number) :: else fi;
  if
  :: number >= view[me] && kind == START_VIEW_CHANGE ->
     svc[me] = svc[me] | 1 << sender;
     count_bits(svc[me]);
     if
     :: count == QUORUM && is_changing[me] ->
        if :: number % N == me -> got_do_view_change(me) :: else -> send(number % N, DO_VIEW_CHANGE, number) fi
     :: else
     fi
  :: number >= view[me] && kind == DO_VIEW_CHANGE -> got_do_view_change(sender)
  :: number >= view[me] && kind == START_VIEW -> view[me] = number; is_changing[me] = false
  :: else
  fi
}
"""
