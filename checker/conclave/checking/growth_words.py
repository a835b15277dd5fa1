"""What grows without bound, by which steps, and which line would end that."""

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
    """The reason why nothing but violations is known of a model, and the remedy."""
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
    before = f"after {_listed(pump.before)}, " if pump.before else ""
    return f"{place} grows without bound: {before}{_listed(pump.loop)} can be repeated forever. {remedy}"


def _for_link(network: str, rule: Rule) -> str:
    if rule.action is Action.DUPLICATE or rule.function is None:
        return "Give duplicates= a number, or the network a capacity="
    source = source_of(rule.function)
    sends = [
        node
        for node in source.nodes
        if isinstance(node, ast.Call) and ast.unparse(node.func).endswith(f".{network}.send") and len(node.args) > 1
    ]
    which, ends = f"each send of {rule.name}", "source, target"
    if len(sends) == 1:
        which = f"the send in {rule.name} (line {source.position(sends[0]).line})"
        ends = ", ".join(map(ast.unparse, sends[0].args[:2]))
    count = f"self.{network}.count({ends})"
    return f"Before {which}, write when({count} == 0) to let the sender wait, or within({count} < 2) to bound the model"


def _for_variable(pump: Pump) -> str:
    place, rule = pump.place, pump.rule
    names = [*(rule.message_names if rule.network else ()), *(one.name for one in rule.parameters)]
    node = "i" if rule.actor is None else names[rule.actor]
    own = "self." + place.partition("[")[0] + f"[{node}]" * place.count("[") + place.rpartition("]")[2] * ("]" in place)
    where = f"To bound the model, begin {rule.name} with"
    if pump.increases:
        first, *others = pump.increases
        is_plain = not others and not rule.network and (first.function, first.number) == (rule.name, own)
        lines = " and ".join(f"{_bound(one)} before line {one.line} (in {one.function})" for one in pump.increases)
        remedy = f"{where} {_bound(first)}" if is_plain and _is_unconditional(first, rule) else ""
        remedy = remedy or f"To bound the model, write {lines}"
        return remedy if pump.size.name == NEGATIVE else f"{remedy}. {_COUNTER}"
    if place.startswith(_INSIDE):
        return f"To bound the model, write within(x < 3) in {rule.name}, where x is the number that it increases"
    if pump.size.keyword:
        return f"{where} within(len({own}) < 3)"
    if pump.size.name == NEGATIVE:
        return f"{where} within({own} > -3)"
    return f"{where} within({own} < 3). {_COUNTER}"


def _bound(one: Increase) -> str:
    """A bound that lets the number move a few times."""
    if one.is_falling:
        return f"within({one.number} > {-3 if one.first > -3 else one.first - 3})"
    return f"within({one.number} < {3 if one.first < 3 else one.first + 3})"


def _is_unconditional(one: Increase, rule: Rule) -> bool:
    """Whether every step of the rule increases the number, so that the bound may stand at its beginning."""
    if rule.function is None:
        return False
    source = source_of(rule.function)
    returns = any(isinstance(node, ast.Return) for node in source.nodes)
    return not returns and any(source.position(node).line == one.line for node in source.body)


def _listed(steps: Iterable[object]) -> str:
    names = list(map(str, steps))
    return ", ".join(names) if len(names) <= 8 else f"{len(names) - 6} steps and then {', '.join(names[-6:])}"
