"""Chang and Roberts' election in Promela, Murphi and TLA+: one candidacy per node, FIFO links, no faults."""

from collections.abc import Sequence
from itertools import permutations

from benchmarks.promela import process

Orders = Sequence[Sequence[int]]


def one_order(n: int) -> list[list[int]]:
    """Return a single order of identities, in which node i has the identity (3 i mod n) + 1."""
    return [[3 * i % n + 1 for i in range(n)]]


def all_orders(n: int) -> list[list[int]]:
    """Return all orders of the identities. Each is a separate initial state."""
    return [list(order) for order in permutations(range(1, n + 1))]


def conclave(orders: Orders, prop: str = "uniqueness") -> list[str]:
    """Return the arguments of ``conclave run`` that check one property."""
    n = len(orders[0])
    parameters = [f"identities={','.join(map(str, orders[0]))}"] if len(orders) == 1 else []
    return ["chang-roberts", f"n={n}", *parameters, "--property", prop]


TERMINATION = "ltl termination { <> (leaders > 0) }\n"
"""The LTL property to append to the Promela. SPIN needs no ``-f``: no run is infinite, so fairness only forbids
stopping while a step is enabled, which SPIN never does.
"""


def promela(orders: Orders, per_node: bool = False) -> str:
    """Return the Promela model. With several orders, an extra first step chooses one."""
    n = len(orders[0])
    head = f"#define N {n}\nchan q[N] = [N] of {{ byte }};\nbyte leaders;\n"
    if len(orders) == 1:
        identities = [str(c) for c in orders[0]]
        choice = ""
    else:
        identities = [f"id[{i}]" for i in range(n)]
        head += "byte id[N];\n"
        free = "if " + " ".join(f":: id[{i}] == 0 -> id[{i}] = k" for i in range(n)) + " fi"
        choice = f"byte k; for (k : 1 .. N) {{ {free} }}; k = 0;"
    if per_node:
        runs = "; ".join(f"run node(q[{i}], q[{(i + 1) % n}], {c})" for i, c in enumerate(identities))
        return f"{head}{_NODE}init {{ atomic {{ {choice} {runs} }} }}\n"
    steps = []
    for i, identity in enumerate(identities):
        take_part = f"status[{i}] = 1; q[{(i + 1) % n}]!"
        steps.append(f"status[{i}] == 0 -> {take_part}{identity}")
        steps.append(f"""q[{i}]?c ->
       if
       :: c == {identity} -> status[{i}] = 2; leaders++; assert(leaders <= 1)
       :: c > {identity} -> {take_part}c
       :: else -> if :: status[{i}] == 0 -> {take_part}{identity} :: else fi
       fi""")
    first = choice and f"atomic {{ {choice} }};"
    return f"{head}byte status[N];\nhidden byte c;\n{process('ring', steps, first)}"


_NODE = """proctype node(chan from, to; byte identity)
{
  byte status, c;
  xr from; xs to;
end: do
  :: d_step { status == 0 -> status = 1; to!identity }
  :: d_step { from?c ->
       if
       :: c == identity -> status = 3
       :: c > identity -> status = 1; to!c
       :: else -> if :: status == 0 -> status = 1; to!identity :: else fi
       fi; c = 0 }
  :: status == 3 -> d_step { status = 2; leaders++; assert(leaders <= 1) }
  od
}
"""
"""The process of one node. SPIN reduces only if all options of a loop begin with local steps, so the winner updates the
global ``leaders`` in two extra steps.
"""


def promela_extra(orders: Orders, per_node: bool = False) -> tuple[int, int]:
    """Return the numbers of extra states and transitions in the Promela, from its first step and the winner's two."""
    if per_node:
        return 1 + 2 * len(orders), 3 * len(orders)
    return (0, 0) if len(orders) == 1 else (1, len(orders))


