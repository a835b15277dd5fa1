"""Finds the members of a model on which some of its methods may depend, through any steps: a static backward slice.

The unit is a simple statement with the conditions around it. A variable counts as a whole, whatever its index. A
statement whose effect is not known belongs to every slice.
"""

import ast
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from types import FunctionType, ModuleType
from typing import Any

from conclave.base.syntax import definition_of, walk_code
from conclave.language.classes.bytecode import function_of, is_environment_class
from conclave.language.classes.referenced_names import helpers_of, names_in, reachable

_ANYTHING = "*"
_WITHOUT_WRITES = frozenset({"when", "within", "restart_timer", "print"})
"""A restart counts as a call of its timeout, since it names that method."""
_NEW_VALUES = (ast.Constant, ast.List, ast.Set, ast.Dict, ast.ListComp, ast.SetComp, ast.DictComp, ast.BinOp)
_MAKE_NEW_VALUES = frozenset({"list", "set", "dict", "sorted", "len", "sum", "int"})
_HOOKS = ("is_leader", "leader_of", "forget", "wake", "forget_party", "wake_party")


@dataclass(frozen=True, eq=False)
class _Statement:
    """Its ``names`` include those in the conditions around it. It ``writes`` variables, and ``binds`` local names.

    named, called: the model's own functions that it mentions, and those that it calls.
    loop_binds, loop_names: the names that it binds as the head of a loop, and that the loops around it bind.
    skips_from: for a jump, the first line that it may skip.
    """

    line: int
    names: frozenset[str]
    writes: frozenset[str]
    binds: frozenset[str]
    named: frozenset[FunctionType]
    called: frozenset[FunctionType]
    loop_binds: frozenset[str] = frozenset()
    loop_names: frozenset[str] = frozenset()
    is_guard: bool = False
    is_result: bool = False
    skips_from: int | None = None


def is_own(function: FunctionType) -> bool:
    """Return whether a function is part of a model, and not of its environment."""
    return not str(function.__module__).startswith("conclave.language.")


def step_functions(cls: Any) -> set[FunctionType]:
    """Return the model's own functions that a step may run, or that say who leads."""
    return set(filter(is_own, reachable(cls, [*cls.rule_names, *_HOOKS])[1]))


def methods_named(cls: type, names: Iterable[str]) -> set[FunctionType]:
    """Return the model's own methods of these names, also the overridden ones."""
    members = (vars(base).get(name) for name in names for base in cls.__mro__ if not is_environment_class(base))
    return set(filter(None, map(function_of, members)))


def functions_named(cls: type, caller: FunctionType, names: Collection[str]) -> frozenset[FunctionType]:
    """Return the model's own methods and helpers that these names may mean in a function."""
    return frozenset(filter(is_own, [*methods_named(cls, names), *helpers_of(caller, set(names))]))


def function_tree(function: FunctionType) -> ast.FunctionDef | None:
    """Return None for a lambda, a wrapper, and a function whose source cannot be read."""
    tree = None if hasattr(function, "__wrapped__") else definition_of(function)
    return tree if isinstance(tree, ast.FunctionDef) and tree.name == function.__code__.co_name else None


def last_name(node: ast.AST) -> str:
    """Return the name of a variable or of an attribute; nothing for another node."""
    if isinstance(node, ast.Attribute):
        return node.attr
    return node.id if isinstance(node, ast.Name) else ""


def names_in_slice(cls: type, observers: Iterable[str], inputs: Mapping[str, Collection[str]]) -> set[str]:
    """Return the names in all statements that may influence the results of some methods.

    inputs: for a method, what it depends on without naming it, such as the network from which it receives.
    """
    code = _code_of(cls)
    kept: dict[FunctionType, list[_Statement]] = {function: [] for function in methods_named(cls, observers)}
    names = {_ANYTHING}
    size = None
    while size != (size := (len(names), len(kept), sum(map(len, kept.values())))):
        for method, implied in inputs.items():
            if not kept.keys().isdisjoint(methods_named(cls, [method])):
                names.update(implied)
        for function, statements in code.statements.items():
            for statement in statements:
                own = kept.get(function)
                if statement in (own or ()):
                    continue
                if code.writes(statement) & names or (own is not None and code.affects(statement, own)):
                    kept.setdefault(function, []).append(statement)
                    kept |= {callee: [] for callee in statement.named - kept.keys()}
                    names |= statement.names
    return names - {_ANYTHING}


