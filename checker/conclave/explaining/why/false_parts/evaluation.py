"""Evaluates the author's functions, and keeps the conditions that decide each result.

It reads Python's syntax, not the core language, since it quotes the source and also serves actors and programs.
No call is made twice, so local lists and iterators behave as they do in Python.
"""

import ast
import inspect
import operator
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache
from itertools import chain
from types import CodeType, FunctionType, MethodType
from typing import Any, NamedTuple

from conclave.base.annotations import signature_of
from conclave.base.deadline import check_deadlines
from conclave.explaining.why.false_parts.scope import Formatter, Scope
from conclave.hints.recording.rewriting import stored_names, text_of
from conclave.language.data.values import make_live
from conclave.semantics.frontend.source import mutated_names, tree_at
from conclave.semantics.results.condition import Condition, NamedValues

MAX_CASES = 4
"""If all cases of a quantifier or a loop decide it together, only the first ones are kept."""

MAX_EVALUATIONS = 200_000

Conditions = tuple[Condition, ...]

_RELATIONS: dict[type[ast.cmpop], Callable[[Any, Any], Any]] = {
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    ast.Lt: operator.lt,
    ast.LtE: operator.le,
    ast.Gt: operator.gt,
    ast.GtE: operator.ge,
    ast.Is: operator.is_,
    ast.IsNot: operator.is_not,
    ast.In: lambda element, collection: element in collection,
    ast.NotIn: lambda element, collection: element not in collection,
}
_JUMPS = (ast.Return, ast.Break, ast.Continue)


class Result(NamedTuple):
    """The value of an expression, the conditions that decide its truth, and the values that it has read."""

    value: Any
    conditions: Conditions = ()
    values: NamedValues = ()


