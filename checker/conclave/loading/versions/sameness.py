"""Tells whether a member that all versions must share has the same code, and reads the same values, in two of them."""

import ast
import inspect
from collections.abc import Collection, Iterator, Sequence
from dataclasses import is_dataclass
from enum import Enum
from logging import Logger
from types import FunctionType, ModuleType
from typing import Any

from conclave.language.classes.binding import resolved
from conclave.language.classes.bytecode import function_of
from conclave.language.classes.marks import mark_of
from conclave.language.classes.referenced_names import is_users, names_in
from conclave.language.data.data_types import field_defaults, field_names, is_record_class
from conclave.language.data.domains import Domain
from conclave.language.data.expressions import Expression
from conclave.language.data.translation import nested_types
from conclave.language.data.types import Type
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.loading.versions.views import TRANSLATIONS


def meaning_of(view: Any, name: str, hooks: Collection[str]) -> list[str]:
    """Describe a member of a version with all that it may read, except for variables and ``hooks``."""
    classes = view.__version__.classes[::-1]
    values: list[Any] = []
    names = {*hooks}
    types: list[Type] = []

    def add_member(member: str) -> None:
        names.add(member)
        definitions = [vars(base)[member] for base in classes if member in vars(base)]
        for definition in definitions:
            if isinstance(definition, Domain):
                types.append(resolved(view, definition, member))
                values.extend([str(types[-1])] * (member not in view.variables))
            else:
                values.append(getattr(view, member) if isinstance(definition, Expression) else definition)
            function = function_of(definition)
            if function is None or member not in names_in(function.__code__):  # it hides the inherited ones
                break

    add_member(name)
    if (mark := mark_of(type(view), name)) is not None:
        ends = mark.value.after if isinstance(mark.value.after, tuple | list) else [mark.value.after]
        values += (end.compute(view.parameters) if isinstance(end, Expression) else end for end in ends)
        types += (resolved(view, domain) for domain in mark.value.parameters.values())

    seen = (one.seen for own in vars(view)[TRANSLATIONS].values() for one in own.values())
    gained = {field for typ in nested_types(seen) for field, _ in getattr(typ, "hidden", ())}
    entered: set[object] = set()
    for k, value in enumerate(values, 1):  # the list grows during the loop
        if id(value) not in entered:
            entered.add(id(value))
            values += _parts(value)
            if is_record_class(value):
                values += (default for field, default in field_defaults(value).items() if field not in gained)
            for member in names_in(value.__code__) if _is_written(value) else ():
                if member not in names:
                    add_member(member)
        if k == len(values):
            held = (getattr(typ, "cls", None) or getattr(typ, "element_type", None) for typ in nested_types(types))
            members = {key: one for key, one in _members_of([*values, *held], names) if key not in entered}
            entered.update(members)
            values += members.values()
    return [*map(_describe, values)]


def _members_of(values: Sequence[Any], names: Collection[str]) -> Iterator[tuple[tuple[type, str], Any]]:
    """Yield the methods and constants that code with these names may take from the classes among some values."""
    for cls in (
        base for one in values if isinstance(one, type) for base in one.__mro__ if _is_authors(base.__module__)
    ):
        fields = field_names(cls) if is_record_class(cls) else ()
        for name, member in vars(cls).items():
            is_used = name in names or (name.startswith("__") and _is_written(member) and member.__name__ == name)
            if is_used and name not in fields and not isinstance(member, Enum):
                yield (cls, name), member


def _is_written(value: Any) -> bool:
    """Return whether a value is a function of a model's author, and not one that Python has generated."""
    file = inspect.unwrap(value).__code__.co_filename if isinstance(value, FunctionType) else "<"
    return not file.startswith("<") and not is_conclave_file(file) and _is_authors(value.__module__)


def _is_authors(module: str) -> bool:
    return module.startswith("conclave.models.") or is_users(ModuleType(module))


def _describe(value: Any) -> str:
    """Describe a value without its parts."""
    if _is_written(value):
        source = inspect.getsource(value)
        try:
            return ast.dump(ast.parse(f"if True:\n{source}" if source[0].isspace() else source))
        except SyntaxError:  # the line of a lambda need not be a statement
            return source.strip()
    if isinstance(value, type | ModuleType | FunctionType):
        return value.__name__
    if isinstance(value, Enum):
        return f"{value.name} = {value._value_!r}"
    return type(value).__name__ if [*_parts(value)] or isinstance(value, Logger) else repr(value)


def _parts(value: Any) -> Iterator[object]:
    match value:
        case FunctionType() if _is_written(value):
            yield from _named_values(value)
            yield from (*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values())
            cells = zip(value.__code__.co_freevars, value.__closure__ or (), strict=True)
            yield from (cell.cell_contents for name, cell in cells if name != "__class__")
        case property() | staticmethod() | classmethod():
            yield function_of(value)
        case dict():
            yield from (*value, *value.values())
        case set() | frozenset():
            yield from sorted(value, key=repr)
        case Enum():
            yield type(value)
        case tuple() | list():
            yield from (type(value), *value)
        case _ if is_dataclass(value) and not isinstance(value, type):
            yield from (type(value), *(getattr(value, name) for name in field_names(type(value))))


def _named_values(function: FunctionType) -> Iterator[object]:
    """Yield the globals that a function names, and what it may take from the modules and enums among them."""
    names = [*dict.fromkeys(names_in(function.__code__))]
    owners: list[Any] = [function.__globals__]
    for owner in owners:  # the list grows during the loop
        for value in (owner[name] for name in names if name in owner):
            yield value
            if isinstance(value, type) and issubclass(value, Enum):
                owners.append(value.__members__)
            elif isinstance(value, ModuleType) and is_users(value) and not any(vars(value) is one for one in owners):
                owners.append(vars(value))