class _Code:
    """The statements of all functions that the steps of a class may run."""

    def __init__(self, cls: Any) -> None:
        self._cls = cls
        self.statements = {function: self._statements_of(function) for function in step_functions(cls)}
        self._writes: dict[_Statement, frozenset[str]] = {}

    def writes(self, statement: _Statement) -> frozenset[str]:
        """Return the variables that a statement may change, also through the functions that it names."""
        if statement not in self._writes:
            self._writes[statement] = statement.writes.union(*(one.writes for one in self._within(statement.named)))
        return self._writes[statement]

    def affects(self, statement: _Statement, kept: Sequence[_Statement]) -> bool:
        """Return whether a statement may change the result of its function, or what some others in it do."""
        if statement.is_result or statement.is_guard or any(one.is_guard for one in self._within(statement.called)):
            return True
        if statement.skips_from is not None:
            return any(other.line >= statement.skips_from for other in kept)
        # A statement in a loop has the names of its head already, and another loop may use the same variable.
        return any(statement.binds & other.names - (statement.loop_binds & other.loop_names) for other in kept)

    def _within(self, functions: Iterable[FunctionType]) -> Iterator[_Statement]:
        reached = list(functions)
        for function in reached:  # the list grows during the loop
            for statement in self.statements.get(function, ()):
                yield statement
                reached += statement.named.difference(reached)

    def _statements_of(self, function: FunctionType) -> list[_Statement]:
        if (tree := function_tree(function)) is not None:
            return [*self._flatten(function, tree.body, [], None)]
        names = frozenset(names_in(function.__code__))
        named = functions_named(self._cls, function, names)
        return [_Statement(0, names, frozenset({_ANYTHING}), frozenset(), named, named)]

    def _flatten(
        self, function: FunctionType, block: Sequence[ast.stmt], heads: list[ast.AST], loop_line: int | None
    ) -> Iterator[_Statement]:
        """``heads`` are the conditions around the block, and its outermost loop begins in ``loop_line``."""
        for node in block:
            parts: list[tuple[list[ast.AST], list[ast.stmt]]]
            match node:
                case ast.If(test, body, orelse) | ast.While(test, body, orelse):
                    parts = [([test], body + orelse)]
                case ast.For(target, values, body, orelse):
                    parts = [([target, values], body + orelse)]
                case ast.Match(subject, cases):
                    tests: list[ast.AST] = [
                        subject,
                        *(part for case in cases for part in (case.pattern, case.guard) if part),
                    ]
                    parts = [(tests, case.body) for case in cases]
                case _:
                    yield self._statement(function, [node], heads, node.lineno, loop_line)
                    continue

            inner_line = loop_line or (node.lineno if isinstance(node, ast.For | ast.While) else None)
            for head, body in parts:
                yield self._statement(function, head, heads, node.lineno, loop_line)
                yield from self._flatten(function, body, heads + head, inner_line)

    def _statement(
        self, function: FunctionType, roots: list[ast.AST], heads: list[ast.AST], line: int, loop_line: int | None
    ) -> _Statement:
        nodes = walk_code(roots)
        names = _names(walk_code(roots + heads))
        called = {last_name(node.func) for node in nodes if isinstance(node, ast.Call)}
        targets = [node for node in nodes if _is_target(node)]
        inner = walk_code([node.target for node in nodes if isinstance(node, ast.comprehension)])
        binds = {node.id for node in targets if isinstance(node, ast.Name) and node not in inner}
        binds |= {name for node in nodes if (name := getattr(node, "name", None))}  # by a pattern or a def
        changed: list[ast.AST] = [node for node in targets if isinstance(node, ast.Attribute | ast.Subscript)]
        changed += [
            node.func for node in nodes if isinstance(node, ast.Call) and self._may_write(function, node, nodes)
        ]
        changed += [node.target for node in nodes if isinstance(node, ast.AugAssign) and _may_mutate(node)]
        private = _private_names(function)
        binds |= private.intersection(map(_holder_of, changed))
        changed = [place for place in changed if _holder_of(place) not in private]
        is_jump = isinstance(roots[0], ast.Return | ast.Break | ast.Continue)
        return _Statement(
            line,
            names,
            writes=frozenset(map(self._variable_at, changed)),
            binds=frozenset(binds),
            named=functions_named(self._cls, function, _names(nodes)),
            called=functions_named(self._cls, function, called),
            loop_binds=_names(walk_code([*filter(_is_target, roots)])),
            loop_names=_names(walk_code([*filter(_is_target, heads)])),
            is_guard="when" in called,
            is_result=isinstance(roots[0], ast.Return) and roots[0].value is not None,
            skips_from=(loop_line or line) if is_jump else None,
        )

    def _may_write(self, function: FunctionType, call: ast.Call, nodes: Sequence[ast.AST]) -> bool:
        """Return whether a call is to a method of a variable, or only for the effect of an unknown function."""
        if self._variable_at(call.func) != _ANYTHING:
            return True
        name = last_name(call.func)
        is_for_effect = any(isinstance(node, ast.Expr) and node.value is call for node in nodes)
        is_known = name in _WITHOUT_WRITES or _is_logging(function, call)
        return is_for_effect and not is_known and not functions_named(self._cls, function, [name])

    def _variable_at(self, place: ast.AST) -> str:
        """Return the variable in a place such as ``self.votes[i].add``. A local name may stand for any."""
        while isinstance(place, ast.Attribute | ast.Subscript) and not isinstance(place.value, ast.Name):
            place = place.value
        is_variable = isinstance(place, ast.Attribute) and place.attr in self._cls.declared_variables
        return last_name(place) if is_variable else _ANYTHING


