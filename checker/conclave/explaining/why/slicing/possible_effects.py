"""Reads from the source which lines a rule could reach that write a variable, send a message or restart a timer.

Calls of helpers are followed, with what is known of their arguments. Conditions are ignored: a recording says which of
them stops a line.
"""

import ast
import inspect
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from enum import Enum, auto
from functools import lru_cache
from types import FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake
from conclave.explaining.node_versions import own_method, self_of, written_name
from conclave.hints.recording.events import Branch, Effect, Recording, Site, Write
from conclave.hints.recording.rewriting import assignments_in, defined_name, is_authored, source_text
from conclave.language.data.data_types import is_record_class
from conclave.language.data.domains import Record
from conclave.language.model import Model, Rule
from conclave.semantics.frontend.source import MUTATING_METHODS, FunctionSource, source_of
from conclave.semantics.interpreter.instrumented import user_functions

UNKNOWN: Any = object()


class EffectKind(Enum):
    WRITE = auto()
    SEND = auto()
    RESTART = auto()


class Key(NamedTuple):
    """An index as the author has written it, with the lines that lead there. Conclave's own code has no expression."""

    expression: ast.expr | None
    stack: tuple[Site, ...]


@dataclass(frozen=True, eq=False)
class PossibleEffect:
    """``name`` is that of the variable, the network or the timeout.

    constant: what is written or sent, or ``UNKNOWN``. It is the class for an instance of one, and a dictionary of the
        fields for a ``Record``. The parts of a tuple or a dictionary may be ``UNKNOWN``, too.
    path: for a write, the keys and the names of fields that lead to its part of the variable, as far as they are known.
    """

    rule: Rule
    kind: EffectKind
    name: str
    site: Site
    callers: tuple[Site, ...]
    constant: Any
    path: tuple[Key | str, ...]

    def effects_in(self, recording: Recording) -> list[Effect]:
        effects = (effect for effect in recording.effects if (effect.site, effect.callers) == (self.site, self.callers))
        return [effect for effect in effects if not isinstance(effect, Write) or effect.cell.variable == self.name]

    def stopped_by(self, recording: Recording) -> Branch | None:
        """Return the branch that has come closest to this line and left it out, or else the false guard."""
        skipping = [] if self.effects_in(recording) else filter(self.is_skipped_by, recording.branches)
        return innermost(skipping) or recording.false_guard

    def is_skipped_by(self, branch: Branch) -> bool:
        return self._is_within(branch, branch.skipped)

    def is_in(self, loop: Branch) -> bool:
        return self._is_within(loop, [loop.site.node])

    def _is_within(self, branch: Branch, code: Iterable[ast.AST]) -> bool:
        """Return whether the line, or the call that leads to it, is in some code of a branch's function."""
        depth = len(branch.callers)
        if branch.callers != self.callers[:depth]:
            return False
        node = (*self.callers, self.site)[depth].node
        return any(node in _nodes_in(part) for part in code)


@lru_cache(maxsize=4096)
def _nodes_in(code: ast.AST) -> frozenset[ast.AST]:
    return frozenset(ast.walk(code))


def innermost(branches: Iterable[Branch]) -> Branch | None:
    return max(branches, key=lambda branch: (len(branch.callers), branch.site.line), default=None)


def possible_effects(model: Model) -> list[PossibleEffect]:
    functions = list(user_functions(type(model)))
    effects: list[PossibleEffect] = []
    for rule in model.rules:
        own = self_of(model, rule)
        effects += _Walk(own, rule, functions).call(rule.handler if rule.release else rule.function, [own], {}, ())
    return effects


@dataclass(frozen=True)
class _Variable:
    """Stands for a variable or a part of it. Without a ``path``, it may be any part."""

    name: str
    path: tuple[Key | str, ...] | None = ()

    def part(self, selector: Key | str) -> _Variable:
        return self if self.path is None else _Variable(self.name, (*self.path, selector))


class _Scope(NamedTuple):
    source: FunctionSource
    names: dict[str, Any]
    callers: tuple[Site, ...]

    def path_to(self, node: ast.AST) -> tuple[Site, ...]:
        """Return the author's lines that lead to a node. Within Conclave's code, the last is the call of that code."""
        if not is_authored(self.source.function):
            return self.callers
        return (*self.callers, Site(self.source.file, node, source_text(node, self.source)))


