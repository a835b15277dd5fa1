"""Fairness constraints: the events that occur infinitely often on every infinite, fair, bad run."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Mapping
from dataclasses import dataclass

from conclave.bdd.encoding import EncodedStep, Encoding, spine
from conclave.bdd.properties import BadRuns
from conclave.bdd.queues import contains
from conclave.compiler.expr import Expr, Op, cell_of
from conclave.compiler.system import LabelBlock


@dataclass(frozen=True)
class FairnessConstraint:
    """Infinitely often, a run visits an ``excused`` state or takes one of ``steps`` under its condition."""

    excused: Expr
    steps: Mapping[EncodedStep, Expr]


def fairness_constraints(encoding: Encoding, shape: BadRuns) -> dict[str, FairnessConstraint]:
    """Return the constraints by name. Strong fairness counts as weak; random choices and reordering links get none."""
    terms = encoding.terms
    constraints = {"some step": FairnessConstraint(terms.false, dict.fromkeys(encoding.steps, terms.true))}
    for k, expr in enumerate(shape.recurring):
        constraints[f"recurring {k}"] = FairnessConstraint(encoding.condition(expr), {})
    groups: dict[Hashable, list[EncodedStep]] = defaultdict(list)
    for step in encoding.steps:
        group, block = step.rule.fairness_group(step.block.arguments), step.block
        is_random = any(parameter.is_random for parameter in step.rule.parameters)
        is_plain = (block.message is None or block.queue is not None) and not is_random
        if step.is_fair and (group is not None or is_plain):
            groups[block if group is None else group].append(step)
    for key, steps in groups.items():
        name = steps[0].name.partition(" of message")[0]
        disabled = terms.and_(*encoding.all_disabled(frozenset(steps).__contains__))
        link = key.queue if isinstance(key, LabelBlock) else None
        # Fairness applies to the message at the head, which other steps may remove.
        moving = [] if link is None else _steps_applying(encoding, link, Op.POP, Op.PREPEND, Op.FIFO_EMPTY)
        constraints[name] = FairnessConstraint(disabled, dict.fromkeys([*steps, *moving], terms.true))
        if link is not None and link in encoding.alphabets:
            constraints |= _message_constraints(encoding, name, link, disabled)
    return constraints


def _message_constraints(encoding: Encoding, name: str, link: int, disabled: Expr) -> dict[str, FairnessConstraint]:
    """A message that stays forever on a moving link is received, and therefore sent, infinitely often."""
    terms, constraints = encoding.terms, {}
    disrupting = dict.fromkeys(_steps_applying(encoding, link, Op.PREPEND, Op.FIFO_EMPTY), terms.true)
    for has in encoding.variables_of(link):
        excused, message = terms.or_(terms.not_(has.expr), disabled), terms.int(has.index)
        takes = {step: terms.true for step in encoding.steps if (step.link, step.head) == (link, has.index)}
        sends = {step: contains(terms, step.sends[link], message) for step in encoding.steps if link in step.sends}
        constraints[f"{name} takes {has.index}"] = FairnessConstraint(excused, takes | disrupting)
        constraints[f"{name} is sent {has.index}"] = FairnessConstraint(excused, sends | disrupting)
    return constraints


def _steps_applying(encoding: Encoding, link: int, *operators: Op) -> list[EncodedStep]:
    return [
        step
        for step in encoding.steps
        if link in step.instance.updates
        and any(e.op in operators or cell_of(e) not in (None, link) for e in spine(step.instance.updates[link]))
    ]
