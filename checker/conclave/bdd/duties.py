"""What a run does again and again if it is infinite, fair and bad."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Mapping
from dataclasses import dataclass

from conclave.bdd.claims import BadRuns
from conclave.bdd.encoding import Encoding, Step, spine
from conclave.bdd.queues import contains
from conclave.compiler.expr import Expr, Op, cell_of
from conclave.compiler.system import Block


@dataclass(frozen=True)
class Duty:
    """Again and again, a run is in a state that is ``excused``, or takes a step where its condition holds."""

    excused: Expr
    steps: Mapping[Step, Expr]


def duties(encoding: Encoding, shape: BadRuns) -> dict[str, Duty]:
    """By name. Strong fairness counts as weak; random choices and links that reorder have none."""
    terms = encoding.terms
    found = {"some step": Duty(terms.false, dict.fromkeys(encoding.steps, terms.true))}
    found |= {f"recurring {k}": Duty(encoding.condition(one), {}) for k, one in enumerate(shape.recurring)}
    groups: dict[Hashable, list[Step]] = defaultdict(list)
    for step in encoding.steps:
        group, block = step.rule.group(step.block.arguments), step.block
        is_plain = (block.message is None or block.queue is not None) and not any(p.drawn for p in step.rule.parameters)
        if step.is_owed and (group is not None or is_plain):
            groups[block if group is None else group].append(step)
    for key, steps in groups.items():
        name = steps[0].name.partition(" of message")[0]
        disabled = terms.and_(*encoding.idle(frozenset(steps).__contains__))
        link = key.queue if isinstance(key, Block) else None
        # Fairness is owed to the message at the head, which other steps may take away.
        moving = [] if link is None else _changing(encoding, link, Op.POP, Op.PREPEND, Op.FIFO_EMPTY)
        found[name] = Duty(disabled, dict.fromkeys([*steps, *moving], terms.true))
        if link is not None and link in encoding.alphabets:
            found |= _of_messages(encoding, name, link, disabled)
    return found


def _of_messages(encoding: Encoding, name: str, link: int, disabled: Expr) -> dict[str, Duty]:
    """A message that is for ever on a link that moves is taken again and again, and so is sent again and again."""
    terms, found = encoding.terms, {}
    upsetting = dict.fromkeys(_changing(encoding, link, Op.PREPEND, Op.FIFO_EMPTY), terms.true)
    for has in encoding.variables_of(link):
        excused, message = terms.or_(terms.not_(has.expr), disabled), terms.int(has.index)
        takes = {step: terms.true for step in encoding.steps if (step.link, step.head) == (link, has.index)}
        sends = {step: contains(terms, step.sends[link], message) for step in encoding.steps if link in step.sends}
        found[f"{name} takes {has.index}"] = Duty(excused, takes | upsetting)
        found[f"{name} is sent {has.index}"] = Duty(excused, sends | upsetting)
    return found


def _changing(encoding: Encoding, link: int, *operators: Op) -> list[Step]:
    """The steps that may apply one of some operators to a link."""
    return [
        step
        for step in encoding.steps
        if link in step.instance.updates
        and any(one.op in operators or cell_of(one) not in (None, link) for one in spine(step.instance.updates[link]))
    ]
