"""Lowers the syntax tree of a Python function to the core language.

``lower`` is the entry point: one recursive pass, with a method for each kind of syntax node. It tells local names
from outer ones, makes truth tests explicit, and rewrites ``match``, chained comparisons and comprehensions to simpler
nodes. A value that Python evaluates once is kept in a temporary, whose name begins with ``%``. Lowering knows neither
the model nor its parameters, so its result is cached for each function.

Unsupported Python, which includes all that ``grammar.py`` does not list, does not stop the pass. It becomes a
``Refused`` node with the problem and a remedy, so that all mistakes in a function can be reported together.
"""

import ast
import inspect
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import lru_cache
from itertools import count
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.semantics.frontend import core
from conclave.semantics.frontend.core import (
    Block,
    Builtin,
    Compare,
    Constant,
    Expression,
    Local,
    Statement,
    Target,
    as_condition,
)
from conclave.semantics.frontend.grammar import is_understood
from conclave.semantics.frontend.library import is_tabulated, lower_call
from conclave.semantics.frontend.source import FunctionSource, Origin, source_of

_ATOMIC = "a rule is one atomic step: make two rules of it"
_TRY = "try", "test the condition with if before; a mistake in a model should stop the check"
_IMPORT = "an import", "import at the top of the file"
_YIELD = "yield", "append to a list, and return the list"

REFUSED: dict[type[ast.AST], tuple[str, str]] = {
    ast.Try: _TRY,
    ast.TryStar: _TRY,
    ast.With: ("with", "a rule is atomic and has no resources: keep the body alone"),
    ast.Await: ("await", _ATOMIC),
    ast.AsyncFunctionDef: ("async", _ATOMIC),
    ast.Yield: _YIELD,
    ast.YieldFrom: _YIELD,
    ast.Global: ("global", "keep state in variables of the model"),
    ast.Import: _IMPORT,
    ast.ImportFrom: _IMPORT,
    ast.ClassDef: ("a class inside a function", "define it at the top of the file"),
}
"""Unsupported syntax, with its name in messages and a remedy."""

_OPERATORS: dict[type[ast.operator], core.Operator] = {
    ast.Add: "+",
    ast.Sub: "-",
    ast.Mult: "*",
    ast.Div: "/",
    ast.FloorDiv: "//",
    ast.Mod: "%",
    ast.Pow: "**",
    ast.BitAnd: "&",
    ast.BitOr: "|",
    ast.BitXor: "^",
    ast.LShift: "<<",
    ast.RShift: ">>",
}
_RELATIONS: dict[type[ast.cmpop], core.Relation] = {
    ast.Eq: "==",
    ast.NotEq: "==",
    ast.Lt: "<",
    ast.LtE: "<=",
    ast.Gt: ">",
    ast.GtE: ">=",
    ast.In: "in",
    ast.NotIn: "in",
    ast.Is: "is",
    ast.IsNot: "is",
}
_COLLECTIONS: dict[type[ast.expr], core.Collection] = {ast.Tuple: "tuple", ast.List: "list", ast.Set: "set"}
_UNKNOWN = object()

_Parts = tuple[list[Expression], list[Expression]]
"""The tests of a pattern, and its captures. Python assigns captures only after all tests have passed."""


@lru_cache(maxsize=4096)
def lower(function: Callable[..., Any]) -> core.Function:
    """Lower a Python function. Raise ``ModelMistake`` if its source is unavailable."""
    source = source_of(function)
    return _Lowering(source).function(source.tree)


