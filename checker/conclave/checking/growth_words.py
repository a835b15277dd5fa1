"""Explains unbounded growth: what grows, through which steps, and which line would bound it."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable

from conclave.frontend.source import source_of
from conclave.language.model import Action, Model, Rule
from conclave.language.network import Order
from conclave.language.sizes import NEGATIVE
from conclave.runs.increases import Increase
from conclave.runs.pumping import Pump

_INSIDE = "an element of "
_COUNTER = (
    "Or, if the number is only compared, copied and increased, declare Term = Counter() and use it in place of int"
)


def growth_in_words(pump: Pump, model: Model) -> str:
    """Describe the loop that makes the state space infinite, and suggest a remedy."""
    place, name = pump.place, pump.size.name
    if name in model.networks:
        source, target = place.removeprefix(name)[1:-1].split("][")
        place, remedy = f"the link of {name} from {source} to {target}", _for_link(name, pump.rule)
        if model.networks[name].order is Order.FIFO:
            remedy += ". Without an edit, --engine bdd may prove properties for links of any length"
    else:
        remedy = _for_variable(pump)
        holder, field = re.split(r"[.\[]", place.removeprefix(_INSIDE))[0], place.rpartition("]")[2].lstrip(".")
        if place.startswith(_INSIDE) and holder in model.networks:
            place = f"{field or 'a number'} in the messages of {holder}"
    prefix = f"after {_listed(pump.before)}, " if pump.before else ""
    return f"{place} grows without bound: {prefix}{_listed(pump.loop)} can be repeated forever. {remedy}"


def _for_link(network: str, rule: Rule) -> str:
    if rule.action is Action.DUPLICATE or rule.function is None:
        return "Give duplicates= a number, or the network a capacity="
    source = source_of(rule.function)
    sends = [
        node
        for node in source.nodes
        if isinstance(node, ast.Call) and ast.unparse(node.func).endswith(f".{network}.send") and len(node.args) > 1
    ]
    send, ends = f"each send of {rule.name}", "source, target"
    if len(sends) == 1:
        send = f"the send in {rule.name} (line {source.position(sends[0]).line})"
        ends = ", ".join(map(ast.unparse, sends[0].args[:2]))
    count = f"self.{network}.count({ends})"
    return f"Before {send}, write when({count} == 0) to let the sender wait, or within({count} < 2) to bound the model"


def _for_variable(pump: Pump) -> str:
    place, rule = pump.place, pump.rule
    names = [*(rule.message_names if rule.network else ()), *(p.name for p in rule.parameters)]
    node = "i" if rule.actor is None else names[rule.actor]
    var = "self." + place.partition("[")[0] + f"[{node}]" * place.count("[") + place.rpartition("]")[2] * ("]" in place)
    advice = f"To bound the model, begin {rule.name} with"
    if pump.increases:
        first, *rest = pump.increases
        is_plain = not rest and not rule.network and (first.function, first.number) == (rule.name, var)
        lines = " and ".join(f"{_bound(inc)} before line {inc.line} (in {inc.function})" for inc in pump.increases)
        remedy = f"{advice} {_bound(first)}" if is_plain and _is_unconditional(first, rule) else ""
        remedy = remedy or f"To bound the model, write {lines}"
        return remedy if pump.size.name == NEGATIVE else f"{remedy}. {_COUNTER}"
    if place.startswith(_INSIDE):
        return f"To bound the model, write within(x < 3) in {rule.name}, where x is the number that it increases"
    if pump.size.keyword:
        return f"{advice} within(len({var}) < 3)"
    if pump.size.name == NEGATIVE:
        return f"{advice} within({var} > -3)"
    return f"{advice} within({var} < 3). {_COUNTER}"


def _bound(increase: Increase) -> str:
    """Return a ``within(...)`` that lets the number change a few times."""
    if increase.is_falling:
        return f"within({increase.number} > {-3 if increase.first > -3 else increase.first - 3})"
    return f"within({increase.number} < {3 if increase.first < 3 else increase.first + 3})"


def _is_unconditional(increase: Increase, rule: Rule) -> bool:
    """Return whether every step of ``rule`` performs the increase, so that the bound can go on its first line."""
    if rule.function is None:
        return False
    source = source_of(rule.function)
    returns = any(isinstance(node, ast.Return) for node in source.nodes)
    return not returns and any(source.position(node).line == increase.line for node in source.body)


def _listed(steps: Iterable[object]) -> str:
    names = list(map(str, steps))
    return ", ".join(names) if len(names) <= 8 else f"{len(names) - 6} steps and then {', '.join(names[-6:])}"
