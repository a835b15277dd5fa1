"""Cuts the method of a timeout off after its last guard, since only its guards decide whether the timer runs.

The interpreter asks that of each timer after each step, and the rest of a method may send to all nodes. Statements are
cut off only if the names in them show that they cannot call ``when``. The compiler has its own definition.
"""

import ast
from collections import Counter
from collections.abc import Collection, Iterable
from contextlib import suppress
from functools import lru_cache
from types import FunctionType

from conclave.base.errors import ModelMistake
from conclave.language.classes.referenced_names import functions_behind, helpers_of, is_users, names_in, reachable
from conclave.language.data.variant import variant_of
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.model import Model, Rule
from conclave.language.rules import when
from conclave.language.timeouts.parameters import start_window
from conclave.language.timeouts.restart import restart_timer
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.frontend.source import is_foreign, source_of
from conclave.semantics.interpreter.instrumented import instrumentation, recompile, user_functions

_HOOKS_OF_NETWORKS = ("gets_through", "__may_crash__")
_BINDINGS = (ast.Assign, ast.AnnAssign, ast.AugAssign, ast.NamedExpr, ast.FunctionDef, ast.Lambda, ast.For, ast.Match)


def has_sized_loops(model: Model, rule: Rule) -> bool:
    """Return whether the sizes of loops apply to a rule. No overflow may decide whether a timer runs."""
    if rule.expiry is None and rule.name not in timing_of(model).timeouts:
        return True
    has_later_guards = start_window(model) or variant_of(model).barred
    cls: type = type(model)
    return not has_later_guards and not _may_loop_before_guard(cls, rule.function)


@lru_cache(maxsize=256)
def up_to_last_guard(cls: type, method: FunctionType) -> FunctionType:
    """Return a function that a guard disables in the same states as ``method``."""
    head = _head(cls, method)
    if head is None:
        return method
    code = recompile(method, is_method=True, keeps_assertions=True, prepare=_Truncation(len(head)))
    shortened = FunctionType(code, method.__globals__, None, method.__defaults__, method.__closure__)
    shortened.__kwdefaults__ = method.__kwdefaults__
    return shortened


@lru_cache(maxsize=256)
def _may_loop_before_guard(cls: type, method: FunctionType) -> bool:
    head = _head(cls, method)
    if head is None:
        return True
    names = {name for statement in head for name in _names_in_statement(statement)}
    _, functions = reachable(cls, [*names, *helpers_of(method, names), *_unnamed_callees(cls)], _callable_names)
    nodes = [node for statement in head for node in ast.walk(statement)]
    for function in functions & instrumentation(cls).codes.keys():
        nodes += source_of(function).nodes
    return any(isinstance(node, ast.While) for node in nodes)


def _head(cls: type, method: FunctionType) -> list[ast.stmt] | None:
    """Return the statements up to the last guard, or None if no others are known to follow them."""
    with suppress(ModelMistake):  # the compiler reports it
        tree = source_of(method).tree
        if isinstance(tree, ast.FunctionDef) and not _may_guard(cls, _unnamed_callees(cls)):
            count = _guarding_statements(cls, method, tree.body)
            return tree.body[:count] if count < len(tree.body) else None
    return None


def _guarding_statements(cls: type, method: FunctionType, body: list[ast.stmt]) -> int:
    """Return how many of the first statements have to be executed."""
    count = 0
    for k, statement in enumerate(body):
        names = _names_in_statement(statement)
        if _may_guard(cls, [*names, *helpers_of(method, names)]):
            if _may_store_guard(cls, method, statement):
                return len(body)  # a later statement may call it
            count = k + 1

    # To look beyond a failed assertion, the interpreter strips it from the method, and not from a copy.
    has_assertion = any(isinstance(node, ast.Assert) for statement in body[:count] for node in ast.walk(statement))
    return len(body) if has_assertion else count


def _may_store_guard(cls: type, method: FunctionType, statement: ast.stmt) -> bool:
    """Return whether a statement that may guard binds a name, or may put a guarding function into a local list."""
    nodes = list(ast.walk(statement))
    if any(isinstance(node, _BINDINGS) for node in nodes):
        return True

    code = method.__code__
    local_names = {*code.co_varnames, *code.co_cellvars} - {*code.co_varnames[: code.co_argcount]}
    callees = {node.func for node in nodes if isinstance(node, ast.Call)}
    is_when_passed = any(isinstance(node, ast.Name) and node.id == when.__name__ for node in {*nodes} - callees)
    names = _names_in_statement(statement) - (set() if is_when_passed else {when.__name__})
    return not names.isdisjoint(local_names) and _may_guard(cls, [*names, *helpers_of(method, names)])


@lru_cache(maxsize=64)
def _unnamed_callees(cls: type) -> tuple[str | FunctionType, ...]:
    """Return what a method may call without naming it: hooks, methods of data classes, and what attributes hold."""
    functions = user_functions(cls)
    others = (function for function, is_method in functions.items() if not is_method)
    of_classes = (function for function in others if "." in function.__qualname__ and _is_authored(function, cls))

    members = (member for base in filter(is_users, cls.__mro__) for member in vars(base).values())
    holders = (member for member in members if not isinstance(member, FunctionType))
    names = {name for function in functions for name in names_in(function.__code__)}
    return (*_HOOKS_OF_NETWORKS, *of_classes, *functions_behind(holders, names))


def _may_guard(cls: type, roots: Collection[str | FunctionType]) -> bool:
    names, functions = reachable(cls, roots, _callable_names)
    if when in functions or when.__name__ in names or "getattr" in roots:
        return True
    return any("getattr" in names_in(function.__code__) and _is_authored(function, cls) for function in functions)


def _is_authored(function: FunctionType, cls: type) -> bool:
    return not is_foreign(function, cls) and not is_environment_file(function.__code__.co_filename)


def _callable_names(function: FunctionType) -> set[str]:
    names = set(names_in(function.__code__))
    if restart_timer.__name__ in names:
        with suppress(ModelMistake):
            return names - _only_restarted(source_of(function).nodes)
    return names


def _names_in_statement(statement: ast.stmt) -> set[str]:
    nodes = list(ast.walk(statement))
    names = {node.id for node in nodes if isinstance(node, ast.Name)}
    return names | {node.attr for node in nodes if isinstance(node, ast.Attribute)} - _only_restarted(nodes)


def _only_restarted(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the attributes that occur only as the timeout in ``restart_timer``, which does not call it."""
    uses = Counter[str]()
    for node in nodes:
        match node:
            case ast.Attribute(attr=name):
                uses[name] += 1
            case ast.Call(func=ast.Name(id=restart_timer.__name__), args=[ast.Attribute(attr=name), *_]):
                uses[name] -= 1
    return {name for name, count in uses.items() if not count}


class _Truncation(ast.NodeTransformer):
    def __init__(self, count: int) -> None:
        self._count = count

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.FunctionDef:
        # The rest stays, so that the code has the same local and free variables.
        node.body.insert(self._count, ast.copy_location(ast.Return(), node.body[self._count]))
        return node
