"""Finds all that the condition of a ``within`` depends on, since a bound can change while its text stays the same.

A suite must notice if a proof covers less than the recorded one. ``BoundFinder.define`` takes a backward slice of the
model's source: from the condition through local variables, arguments, enclosing branches and called methods, down to
parameters, types and constants. Names are matched by spelling, which may include more than the bound reads. The
result is a digest of that code and these values, which ``limits.py`` records. It depends neither on comments and
layout nor on the version of Python. The names are recorded beside it, so that a renaming can be undone.
"""

import ast
import builtins
import hashlib
import re
from collections.abc import Iterator, Mapping, Set
from contextlib import suppress
from dataclasses import dataclass, field, fields, is_dataclass
from enum import Enum
from fractions import Fraction
from functools import reduce
from itertools import islice, permutations
from keyword import kwlist
from pathlib import Path
from types import FunctionType

from conclave.base.errors import ModelMistake
from conclave.base.exact import exact_text
from conclave.language.classes.bytecode import functions_of
from conclave.language.data.types import CounterType, IntType, Type
from conclave.language.diagnostics.source_positions import is_conclave_file, is_environment_file
from conclave.language.model import Model
from conclave.regression.suites.renaming import NAME, Renaming
from conclave.semantics.frontend.source import FunctionSource, Origin, source_of
from conclave.semantics.traces.author_code import AuthorCode

_MAX_SHOWN = 20
"""Longer values count only in the digest."""
_MAX_RENAMINGS = 50_000
_CHOSEN = re.compile(r"(?P<number>\w+)(?P<bound>(\[\d+\])* [<>] -?\d+)")
_IGNORED_FIELDS = ("ctx", "kind", "type_comment", "annotation", "returns")


@dataclass
class BoundDefinition:
    """A bound, in a form that depends neither on the layout of its source nor on the version of Python.

    label: the condition as the author wrote it.
    values: the parameters, types and constants that it reads, by name.
    code: its condition and the statements that compute what that reads.
    names: those in its code that the author is free to choose.
    """

    label: str
    values: dict[str, str] = field(default_factory=dict)
    code: set[str] = field(default_factory=set)
    names: set[str] = field(default_factory=set)

    @property
    def digest(self) -> str:
        return self.digest_with({})

    def digest_with(self, renamed: Mapping[str, str]) -> str:
        code = (re.sub(r"(?:(?<=id=')|(?<=attr='))\w+", lambda m: renamed.get(m[0], m[0]), one) for one in self.code)
        values = {NAME.sub(lambda m: renamed.get(m[0], m[0]), name): value for name, value in self.values.items()}
        parts = [*sorted(code), *(f"{name}={value}" for name, value in sorted(values.items()))]
        return hashlib.sha256("\n".join(parts).encode()).hexdigest()[:8]

    @property
    def unshown_names(self) -> list[str]:
        return sorted(self.names - {"self", *NAME.findall(str(self))})

    def __str__(self) -> str:
        shown = [f"{name} = {value}" for name, value in sorted(self.values.items()) if len(value) <= _MAX_SHOWN]
        return ", ".join([self.label, *shown])


