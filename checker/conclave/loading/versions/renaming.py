"""Renames members of a model in the text of its modules, and keeps each line at its number.

An attribute is a member only if its object is the model: the first parameter of a method or of a function in a
declaration, a parameter to which that is passed, or another name for one of these.
"""

import ast
import inspect
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import reduce
from types import FunctionType
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake, Position
from conclave.language.classes.referenced_names import names_in
from conclave.language.diagnostics.source_positions import is_conclave_file

_Function = ast.FunctionDef | ast.Lambda


class Module(NamedTuple):
    file: str
    lines: list[bytes]
    tree: ast.Module
    namespace: Mapping[str, Any]


class Edit(NamedTuple):
    """Replaces the bytes of a line from ``start`` to ``end``."""

    line: int
    start: int
    end: int
    text: str


@dataclass
class Renaming:
    """names: the new name of each member.

    chosen: the members that are chosen by the version of a node. Only their definitions are renamed, and the calls that
        name a base.
    classes: for each class of the version, the members that it inherits from the others.
    """

    names: Mapping[str, str]
    chosen: Collection[str]
    classes: Mapping[type, Collection[str]]
    _models: dict[_Function, set[str]] = field(default_factory=dict)
    """The names by which each function knows the model."""

    def definitions(self, module: Module) -> list[ast.ClassDef]:
        """Return those of the version's classes."""
        classes = (node for node in module.tree.body if isinstance(node, ast.ClassDef))
        return [node for node in classes if self._class_named(module, node.name) is not None]

    def _class_named(self, module: Module, name: str) -> type | None:
        value = value_of(module, name)
        return value if isinstance(value, type) and value in self.classes else None

    def follow_model(self, modules: Sequence[Module]) -> None:
        """Find these names. Raise ``ModelMistake`` if the model gets out of sight."""
        tops = ((module, node) for module in modules for node in module.tree.body if isinstance(node, ast.FunctionDef))
        free = {id(module.namespace.get(node.name)): (module, node) for module, node in tops}
        work: list[tuple[Module, _Function, int]] = []
        for module in modules:
            for part in (part for cls in self.definitions(module) for part in _functions_of_model(cls)):
                found = free.get(id(value_of(module, part.id))) if isinstance(part, ast.Name) else (module, part)
                is_in_steps = getattr(part, "name", "") != "check_parameters"
                work += [(*found, 0)] if found and is_in_steps else []

        for module, function, place in work:  # the list grows during the loop
            known = self._models.setdefault(function, set())
            parameters = [argument.arg for argument in function.args.args]
            if place >= len(parameters) or parameters[place] in known:
                continue
            known |= _aliases(function, parameters[place])
            self._require_in_sight(module, function, known)
            for call, position, keyword in _calls_with(function, known):
                name = ast.unparse(call.func)
                if found := free.get(id(value_of(module, name))):
                    places = [argument.arg for argument in found[1].args.args]
                    work.append((*found, places.index(keyword) if keyword in places else position))
                elif not (position == 0 and _is_method_of_base(module, name)):
                    self._require_no_member(module, call)

    def _require_in_sight(self, module: Module, function: _Function, known: Collection[str]) -> None:
        for node, parent in parents_in(function).items():
            if isinstance(node, ast.Name) and node.id in known and isinstance(node.ctx, ast.Load):
                is_alias = isinstance(parent, ast.AnnAssign | ast.NamedExpr | ast.Assign)
                targets = getattr(parent, "targets", [getattr(parent, "target", node)])
                is_followed = is_alias or isinstance(parent, ast.Attribute | ast.Call | ast.keyword)
                if not (is_followed and all(isinstance(target, ast.Name) for target in targets)):
                    raise _out_of_sight("this expression", module, node)

    def _require_no_member(self, module: Module, call: ast.Call) -> None:
        """The function is not at the top of one of the modules, so its text stays as it is."""
        name = ast.unparse(call.func)
        callee = value_of(module, name)
        if isinstance(callee, FunctionType):
            is_harmless = not _names_reached(callee) & self.names.keys() - {*self.chosen}
        elif name in ("getattr", "hasattr"):
            is_harmless = isinstance(call.args[1], ast.Constant) and call.args[1].value not in self.names
        else:
            is_harmless = name in ("type", "super", "isinstance")
        if not is_harmless:
            raise _out_of_sight(name, module, call)

    def edits(self, module: Module) -> Iterator[Edit]:
        """Yield the edits of one module. Requires ``follow_model``."""
        tree = module.tree
        for function in (node for node in ast.walk(tree) if isinstance(node, _Function)):
            models = self._models.get(function, ())
            for node in ast.walk(function):
                is_member = isinstance(node, ast.Attribute) and _owner_of(node) in models
                if isinstance(node, ast.Attribute) and is_member and node.attr not in self.chosen:
                    yield from self._at_end(node, node.attr)
        for node in ast.walk(tree):
            if isinstance(node, ast.Attribute) and node.attr in self.names:
                owner = self._class_named(module, ast.unparse(node.value))
                if owner is not None and node.attr in {*vars(owner), *self.classes[owner]}:
                    yield from self._at_end(node, node.attr)
        for cls in self.definitions(module):
            yield from self._edits_of_class(cls, module.lines, self.classes[module.namespace[cls.name]])

    def _edits_of_class(self, cls: ast.ClassDef, lines: list[bytes], inherited: Collection[str]) -> Iterator[Edit]:
        for node in ast.walk(cls):
            is_inherited = isinstance(node, ast.Attribute) and node.attr in inherited
            if isinstance(node, ast.Attribute) and is_inherited and ast.unparse(node.value).startswith("super("):
                yield from self._at_end(node, node.attr)

        defined = set()
        for statement in cls.body:
            names = [node for node in _in_class_scope(statement) if isinstance(node, ast.Name)]
            stored = {name.id for name in names if isinstance(name.ctx, ast.Store)}
            for name in names:
                if name.id in defined or isinstance(name.ctx, ast.Store):
                    yield from self._at_end(name, name.id)
            defined |= stored
            if isinstance(statement, ast.FunctionDef):
                defined.add(statement.name)
                found = re.search(rb"def\s+(\w+)", lines[statement.lineno - 1])
                if found and statement.name in self.names:
                    yield Edit(statement.lineno, *found.span(1), self.names[statement.name])

    def _at_end(self, node: ast.expr, name: str) -> Iterator[Edit]:
        if name in self.names:
            assert node.end_lineno is not None and node.end_col_offset is not None
            yield Edit(node.end_lineno, node.end_col_offset - len(name.encode()), node.end_col_offset, self.names[name])


