"""Names of steps as formulas have them: ``crash``, ``crash(i=0)``, ``on_vote(i=1) or on_vote(i=2)``."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from functools import lru_cache

from conclave.base.errors import UsageError
from conclave.language.counters import counters_in
from conclave.language.formula import OR
from conclave.language.model import Model, Rule
from conclave.language.network import Order
from conclave.language.steps import Argument
from conclave.language.types import IntType, Type

_MOST_VALUES = 100_000
"""The values of a larger type are not listed to check a name."""


@dataclass(frozen=True)
class StepName:
    """A rule, and the arguments that are asked for, as text."""

    rule: str
    wanted: tuple[tuple[str, str], ...]

    def matches(self, rule: str, arguments: Sequence[Argument]) -> bool:
        """Whether a step of this rule with these arguments is meant."""
        if rule != self.rule:
            return False
        shown = {argument.name: argument.type.show(argument.value) for argument in arguments}
        return all(shown.get(name) == text for name, text in self.wanted)


def step_names(model: Model, text: str) -> tuple[StepName, ...]:
    """The names that the text of a step in a formula stands for, any of which will do.

    Raises ``UsageError`` for a rule, an argument or a value that the model does not have, and for the message of a
    FIFO link, which the number of a step does not tell.
    """
    return tuple(_one(model, part.strip()) for part in text.split(OR))


def is_named(model: Model, text: str, rule: str, arguments: Sequence[Argument]) -> bool:
    """Whether a name in a formula means a step of this rule with these arguments; raises as ``step_names`` does."""
    return any(name.matches(rule, arguments) for name in step_names(model, text))


def _one(model: Model, text: str) -> StepName:
    match = re.fullmatch(r"(\w+)(?:\((.*)\))?", text)
    if match is None:
        raise UsageError(f"step('{text}') is no name of a step: write crash, or crash(i=0)")
    rules = {rule.name: rule for rule in model.rules}
    if match[1] not in rules:
        close = difflib.get_close_matches(match[1], rules, 1)
        hint = f"did you mean {close[0]}?" if close else f"there are: {', '.join(rules)}"
        raise UsageError(f"step('{text}'): there is no rule {match[1]}; {hint}")
    rule = rules[match[1]]
    allowed = _arguments(model, rule)
    wanted: list[tuple[str, str]] = []
    for part in filter(None, (part.strip() for part in _split(match[2] or ""))):
        name, equals, value = (piece.strip() for piece in part.partition("="))
        if not equals or name not in allowed:
            listed = ", ".join(f"{one}=..." for one in allowed) or "none"
            raise UsageError(f"step('{text}'): {part} does not fit {rule.name}; the arguments to ask for are: {listed}")
        if counters_in(allowed[name]):
            raise UsageError(
                f"step('{text}'): {name} is an unbounded counter, of which only differences are known; "
                f"name the step without it: step('{rule.name}')"
            )
        values = _values_of(rule, name, allowed[name])
        if values is not None and value not in values and not _may_grow_to(allowed[name], value):
            raise UsageError(f"step('{text}') matches no step: {name} is never {value}; {_suggestion(value, values)}")
        if dict(wanted).get(name, value) != value:
            raise UsageError(f"step('{text}') gives {name} two values; for either, give step(...) two names")
        wanted.append((name, value))
    return StepName(rule.name, tuple(wanted))


def _split(arguments: str) -> list[str]:
    """Split at the commas that are outside of brackets."""
    parts, depth = [""], 0
    for character in arguments:
        depth += (character in "([{") - (character in ")]}")
        if character == "," and depth == 0:
            parts.append("")
        else:
            parts[-1] += character
    return parts


def _values_of(rule: Rule, name: str, of: Type) -> Collection[str] | None:
    """Return the values of an argument as traces show them, or None if there are too many."""
    if rule.network is not None and rule.receivers is not None and name == rule.message_names[0]:
        return [of.show(node) for node in of.values() if node in rule.receivers]
    for parameter in rule.parameters:
        if parameter.name == name and parameter.probabilities:
            return [of.show(value) for value in parameter.values()]
    if of.size > _MOST_VALUES:
        return None
    return [of.show(value) for value in of.values()] if of.size < 50 else _shown_values(of)


@lru_cache(maxsize=16)
def _shown_values(of: Type) -> Collection[str]:
    return dict.fromkeys(map(of.show, of.values()))


def _may_grow_to(of: Type, value: str) -> bool:
    """Tell whether a type holds an ``int``, whose range is only as wide as needed, and the value is of its form."""

    def is_open(part: object) -> bool:
        inner = [*getattr(part, "types", ()), getattr(part, "of", None)]
        return part.is_open if isinstance(part, IntType) else isinstance(part, Type) and any(map(is_open, inner))

    def form(text: str) -> str:
        return re.sub(r"(?<!\w)-?[1-9]\d*", "0", text)

    return is_open(of) and form(value) in map(form, _shown_values(of))


def _suggestion(value: str, values: Collection[str]) -> str:
    by_lower_case = {shown.lower(): shown for shown in values}
    bare = re.sub(r"\w+\.|['\"]", "", value.lower())
    close = [] if value.lstrip("-").isdigit() else difflib.get_close_matches(bare, by_lower_case, 1)
    listed = list(values) if len(values) <= 8 else [*list(values)[:4], "...", list(values)[-1]]
    return f"did you mean {by_lower_case[close[0]]}?" if close else f"its values are: {', '.join(listed)}"


def _arguments(model: Model, rule: Rule) -> dict[str, Type]:
    """The arguments that the number of a step tells, with their types."""
    own = {parameter.name: parameter.type for parameter in rule.parameters}
    if rule.network is None:
        return own
    links = model.networks[rule.network]
    by_number = 2 if links.order is Order.FIFO else 3
    return dict(zip(rule.message_names[:by_number], (links.node, links.node, links.carries), strict=False)) | own
