"""The author's functions as the interpreter runs them: the same Python, with what the language adds to it.

A ``while`` loop has a limit, ``print`` and logging are silent, and a name through which a function changes something is
live (see ``values.live``). Most functions need none of that, and run as they are.
"""

from __future__ import annotations

import ast
import copy
import sys
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from enum import Enum
from functools import lru_cache
from types import CodeType, FunctionType, ModuleType
from typing import Any

from conclave.base.errors import ModelFault, ModelMistake
from conclave.frontend.core import MOST_WHILE_TURNS, TOO_MANY_TURNS
from conclave.frontend.library import LOG_LEVELS
from conclave.frontend.source import CODE_LOCK, FunctionSource, is_foreign, source_of
from conclave.language.data_types import is_record_class
from conclave.language.domains import ClassRecord, Domain
from conclave.language.model import Model
from conclave.language.names_read import names_in
from conclave.language.sizes import parts_of
from conclave.language.source_places import SHIPPED, is_environment
from conclave.language.values import live

_AS_IT_IS = nullcontext()
_HOOKS = "%hooks"
"""The constant that stands for ``_Hooks`` until the code is compiled."""


class _Hooks:
    """What instrumented code calls."""

    live = staticmethod(live)

    @staticmethod
    def print(*values: Any, **named: Any) -> None: ...

    @staticmethod
    def turn(done: int) -> int:
        if done == MOST_WHILE_TURNS:
            raise ModelFault(TOO_MANY_TURNS)
        return done + 1


@dataclass(frozen=True)
class Instrumentation:
    """Other code for some functions, and whether any of those around them may write to a log."""

    codes: dict[FunctionType, CodeType]
    may_log: bool = False

    def applied(self) -> AbstractContextManager[None]:
        """While the block runs, the functions have that code."""
        return self._applied() if self.codes or self.may_log else _AS_IT_IS

    @contextmanager
    def _applied(self) -> Iterator[None]:
        logging = sys.modules.get("logging") if self.may_log else None
        with CODE_LOCK:
            before = [function.__code__ for function in self.codes]
            level = None if logging is None else logging.root.manager.disable
            try:
                for function, code in self.codes.items():
                    function.__code__ = code
                if logging is not None:
                    logging.disable()
                yield
            finally:
                for function, code in zip(self.codes, before, strict=True):
                    function.__code__ = code
                if logging is not None:
                    logging.disable(level)

    def without_assertions(self, functions: Iterable[FunctionType]) -> Instrumentation:
        """The same, with some functions that lack their assertions. ``assert False`` stays: nobody gets there."""
        return Instrumentation(self.codes | {one: _compiled(one, False, False) for one in functions}, self.may_log)


def instrumentation(model: type[Model], more: FunctionType | None = None) -> Instrumentation:
    """What the functions of a model need, and those around one ``more``, such as a property."""
    cls: Any = model
    if more is not None and _adds_nothing(more, model):
        more = None
    return _instrumentation(cls, more)


def _adds_nothing(function: FunctionType, model: type[Model]) -> bool:
    """Whether a function is a method of the model, or a property that all elections share."""
    is_shared = is_environment(function.__code__.co_filename) and function.__closure__ is None
    return is_shared or any(vars(base).get(function.__name__) is function for base in model.__mro__)


@lru_cache(maxsize=256)
def _instrumentation(model: type[Model], more: FunctionType | None) -> Instrumentation:
    if more is None and str(getattr(sys.modules.get(model.__module__), "__file__", "")).startswith(SHIPPED):
        return Instrumentation({})
    codes, may_log = {}, False
    for function, is_method in functions_around(model, more).items():
        file = function.__code__.co_filename
        if not file.startswith(SHIPPED) and not is_environment(file):  # these need nothing, and start-up counts
            with suppress(ModelMistake):  # the compiler tells of that, if the function is used
                source = source_of(function)
                may_log |= any(isinstance(node, ast.Attribute) and node.attr in LOG_LEVELS for node in source.nodes)
                if _changed(source, is_method) or any(map(_is_changed, source.nodes)):
                    codes[function] = _compiled(function, is_method, True)
    return Instrumentation(codes, may_log)


def functions_around(model: type[Model], more: FunctionType | None = None) -> dict[FunctionType, bool]:
    """The author's functions that the methods of a model may call, each with whether it is such a method."""
    found = {one: True for cls in model.__mro__ for one in _functions_in(vars(cls).values(), methods=True)}
    waiting = [
        *found,
        *(one for cls in model.__mro__ for one in _functions_in(vars(cls).values())),
        *([more] if more else []),
    ]
    seen: dict[FunctionType, bool] = {}
    for function in waiting:  # which grows meanwhile
        if function in seen or is_foreign(function, model):
            continue
        seen[function] = function in found
        names = set(names_in(function.__code__))
        cells = []
        for cell in function.__closure__ or ():
            with suppress(ValueError):  # it is empty
                cells.append(cell.cell_contents)
        for value in [*cells, *(function.__globals__[name] for name in names if name in function.__globals__)]:
            is_module = isinstance(value, ModuleType)
            waiting += _functions_in([vars(value).get(name) for name in names] if is_module else [value])
    return seen


