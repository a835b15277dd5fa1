"""Rewrites a function so that it tells an ``Observer`` what it does, much as pytest rewrites assertions.

The author's operations stay where they are, and run once and in their order. An expression ``e`` only becomes
``observer.hook(site, observer.mark(), e)``, which returns the value of ``e``. All that the observer has noted since the
mark belongs to ``e``.
"""

import ast
import linecache
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from types import CodeType, FunctionType
from typing import Any

from conclave.hints.recording.control_flow import skipped_code
from conclave.hints.recording.events import BranchKind, Site
from conclave.language.diagnostics.source_positions import is_checker_file, is_environment_file
from conclave.semantics.frontend.source import FunctionSource, source_of
from conclave.semantics.interpreter.instrumented import insert_hooks, recompile

_OBSERVER = "%observer"
_SPECIAL_NAME = re.compile("__([a-z]+|post_init|init_subclass)__")
_TESTING_CALLS = {"when": BranchKind.GUARD, "within": BranchKind.BOUND}
QUANTIFIERS = ("any", "all")


def observed_code(function: FunctionType, is_method: bool, observer: object) -> CodeType:
    """Return code for a function that reports to ``observer``. Raise ``ModelMistake`` if it has no source."""
    return insert_hooks(_rewritten(function, is_method), {_OBSERVER: observer})


@lru_cache(maxsize=1024)
def _rewritten(function: FunctionType, is_method: bool) -> CodeType:
    source = source_of(function)
    attributes = (node.attr for node in source.nodes if isinstance(node, ast.Attribute))
    if any(name.startswith("__") and not name.endswith("__") for name in attributes):
        return function.__code__  # outside of its class, Python would not mangle these names
    rewriter = _Rewriter(source)
    return recompile(function, is_method, True, rewriter, rewriter.placeholders)


