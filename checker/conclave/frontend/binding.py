"""Arguments bound to the parameters of a function, as Python does it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.base.numerals import plural
from conclave.frontend.core import Function
from conclave.language.model import nearest


def bind(
    function: Function,
    arguments: Sequence[Any],
    named: Mapping[str, Any],
    position: Position | None,
    default: Callable[[str], Any],
    collect: Callable[[Sequence[Any]], Any] = tuple,
) -> dict[str, Any]:
    """A value for each parameter; raises ``ModelMistake`` where the arguments do not fit.

    default: the value of a parameter that is left out. collect: makes the value of ``*rest``.
    """
    names = function.parameters
    found = dict(zip(names[: function.positional], arguments, strict=False))
    if len(found) == len(names) == len(arguments) and not named and function.rest is None:
        return found
    remedy, position = "give each parameter one value", position or function.position
    shown = f"{function.name}({', '.join(names)})"
    for name, value in named.items():
        if name in found or name not in names[function.unnamed :]:
            raise ModelMistake(f"{shown} has no parameter {name}{nearest(name, names)} left to give", remedy, position)
        found[name] = value
    extra = arguments[function.positional :]
    if (extra and function.rest is None) or any(name not in found and name not in function.optional for name in names):
        count = len(arguments) + len(named)
        problem = f"a call with {plural(count, 'argument')} of {shown}, which takes {len(names)}"
        raise ModelMistake(problem + (" (self is one of them)" if names[:1] == ("self",) else ""), remedy, position)
    found |= {name: default(name) for name in names if name not in found}
    return found if function.rest is None else found | {function.rest: collect(extra)}


def default_of(function: Function, name: str) -> Any:
    """The Python object that is the default of a parameter of a function that is no inner one."""
    python = function.source.function
    plain = zip(reversed(function.parameters[: function.positional]), reversed(python.__defaults__ or ()), strict=False)
    return (dict(plain) | (python.__kwdefaults__ or {}))[name]