class _Lowering:
    """Lowers a function and its inner functions. The method ``_X`` lowers the node type ``ast.X``."""

    scope: core.Function

    def __init__(self, source: FunctionSource) -> None:
        self.source = source
        self.scopes: list[frozenset[str]] = []
        """The names bound by each enclosing function or generator, outermost first."""
        self.numbers = count()

    def at(self, node: ast.AST) -> Origin:
        return Origin(node, self.source.file)

    def refuse(self, node: ast.AST, construct: str, remedy: str) -> core.Refused:
        return self.mistake(node, f"{construct} is not part of the language of models", remedy)

    def mistake(self, node: ast.AST, problem: str, remedy: str) -> core.Refused:
        at = self.at(node)
        return core.Refused(at, ModelMistake(problem, remedy, at.position))

    def unsupported(self, node: ast.AST) -> core.Refused:
        return self.refuse(node, *REFUSED.get(type(node), (self.at(node).text, "see conclave help what is accepted")))

    def method_for(self, node: ast.stmt | ast.expr) -> Callable[[Any], Any] | None:
        return getattr(self, f"_{type(node).__name__}", None) if is_understood(node) else None

    def temporary(self, node: ast.AST) -> Local:
        return Local(self.at(node), f"%t{next(self.numbers)}")

    @contextmanager
    def binding(self, names: frozenset[str]) -> Iterator[None]:
        self.scopes.append(names)
        yield
        self.scopes.pop()

    def resolve(self, node: Expression) -> Any:
        """Return the Python object that a non-local, possibly dotted name refers to, or ``_UNKNOWN``."""
        if isinstance(node, core.Attribute):
            base = self.resolve(node.base)
            is_fixed = inspect.ismodule(base) or isinstance(base, type) or type(base).__module__ == "logging"
            return getattr(base, node.name, _UNKNOWN) if is_fixed else _UNKNOWN
        try:
            return self.source.outer(node.name) if isinstance(node, core.Outer) else _UNKNOWN
        except KeyError:
            return _UNKNOWN

    # Functions.

    def function(self, tree: ast.FunctionDef | ast.Lambda) -> core.Function:
        args = tree.args
        is_inner = bool(self.scopes)
        positional = [arg.arg for arg in (*args.posonlyargs, *args.args)]
        names = (*positional, *(arg.arg for arg in args.kwonlyargs))
        rest = args.vararg.arg if args.vararg else None

        if isinstance(tree, ast.FunctionDef):
            body = tree.body
        else:
            body = [ast.copy_location(ast.Return(tree.body), tree.body)]

        local = frozenset((*names, *([rest] if rest else []), *_bound_names(body))) - _nonlocal_names(body)
        name = getattr(tree, "name", "<lambda>")
        optional = frozenset(_defaults(args))
        unnamed = len(args.posonlyargs)
        function = core.Function(
            at=self.at(tree),
            name=name,
            parameters=names,
            positional=len(positional),
            unnamed=unnamed,
            rest=rest,
            optional=optional,
            local_names=local,
            body=(),
            source=self.source,
        )

        if not is_inner:
            self.scope = function
        with self.binding(local):
            function.body = self.block(body)

        if not is_understood(tree):
            function.body = self.statement_of(self.unsupported(tree)) + function.body
        if args.kwarg:
            refused = self.refuse(tree, f"**{args.kwarg.arg}", "name each parameter, with a default if it is optional")
            function.body = self.statement_of(refused) + function.body

        # A method that begins by raising NotImplementedError is one that the model was meant to override.
        first = function.body[0] if function.body else None
        if not is_inner and isinstance(first, core.Fail) and "NotImplementedError" in first.text:
            problem = f"{name} is not written yet: {self.source.function.__qualname__} leaves it to the model"
            remedy = f"write def {name}({', '.join(names)}): ... in the model"
            function.body = self.statement_of(self.mistake(tree, problem, remedy))
        return function

    def _Lambda(self, node: ast.FunctionDef | ast.Lambda) -> Expression:
        defaults = tuple((name, self.expression(value)) for name, value in _defaults(node.args).items())
        return core.Lambda(self.at(node), self.function(node), defaults)

    # Statements.

    def block(self, body: Sequence[ast.stmt]) -> Block:
        statements: list[Statement] = []
        for node in body:
            statements.extend((self.method_for(node) or self.refused_statement)(node))
        return tuple(statements)

    def refused_statement(self, node: ast.stmt) -> Block:
        """Lower an unsupported statement so that it counts as assigning its names, which later statements may read.

        The blocks of ``try`` and ``with`` are never executed, but are kept for the static checks.
        """
        refused = self.unsupported(node)
        at = self.at(node)
        names = core.Unpack(at, tuple(Local(at, name) for name in _bound_names([node])), None)
        owners = [node, *getattr(node, "handlers", ())] if isinstance(node, ast.Try | ast.TryStar | ast.With) else []
        inner = [part for owner in owners for part in ast.iter_child_nodes(owner) if isinstance(part, ast.stmt)]
        return core.Assign(at, refused, names), core.If(at, Constant(at, False), self.block(inner), ())

    def statement_of(self, value: Expression) -> Block:
        return (core.Evaluate(value.at, value),)

    def _Pass(self, node: ast.Pass) -> Block:
        return ()

    def _Nonlocal(self, node: ast.Nonlocal) -> Block:
        if all(any(name in names for names in self.scopes) for name in node.names):
            return ()
        construct = "nonlocal for a name outside of the method"
        return self.statement_of(self.refuse(node, construct, "keep state in variables of the model"))

    def _Expr(self, node: ast.Expr) -> Block:
        if isinstance(node.value, ast.Constant):
            return ()
        value = self.expression(node.value)
        if isinstance(value, core.Refused) or _may_have_effect(node.value):
            return self.statement_of(value)
        problem = f"{ast.unparse(node)} computes a value and drops it"
        remedy = "to assign, write =; to call a method, add (); for a guard, write when(...); for a result, add return"
        return self.statement_of(self.mistake(node, problem, remedy))

    def _FunctionDef(self, node: ast.FunctionDef) -> Block:
        value = self._Lambda(node)
        if node.decorator_list:
            remedy = f"if {node.name} is a method, indent it like the other methods; otherwise remove the decorator"
            value = self.refuse(node, "a decorator on an inner function", remedy)
        return (core.Assign(value.at, value, Local(value.at, node.name)),)

    def _Assign(self, node: ast.Assign) -> Block:
        at = self.at(node)
        value = self.expression(node.value)
        if len(node.targets) == 1:
            return (core.Assign(at, value, self.target(node.targets[0])),)

        # In a = b = value, the value is evaluated once.
        temporary = self.temporary(node.value)
        copies = (core.Assign(at, temporary, self.target(target)) for target in node.targets)
        return core.Assign(at, value, temporary), *copies

    def _AnnAssign(self, node: ast.AnnAssign) -> Block:
        if node.value is None:
            return ()
        return (core.Assign(self.at(node), self.expression(node.value), self.target(node.target)),)

    def _AugAssign(self, node: ast.AugAssign) -> Block:
        if type(node.op) not in _OPERATORS:
            return self.statement_of(self.matmul(node))
        operator = _OPERATORS[type(node.op)]
        return (core.Update(self.at(node), self.target(node.target), operator, self.expression(node.value)),)

    def _Delete(self, node: ast.Delete) -> Block:
        targets = [self.expression(target) for target in node.targets]
        parts = [core.Delete(target.at, target) for target in targets if isinstance(target, core.Index | core.Slice)]
        if len(parts) == len(targets):
            return tuple(parts)
        construct = "del of something other than an element"
        return self.statement_of(self.refuse(node, construct, "assign another value, or use discard or clear"))

    def _If(self, node: ast.If) -> Block:
        return (core.If(self.at(node), self.condition(node.test), self.block(node.body), self.block(node.orelse)),)

    def _For(self, node: ast.For) -> Block:
        over = self.expression(node.iter)
        target = self.target(node.target)
        return (core.For(self.at(node), over, target, self.block(node.body), self.block(node.orelse)),)

    def _While(self, node: ast.While) -> Block:
        return (core.While(self.at(node), self.condition(node.test), self.block(node.body), self.block(node.orelse)),)

    def _Match(self, node: ast.Match) -> Block:
        subject = self.temporary(node.subject)
        rest: Block = ()

        # Each case becomes the else branch of the one before it, so the chain is built from its end.
        for case in reversed(node.cases):
            guards = [self.condition(case.guard)] if case.guard else []
            matches = self.matches(case.pattern, subject, *guards)
            body = self.block(case.body)
            always_matches = isinstance(matches, Constant) and matches.value
            rest = body if always_matches else (core.If(matches.at, matches, body, rest),)
        return core.Assign(self.at(node), self.expression(node.subject), subject), *rest

    def _Break(self, node: ast.Break) -> Block:
        return (core.Break(self.at(node)),)

    def _Continue(self, node: ast.Continue) -> Block:
        return (core.Continue(self.at(node)),)

    def _Return(self, node: ast.Return) -> Block:
        at = self.at(node)
        return (core.Return(at, Constant(at, None) if node.value is None else self.expression(node.value)),)

    def _Raise(self, node: ast.Raise) -> Block:
        raised = node.exc.func if isinstance(node.exc, ast.Call) else node.exc
        return (core.Fail(self.at(node), f"{ast.unparse(raised) if raised else 'an exception'} is raised"),)

    def _Assert(self, node: ast.Assert) -> Block:
        """Lower an assertion without its message, which only Python evaluates, when the assertion fails."""
        if not __debug__:
            remedy = "run Python without -O, and without PYTHONOPTIMIZE"
            return self.statement_of(self.refuse(node, "assert under python -O, which skips it,", remedy))

        message_nodes = core.walk(self.expression(node.msg)) if node.msg else ()
        if any(isinstance(part, core.Call) and not is_tabulated(self.resolve(part.callee)) for part in message_nodes):
            remedy = 'name values only: assert self.x < 3, f"x is {self.x}"'
            return self.statement_of(self.refuse(node, "a call of a method in the words of an assertion", remedy))

        if isinstance(node.test, ast.Constant) and not node.test.value:
            return (core.Fail(self.at(node), "an assertion fails"),)
        return (core.Assert(self.at(node), self.condition(node.test)),)

    def target(self, node: ast.expr) -> Target:
        if isinstance(node, ast.Tuple | ast.List):
            star = next((k for k, element in enumerate(node.elts) if isinstance(element, ast.Starred)), None)
            parts = (self.target(part.value if isinstance(part, ast.Starred) else part) for part in node.elts)
            return core.Unpack(self.at(node), tuple(parts), star)

        target = self.expression(node)
        if isinstance(target, core.Outer):  # declared nonlocal, which is rejected
            return Local(target.at, target.name)
        if isinstance(target, core.Attribute) and isinstance(target.base, core.Super):
            return self.refuse(node, "an assignment through super()", f"write self.{target.name}")
        assert isinstance(target, Local | core.Attribute | core.Index | core.Slice | core.Refused)
        return target

    # Patterns become conditions that also assign the captured names.

    def matches(self, pattern: ast.pattern, subject: Expression, *guards: Expression) -> Expression:
        """Return the condition that the subject matches and the guards then hold."""
        tests, captures = self.pattern_parts(pattern, subject)
        parts = (*tests, *captures, *guards)
        at = self.at(pattern)
        if not parts:
            return Constant(at, True)
        if len(parts) == 1:
            return parts[0]
        return core.Junction(at, True, parts, True)

    def pattern_parts(self, pattern: ast.pattern, subject: Expression) -> _Parts:
        at = self.at(pattern)
        match pattern:
            case _ if not is_understood(pattern):
                pass
            case ast.MatchValue(value):
                return [Compare(at, "==", subject, self.expression(value))], []
            case ast.MatchSingleton(value):
                return [Compare(at, "is", subject, Constant(at, value))], []
            case ast.MatchAs(inner, name):
                tests, captures = ([], []) if inner is None else self.pattern_parts(inner, subject)
                return tests, captures + _capture(at, name, subject)
            case ast.MatchStar(name):
                return [], _capture(at, name, subject)
            case ast.MatchOr(choices):
                conditions = tuple(self.matches(choice, subject) for choice in choices)
                return [core.Junction(at, False, conditions, True)], []
            case ast.MatchSequence(items):
                return self.sequence_parts(at, items, subject)
            case ast.MatchMapping():
                return self.mapping_parts(pattern, subject)
            case ast.MatchClass():
                return self.instance_parts(pattern, subject)
        return [self.unsupported(pattern)], []

    def all_parts(self, first: list[Expression], parts: list[tuple[ast.pattern, Expression]]) -> _Parts:
        lowered = [self.pattern_parts(pattern, subject) for pattern, subject in parts]
        captures = [capture for _, captures in lowered for capture in captures]
        return first + [test for tests, _ in lowered for test in tests], captures

    def sequence_parts(self, at: Origin, items: list[ast.pattern], subject: Expression) -> _Parts:
        count = len(items)
        star = next((k for k, item in enumerate(items) if isinstance(item, ast.MatchStar)), count)
        length = Builtin(at, "len", (subject,))
        if star == count:  # there is none
            fits = Compare(at, "==", length, Constant(at, count))
        else:
            fits = Compare(at, ">=", length, Constant(at, count - 1))

        def part(k: int) -> Expression:
            # Items after the star are counted from the end.
            if k != star:
                return core.Index(at, subject, Constant(at, k if k < star else k - count))
            return core.Slice(
                at, core.Reduce(at, "list", subject), Constant(at, k), Constant(at, k + 1 - count or None), None
            )

        is_sequence = core.Truth(at, Builtin(at, "is_sequence", (subject,)))
        return self.all_parts([is_sequence, fits], [(item, part(k)) for k, item in enumerate(items)])

    def mapping_parts(self, pattern: ast.MatchMapping, subject: Expression) -> _Parts:
        at = self.at(pattern)
        keys = core.CollectionLiteral(at, "tuple", tuple(map(self.expression, pattern.keys)))
        is_mapping = core.Truth(at, Builtin(at, "is_mapping", (subject, keys)))
        has_keys = [Compare(at, "in", key, subject) for key in keys.items]
        values = [core.Index(at, subject, key) for key in keys.items]
        tests, captures = self.all_parts([is_mapping, *has_keys], list(zip(pattern.patterns, values, strict=True)))

        other = self.temporary(pattern)
        other_keys = core.Clause(at, other, subject, (core.Not(at, Compare(at, "in", other, keys)),))
        pair = core.CollectionLiteral(at, "tuple", (other, core.Index(at, subject, other)))
        rest = core.Reduce(at, "dict", core.Generator(at, (other_keys,), pair))
        return tests, captures + _capture(at, pattern.rest, rest)

    def instance_parts(self, pattern: ast.MatchClass, subject: Expression) -> _Parts:
        at = self.at(pattern)
        cls = self.expression(pattern.cls)
        names = core.CollectionLiteral(at, "tuple", tuple(Constant(at, name) for name in pattern.kwd_attrs))
        fits = core.Truth(at, Builtin(at, "fits_class", (subject, cls, Constant(at, len(pattern.patterns)), names)))

        indices = (Constant(at, k) for k in range(len(pattern.patterns)))
        fields: list[Expression] = [Builtin(at, "match_argument", (subject, cls, index)) for index in indices]
        fields += [core.Attribute(at, subject, name) for name in pattern.kwd_attrs]
        return self.all_parts([fits], list(zip([*pattern.patterns, *pattern.kwd_patterns], fields, strict=True)))

    # Expressions.

    def expression(self, node: ast.expr) -> Expression:
        lowered: Expression = (self.method_for(node) or self.unsupported)(node)
        return lowered

    def condition(self, node: ast.expr) -> Expression:
        return as_condition(self.expression(node))

    def _Constant(self, node: ast.Constant) -> Expression:
        if isinstance(node.value, complex | bytes):
            return self.refuse(node, repr(node.value), "use whole numbers or strings")
        return Constant(self.at(node), node.value)

    def _Name(self, node: ast.Name) -> Expression:
        is_local = any(node.id in names for names in self.scopes)
        return Local(self.at(node), node.id) if is_local else core.Outer(self.at(node), node.id)

    def _Attribute(self, node: ast.Attribute) -> Expression:
        if node.attr.startswith("__") and not node.attr.endswith("__"):
            construct = f"{node.attr}, a name that Python changes in each class,"
            return self.refuse(node, construct, f"write one underscore: {node.attr[1:]}")
        return core.Attribute(self.at(node), self.expression(node.value), node.attr)

    def _Subscript(self, node: ast.Subscript) -> Expression:
        at = self.at(node)
        base = self.expression(node.value)
        subscript = node.slice
        if not isinstance(subscript, ast.Slice):
            return core.Index(at, base, self.expression(subscript))
        ends = subscript.lower, subscript.upper, subscript.step
        lower, upper, step = (self.expression(end) if end else None for end in ends)
        return core.Slice(at, base, lower, upper, step)

    def _Starred(self, node: ast.Starred) -> Expression:
        return core.Spread(self.at(node), self.expression(node.value))

    def literal(self, node: ast.Tuple | ast.List | ast.Set) -> Expression:
        kind = _COLLECTIONS[type(node)]
        return core.CollectionLiteral(self.at(node), kind, tuple(map(self.expression, node.elts)))

    _Tuple = _List = _Set = literal

    def _Dict(self, node: ast.Dict) -> Expression:
        items = (
            core.Spread(self.at(value), self.expression(value)) if key is None else self.pair(key, value)
            for key, value in zip(node.keys, node.values, strict=True)
        )
        return core.CollectionLiteral(self.at(node), "dict", tuple(items))

    def pair(self, key: ast.expr, value: ast.expr) -> Expression:
        return core.CollectionLiteral(self.at(key), "tuple", (self.expression(key), self.expression(value)))

    def _JoinedStr(self, node: ast.JoinedStr) -> Expression:
        at = self.at(node)
        values = list[Expression]()

        def field(part: ast.FormattedValue) -> str:
            """Return a replacement field in the syntax of ``str.format``."""
            index = len(values)
            values.append(self.expression(part.value))
            parts = part.format_spec.values if isinstance(part.format_spec, ast.JoinedStr) else []
            spec = "".join(field(p) if isinstance(p, ast.FormattedValue) else ast.literal_eval(p) for p in parts)
            conversion = "" if part.conversion < 0 else f"!{chr(part.conversion)}"
            return f"{{{index}{conversion}:{spec}}}"

        fields = [field(part) for part in node.values if isinstance(part, ast.FormattedValue)]
        formats = "".join(part for part in fields if not part.endswith(":}"))
        return Builtin(at, "text", (core.CollectionLiteral(at, "tuple", tuple(values)), Constant(at, formats)))

    def _UnaryOp(self, node: ast.UnaryOp) -> Expression:
        if isinstance(node.op, ast.Not):
            return core.Not(self.at(node), self.condition(node.operand))
        operand = self.expression(node.operand)
        if isinstance(node.op, ast.USub):
            return core.Unary(self.at(node), "-", operand)
        return core.Unary(self.at(node), "+" if isinstance(node.op, ast.UAdd) else "~", operand)

    def _BinOp(self, node: ast.BinOp) -> Expression:
        if type(node.op) not in _OPERATORS:
            return self.matmul(node)
        left = self.expression(node.left)
        right = self.expression(node.right)
        return core.Binary(self.at(node), _OPERATORS[type(node.op)], left, right)

    def matmul(self, node: ast.AST) -> Expression:
        return self.refuse(node, "the operator @", "write the sum of the products: sum(a * b for a, b in zip(x, y))")

    def _BoolOp(self, node: ast.BoolOp) -> Expression:
        operands = tuple(map(self.expression, node.values))
        is_and = isinstance(node.op, ast.And)
        return core.Junction(self.at(node), is_and, operands, all(map(core.is_condition, operands)))

    def _IfExp(self, node: ast.IfExp) -> Expression:
        then = self.expression(node.body)
        otherwise = self.expression(node.orelse)
        return core.Conditional(self.at(node), self.condition(node.test), then, otherwise)

    def _NamedExpr(self, node: ast.NamedExpr) -> Expression:
        at = self.at(node)
        return core.Let(at, node.target.id, self.expression(node.value), Local(at, node.target.id))

    def _Compare(self, node: ast.Compare) -> Expression:
        """In ``a < b < c``, b is evaluated once, and c only if ``a < b``."""
        at = self.at(node)
        left = self.expression(node.left)
        parts: list[Expression] = []
        for k, (op, syntax) in enumerate(zip(node.ops, node.comparators, strict=True), start=1):
            right = next_left = self.expression(syntax)
            if k < len(node.ops) and not isinstance(right, Constant):
                next_left = self.temporary(syntax)
                right = core.Let(next_left.at, next_left.name, right, next_left)
            related = Compare(at, _RELATIONS[type(op)], left, right, isinstance(op, ast.NotEq))
            parts.append(core.Not(at, related) if isinstance(op, ast.NotEq | ast.NotIn | ast.IsNot) else related)
            left = next_left
        return parts[0] if len(parts) == 1 else core.Junction(at, True, tuple(parts), True)

    def generator(self, node: ast.AST, loops: list[ast.comprehension], element: Callable[[], Expression]) -> Expression:
        # Python evaluates the first iterable in the enclosing scope, where the loop variables are not bound.
        first = self.expression(loops[0].iter)
        clauses = []
        with self.binding(frozenset(_bound_names([loop.target for loop in loops]))):
            for loop in loops:
                over = first if loop is loops[0] else self.expression(loop.iter)
                target = self.target(loop.target)
                conditions = tuple(map(self.condition, loop.ifs))
                clauses.append(core.Clause(self.at(loop), target, over, conditions))
            result = element()

        # Unpacking, as in [*xs for xs in rows], is one more loop.
        if isinstance(result, core.Spread):
            item = self.temporary(result.at.syntax)
            clauses.append(core.Clause(result.at, item, result.value, ()))
            result = item
        return core.Generator(self.at(node), tuple(clauses), result)

    def _GeneratorExp(self, node: ast.GeneratorExp | ast.ListComp | ast.SetComp) -> Expression:
        return self.generator(node, node.generators, lambda: self.expression(node.elt))

    def _ListComp(self, node: ast.ListComp) -> Expression:
        return core.Reduce(self.at(node), "list", self._GeneratorExp(node))

    def _SetComp(self, node: ast.SetComp) -> Expression:
        return core.Reduce(self.at(node), "set", self._GeneratorExp(node))

    def _DictComp(self, node: ast.DictComp) -> Expression:
        return core.Reduce(
            self.at(node), "dict", self.generator(node, node.generators, lambda: self.entries(node.key, node.value))
        )

    def entries(self, key: ast.expr, value: ast.expr | None) -> Expression:
        """Lower the element of a dict comprehension: ``key: value``, or ``**key`` if there is no value."""
        if value is not None:
            return self.pair(key, value)
        at = self.at(key)
        table = core.CollectionLiteral(at, "dict", (core.Spread(at, self.expression(key)),))
        return core.Spread(at, core.Call(at, core.Attribute(at, table, "items"), (), ()))

    def _Call(self, node: ast.Call) -> Expression:
        callee = self.expression(node.func)
        function = self.resolve(callee)
        if function is super:
            return self.super_call(node)
        if any(keyword.arg is None for keyword in node.keywords):
            return self.refuse(node, "** in a call", "write the arguments one by one")

        keywords = tuple((str(keyword.arg), self.expression(keyword.value)) for keyword in node.keywords)
        call = core.Call(self.at(node), callee, tuple(map(self.expression, node.args)), keywords)
        if function is _UNKNOWN:
            return call
        return lower_call(function, call, self.scope) or call

    def super_call(self, node: ast.Call) -> Expression:
        if node.args:
            return self.mistake(node, "super with arguments", "write super(), or call a method of another name")
        if len(self.scopes) > 1:
            construct = "super() inside a generator or an inner function, where Python does not know the model,"
            return self.refuse(node, construct, "call it in a method of its own")
        if self.source.defining_class is None or not self.source.parameters:
            return self.mistake(node, "super() outside of a method of the model", "call the method by its name")
        return core.Super(self.at(node), Local(self.at(node), self.source.parameters[0]), self.source.defining_class)