def murphi(orders: Orders) -> str:
    """Return the Murphi model. Queues are arrays, filled from the front and padded with zeros."""
    n = len(orders[0])
    fixed = len(orders) == 1
    identities = "" if fixed else "  id: array[node] of 0..N;\n"
    fetch = "" if fixed else "return id[i];"
    if fixed:
        fetch = "\n".join(f"  if i = {i} then return {c}; end;" for i, c in enumerate(orders[0])) + "\n  return 0;"
    start = "startstate\nbegin\n  clear status; clear len; clear q;\nend;\n"
    if not fixed:  # one start state for each order would take long to compile
        start = f"""ruleset order: 0..{len(orders) - 1} do
  startstate
  var rest: 0..{len(orders) - 1};
  begin
    clear status; clear len; clear q; clear id;
    rest := order;
    for i: node do
      id[i] := id[rest % (i + 1)];
      id[rest % (i + 1)] := i + 1;
      rest := rest / (i + 1);
    end;
  end;
end;
"""
    return f"""const N: {n};
type
  node: 0..N-1;
var
  status: array[node] of 0..2;
  len: array[node] of 0..N;
  q: array[node] of array[node] of 0..N;
{identities}
function identity(i: node): 0..N;
begin
  {fetch}
end;

procedure take_part(i: node; c: 0..N);
begin
  status[i] := 1;
  q[(i + 1) % N][len[(i + 1) % N]] := c;
  len[(i + 1) % N] := len[(i + 1) % N] + 1;
end;

ruleset i: node do
  rule "stand" status[i] = 0 ==>
  begin
    take_part(i, identity(i));
  end;
end;

ruleset i: node do
  rule "arrive" len[i] > 0 ==>
  var c: 0..N;
  begin
    c := q[i][0];
    for k: 0..N-2 do q[i][k] := q[i][k + 1]; end;
    q[i][N - 1] := 0;
    len[i] := len[i] - 1;
    if c = identity(i) then
      status[i] := 2;
    elsif c > identity(i) then
      take_part(i, c);
    elsif status[i] = 0 then
      take_part(i, identity(i));
    end;
  end;
end;

{start}
invariant "uniqueness"
  forall i: node do forall j: node do status[i] = 2 & status[j] = 2 -> i = j end end;
"""


def tla(orders: Orders) -> str:
    """Return the TLA+ model. Nodes are numbered from 1. With several orders, the chosen one is part of the state."""
    n = len(orders[0])
    fixed = len(orders) == 1
    choices = ", ".join(f"<<{', '.join(map(str, order))}>>" for order in orders)
    identity = f"id == {choices}\nVARIABLES status, q" if fixed else "VARIABLES status, q, id"
    chosen = "" if fixed else f" /\\ id \\in {{{choices}}}"
    unchanged = "" if fixed else " /\\ UNCHANGED id"
    return f"""---- MODULE model ----
EXTENDS Naturals, Sequences
N == {n}
Node == 1..N
{identity}
TakePart(i, c, rest) ==
  /\\ status' = [status EXCEPT ![i] = 1]
  /\\ q' = [rest EXCEPT ![IF i = N THEN 1 ELSE i + 1] = Append(@, c)]
Stand(i) == status[i] = 0 /\\ TakePart(i, id[i], q)
Arrive(i) ==
  /\\ q[i] # <<>>
  /\\ LET c == Head(q[i])
         rest == [q EXCEPT ![i] = Tail(@)]
     IN IF c = id[i] THEN status' = [status EXCEPT ![i] = 2] /\\ q' = rest
        ELSE IF c > id[i] THEN TakePart(i, c, rest)
        ELSE IF status[i] = 0 THEN TakePart(i, id[i], rest)
        ELSE q' = rest /\\ UNCHANGED status
Init == status = [i \\in Node |-> 0] /\\ q = [i \\in Node |-> <<>>]{chosen}
Next == (\\E i \\in Node : Stand(i) \\/ Arrive(i)){unchanged}
Safe == \\A i, j \\in Node : status[i] = 2 /\\ status[j] = 2 => i = j
====
"""
