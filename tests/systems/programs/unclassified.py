"""Prints the members of the shared standard library that nobody has classified. It needs a Python of its own."""

import importlib
import pkgutil
import sys
import warnings
from collections.abc import Iterator
from contextlib import suppress
from types import ModuleType

from conclave.base.lazy_imports import global_value
from conclave.systems.programs.loading import library, members
from conclave.systems.programs.loading.stand_ins import is_part

COPIED = (*sorted(library.SHARED & sys.stdlib_module_names), "_functools", "_imp", "builtins", "sys")
REPLACED = library.REPLACED | library.VIRTUAL | {"builtins": library.BUILTINS}


def in_package(name: str) -> Iterator[str]:
    with suppress(ImportError, LookupError):  # it belongs to another system
        module = importlib.import_module(name)
        yield from in_module(name, module)
        for child in pkgutil.iter_modules(getattr(module, "__path__", [])):
            if child.name != "__main__":
                yield from in_package(f"{name}.{child.name}")


def in_module(name: str, module: ModuleType) -> Iterator[str]:
    refused = members.listed("refused", name)
    if "*" in refused:
        return
    for member in vars(module).keys() - refused - REPLACED.get(name, {}).keys():
        value = global_value(vars(module), member)
        if type(value) is not ModuleType and not members.is_passed(name, member, value):
            yield f"{name} {member}"
        elif type(value) is ModuleType and is_part(name, member, value):
            yield from in_module(f"{name}.{member}", value)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    for line in sorted({line for top in COPIED for line in in_package(top)}):
        print(line)
