"""Rejects tests of the state that have the same result in every state, as ``len(self.votes) > 1`` without an index.

Python accepts them, but the verdicts would be about another algorithm. A test of parameters alone is not among them.
A test that takes node 0 for no node, as ``if not self.leader[i]``, is rejected for the same reason.
"""

import ast
import inspect
from collections.abc import Iterator, Mapping
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.data.domains import OptionalOf, Variable, as_domain
from conclave.language.data.types import BagType, BoolType, FifoType, IntType, MapType, OptionalType, SetType, Type
from conclave.language.diagnostics.warnings import ModelWarning, warn
from conclave.language.model import Model
from conclave.semantics.frontend import core
from conclave.semantics.frontend.source import FunctionSource

_Diagnosis = tuple[str, str] | None
"""A problem and a remedy."""


def constant_tests(function: core.Function, model: Model) -> Iterator[ModelMistake]:
    source = function.source
    # An assertion is meant to be always true.
    asserted = {part for node in source.nodes if isinstance(node, ast.Assert) for part in ast.walk(node)}
    for node in source.nodes:
        if node not in asserted and (diagnosis := _diagnose(node, source, model)):
            yield ModelMistake(*diagnosis, source.position(node))
    for test in (node for node in function.nodes if isinstance(node, core.Truth)):
        declared = _declaration_of(test.value, type(model).declared_variables)
        if isinstance(declared, OptionalOf) and declared.of is getattr(type(model), "Node", None):
            nodes = as_domain(declared.of).resolve(model.parameters, model)
            if isinstance(nodes, IntType) and nodes.contains(0):
                yield test.refuse(*diagnose_zero(test.text))


def diagnose_zero(text: str) -> tuple[str, str]:
    remedy = f"write {text} is not None; if 0 is to count as false, write {text} not in (None, 0)"
    return f"{text} is false for 0 as well as for None", remedy


def _declaration_of(expression: core.Node, variables: Mapping[str, Any]) -> Any:
    """Return the declared type of a part of the state, such as ``self.peer[i].leader``; otherwise None."""
    match expression:
        case core.Attribute(base=core.Local(name="self"), name=name):
            declared = variables.get(name)
            return declared.of if isinstance(declared, Variable) else declared
        case core.Attribute(base=owner, name=name):
            return getattr(_declaration_of(owner, variables), "fields", {}).get(name)
        case core.Index(base=whole):
            return getattr(_declaration_of(whole, variables), "of", None)
    return None


def _diagnose(node: ast.AST, source: FunctionSource, model: Model) -> _Diagnosis:
    match node:
        case ast.Compare(operand, [ast.Is() | ast.IsNot() | ast.Eq() | ast.NotEq()], [ast.Constant(None)]):
            return _never_none(operand, source, model)
        case ast.Compare(key, [ast.In() | ast.NotIn()], [whole]) if _holds_collections(whole, model):
            is_constant = isinstance(key, ast.Name) and _is_always_key(key.id, whole, source, model)
            return _whole_map(whole, is_constant, source, model)
        case ast.Call(ast.Name("len"), [whole]) if _holds_collections(whole, model):
            return _whole_map(whole, _is_tally(node, source, model), source, model)
        case ast.BoolOp(ast.Or(), [*_, ast.Compare(left, [ast.Eq()], [ast.Constant(str(first))]), ast.Constant(last)]):
            if isinstance(last, str) and last:
                return f"{ast.unparse(node)} is always true", f"write {ast.unparse(left)} in {(first, last)}"
    return None


def _whole_map(whole: ast.expr, is_constant: bool, source: FunctionSource, model: Model) -> _Diagnosis:
    """Diagnose a use of a map's keys if it makes a test constant, and otherwise warn of it."""
    text = ast.unparse(whole)
    diagnosis = f"{text} is the whole Map, which always has all its keys", f"for one entry, write {text}[i]"
    if is_constant:
        return diagnosis
    # Harmless: the keys have their own uses, as in range(len(self.votes)), and are checked as Python has them.
    warn(model, ModelWarning("constant test", *diagnosis, source.position(whole)))
    return None


def _is_always_key(name: str, whole: ast.expr, source: FunctionSource, model: Model) -> bool:
    """Return whether a name is a parameter of a rule that ranges over the keys of a map."""
    declared = _map_type(whole, model)
    assert declared is not None
    if any(isinstance(node, ast.Name) and node.id == name and type(node.ctx) is ast.Store for node in source.nodes):
        return False
    for rule in (rule for rule in model.rules if rule.function is source.function):
        types = {parameter.name: parameter.type for parameter in rule.parameters}
        if rule.network is not None:
            types |= dict.fromkeys(rule.message_names[:2], model.networks[rule.network].node)
        return types.get(name) == declared.domain
    return False


def _is_tally(length: ast.AST, source: FunctionSource, model: Model) -> bool:
    """Return whether a length is tested against parameters alone, and not used as the number of keys."""

    def is_fixed_member(name: str) -> bool:
        member = getattr(type(model), name, None)
        code = getattr(getattr(member, "fget", member), "__code__", None)
        if code is None:
            return name not in model.variables
        is_flat = not any(map(inspect.iscode, code.co_consts))
        return is_flat and all(used in model.parameters or not hasattr(type(model), used) for used in code.co_names)

    def is_fixed(node: ast.AST) -> bool:
        match node:
            case ast.Attribute(ast.Name("self"), name):
                return is_fixed_member(name)
            case ast.Name(name):
                return name not in source.local_names
        return node is length or all(map(is_fixed, ast.iter_child_nodes(node)))

    tests: list[ast.AST] = []
    for node in source.nodes:
        match node:
            case ast.Compare():
                tests.append(node)
            case ast.If(test) | ast.Call(ast.Name("when"), [test]) | ast.UnaryOp(ast.Not(), test):
                tests.append(test)
            case ast.BoolOp(_, operands):
                tests += operands
    return any(length in ast.walk(test) and is_fixed(test) for test in tests)


def _never_none(operand: ast.expr, source: FunctionSource, model: Model) -> _Diagnosis:
    text = ast.unparse(operand)
    if isinstance(_entry_type(operand, model), OptionalType):
        return f"{text} is the whole Map, which is never None", f"for one entry, write {text}[i]"

    match operand:
        case ast.Subscript(ast.Attribute(_, name) as whole) if isinstance(
            _entry_type(whole, model), IntType | BoolType
        ):
            if _has_one_declaration(name, source, model):
                remedy = "write Optional(...) around the type of the entries in its declaration, or delete the test"
                return f"{text} is never None", remedy
    return None


def _has_one_declaration(name: str, source: FunctionSource, model: Model) -> bool:
    """Return whether a method always meets this type of a variable. That of a mix-in or a base class may not."""
    classes = type(model).__mro__
    owners = [cls for cls in classes if any(member is source.function for member in vars(cls).values())]
    return sum(name in vars(cls) for cls in classes) == 1 and all(hasattr(cls, name) for cls in owners)


def _holds_collections(operand: ast.expr, model: Model) -> bool:
    return isinstance(_entry_type(operand, model), SetType | BagType | FifoType)


def _entry_type(operand: ast.expr, model: Model) -> Type | None:
    declared = _map_type(operand, model)
    return None if declared is None else declared.element_type


def _map_type(operand: ast.expr, model: Model) -> MapType | None:
    """Return the type of an expression that is a whole map of the model."""
    match operand:
        case ast.Attribute(ast.Name("self"), name) if name not in model.networks:
            declared = model.variables.get(name)
            return declared if isinstance(declared, MapType) else None
    return None
