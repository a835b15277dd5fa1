"""What the names in a user's expression mean, and whether the methods that it calls only read the state.

A name is a loop variable of the expression, a member of the model, a global of the model's files, a member of an enum,
or a built-in function, in this order. A method's source is searched for writes, which may occur only in late states.
"""

import ast
import builtins
import inspect
import sys
from collections.abc import Iterator
from contextlib import suppress
from types import FunctionType
from typing import Any

from conclave.base.annotations import own_members, signature_of
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.lazy_imports import global_value
from conclave.explaining.node_versions import differs_by_version
from conclave.language.classes.marks import REFINES, RULE_MARK, STEP_PROPERTY, TEMPORAL, mark_of
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import EnumType, RecordType, Type
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.faults.upgrades import as_node, version_of
from conclave.language.model import Model
from conclave.language.timers import START
from conclave.semantics.frontend.source import MUTATING_METHODS, source_of

SELF = "self"

_BUILTINS = (
    *("abs", "all", "any", "bool", "dict", "divmod", "enumerate", "filter", "float", "frozenset", "int", "isinstance"),
    *("iter", "len", "list", "map", "max", "min", "next", "pow", "range", "reversed", "round", "set", "sorted", "str"),
    *("sum", "tuple", "type", "zip"),
)
_NETWORK_WRITES = {"send": "sends a message", "broadcast": "sends a message", "drop": "changes the state"}
_MODEL_WRITES = ("assign", "disconnect", "load")
_STEP_CONDITIONS = ("when", "within")


class UnknownName(UsageError):
    """``hint`` suggests a similar name, as the end of a sentence."""

    def __init__(self, owner: str, name: str, hint: str) -> None:
        super().__init__(f"{owner} has no variable or method {name}{hint}")
        self.hint = hint


def types_in(model: Model) -> Iterator[Type]:
    """Yield the types of the variables, and all their parts."""
    worklist = list(model.variables.values())
    for typ in worklist:  # The list grows during the loop.
        yield typ
        parts = (getattr(typ, name, None) for name in ("domain", "element_type"))
        worklist += [part for part in parts if isinstance(part, Type)]
        worklist += typ.types if isinstance(typ, RecordType) else ()
        worklist += typ.variants if isinstance(typ, UnionType) else ()


def outer_names(model: Model) -> dict[str, Any]:
    """Return what an expression may name besides the model's members: the globals of its files, and enum members."""
    names: dict[str, Any] = {name: getattr(builtins, name) for name in _BUILTINS} | {"START": START}
    names |= {function.__name__: function for function in (as_node, version_of)}
    enums = dict.fromkeys(typ.element_type for typ in types_in(model) if isinstance(typ, EnumType))
    members = [member for enum in enums for member in enum.__members__.items()]
    spelled = [name for name, _ in members]
    names |= {name: member for name, member in members if spelled.count(name) == 1}
    names |= {enum.__name__: enum for enum in enums}

    for base in reversed(type(model).__mro__):
        if base is not object and not base.__module__.startswith("conclave.language."):
            scope = _globals_of(base)
            names |= {name: global_value(scope, name) for name in list(scope) if not name.startswith("__")}
    return names


def _globals_of(cls: type) -> dict[str, Any]:
    """A file that was loaded twice has only its last module in ``sys.modules``, so the methods are asked first."""
    functions = (member for member in own_members(cls).values() if isinstance(member, FunctionType))
    scopes = (function.__globals__ for function in functions if function.__module__ == cls.__module__)
    return next(scopes, None) or getattr(sys.modules.get(cls.__module__), "__dict__", {})


def _member_names(model: Model) -> set[str]:
    """Return the variables, parameters, types and methods, without the machinery of ``Model``."""
    bases = (base for base in type(model).__mro__ if base not in Model.__mro__)
    declared = {name for base in bases for name in vars(base) if not name.startswith("__")}
    return declared | model.variables.keys() | model.parameters.keys() | {"is_up", "gets_through"}