class BoundFinder:
    """Follows names through the source of a model. Methods are found by name, so overridden ones count, too."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._classes = AuthorCode.of(model).source_classes()
        self.shown = {name: param.show(model.parameters[name]) for name, param in model.declared_parameters.items()}
        self.sources: list[FunctionSource] = []
        for function in functions_of(base for cls in self._classes for base in cls.__mro__[:-1]):
            self._add_source(function)
        self._bound = BoundDefinition("")
        self._visited: set[ast.AST] = set()

    def _add_source(self, function: FunctionType) -> None:
        file = function.__code__.co_filename
        if is_environment_file(file) or is_conclave_file(file) or any(s.function is function for s in self.sources):
            return
        with suppress(ModelMistake):
            self.sources.append(source_of(function))

    def calls(self, name: str) -> Iterator[tuple[FunctionSource, ast.Call]]:
        for source in list(self.sources):
            calls = (node for node in source.nodes if isinstance(node, ast.Call))
            yield from ((source, call) for call in calls if _last_name(call.func) == name)

    def bounds(self, text: str) -> Iterator[tuple[FunctionSource, ast.Call]]:
        """Yield the calls of ``within`` that an engine describes as ``text``."""
        for source, call in self.calls("within"):
            if call.args and Origin(call.args[0], source.file).simplified_text(self.shown) == text:
                yield source, call

    def is_chosen(self, text: str) -> bool:
        """Return whether a bound is one that Conclave has chosen for a growing number, and so has no source."""
        return _CHOSEN.fullmatch(text) is not None and not any(self.bounds(text))

    def is_recorded_as(self, text: str, form: str, renaming: Renaming) -> bool:
        """Return whether a bound has the digest in ``form`` once its new names give way to those that are gone."""
        heading, _, description = form.partition(": ")
        if self.is_chosen(text):
            return _is_renamed_number(description, text, renaming)
        recorded = {*NAME.findall(description)}
        paths = (_dotted(node) for source in self.sources for node in source.nodes if isinstance(node, ast.Attribute))
        in_use = {path[1] for path in paths if path[:1] == ["self"]}
        in_use.update(dir(self._model), dir(builtins), kwlist, *(source.local_names for source, _ in self.bounds(text)))
        for bound in (self.define(text), self.define(text, is_inlined=True)):
            gone = sorted(recorded - bound.names - in_use - {*NAME.findall(str(bound))})
            new = sorted(bound.names - recorded - {"self"})
            for chosen in islice(permutations(new, len(gone)), _MAX_RENAMINGS):
                old_names = dict(zip(chosen, gone, strict=True))
                is_allowed = all(renaming.allows(old, name) for name, old in old_names.items())
                if is_allowed and heading.endswith(bound.digest_with(old_names)):
                    return True
        return False

    def _inlined(self, source: FunctionSource, condition: ast.expr) -> ast.expr:
        """Replace the call of a helper that only returns an expression with that expression."""
        name = _last_name(condition.func) if isinstance(condition, ast.Call) else ""
        match condition, [one for one in self.sources if one.function.__name__ == name]:
            case ast.Call(args=arguments, keywords=[]), [helper] if helper.file == source.file:
                statement = helper.body[-1]
                parameters = [parameter for parameter in helper.parameters if parameter != "self"]
                is_simple = len(helper.body) == 1 + bool(helper.function.__doc__) and len(arguments) == len(parameters)
                if is_simple and isinstance(statement, ast.Return) and statement.value:
                    given = {key: f"({ast.unparse(value)})" for key, value in zip(parameters, arguments, strict=True)}
                    text = re.sub(r"[\w.]\w*", lambda m: given.get(m[0], m[0]), ast.unparse(statement.value))
                    return ast.parse(text, mode="eval").body
        return condition

    def define(self, text: str, is_inlined: bool = False) -> BoundDefinition:
        self._bound = BoundDefinition(text)
        self._visited = set()
        for source, call in self.bounds(text):
            self._bound.label = _label(source, call.args[0]) or text
            self._add_code(source, self._inlined(source, call.args[0]) if is_inlined else call.args[0])
            for condition in _enclosing_conditions(source, call):
                self._add_code(source, condition)
        if not self._bound.code:  # the source is not available
            self._bound.code.add(text)
        self._add_method(text)  # the bound of actors is the name of their method
        return self._bound

    def _add_code(self, source: FunctionSource, code: ast.AST) -> None:
        if code in self._visited:
            return
        self._visited.add(code)
        self._bound.code.add(_syntax(code))
        for node in ast.walk(code):
            if isinstance(node, ast.Attribute):
                self._add_attribute(source, node)
            elif isinstance(node, ast.Name) and node.id in source.local_names:
                self._bound.names.add(node.id)
                self._add_local(source, node.id)
            elif isinstance(node, ast.Name):
                with suppress(KeyError):
                    self._add_value(node.id, source.outer(node.id))
                    self._bound.names |= {node.id} - vars(builtins).keys()

    def _add_attribute(self, source: FunctionSource, node: ast.Attribute) -> None:
        root, *path = _dotted(node) or [""]
        self._add_method(node.attr)
        if not path:
            return
        if root == "self" or root not in source.local_names:
            self._bound.names.add(path[0])
        is_actor = type(self._model) not in self._classes
        if path[0] in self._model.variables and not is_actor:
            self._add_initial_value(path[0])
            return

        owners: list[object] = [*self._classes] if is_actor else [self._model]
        if is_actor and path[0] in self.shown:
            owners = [self._model]
        if root not in source.local_names:
            with suppress(KeyError):
                owners = [source.outer(root)]
        for owner in owners:
            if not isinstance(getattr(type(owner), path[0], None), property):  # that may read the state
                with suppress(AttributeError):
                    self._add_value(".".join(path), reduce(getattr, path, owner))

    def _add_initial_value(self, name: str) -> None:
        """A variable that does not start at 0 may be a budget."""
        initial = self._model.initial_values.get(name)
        text = _value_text(initial.listed) if initial else None
        if text and re.search("[1-9]", text) and ":" not in text:
            self._bound.values[f"initial {name}"] = text.strip("()")

    def _add_method(self, name: str) -> None:
        for source in [source for source in self.sources if source.function.__name__ == name]:
            self._add_body(source)

    def _add_body(self, source: FunctionSource) -> None:
        for statement in source.body[source.function.__doc__ is not None :]:
            self._add_code(source, statement)

    def _add_value(self, name: str, value: object) -> None:
        if isinstance(value, FunctionType):
            self._add_source(value)
            for source in [source for source in self.sources if source.function is value]:
                self._add_body(source)
        elif (text := _value_text(value)) is not None:
            key = name if self._bound.values.get(name, text) == text else f"{name} ({text})"
            self._bound.values[key] = text

    def _add_local(self, source: FunctionSource, name: str) -> None:
        for node in source.nodes:
            if isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign | ast.NamedExpr) and name in assigned(node):
                self._add_code(source, node)
                for condition in _enclosing_conditions(source, node):
                    self._add_code(source, condition)
            elif isinstance(node, ast.For) and name in assigned(node.target):
                self._add_code(source, node.iter)

        function = source.function
        defaults = dict(zip(reversed(source.parameters), reversed(function.__defaults__ or ()), strict=False))
        self._add_value(name, (defaults | (function.__kwdefaults__ or {})).get(name, NotImplemented))
        for caller, argument in self.arguments(source, name):
            self._add_code(caller, argument)

    def arguments(self, source: FunctionSource, name: str) -> Iterator[tuple[FunctionSource, ast.expr]]:
        """Yield what the callers of a function pass for its parameter ``name``."""
        parameters = [parameter for parameter in source.parameters if parameter != "self"]
        for caller, call in self.calls(source.function.__name__):
            arguments = dict(zip(parameters, call.args, strict=False)) | {k.arg: k.value for k in call.keywords}
            if name in arguments:
                yield caller, arguments[name]


def _is_renamed_number(recorded: str, text: str, renaming: Renaming) -> bool:
    """Return whether two chosen bounds, such as "view < 16" and "epoch < 16", differ only by a renaming."""
    old = _CHOSEN.fullmatch(recorded)
    new = _CHOSEN.fullmatch(text)
    if old is None or new is None:
        return False
    return old["bound"] == new["bound"] and renaming.allows(old["number"], new["number"])


def assigned(code: ast.AST) -> set[str]:
    return {node.id for node in ast.walk(code) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}


def _last_name(node: ast.expr) -> str:
    return getattr(node, "attr", None) or getattr(node, "id", "")


def _dotted(node: ast.expr) -> list[str]:
    """Return the parts of ``a.b.c``; none for any other expression."""
    if isinstance(node, ast.Attribute) and (owner := _dotted(node.value)):
        return [*owner, node.attr]
    return [node.id] if isinstance(node, ast.Name) else []


def _enclosing_conditions(source: FunctionSource, inner: ast.AST) -> list[ast.expr]:
    branches = [node for node in source.nodes if isinstance(node, ast.If | ast.While)]
    return [branch.test for branch in branches if any(node is inner for node in ast.walk(branch))]


def _label(source: FunctionSource, condition: ast.expr) -> str:
    with suppress(OSError, UnicodeError, IndexError):
        text = ast.get_source_segment(Path(source.file).read_text("utf-8"), condition) or ""
        return " ".join(re.sub(r"\bself\.|#.*", "", text).split())
    return ""


def _syntax(node: object) -> str:
    """Like ``ast.dump``, whose output changes between versions of Python."""
    if isinstance(node, list):
        return f"[{' '.join(map(_syntax, node))}]"
    if not isinstance(node, ast.AST):
        return repr(node)
    parts = [(name, part) for name, part in ast.iter_fields(node) if name not in _IGNORED_FIELDS]
    texts = [f"{name}={_syntax(part)}" for name, part in sorted(parts) if part is not None and part != []]
    return f"{type(node).__name__}({' '.join(texts)})"


def _value_text(value: object) -> str | None:
    """Return None for what is no data, such as a module."""
    match value:
        case Enum():
            return f"{value.name}:{_value_text(value.value)}"
        case None | int() | float() | str() | Fraction():
            return exact_text(value)
        case IntType(is_open=True):
            return "int"
        case IntType():
            return f"{value.least}..{value.most}"
        case CounterType():
            return f"spread {value.spread}"
        case Type():
            return f"{value.size} values"
        case range():
            return _value_text((value.start, value.stop, value.step))
        case Mapping():
            return _value_text({*map(_value_text, value.items())})
        case Set():
            return _value_text(sorted(str(_value_text(item)) for item in value))
        case tuple() | list():
            return f"({', '.join(str(_value_text(item)) for item in value)})"
        case type() if issubclass(value, Enum):
            return _value_text(list(value))
        case _ if is_dataclass(value) and not isinstance(value, type):
            return _value_text([getattr(value, part.name) for part in fields(value)])
    return None
