"""The faults that a model is meant to survive: ``class Mine(Election, survives="crashes=1 partitions=1")``.

The declaration changes no verdict. It is a keyword of the class, so it takes no name from the model.
"""

from typing import Any

from conclave.base.errors import ModelMistake, Position, UsageError
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.faults.store_faults import budget_hint
from conclave.language.time_values import without_units

SURVIVES = "survives"
SURVIVED_FAULTS = "__survives__"
"""The class attribute that holds the text."""
_REMEDY = f'write parameters as on the command line: {SURVIVES}="crashes=1 partitions=1", or {SURVIVES}="" for none'


def declare_survived_faults(cls: Any, text: object, position: Position | None) -> None:
    """Raise ``ModelMistake`` unless the text assigns valid values to parameters of the class."""
    subject = f"{SURVIVES}={text!r} on {cls.__name__}"
    if not isinstance(text, str):
        raise ModelMistake(f"{subject} is no string", _REMEDY, position)

    for assignment in text.split():
        name, equals, value = assignment.partition("=")
        if not equals or not name:
            raise ModelMistake(f"{subject}: {assignment} is not of the form name=value", _REMEDY, position)
        if name not in cls.declared_parameters:
            hint = budget_hint(cls, name) or did_you_mean(name, cls.declared_parameters)
            raise ModelMistake(f"{subject}: the model has no parameter {name}{hint}", _REMEDY, position)
        try:
            if isinstance(plain := without_units(cls, name, value), str):
                cls.declared_parameters[name].parse(plain)
        except UsageError as error:
            raise ModelMistake(f"{subject}: {error}", _REMEDY, position) from None
    setattr(cls, SURVIVED_FAULTS, text)


def survived_faults(cls: Any) -> dict[str, str] | None:
    """Return the values as text, by parameter; None if neither the class nor a base declares any."""
    text: str | None = getattr(cls, SURVIVED_FAULTS, None)
    if text is None:
        return None
    assignments = (assignment.partition("=") for assignment in text.split())
    declared = cls.declared_parameters
    return {name: value for name, _, value in assignments if name in declared}
