"""Finds the types that two versions share by name, and where that would change what the older one does."""

import ast
import inspect
from collections.abc import Callable, Iterable, Iterator
from dataclasses import is_dataclass
from enum import Enum
from types import FunctionType, ModuleType
from typing import Any, get_origin

from conclave.language.classes.referenced_names import names_in
from conclave.language.data.data_types import field_defaults, field_names, is_record_class, user_attributes
from conclave.language.data.domains import Record
from conclave.language.data.types import Type
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.language.model import Model
from conclave.loading.sibling_modules import is_library


def is_shared_type(value: object) -> bool:
    """Return whether a global is a kind of value that versions may share by its name."""
    if isinstance(value, type) and not issubclass(value, Model):
        is_data = is_record_class(value) or issubclass(value, Enum)
        return is_data and not value.__module__.startswith("conclave.language")
    return isinstance(value, Record) or get_origin(value) is not None


def is_written_in(file: object) -> bool:
    """Return whether a file is the user's."""
    return isinstance(file, str) and not (file.startswith("<") or is_conclave_file(file) or is_library(file))


def stored_classes(model: Model) -> set[type]:
    """Return the classes whose values a model keeps in its variables and messages."""
    parts: list[Any] = [*model.variables.values()]
    for part in parts:  # the list grows during the loop
        if isinstance(part, Type):
            parts += (getattr(part, name, None) for name in ("element_type", "domain", "cls"))
            parts += (*getattr(part, "types", ()), *getattr(part, "variants", ()))
    return {part for part in parts if isinstance(part, type)}


def changed_member(own: type, later: type) -> str | None:
    """Name a member, a method, a constant or a default of ``own`` that means something else in ``later``."""
    old = _members(own)
    new = _members(later)
    operators = (name for name in new if name.startswith("__"))
    return next((name for name in (*old, *operators) if old.get(name) != new.get(name)), None)


def has_grown(own: object, later: Any) -> bool:
    return isinstance(own, type) and issubclass(own, Enum) and len(own) != len(later)


def _members(cls: Any) -> dict[str, object]:
    fields = field_names(cls) if is_record_class(cls) else ()
    written = {name: inspect.getattr_static(cls, name) for name in user_attributes(cls) - {*fields}}
    members = {name: one for name, one in written.items() if _is_behavior(name, one)}
    if issubclass(cls, Enum):
        members |= {name: one.value for name, one in cls.__members__.items()}
    elif fields:
        members |= field_defaults(cls)
    return {name: meaning_of(member) for name, member in members.items()}


def _is_behavior(name: str, member: object) -> bool:
    """Python adds many attributes to a class. They all end with an underscore, or begin with one in a tuple."""
    if isinstance(member, FunctionType):
        return is_written_in(member.__code__.co_filename) and member.__name__ == name
    return not name.endswith("_") and name not in ("_fields", "_field_defaults", "_make")


def meaning_of(value: object) -> list[str]:
    """Return a description that is equal for two functions or constants if they behave alike."""
    return [*map(_describe, reached([value], is_shared_type))]


def _describe(value: object) -> str:
    """Describe a value without its parts, which ``reached`` lists."""
    if isinstance(value, FunctionType) and is_written_in(value.__code__.co_filename):
        return syntax_of(value)
    if isinstance(value, type | ModuleType | FunctionType):
        return value.__name__
    if isinstance(value, Enum):
        return value.name
    return type(value).__name__ if [*_parts(value)] else repr(value)


def reached(roots: Iterable[object], is_opaque: Callable[[object], bool]) -> list[object]:
    """Return the values that code can get from these, with their repetitions. An opaque one is not entered."""
    found = [*roots]
    entered = set()
    for value in found:  # the list grows during the loop
        if id(value) not in entered and not is_opaque(value):
            entered.add(id(value))
            found += _parts(value)
    return found


def _parts(value: Any) -> Iterator[object]:
    match value:
        case FunctionType() if is_written_in(value.__code__.co_filename):
            names = [*dict.fromkeys(names_in(value.__code__))]
            owners = [value.__globals__]
            for owner in owners:  # the list grows during the loop
                named = [owner[name] for name in names if name in owner]
                yield from named
                modules = (vars(one) for one in named if isinstance(one, ModuleType))
                owners += [one for one in modules if is_written_in(one.get("__file__")) and not _is_in(one, owners)]
            yield from (*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values())
            yield from (cell.cell_contents for cell in value.__closure__ or ())
        case type():
            yield from (member for name, member in vars(value).items() if _is_behavior(name, member))
        case property():
            yield value.fget
        case staticmethod() | classmethod():
            yield value.__func__
        case dict():
            yield from (*value, *value.values())
        case set() | frozenset():
            yield from sorted(value, key=repr)
        case Enum():
            yield type(value)
        case tuple() | list():
            yield from (type(value), *value)
        case _ if is_dataclass(value):
            yield from (type(value), *(getattr(value, name) for name in field_names(type(value))))


def _is_in(namespace: object, namespaces: Iterable[object]) -> bool:
    return any(namespace is other for other in namespaces)


def syntax_of(method: object) -> str:
    """Return the same text for two methods that differ at most in their layout."""
    if not isinstance(method, FunctionType):
        return repr(method)
    source = inspect.getsource(method)
    return ast.dump(ast.parse(f"if True:\n{source}" if source[0].isspace() else source))