def _method(model: Model, name: str) -> Any:
    """Return a method as ``self.name`` gives it; None for any other member."""
    member = inspect.getattr_static(type(model), name, None)
    is_method = isinstance(member, FunctionType | staticmethod | classmethod) and name not in model.variables
    return getattr(model, name) if is_method else None


def _accepts(method: Any, arguments: list[ast.expr], keywords: list[ast.keyword]) -> bool:
    if any(isinstance(one, ast.Starred) for one in arguments) or any(one.arg is None for one in keywords):
        return True
    try:
        signature_of(method).bind(*arguments, **{str(one.arg): one for one in keywords})
    except TypeError:
        return False
    return True


def describe_parameters(name: str, method: Any) -> str:
    """Return text such as "is_leader takes (i)"."""
    parameters = ", ".join(signature_of(method).parameters)
    return f"{name} takes ({parameters})" if parameters else f"{name} takes no arguments"


class Qualifier(ast.NodeTransformer):
    """Rewrites an expression as a method would spell it: ``total + x`` becomes ``self.total() + self.x``.

    Raises ``UsageError`` for an unknown name, for wrong arguments, and for anything that does more than read the state.
    """

    def __init__(self, model: Model) -> None:
        self._model = model
        self._members = _member_names(model)
        self._outer = outer_names(model)
        self._bound: frozenset[str] = frozenset()

    def visit_Name(self, node: ast.expr) -> ast.expr:
        name = self._member_name(node)
        if name is None:
            return self.generic_visit(node)  # type: ignore[return-value]
        member = self._member(name)
        method = _method(self._model, name)
        return ast.Call(member, [], []) if method is not None and _accepts(method, [], []) else member

    visit_Attribute = visit_Name

    def visit_Call(self, node: ast.Call) -> ast.expr:
        name = self._member_name(node.func)
        method = None if name is None else _method(self._model, name)
        is_data = name in self._model.variables or name in self._model.parameters
        if name is None:
            node.func = self.visit(node.func)
        elif not (is_data and name in _BUILTINS and isinstance(node.func, ast.Name)):  # as with a variable ``round``
            if is_data:
                raise UsageError(f"{name} is no method: write {name}, or {name}[0] for an entry")
            node.func = self._member(name)
            if method is not None and not _accepts(method, node.args, node.keywords):
                raise UsageError(describe_parameters(name, method))
            if (node.args or node.keywords) and differs_by_version(self._model, name):
                remedy = f"ask the version of a node, as in as_node({SELF}, 0).{name}(...)"
                raise UsageError(f"{name} differs between the versions: {remedy}")

        if effect := _own_effect(self._model, node, SELF) or self._effect_on_global(node):
            called = ast.unparse(node.func).removeprefix(f"{SELF}.")
            raise UsageError(f"{called} {effect}: an expression may only read the state")
        node.args = [self.visit(argument) for argument in node.args]
        node.keywords = [self.visit(keyword) for keyword in node.keywords]
        return node

    def _effect_on_global(self, call: ast.Call) -> str:
        """A change of a global list, dict or set would change what the search finds."""
        if not isinstance(call.func, ast.Attribute) or call.func.attr not in MUTATING_METHODS:
            return ""
        root = call.func.value
        while isinstance(root, ast.Attribute | ast.Subscript):
            root = root.value
        is_global = isinstance(root, ast.Name) and root.id not in self._bound
        is_mutable = is_global and isinstance(self._outer.get(ast.unparse(root)), list | dict | set)
        return "changes a global of the model" if is_mutable else ""

    def visit_Lambda(self, node: ast.Lambda) -> ast.AST:
        return self._visit_binding(node, {part.arg for part in ast.walk(node.args) if isinstance(part, ast.arg)})

    def visit_ListComp(self, node: Any) -> ast.AST:
        """The first iterable is outside the scope of the targets, as in ``[term for term in term.values()]``."""
        first = node.generators[0]
        iterable = self.visit(first.iter)
        first.iter = ast.Constant(None)
        targets = (part for generator in node.generators for part in ast.walk(generator.target))
        self._visit_binding(node, {part.id for part in targets if isinstance(part, ast.Name)})
        first.iter = iterable
        return node  # type: ignore[no-any-return]

    visit_SetComp = visit_DictComp = visit_GeneratorExp = visit_ListComp

    def _visit_binding(self, node: ast.AST, names: set[str]) -> ast.AST:
        if SELF in names:
            raise UsageError(f"{SELF} is the model: choose another name for the loop variable or parameter")
        outer = self._bound
        self._bound |= names
        self.generic_visit(node)
        self._bound = outer
        return node

    def _member_name(self, node: ast.expr) -> str | None:
        """Return ``x`` for ``self.x``, and for ``x`` if that is a member of the model."""
        match node:
            case ast.Attribute(value=ast.Name(id="self"), attr=name):
                others = []
            case ast.Name(id=name) if name not in self._bound and name != SELF:
                others = [*self._outer, *self._bound, "None", "True", "False"]
            case _:
                return None
        if name in self._members:
            return name
        if name in others:
            return None
        known = [*sorted(self._members), *others]
        in_other_case = [one for one in known if one.lower() == name.lower()]
        hint = f"; did you mean {in_other_case[0]}?" if in_other_case else did_you_mean(name, known)
        raise UnknownName(type(self._model).__name__, name, hint)

    def _member(self, name: str) -> ast.expr:
        mark = mark_of(type(self._model), name)
        if (mark is not None and mark.kind == RULE_MARK) or any(rule.name == name for rule in self._model.rules):
            raise UsageError(f"{name} is a rule, which has no value: name a variable, or a method that only reads")
        if mark is not None and mark.kind in (TEMPORAL, STEP_PROPERTY, REFINES):
            raise UsageError(f"{name} is a property of runs or steps, which has no value in a single state")
        if effect := _effect_of(self._model, name):
            raise UsageError(f"{name} {effect}: an expression may only read the state")
        return ast.Attribute(ast.Name(SELF, ast.Load()), name, ast.Load())