class _Rewriter(ast.NodeTransformer):
    """Rewrites a copy of the tree of ``source``. ``placeholders`` has the objects that the new code needs."""

    def __init__(self, source: FunctionSource) -> None:
        self.placeholders: dict[str, object] = {}
        self._source = source
        self._skipped = skipped_code(source.tree)
        self._originals: dict[ast.AST, Any] = {}
        self._locals = {*_bound_names(source.tree)}
        self._varying: frozenset[str] = frozenset()
        """The variables of the enclosing comprehensions and lambdas, which hide the locals."""

    def visit(self, node: ast.AST) -> Any:
        if not self._originals:
            self._originals = dict(zip(ast.walk(node), ast.walk(self._source.tree), strict=True))
        return super().visit(node)

    # Statements.

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.AST:
        if any(isinstance(part, ast.Yield | ast.YieldFrom) for part in ast.walk(node)):
            return node  # its frame would be open while its caller goes on
        is_nested = ast.Constant(self._originals[node] is not self._source.tree)
        frame = self._hook("function", node, _values_of(_parameters(node)), is_nested, text=node.name)
        node.body = [ast.copy_location(ast.With([ast.withitem(frame)], self._block(node.body)), node)]
        return node

    def _block(self, statements: list[ast.stmt]) -> list[ast.stmt]:
        block = []
        for statement in statements:
            is_assignment = isinstance(statement, ast.Assign | ast.AugAssign | ast.AnnAssign)
            names = [name for target, _ in assignments_in(statement) for name in stored_names(target)]
            block += [ast.Expr(self._hook("begin", statement)), self.visit(statement)]
            if is_assignment or isinstance(statement, ast.Delete):
                block.append(ast.Expr(self._hook("assigned", statement, _values_of(names))))
            block.append(ast.Expr(self._hook("end", statement)))
        return block

    def visit_Assign(self, node: ast.Assign) -> ast.AST:
        node.value = self._assigned(node.value, self._text(node))
        node.targets = [self.visit(target) for target in node.targets]
        return node

    def visit_AugAssign(self, node: ast.AugAssign | ast.AnnAssign) -> ast.AST:
        if node.value is not None:
            node.value = self._assigned(node.value, self._text(node))
            node.target = self.visit(node.target)
        return node

    def visit_AnnAssign(self, node: ast.AnnAssign) -> ast.AST:
        return self.visit_AugAssign(node)

    def _assigned(self, node: ast.expr, text: str) -> ast.expr:
        if not _is_plain_tuple(node):
            return self._wrap("hold", node, self._result(node, text))
        assert isinstance(node, ast.Tuple)
        node.elts = [self._assigned(part, text) for part in node.elts]
        return node

    def visit_Return(self, node: ast.Return) -> ast.AST:
        if node.value is not None:
            node.value = self._wrap("returned", node, self._result(node.value, self._text(node)))
        return node

    def visit_Assert(self, node: ast.Assert) -> ast.AST:
        node.test = self._test(BranchKind.ASSERTION, node.test, f"assert {self._text(node.test)}")
        return node

    def visit_If(self, node: ast.If | ast.While) -> ast.AST:
        kind = BranchKind.IF if isinstance(node, ast.If) else BranchKind.LOOP
        node.test = self._test(kind, node.test, self._text(node), hook="branch")
        node.body = self._block(node.body)
        node.orelse = self._block(node.orelse)
        return node

    def visit_While(self, node: ast.While) -> ast.AST:
        return self.visit_If(node)

    def visit_For(self, node: ast.For) -> ast.AST:
        iteration = self._hook("iteration", node, _values_of(stored_names(node.target)))
        node.iter = self.visit(node.iter)
        node.body = [ast.Expr(iteration), *self._block(node.body)]
        node.orelse = self._block(node.orelse)
        return node

    def visit_Match(self, node: ast.Match) -> ast.AST:
        """Give each case a guard that reports a match, and put a case behind it that reports the opposite."""
        node.subject = self.visit(node.subject)
        cases = []
        for case in node.cases:
            pattern = case.pattern
            text = f"case {self._text(pattern)}"
            context = self._constant(self._originals[node]), self._skips(pattern)
            guard = self._hook("matched", pattern, *context, _values_of(_bound_names(pattern)), text=text)
            if case.guard is not None:
                test = self._test(BranchKind.IF, case.guard, f"{text} if {self._text(case.guard)}", hook="branch")
                guard = ast.BoolOp(ast.And(), [guard, test])
            cases.append(ast.match_case(pattern, guard, self._block(case.body)))
            missed = self._hook("missed", pattern, *context, text=text)
            cases.append(ast.match_case(ast.MatchAs(), missed, [ast.Pass()]))
        node.cases = cases
        return node

    # Expressions.

    def visit_Name(self, node: ast.Name) -> ast.AST:
        if not isinstance(node.ctx, ast.Load) or node.id not in self._locals:
            return node
        return self._hook("argument" if node.id in self._varying else "local", node, node)

    def visit_NamedExpr(self, node: ast.NamedExpr) -> ast.AST:
        node.value = self._wrap("named", node, self.visit(node.value))
        return node

    def visit_Attribute(self, node: ast.Attribute | ast.Subscript) -> ast.AST:
        node.value = self._held(node.value)
        if isinstance(node, ast.Subscript):
            node.slice = self._held(node.slice)
        return self._wrap("part", node, node) if isinstance(node.ctx, ast.Load) else node

    def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
        return self.visit_Attribute(node)

    def visit_Call(self, node: ast.Call) -> ast.AST:
        name = defined_name(node, self._source)
        if name in _TESTING_CALLS and [keyword.arg for keyword in node.keywords] == ["condition"] and not node.args:
            node.args = [node.keywords.pop().value]
        match node.args:
            case [condition] if name in _TESTING_CALLS and not isinstance(condition, ast.Starred):
                node.args = [self._test(_TESTING_CALLS[name], condition, self._text(node))]
                return node
            case [ast.GeneratorExp() as elements] if name in QUANTIFIERS:
                node.args = [self._comprehension(elements, tests_elements=True)]
            case _:
                node.args = [self._held(argument) for argument in node.args]

        if isinstance(node.func, ast.Attribute):
            node.func.value = self._held(node.func.value)
        for keyword in node.keywords:
            keyword.value = self._held(keyword.value)
        return self._hook("called", node, ast.Constant(name), self._hook("calling", node), node)

    def visit_IfExp(self, node: ast.IfExp) -> ast.AST:
        node.test = self._test(BranchKind.IF, node.test, f"if {self._text(node.test)}")
        node.body = self.visit(node.body)
        node.orelse = self.visit(node.orelse)
        return node

    def visit_Lambda(self, node: ast.Lambda) -> ast.AST:
        outer = self._varying
        self._varying = outer.union(_parameters(node))
        node.body = self._result(node.body, self._text(node.body))
        self._varying = outer
        return node

    def _comprehension(self, node: Any, tests_elements: bool = False) -> Any:
        outer = self._varying
        for clause in node.generators:
            clause.iter = self.visit(clause.iter)
            self._varying = self._varying.union(stored_names(clause.target))
            clause.ifs = [self._test(BranchKind.IF, test, f"if {self._text(test)}") for test in clause.ifs]
        if isinstance(node, ast.DictComp):
            node.key = self.visit(node.key)
            node.value = node.value and self.visit(node.value)
        elif tests_elements and not isinstance(node.elt, ast.Starred):
            node.elt = self._test(BranchKind.RESULT, node.elt, self._text(node.elt))
        else:
            node.elt = self._result(node.elt, self._text(node.elt))
        self._varying = outer
        return node

    visit_GeneratorExp = visit_ListComp = visit_SetComp = visit_DictComp = _comprehension

    def _result(self, node: ast.expr, text: str) -> Any:
        return self._test(BranchKind.RESULT, node, text) if _is_boolean(node) else self.visit(node)

    def _test(self, kind: BranchKind, node: ast.expr, text: str, hook: str = "test") -> ast.expr:
        context = self._constant(kind), self._skips(node)
        return self._wrap(hook, node, self._with_operands(node), *context, text=text)

    def _with_operands(self, node: ast.expr) -> Any:
        match node:
            case ast.BoolOp():
                node.values = [self._test(BranchKind.OPERAND, part, self._text(part)) for part in node.values]
            case ast.UnaryOp(op=ast.Not()):
                node.operand = self._with_operands(node.operand)
            case _:
                return self.visit(node)
        return node

    def _held(self, node: ast.expr) -> Any:
        if isinstance(node, ast.Starred | ast.Slice):  # these are no values
            return self.visit(node)
        return self._wrap("hold", node, self._result(node, self._text(node)))

    # Calls of the observer.

    def _wrap(self, hook: str, node: ast.AST, *arguments: ast.expr, text: str = "") -> ast.expr:
        return self._hook(hook, node, _call("mark"), *arguments, text=text)

    def _hook(self, hook: str, node: ast.AST, *arguments: ast.expr, text: str = "") -> ast.expr:
        site = Site(self._source.file, self._originals[node], text or self._text(node))
        return ast.copy_location(_call(hook, self._constant(site), *arguments), node)

    def _skips(self, test: ast.AST) -> ast.expr:
        return self._constant(self._skipped.get(self._originals[test], ((), ())))

    def _constant(self, value: object) -> ast.expr:
        name = f"%constant{len(self.placeholders)}"
        self.placeholders[name] = value
        return ast.Constant(name)

    def _text(self, node: ast.AST) -> str:
        return source_text(self._originals[node], self._source)


