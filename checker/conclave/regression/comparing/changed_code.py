"""The statements in which the author's code of two versions differs, so that ``diff`` can tell if any never ran.

Statements are compared as text, with constants and defaults replaced by their values, wherever these are defined,
and with the declarations of their variables.
Names that only one version defines, and local names, are numbered, so that a renaming changes no statement.
"""

import ast
import copy
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import fields, is_dataclass
from difflib import SequenceMatcher
from enum import Enum
from itertools import chain, groupby
from numbers import Number
from types import FunctionType, ModuleType
from typing import NamedTuple

from conclave.base.errors import ModelMistake
from conclave.language.classes.referenced_names import hook_names, is_users
from conclave.language.data.domains import Domain, Initial
from conclave.language.model import Model
from conclave.language.params import Parameter
from conclave.regression.comparing.coverage import Line
from conclave.regression.comparing.difference import EnterTree
from conclave.semantics.frontend.source import FunctionSource, source_of
from conclave.semantics.traces.author_code import AuthorCode
from conclave.systems.actors.actor import Actor

_NAME = re.compile(r"[^\W\d]\w*")
_BLOCKS = ("body", "orelse", "handlers", "finalbody", "cases")
_UNDECLARED = ("name", "position")
"""The attributes of a declaration that say only where it stands."""


class Statement(NamedTuple):
    """A simple statement, the head of a compound one, or that of a function. It has run if one of its lines has."""

    function: str
    file: str
    lines: range
    text: str
    may_be_dead: bool = False
    """Whether it is meant to be unreachable, like a ``raise``."""

    def is_among(self, executed: frozenset[Line]) -> bool:
        return any((self.file, line) in executed for line in self.lines)


def statements_of(model: Model) -> list[Statement]:
    """Return the statements that the steps and properties of a model may run."""
    statements: list[Statement] = []
    for owner, function in AuthorCode.of(model).checked_functions():
        with suppress(ModelMistake):  # without a source, nothing that is compiled calls it
            statements += _statements(source_of(function), owner, type(model))
    return statements


def declarations_of(model: Model) -> list[str]:
    """Return the author's types, variables, defaults and class constants, without their names."""
    classes = filter(is_users, (base for cls in AuthorCode.of(model).source_classes() for base in cls.__mro__))
    own = (member for cls in classes for member in vars(cls).items() if not hasattr(Model, member[0]))
    members = (value for name, value in own if not name.startswith("__"))
    return sorted(filter(None, (_constant(value) for value in members if not isinstance(value, FunctionType))))


def has_other_code(old: Model, new: Model, in_old: EnterTree, in_new: EnterTree) -> bool:
    """Return whether the statements or declarations of two versions differ in more than names and order."""
    with in_old():
        before = statements_of(old)
    with in_new():
        after = statements_of(new)
    changed = changed_statements(before, after, (type(old), type(new)))
    return any(changed) or declarations_of(old) != declarations_of(new)


def changed_statements(
    old: Sequence[Statement], new: Sequence[Statement], models: tuple[type[Model], type[Model]]
) -> tuple[list[Statement], list[Statement]]:
    """Return those that only the old version has, and those that only the new one has."""
    old_names, new_names = (
        {*dir(model), *(statement.function for statement in side)}
        for model, side in zip(models, (old, new), strict=True)
    )
    # A variable may hide an inherited name, such as ``leader``, which the other version then has, too.
    variables = models[0].declared_variables.keys() ^ models[1].declared_variables.keys()
    renamed = ((old_names ^ new_names) - hook_names([Actor])) | variables
    before = _by_function(old, renamed)
    after = _by_function(new, renamed)

    removed: list[Statement] = []
    added: list[Statement] = []
    for name in before | after:
        first = before.get(name, [])
        second = after.get(name, [])
        matcher = SequenceMatcher(None, [s.text for s in first], [s.text for s in second], autojunk=False)
        for tag, i, j, k, m in matcher.get_opcodes():
            if tag != "equal":
                removed += first[i:j]
                added += second[k:m]
    return removed, added


def _by_function(statements: Sequence[Statement], renamed: set[str]) -> dict[str, list[Statement]]:
    numbers: dict[str, str] = {}

    def numbered(name: re.Match[str]) -> str:
        return numbers.setdefault(name[0], f"#{len(numbers)}") if name[0] in renamed else name[0]

    def without_names(function: list[Statement]) -> list[str]:
        return [_NAME.sub(lambda name: "#" if name[0] in renamed else name[0], one.text) for one in function]

    # The numbers must not depend on the order of the functions in the file.
    ordered = sorted((list(group) for _, group in groupby(statements, lambda one: one.function)), key=without_names)
    functions: dict[str, list[Statement]] = {}
    for statement in chain.from_iterable(ordered):
        function = _NAME.sub(numbered, statement.function)
        functions.setdefault(function, []).append(statement._replace(text=_NAME.sub(numbered, statement.text)))
    return functions


