"""Remedies that several diagnostics share. Each is spelled so that the author can copy it into the model."""

from collections.abc import Iterable

from conclave.base.errors import ModelMistake, Position

PUBLIC_NAMES: set[str] = set()
"""The names that the package ``conclave`` exports. It enters them itself."""

_STANDARD_NAMES = {
    "typing": ("Literal", "NamedTuple"),
    "enum": ("Enum", "IntEnum", "auto"),
    "dataclasses": ("dataclass",),
    "fractions": ("Fraction",),
}
_STANDARD_MODULES = ("conclave", "dataclasses", "enum", "itertools", "math", "random", "time", "typing")
_CONSTANTS = {"true": "True", "false": "False", "none": "None", "null": "None", "nil": "None"}
_NODE_PARAMETERS = ("i", "j", "node")


def known_name_remedy(name: str) -> str:
    """Return how to get an undefined name that Conclave or Python has. It is empty for any other name."""
    if name in _CONSTANTS:
        return f"write {_CONSTANTS[name]}"
    if name in _STANDARD_MODULES:
        return f"add at the top of the file: import {name}"
    for module, names in {"conclave": PUBLIC_NAMES, **_STANDARD_NAMES}.items():
        if name in names:
            return f"add at the top of the file: from {module} import {name}"
    return ""


def missing_self(method: str, parameters: Iterable[str], position: Position | None) -> ModelMistake:
    signature = ", ".join(["self", *parameters])
    return ModelMistake(f"{method} lacks its first parameter, self", f"write def {method}({signature})", position)


def node_type_in(cls: type) -> str:
    """Return how the body of a class spells the type of nodes, or dots if the class has no nodes."""
    if "Node" in vars(cls):
        return "Node"
    return next((f"{base.__name__}.Node" for base in cls.__bases__ if hasattr(base, "Node")), "...")


def typed_parameters(cls: type, names: Iterable[str]) -> list[str]:
    """Return the arguments of a rule's decorator, with dots for each type that the name does not reveal."""
    return [f"{name}={node_type_in(cls) if name in _NODE_PARAMETERS else '...'}" for name in names]
