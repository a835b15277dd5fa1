"""The parameters that a class gets with its first ``@timeout(after=...)``."""

from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.classes.marks import mark_value
from conclave.language.classes.overriding import declaration_position
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.params import Parameter

LATENCY = "latency"
SLOW_LINKS = "slow_links"
LONGEST_STALL = "longest_stall"
RESOLUTION = "resolution"

AUTOMATIC = 0
"""As ``longest_stall`` or ``resolution``: Conclave derives it from the durations."""

TIME_PARAMETERS = {
    LATENCY: (0, "longest time that a message takes"),
    SLOW_LINKS: (1, "times a link stalls in a run"),
    LONGEST_STALL: (AUTOMATIC, "longest time that a link stalls or a node is paused; 0: longer than any timeout"),
    RESOLUTION: (AUTOMATIC, "length of a tick; 0: the greatest common factor of all durations"),
}
"""The default and the description of each parameter."""


class TimeParameter(Parameter):
    """One of ``TIME_PARAMETERS``. In a model without durations, a parameter of that name is the model's own."""


def has_durations(cls: Any) -> bool:
    return any(mark_value(cls, name).after is not None for name in cls.rule_names)


def declare_time_parameters(cls: Any) -> None:
    """Add the parameters to a class with durations. It may declare them itself, to give them other defaults."""
    for name, (default, doc) in TIME_PARAMETERS.items():
        declared = getattr(cls, name, None)
        if isinstance(declared, TimeParameter):
            continue

        parameter = TimeParameter(default, doc, least=0, most=None, unlimited=name == SLOW_LINKS)
        parameter.name = name
        if type(declared) is Parameter and type(declared.default) is int:
            parameter.default = declared.default
            parameter.doc = declared.doc or doc
            parameter.least = max(declared.least or 0, 0)
            parameter.most = declared.most
            parameter.position = declared.position
        elif declared is not None:
            problem = f"{name} is a parameter of every model with after= ({doc}), but is something else here"
            remedy = f"write {name} = Param(...) with a whole number, or choose another name"
            raise ModelMistake(problem, remedy, declaration_position(declared) or class_position(cls))

        setattr(cls, name, parameter)
        cls.declared_parameters[name] = parameter
