"""Lints the body of a model class for names defined twice, and for methods that are misspelt or never called."""

import ast
import difflib
import linecache
import re
import sys
from collections.abc import Iterator

from conclave.base.errors import ModelMistake
from conclave.base.syntax import statements_in
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS, is_conclave_file
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.model import Model
from conclave.semantics.frontend.source import body_of, node_position

_HOOKS = ("is_leader", "leader_of", "term_of", "is_rightful", "announces", "takes_turns", "can_elect", "can_hear")
"""Methods that only the properties of elections call, so that a misspelling changes what they check."""


def defined_twice(cls: type) -> Iterator[ModelMistake]:
    """Yield a mistake for each definition that shadows an earlier one in the same class body."""
    body, file = body_of(cls)
    seen: dict[str, int] = {}
    for node in body:
        names: list[str] = []
        if isinstance(node, ast.FunctionDef) and not any(_is_accessor(d) for d in node.decorator_list):
            names = [node.name]
        elif isinstance(node, ast.Assign):
            names = [target.id for target in node.targets if isinstance(target, ast.Name)]
        elif isinstance(node, ast.AnnAssign) and node.value is not None and isinstance(node.target, ast.Name):
            names = [node.target.id]

        for name in names:
            if name in seen:
                yield ModelMistake(
                    f"{name} is defined a second time in {cls.__name__}, which hides what it is in line {seen[name]}",
                    "give one of the two another name",
                    node_position(node, file),
                )
            seen[name] = node.lineno


def never_called(model: type[Model]) -> Iterator[ModelMistake]:
    """Yield a mistake for each unused method that returns nothing, and so probably lacks a rule decorator."""
    for node, file in _unused_methods(model):
        if not any(isinstance(inner, ast.Return) and inner.value for inner in ast.walk(node)):
            remedy = "write @rule(...), @receive(...) or @timeout(...) above it, or remove it"
            remedy += "; initial values belong in the declarations, as initial=..."
            yield ModelMistake(f"{node.name} is no rule, and nothing calls it", remedy, node_position(node, file))


def misspelt_hooks(model: type[Model]) -> dict[str, ModelWarning]:
    """Return a warning for each hook of the environment that the model leaves out, but nearly names in a method."""
    defined = {name for cls in model.__mro__ if not is_environment_class(cls) for name in vars(cls)}
    hooks = [name for name in _HOOKS if hasattr(model, name) and name not in defined]
    warnings = {}
    for node, file in _unused_methods(model):
        for hook in difflib.get_close_matches(node.name.lower(), hooks, n=1, cutoff=0.8):
            problem = f"nothing calls {node.name}, and the model has no {hook}"
            warnings[hook] = ModelWarning("unused method", problem, f"rename it to {hook}", node_position(node, file))
    return warnings


def misplaced_methods(model: type[Model]) -> Iterator[ModelWarning]:
    """Warn about each unused function that takes ``self``, but is not indented as a method of its class."""
    body, file = body_of(model)
    if not body or is_conclave_file(file) or file.startswith(SHIPPED_DIRS):
        return

    text = "".join(linecache.getlines(file))
    statements = statements_in(file)
    methods = {member for node in statements if isinstance(node, ast.ClassDef) for member in node.body}
    following = [node for node in statements if isinstance(node, ast.ClassDef) and node.lineno > body[-1].lineno]
    end = min((node.lineno for node in following), default=sys.maxsize)
    for node in statements:
        if not isinstance(node, ast.FunctionDef) or node in methods or not body[0].lineno < node.lineno < end:
            continue
        takes_self = [argument.arg for argument in node.args.args[:1]] == ["self"]
        if takes_self and len(re.findall(rf"(?<!self\.)\b{node.name}\b", text)) == 1:
            problem = f"{node.name} is not indented as a method of {model.__name__}, so the model does not have it"
            remedy = f"indent its def by {body[0].col_offset} spaces, and its body to match"
            yield ModelWarning("unused method", problem, remedy, node_position(node, file))


def unchecked_predicates(model: type[Model]) -> dict[str, str]:
    """Return the unused methods that look like properties, each with a remedy."""
    return {
        node.name.replace("_", " "): "nothing calls it; write @invariant above it if it is to hold"
        for node, _ in _unused_methods(model)
        if len(node.args.args) == 1 and _returns_bool(node)
    }


def _returns_bool(node: ast.FunctionDef) -> bool:
    """Return whether a method's annotation or syntax shows that it returns a Boolean."""
    if node.returns is not None:
        return ast.unparse(node.returns) == "bool"
    values = [inner.value for inner in ast.walk(node) if isinstance(inner, ast.Return)]
    return bool(values) and all(
        isinstance(value, ast.Compare | ast.BoolOp)
        or (isinstance(value, ast.UnaryOp) and isinstance(value.op, ast.Not))
        or (isinstance(value, ast.Call) and ast.unparse(value.func) in ("all", "any"))
        for value in values
    )


def _unused_methods(model: type[Model]) -> Iterator[tuple[ast.FunctionDef, str]]:
    """Yield each undecorated method that overrides nothing and is mentioned nowhere, with its file.

    Only the model's own module is searched, since a base class elsewhere may serve other models. Mentions in the
    module's file also count: if a mutant lacks a call, a property should detect that, not this lint.
    """
    classes = [cls for cls in model.__mro__ if cls not in Model.__mro__]
    bodies = [(cls, *body_of(cls)) for cls in classes if not is_environment_class(cls)]  # parsing those would be slow
    modules = [sys.modules.get(cls.__module__) for cls in (model, *filter(is_environment_class, classes))]
    files = {file for _, _, file in bodies} | {getattr(module, "__file__", None) or "" for module in modules}
    text = "".join(line for file in files for line in linecache.getlines(file))

    for cls, body, file in bodies:
        if cls.__module__ != model.__module__:
            continue
        for node in body:
            if not isinstance(node, ast.FunctionDef) or node.decorator_list or f".{node.name}" in text:
                continue
            if sum(node.name in vars(base) for base in model.__mro__) == 1:
                yield node, file


def _is_accessor(decorator: ast.expr) -> bool:
    """Return whether a decorator extends an existing definition, like ``@x.setter`` or ``@overload``."""
    return isinstance(decorator, ast.Attribute) or (isinstance(decorator, ast.Name) and decorator.id == "overload")
