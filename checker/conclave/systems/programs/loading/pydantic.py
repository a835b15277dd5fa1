"""Adjustments of pydantic, whose compiled core knows the checker's ``datetime``, and not that of a program."""

import datetime
from collections.abc import Callable
from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import current

_CONVERTED = ("date", "datetime", "time")


def _converting(core_schema: Any, schema: Any, own: Any) -> Any:
    """Wrap the schema of a program's class ``own``, so that the core sees the checker's class of that name."""

    def to_real(value: Any) -> Any:
        return getattr(datetime, own.__name__).fromisoformat(own.isoformat(value)) if isinstance(value, own) else value

    def validate(value: Any, handler: Any) -> Any:
        result = handler(to_real(value))
        return value if isinstance(value, own) else own.fromisoformat(result.isoformat())

    def serialize(value: Any, handler: Any, info: Any) -> Any:
        if not isinstance(value, own):
            return handler(value)  # in a union, this tells that the value is of another member
        return handler(to_real(value)) if info.mode_is_json() else value

    serialization = core_schema.wrap_serializer_function_ser_schema(serialize, schema=schema, info_arg=True)
    return core_schema.no_info_wrap_validator_function(validate, schema, serialization=serialization)


def _adjust_schemas(module: Any) -> None:
    def generate(self: Any, own: Any) -> Any:
        return _converting(module.core_schema, exact[own](self, own), own)

    handlers = getattr(module.GenerateSchema, "_handlers", {})  # older versions have no such table
    exact = dict(handlers)
    for name in _CONVERTED:
        handlers[getattr(module.datetime, name)] = generate


def _adjust_references(module: Any) -> None:
    """A schema names its class by ``id``, which differs each time that a process defines the class."""

    def identify(value: Any) -> int | str:
        if not isinstance(value, type):
            return id(value)
        namesakes = module._namesakes.setdefault(f"{value.__module__}.{value.__qualname__}", [])
        number = next((k for k, other in enumerate(namesakes) if other is value), len(namesakes))
        if number == len(namesakes):
            namesakes.append(value)
        return f"{value.__module__}-{number}"

    module._namesakes = {}  # in the module, it is part of the state of each process
    module.id = identify


def _adjust_deferred_validators(module: Any) -> None:
    """With ``defer_build``, as in the client of Kubernetes, each process would build a function's validators anew."""

    def create(wrapper: Any) -> None:
        process = current().process
        if process is None:
            exact(wrapper)
        else:
            process.modules.finish_import(f"{wrapper.module}.{wrapper.qualname}", wrapper, lambda: exact(wrapper))

    exact: Any = getattr(module.ValidateCallWrapper, "_create_validators", None)  # older versions defer nothing
    if exact is not None:
        module.ValidateCallWrapper._create_validators = create


def _no_plugins() -> tuple[()]:
    """Looking for them would read the metadata of every installed package."""
    current().world.assumptions.add(departures.PYDANTIC_PLUGINS)
    return ()


PYDANTIC: dict[str, Callable[[Any], None]] = {
    "pydantic._internal._type_refs": _adjust_references,
    "pydantic._internal._generate_schema": _adjust_schemas,
    "pydantic._internal._validate_call": _adjust_deferred_validators,
    "pydantic.plugin._loader": lambda module: setattr(module, "get_plugins", _no_plugins),
}
