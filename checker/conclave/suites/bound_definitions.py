"""What the names in the condition of a ``within`` stand for. A bound can change while its text stays the same."""

import ast
import hashlib
from collections.abc import Iterator
from contextlib import suppress

from conclave.base.errors import ModelMistake
from conclave.frontend.source import FunctionSource, Origin, source_of
from conclave.language.classes.bytecode import functions_of
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.model import Model

_MAX_LENGTH = 40
"""Longer definitions are recorded as a digest."""


def with_definitions(model: Model, condition: str) -> str:
    """Add the constants, local names and helpers on which a bound depends: "x < TOP, where TOP = 40"."""
    text = "; ".join(sorted(set(_Definitions(model).of_bound(condition))))
    if len(text) > _MAX_LENGTH or "\n" in text:
        return f"{condition}, with definitions {hashlib.sha256(text.encode()).hexdigest()[:8]}"
    return f"{condition}, where {text}" if text else condition


class _Definitions:
    """Follows names through the source of a model. Functions are found by name, so overridden ones count, too."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._shown = {name: param.show(model.parameters[name]) for name, param in model.declared_parameters.items()}
        self._visited: set[ast.AST] = set()
        self._sources: list[FunctionSource] = []
        for function in functions_of(type(model).__mro__[:-1]):
            if not is_environment_file(function.__code__.co_filename):
                with suppress(ModelMistake):
                    self._sources.append(source_of(function))

    def of_bound(self, text: str) -> Iterator[str]:
        for source, call in self._calls("within"):
            if call.args and Origin(call.args[0], source.file).simplified_text(self._shown) == text:
                # The text has the values of these parameters.
                nodes = [node for node in ast.walk(call.args[0]) if getattr(node, "attr", "") not in self._shown]
                for node in nodes:
                    yield from self._of_name(source, node)

    def _calls(self, name: str) -> Iterator[tuple[FunctionSource, ast.Call]]:
        for source in self._sources:
            calls = (node for node in source.nodes if isinstance(node, ast.Call))
            yield from ((source, call) for call in calls if ast.unparse(call.func).rpartition(".")[2] == name)

    def _of_code(self, source: FunctionSource, code: ast.AST) -> Iterator[str]:
        if code in self._visited:
            return
        self._visited.add(code)
        if not isinstance(code, ast.Name):
            yield ast.unparse(code)
        for node in ast.walk(code):
            yield from self._of_name(source, node)

    def _of_name(self, source: FunctionSource, node: ast.AST) -> Iterator[str]:
        match node:
            case ast.Attribute(ast.Name("self"), name) if name not in self._model.variables:
                yield from self._of_value(name, self._shown.get(name, getattr(type(self._model), name, None)))
            case ast.Attribute(ast.Name(owner), name) if owner not in source.local_names:
                with suppress(KeyError):
                    yield from self._of_value(name, getattr(source.outer(owner), name, None))
            case ast.Name(name) if name not in source.local_names:
                with suppress(KeyError):
                    yield from self._of_value(name, source.outer(name))
            case ast.Name(name) if name != "self":
                yield from self._of_local(source, name)

    def _of_value(self, name: str, value: object) -> Iterator[str]:
        if isinstance(value, int | float | str | tuple | list | dict | range):
            yield f"{name} = {value}"
        for source in (source for source in self._sources if source.function.__name__ == name):
            for statement in source.body[source.function.__doc__ is not None :]:
                yield from self._of_code(source, statement)

    def _of_local(self, source: FunctionSource, name: str) -> Iterator[str]:
        for node in source.nodes:
            if isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign) and name in _assigned_names(node):
                yield from self._of_code(source, node)

        parameters = [parameter for parameter in source.parameters if parameter != "self"]
        for caller, call in self._calls(source.function.__name__):
            arguments = dict(zip(parameters, call.args, strict=False)) | {k.arg: k.value for k in call.keywords}
            if name in arguments:
                yield from self._of_code(caller, arguments[name])


def _assigned_names(statement: ast.stmt) -> set[str]:
    return {node.id for node in ast.walk(statement) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
