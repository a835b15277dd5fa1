"""The shipped models and mistakes by name, and how they are related."""

import inspect
from functools import cache
from pathlib import Path

from conclave.language.model import Model
from conclave.loading.find_model import shipped_mistakes, shipped_models

PLAIN = "plain-"
"""The beginning of the name of a short form."""


@cache
def models() -> dict[str, type[Model]]:
    return shipped_models()


@cache
def mistakes() -> dict[str, type[Model]]:
    return shipped_mistakes()


def shipped() -> dict[str, type[Model]]:
    return models() | mistakes()


def file_of(name: str) -> Path:
    """Return the file of a model, as a checkout has it: ``models/plain/bully.py``."""
    return Path(*shipped()[name].__module__.split(".")[1:]).with_suffix(".py")


def source_of(name: str) -> str:
    """Return the file of a model, or the class of a mistake."""
    model = shipped()[name]
    return inspect.getsource(model) if name in mistakes() else Path(inspect.getfile(model)).read_text("utf-8")


def main_model_of(file: Path) -> str | None:
    """Return the model that has the name of its file, such as ``plain-bully`` for ``models/plain/bully.py``."""
    name = "-".join(file.parts[1:]).removesuffix(".py").replace("_", "-")
    return name if name in models() and file_of(name) == file else None


def base_of(name: str) -> str:
    """Return the nearest shipped model from which a model or a mistake derives, or else the model itself."""
    names = {model: other for other, model in models().items()}
    return next((names[base] for base in shipped()[name].__mro__[1:] if base in names), name)


def short_form_of(name: str) -> str | None:
    return PLAIN + name if PLAIN + name in models() else None


def family_of(name: str) -> str:
    """Return the model of which this one is a variant, by its name or else by its base; or the model itself."""
    return _namesake(base_of(_namesake(name)))


def _namesake(name: str) -> str:
    """Return the model with the shortest name that begins this one: ``raft`` for ``raft-log``."""
    words = name.removeprefix(PLAIN).split("-")
    beginnings = ("-".join(words[:count]) for count in range(1, len(words) + 1))
    return next(beginning for beginning in beginnings if beginning in models())


def variants_of(name: str) -> list[str]:
    return [other for other in models() if other != name and family_of(other) == family_of(name)]


def mistakes_of(name: str) -> list[str]:
    return [mistake for mistake in mistakes() if base_of(mistake) == name]
