"""Find a model by its shipped name (``chang-roberts``) or by a path (``./my_election.py:MyElection``)."""

from __future__ import annotations

import difflib
import hashlib
import importlib
import importlib.util
import inspect
import pkgutil
import re
import sys
import traceback
from contextlib import redirect_stdout
from pathlib import Path
from types import ModuleType
from typing import Any

from conclave.actors.actor import Actor
from conclave.base.errors import ConclaveError, ModelMistake, Position, UsageError
from conclave.base.sent_files import here
from conclave.checking.sibling_modules import FromSource, forget_neighbors, neighboring_files, neighbors, package_of
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.step_properties import abstractions_of

_read: dict[str, dict[Path, bytes | None]] = {}
"""By module of a model, what stood in its file, which is the first, and in those that it may have imported."""


def name_of(model: type[Model]) -> str:
    """The shipped name of a model class: ``ChangRoberts`` is ``chang-roberts``."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "-", model.__name__).lower()


def shipped() -> dict[str, type[Model]]:
    """Every shipped model by name, in order of file and definition."""
    from conclave import models

    found: dict[str, type[Model]] = {}
    for module in pkgutil.iter_modules(models.__path__):
        found.update(_named(importlib.import_module(f"conclave.models.{module.name}")))
    return found


def mistakes() -> dict[str, type[Model]]:
    """Every shipped mistake by name: ``NoVoteOnDisk`` in ``mistakes/raft.py`` is ``raft-no-vote-on-disk``."""
    from conclave.models import mistakes as folder

    return {
        f"{file.name.replace('_', '-')}-{name}": model
        for file in pkgutil.iter_modules(folder.__path__)
        for name, model in _named(importlib.import_module(f"{folder.__name__}.{file.name}")).items()
    }


def shown_by(mistake: type[Model]) -> tuple[str, ...]:
    """The property that a mistake violates, which is what one wants to see of it; none for other models.

    One that is derived from a mistake, and is none itself, says ``shows = None``.
    """
    shows = getattr(mistake, "shows", None)
    if shows is None:
        return ()
    if not isinstance(shows, str) or not shows:
        remedy = 'write shows = "uniqueness", or shows = None for a model that is no mistake'
        raise ModelMistake(f"shows = {shows!r} in {mistake.__name__} is no name of a property", remedy)
    return (shows,)


def find_model(name: str) -> type[Model]:
    """The model class that ``name`` stands for.

    Raises ``UsageError`` where there is none such, ``ModelMistake`` where its file cannot be loaded.
    """
    if name.endswith(".toml"):
        raise UsageError(f"{name} is a suite, not a model: conclave check {name} checks it")
    file, _, title = name.rpartition(":")
    if "/" in title or title.endswith(".py"):
        file, title = name, ""
    if file:
        return _in_file(Path(file), title)
    module = f"conclave.models.{name.replace('-', '_')}"
    is_module = "." not in name and importlib.util.find_spec(module) is not None
    known = _named(importlib.import_module(module)) if is_module else {}
    if name not in known:
        known = shipped()
    if name in known:
        return known[name]
    made = mistakes()
    if name in made:
        return made[name]
    own = [f"./{name}.py"] if name and Path(f"{name}.py").is_file() else []
    close = own or difflib.get_close_matches(name.lower(), [*known, *made], n=1)
    hint = f"; did you mean {close[0]}?" if close else "."
    raise UsageError(
        f"there is no model {name or repr(name)}{hint} Shipped are {', '.join(known)}. "
        "A model of your own is a path: ./my_election.py:MyElection"
    )


def _named(module: ModuleType) -> dict[str, type[Model]]:
    return {name_of(model): model for model in _models_in(module)}


def _models_in(module: ModuleType) -> list[type[Model]]:
    """The models that a module defines: subclasses of ``Model`` with a rule, whose names are public; and its actors."""
    return _actors_in(module) + [
        value
        for value in vars(module).values()
        if inspect.isclass(value)
        and issubclass(value, Model)
        and value.__module__ == module.__name__
        and value.rule_names
        and not value.__name__.startswith("_")
    ]


def _actors_in(module: ModuleType) -> list[type[Model]]:
    """The models of the classes of actors that a module defines, except for those that are only a party's code."""
    kinds: list[Any] = [one for one in vars(module).values() if inspect.isclass(one) and issubclass(one, Actor)]
    kinds = [one for one in kinds if one.__module__ == module.__name__ and not one.__name__.startswith("_")]
    if not kinds:
        return []
    from conclave.actors.build import models_of

    return models_of(tuple(dict.fromkeys(kinds)))


def models_in_file(path: Path) -> list[type[Model]]:
    """The models that a file defines; raises as ``find_model`` does."""
    path = here(path)
    if not path.is_file():
        close = difflib.get_close_matches(path.name, [file.name for file in path.parent.glob("*.py")], n=1)
        hint = f"; did you mean {path.with_name(close[0])}?" if close else ""
        raise UsageError(f"there is no file {path}{hint}")
    return _models_in(_load(path.resolve()))


