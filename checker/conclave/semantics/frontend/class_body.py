"""Lints the body of a model class for names defined twice, and for methods that are misspelt or never called.

Python accepts all of these, but the check would lack a rule, a property or a hook that the author has written. So each
is a mistake, and not a warning. The functions read the source, since the class keeps no trace of such a slip.
"""

import ast
import inspect
import linecache
import sys
from collections.abc import Iterator, Sequence
from functools import reduce

from conclave.base.errors import ModelMistake
from conclave.base.syntax import first_line, statements_in
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS, is_conclave_file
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


def dead_methods(model: type[Model]) -> list[ModelMistake]:
    """Return a mistake for each method that is meant to take part in the check, and does not."""
    if hasattr(model, "__views__"):  # an upgrade has the methods of several classes, which are checked alone
        return []
    misspelt = [*misspelt_methods(model).values()]
    places = {mistake.position for mistake in misspelt}
    others = [*_never_called(model), *(mistake for cls in own_classes(model) for mistake in _misplaced(cls, model))]
    return [*misspelt, *(mistake for mistake in others if mistake.position not in places)]


def _never_called(model: type[Model]) -> Iterator[ModelMistake]:
    """Yield a mistake for each unused method that returns nothing, and so probably lacks a rule decorator."""
    for node, file in _unused_methods(model):
        if not _returns_value(node):
            remedy = "write @rule(...), @receive(...) or @timeout(...) above it, or remove it"
            remedy += "; initial values belong in the declarations, as initial=..."
            yield ModelMistake(f"{node.name} is no rule, and nothing calls it", remedy, node_position(node, file))


def misspelt_methods(model: type[Model]) -> dict[str, ModelMistake]:
    """Return a mistake for each hook or inherited method that a method nearly names, by the name that is meant."""
    defined = {name for cls in model.__mro__ if not is_environment_class(cls) for name in vars(cls)}
    hooks = {name: getattr(model, name) for name in _HOOKS if hasattr(model, name) and name not in defined}
    mistakes = {}
    for cls in own_classes(model):
        from conclave.language.diagnostics.misspellings import differs_in_style, intended_method

        body, file = body_of(cls)
        inherited = {name: member for base in cls.__mro__[:0:-1] for name, member in vars(base).items()}
        replaceable = {name: member for name, member in inherited.items() if name not in vars(cls)}
        for node in body:
            if not isinstance(node, ast.FunctionDef) or node.decorator_list or node.name in inherited:
                continue
            # A hook in another style is meant as the hook, even if the model also calls it.
            meant = next((hook for hook in hooks if differs_in_style(node.name, hook)), None)
            if meant is None and not _is_mentioned(node.name, model):
                meant = intended_method(node.name, vars(cls).get(node.name), hooks, replaceable)
            if meant is not None:
                problem = f"{node.name} does not replace the inherited {meant}, and nothing calls it"
                if meant in hooks:
                    problem = f"no property calls {node.name}, and the model has no {meant}"
                remedy = f"rename it to {meant}; if it is something else, give it a less similar name"
                mistakes[meant] = ModelMistake(problem, remedy, node_position(node, file))
    return mistakes


def _misplaced(cls: type, model: type[Model]) -> Iterator[ModelMistake]:
    """Yield a mistake for each rule, property or hook that is not indented as a method of the class above it."""
    body, file = body_of(cls)
    if not body:
        return

    statements = statements_in(file)
    following = [node for node in statements if isinstance(node, ast.ClassDef) and node.lineno > body[-1].lineno]
    end = min((node.lineno for node in following), default=sys.maxsize)
    members = (inspect.unwrap(member) for base in model.__mro__ for member in vars(base).values() if callable(member))
    lines = {member.__code__.co_firstlineno for member in members if _is_function_in(member, file)}
    for node in statements:
        if not isinstance(node, ast.FunctionDef) or node in body or not body[0].lineno < node.lineno < end:
            continue
        takes_self = [argument.arg for argument in node.args.args[:1]] == ["self"]
        is_meant = _is_marked(node, cls) or (takes_self and (hasattr(model, node.name) or not _returns_value(node)))
        if is_meant and first_line(node) not in lines and not _is_used_elsewhere(node, statements):
            problem = f"{node.name} is not indented as a method of {cls.__name__}, so the model does not have it"
            remedy = f"indent its def by {body[0].col_offset} spaces, and its body to match"
            yield ModelMistake(problem, remedy, node_position(node, file))


def own_classes(model: type[Model]) -> list[type]:
    """Return the classes of a model that the user has written."""
    files = {cls: getattr(sys.modules.get(cls.__module__), "__file__", None) or "" for cls in model.__mro__[:-1]}
    return [cls for cls, file in files.items() if is_own_file(file)]


def is_own_file(file: str) -> bool:
    return not is_conclave_file(file) and not file.startswith(SHIPPED_DIRS)


def _is_mentioned(name: str, model: type[Model]) -> bool:
    """Return whether any file of the model's classes reads an attribute or a name, or has it as a string."""
    from conclave.language.diagnostics.misspellings import mentioned_in_file

    files = {body_of(cls)[1] for cls in own_classes(model)}
    return any(name in mentioned_in_file(file) for file in files)


def _is_function_in(member: object, file: str) -> bool:
    return inspect.isfunction(member) and member.__code__.co_filename == file


def _is_marked(node: ast.FunctionDef, cls: type) -> bool:
    """Return whether a function has a decorator of the language, such as ``@invariant``."""
    namespace = getattr(sys.modules.get(cls.__module__), "__dict__", {})
    paths = (ast.unparse(getattr(decorator, "func", decorator)).split(".") for decorator in node.decorator_list)
    found = (
        reduce(lambda owner, name: getattr(owner, name, None), rest, namespace.get(first)) for first, *rest in paths
    )
    return any(str(getattr(decorator, "__module__", "")).startswith("conclave.language.") for decorator in found)


def _is_used_elsewhere(function: ast.FunctionDef, statements: Sequence[ast.AST]) -> bool:
    """Return whether code refers to a function by its bare name, or a class has it directly or under a condition."""
    members = [member for node in statements if isinstance(node, ast.ClassDef) for member in node.body]
    blocks = (member for member in members if not isinstance(member, ast.FunctionDef))
    if function in members or any(function in ast.walk(block) for block in blocks):
        return True
    return any(isinstance(node, ast.Name) and node.id == function.name for node in ast.walk(statements[0]))


def _returns_value(node: ast.FunctionDef) -> bool:
    return any(isinstance(inner, ast.Return) and inner.value for inner in ast.walk(node))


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
