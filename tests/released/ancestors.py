"""Prints each public class with its public ancestors, in the order in which Python looks for a method.

With each release installed: ``python ancestors.py | sort -u - ancestors.txt -o ancestors.txt``
"""

import importlib
import inspect
import pkgutil

import conclave
import conclave.models


def public_classes() -> dict[str, type]:
    names: dict[str, object] = {}
    exec("from conclave import *", names)

    models = [module.name for module in pkgutil.walk_packages(conclave.models.__path__, "conclave.models.")]
    for module in ("conclave.errors", *models):
        for name, value in vars(importlib.import_module(module)).items():
            if name[0] != "_" and not any(value is names.get(short) for short in (name, f"errors.{name}")):
                names[f"{module.removeprefix('conclave.')}.{name}"] = value
    return {name: cls for name, cls in names.items() if inspect.isclass(cls) and cls.__module__.startswith("conclave")}


def main() -> None:
    # A class that several modules import has the name of the one that defines it.
    names = {
        cls: name
        for name, cls in public_classes().items()
        if not name.startswith("models.") or f"conclave.{name}" == f"{cls.__module__}.{cls.__name__}"
    }
    for cls in sorted(names, key=names.get):
        ancestors = [base for base in cls.__mro__[1:-1] if base in names or base.__module__ == "builtins"]
        if ancestors:
            print(names[cls], *(names.get(base, base.__name__) for base in ancestors))


if __name__ == "__main__":
    main()