def _statements(source: FunctionSource, owner: type, model: type[Model]) -> Iterator[Statement]:
    tree = source.tree
    name = source.function.__name__
    normalize = _Normalizer(source, owner, model)

    def walk(block: Sequence[ast.AST], path: str) -> Iterator[Statement]:
        for node in filter(_has_effect, block):
            head = copy.copy(node)
            inner = {field: getattr(node, field) for field in _BLOCKS if hasattr(node, field)}
            for field in inner:
                setattr(head, field, [])
            lines = [part.lineno for part in ast.walk(head) if hasattr(part, "lineno")]
            text = f"{path} {'fail' if _is_failure(node) else normalize.text(head)}"
            yield Statement(name, source.file, range(min(lines), max(lines) + 1), text, _is_failure(node))
            for field, statements in inner.items():
                yield from walk(statements, f"{path}{_BLOCKS.index(field)}")

    if body := list(walk(source.body, "")):
        marks = " ".join(map(normalize.text, [*getattr(tree, "decorator_list", ()), tree.args]))
        for k, parameter in enumerate(source.parameters):  # as in @rule(i=Node)
            marks = marks.replace(f"keyword({parameter!r}", f"keyword(@{k}")
        lines = range(tree.lineno, (tree.end_lineno or tree.lineno) + 1)
        yield Statement(name, source.file, lines, f"{name} {marks}", all(one.may_be_dead for one in body))
        yield from body


def _has_effect(node: ast.AST) -> bool:
    match node:
        case ast.Pass() | ast.Global() | ast.Nonlocal() | ast.Expr(ast.Constant()) | ast.AnnAssign(value=None):
            return False
    return True


def _is_failure(node: ast.AST) -> bool:
    match node:
        case ast.Raise() | ast.Assert(ast.Constant(False)):
            return True
    return False


class _Normalizer(ast.NodeTransformer):
    """Numbers the local names of a function, drops its annotations, and writes its constants as values."""

    def __init__(self, source: FunctionSource, owner: type, model: type[Model]) -> None:
        self._source = source
        self._owner = owner
        self._model = model
        self._locals = {name: f"@{k}" for k, name in enumerate(source.parameters)}

    def text(self, node: ast.AST) -> str:
        return ast.dump(self.visit(copy.deepcopy(node)), annotate_fields=False)

    def visit_arg(self, node: ast.arg) -> ast.AST:
        return ast.arg(self._locals.setdefault(node.arg, f"@{len(self._locals)}"))

    def visit_Name(self, node: ast.Name) -> ast.AST:
        if node.id in self._source.local_names or node.id in self._locals:
            return ast.Name(self._locals.setdefault(node.id, f"@{len(self._locals)}"))
        return self._with_value(node)

    def visit_Constant(self, node: ast.Constant) -> ast.AST:
        return ast.Name(str(_constant(node.value)))

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        if node.attr in self._model.declared_variables and self._value(node.value) is self._owner:
            return ast.Name(f"{node.attr}: {_constant(self._model.declared_variables[node.attr])}")
        return self._with_value(node)

    def _with_value(self, node: ast.Name | ast.Attribute) -> ast.AST:
        value = self._value(node)
        if isinstance(value, Parameter):
            return ast.Name(f"{value.name}={_constant(value)}")
        text = _constant(value)
        return self.generic_visit(node) if text is None else ast.Name(text)

    def _value(self, node: ast.expr) -> object:
        """Return what a dotted name stands for outside the function, or ``...`` if only a run can tell."""
        if isinstance(node, ast.Name):
            if node.id in self._source.parameters[:1]:
                return self._owner
            with suppress(KeyError):
                return ... if node.id in self._source.local_names else self._source.outer(node.id)
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Load):
            holder = self._value(node.value)
            if holder is self._owner and node.attr in self._model.declared_parameters:
                return self._model.declared_parameters[node.attr]
            if isinstance(holder, type | ModuleType) or is_users(holder) or isinstance(holder, tuple):
                return getattr(holder, node.attr, ...)
        return ...


def _constant(value: object) -> str | None:
    """Return the text of plain data or of a declaration, and None for anything else."""
    if isinstance(value, Enum):
        return f"member {[*type(value).__members__.values(), value].index(value)} {_constant(value.value)}"
    if value is None or isinstance(value, Number | range):
        return str(value)
    if isinstance(value, str):
        return str([*map(ord, value)])  # a word might be taken for a name that has changed
    if isinstance(value, Parameter):
        return _constant(value.default)
    if isinstance(value, FunctionType):
        code = value.__code__
        return (
            _constant([code.co_code.hex(), code.co_consts, code.co_names])
            if value.__name__ == "<lambda>"
            else value.__name__
        )
    if is_dataclass(value) and not isinstance(value, type):
        return _constant([getattr(value, field.name, None) for field in fields(value)])
    if isinstance(value, Domain | Initial):
        declared = {name: part for name, part in vars(value).items() if name not in _UNDECLARED}
        unnamed = [[*part.values()] if name == "fields" else part for name, part in declared.items()]
        return f"{type(value).__name__}{_constant(unnamed)}"
    if isinstance(value, dict | list | tuple | set | frozenset):
        parts = [str(_constant(part)) for part in (value.items() if isinstance(value, dict) else value)]
        return f"({', '.join(sorted(parts) if isinstance(value, set | frozenset) else parts)})"
    return None
