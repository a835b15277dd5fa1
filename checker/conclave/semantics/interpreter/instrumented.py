"""Rewrites a model's functions for the interpreter, where the language differs from plain Python.

``while`` loops get an iteration limit, ``print`` and logging are silenced, and a name through which a function mutates
state becomes a live view (see ``values.make_live``). Most functions need none of this and run unchanged.
"""

import ast
import copy
import sys
from collections.abc import Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from enum import Enum
from functools import lru_cache
from types import CodeType, FunctionType, ModuleType
from typing import Any
from weakref import ref

from conclave.base.annotations import own_members
from conclave.base.errors import ModelMistake
from conclave.base.lazy_imports import global_value
from conclave.language.classes.referenced_names import names_in
from conclave.language.data.data_types import is_record_class
from conclave.language.data.domains import ClassRecord, Domain
from conclave.language.data.loop_sizes import loop_size_name
from conclave.language.data.sizes import nested_declarations
from conclave.language.data.values import make_live
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS, is_environment_file
from conclave.language.model import Model
from conclave.semantics.frontend.library import LOG_LEVELS
from conclave.semantics.frontend.source import CODE_LOCK, FunctionSource, is_foreign, source_of
from conclave.semantics.interpreter.loop_counts import begin_iteration

_UNINSTRUMENTED = nullcontext()
_HOOKS = "%hooks"
"""Placeholder constant that is replaced by ``_Hooks`` after compilation."""


class _Hooks:
    live = staticmethod(make_live)
    turn = staticmethod(begin_iteration)

    @staticmethod
    def print(*values: Any, **keywords: Any) -> None: ...


@dataclass(frozen=True)
class Instrumentation:
    """Replacement code for some functions, whether any function may log, and the names of the sizes of loops."""

    codes: dict[FunctionType, CodeType]
    may_log: bool = False
    loops: frozenset[str] = frozenset()

    def applied(self) -> AbstractContextManager[None]:
        """Return a context in which the functions have the replacement code."""
        if not self.codes and not self.may_log:
            return _UNINSTRUMENTED
        return self._applied()

    @contextmanager
    def _applied(self) -> Iterator[None]:
        logging = sys.modules.get("logging") if self.may_log else None
        with CODE_LOCK:
            originals = [function.__code__ for function in self.codes]
            level = None if logging is None else logging.root.manager.disable
            try:
                for function, code in self.codes.items():
                    function.__code__ = code
                if logging is not None:
                    logging.disable()
                yield
            finally:
                for function, code in zip(self.codes, originals, strict=True):
                    function.__code__ = code
                if logging is not None:
                    logging.disable(level)

    def without_assertions(self, functions: Iterable[FunctionType]) -> Instrumentation:
        """Return a copy that also strips the assertions of ``functions``, except for ``assert False``."""
        stripped = {
            function: _cached_recompile(function, is_method=False, keeps_assertions=False) for function in functions
        }
        return Instrumentation(self.codes | stripped, self.may_log, self.loops)


def instrumentation(model: type[Model], extra: FunctionType | None = None) -> Instrumentation:
    """Return the instrumentation for a model's functions, and for an ``extra`` one such as a property."""
    if extra is not None and _is_covered(extra, model):
        extra = None
    return _instrumentation(ref(model), extra)


def _is_covered(function: FunctionType, model: type[Model]) -> bool:
    """Return whether a function is a method of the model, or a standard election property."""
    is_shared = is_environment_file(function.__code__.co_filename) and function.__closure__ is None
    return is_shared or any(vars(base).get(function.__name__) is function for base in model.__mro__)