class Evaluator:
    """Evaluates expressions. It follows calls into the files that ``is_authors`` accepts."""

    def __init__(self, formatter: Formatter, is_authors: Callable[[str], bool]) -> None:
        self._formatter = formatter
        self._is_authors = is_authors
        self._evaluations = 0

    def scope(self, code: CodeType, outer: Mapping[str, Any], local: Mapping[str, Any]) -> Scope:
        names = {**outer, **local}
        if "__class__" in local and code.co_argcount:  # outside of its method, ``super()`` needs arguments
            implicit = (local["__class__"], local[code.co_varnames[0]])
            names["super"] = lambda *given: super(*(given or implicit))
        return Scope(code.co_filename, names, self._formatter)

    def can_follow(self, code: CodeType) -> bool:
        tree = tree_at(code) if self._is_authors(code.co_filename) else None
        return tree is not None and _is_supported(tree)

    def run(self, code: CodeType, scope: Scope) -> Result:
        """Evaluate the body of a function that ``can_follow`` accepts."""
        tree = tree_at(code)
        assert tree is not None
        if isinstance(tree, ast.Lambda):
            return self.evaluate(tree.body, scope)
        return _Body(self, scope, _mutated_names(tree)).run(tree.body)

    def evaluate(self, node: ast.expr, scope: Scope) -> Result:
        check_deadlines()
        self._evaluations += 1
        if self._evaluations > MAX_EVALUATIONS:
            raise OverflowError("the property is too large to explain")

        match node:
            case ast.Constant(value):
                return Result(value)
            case ast.Name(name) if scope.origins.get(name):
                return Result(scope.names[name], scope.origins[name])
            case ast.UnaryOp(ast.Not(), operand):
                result = self.evaluate(operand, scope)
                return Result(not result.value, result.conditions)
            case ast.BoolOp(junctor, operands):
                return _junction((self.evaluate(part, scope) for part in operands), isinstance(junctor, ast.And))
            case ast.IfExp(test, then, otherwise):
                premise = self.evaluate(test, scope)
                result = self.evaluate(then if premise.value else otherwise, scope)
                return Result(result.value, premise.conditions + result.conditions)
            case ast.Compare(ops=[_, _, *_]):
                return _junction(_links(node, scope), is_and=True)
            case ast.Call() if not _has_stars(node.args) and all(keyword.arg for keyword in node.keywords):
                return self._call(node, scope)
            case ast.Attribute(ast.Name(name), attribute) if name in scope.names:
                member = inspect.getattr_static(type(scope.names[name]), attribute, None)
                if isinstance(member, property) and self._is_helper(member.fget):
                    return self._follow(node, scope, member.fget, [Result(scope.names[name])], {})
        return _atom(node, scope)

    def _call(self, node: ast.Call, scope: Scope) -> Result:
        match node:
            case ast.Call(ast.Name("bool"), [argument]) if "bool" not in scope.names:
                result = self.evaluate(argument, scope)
                return Result(bool(result.value), result.conditions)
            case ast.Call(ast.Name("all" | "any" as name), [argument]) if name not in scope.names:
                return self._quantifier(node, argument, scope, is_all=name == "all")

        # Looking up the callee has no effects unless it takes a call, so ``_atom`` may do it again.
        if any(isinstance(part, ast.Call) and text_of(part.func) != "super" for part in ast.walk(node.func)):
            return _atom(node, scope)
        callee, values = scope.read(node.func)
        arguments = []
        if isinstance(callee, MethodType):
            arguments.append(Result(callee.__self__, values=values))
            callee = callee.__func__
        if not self._is_helper(callee):
            return _atom(node, scope)

        arguments += [self.evaluate(argument, scope) for argument in node.args]
        keywords = {str(keyword.arg): self.evaluate(keyword.value, scope) for keyword in node.keywords}
        return self._follow(node, scope, callee, arguments, keywords)

    def _is_helper(self, callee: object) -> bool:
        return isinstance(callee, FunctionType) and self.can_follow(callee.__code__)

    def _follow(
        self, node: ast.expr, scope: Scope, function: Any, arguments: list[Result], keywords: dict[str, Result]
    ) -> Result:
        """Evaluate a call of a helper. A Boolean argument keeps its conditions, as ``implies(p, q)`` needs."""
        signature = signature_of(function, follow_wrapped=False)
        bound = signature.bind(*(one.value for one in arguments), **{k: one.value for k, one in keywords.items()})
        bound.apply_defaults()
        inner = self.scope(function.__code__, function.__globals__, _closure(function) | bound.arguments)
        for name, given in signature.bind(*arguments, **keywords).arguments.items():
            if isinstance(given, Result) and isinstance(given.value, bool):
                inner.origins[name] = given.conditions

        result = self.run(function.__code__, inner)
        values = tuple(pair for given in (*arguments, *keywords.values()) for pair in given.values)
        values += scope.named(text_of(node), result.value)
        call = replace(scope.condition(node, result.value, values), parts=result.conditions)
        return Result(result.value, (call,), values)

    def _quantifier(self, node: ast.Call, over: ast.expr, scope: Scope, is_all: bool) -> Result:
        if isinstance(over, ast.List | ast.Tuple) and over.elts and not _has_stars(over.elts):
            result = _junction(iter([self.evaluate(element, scope) for element in over.elts]), is_all)
            return Result(bool(result.value), result.conditions)
        if "map" not in scope.names:
            over = _as_generator(over)
        if not isinstance(over, ast.GeneratorExp | ast.ListComp) or isinstance(over.elt, ast.Starred):
            return _atom(node, scope)

        inner = scope.nested()
        elements, values = scope.read(over.generators[0].iter)
        cases = self._cases(over.elt, over.generators, elements, inner, is_all)
        undecided = []
        decisive = None
        for case in list(cases) if isinstance(over, ast.ListComp) else cases:
            if bool(case.value) != is_all:
                decisive = case
                break
            undecided.append(case.conditions)
        for name in inner.names.keys() & stored_names(over):  # ``:=`` assigns outside of the comprehension
            scope.assign(ast.Name(name, ast.Store()), inner.names[name])

        if decisive is not None:
            return Result(not is_all, decisive.conditions or (inner.condition(over.elt, not is_all),))
        undecided = list(filter(None, undecided))
        parts = tuple(chain.from_iterable(undecided[:MAX_CASES]))
        whole = replace(scope.condition(node, is_all, values), parts=parts, omitted=len(undecided[MAX_CASES:]))
        return Result(is_all, (whole,))

    def _cases(
        self, body: ast.expr, clauses: Sequence[ast.comprehension], elements: Any, scope: Scope, is_all: bool
    ) -> Iterator[Result]:
        """Yield the result of each case of a quantifier. One that a filter excludes has the neutral value."""
        clause, *rest = clauses
        outer = dict(scope.bindings)
        for element in elements:
            scope.bindings = dict(outer)
            scope.bind(clause.target, element)
            included = _junction((self.evaluate(test, scope) for test in clause.ifs), is_and=True)
            premises = _informative(included.conditions)
            if not included.value:
                yield Result(is_all, premises)
                continue

            if rest:
                cases = self._cases(body, rest, scope.read(rest[0].iter)[0], scope, is_all)
            else:
                cases = iter([self.evaluate(body, scope)])
            for case in cases:
                yield case if bool(case.value) == is_all else Result(case.value, premises + case.conditions)


