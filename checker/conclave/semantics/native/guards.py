"""Plans the order in which the code of an instance tests its guard, its error and the bounds that cut it off.

A *horizon* instance is enabled if a bound cuts off some other step. That condition has a case for each bound of each
step, and a case repeats most of its step's guard. So the steps evaluate their own cases and set a flag, and a step
whose first conditions are false skips them.
"""

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Sequence
from typing import NamedTuple

from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.transitions.expr import Expr, Op
from conclave.semantics.transitions.system import SHARED, Instance, TransitionSystem

MAX_CHEAP_NODES = 10
"""Conjuncts of a guard up to this size are evaluated first, without short-circuiting."""

_MAX_FLAGS = 8


class GuardParts(NamedTuple):
    """The conjunctions that decide a step, in evaluation order. ``shared`` is common to the guard and the error."""

    shared: list[Expr]
    error: list[Expr]  # one element, or none if the step cannot fail
    rest: list[Expr]


class Stage(NamedTuple):
    """Conjuncts of a guard, and what to evaluate if they and those of the earlier stages hold.

    cases: a disjunction. If it is true, the step fails or, with a ``flag``, sets that flag.
    """

    conjuncts: list[Expr]
    cases: Sequence[Expr] = ()
    flag: int | None = None


class HorizonFlags:
    """The disjunctions in the guards of the horizon, and the instances that evaluate their cases.

    disjunctions: for each, the number of its flag and the cases that no instance evaluates.
    first: the index of the first instance of the horizon.
    """

    def __init__(self, system: TransitionSystem) -> None:
        self.disjunctions: dict[Expr, tuple[int, list[Expr]]] = {}
        self._hosted: defaultdict[int, dict[int, list[Expr]]] = defaultdict(dict)

        rules = {number for number, rule in enumerate(system.rules) if rule in HORIZONS}
        horizons = [k for k, step in enumerate(system.instances) if step.rule in rules]
        self.first = min(horizons, default=len(system.instances))

        # A reduction may call an instance without those before it.
        reduction = system.reduction
        if reduction and any(
            k in reduction.confluent or system.process_of(system.instances[k]) != SHARED for k in horizons
        ):
            return

        # Any earlier instance could evaluate any case, since ``stages`` tests only what a case implies.
        earlier = system.instances[: self.first]
        index_of = {(step.rule, step.arguments, step.message_code): k for k, step in enumerate(earlier)}
        hosts = {
            case: index_of.get((cut.block.rule, cut.block.arguments, cut.message_code))
            for cut in system.cut_off
            for case in _operands(cut.condition, Op.OR)
        }

        conjuncts = (part for k in horizons for part in _operands(system.instances[k].guard, Op.AND))
        for disjunction in dict.fromkeys(part.args[0] if part.op is Op.NOT else part for part in conjuncts):
            flag = len(self.disjunctions)
            if flag == _MAX_FLAGS:
                break
            if disjunction.op is Op.OR and any(hosts.get(case) is not None for case in disjunction.args):
                self.disjunctions[disjunction] = flag, [case for case in disjunction.args if hosts.get(case) is None]
                for case in disjunction.args:
                    if (host := hosts.get(case)) is not None:
                        self._hosted[host].setdefault(flag, []).append(case)

    def stages(self, index: int, instance: Instance) -> Iterator[Stage]:
        """Yield the stages of an instance. A conjunct comes before all the cases that contain it, and no others."""
        guard = _operands(instance.guard, Op.AND)
        tests = [Stage(_implied(guard, cases), cases, flag) for flag, cases in self._hosted.get(index, {}).items()]
        shared, error, _ = split_guard(instance)
        if error:
            tests.append(Stage(shared, error))
        tests.sort(key=lambda test: len(test.conjuncts))

        for k, test in enumerate(tests):
            common = [part for part in guard if all(part in later.conjuncts for later in tests[k:])]
            guard = [part for part in guard if part not in common]
            yield test._replace(conjuncts=common)
        yield Stage(guard)


def split_guard(instance: Instance) -> GuardParts:
    guard = _operands(instance.guard, Op.AND)
    if instance.error.is_const and not instance.error.data:
        return GuardParts(guard, [], [])
    shared = _implied(guard, _operands(instance.error, Op.OR))
    return GuardParts(shared, [instance.error], [c for c in guard if c not in shared])


def cheap_first(conditions: Sequence[Expr]) -> list[list[Expr]]:
    """Split conditions into a cheap and an expensive group, so that the second is evaluated only if the first holds."""
    cheap = [condition for condition in conditions if is_within([condition], MAX_CHEAP_NODES)]
    expensive = [condition for condition in conditions if condition not in cheap]
    return [group for group in (cheap, expensive) if group]


def is_within(roots: Iterable[Expr], limit: int, known: Container[object] = ()) -> bool:
    """Return whether the expressions have at most ``limit`` nodes. The ``known`` ones are free."""
    seen: set[Expr] = set()
    stack = list(roots)
    while stack and len(seen) <= limit:
        expr = stack.pop()
        if expr not in seen and expr not in known:
            seen.add(expr)
            stack += expr.args
    return len(seen) <= limit


def _implied(conjuncts: Sequence[Expr], cases: Sequence[Expr]) -> list[Expr]:
    """Return the conjuncts that each of the cases contains."""
    parts = [set(_operands(case, Op.AND)) for case in cases]
    return [conjunct for conjunct in conjuncts if all(conjunct in part for part in parts)]


def _operands(expr: Expr, op: Op) -> list[Expr]:
    """View an expression as an AND or OR and return its operands. The neutral constant has none."""
    if expr.op is op:
        return list(expr.args)
    if expr.is_const and bool(expr.data) is (op is Op.AND):
        return []
    return [expr]