class _Walk:
    def __init__(self, model: Model, rule: Rule, functions: list[FunctionType]) -> None:
        self._model = model
        self._rule = rule
        self._functions = functions
        self._open: list[ast.AST] = []

    def call(
        self, function: Any, arguments: list[Any], keywords: Mapping[Any, Any], callers: tuple[Site, ...]
    ) -> Iterator[PossibleEffect]:
        if isinstance(function, MethodType):
            arguments = [function.__self__, *arguments]
            function = function.__func__
        is_method = bool(arguments) and arguments[0] is self._model
        if not isinstance(function, FunctionType) or not (is_method or function in self._functions):
            return
        try:
            source = source_of(function)
        except ModelMistake:
            return
        names = dict.fromkeys(source.local_names, UNKNOWN)
        if None not in keywords:  # ``**`` may pass any argument
            names.update(zip(reversed(source.parameters), reversed(function.__defaults__ or ()), strict=False))
        names.update(zip(source.parameters, arguments, strict=False))
        yield from self._body(source.tree, _Scope(source, {**names, **keywords}, callers))

    def _body(self, function: ast.FunctionDef | ast.Lambda, scope: _Scope) -> Iterator[PossibleEffect]:
        if function in self._open:
            return
        nodes = _relevant_nodes(function)
        stored = [node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)]
        scope.names.update(dict.fromkeys(stored, UNKNOWN))
        stored += [node.arg for node in nodes if isinstance(node, ast.arg)]

        self._open.append(function)
        for node in nodes:
            if isinstance(node, ast.FunctionDef):
                scope.names[node.name] = node
            elif isinstance(node, ast.Call):
                yield from self._of_call(node, scope)
            for target, expression in assignments_in(node):
                value = self._assigned(node, target, expression, scope)
                if not isinstance(target, ast.Name):
                    yield from self._effect(EffectKind.WRITE, self._value(target, scope), node, value, scope)
                elif stored.count(target.id) == 1:
                    scope.names[target.id] = value
                elif isinstance(value, _Variable):
                    scope.names[target.id] = _Variable(value.name, None)
        self._open.pop()

    def _assigned(self, statement: Any, target: ast.expr, expression: ast.AST, scope: _Scope) -> Any:
        is_shared = sum(other is expression for _, other in assignments_in(statement)) > 1
        is_unpacked = is_shared and target not in statement.targets
        return UNKNOWN if is_unpacked or isinstance(statement, ast.AugAssign) else self._value(expression, scope)

    def _of_call(self, node: ast.Call, scope: _Scope) -> Iterator[PossibleEffect]:
        name = defined_name(node, scope.source)
        callee = self._value(node.func, scope)
        arguments = [self._value(argument, scope) for argument in node.args]
        keywords = {keyword.arg: self._value(keyword.value, scope) for keyword in node.keywords}
        callers = scope.path_to(node)
        if isinstance(callee, _Variable) and callee.path:  # The last name is that of the method.
            callee = _Variable(callee.name, callee.path[:-1])

        if name == "restart_timer" and arguments and isinstance(arguments[0], MethodType):
            for timeout in self._rules_named(arguments[0].__name__):
                yield from self._effect(EffectKind.RESTART, _Variable(timeout), node, UNKNOWN, scope)
        elif isinstance(callee, ast.FunctionDef):
            parameters = [parameter.arg for parameter in callee.args.args]
            names = scope.names | dict.fromkeys(parameters, UNKNOWN) | dict(zip(parameters, arguments, strict=False))
            yield from self._body(callee, _Scope(scope.source, names, callers))
        elif not isinstance(callee, _Variable):
            yield from self.call(callee, arguments, keywords, callers)
        elif name in ("send", "broadcast") and callee.name in self._model.networks:
            given = arguments[2 if name == "send" else 1 :]
            message = keywords.get("message", given[0] if given else UNKNOWN)
            yield from self._effect(EffectKind.SEND, callee, node, message, scope)
        elif name in MUTATING_METHODS:
            yield from self._effect(EffectKind.WRITE, callee, node, UNKNOWN, scope)
        else:  # a method of a record
            for function in self._functions:
                if function.__name__ == name and function is not getattr(type(self._model), name, None):
                    yield from self.call(function, [callee, *arguments], keywords, callers)

    def _rules_named(self, name: str) -> Iterable[str]:
        """In an upgrade, each version may have a rule of one name."""
        return dict.fromkeys([name, *(rule.method for rule in self._model.rules if written_name(rule) == name)])

    def _effect(
        self, kind: EffectKind, target: Any, node: ast.AST, value: Any, scope: _Scope
    ) -> Iterator[PossibleEffect]:
        sites = scope.path_to(node)
        if isinstance(target, _Variable) and sites:
            yield PossibleEffect(
                self._rule, kind, target.name, sites[-1], sites[:-1], _constant(value), target.path or ()
            )

    def _value(self, node: ast.AST, scope: _Scope) -> Any:
        """Return what an expression is in every state, without running the author's code."""
        match node:
            case ast.Constant(value=value):
                return value
            case ast.UnaryOp(op=ast.USub(), operand=ast.Constant(value=int(number))):
                return -number
            case ast.Name(id=name):
                try:
                    return scope.names[name] if name in scope.names else scope.source.outer(name)
                except KeyError:
                    return UNKNOWN
            case ast.Tuple(elts=parts) if not any(isinstance(part, ast.Starred) for part in parts):
                return tuple(_constant(self._value(part, scope)) for part in parts)
            case ast.Attribute():
                return self._attribute(self._value(node.value, scope), node.attr)
            case ast.Subscript():
                whole = self._value(node.value, scope)
                index = node.slice if is_authored(scope.source.function) else None
                return whole.part(Key(index, scope.path_to(node))) if isinstance(whole, _Variable) else UNKNOWN
            case ast.Call():
                return self._result(node, scope)
        return UNKNOWN

    def _result(self, node: ast.Call, scope: _Scope) -> Any:
        callee = self._value(node.func, scope)
        cls = scope.source.defining_class
        if callee is super and cls is not None and isinstance(self._model, cls):
            return super(cls, self._model)
        if isinstance(callee, Record):
            return {keyword.arg: _constant(self._value(keyword.value, scope)) for keyword in node.keywords}
        return callee if isinstance(callee, type) and is_record_class(callee) else UNKNOWN

    def _attribute(self, owner: Any, name: str) -> Any:
        model = self._model
        if isinstance(owner, _Variable):
            return owner.part(name)
        if isinstance(owner, super):
            is_method = isinstance(inspect.getattr_static(type(model), name, None), FunctionType)
            return getattr(owner, name, UNKNOWN) if is_method else UNKNOWN
        if owner is not model:
            return getattr(owner, name, UNKNOWN) if isinstance(owner, type | ModuleType) else UNKNOWN
        if name in model.variables:
            return _Variable(name)
        if name in model.parameters:
            return getattr(model, name)
        member = inspect.getattr_static(type(model), name, vars(model).get(name, UNKNOWN))
        if isinstance(member, FunctionType | staticmethod | classmethod):
            return own_method(model, name)
        return member if isinstance(member, int | str | Enum | type | Record) else UNKNOWN


def _constant(value: Any) -> Any:
    return UNKNOWN if isinstance(value, _Variable) else value


@lru_cache(maxsize=512)
def _relevant_nodes(function: ast.AST) -> tuple[ast.AST, ...]:
    """Return the nodes that may bind a name, call or assign. A helper is walked once for each path to it."""
    kinds = (ast.Name, ast.arg, ast.FunctionDef, ast.Call)
    return tuple(node for node in _own_nodes(function) if isinstance(node, kinds) or any(assignments_in(node)))


def _own_nodes(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes below one in the order of the source, except within inner functions and behind jumps."""
    for _, field in ast.iter_fields(node):
        for child in field if isinstance(field, list) else [field]:
            if isinstance(child, ast.AST):
                yield child
                yield from () if isinstance(child, ast.FunctionDef) else _own_nodes(child)
            if isinstance(child, ast.Return | ast.Break | ast.Continue):
                break
