"""Loads a model by its shipped name (``chang-roberts``) or by its path (``./my_election.py:MyElection``).

A user's file is executed as a module of its own, whose name comes from its path, and is reused until
``unload_edited`` finds it changed. Its models are its public subclasses of ``Model`` that have a rule, and those that
``MODEL_BUILDERS`` make of its actors. An exception while it loads becomes a ``ModelMistake`` with place and remedy.
"""

import difflib
import hashlib
import importlib
import importlib.util
import inspect
import pkgutil
import re
import sys
import traceback
from contextlib import ExitStack, redirect_stdout
from pathlib import Path
from types import ModuleType

from conclave.base.commands import command_line
from conclave.base.deadline import GaveUp
from conclave.base.errors import ConclaveError, InternalError, ModelMistake, Position, UsageError
from conclave.language.classes.declarations import IMPORT_GUARDS, MODEL_BUILDERS
from conclave.language.classes.marks import describe_mark
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.diagnostics.remedies import PUBLIC_NAMES, known_name_remedy
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.properties import abstractions_of
from conclave.semantics.frontend.source import expression_at

_sources: dict[str, dict[Path, bytes | None]] = {}
"""For each loaded model module: the contents of its file (first) and of the sibling files that it may import."""


def name_of(model: type[Model]) -> str:
    """Return the command-line name of a model class: ``chang-roberts`` for ``ChangRoberts``."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "-", model.__name__).lower()


def shipped_models() -> dict[str, type[Model]]:
    """Return all shipped models by name: the plain ones first, then in order of file and definition."""
    from conclave import models
    from conclave.models import plain

    by_name: dict[str, type[Model]] = {}
    for folder in (plain, models):
        for module in pkgutil.iter_modules(folder.__path__):
            by_name.update(_models_by_name(importlib.import_module(f"{folder.__name__}.{module.name}")))
    return by_name


def shipped_mistakes() -> dict[str, type[Model]]:
    """Return all shipped mistakes by name: ``VoteNotOnDisk`` in ``mistakes/raft.py`` is ``raft-vote-not-on-disk``."""
    from conclave.models import mistakes as folder

    return {
        f"{file.name.replace('_', '-')}-{name}": model
        for file in pkgutil.iter_modules(folder.__path__)
        for name, model in _models_by_name(importlib.import_module(f"{folder.__name__}.{file.name}")).items()
    }


def violated_by_mistake(mistake: type[Model]) -> tuple[str, ...]:
    """Return the property that a mistake is known to violate (its ``shows``), or nothing for other models.

    ``conclave run`` checks it first, and all properties if it holds.
    """
    shows = getattr(mistake, "shows", None)
    if shows is None:
        return ()
    if not isinstance(shows, str) or not shows:
        remedy = 'write shows = "uniqueness", or shows = None for a model that is no mistake'
        raise ModelMistake(f"shows = {shows!r} in {mistake.__name__} is no name of a property", remedy)
    return (shows,)


def find_model(name: str) -> type[Model]:
    """Return the model class for a shipped name or a path.

    Raise ``UsageError`` if there is no such model, and ``ModelMistake`` if its file cannot be loaded.
    """
    if ":" in name or ">" in name:  # most checks need not import the rest
        from conclave.loading.versions.paths import ARROW, names_revision

        if ARROW in name or names_revision(name):
            from conclave.loading.versions.names import find_versions

            return find_versions(name, find_model)
    if name.endswith(".toml"):
        raise UsageError(f"{name} is a suite, not a model: {command_line('check', name)} checks it")

    if re.fullmatch(r"\w+=[^/.]*", name):
        raise UsageError(f"{name} is a parameter, not a model: name the model first, and its parameters after it")

    file, _, class_name = name.rpartition(":")
    # Without a class name, the last colon belongs to the path, or there is none.
    if "/" in class_name or class_name.endswith(".py"):
        file = name
        class_name = ""
    if file:
        return _select_model(Path(file), class_name)

    # Most models are in the file of their name. Trying that first avoids importing all the others.
    module = f"conclave.models.{re.sub('^plain-', 'plain.', name).replace('-', '_')}"
    is_module = "." not in name and importlib.util.find_spec(module) is not None
    models = _models_by_name(importlib.import_module(module)) if is_module else {}
    if name not in models:
        models = shipped_models()
    if name in models:
        return models[name]

    buggy = shipped_mistakes()
    if name in buggy:
        return buggy[name]

    if name and Path(f"{name}.py").is_file():
        close = [f"./{name}.py"]
    else:
        close = difflib.get_close_matches(name.lower(), [*models, *buggy], n=1)
    hint = f"; did you mean {close[0]}?" if close else "."
    raise UsageError(
        f"there is no model {name or repr(name)}{hint} Shipped are {', '.join(models)}. "
        "A model of your own is a path: ./my_election.py:MyElection"
    )


def _models_by_name(module: ModuleType) -> dict[str, type[Model]]:
    return {name_of(model): model for model in _models_in(module)}


def _models_in(module: ModuleType) -> list[type[Model]]:
    """Return the models among a module's public classes: those built from actors, then those that have a rule.

    A class that sets ``__is_mixin__`` is only a part of models, although it has rules.
    """
    classes = [value for value in vars(module).values() if inspect.isclass(value)]
    public = [cls for cls in classes if cls.__module__ == module.__name__ and not cls.__name__.startswith("_")]
    built = [model for build in MODEL_BUILDERS for model in build(public)]
    with_rules = [cls for cls in public if issubclass(cls, Model) and cls.rule_names]
    return built + [cls for cls in with_rules if not vars(cls).get("__is_mixin__")]


def models_in_file(path: Path) -> list[type[Model]]:
    from conclave.base.is_file import is_file
    from conclave.base.sent_files import local_path

    path = local_path(path)
    if not is_file(path):
        close = difflib.get_close_matches(path.name, [file.name for file in path.parent.glob("*.py")], n=1)
        hint = f"; did you mean {path.with_name(close[0])}?" if close else ""
        if not hint and path.parts[:1] == ("examples",):
            hint = "; conclave new --examples writes the manual's examples"
        raise UsageError(f"there is no file {path}{hint}")
    return _models_in(_load(path.resolve()))


def files_read() -> dict[Path, bytes]:
    """Return the contents, at load time, of all model files and of the siblings that they may import."""
    return {path: text for texts in _sources.values() for path, text in texts.items() if text is not None}


def _select_model(path: Path, class_name: str) -> type[Model]:
    from conclave.base.sent_files import local_path

    models = models_in_file(path)
    if class_name:
        chosen = [model for model in models if class_name in (model.__name__, name_of(model))]
        if chosen:
            return chosen[0]
        names = ", ".join(model.__name__ for model in models) or "none with a rule"
        raise UsageError(f"{path} defines no model {class_name}; it defines {names}")

    # A model that another one refines is only its specification, and not the one to check.
    refined = [spec.model for model in models for spec in abstractions_of(model).values()]
    concrete = [model for model in models if model not in refined]
    if len(concrete) == 1:
        return concrete[0]

    if not models:
        _check_bases(_load(local_path(path).resolve()))
        expected = "a subclass of conclave.Model with at least one @rule, or of conclave.Actor"
        remedy = "to check a program, name the file with its subclass of conclave.Program (conclave help programs)"
        raise UsageError(f"{path} defines no model: {expected}; {remedy}")
    names = " or ".join(f"{path}:{model.__name__}" for model in models)
    raise UsageError(f"{path} defines {len(models)} models; say which: {names}")


def _check_bases(module: ModuleType) -> None:
    """Raise ``ModelMistake`` for a class that has rules or properties, but no base class."""
    for cls in filter(inspect.isclass, vars(module).values()):
        marked = [member for member in vars(cls).values() if inspect.isfunction(member) and describe_mark(member)]
        if marked and cls.__bases__ == (object,) and cls.__module__ == module.__name__:
            remedy = f"write class {cls.__name__}(Election), or class {cls.__name__}(Model) if it is no election"
            raise ModelMistake(f"{cls.__name__} has no base class, so it is no model", remedy, class_position(cls))


def _load(path: Path) -> ModuleType:
    """A file that is no model may be a real program. It is not executed, and gives an empty module."""
    from conclave.loading.model_files import may_define_model, names_from_conclave
    from conclave.loading.sibling_modules import (
        NoBytecodeLoader,
        package_of,
        resolve_lazy_imports,
        sibling_files,
        sibling_imports,
    )

    package, home = package_of(path)
    # Files of the same name in different folders must become different modules.
    digest = hashlib.blake2b(bytes(path), digest_size=8).hexdigest()
    name = f"{package}.model_{digest}".lstrip(".")
    if name in sys.modules:
        return sys.modules[name]

    if path.suffix != ".py":
        raise UsageError(f"{path} is not a Python file: a model stands in a file whose name ends in .py")
    if _read_or_none(path) is not None and not may_define_model(path):
        return ModuleType(name)
    spec = importlib.util.spec_from_file_location(name, path, loader=NoBytecodeLoader(name, str(path)))
    assert spec is not None and spec.loader is not None
    module = importlib.util.module_from_spec(spec)

    texts = {path: _read_or_none(path)}
    names = names_from_conclave(path) if texts[path] else set()
    known = set(sys.modules)
    sys.modules[name] = module

    try:
        # What the file prints must not mix with the results, which may be JSON.
        with sibling_imports(path.parent, home), redirect_stdout(sys.stderr), ExitStack() as guards:
            for guard in IMPORT_GUARDS:
                guards.enter_context(guard(names))
            spec.loader.exec_module(module)
            resolve_lazy_imports(known)
    except BaseException as problem:
        del sys.modules[name]
        if isinstance(problem, Exception | SystemExit) and not isinstance(problem, GaveUp | InternalError):
            raise explain_load_error(path, problem) from None
        raise

    _sources[name] = texts | {file: _read_or_none(file) for file in sibling_files(path.parent)}
    return module


def unload_edited() -> None:
    """Unload each model whose file or imported siblings have been edited, so that the next use reloads it."""
    from conclave.loading.sibling_modules import unload_siblings

    for name, texts in list(_sources.items()):
        if any(_read_or_none(file) != text for file, text in texts.items()):
            del _sources[name]
            sys.modules.pop(name, None)
            unload_siblings(next(iter(texts)).parent)


def _read_or_none(file: Path) -> bytes | None:
    try:
        return file.read_bytes()
    except OSError:
        return None


def explain_load_error(path: Path, cause: BaseException) -> ConclaveError:
    """Convert an exception from importing a user's file into a ``ModelMistake`` with position and remedy."""
    if isinstance(cause, SyntaxError):
        from conclave.loading.syntax_errors import syntax_mistake

        return syntax_mistake(cause, str(path))

    # The innermost frame in the user's file is the place to show.
    place: Position | None = None
    for frame in traceback.extract_tb(cause.__traceback__):
        if Path(frame.filename) == path:
            place = Position(frame.filename, frame.lineno or 1, (frame.colno or 0) + 1)

    if isinstance(cause, ModelMistake):
        return ModelMistake(cause.problem, cause.remedy, cause.position or place)
    if isinstance(cause, ConclaveError):
        return ModelMistake(str(cause), "", place)
    if isinstance(cause, NameError):
        return ModelMistake(str(cause), _undefined_name_remedy(cause.name), place)
    if isinstance(cause, SystemExit):
        remedy = 'put what is to run as a script under if __name__ == "__main__":'
        return ModelMistake("loading the model ends the process", remedy, place)
    if isinstance(cause, ImportError):
        from conclave.loading.model_files import remedy_for_misnamed_package

        if remedy := remedy_for_misnamed_package(cause.name or ""):
            return ModelMistake(str(cause), remedy, place)
    if isinstance(cause, ImportError) and (
        unknown := re.match(r"cannot import name '(\w+)' from 'conclave'", str(cause))
    ):
        hint = did_you_mean(unknown[1], PUBLIC_NAMES)
        remedy = known_name_remedy(unknown[1])
        remedy = f"delete it here, and {remedy}" if remedy else "correct the name (see conclave help reference)"
        return ModelMistake(f"conclave has no {unknown[1]}{hint}", remedy, place)
    if isinstance(cause, ImportError):
        return ModelMistake(str(cause), "install or correct what is imported", place)

    remedy = _declaration_remedy(str(cause), expression_at(place) if place else "")
    return ModelMistake(f"loading the model raised {type(cause).__name__}: {cause}", remedy, place)


