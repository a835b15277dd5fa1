"""What a model's class says about it, for ``conclave list`` and for its page of the gallery. Nothing is checked."""

import inspect
import sys
from typing import Any

from conclave.base.errors import Position
from conclave.base.masking import masked
from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.time_inference import is_time_parameter
from conclave.language.diagnostics.source_positions import is_shipped_model
from conclave.language.election import Election
from conclave.language.faults.store_faults import store_budget
from conclave.language.faults.survived import survived_faults
from conclave.language.parameter_text import parse_parameters
from conclave.language.timeouts.parameters import has_durations
from conclave.language.timers import declares_timer
from conclave.language.units import time_unit_of, unit_of_code
from conclave.semantics.results.election_properties import election_property_names, unclaimed_properties

LEAVES_OUT = "Leaves out:"
"""The beginning of the paragraph of a class's docstring that says what the model leaves out of the real system."""

_ENVIRONMENT = "conclave.language."
"""The package of the base classes that declare ``n`` and the faults."""


def describe(name: str, model: type[Any]) -> dict[str, Any]:
    """Return the entry of ``conclave list --json``."""
    unclaimed = unclaimed_properties(model)
    unit = time_unit_of(model)
    declared = model.declared_parameters
    return {
        "name": name,
        "class": model.__name__,
        "summary": summary_of(model),
        "file": inspect.getsourcefile(model),
        "time_unit": unit,
        "parameters": [
            {"name": p.name, "default": masked(p.show(p.default)), "takes": p.describe_values(), "doc": p.doc}
            | ({"unit": own} if (own := unit_of_code(model, p.name)) else {})
            | ({"unit": unit} if unit and is_time_parameter(model, p.name) else {})
            for p in declared.values()
        ],
        "survives": survived_faults(model),
        "rules": list(model.rule_names),
        "claims": [name for name in election_property_names(model) if name not in unclaimed],
        "not claimed": unclaimed,
        "properties": [name.replace("_", " ") for name in (*model.invariant_names, *model.temporal_names)],
    }


def paragraphs_of(documented: object) -> list[str]:
    doc = _doc_of_model(documented) if isinstance(documented, type) else inspect.getdoc(documented)
    return (doc or "").strip().split("\n\n")


def _doc_of_model(model: type) -> str:
    """Return the docstring of the class, of its module, or of a base. That of ``Election`` describes no model."""
    bases = (base for base in model.__mro__ if is_user_class(base) or is_shipped_model(base))
    owners = (owner for base in bases for owner in (base, sys.modules.get(base.__module__)) if owner)
    return inspect.cleandoc(next((owner.__doc__ for owner in owners if owner.__doc__), ""))


def summary_of(model: type[Any]) -> str:
    return " ".join(paragraphs_of(model)[0].split())


def left_out_by(model: type[Any]) -> str:
    """Return the paragraph that begins with ``LEAVES_OUT``, of the model or its nearest base that has one; or ""."""
    paragraphs = (paragraph for base in model.__mro__ for paragraph in paragraphs_of(base))
    return next((paragraph for paragraph in paragraphs if paragraph.startswith(LEAVES_OUT)), "")


def failing_parameters(mistake: type[Any]) -> dict[str, str]:
    """Return the ``where`` of a mistake, as on the command line."""
    declared = mistake.declared_parameters
    return {name: declared[name].show(value) for name, value in parse_parameters(mistake, []).items()}


def assignments(values: dict[str, Any]) -> str:
    return " ".join(f"{name}={value}" for name, value in values.items())


def own_parameters(model: type[Any]) -> set[str]:
    """Return the parameters that a model declares, with those of its service, such as a session's timeout."""
    declared = model.declared_parameters
    written = {name for name in declared if _is_written_in(model, declared[name].position)}
    return written | (inherited_parameters(model) - Election.declared_parameters.keys())


def inherited_parameters(model: type[Any]) -> set[str]:
    """Return the parameters that the base classes of the language declare, such as ``n`` and the faults."""
    declared = model.declared_parameters
    names = {name for base in model.__mro__ if base.__module__.startswith(_ENVIRONMENT) for name in vars(base)}
    return names.intersection(declared) - {store_budget(model)}


def _is_written_in(model: type[Any], position: Position | None) -> bool:
    """The language adds the parameters of time to the model's class, so only their position tells them apart."""
    modules = (
        sys.modules.get(base.__module__) for base in model.__mro__ if not base.__module__.startswith(_ENVIRONMENT)
    )
    return position is not None and position.file in [getattr(module, "__file__", None) for module in modules]


def remark_on_time(model: type[Any]) -> str:
    if unit := time_unit_of(model):
        return f"unit of time: {unit}; a time may also be given with a unit, as in 500ms, 15s or 1m30s"
    if hasattr(model, "__conclave_implementations__"):
        return ""
    if has_durations(model):
        return 'unit of time: not declared; with time_unit = "ms" in the class, a time may be given as 15s'
    return "unit of time: ticks of no fixed length" if declares_timer(model.declared_variables) else ""


def meaning_of(parameter: dict[str, str]) -> str:
    """Return the description of a parameter, with its unit and the values that it takes."""
    unit = f"in {parameter['unit']}, " if "unit" in parameter else ""
    return f"{parameter['doc']} ({unit}{parameter['takes']})"
