"""Makes the modules of a program that it does not execute: copies of the checker's, and virtual ones for those in C."""

import importlib
import sys
from collections.abc import Callable
from types import FunctionType, ModuleType
from typing import Any

from conclave.base.lazy_imports import global_value
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.programs.loading import library
from conclave.systems.programs.loading.members import is_passed


def copy_of(real: ModuleType, name: str, import_module: Callable[[str], Any]) -> ModuleType:
    """Return a module with the same members, which a process can replace for itself."""
    top = name.partition(".")[0]
    is_listed = top == "sys" or (top in library.SHARED and is_stdlib(top))
    members = members_of(real, name) if is_listed else dict(vars(real))
    members |= {key: value for key, value in library.REPLACED.get(name, {}).items() if key in members}
    is_package = top in library.SHARED and "__path__" in members

    imported = {}
    for key, value in [entry for entry in vars(real).items() if type(entry[1]) is ModuleType]:
        if is_package and f"{name}.{key}" in sys.modules:
            del members[key]  # it gets its own copy, when the program imports it
        elif is_listed and is_part(name, key, value):
            members[key] = copy_of(value, f"{name}.{key}", import_module)
        elif is_listed:
            imported[key] = value.__name__  # ``inspect.os`` is the program's ``os``
            del members[key]
    if imported:
        members["__getattr__"] = _importing(name, imported, import_module, members.get("__getattr__"))

    module = ModuleType(name)
    vars(module).update(members)
    return module


def members_of(real: ModuleType, name: str) -> dict[str, Any]:
    """Return the members of a module of the standard library, with a stand-in for each that is not passed on."""
    members = {key: global_value(vars(real), key) for key in list(vars(real))}
    return {
        key: value if is_passed(name, key, value) else _stand_in(name, key, value, library.UNLISTED)
        for key, value in members.items()
    }


def is_part(module: str, name: str, member: ModuleType) -> bool:
    """Return whether a module belongs to the one that holds it, like ``sys.monitoring``, and is not just imported."""
    return f"{module}.{name}" in sys.modules or member.__name__ not in sys.modules


def _importing(module: str, imported: dict[str, str], import_module: Callable[[str], Any], otherwise: Any) -> Any:
    """Return the ``__getattr__`` of a copy. To import the modules at once would slow down each start."""

    def look_up(name: str) -> Any:
        if name in imported:
            return import_module(imported[name])
        if otherwise is not None:
            return otherwise(name)
        raise AttributeError(f"module {module!r} has no attribute {name!r}")

    return look_up


def rebind(module: ModuleType, names: dict[str, Any]) -> None:
    """Let the functions of a copy that look at modules or files see those of the program, given by global ``names``."""
    namespaces: dict[str, dict[str, Any]] = {}  # inspect has a function of annotationlib, with other globals
    for name in library.REBOUND.get(module.__name__, ()):
        old = vars(module).get(name)
        if isinstance(old, FunctionType):
            namespace = namespaces.setdefault(old.__module__, old.__globals__ | names)
            new = FunctionType(old.__code__, namespace, name, old.__defaults__, old.__closure__)
            new.__kwdefaults__ = old.__kwdefaults__
            namespace[name] = vars(module)[name] = new


def virtual(name: str) -> ModuleType:
    """Return a module with all names of a real one in C. A function that is not virtual is refused when called."""
    module = ModuleType(name)
    reason = library.REFUSALS.get(name, library.COMPILED)
    for key, value in vars(importlib.import_module(name)).items():
        if isinstance(value, dict | list | set) and not key.startswith(library.ABSENT):
            setattr(module, key, value.copy())  # a table of constants
        elif not key.startswith(library.ABSENT):
            setattr(module, key, value if is_passed(name, key, value) else _stand_in(name, key, value, reason))

    vars(module).update(unbound(library.VIRTUAL.get(name, {})))
    return module


def _stand_in(module: str, name: str, real: Any, reason: tuple[str, str]) -> Any:
    shown_name = f"{'os' if module == 'posix' else module.lstrip('_')}.{name}"
    refusal = library.refusal(shown_name, *reason)
    if isinstance(real, type):  # libraries derive classes that they never use
        methods = [key for key, member in vars(real).items() if callable(member) and not key.startswith("__")]
        constants = {key: member for key, member in vars(real).items() if type(member) is int}
        return type(name, (), {"__module__": module, **constants, **dict.fromkeys(("__init__", *methods), refusal)})
    if callable(real):
        refusal.__name__ = refusal.__qualname__ = name
        return refusal
    return _Withheld(refusal)


class _Withheld:
    """Stands for an object of the real machine or of the checker's interpreter, such as ``sys.monitoring``."""

    def __init__(self, refusal: Callable[[], Any]) -> None:
        vars(self)["_refusal"] = refusal

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):  # code that goes through all members of a module asks for these
            raise AttributeError(name)
        return self._refusal()

    def _refuse(self, *arguments: Any) -> Any:
        return self._refusal()

    __setattr__ = __bool__ = __len__ = __iter__ = __contains__ = __getitem__ = __setitem__ = _refuse


def unbound(members: dict[str, Any]) -> dict[str, Any]:
    """Like those in C, these functions must not become methods when a class holds them."""
    return {name: staticmethod(value) if type(value) is FunctionType else value for name, value in members.items()}