def is_authored(function: FunctionType) -> bool:
    """Return whether to record a function. Special methods are left out, since the observer may call them itself."""
    file = function.__code__.co_filename
    return not (is_checker_file(file) or is_environment_file(file) or _SPECIAL_NAME.fullmatch(function.__name__))


def source_text(node: Any, source: FunctionSource) -> str:
    """Return a node as the author has written it, on one line. Of a compound statement, return the head."""
    line = linecache.getline(source.file, node.lineno).encode()
    match node:
        case ast.If() if line.startswith(b"elif", node.col_offset):
            return f"elif {source_text(node.test, source)}"
        case ast.If() | ast.While():
            return f"{type(node).__name__.lower()} {source_text(node.test, source)}"
        case ast.For():
            return f"for {source_text(node.target, source)} in {source_text(node.iter, source)}"
        case ast.Match():
            return f"match {source_text(node.subject, source)}"
    if node.lineno != node.end_lineno:
        return text_of(node).partition("\n")[0]
    return line[node.col_offset : node.end_col_offset].decode(errors="replace")


def callee_name(node: ast.Call) -> str:
    return node.func.attr if isinstance(node.func, ast.Attribute) else getattr(node.func, "id", "")


def defined_name(node: ast.Call, source: FunctionSource) -> str:
    """Return the name of the function that is called, even if it was imported under another one."""
    name = callee_name(node)
    if isinstance(node.func, ast.Name) and name not in source.local_names:
        with suppress(KeyError):
            return getattr(source.outer(name), "__name__", name)
    return name