def _capture(at: Origin, name: str | None, value: Expression) -> list[Expression]:
    return [] if name is None else [core.Let(at, name, value, Constant(at, True))]


def _defaults(args: ast.arguments) -> dict[str, ast.expr]:
    """Return the default expressions by parameter, in Python's evaluation order."""
    positional = [*args.posonlyargs, *args.args]
    optional = [*positional[len(positional) - len(args.defaults) :], *args.kwonlyargs]
    pairs = zip(optional, [*args.defaults, *args.kw_defaults], strict=True)
    return {parameter.arg: value for parameter, value in pairs if value is not None}


def _bound_names(roots: Sequence[ast.AST]) -> Iterator[str]:
    worklist = list(roots)
    for node in worklist:  # grows during the loop
        if isinstance(node, ast.Name):
            if not isinstance(node.ctx, ast.Load):
                yield node.id
        elif isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            yield node.name
        elif isinstance(node, ast.alias):
            yield node.asname or node.name.partition(".")[0]
        elif isinstance(node, ast.comprehension):
            worklist += [node.iter, *node.ifs]
        elif not isinstance(node, ast.Lambda | ast.Constant):
            if isinstance(node, ast.MatchAs | ast.MatchStar | ast.ExceptHandler) and node.name is not None:
                yield node.name
            if isinstance(node, ast.MatchMapping) and node.rest is not None:
                yield node.rest
            worklist.extend(ast.iter_child_nodes(node))


def _nonlocal_names(body: Sequence[ast.AST]) -> set[str]:
    names = {name for node in body if isinstance(node, ast.Nonlocal) for name in node.names}
    blocks = (node for node in body if isinstance(node, ast.If | ast.For | ast.While | ast.Match | ast.match_case))
    return names.union(*(_nonlocal_names(list(ast.iter_child_nodes(node))) for node in blocks))


def _may_have_effect(node: ast.expr) -> bool:
    """Return whether an expression may be written for its side effect, like a call or ``ready and self.go()``."""
    if isinstance(node, ast.BoolOp):
        return _may_have_effect(node.values[-1])
    if isinstance(node, ast.IfExp):
        return _may_have_effect(node.body) or _may_have_effect(node.orelse)
    if isinstance(node, ast.ListComp):
        return _may_have_effect(node.elt)
    return isinstance(node, ast.Call | ast.NamedExpr)