@lru_cache(maxsize=256)
def _instrumentation(reference: ref[type[Model]], extra: FunctionType | None) -> Instrumentation:
    """The key is weak, since a bound class of actors holds all the steps that they have taken."""
    model = reference()
    assert model is not None
    if extra is None and str(getattr(sys.modules.get(model.__module__), "__file__", "")).startswith(SHIPPED_DIRS):
        return Instrumentation({})

    codes = {}
    may_log = False
    loops: set[str] = set()
    for function, is_method in user_functions(model, extra).items():
        file = function.__code__.co_filename
        if not file.startswith(SHIPPED_DIRS) and not is_environment_file(file):  # Skipping these saves start-up time.
            with suppress(ModelMistake):  # The compiler reports it if the function is used.
                source = source_of(function)
                may_log |= any(isinstance(node, ast.Attribute) and node.attr in LOG_LEVELS for node in source.nodes)
                whiles = (node for node in source.nodes if isinstance(node, ast.While))
                loops.update(loop_size_name(source.file, node.lineno) for node in whiles)
                if _mutated_names(source, is_method) or any(map(_needs_rewriting, source.nodes)):
                    codes[function] = _cached_recompile(function, is_method=is_method, keeps_assertions=True)
    return Instrumentation(codes, may_log, frozenset(loops))


def user_functions(model: type[Model], extra: FunctionType | None = None) -> dict[FunctionType, bool]:
    """Map each user function that the model's methods may call to whether it is itself such a method."""
    members = [member for cls in model.__mro__ for member in own_members(cls).values()]
    methods = dict.fromkeys(_functions_in(members, methods=True))
    worklist = [*methods, *_functions_in(members)]
    if extra:
        worklist.append(extra)

    seen: dict[FunctionType, bool] = {}
    for function in worklist:  # The list grows during the loop.
        if function in seen or is_foreign(function, model):
            continue
        seen[function] = function in methods

        names = set(names_in(function.__code__))
        cells = []
        for cell in function.__closure__ or ():
            with suppress(ValueError):  # empty cell
                cells.append(cell.cell_contents)
        for value in [*cells, *(global_value(function.__globals__, name) for name in names)]:
            if isinstance(value, ModuleType):
                worklist += _functions_in(vars(value).get(name) for name in names)
            else:
                worklist += _functions_in([value])
    return seen


def _functions_in(values: Iterable[Any], methods: bool = False) -> Iterator[FunctionType]:
    """Yield the functions among ``values`` and in their data classes; with ``methods``, only instance methods."""
    for value in values:
        if isinstance(value, staticmethod | classmethod) and not methods:
            value = value.__func__
        elif isinstance(value, Domain) and not methods:
            yield from _functions_in(
                part.cls for _, part in nested_declarations(value) if isinstance(part, ClassRecord)
            )
        if isinstance(value, property):
            value = value.fget

        if isinstance(value, FunctionType):
            yield value
        elif isinstance(value, type) and not methods and (is_record_class(value) or issubclass(value, Enum)):
            yield from _functions_in(
                member
                for base in value.__mro__
                for member in own_members(base).values()
                if not isinstance(member, type)
            )


def function_that_failed(error: AssertionError, model: type[Model]) -> FunctionType | None:
    """Return the user function that contains the failed assertion, possibly in a nested function."""
    traceback = error.__traceback__
    if traceback is None:
        return None
    while traceback.tb_next is not None:
        traceback = traceback.tb_next

    for function in user_functions(model):
        if function.__code__.co_filename != traceback.tb_frame.f_code.co_filename:
            continue
        with suppress(ModelMistake):
            assertions = (
                node for node in source_of(function).nodes if isinstance(node, ast.Assert) and _may_fail(node)
            )
            if any(node.lineno <= traceback.tb_lineno <= (node.end_lineno or 0) for node in assertions):
                return function
    return None


def _mutated_names(source: FunctionSource, is_method: bool) -> frozenset[str]:
    if is_method:  # ``self`` is the model, which needs no view
        return source.mutated_names - set(source.parameters[:1])
    return source.mutated_names


def _needs_rewriting(node: ast.AST) -> bool:
    return isinstance(node, ast.While) or (isinstance(node, ast.Name) and node.id == "print")


def _may_fail(node: ast.Assert) -> bool:
    return not (isinstance(node.test, ast.Constant) and not node.test.value)