def assignments_in(statement: ast.AST) -> Iterator[tuple[ast.expr, ast.AST]]:
    """Yield each single target that a statement changes, with the expression that its value comes from."""
    match statement:
        case ast.Assign(targets=targets, value=value):
            for target in targets:
                yield from _unpacked(target, value)
        case ast.AugAssign() | ast.AnnAssign() if statement.value is not None:
            yield statement.target, statement.value
        case ast.Delete(targets=targets):
            yield from ((target, statement) for target in targets if isinstance(target, ast.Subscript))


def _unpacked(target: ast.expr, value: Any) -> Iterator[tuple[ast.expr, ast.AST]]:
    if isinstance(target, ast.Starred):
        yield target.value, value
    elif isinstance(target, ast.Tuple | ast.List):
        is_pairwise = _is_plain_tuple(value) and len(value.elts) == len(target.elts)
        for k, part in enumerate(target.elts):
            yield from _unpacked(part, value.elts[k] if is_pairwise else value)
    else:
        yield target, value


def _is_plain_tuple(node: ast.AST) -> bool:
    return isinstance(node, ast.Tuple) and not any(isinstance(part, ast.Starred) for part in node.elts)


def _is_boolean(node: ast.expr) -> bool:
    """Return whether an expression looks like a condition. ``a or b`` may choose between values of any type."""
    if isinstance(node, ast.BoolOp):
        return isinstance(node.op, ast.And) or any(map(_is_boolean, node.values))
    return isinstance(node, ast.Compare) or (isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not))


def _call(hook: str, *arguments: ast.expr) -> ast.expr:
    return ast.Call(ast.Attribute(ast.Constant(_OBSERVER), hook, ast.Load()), list(arguments), [])


def _values_of(names: Iterable[str]) -> ast.expr:
    listed = list(names)
    return ast.Dict([ast.Constant(name) for name in listed], [ast.Name(name, ast.Load()) for name in listed])


def _parameters(node: ast.FunctionDef | ast.Lambda) -> list[str]:
    return [argument.arg for argument in (*node.args.posonlyargs, *node.args.args, *node.args.kwonlyargs)]


def _bound_names(root: ast.AST) -> Iterator[str]:
    for node in ast.walk(root):
        match node:
            case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
                yield name
            case ast.MatchAs(name=str(name)) | ast.MatchStar(name=str(name)) | ast.MatchMapping(rest=str(name)):
                yield name


@lru_cache(maxsize=1024)
def text_of(node: ast.AST) -> str:
    """Like ``ast.unparse``, without the second pair of parentheses around a generator that is the only argument."""
    text = ast.unparse(node)
    for part in ast.walk(node):
        if isinstance(part, ast.GeneratorExp):
            generator = ast.unparse(part)
            text = text.replace(f"({generator})", generator)
    return text


@lru_cache(maxsize=1024)
def stored_names(node: ast.AST) -> tuple[str, ...]:
    """Return the variables that a node assigns in the scope around it."""
    if isinstance(node, ast.Name):
        return (node.id,) if isinstance(node.ctx, ast.Store) else ()
    if isinstance(node, ast.FunctionDef | ast.MatchAs) and node.name:
        return (node.name,)
    children = node.ifs if isinstance(node, ast.comprehension) else ast.iter_child_nodes(node)
    return tuple(name for child in children for name in stored_names(child))
