"""Rewrites a module so that a waiting function keeps all its pending values in local variables.

Python hides the value stack of a frame: the iterator of a ``for``, the manager of a ``with``, the left side of
``votes + ask(peer)``. The rewritten function also appends these to a list, and cuts the list back after each statement.
Handlers, ``finally`` blocks and finalizers get a guard, so that a process that is thrown away runs no more code.
"""

import ast
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from types import GeneratorType
from typing import Any

HIDDEN = "_."
"""Begins the added names, which no source can spell."""
HELD = f"{HIDDEN}held"

_CONSUMERS = {
    *("all", "any", "bytearray", "bytes", "Counter", "deque", "dict", "extend", "frozenset", "fromkeys", "join"),
    *("list", "max", "min", "prod", "set", "sort", "sorted", "sum", "tuple", "update"),
}
"""Functions in C that run an iterator or a ``key``, and hide what they have collected."""
_LAZY = (GeneratorType, map, filter, zip, enumerate)
_EAGER = frozenset((tuple, list, dict, str, bytes))
_FINALIZERS = ("__del__", "__exit__", "__aexit__", "weakref_cb")  # the last is that of a pool of threads
_CATCH_ALL = {"BaseException", "GeneratorExit"}
_COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp)
_WAITING = (ast.Call, ast.Await, ast.Yield, ast.YieldFrom, ast.Subscript, ast.Starred, *_COMPREHENSIONS)
_LOAD = ast.Load()
_LOCATION = ("lineno", "col_offset", "end_lineno", "end_col_offset")
_LEVELS = ("debug", "info", "warning", "error", "exception", "critical")
_LOGGER = re.compile(r"(?i)(\b|_)log(ger|ging)?\.\w+$")
_FORMATTERS = {
    *("time", "monotonic", "perf_counter", "now", "utcnow", "localtime", "strftime", "ctime", "asctime", "isoformat"),
    *("format", "int", "len", "round", "str"),
}


def rewrite(tree: ast.Module, is_library: bool) -> ast.Module:
    """Rewrite a module in place. In a library, neither the top level nor an attribute or operator is taken to wait."""
    tree.body = _Scope(is_library, is_holding=not is_library).block(tree.body, 0)
    _fill_locations(tree.body, dict.fromkeys(_LOCATION, 1))
    return tree


def without_hold(value: ast.expr) -> ast.expr:
    """Return the expression that the rewriting has put into the list of a function, or else the value itself."""
    match value:
        case ast.BoolOp(_, [ast.Call(ast.Attribute(ast.Name(name)), [held]), _]) if name == HELD:
            return held
    return value


def _fill_locations(values: Iterable[Any], outer: dict[str, Any]) -> None:
    """Like ``ast.fix_missing_locations``, which would take as long as all the rest."""
    for value in values:
        if type(value) is list:
            _fill_locations(value, outer)
        elif isinstance(value, ast.AST):
            fields = vars(value)
            if value._attributes and "lineno" not in fields:
                fields.update({name: outer[name] for name in _LOCATION})
            _fill_locations(fields.values(), fields if value._attributes else outer)


def _name(name: str, context: type[ast.expr_context] = ast.Load) -> ast.Name:
    return ast.Name(name, context())


def _call(name: str, *arguments: ast.expr) -> ast.Call:
    return ast.Call(_name(HIDDEN + name), list(arguments), [])


def _assign(name: str, value: ast.expr) -> ast.Assign:
    return ast.Assign([_name(name, ast.Store)], value)


def _new_list() -> ast.List:
    return ast.List([], ast.Load())


