"""Refuses the uses of a rule or an enum that would mean something else beside another version."""

import ast
from collections.abc import Collection, Iterator, Sequence
from enum import EnumType

from conclave.base.errors import ModelMistake, Position
from conclave.language.rules import RuleKind
from conclave.loading.versions.renaming import Module, parents_in, value_of
from conclave.loading.versions.version import Version


def require_calls_for_own_node(version: Version) -> None:
    """A rule is enabled only for the nodes of its version, which would also disable a step that calls it."""
    methods = [*_methods(version)]
    rules = (name for name, rule in version.rules.items() if rule.kind is not RuleKind.FAULT)
    actors = {
        name: version.actor(name) for name in rules if version.is_of_node(name) and not version.is_of_environment(name)
    }
    needed = [(name, actor) for name, actor in actors.items() if actor is not None]
    for callee, argument in needed:  # the list grows during the loop
        place = version.arguments(callee).index(argument)
        for module, method in methods:
            for call, given in _calls_of(method, callee):
                named = (one.value for one in call.keywords if one.arg == argument)
                node = next(named, given[place] if place < len(given) else None)
                name = getattr(node, "id", "")
                own = version.actor(method.name) if method.name in version.rules else name
                if name != own or not _is_constant_parameter(method, name):
                    problem = f"{method.name} uses the rule {callee} for a node that may run another version"
                    remedy = f"move the effect of {callee} into a plain method, or send a message"
                    raise ModelMistake(problem, remedy, Position(module.file, call.lineno, call.col_offset + 1))
                if (method.name, name) not in needed:
                    needed.append((method.name, name))


def _methods(version: Version) -> Iterator[tuple[Module, ast.FunctionDef]]:
    for module in version.sources:
        classes = (node for node in module.tree.body if isinstance(node, ast.ClassDef))
        for cls in (node for node in classes if value_of(module, node.name) in version.classes):
            methods = (node for node in cls.body if isinstance(node, ast.FunctionDef))
            yield from ((module, node) for node in methods if node.args.args and node.name in version.members)


def _calls_of(method: ast.FunctionDef, callee: str) -> Iterator[tuple[ast.Call, Sequence[ast.expr]]]:
    """Yield each call of a method, or of ``restart_timer`` with it, and the arguments that it gets."""
    name = f"{method.args.args[0].arg}.{callee}"
    for call in (node for node in ast.walk(method) if isinstance(node, ast.Call)):
        if ast.unparse(call.func) == name:
            yield call, call.args
        elif ast.unparse(call.func).endswith("restart_timer") and call.args and ast.unparse(call.args[0]) == name:
            yield call, call.args[1:]


def _is_constant_parameter(method: ast.FunctionDef, name: str) -> bool:
    stored = (node.id for node in ast.walk(method) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store))
    return name in (argument.arg for argument in method.args.args) and name not in stored


def require_named_members(version: Version, grown: Collection[type]) -> None:
    """An enum that has gained members may only declare a type, or give a member by its name."""
    by_member = {name: member for name, member in version.members.items() if isinstance(member, type)}
    for module in version.sources if grown else ():
        parents = parents_in(module.tree)
        for node in (node for node in parents if isinstance(node, ast.Name | ast.Attribute)):
            name = ast.unparse(node)
            enum = value_of(module, name) or by_member.get(name.rpartition(".")[2])
            is_read = isinstance(node.ctx, ast.Load)
            if (
                is_read
                and isinstance(enum, EnumType)
                and enum in grown
                and not _is_harmless(node, parents, enum.__members__)
            ):
                problem = f"the {version.release} version would see the members that {enum.__name__} gains later"
                remedy = "name its members one by one here, or give the later enum a new name"
                raise ModelMistake(problem, remedy, Position(module.file, node.lineno, node.col_offset + 1))


_DECLARATIONS = ("Var", "Map", "Set", "Bag", "Fifo", "Optional", "Record", "Network", "Param", "isinstance")


def _is_harmless(node: ast.AST, parents: dict[ast.AST, ast.AST], members: Collection[str]) -> bool:
    match parent := parents[node]:
        case ast.Attribute():
            return parent.attr in members
        case ast.Call():
            return ast.unparse(parent.func).rpartition(".")[2] in _DECLARATIONS
        case ast.AnnAssign():
            return parent.annotation is node
        case ast.Subscript() if parent.value is node:
            return isinstance(parent.slice, ast.Constant)
        case ast.keyword() | ast.BinOp() | ast.Tuple():
            return _is_harmless(parent, parents, members)
    return isinstance(parent, ast.arg | ast.FunctionDef | ast.Subscript)
