"""Translates the one ``while`` loop that means "the first element such that": a walk round a ring."""

from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.symbolic_values import Untranslatable
from conclave.semantics.frontend import core


def walk_round_ring(ctx: Evaluator, loop: core.While) -> None:
    """Translate ``while condition: j = (j + 1) % self.n``. A walk that does not end within a lap is a model error."""
    match loop.body, loop.otherwise:
        case [
            core.Assign(
                target=core.Local() as node,
                value=core.Binary(
                    operator="%",
                    left=core.Binary(operator="+" | "-", left=core.Local(), right=core.Constant(value=1)) as hop,
                    right=core.Attribute(base=core.Local(), name="n") as size,
                ),
            )
        ], [] if isinstance(hop.left, core.Local) and hop.left.name == node.name:
            ctx.block([_as_search(loop, node, hop.operator, size)])
        case _:
            raise Untranslatable("a while loop", "use a for loop, or a rule for each turn")


def _as_search(loop: core.While, node: core.Local, direction: core.Operator, size: core.Expression) -> core.Statement:
    """Return ``if condition: j = next(j for j in [(j + k) % n for k in range(1, n + 1)] if not condition)``."""
    at = loop.at
    one = core.Constant(at, 1)
    hops = core.Local(at, "%hops")
    counts = core.Builtin(at, "range", (one, core.Binary(at, "+", size, one), one))
    reached = core.Binary(at, "%", core.Binary(at, direction, node, hops), size)
    lap = core.Reduce(at, "list", core.Generator(at, (core.Clause(at, hops, counts, ()),), reached))
    stops = core.Generator(at, (core.Clause(at, node, lap, (core.Not(at, loop.condition),)),), node)
    return core.If(at, loop.condition, (core.Assign(at, core.Reduce(at, "next", stops), node),), ())
