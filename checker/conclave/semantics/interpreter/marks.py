"""Marks in a model's functions, which tell what a step has executed and which of its arguments it has read."""

import ast
from collections import defaultdict
from collections.abc import Iterable, Sequence
from contextlib import suppress
from types import FunctionType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.model import Model, Rule
from conclave.semantics.frontend import core
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.frontend.source import source_of
from conclave.semantics.interpreter.instrumented import Instrumentation, instrumentation, recompile, user_functions

_MARK = "%mark"
"""The placeholder for ``Marks`` in the rewritten code."""

_WITH_ELEMENT = (ast.GeneratorExp, ast.ListComp, ast.SetComp)

_MAX_HITS = 2_000_000
"""Limit for one step or predicate. The compiler refuses loops with more turns."""


class TooMuchWork(BaseException):
    """The interpreter gives up. An ``Exception`` would count as a model error of the running step."""


def _span(node: Any) -> tuple[int, ...]:
    return node.lineno, node.col_offset, node.end_lineno, node.end_col_offset


class Marks:
    """Numbers the statements, the elements of comprehensions, and the parameters of rules.

    code: the model's functions with marks.
    passed: the marks since ``reset``, in the order of their first hits.
    """

    def __init__(self, model: Model) -> None:
        self.passed: dict[int, None] = {}
        self._hits = 0
        self._nodes: list[Sequence[core.Node]] = []
        self._parameters: dict[Any, dict[str, int]] = {}
        self.unmarked: set[core.Node] = set()
        """The statements that have no syntax of their own."""

        rules = {rule.function for rule in model.rules}
        usual = instrumentation(type(model))
        codes = dict(usual.codes)
        for function, is_method in user_functions(type(model)).items():
            if not is_environment_file(function.__code__.co_filename):
                with suppress(ModelMistake):  # it has no source, so no rule calls it
                    marker = self._marker(function, function in rules)
                    codes[function] = recompile(function, is_method, True, marker, {_MARK: self})
        self.code = Instrumentation(codes, usual.may_log)

    def hit(self, mark: int) -> None:
        self.passed[mark] = None
        self._hits += 1
        if self._hits > _MAX_HITS:
            raise TooMuchWork

    def reset(self) -> None:
        self.passed.clear()
        self._hits = 0

    def nodes(self, marks: Iterable[int]) -> set[core.Node]:
        return {node for mark in marks for node in self._nodes[mark]}

    def of_parameters(self, rule: Rule) -> list[int | None]:
        """Return the mark of each declared parameter of a rule, or None if its reads cannot be seen."""
        marks = self._parameters.get(rule.function, {})
        return [marks.get(parameter.name) for parameter in rule.parameters]

    def _new_mark(self, nodes: Sequence[core.Node]) -> int:
        self._nodes.append(nodes)
        return len(self._nodes) - 1

    def _marker(self, function: FunctionType, is_rule: bool) -> ast.NodeTransformer:
        # Calls and deletions are located at an expression in their statement.
        source = source_of(function)
        simple = (node for node in source.nodes if isinstance(node, ast.Expr | ast.Delete))
        enclosing = {_span(part): _span(node) for node in simple for part in ast.walk(node) if hasattr(part, "lineno")}

        statements = defaultdict(list)
        elements = defaultdict(list)
        for node in lower(function).nodes:
            if isinstance(node, core.Statement) and isinstance(node.at.syntax, ast.stmt):
                statements[_span(node.at.syntax)].append(node)
            elif isinstance(node, core.Evaluate | core.Delete) and _span(node.at.syntax) in enclosing:
                statements[enclosing[_span(node.at.syntax)]].append(node)
            elif isinstance(node, core.Statement):
                self.unmarked.add(node)
            elif isinstance(node, core.Generator) and isinstance(node.element.at.syntax, ast.expr):
                elements[_span(node.element.at.syntax)].append(node.element)

        # A name is also read by ``+=`` and in a pattern, where no mark can stand.
        hiding = [node.target for node in source.nodes if isinstance(node, ast.AugAssign)]
        hidden = {node.id for node in hiding if isinstance(node, ast.Name)}
        patterns = (node for node in source.nodes if isinstance(node, ast.pattern))
        hidden |= {name.id for node in patterns for name in ast.walk(node) if isinstance(name, ast.Name)}
        names = [name for name in source.parameters[1:] if is_rule and name not in hidden]
        self._parameters[function] = {name: self._new_mark([]) for name in names}

        return _Marker(
            {span: self._new_mark(nodes) for span, nodes in statements.items()},
            {span: self._new_mark(nodes) for span, nodes in elements.items()},
            self._parameters[function],
        )


class _Marker(ast.NodeTransformer):
    def __init__(self, statements: dict[Any, int], elements: dict[Any, int], parameters: dict[str, int]) -> None:
        self._statements = statements
        self._elements = elements
        self._parameters = parameters
        self._is_inside = False

    def visit(self, node: ast.AST) -> Any:
        is_inside = self._is_inside  # the function itself is no statement of its body
        self._is_inside = True
        self.generic_visit(node)

        if is_inside and isinstance(node, ast.stmt) and _span(node) in self._statements:
            return [ast.copy_location(ast.Expr(_hit(self._statements[_span(node)], node)), node), node]
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load) and node.id in self._parameters:
            return _after_hit(self._parameters[node.id], node)
        # An unpacked element gets no mark, since it may yield nothing.
        if isinstance(node, _WITH_ELEMENT) and type(node.elt) is not ast.Starred and _span(node.elt) in self._elements:
            node.elt = _after_hit(self._elements[_span(node.elt)], node.elt)
        return node


def _hit(mark: int, at: ast.AST) -> ast.expr:
    method = ast.Attribute(ast.Constant(_MARK), "hit", ast.Load())
    return ast.copy_location(ast.Call(method, [ast.Constant(mark)], []), at)


def _after_hit(mark: int, value: ast.expr) -> ast.expr:
    return ast.copy_location(ast.BoolOp(ast.Or(), [_hit(mark, value), value]), value)
