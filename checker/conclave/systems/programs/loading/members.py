"""Which members of the checker's own standard library a program gets: constants, and those in ``members.toml``.

Any other has a stand-in that is refused when it is used, so that what a new Python adds cannot reach the real machine.
"""

import re
import tomllib
from collections import defaultdict
from functools import cache
from pathlib import Path
from typing import Any

_CONSTANTS = (int, float, complex, str, bytes, re.Pattern, type(None))
_EVERY_MODULE = "*"


def is_constant(value: Any) -> bool:
    """Return whether a value is immutable data, or a class of exceptions or of tuples."""
    if isinstance(value, tuple | frozenset):
        return all(map(is_constant, value))
    return isinstance(value, _CONSTANTS) or (isinstance(value, type) and issubclass(value, BaseException | tuple))


def is_passed(module: str, name: str, value: Any) -> bool:
    return name in listed("passed", module) or is_constant(value)


@cache
def listed(section: str, module: str) -> frozenset[str]:
    """Return the members of a module in the section "passed" or "refused"."""
    table = _tables()[section]
    package, dot, _ = module.partition(".")
    return frozenset([*table[module], *table[_EVERY_MODULE], *(table[f"{package}.*"] if dot else ())])


@cache
def _tables() -> dict[str, dict[str, list[str]]]:
    tables: dict[str, dict[str, list[str]]] = {}
    for section, groups in tomllib.loads(Path(__file__).with_suffix(".toml").read_text()).items():
        table = tables[section] = defaultdict(list)
        for modules, names in groups.items():
            for module in modules.split():
                table[module] += names.split()
    return tables