def recompile(
    function: FunctionType,
    is_method: bool,
    keeps_assertions: bool,
    prepare: ast.NodeTransformer | None = None,
    placeholders: Mapping[str, object] | None = None,
) -> CodeType:
    """Return the instrumented code. ``prepare`` rewrites it first, and may insert ``placeholders`` as constants."""
    source = source_of(function)
    original = function.__code__
    is_builtin_print = "print" not in (*source.local_names, *original.co_freevars, *function.__globals__)
    instrumenter = _Instrumenter(source.file, _mutated_names(source, is_method), is_builtin_print, keeps_assertions)
    tree = copy.deepcopy(source.tree)
    tree = instrumenter.visit(tree if prepare is None else prepare.visit(tree))

    # The new code must have the same free variables, so it is compiled inside of a function that has these.
    wrapper = ast.parse(f"def around({', '.join(original.co_freevars)}): pass")
    assert isinstance(wrapper.body[0], ast.FunctionDef)
    if isinstance(tree, ast.FunctionDef):
        tree.name = "%function"  # Otherwise its own name would become a free variable.
        vars(tree)["type_params"] = []  # Otherwise its code would be nested one level deeper.
    wrapper.body[0].body = [tree if isinstance(tree, ast.stmt) else ast.Expr(tree)]

    code = compile(ast.fix_missing_locations(wrapper), source.file, "exec", dont_inherit=True)
    for _ in range(2):  # from the module to the wrapper, and from there to the function
        code = [const for const in code.co_consts if isinstance(const, CodeType)][-1]
    code = insert_hooks(code, {_HOOKS: _Hooks, **(placeholders or {})})
    return code.replace(co_name=original.co_name, co_qualname=original.co_qualname)


_cached_recompile = lru_cache(maxsize=1024)(recompile)


def insert_hooks(code: CodeType, hooks: Mapping[str, object]) -> CodeType:
    constants = []
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            constant = insert_hooks(constant, hooks)
        elif isinstance(constant, str):
            constant = hooks.get(constant, constant)
        constants.append(constant)
    return code.replace(co_consts=tuple(constants))


def _hook(name: str) -> ast.expr:
    return ast.Attribute(ast.Constant(_HOOKS), name, ast.Load())


class _Instrumenter(ast.NodeTransformer):
    def __init__(self, file: str, changed: frozenset[str], silences_print: bool, keeps_assertions: bool) -> None:
        self.file = file
        self.changed = changed
        self.silences_print = silences_print
        self.keeps_assertions = keeps_assertions

    def visit_Name(self, node: ast.Name) -> ast.expr:
        if isinstance(node.ctx, ast.Load) and node.id in self.changed:
            return ast.copy_location(ast.Call(_hook("live"), [node], []), node)
        if node.id == "print" and self.silences_print:
            return ast.copy_location(_hook("print"), node)
        return node

    # A pattern may hold names, but no calls.
    def visit_MatchValue(self, node: ast.pattern) -> ast.pattern:
        return node

    def visit_MatchClass(self, node: ast.pattern) -> ast.pattern:
        return node

    def visit_AugAssign(self, node: ast.AugAssign) -> list[ast.AST]:
        if not isinstance(node.target, ast.Name) or node.target.id not in self.changed:
            return [self.generic_visit(node)]

        # The target of ``+=`` cannot be wrapped in a call, so a statement before it makes the view live.
        read = ast.Expr(self.visit(ast.Name(node.target.id, ast.Load())))
        return [ast.copy_location(read, node), self.generic_visit(node)]

    def visit_Assert(self, node: ast.Assert) -> ast.AST:
        if self.keeps_assertions or not _may_fail(node):
            return self.generic_visit(node)
        return ast.copy_location(ast.Expr(self.visit(node.test)), node)

    def visit_While(self, node: ast.While) -> list[ast.stmt]:
        self.generic_visit(node)
        name = f"%turns{node.lineno}"
        size = ast.Constant(loop_size_name(self.file, node.lineno))
        bump = ast.Call(_hook("turn"), [size, ast.Name(name, ast.Load())], [])
        start = ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], ast.Constant(0)), node)
        count = ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], bump), node)
        node.body.insert(0, count)
        return [start, node]
