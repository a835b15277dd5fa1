"""Binds call arguments to the parameters of a function, by Python's rules."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.base.numerals import plural
from conclave.language.model import did_you_mean
from conclave.semantics.frontend.core import Function


def bind(
    function: Function,
    arguments: Sequence[Any],
    keywords: Mapping[str, Any],
    position: Position | None,
    default: Callable[[str], Any],
    collect: Callable[[Sequence[Any]], Any] = tuple,
) -> dict[str, Any]:
    """Return the value of each parameter. Raise ``ModelMistake`` if the arguments do not fit.

    ``default``: returns the value of an omitted parameter.
    ``collect``: builds the value of ``*rest``.
    """
    names = function.parameters
    bound = dict(zip(names[: function.positional], arguments, strict=False))
    if len(bound) == len(names) == len(arguments) and not keywords and function.rest is None:
        return bound

    remedy = "give each parameter one value"
    position = position or function.position
    signature = f"{function.name}({', '.join(names)})"
    for name, value in keywords.items():
        if name in bound or name not in names[function.unnamed :]:
            problem = f"{signature} has no parameter {name}{did_you_mean(name, names)} left to give"
            raise ModelMistake(problem, remedy, position)
        bound[name] = value

    extra = arguments[function.positional :]
    is_one_missing = any(name not in bound and name not in function.optional for name in names)
    if is_one_missing or (extra and function.rest is None):
        count = len(arguments) + len(keywords)
        problem = f"a call with {plural(count, 'argument')} of {signature}, which takes {len(names)}"
        if names[:1] == ("self",):
            problem += " (self is one of them)"
        raise ModelMistake(problem, remedy, position)

    bound |= {name: default(name) for name in names if name not in bound}
    if function.rest is not None:
        bound[function.rest] = collect(extra)
    return bound


def default_of(function: Function, name: str) -> Any:
    """Return the default value of a parameter. The function must not be an inner function."""
    python = function.source.function
    names = function.parameters[: function.positional]
    # The defaults belong to the last positional parameters.
    positional = zip(reversed(names), reversed(python.__defaults__ or ()), strict=False)
    return (dict(positional) | (python.__kwdefaults__ or {}))[name]
