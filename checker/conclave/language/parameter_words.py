"""Parameters as people write them: ``n=4``, ``crashes=1``, ``identities=1,4,7``, or a table of a suite file."""

from __future__ import annotations

import difflib
import sys
from collections.abc import Mapping, Sequence
from contextlib import redirect_stdout
from dataclasses import is_dataclass
from typing import Any

from conclave.base.errors import ModelMistake, UsageError
from conclave.language.model import Model
from conclave.language.params import Parameter


def parse_parameters(model: type[Model], words: Sequence[str]) -> dict[str, Any]:
    """The values that ``name=value`` words give; raises ``UsageError`` for one that does not fit the model.

    A model may say itself where it is to be looked at, for what the words leave open: ``where = {"n": 3}``.
    """
    values: dict[str, Any] = {}
    for word in words:
        name, equals, text = word.partition("=")
        name = name.strip()
        if not equals or not name:
            raise UsageError(f"{word} is not of the form name=value, such as n=4")
        if name in values:
            raise UsageError(f"parameter {name} is given twice")
        values[name] = _parameter(model, name).parse(text)
    return parameters_of_call(model, getattr(model, "where", None) or {}) | values


def parameters_of_table(model: type[Model], table: Mapping[str, Any]) -> dict[str, Any]:
    """The values that a table of a suite file gives; raises ``UsageError`` for one that does not fit the model."""
    values: dict[str, Any] = {}
    for name, value in table.items():
        parameter = _parameter(model, name)
        is_word = isinstance(value, str) or parameter.unlimited  # no number stands for the word there
        values[name] = parameter.parse(str(value)) if is_word else parameter.accept(value)
    return values


def parameters_of_call(model: type[Model], given: Mapping[str, Any]) -> dict[str, Any]:
    """The values that arguments in Python give, where ``UNLIMITED`` may be said, too; raises as the others do."""
    return {
        name: parameter.parse(value) if isinstance(value, str) else parameter.accept(value)
        for name, value in given.items()
        for parameter in [_parameter(model, name)]
    }


def _parameter(model: type[Model], name: str) -> Parameter:
    known = model.declared_parameters
    if name in known:
        return known[name]
    close = difflib.get_close_matches(name.lower(), known, n=1)
    hint = f"; did you mean {close[0]}?" if close else ""
    listed = ", ".join(f"{p.name}={p.show(p.default)}" for p in known.values()) or "none"
    raise UsageError(f"{model.__name__} has no parameter {name}{hint}\n    its parameters and defaults: {listed}")


def bind(model: type[Model], values: Mapping[str, Any]) -> Model:
    """The model with its parameters bound; raises ``UsageError`` or ``ModelMistake`` where that cannot be."""
    if is_dataclass(model):
        raise ModelMistake(f"{model.__name__} is a dataclass, which has no rules", "remove @dataclass above the class")
    try:
        with redirect_stdout(sys.stderr):  # what a model prints is not what was asked for
            return model(**values)
    except (UsageError, ModelMistake):
        raise
    except RecursionError:
        raise UsageError(f"the parameters of {model.__name__} depend on each other in a circle") from None


def title_of(name: str, model: Model) -> str:
    """A configuration in a line: ``bully n=3 crashes=1``."""
    return titled(name, shown_parameters(model))


def shown_parameters(model: Model) -> dict[str, str]:
    """The parameters that differ from their defaults, and ``n``, in the order and form in which they were given."""
    known = model.declared_parameters
    return {
        name: known[name].show(model.parameters[name])
        for name in dict.fromkeys([*model.__given__, *known])
        if name == "n" or known[name].show(model.parameters[name]) != known[name].show(known[name].default)
    }


def titled(name: str, parameters: Mapping[str, str]) -> str:
    """A model with its parameters in a line: ``bully n=3 crashes=1``."""
    return " ".join([name, *(f"{parameter}={value}" for parameter, value in parameters.items())])
