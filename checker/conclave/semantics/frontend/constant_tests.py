"""Warns of tests in a method that have the same result in every state, such as ``len(self.votes)`` without an index.

Python accepts them, and the verdicts are right for the model as it is written. But they are about another algorithm.
"""

import ast
from collections.abc import Iterator

from conclave.language.data.types import BagType, BoolType, FifoType, IntType, MapType, OptionalType, SetType, Type
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS, is_conclave_file
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.model import Model
from conclave.semantics.frontend.core import Function


def constant_tests(function: Function, model: Model) -> Iterator[ModelWarning]:
    source = function.source
    if is_conclave_file(source.file) or source.file.startswith(SHIPPED_DIRS):
        return
    for node in source.nodes:
        if diagnosis := _diagnose(node, model):
            yield ModelWarning("constant test", *diagnosis, source.position(node))


def _diagnose(node: ast.AST, model: Model) -> tuple[str, str] | None:
    """Return a problem and a remedy."""
    match node:
        case ast.Compare(operand, [ast.Is() | ast.IsNot() | ast.Eq() | ast.NotEq()], [ast.Constant(None)]):
            return _never_none(operand, model)
        case ast.Call(ast.Name("len"), [operand]) | ast.Compare(_, [ast.In() | ast.NotIn()], [operand]):
            if isinstance(_entry_type(operand, model), SetType | BagType | FifoType):
                text = ast.unparse(operand)
                return f"{text} is the whole Map, which always has all its keys", f"for one entry, write {text}[i]"
        case ast.BoolOp(ast.Or(), [*_, ast.Compare(left, [ast.Eq()], [ast.Constant(str(first))]), ast.Constant(last)]):
            if isinstance(last, str) and last:
                return f"{ast.unparse(node)} is always true", f"write {ast.unparse(left)} in {(first, last)}"
    return None


def _never_none(operand: ast.expr, model: Model) -> tuple[str, str] | None:
    text = ast.unparse(operand)
    if isinstance(_entry_type(operand, model), OptionalType):
        return f"{text} is the whole Map, which is never None", f"for one entry, write {text}[i]"

    entry = _entry_type(operand.value, model) if isinstance(operand, ast.Subscript) else None
    if isinstance(entry, IntType | BoolType):
        return f"{text} is never None", "write Optional(...) around the type of the entries in its declaration"
    return None


def _entry_type(operand: ast.expr, model: Model) -> Type | None:
    """Return the type of the entries if the expression is a whole map of the model."""
    match operand:
        case ast.Attribute(ast.Name("self"), name) if name not in model.networks:
            declared = model.variables.get(name)
            return declared.element_type if isinstance(declared, MapType) else None
    return None
