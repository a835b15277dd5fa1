"""Remedies that several diagnostics share. Each is spelled so that the author can copy it into the model."""

from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Iterable
from importlib.util import decode_source
from pathlib import Path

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


def encoding_mistake(file: str) -> ModelMistake | None:
    """Return the mistake of a source file that is neither in UTF-8 nor in the encoding that it declares."""
    try:
        source = Path(file).read_bytes()
    except OSError:
        return None

    remedy = "save the file as UTF-8"
    if source.startswith((BOM_UTF16_LE, BOM_UTF16_BE)) or b"\0" in source[:2]:
        return ModelMistake("this text is in UTF-16", remedy, Position(file, 1, 1))
    try:
        decode_source(source)
    except (SyntaxError, UnicodeDecodeError):
        before, is_invalid, _ = source.decode(errors="replace").partition("\N{REPLACEMENT CHARACTER}")
        if is_invalid:
            lines = before.split("\n")
            return ModelMistake("this is not text in UTF-8", remedy, Position(file, len(lines), len(lines[-1]) + 1))
    return None
