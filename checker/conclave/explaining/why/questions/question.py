"""Reads a question such as ``role[1]``, ``term[0]@7``, ``campaign(i=2)`` or ``@7``, and checks it against a model."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from conclave.base.errors import UsageError
from conclave.explaining.expressions.user_expressions import parse_expression
from conclave.explaining.node_versions import written_name
from conclave.hints.recording.cells import cell_name, cell_type
from conclave.hints.recording.events import Cell
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import MapType, OptionalType, Plain, RecordType, Type
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.model import Model, Rule
from conclave.language.steps import Message, Step
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.trace_text import join_with_or
from conclave.semantics.traces.variable_choice import UserExpression

_STEP = re.compile(r"(.*)@([^]@)'\"]*)", re.DOTALL)
_CALL = re.compile(r"(?:self\.)?(\w+)\s*(?:\((.*)\))?", re.DOTALL)
_NAMED = re.compile(r"(\w+)\s*=(.*)", re.DOTALL)
_WORDS = re.compile(r"[\w ]+")
_MAX_LISTED_VALUES = 12


@dataclass(frozen=True)
class RulePattern:
    """The steps of a rule that have some arguments. These are compared as text, since the user copies them."""

    name: str
    arguments: Mapping[str, str]

    def names(self, rule: Rule) -> bool:
        """In an upgrade, the author's name means the rule of each version."""
        return self.name in (rule.method, written_name(rule))

    def matches(self, rule: Rule, step: Step) -> bool:
        given = (one for one in step.arguments if one.name in self.arguments)
        return self.names(rule) and all(self._fits(one.name, one.type, one.value) for one in given)

    def matches_message(self, model: Model, rule: Rule, message: Message) -> bool:
        """Return whether a handler would receive a message in such a step."""
        if message.network != rule.network or not (rule.receivers is None or message.target in rule.receivers):
            return False
        values = message.target, message.source, message.content
        parameters = zip(_parameters(model, rule).items(), values, strict=False)
        return all(self._fits(name, typ, value) for (name, typ), value in parameters if name in self.arguments)

    def _fits(self, name: str, typ: Type, value: Plain) -> bool:
        return _normal(typ.show(value)) == _normal(self.arguments[name])


@dataclass(frozen=True)
class PropertyName:
    name: str


@dataclass(frozen=True)
class WhyQuestion:
    """``text`` is all that the user has typed, and ``topic`` its part before the step.

    subject: None for a question about the step itself.
    step: None for the end of the run.
    """

    text: str
    topic: str
    subject: Cell | UserExpression | RulePattern | PropertyName | None
    step: int | None


def parse_question(text: str, model: Model) -> WhyQuestion:
    """Raise ``UsageError`` for a question that no run of the model could answer."""
    topic = text.strip()
    step = None
    if found := _STEP.fullmatch(topic):
        topic, number = (part.strip() for part in found.groups())
        if not re.fullmatch("[0-9]{1,9}", number):
            raise UsageError(f"after @ comes the number of a step, as in {topic}@7")
        step = int(number)
    if not topic and not step:
        raise UsageError("name a value, a rule or a step, as in 'term[0]', 'campaign(i=2)' or '@7'")
    subject = _subject(topic, model) if topic else None
    if isinstance(subject, PropertyName) and step is not None:
        raise UsageError(f"{subject.name} is a property of the whole run: leave out @{step}")
    return WhyQuestion(text, topic, subject, step)


def _subject(topic: str, model: Model) -> Cell | UserExpression | RulePattern | PropertyName:
    if (cell := cell_named(model, topic)) is not None:
        return cell
    call = _CALL.fullmatch(topic)
    rules = {rule.method: rule for rule in model.rules if rule.name == rule.method}
    if call and call[1] in rules and (arguments := _split(call[2] or "")) is not None:
        return _pattern(model, rules[call[1]], arguments)
    if topic not in model.parameters and topic not in model.variables and (name := _property_named(model, topic)):
        return PropertyName(name)
    try:
        return parse_expression(topic, model)
    except UsageError:
        is_unknown = call is not None and not hasattr(type(model), call[1]) and call[1] not in model.variables
        if call and is_unknown and (hint := did_you_mean(call[1], [*rules, *model.variables])):
            raise UsageError(f"{type(model).__name__} has no variable, method or rule {call[1]}{hint}") from None
        raise


def _property_named(model: Model, topic: str) -> str | None:
    if not _WORDS.fullmatch(topic):
        return None
    try:
        selection = select_properties(model, [topic])
    except UsageError:
        return None
    return next(iter([*selection.names, *selection.left_out]), None)


def cell_named(model: Model, name: str) -> Cell | None:
    """Return the cell that reports call so. Its keys need not be Python, as in ``up[store]``."""
    variable = re.split(r"[.\[]", name)[0]
    if variable not in model.variables or variable in model.networks or variable in hidden_names(model):
        return None
    cell: Cell | None = Cell(variable)
    while cell is not None and cell_name(model, cell) != name:
        names = ((part, cell_name(model, part)) for part in parts_of(model, cell))
        cell = next(
            (part for part, start in names if name == start or name.startswith((f"{start}.", f"{start}["))), None
        )
    return cell


def parts_of(model: Model, cell: Cell) -> Iterator[Cell]:
    """Yield the entries of a map, or the fields of a record."""
    typ = cell_type(model, cell)
    typ = typ.element_type if isinstance(typ, OptionalType) else typ
    count = 0
    if isinstance(typ, MapType):
        count = len(typ.keys)
    elif isinstance(typ, RecordType) and not isinstance(typ, UnionType):
        count = len(typ.names)
    return (Cell(cell.variable, (*cell.path, index)) for index in range(count))


def _pattern(model: Model, rule: Rule, arguments: list[str]) -> RulePattern:
    parameters = _parameters(model, rule)
    takes = f"{rule.method} takes ({', '.join(parameters)})"
    if len(arguments) > len(parameters):
        raise UsageError(takes)

    given: dict[str, str] = {}
    for place, argument in zip(parameters, arguments, strict=False):
        named = _NAMED.fullmatch(argument)
        name, value = (named[1], named[2].strip()) if named else (place, argument)
        if name not in parameters or name in given:
            raise UsageError(f"{takes}, each at most once")
        if name != rule.message_names[2]:
            _check_value(name, parameters[name], value)
        given[name] = value
    return RulePattern(rule.method, given)


def _parameters(model: Model, rule: Rule) -> dict[str, Type]:
    parameters = {parameter.name: parameter.type for parameter in rule.parameters}
    if rule.network is None:
        return parameters
    links = model.networks[rule.network]
    return dict(zip(rule.message_names, (links.node, links.node, links.carries), strict=True)) | parameters


def _check_value(name: str, typ: Type, text: str) -> None:
    values = [typ.show(value) for value in typ.values()]
    if _normal(text) not in map(_normal, values):
        choices = join_with_or(values) if len(values) <= _MAX_LISTED_VALUES else f"from {values[0]} to {values[-1]}"
        raise UsageError(f"{name} cannot be {text or 'empty'}: it is {choices}")


def _split(text: str) -> list[str] | None:
    """Split at the commas outside of brackets. Return None if the brackets do not match, as in ``a(1) + b(2)``."""
    parts = [""]
    depth = 0
    for sign in text:
        depth += (sign in "([{") - (sign in ")]}")
        if depth < 0:
            return None
        if sign == "," and not depth:
            parts.append("")
        else:
            parts[-1] += sign
    return None if depth else [part.strip() for part in parts if part.strip()]


def _normal(text: str) -> str:
    return re.sub(r"[\s'\"]", "", text).replace("None", "none")
