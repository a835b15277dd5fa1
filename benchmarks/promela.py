"""The processes of a model in Promela."""

from __future__ import annotations

from collections.abc import Sequence


def process(name: str, steps: Sequence[str], first: str = "") -> str:
    """A process that loops over its steps. Each is one transition, so that SPIN counts what Conclave counts."""
    options = "".join(f"  :: d_step {{ {step} }}\n" for step in steps)
    return f"active proctype {name}()\n{{\n  {first}\nend: do\n{options}  od\n}}\n"


def processes(steps: Sequence[Sequence[str]], per_node: bool) -> str:
    """The steps of each node in a process of its own, which partial-order reduction needs, or all in one."""
    if per_node:
        return "".join(process(f"node{i}", own) for i, own in enumerate(steps))
    return process("nodes", [step for own in steps for step in own])