def edited(lines: list[bytes], edits: Collection[Edit]) -> str:
    lines = lines.copy()
    for line, start, end, text in sorted(set(edits), reverse=True):
        lines[line - 1] = lines[line - 1][:start] + text.encode() + lines[line - 1][end:]
    return b"".join(lines).decode()


def _in_class_scope(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the parts of a statement of a class that see its names."""
    yield node
    is_function = isinstance(node, _Function)
    outside = [*getattr(node, "decorator_list", ()), *node.args.defaults] if isinstance(node, _Function) else []
    for child in outside if is_function else ast.iter_child_nodes(node):
        yield from _in_class_scope(child)


def _functions_of_model(cls: ast.ClassDef) -> Iterator[_Function | ast.Name]:
    """Yield the methods, and what declarations have as values and may be a function."""
    for statement in cls.body:
        parts = [*_in_class_scope(statement)]
        called = {part.func for part in parts if isinstance(part, ast.Call)}
        is_static = any(getattr(part, "id", None) == "staticmethod" for part in parts)
        for part in parts:
            if isinstance(part, ast.Name | _Function) and part not in called and not is_static:
                yield part


def value_of(module: Module, name: str) -> Any:
    """Return the global with a dotted name, or None."""
    first, *attributes = name.split(".")
    return reduce(lambda owner, part: getattr(owner, part, None), attributes, module.namespace.get(first))


def parents_in(root: ast.AST) -> dict[ast.AST, ast.AST]:
    return {child: node for node in ast.walk(root) for child in ast.iter_child_nodes(node)}


def _owner_of(attribute: ast.Attribute) -> str:
    """Return ``m`` for ``m.x`` and for ``type(m).x``."""
    match attribute.value:
        case ast.Name(name) | ast.Call(ast.Name("type"), [ast.Name(name)]):
            return name
    return ""


def _is_method_of_base(module: Module, name: str) -> bool:
    owner, _, method = name.rpartition(".")
    base = value_of(module, owner)
    return isinstance(base, type) and isinstance(inspect.getattr_static(base, method, None), FunctionType)


def _out_of_sight(taker: str, module: Module, node: ast.expr) -> ModelMistake:
    problem = f"{taker} is given the model, and might read a member of the newest version"
    remedy = "give the model only to functions at the top of a file, or use a method"
    return ModelMistake(problem, remedy, Position(module.file, node.lineno, node.col_offset + 1))


def _aliases(function: _Function, name: str) -> set[str]:
    names = {name}
    for node in ast.walk(function):
        if isinstance(node, ast.Assign | ast.AnnAssign | ast.NamedExpr) and getattr(node.value, "id", None) in names:
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            names |= {target.id for target in targets if isinstance(target, ast.Name)}
    return names


def _calls_with(function: _Function, models: Collection[str]) -> Iterator[tuple[ast.Call, int, str | None]]:
    """Yield each call that is given the model, with the place or the keyword of that argument."""
    for call in (node for node in ast.walk(function) if isinstance(node, ast.Call)):
        given = [*((argument, None) for argument in call.args), *((one.value, one.arg) for one in call.keywords)]
        yield from ((call, k, key) for k, (value, key) in enumerate(given) if getattr(value, "id", None) in models)


def _names_reached(function: FunctionType) -> set[str]:
    """Return the names in a function and in those that it calls. Conclave's own read only the environment."""
    functions = [function]
    names: set[str] = set()
    for one in functions:  # the list grows during the loop
        if not is_conclave_file(one.__code__.co_filename):
            names |= (own := set(names_in(one.__code__)))
            called = map(one.__globals__.get, own)
            functions += [other for other in called if isinstance(other, FunctionType) and other not in functions]
    return names