def _is_logging(function: FunctionType, call: ast.Call) -> bool:
    """Return whether a call is to the module ``logging``, or to a global logger."""
    holder = function.__globals__.get(_holder_of(call.func))
    return (holder.__name__ if isinstance(holder, ModuleType) else type(holder).__module__) == "logging"


def _holder_of(place: ast.AST) -> str:
    """Return the name ``x`` for ``x``, ``x[k]`` and ``x.add``; nothing for another place."""
    holder = place.value if isinstance(place, ast.Attribute | ast.Subscript) else place
    return holder.id if isinstance(holder, ast.Name) else ""


@lru_cache(maxsize=16)
def _private_names(function: FunctionType) -> frozenset[str]:
    """Return the local names that only ever stand for values that the function has made, and so for no variable."""
    tree = function_tree(function)
    nodes = walk_code([tree] if tree else [])
    made: list[ast.AST] = []
    for node in nodes:
        match node:
            case ast.Assign([target], value) | ast.AnnAssign(target, _, value) if _is_new_value(value):
                made.append(target)
            case ast.AugAssign(target):
                made.append(target)
    others = {node.id for node in nodes if isinstance(node, ast.Name) and _is_target(node) and node not in made}
    others |= {node.arg if isinstance(node, ast.arg) else getattr(node, "name", "") for node in nodes}
    return frozenset(node.id for node in made if isinstance(node, ast.Name)) - others


def _is_new_value(value: ast.AST | None) -> bool:
    return isinstance(value, _NEW_VALUES) or (isinstance(value, ast.Call) and last_name(value.func) in _MAKE_NEW_VALUES)


def _is_target(node: ast.AST) -> bool:
    return isinstance(getattr(node, "ctx", None), ast.Store | ast.Del)


def _may_mutate(assignment: ast.AugAssign) -> bool:
    """A local name may stand for a set in the state, which ``|=`` and its kin change in place."""
    return isinstance(assignment.op, ast.BitOr | ast.BitAnd | ast.BitXor | ast.Sub)


def _names(nodes: Iterable[ast.AST]) -> frozenset[str]:
    """Return the names, and the strings, which may be arguments of ``getattr``."""
    found = (node.value if isinstance(node, ast.Constant) else last_name(node) for node in nodes)
    return frozenset(name for name in found if name and isinstance(name, str))


_code_of = lru_cache(maxsize=16)(_Code)