class _Body:
    """Executes the statements of one call. A *path* has the conditions under which a statement is reached."""

    def __init__(self, evaluator: Evaluator, scope: Scope, mutated: frozenset[str]) -> None:
        self._mutated = mutated
        self._evaluator = evaluator
        self._scope = scope
        self._result = Result(None)
        self._jump_path: Conditions = ()
        self._skipped: dict[ast.stmt, list[Conditions]] = {}
        """For each jump, why it was not reached."""

    def run(self, body: Sequence[ast.stmt]) -> Result:
        jump = self._block(body, ())
        value = self._result.value
        missed = (cases[:MAX_CASES] for node, cases in self._skipped.items() if _may_differ(node, value))
        premises = (condition for cases in missed for case in cases for condition in case)
        conditions = tuple(dict.fromkeys([*premises, *self._result.conditions]))
        if not conditions and isinstance(jump, ast.Return) and jump.value is not None:
            conditions = (self._scope.condition(jump.value, value),)
        return Result(value, conditions)

    def _evaluate(self, node: ast.expr) -> Result:
        return self._evaluator.evaluate(node, self._scope)

    def _block(self, body: Sequence[ast.stmt], path: Conditions) -> ast.stmt | None:
        """Execute statements, and return the jump that ends them, if any."""
        for k, node in enumerate(body):
            for name in self._mutated:  # as in the interpreter, such a name sees its own changes
                make_live(self._scope.names.get(name))
            if isinstance(node, ast.If):
                test = self._evaluate(node.test)
                skipped = node.orelse if test.value else node.body
                self._skip(skipped, test.conditions)
                jump = self._block(node.body if test.value else node.orelse, path + test.conditions)
                if any(isinstance(other, ast.Continue) for other in _jumps(*skipped)):
                    path += _informative(test.conditions)
            else:
                jump = self._statement(node, path)
            if isinstance(jump, ast.Continue):
                self._skip(body[k + 1 :], _informative(self._jump_path))
            if jump is not None:
                return jump
        return None

    def _skip(self, block: Sequence[ast.stmt], reasons: Conditions) -> None:
        for jump in _jumps(*block):
            self._skipped.setdefault(jump, []).append(reasons)

    def _statement(self, node: ast.stmt, path: Conditions) -> ast.stmt | None:
        scope = self._scope
        match node:
            case ast.Return(value):
                result = self._evaluate(value or ast.Constant(None))
                self._result = Result(result.value, path + result.conditions)
                self._skipped.pop(node, None)
                return node
            case ast.Break() | ast.Continue():
                self._jump_path = path
                return node
            case ast.For() | ast.While():
                return self._loop(node, path)
            case ast.Match():
                return self._match(node, path)
            case ast.Assign([ast.Name() as target], value) | ast.AnnAssign(ast.Name() as target, _, value) if value:
                self._assign(target, self._evaluate(value), path)
            case ast.AugAssign(ast.Name(name) as target, ast.BitAnd() | ast.BitOr()) if name in scope.origins:
                old = Result(scope.names[name], scope.origins[name])
                new = self._evaluate(node.value)
                is_and = isinstance(node.op, ast.BitAnd)
                combined = old.value & new.value if is_and else old.value | new.value
                self._assign(target, Result(combined, _junction(iter([old, new]), is_and).conditions), path)
            case _:
                scope.execute(node)
        return None

    def _assign(self, target: ast.Name, result: Result, path: Conditions) -> None:
        self._scope.assign(target, result.value)
        if isinstance(result.value, bool):
            self._scope.origins[target.id] = result.conditions or path

    def _loop(self, node: ast.For | ast.While, path: Conditions) -> ast.stmt | None:
        outer = set(self._scope.bindings)
        jump = None
        for _ in self._iterations(node):
            jump = self._block(node.body, path)
            if isinstance(jump, ast.Return | ast.Break):
                break
        self._scope.bindings = {name: text for name, text in self._scope.bindings.items() if name in outer}

        if isinstance(jump, ast.Break):
            self._skip(node.orelse, self._jump_path)
            return None
        if isinstance(jump, ast.Return):
            return jump
        breaks = (self._skipped.pop(other, []) for other in _jumps(*node.body) if isinstance(other, ast.Break))
        reasons = tuple(condition for cases in breaks for case in cases[:MAX_CASES] for condition in case)
        return self._block(node.orelse, path + reasons)

    def _iterations(self, node: ast.For | ast.While) -> Iterator[None]:
        if isinstance(node, ast.While):
            while self._evaluate(node.test).value:
                yield
        else:
            for element in self._scope.read(node.iter)[0]:
                self._scope.bind(node.target, element)
                yield

    def _match(self, node: ast.Match, path: Conditions) -> ast.stmt | None:
        subject, values = self._scope.read(node.subject)
        for case in node.cases:
            if not self._scope.matches(case.pattern, subject):
                continue
            guard = self._evaluate(case.guard or ast.Constant(True))
            if guard.value:
                matched = self._scope.condition(case.pattern, True, values, f"case {text_of(case.pattern)}")
                return self._block(case.body, (*path, matched, *guard.conditions))
        return None


