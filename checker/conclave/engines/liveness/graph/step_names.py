"""Parses the step names in formulas: ``crash``, ``crash(i=0)``, ``on_vote(i=1) or on_vote(i=2)``."""

import difflib
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache

from conclave.base.errors import UsageError
from conclave.language.data.counters import counters_in
from conclave.language.data.types import IntType, Type
from conclave.language.formulas.formula import OR
from conclave.language.model import Model, Rule
from conclave.language.network import Order
from conclave.language.steps import Argument

_MAX_VALUES = 100_000
"""Arguments of a larger type are not validated."""

_MIN_CACHED_VALUES = 50

_MAX_LISTED_VALUES = 8
"""A message lists only the first few of more values, and the last."""


@dataclass(frozen=True)
class StepName:
    """A pattern for steps: a rule, and the required values of some arguments, as text."""

    rule: str
    required: tuple[tuple[str, str], ...]

    def matches(self, rule: str, arguments: Sequence[Argument]) -> bool:
        if rule != self.rule:
            return False
        shown = {argument.name: argument.type.show(argument.value) for argument in arguments}
        return all(shown.get(name) == text for name, text in self.required)


def parse_step_names(model: Model, text: str) -> tuple[StepName, ...]:
    """Parse the alternatives of a step name.

    Raise ``UsageError`` for an unknown rule, argument or value, and for the message of a FIFO link, which labels do not
    encode.
    """
    names = [_parse_name(model, part.strip()) for part in text.split(OR)]
    # The name of a timeout stands for each way to expire, and that of a link's fault for each place in the link.
    forms = [(rule.name, (rule.at_head or rule).method) for rule in model.rules]
    return (*names, *(replace(name, rule=form) for name in names for form, main in forms if form != main == name.rule))


def matches_step_name(model: Model, text: str, rule: str, arguments: Sequence[Argument]) -> bool:
    """Return whether ``text`` matches a step of ``rule`` with these arguments."""
    return any(name.matches(rule, arguments) for name in parse_step_names(model, text))


def _parse_name(model: Model, text: str) -> StepName:
    match = re.fullmatch(r"(\w+)(?:\((.*)\))?", text)
    if match is None:
        raise UsageError(f"step('{text}') is no name of a step: write crash, or crash(i=0)")

    rules = {rule.name: rule for rule in model.rules}
    if match[1] not in rules:
        close = difflib.get_close_matches(match[1], rules, 1)
        hint = f"did you mean {close[0]}?" if close else f"there are: {', '.join(rules)}"
        raise UsageError(f"step('{text}'): there is no rule {match[1]}; {hint}")

    rule = rules[match[1]]
    allowed = _argument_types(model, rule)
    required: list[tuple[str, str]] = []
    for part in filter(None, (part.strip() for part in _split_arguments(match[2] or ""))):
        name, equals, value = (piece.strip() for piece in part.partition("="))
        if not equals or name not in allowed:
            listed = ", ".join(f"{argument}=..." for argument in allowed) or "none"
            raise UsageError(f"step('{text}'): {part} does not fit {rule.name}; the arguments to ask for are: {listed}")
        if counters_in(allowed[name]):
            problem = f"{name} is an unbounded counter, of which only differences are known"
            raise UsageError(f"step('{text}'): {problem}; name the step without it: step('{rule.name}')")

        # A misspelled value would silently match no step, and a formula about it could hold vacuously.
        values = _values_of(rule, name, allowed[name])
        if values is not None and value not in values and not _may_widen_to(allowed[name], value):
            raise UsageError(f"step('{text}') matches no step: {name} is never {value}; {_suggestion(value, values)}")
        if dict(required).get(name, value) != value:
            raise UsageError(f"step('{text}') gives {name} two values; for either, give step(...) two names")
        required.append((name, value))
    return StepName(rule.name, tuple(required))


def _split_arguments(arguments: str) -> list[str]:
    """Split at the commas that are outside of brackets."""
    parts = [""]
    depth = 0
    for character in arguments:
        depth += (character in "([{") - (character in ")]}")
        if character == "," and depth == 0:
            parts.append("")
        else:
            parts[-1] += character
    return parts


def _values_of(rule: Rule, name: str, domain: Type) -> Collection[str] | None:
    """Return the values of an argument as traces show them, or None if there are too many."""
    if rule.network is not None and rule.receivers is not None and name == rule.message_names[0]:
        return [domain.show(node) for node in domain.values() if node in rule.receivers]
    for parameter in rule.parameters:
        if parameter.name == name and parameter.probabilities:
            return [domain.show(value) for value in parameter.values()]

    if domain.size > _MAX_VALUES:
        return None
    if domain.size >= _MIN_CACHED_VALUES:
        return _shown_values(domain)
    return [domain.show(value) for value in domain.values()]


@lru_cache(maxsize=16)
def _shown_values(value_type: Type) -> Collection[str]:
    return dict.fromkeys(map(value_type.show, value_type.values()))


def _may_widen_to(value_type: Type, value: str) -> bool:
    """Return whether ``value`` could occur once the ``int`` ranges of open size in the type are widened."""

    def is_open(part: object) -> bool:
        inner = [*getattr(part, "types", ()), getattr(part, "element_type", None)]
        if isinstance(part, IntType):
            return part.is_open
        return isinstance(part, Type) and any(map(is_open, inner))

    def form(text: str) -> str:
        return re.sub(r"(?<!\w)-?[1-9]\d*", "0", text)

    return is_open(value_type) and form(value) in map(form, _shown_values(value_type))


def _suggestion(value: str, values: Collection[str]) -> str:
    by_lower_case = {shown.lower(): shown for shown in values}
    bare = re.sub(r"\w+\.|['\"]", "", value.lower())
    if not value.lstrip("-").isdigit():  # Similar digits do not make a similar number.
        close = difflib.get_close_matches(bare, by_lower_case, 1)
        if close:
            return f"did you mean {by_lower_case[close[0]]}?"

    listed = list(values)
    if len(listed) > _MAX_LISTED_VALUES:
        listed = [*listed[:4], "...", listed[-1]]
    return f"its values are: {', '.join(listed)}"


def _argument_types(model: Model, rule: Rule) -> dict[str, Type]:
    """Return the type of each argument that a label encodes."""
    parameters = {parameter.name: parameter.type for parameter in rule.parameters}
    if rule.network is None:
        return parameters
    links = model.networks[rule.network]
    # The receiver, the sender and, unless it is the head of a FIFO link, the message.
    encoded = 2 if links.order is Order.FIFO else 3
    return dict(zip(rule.message_names[:encoded], (links.node, links.node, links.carries), strict=False)) | parameters
