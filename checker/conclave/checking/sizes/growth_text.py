"""Explains unbounded growth: what grows, through which steps, and which line would bound it."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable

from conclave.frontend.source import source_of
from conclave.language.model import Model, Rule, RuleAction
from conclave.language.network import Order
from conclave.language.sizes import NEGATIVE_INT_SIZE
from conclave.language.tables import has_tables
from conclave.language.types import IntType, Type
from conclave.runs.pumping import Increase, Pump

ELEMENT_PREFIX = "an element of "
_USE_COUNTER = (
    "Or, if the number is only compared, copied and increased, declare Term = Counter() and use it in place of int"
)


def describe_growth(pump: Pump, model: Model) -> str:
    """Describe the loop that makes the state space infinite, and suggest a remedy."""
    place, name = pump.path, pump.size.name
    if name in model.networks:
        source, target = place.removeprefix(name)[1:-1].split("][")
        place, remedy = f"the link of {name} from {source} to {target}", _link_remedy(name, pump.rule)
        if has_tables(model):  # actors have no rules to add a guard to
            place = f"the link from {source} to {target}"
            remedy = (
                "Give duplicates= a number" if model.parameters["duplicates"] < 0 else "Bound the links with room=2"
            )
        elif model.networks[name].order is Order.FIFO:
            remedy += ". Without an edit, --engine bdd may prove properties for links of any length"
    else:
        remedy = _variable_remedy(pump)
        holder, field = re.split(r"[.\[]", place.removeprefix(ELEMENT_PREFIX))[0], place.rpartition("]")[2].lstrip(".")
        if place.startswith(ELEMENT_PREFIX) and holder in model.networks:
            place = f"{field or 'a number'} in the messages of {holder}"
    prefix = f"after {_format_steps(pump.prefix)}, " if pump.prefix else ""
    return f"{place} grows without bound: {prefix}{_format_steps(pump.loop)} can be repeated forever. {remedy}"


def _link_remedy(network: str, rule: Rule) -> str:
    if rule.action is RuleAction.DUPLICATE or rule.function is None:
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


def _variable_remedy(pump: Pump) -> str:
    place, rule = pump.path, pump.rule
    names = [*(rule.message_names if rule.network else ()), *(p.name for p in rule.parameters)]
    node = "i" if rule.actor is None else names[rule.actor]
    var = _expression_for(place, node)
    advice = f"To bound the model, begin {rule.name} with"
    if pump.increases:
        first, *rest = pump.increases
        is_plain = not rest and not rule.network and (first.function, first.number) == (rule.name, var)
        lines = " and ".join(
            f"{_suggest_bound(inc)} before line {inc.line} (in {inc.function})" for inc in pump.increases
        )
        remedy = f"{advice} {_suggest_bound(first)}" if is_plain and _is_unconditional(first, rule) else ""
        remedy = remedy or f"To bound the model, write {lines}"
        return remedy if pump.size.name == NEGATIVE_INT_SIZE else f"{remedy}. {_USE_COUNTER}"
    if place.startswith(ELEMENT_PREFIX):
        return f"To bound the model, write within(x < 3) in {rule.name}, where x is the number that it increases"
    if pump.size.keyword:
        return f"{advice} within(len({var}) < 3)"
    if pump.size.name == NEGATIVE_INT_SIZE:
        return f"{advice} within({var} > -3)"
    return f"{advice} within({var} < 3). {_USE_COUNTER}"


def bound_for(model: Model, path: str, value_type: Type, is_falling: bool) -> str:
    """Suggest a bound for a number or a collection that grows, if the responsible step is not known."""
    name, var = path.partition("[")[0], "x" if path.startswith(ELEMENT_PREFIX) else _expression_for(path, "i")
    if name in model.networks:
        return f"To bound the model, write within(self.{name}.count(source, target) < 2) before each send"
    if not isinstance(value_type, IntType):
        return f"To bound the model, write within(len({var}) < 3) before each statement that adds to it"
    if is_falling:
        return f"To bound the model, write within({var} > -3) before each statement that decreases {var}"
    return f"To bound the model, write within({var} < 3) before each statement that increases {var}. {_USE_COUNTER}"


def _expression_for(path: str, node: str) -> str:
    return "self." + re.sub(r"\[.*?]", f"[{node}]", path)


def _suggest_bound(increase: Increase) -> str:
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


def _format_steps(steps: Iterable[object]) -> str:
    names = list(map(str, steps))
    return ", ".join(names) if len(names) <= 8 else f"{len(names) - 6} steps and then {', '.join(names[-6:])}"