class _Scope:
    """Rewrites the code of one function. Between statements, its list has an entry for each enclosing block."""

    def __init__(self, is_library: bool, is_holding: bool = True) -> None:
        self._is_library = is_library
        self._is_holding = is_holding
        self._holds = 0
        """Counts the values held so far."""
        self._waits = 0
        """Counts the operations so far that may wait."""
        self._cleanups = 0
        """The number of enclosing blocks that run code after a ``return``."""
        self._bound: set[str] = set()
        self._read: set[str] = set()
        self._captured: set[str] = set()

    def _held(self) -> ast.Name:
        self._holds += 1
        return _name(HELD)

    def _hold(self, value: ast.expr) -> ast.expr:
        name = getattr(value, "id", "")
        is_known = isinstance(value, ast.Constant) or name in ("self", "super") or name.startswith(HIDDEN)
        if is_known or not self._is_holding:
            return value
        # ``held.append(value) or held[-1]`` is an expression with the same value, and needs no call of a helper.
        append = ast.Call(ast.Attribute(self._held(), "append", ast.Load()), [value], [])
        last = ast.Subscript(self._held(), ast.Constant(-1), ast.Load())
        return ast.copy_location(ast.BoolOp(ast.Or(), [append, last]), value)

    def _wrap(self, helper: str, value: ast.expr) -> ast.expr:
        if not self._is_holding:
            return value
        return ast.copy_location(_call(helper, self._held(), value), value)

    def _cut(self, depth: int) -> list[ast.stmt]:
        """Return the statement that cuts the list back to the entries of the enclosing blocks."""
        if not self._is_holding:
            return []
        span = ast.Slice(ast.Constant(depth))
        return [ast.Delete([ast.Subscript(self._held(), span, ast.Del())])]

    def _cut_if_held(self, depth: int, since: int) -> list[ast.stmt]:
        """Like ``_cut``, if a value has been held since the count of holds was ``since``."""
        return self._cut(depth) if self._holds > since else []

    def _leave(self, inner: _Scope) -> None:
        self._captured |= inner._read | inner._captured

    # Statements

    def block(self, statements: list[ast.stmt], depth: int) -> list[ast.stmt]:
        return [
            new if hasattr(new, "lineno") else ast.copy_location(new, old)
            for old in statements
            for new in self._statement(old, depth)
        ]

    def _statement(self, node: Any, depth: int) -> list[ast.stmt]:
        holds = self._holds
        match node:
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                self._function(node)
            case ast.ClassDef():
                members = _Scope(self._is_library, is_holding=False)
                node.body = members.block(node.body, 0)
                self._leave(members)
            case ast.If() | ast.While():
                return self._conditional(node, depth)
            case ast.For() | ast.AsyncFor():
                self._for(node, depth)
            case ast.With() | ast.AsyncWith():
                self._with(node, depth)
            case ast.Try() | ast.TryStar():
                self._try(node, depth)
            case ast.Match():
                node.subject = self._hold(self._expression(node.subject))
                for case in node.cases:
                    case.guard = case.guard and self._expression(case.guard)
                    case.body = [*self._cut(depth), *self.block(case.body, depth)]
            case ast.AugAssign():
                return self._augmented(node, depth)
            case ast.Assign():
                is_unpacked = isinstance(node.targets[0], ast.Tuple | ast.List) and type(node.value) is not ast.Tuple
                node.value, *node.targets = self._operands([node.value, *node.targets])
                if is_unpacked:
                    node.value = self._wrap("feed", node.value)
            case ast.AnnAssign(value=ast.expr()):
                node.value, node.target = self._operands([node.value, node.target])
            case ast.Return(ast.expr()):
                node.value = self._expression(node.value)
                if self._cleanups:
                    node.value = ast.NamedExpr(_name(f"{HIDDEN}result", ast.Store), node.value)
                return [node]
            case ast.Expr() | ast.Raise() | ast.Assert() | ast.Delete():
                self._children(node)
            case ast.Nonlocal(names):
                self._bound.update(names)
                self._read.update(names)

        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            return [node]
        return [node, *self._cut_if_held(depth, since=holds)]

    def _conditional(self, node: ast.If | ast.While, depth: int) -> list[ast.stmt]:
        holds = self._holds
        node.test = self._expression(node.test)

        # What the test has held is not pending in either branch.
        has_held = self._holds > holds
        node.body = [*(self._cut(depth) if has_held else ()), *self.block(node.body, depth)]
        node.orelse = [*(self._cut(depth) if has_held else ()), *self.block(node.orelse, depth)]

        if isinstance(node, ast.While):
            return [node, *self._cut_if_held(depth, since=holds)]
        return [node]

    def _for(self, node: ast.For | ast.AsyncFor, depth: int) -> None:
        node.target = self._expression(node.target)
        helper = "loop" if type(node) is ast.For else "aloop"
        node.iter = self._wrap(helper, self._expression(node.iter))
        node.body = [*self._keep(depth), *self.block(node.body, depth + 1)]
        if node.orelse:
            node.orelse = [*self._cut(depth), *self.block(node.orelse, depth)]

    def _with(self, node: ast.With | ast.AsyncWith, depth: int) -> None:
        for item in node.items:
            item.context_expr = self._wrap("enter", self._expression(item.context_expr))
            if item.optional_vars is not None:
                item.optional_vars = self._expression(item.optional_vars)

        self._cleanups += 1
        node.body = [*self._keep(depth), *self.block(node.body, depth + 1)]
        self._cleanups -= 1

    def _keep(self, depth: int) -> list[ast.stmt]:
        """Return the statement that keeps only the iterator or the managers of a block that begins."""
        if not self._is_holding:
            return []
        return [ast.Expr(_call("keep", self._held(), ast.Constant(depth)))]

    def _function(self, node: ast.FunctionDef | ast.AsyncFunctionDef) -> None:
        inner = _Scope(self._is_library)
        # A docstring has to stay the first statement.
        start = int(ast.get_docstring(node, clean=False) is not None)
        body = inner.block(node.body[start:], 0)

        head = list[ast.stmt]()
        if node.name in _FINALIZERS:
            head.append(ast.If(ast.UnaryOp(ast.Not(), _call("is_alive")), [ast.Return()], []))
        if inner._holds:
            head.append(_assign(HELD, _new_list()))
        if shared := sorted(inner._bound & inner._captured):  # a frame shows the values of its cells, but not which
            no_arguments = ast.arguments([], [], None, [], [], None, [])
            cells = ast.Lambda(no_arguments, ast.Tuple([_name(name) for name in shared], ast.Load()))
            head.append(_assign(f"{HIDDEN}cells", cells))

        node.body[start:] = [*head, *body]
        self._leave(inner)

    def _try(self, node: ast.Try | ast.TryStar, depth: int) -> None:
        def with_exception(block: list[ast.stmt]) -> list[ast.stmt]:
            hold = [ast.Expr(_call("caught", self._held(), ast.Constant(depth)))] if self._is_holding else []
            return [*hold, *self.block(block, depth + 1)]

        self._cleanups += 1
        node.body = self.block(node.body, depth)
        node.orelse = self.block(node.orelse, depth)
        for handler in node.handlers:
            handler.body = with_exception(handler.body)
        self._cleanups -= 1

        # A handler that catches everything would also catch the exception that throws the process away.
        caught = (ast.walk(handler.type or _name("BaseException")) for handler in node.handlers)
        if type(node) is ast.Try and any(getattr(part, "id", "") in _CATCH_ALL for parts in caught for part in parts):
            node.handlers.insert(0, ast.ExceptHandler(_call("fatal"), None, [ast.Raise()]))
        if node.finalbody:
            node.finalbody = [ast.If(_call("is_alive"), with_exception(node.finalbody), [])]

    def _augmented(self, node: ast.AugAssign, depth: int) -> list[ast.stmt]:
        """Rewrite ``x.count += ask()``, which reads the old value before it waits."""
        holds = self._holds
        target = self._expression(node.target)
        waits = self._waits
        node.value = self._expression(node.value)

        statements: list[ast.stmt] = [node]
        if self._waits > waits and self._is_holding and isinstance(target, ast.Name):
            statements.insert(0, ast.Expr(self._hold(_name(target.id))))
        elif self._waits > waits and self._is_holding and isinstance(target, ast.Attribute | ast.Subscript):
            owner, key, value = (HIDDEN + name for name in ("owner", "key", "value"))
            index = target.slice if isinstance(target, ast.Subscript) else ast.Constant(None)

            def place(context: ast.expr_context) -> ast.expr:
                if isinstance(target, ast.Attribute):
                    return ast.Attribute(_name(owner), target.attr, context)
                return ast.Subscript(_name(owner), _name(key), context)

            node.target = _name(value, ast.Store)
            statements[:0] = _assign(owner, target.value), _assign(key, index), _assign(value, place(ast.Load()))
            statements.append(ast.Assign([place(ast.Store())], _name(value)))
            statements.append(ast.Delete([_name(name, ast.Del) for name in (owner, key, value)]))
        return [*statements, *self._cut_if_held(depth, since=holds)]

    # Expressions

    def _operands(self, operands: list[Any]) -> list[Any]:
        """Rewrite operands in the order of their evaluation, and hold each that is followed by a wait."""
        counts = []
        for k, operand in enumerate(operands):
            operands[k] = operand and self._expression(operand)
            counts.append(self._waits)
        for k, operand in enumerate(operands):
            if counts[k] == self._waits or operand is None or not isinstance(getattr(operand, "ctx", _LOAD), ast.Load):
                continue
            if isinstance(operand, ast.FormattedValue | ast.keyword) or type(operand).__name__ == "Interpolation":
                operand.value = self._hold(operand.value)
            elif not isinstance(operand, ast.Starred):
                operands[k] = self._hold(operand)
        return operands

    def _children(self, node: ast.AST) -> None:
        fields = [(name, value) for name, value in ast.iter_fields(node) if name != "ops"]
        flat = [item for _, value in fields for item in (value if type(value) is list else [value])]
        operands = iter(self._operands([item for item in flat if isinstance(item, ast.expr | ast.keyword)]))
        for name, value in fields:
            if type(value) is list:
                value[:] = [next(operands) for _ in value]
            elif isinstance(value, ast.expr):
                setattr(node, name, next(operands))

    def _expression(self, node: Any) -> Any:
        match node:
            case ast.Constant():
                return node
            case ast.Name(name, context):
                names = self._read if type(context) is ast.Load else self._bound
                names.add(name)
                return node
            case ast.Lambda():
                self._lambda(node)
                return node
            case ast.GeneratorExp() | ast.ListComp() | ast.SetComp() | ast.DictComp():
                self._comprehension(node)
            case ast.BoolOp():
                node.values = [self._expression(value) for value in node.values]
            case ast.IfExp():
                node.test, node.body, node.orelse = map(self._expression, (node.test, node.body, node.orelse))
            case ast.Dict():
                items = self._operands([item for pair in zip(node.keys, node.values, strict=True) for item in pair])
                node.keys = items[::2]
                node.values = items[1::2]
            case ast.Starred(value, ast.Load()):
                node.value = self._wrap("feed", self._expression(value))
            case ast.YieldFrom():
                node.value = _call("delegate", self._expression(node.value))
            case ast.FormattedValue() | ast.NamedExpr():
                node.value = self._expression(node.value)
            case ast.Call():
                self._function_call(node)
            case _:
                self._children(node)

        # An attribute or an operator may run a method that waits.
        is_implicit = isinstance(node, ast.Attribute | ast.BinOp | ast.Compare | ast.UnaryOp) and not self._is_library
        if is_implicit or isinstance(node, _WAITING):
            self._waits += 1
        return node

    def _lambda(self, node: ast.Lambda) -> None:
        inner = _Scope(self._is_library)
        node.body = inner._expression(node.body)
        if inner._holds:
            # A lambda has no statement that could create the list, so an inner lambda takes it as an argument.
            parameter = ast.arguments([], [ast.arg(HELD)], None, [], [], None, [])
            node.body = ast.Call(ast.Lambda(parameter, node.body), [_new_list()], [])
        self._leave(inner)

    def _function_call(self, node: ast.Call) -> None:
        function = node.func
        name = getattr(function, "id", "") or getattr(function, "attr", "")
        shown = [k for k, argument in enumerate(node.args) if _only_formats(argument)] if _is_output(node) else []

        self._children(node)
        for k in shown:
            node.args[k] = _call("shown", _call("quiet"), node.args[k])

        if name == "next" and node.args and not isinstance(node.args[0], ast.Starred):
            node.args[0] = self._hold(node.args[0])
        elif name in _CONSUMERS:
            self._consumer(node, is_builtin=isinstance(function, ast.Name))

    def _consumer(self, call: ast.Call, is_builtin: bool) -> None:
        if call.args and not isinstance(call.args[0], ast.Starred | ast.Constant):
            call.args[0] = self._wrap("feed" if is_builtin else "feed_lazy", call.args[0])
        for keyword in call.keywords:
            if keyword.arg == "key":
                keyword.value = self._wrap("record", keyword.value)

    def _comprehension(self, node: Any) -> None:
        """A generator expression may outlive its statement, so it has a list of its own for each element."""
        first = node.generators[0]
        is_lazy = isinstance(node, ast.GeneratorExp)
        scope = _Scope(self._is_library) if is_lazy else self

        first.iter = self._expression(first.iter)
        for clause in node.generators:
            helper = "aloop" if clause.is_async else "loop"
            if clause is not first:
                clause.iter = scope._wrap(helper, scope._expression(clause.iter))
            elif self._is_holding:
                clause.iter = _call(helper, _new_list() if is_lazy else self._held(), clause.iter)
            clause.ifs = [scope._expression(condition) for condition in clause.ifs]

        fields = ("key", "value") if isinstance(node, ast.DictComp) else ("elt",)
        for field in fields:
            element = getattr(node, field) and scope._expression(getattr(node, field))
            is_whole = is_lazy or element is None or isinstance(element, ast.Starred)
            setattr(node, field, element if is_whole else self._hold(element))

        if is_lazy and scope._holds:
            own = ast.comprehension(_name(HELD, ast.Store), ast.List([_new_list()], ast.Load()), first.ifs, 0)
            first.ifs = []
            node.generators.insert(1, own)
        if is_lazy:
            self._leave(scope)


