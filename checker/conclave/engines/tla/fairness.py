"""Our groups of fair steps, as fairness conditions of TLA+.

The groups are those of ``engines/liveness/graph/labels.py``. Two things differ in TLA+. A step that changes nothing
does not count there, but serves its group here. And a step that a bound cuts off is not enabled there, but is here, so
that a run is not fair just because it has met the bound.
"""

import math
from collections.abc import Hashable, Iterator, Sequence
from typing import NamedTuple

from conclave.engines.liveness.graph.labels import choice_of, early_receipts, queues_with_unstable_head
from conclave.engines.tla.actions import Actions
from conclave.engines.tla.syntax import (
    TRUE,
    Inexpressible,
    Term,
    as_value,
    assignment,
    atom,
    call,
    conjunction,
    definition,
    disjunction,
    listed,
    loose,
    negation,
    prefixed,
    relation,
    with_sharing,
)
from conclave.engines.tla.values import constant, packed
from conclave.language.data.counters import counters_in
from conclave.language.data.types import FifoLeaf, ScalarLeaf, Type
from conclave.language.rules import Fairness
from conclave.semantics.transitions.expr import Expr, Op, cell_of
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import Instance, LabelBlock

_MAX_MESSAGES = 256
_MAX_CASES = 20_000
"""TLC searches for loops once for each way to satisfy all strong conditions."""


class _Member(NamedTuple):
    """A step of a group. message: the one that it takes, if each has a condition of its own."""

    action: Term
    message: Expr | None
    may_idle: bool


class _Group(NamedTuple):
    name: str
    kind: Fairness
    messages: Type | None


def idles(action: Term) -> Term:
    """Return whether an action can leave the state as it is. With ``UNCHANGED``, TLC warns whenever it cannot."""
    return prefixed("ENABLED ", conjunction(action, assignment(atom("vars'"), atom("vars"))))


class FairnessWriter:
    """Raises ``Inexpressible``. The last of its ``definitions`` is ``Fairness``."""

    def __init__(self, actions: Actions) -> None:
        self._actions = actions
        self._system = system = actions.system
        self._unstable = queues_with_unstable_head(system)
        self._groups: dict[Hashable, tuple[_Group, list[_Member]]] = {}
        self.definitions: list[str] = []
        early = early_receipts(system)
        for k, (instance, action) in enumerate(actions.steps):
            is_due = negation(actions.condition(early[k])) if k in early else TRUE
            block = system.block_of(instance.label)
            self._add(block, conjunction(is_due, action), instance.message_code, self._may_idle(instance))
        for step in system.cut_off:
            self._add(
                step.block, conjunction(actions.condition(step.condition), atom("Beyond")), step.message_code, False
            )

        cases: list[int] = []
        conditions = [self._condition(group, members, cases) for group, members in self._groups.values()]
        if math.prod(cases) > _MAX_CASES:
            raise Inexpressible(f"TLC would try each combination of {len(cases)} strongly fair steps")
        self.definitions[:0] = self._beyond()
        self.definitions.append(definition("Fairness", conjunction(*conditions)))

    def _beyond(self) -> Iterator[str]:
        if self._system.cut_off:
            first, *others = map(atom, self._actions.translator.variables.values())
            step = conjunction(atom(first, "' = Outside"), listed("UNCHANGED <<", others, ">>"))
            yield definition("Beyond", step, "A step beyond a bound. It may be enabled, but Next never takes it.")

    def _may_idle(self, instance: Instance) -> bool:
        """Return False only if the step changes the state whenever it is enabled."""
        system = self._system
        terms = system.terms
        block = system.block_of(instance.label)
        rest = instance.own_updates.get(block.queue) if block.queue is not None else None
        if rest is not None and rest.op is Op.POP and cell_of(rest.args[0]) == block.queue:
            return False
        kept = [instance.guard]
        for number, new in instance.updates.items():
            cell = system.cells[number]
            if isinstance(cell.leaf, ScalarLeaf):
                kept.append(terms.eq(terms.cell(number, cell.leaf.low, cell.leaf.high, cell.kind), new))
        # A step that sets a cell to a constant keeps it only if it has that value, as a timer that is due has not.
        constants = {number: new for number, new in instance.updates.items() if new.is_const}
        return substitute(terms, terms.and_(*kept), constants, {}) is not terms.false

    def _add(self, block: LabelBlock, action: Term, message: Expr | None, may_idle: bool) -> None:
        system = self._system
        rule = system.rules[block.rule]
        if not rule.is_fair:
            return
        key = rule.fairness_group(block.arguments)
        if key is not None or block.message is None:
            message = None
        elif block.queue is not None and (rule.fairness is Fairness.STRONG or block.queue in self._unstable):
            leaf = system.cells[block.queue].leaf
            assert isinstance(leaf, FifoLeaf)
            message = system.terms.item(
                system.terms.fifo_cell(block.queue, leaf.bits, leaf.capacity), system.terms.int(0)
            )
        carried = block.message[1] if block.message is not None and message is not None else None
        name = "_".join([rule.method, *(one.type.show(one.value) for one in choice_of(system, block)[1])])
        group = _Group(name, rule.fairness, carried)
        self._groups.setdefault(key or choice_of(system, block), (group, []))[1].append(
            _Member(action, message, may_idle)
        )

    def _condition(self, group: _Group, members: Sequence[_Member], cases: list[int]) -> Term:
        """``cases`` gains the number of ways to satisfy each strong condition."""
        steps = disjunction(*(self._taking(member, group.messages) for member in members))
        if steps.operands:
            name = self._actions.names.new(f"fair_{group.name}") + ("" if group.messages is None else "(_m)")
            self.definitions.append(definition(name, steps))
            steps = atom(name)
        may_idle = any(member.may_idle for member in members)
        if group.kind is Fairness.STRONG:
            condition = call("SF_vars", steps)
            condition = disjunction(condition, prefixed("[]<>", idles(steps))) if may_idle else condition
            cases += [2 + may_idle] * (1 if group.messages is None else min(group.messages.size, _MAX_MESSAGES))
        else:
            condition = call(
                "WF_vars", conjunction(negation(idles(steps)), steps) if may_idle and members[1:] else steps
            )
        return condition if group.messages is None else loose(r"\A _m \in ", _all(group.messages), " :\n  ", condition)

    def _taking(self, member: _Member, carried: Type | None) -> Term:
        if member.message is None or carried is None:
            return member.action
        is_meant = relation(self._actions.translator.value(member.message, packed(carried)), "=", atom("_m"))
        return conjunction(as_value(with_sharing(is_meant, self._actions.names)), member.action)


def _all(carried: Type) -> Term:
    if counters_in(carried):
        raise Inexpressible("each message has its own fairness, but its counter is stored relative to the lowest one")
    if carried.size > _MAX_MESSAGES:
        raise Inexpressible(f"TLC would need a fairness condition for each of {carried.size} messages")
    return listed("{", (constant(carried, message) for message in carried.values()), "}")