def files_read() -> dict[Path, bytes]:
    """What stood in the files of all models that were loaded from a path, and in those that they may have imported."""
    return {path: text for texts in _read.values() for path, text in texts.items() if text is not None}


def loaded_from(model: type[Model]) -> dict[Path, bytes | None]:
    """What stood in the file of a model that was loaded from a path, which is the first, and in those beside it."""
    return _read.get(model.__module__, {})


def _in_file(path: Path, title: str) -> type[Model]:
    found = models_in_file(path)
    if title:
        chosen = [model for model in found if title in (model.__name__, name_of(model))]
        if chosen:
            return chosen[0]
        names = ", ".join(model.__name__ for model in found) or "none with a rule"
        raise UsageError(f"{path} defines no model {title}; it defines {names}")
    refined = [one.model for model in found for one in abstractions_of(model).values()]
    if len(concrete := [model for model in found if model not in refined]) == 1:
        return concrete[0]
    if not found:
        raise UsageError(
            f"{path} defines no model: a subclass of conclave.Model with at least one @rule, or of conclave.Actor"
        )
    names = " or ".join(f"{path}:{model.__name__}" for model in found)
    raise UsageError(f"{path} defines {len(found)} models; say which: {names}")


def _load(path: Path) -> ModuleType:
    package, home = package_of(path)
    digest = hashlib.blake2b(bytes(path), digest_size=8).hexdigest()
    name = f"{package}.model_{digest}".lstrip(".")
    if name in sys.modules:
        return sys.modules[name]
    if path.suffix != ".py":
        raise UsageError(f"{path} is not a Python file: a model stands in a file whose name ends in .py")
    spec = importlib.util.spec_from_file_location(name, path, loader=FromSource(name, str(path)))
    assert spec is not None and spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module
    texts = {path: _text(path)}
    try:
        with neighbors(path.parent, home), redirect_stdout(sys.stderr):
            spec.loader.exec_module(module)
    except BaseException as problem:
        del sys.modules[name]
        if isinstance(problem, Exception | SystemExit):
            raise mistake_in(path, problem) from None
        raise
    _read[name] = texts | {file: _text(file) for file in neighboring_files(path.parent)}
    return module


def forget_edited() -> None:
    """Have a model loaded anew whose file has been edited since, or one that it imports from beside it."""
    for name, texts in list(_read.items()):
        if any(_text(file) != text for file, text in texts.items()):
            del _read[name]
            sys.modules.pop(name, None)
            forget_neighbors(next(iter(texts)).parent)


def _text(file: Path) -> bytes | None:
    try:
        return file.read_bytes()
    except OSError:
        return None


def mistake_in(path: Path, problem: BaseException) -> ConclaveError:
    """What an exception while loading a file of the user's amounts to, with the line in that file."""
    cause: Any = problem.__cause__ if isinstance(problem, RuntimeError) and problem.__cause__ else problem
    if isinstance(cause, SyntaxError):
        where = Position(cause.filename or str(path), cause.lineno or 1, cause.offset or 1)
        if "codec can't decode" in str(cause.msg):
            return ModelMistake("this is not text in UTF-8", "save the file as UTF-8", where)
        return ModelMistake(f"Python cannot read this: {cause.msg}", "fix the syntax", where)
    place: Position | None = None
    for frame in [*traceback.extract_tb(problem.__traceback__), *traceback.extract_tb(cause.__traceback__)]:
        if Path(frame.filename) == path:
            place = Position(frame.filename, frame.lineno or 1, (frame.colno or 0) + 1)
    if isinstance(cause, ModelMistake):
        return ModelMistake(cause.problem, cause.remedy, cause.position or place)
    if isinstance(cause, ConclaveError):
        return ModelMistake(str(cause), "", place)
    if isinstance(cause, NameError):
        return ModelMistake(str(cause), _remedy_of_undefined(cause.name), place)
    if isinstance(cause, SystemExit):
        remedy = 'put what is to run as a script under if __name__ == "__main__":'
        return ModelMistake("loading the model ends the process", remedy, place)
    if isinstance(cause, ImportError) and (cause.name or "").partition(".")[0] == "checker":
        return ModelMistake(str(cause), "the package is called conclave: from conclave import ...", place)
    if isinstance(cause, ImportError):
        return ModelMistake(str(cause), "install or correct what is imported", place)
    bare = re.match(r"(\w+)\(\) missing 1 required positional argument: 'function'", str(cause))
    remedy = f"write @{bare[1]} without parentheses" if bare else ""
    return ModelMistake(f"loading the model raised {type(cause).__name__}: {cause}", remedy, place)


def _remedy_of_undefined(name: str | None) -> str:
    """What to write for a name that stands for nothing outside of all methods."""
    if name in Election.declared_parameters or name == "Node":
        return (
            f"write Election.{name} in an election (or the name of another base class, as in Crashes.{name}), "
            f"or declare it above: {name} = ..."
        )
    if name == "self":
        return "there is none outside of methods: name what is declared above, or Election.Node"
    return "import it (from conclave import ...), or define it before it is used"
