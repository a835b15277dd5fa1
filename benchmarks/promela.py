"""Helpers that generate Promela processes."""

from collections.abc import Mapping, Sequence


def process(name: str, steps: Sequence[str], first: str = "") -> str:
    """Return a process that loops over ``steps``. Each is one transition, so that SPIN counts as Conclave does."""
    options = "".join(f"  :: d_step {{ {step} }}\n" for step in steps)
    return f"active proctype {name}()\n{{\n  {first}\nend: do\n{options}  od\n}}\n"


def processes(steps: Sequence[Sequence[str]], per_node: bool) -> str:
    """Return one process per node, which partial-order reduction needs, or one process for all nodes."""
    if per_node:
        return "".join(process(f"node{i}", node_steps) for i, node_steps in enumerate(steps))
    return process("nodes", [step for node_steps in steps for step in node_steps])


def identical_nodes(sizes: Mapping[str, int], definitions: str, steps: Sequence[str], per_peer: Sequence[str]) -> str:
    """Return ``N`` instances of one process. Each step of ``per_peer`` is repeated with each node for ``{j}``."""
    steps = [*steps, *(step.format(j=j) for step in per_peer for j in range(sizes["N"]))]
    constants = "".join(f"#define {name} {value}\n" for name, value in sizes.items())
    return constants + definitions + process("node", steps).replace("active", "active [N]")


CRASHING_NODES = """
#define me _pid
#define LINK(from, to) links[(from) * N + (to)]
#define MAY_CRASH alive[me] && crashes_left > 0

chan links[N * N] = [ROOM] of { mtype, byte };
bool alive[N] = true;
byte crashes_left = CRASHES;
hidden byte kind, number, k, count;

inline send(to, a, b) { if :: alive[to] -> assert(nfull(LINK(me, to))); LINK(me, to)!a,b :: else fi }

inline broadcast(c, d) { for (k : 0 .. N - 1) { if :: k != me -> send(k, c, d) :: else fi }; skip }

inline count_bits(set) { count = 0; for (k : 0 .. N - 1) { count = count + (set >> k & 1) }; skip }

inline crash() {
  crashes_left--; alive[me] = false;
  for (k : 0 .. N - 1) { do :: nempty(LINK(k, me)) -> LINK(k, me)?_,_ :: empty(LINK(k, me)) -> break od }; skip
}
"""
"""FIFO links between all nodes, and crashes. No link is ``xr`` or ``xs``: a sender reads whether the receiver is up."""