def _atom(node: ast.expr, scope: Scope) -> Result:
    value, values = scope.read(node)
    return Result(value, (scope.condition(node, value, values),), values)


def _junction(operands: Iterator[Result], is_and: bool) -> Result:
    """Evaluate ``and`` or ``or``. Either one operand decides it, or all do."""
    result = Result(is_and)
    for operand in operands:
        if bool(operand.value) != is_and:
            return operand
        result = Result(operand.value, result.conditions + operand.conditions)
    return result


def _links(node: ast.Compare, scope: Scope) -> Iterator[Result]:
    """Yield the comparisons of a chain, such as ``a < b`` and ``b < c``."""
    left, left_values = scope.read(node.left)
    for before, relation, after in zip([node.left, *node.comparators], node.ops, node.comparators, strict=False):
        right, right_values = scope.read(after)
        value = _RELATIONS[type(relation)](left, right)
        text = text_of(ast.Compare(before, [relation], [after]))
        yield Result(value, (scope.condition(before, value, left_values + right_values, text),))
        left = right
        left_values = right_values


def _informative(filters: Conditions) -> Conditions:
    """Leave out filters such as ``i != j``, which the variables of the loops make plain."""
    return tuple(one for one in filters if one.values or any(sign in one.expression for sign in ".[("))


def _may_differ(jump: ast.stmt, value: Any) -> bool:
    """Return whether a jump may return something whose truth is not that of ``value``."""
    if not isinstance(jump, ast.Return):
        return False
    return not isinstance(jump.value, ast.Constant) or bool(jump.value.value) != bool(value)


@lru_cache(maxsize=1024)
def _jumps(*nodes: ast.AST) -> tuple[ast.stmt, ...]:
    return tuple(part for node in nodes for part in ast.walk(node) if isinstance(part, _JUMPS))


@lru_cache(maxsize=1024)
def _is_supported(tree: ast.AST) -> bool:
    """Return whether the statements of a function mean the same when they are executed one by one."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Yield | ast.YieldFrom | ast.Nonlocal | ast.Global):
            return False
        if isinstance(node, ast.Try | ast.With) and _jumps(node):
            return False
    return True


@lru_cache(maxsize=1024)
def _mutated_names(tree: ast.AST) -> frozenset[str]:
    return mutated_names(ast.walk(tree))


@lru_cache(maxsize=1024)
def _as_generator(node: ast.expr) -> ast.expr:
    """Rewrite a call of ``map`` with one iterable as a generator, and keep any other expression."""
    match node:
        case ast.Call(ast.Name("map"), [ast.Lambda(ast.arguments(args=[parameter]), body), elements]):
            name = parameter.arg
        case ast.Call(ast.Name("map"), [ast.Name() | ast.Attribute() as function, elements]):
            name = "_"
            body = ast.copy_location(ast.Call(function, [ast.Name(name, ast.Load())], []), node)
        case _:
            return node
    return ast.GeneratorExp(body, [ast.comprehension(ast.Name(name, ast.Store()), elements, [], 0)])


def _has_stars(nodes: Sequence[ast.expr]) -> bool:
    return any(isinstance(node, ast.Starred) for node in nodes)


def _closure(function: FunctionType) -> dict[str, Any]:
    values = {}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with suppress(ValueError):  # empty cell
            values[name] = cell.cell_contents
    return values