def _functions_in(values: Iterable[Any], methods: bool = False) -> Iterator[FunctionType]:
    """The functions among some values, and in the classes among them. methods: only those that get ``self``."""
    for value in values:
        if isinstance(value, staticmethod | classmethod) and not methods:
            value = value.__func__
        elif isinstance(value, Domain) and not methods:
            yield from _functions_in(part.cls for _, part in parts_of(value) if isinstance(part, ClassRecord))
        value = value.fget if isinstance(value, property) else value
        if isinstance(value, FunctionType):
            yield value
        elif isinstance(value, type) and not methods and (is_record_class(value) or issubclass(value, Enum)):
            yield from _functions_in(
                one for base in value.__mro__ for one in vars(base).values() if not isinstance(one, type)
            )


def function_that_failed(problem: AssertionError, model: type[Model]) -> FunctionType | None:
    """The author's function in which an assertion has failed, be it in an inner one."""
    trace = problem.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    for function in functions_around(model) if trace is not None else ():
        assert trace is not None
        if function.__code__.co_filename == trace.tb_frame.f_code.co_filename:
            with suppress(ModelMistake):
                nodes = source_of(function).nodes
                if any(
                    _may_fail(one) and one.lineno <= trace.tb_lineno <= (one.end_lineno or 0)
                    for one in nodes
                    if isinstance(one, ast.Assert)
                ):
                    return function
    return None


def _changed(source: FunctionSource, is_method: bool) -> frozenset[str]:
    return source.changed_through - set(source.parameters[:is_method])


def _is_changed(node: ast.AST) -> bool:
    return isinstance(node, ast.While) or (isinstance(node, ast.Name) and node.id == "print")


def _may_fail(node: ast.Assert) -> bool:
    return not (isinstance(node.test, ast.Constant) and not node.test.value)


@lru_cache(maxsize=1024)
def _compiled(function: FunctionType, is_method: bool, keeps_assertions: bool) -> CodeType:
    source, own = source_of(function), function.__code__
    is_python = "print" not in (*source.local_names, *own.co_freevars, *function.__globals__)
    tree = _Rewriting(_changed(source, is_method), is_python, keeps_assertions).visit(copy.deepcopy(source.tree))
    around = ast.parse(f"def around({', '.join(own.co_freevars)}): pass")
    assert isinstance(around.body[0], ast.FunctionDef)
    if isinstance(tree, ast.FunctionDef):
        tree.name = "%function"  # so that its own name is no free variable
    around.body[0].body = [tree if isinstance(tree, ast.stmt) else ast.Expr(tree)]
    code = compile(ast.fix_missing_locations(around), source.file, "exec", dont_inherit=True)
    for _ in range(2):
        code = [one for one in code.co_consts if isinstance(one, CodeType)][-1]
    return _hooked(code).replace(co_name=own.co_name, co_qualname=own.co_qualname)


def _hooked(code: CodeType) -> CodeType:
    constants = (
        _hooked(one) if isinstance(one, CodeType) else _Hooks if one == _HOOKS else one for one in code.co_consts
    )
    return code.replace(co_consts=tuple(constants))


def _hook(name: str) -> ast.expr:
    return ast.Attribute(ast.Constant(_HOOKS), name, ast.Load())


class _Rewriting(ast.NodeTransformer):
    def __init__(self, changed: frozenset[str], silences_print: bool, keeps_assertions: bool) -> None:
        self.changed, self.silences_print, self.keeps_assertions = changed, silences_print, keeps_assertions

    def visit_Name(self, node: ast.Name) -> ast.expr:
        if isinstance(node.ctx, ast.Load) and node.id in self.changed:
            return ast.copy_location(ast.Call(_hook("live"), [node], []), node)
        return ast.copy_location(_hook("print"), node) if node.id == "print" and self.silences_print else node

    def visit_MatchValue(self, node: ast.pattern) -> ast.pattern:
        return node

    def visit_MatchClass(self, node: ast.pattern) -> ast.pattern:
        return node

    def visit_AugAssign(self, node: ast.AugAssign) -> list[ast.AST]:
        name = node.target.id if isinstance(node.target, ast.Name) else None
        read = (
            [ast.copy_location(ast.Expr(self.visit(ast.Name(name, ast.Load()))), node)] if name in self.changed else []
        )
        return [*read, self.generic_visit(node)]

    def visit_Assert(self, node: ast.Assert) -> ast.AST:
        if self.keeps_assertions or not _may_fail(node):
            return self.generic_visit(node)
        return ast.copy_location(ast.Expr(self.visit(node.test)), node)

    def visit_While(self, node: ast.While) -> list[ast.stmt]:
        self.generic_visit(node)
        name = f"%turns{node.lineno}"
        turn = ast.Call(_hook("turn"), [ast.Name(name, ast.Load())], [])
        start, count = (
            ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], one), node) for one in (ast.Constant(0), turn)
        )
        node.body.insert(0, count)
        return [start, node]
