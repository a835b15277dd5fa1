"""Helpers that generate Promela processes."""

from __future__ import annotations

from collections.abc import Sequence


def process(name: str, steps: Sequence[str], first: str = "") -> str:
    """Return a process that loops over ``steps``. Each is one transition, so that SPIN counts as Conclave does."""
    options = "".join(f"  :: d_step {{ {step} }}\n" for step in steps)
    return f"active proctype {name}()\n{{\n  {first}\nend: do\n{options}  od\n}}\n"


def processes(steps: Sequence[Sequence[str]], per_node: bool) -> str:
    """Return one process per node, which partial-order reduction needs, or one process for all nodes."""
    if per_node:
        return "".join(process(f"node{i}", node_steps) for i, node_steps in enumerate(steps))
    return process("nodes", [step for node_steps in steps for step in node_steps])