def _is_output(call: ast.Call) -> bool:
    if getattr(call.func, "id", "") == "print":
        return all(keyword.arg != "file" or "sys.std" in ast.unparse(keyword.value) for keyword in call.keywords)
    return getattr(call.func, "attr", "") in _LEVELS and bool(_LOGGER.search(ast.unparse(call.func)))


def _only_formats(argument: ast.expr) -> bool:
    """Return whether an expression computes a text without effects, for which a clock need not be exact."""
    calls = [node for node in ast.walk(argument) if isinstance(node, ast.Call | ast.Await | ast.Yield | ast.NamedExpr)]
    names = {ast.unparse(call.func).rpartition(".")[2] if isinstance(call, ast.Call) else "" for call in calls}
    return isinstance(argument, ast.Call | ast.JoinedStr | ast.BinOp) and names <= _FORMATTERS


# What the rewritten code calls


class _Block:
    """The iterator of a loop, or the manager of a ``with``, in the list of a function."""

    def __init__(self, subject: Any) -> None:
        self.subject = subject

    def __iter__(self) -> Any:
        return self.subject

    __aiter__ = __iter__


class _Head(tuple[_Block, ...]):
    __slots__ = ()


def _loop(held: list[Any], iterable: Any, begin: Callable[[Any], Any] = iter) -> _Block:
    held.append(_Block(begin(iterable)))
    return held[-1]  # type: ignore[no-any-return]