def _effect_of(model: Model, name: str) -> str:
    """Say what the source of a method, and of those that it calls, does besides reading; "" if it shows nothing."""
    worklist = [name]
    for called in worklist:  # The list grows during the loop.
        member = inspect.getattr_static(type(model), called, None)
        function = member.fget if isinstance(member, property) else member
        if not isinstance(function, FunctionType):
            continue
        with suppress(ModelMistake):  # without its source, the evaluation still notices an effect
            source = source_of(function)
            owner = next(iter(source.parameters), SELF)
            for node in source.nodes:
                if effect := _own_effect(model, node, owner):
                    return effect
                if (used := _variable_of(node, owner)) and used not in worklist:
                    worklist.append(used)
    return ""


def _own_effect(model: Model, node: ast.AST, owner: str) -> str:
    match node:
        case ast.Attribute(ctx=ast.Store() | ast.Del()) | ast.Subscript(ctx=ast.Store() | ast.Del()):
            return "changes the state" if _variable_of(node, owner) else ""
        case ast.Call(func=ast.Name(id=name)) if name in _STEP_CONDITIONS:
            return f"calls {name}(), as a rule does"
        case ast.Call(func=ast.Attribute(value=ast.Name(id=name), attr=method)) if name == owner:
            is_builtin = getattr(type(model), method, None) is getattr(Model, method, None)
            return "changes the state" if method in _MODEL_WRITES and is_builtin else ""
        case ast.Call(func=ast.Attribute(value=receiver, attr=method)):
            variable = _variable_of(receiver, owner)
            if variable in model.networks and method in _NETWORK_WRITES:
                return _NETWORK_WRITES[method]
            return "changes the state" if variable in model.variables and method in MUTATING_METHODS else ""
    return ""


def _variable_of(node: ast.AST, owner: str) -> str:
    """Return ``votes`` for ``self.votes[i].size``; "" if the node is no such path."""
    while isinstance(node, ast.Attribute | ast.Subscript):
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == owner:
            return node.attr
        node = node.value
    return ""