def _declaration_remedy(error: str, expression: str) -> str:
    """Return advice for a declaration that Python rejects, from its error and the expression that raised it."""
    if bare := re.match(r"(\w+)\(\) missing 1 required positional argument: 'function'", error):
        return f"write @{bare[1]} without parentheses"
    if typing := re.search(r"Type (Set) cannot be instantiated|Cannot instantiate typing\.(Optional|Union)", error):
        return f"import {typing[1] or typing[2]} from conclave, not from typing"
    if expression.startswith("Literal("):
        return "write Literal[...], with square brackets"
    if (indexed := re.match(r"(\w+)\[", expression)) and indexed[1] in PUBLIC_NAMES:
        return f"write {indexed[1]}(...), with parentheses"
    if builtin := re.match(r"(set|map|range)\(", expression):
        return f"in a declaration, write {builtin[1].capitalize()}(...), and import it from conclave"
    return ""


def _undefined_name_remedy(name: str | None) -> str:
    if name in Election.declared_parameters or name == "Node":
        return (
            f"write Election.{name} in an election (or the name of another base class, as in Crashes.{name}), "
            f"or declare it above: {name} = ..."
        )
    if name == "self":
        return "there is none outside of methods: name what is declared above, or Election.Node"
    return known_name_remedy(name or "") or "import it (from conclave import ...), or define it before it is used"