def _delegate(iterable: Any) -> Any:
    """Python 3.15 makes no iterator for ``yield from`` a plain sequence, and hides the position."""
    return iter(iterable) if type(iterable) in _EAGER else iterable


def _enter(held: list[Any], manager: Any) -> Any:
    held.append(_Block(manager))
    return manager


def _keep(held: list[Any], depth: int) -> None:
    """Gather what the head of a block holds in one entry, and drop what an earlier round of a loop has left."""
    if type(held[depth]) is _Head:
        del held[depth + 1 :]
    else:
        held[depth:] = [_Head([entry for entry in held[depth:] if type(entry) is _Block])]


def _caught(held: list[Any], depth: int) -> None:
    held[depth:] = [sys.exception()]


def _feed(held: list[Any], value: Any, lazy: Any = Iterator) -> Any:
    held.append(value)
    is_lazy = type(value) not in _EAGER and issubclass(type(value), lazy)
    return _recording(held, value) if is_lazy else value


def _recording(held: list[Any], iterator: Any) -> Iterator[Any]:
    for item in _Block(iterator):
        held.append(item)
        yield item


def _record(held: list[Any], key: Any) -> Any:
    def recorded(item: Any) -> Any:
        held.append(key(item))
        return held[-1]

    return recorded if callable(key) else key


HELPERS: dict[str, Any] = {
    "loop": _loop,
    "aloop": lambda held, iterable: _loop(held, iterable, aiter),
    "delegate": _delegate,
    "enter": _enter,
    "keep": _keep,
    "caught": _caught,
    "feed": _feed,
    "feed_lazy": lambda held, value: _feed(held, value, _LAZY),
    "record": _record,
    "quiet": bool,
    "shown": lambda was_quiet, text: text,
}
"""Built-in names of the rewritten code, after ``HIDDEN``. It also needs ``fatal`` and ``is_alive``."""
