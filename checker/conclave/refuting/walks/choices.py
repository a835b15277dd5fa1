"""Decides whether a step is disabled only because the range of its rule's parameter ends, as that of a ballot does.

The interpreter executes the rule on a linear number, which stands for all values beyond the range.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import combinations

from conclave.base.errors import Disabled
from conclave.language.data.types import IntType, OptionalType, Plain, RecordType, Type
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.questions.lifted.number_parameters import chooses_numbers, has_numbers
from conclave.refuting.walks.linear_numbers import MixedLines, NotLinear, Validity, linear
from conclave.semantics.interpreter.interpreter import Interpreter

Place = tuple[int, ...]
"""The index of an argument, and those of the nested fields that lead to a number."""

_MAX_EXECUTIONS = 64
"""A step whose guards have more cases than this may be enabled."""


def runs_out_of_choices(lifted: Model, state: State, rules: Iterable[Rule]) -> bool:
    """Return True unless there is a proof that no number beyond the range of a parameter enables one of the rules.

    A step that its last value enables does not count: fairness owes it whatever it owes to the further values.
    """
    interpreter = Interpreter(lifted)
    choices = _last_choices(interpreter, state, rules)
    disabled = ((step, starts) for step, starts in choices if type(interpreter.obstacle(state, step)) is Disabled)
    try:
        return any(_is_ever_enabled(interpreter, state, step, starts) for step, starts in disabled)
    except NotLinear:
        return True


def chooses_among_growing(lifted: Model, state: State, rules: Iterable[Rule]) -> bool:
    """Return whether a rule relates a parameter to a linear number of ``state``, which will outgrow its range."""
    interpreter = Interpreter(lifted)
    for step, starts in _last_choices(interpreter, state, rules):
        try:
            _is_ever_enabled(interpreter, state, step, starts)
        except MixedLines:
            return True
        except NotLinear:
            continue
    return False


def rules_that_choose_collections(lifted: Model, rules: Iterable[Rule]) -> list[str]:
    """Return those with a collection of numbers in a parameter, of which ``runs_out_of_choices`` knows nothing."""

    def has_collection(typ: Type) -> bool:
        if isinstance(typ, RecordType):
            return any(map(has_collection, typ.types))
        if isinstance(typ, OptionalType):
            return has_collection(typ.element_type)
        return not isinstance(typ, IntType) and has_numbers(lifted, typ)

    return [rule.name for rule in rules if any(has_collection(parameter.type) for parameter in rule.parameters)]


def _last_choices(
    interpreter: Interpreter, state: State, rules: Iterable[Rule]
) -> Iterator[tuple[Step, dict[Place, int]]]:
    """Yield each step with each set of its numbers that end their ranges: their places, and their next values."""
    for rule in rules:
        if not chooses_numbers(interpreter.model, rule):
            continue
        names = {parameter.name for parameter in rule.parameters if has_numbers(interpreter.model, parameter.type)}
        for step in interpreter.steps(state, [rule]):
            named = ((k, argument) for k, argument in enumerate(step.arguments) if argument.name in names)
            last = [end for k, a in named for end in _ends(interpreter.model, a.type, a.value, (k,))]
            for count in range(1, len(last) + 1):
                yield from ((step, dict(chosen)) for chosen in combinations(last, count))


def _ends(lifted: Model, typ: Type, value: Plain, place: Place) -> Iterator[tuple[Place, int]]:
    """Yield the numbers in a value that end their ranges, apart from those in collections."""
    if value is None or not has_numbers(lifted, typ):
        return
    if isinstance(typ, OptionalType):
        yield from _ends(lifted, typ.element_type, value, place)
    elif isinstance(typ, RecordType):
        for k, part in enumerate(typ.types):
            yield from _ends(lifted, part, value[k], (*place, k))
    elif isinstance(typ, IntType) and not typ.contains(value + 1):
        yield place, value + 1


def _with_number(value: Plain, path: Place, number: int) -> Plain:
    if not path:
        return number
    return tuple(_with_number(part, path[1:], number) if k == path[0] else part for k, part in enumerate(value))


def _is_ever_enabled(interpreter: Interpreter, state: State, step: Step, starts: Mapping[Place, int]) -> bool:
    """Try all values from ``starts`` on for the arguments at these places. Raise ``NotLinear`` if that fails."""
    pending = [dict(starts)]
    for corner in pending:  # The list grows during the loop.
        if len(pending) > _MAX_EXECUTIONS:
            raise NotLinear
        validities = {place: Validity() for place in corner}
        arguments = list(step.arguments)
        for place, start in corner.items():
            argument = arguments[place[0]]
            value = _with_number(argument.value, place[1:], linear(start, 1, validities[place]))
            arguments[place[0]] = replace(argument, value=value)
        if type(interpreter.obstacle(state, Step(step.rule, tuple(arguments)))) is not Disabled:
            return True

        further = ({**corner, k: corner[k] + v.rounds} for k, v in validities.items() if v.rounds is not None)
        pending += [other for other in further if other not in pending]
    return False
