"""Generates mutants of a model. Each mutant imitates a typical mistake by changing one place in the source.

Only rules are mutated. Mutating a property would not show whether the properties catch mistakes.
"""

import ast
import linecache
import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stdout
from dataclasses import dataclass, replace
from importlib import import_module
from itertools import accumulate
from pathlib import Path
from types import FunctionType, ModuleType

from conclave.base.errors import Position, UsageError
from conclave.base.syntax import first_line
from conclave.language.classes.bytecode import calls_base, is_user_class
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.loading.model_files import identifiers_in
from conclave.loading.sibling_modules import package_of, sibling_imports

_PLAIN = "conclave.models.plain."

_OBSERVER_METHODS = {name for name, value in vars(Election).items() if callable(value)}
_OBSERVER_METHODS |= {"is_alive", "check_parameters"}
"""Methods that properties call or that no step runs. They are never mutated."""


Mutation = tuple[ast.stmt | ast.expr, str, str]
"""A node, the description of its mutation, and the text that replaces it."""


_COMPARISONS: dict[type[ast.cmpop], tuple[tuple[str, ast.cmpop], ...]] = {
    ast.Eq: (("a comparison is turned", ast.NotEq()),),
    ast.NotEq: (("a comparison is turned", ast.Eq()),),
    ast.Is: (("a comparison is turned", ast.IsNot()),),
    ast.IsNot: (("a comparison is turned", ast.Is()),),
    ast.In: (("a comparison is turned", ast.NotIn()),),
    ast.NotIn: (("a comparison is turned", ast.In()),),
    ast.Lt: (("a comparison is turned", ast.Gt()), ("a comparison is off by one", ast.LtE())),
    ast.Gt: (("a comparison is turned", ast.Lt()), ("a comparison is off by one", ast.GtE())),
    ast.LtE: (("a comparison is turned", ast.GtE()), ("a comparison is off by one", ast.Lt())),
    ast.GtE: (("a comparison is turned", ast.LtE()), ("a comparison is off by one", ast.Gt())),
}

_OPPOSITES = {"min": "max", "max": "min", "any": "all", "all": "any"}


_PRECEDENCE: tuple[type[ast.expr], ...] = (ast.IfExp, ast.BoolOp, ast.Compare, ast.BinOp, ast.UnaryOp)
"""Kinds of operators in order of increasing precedence."""


@dataclass(frozen=True)
class Mutant:
    """A model in whose file the bytes ``start:end`` are replaced by ``text``. ``kind`` describes the mutation.

    heir: the file of the model's class, if ``file`` is that of its plain form.
    """

    file: Path
    class_name: str
    kind: str
    start: int
    end: int
    text: str
    heir: Path | None = None

    @property
    def position(self) -> Position:
        before = self.file.read_bytes()[: self.start]
        return Position(str(self.file), before.count(b"\n") + 1, self.start - before.rfind(b"\n"))

    @property
    def source(self) -> str:
        source = self.file.read_bytes()
        return (source[: self.start] + self.text.encode() + source[self.end :]).decode()

    @property
    def lines(self) -> tuple[str, str]:
        """The affected line before and after the mutation."""
        index = self.position.line - 1
        return self.file.read_text().splitlines()[index].strip(), self.source.splitlines()[index].strip()

    @property
    def statement(self) -> list[tuple[str, int]]:
        """The lines of the innermost statement around the mutation; for a decorator, those of its function."""
        line = self.position.line
        nodes = (node for node in ast.walk(ast.parse(self.file.read_bytes())) if isinstance(node, ast.stmt))
        spans = (range(first_line(node), (node.end_lineno or 0) + 1) for node in nodes)
        return [(str(self.file), k) for k in min((span for span in spans if line in span), key=len)]

    def load(self) -> type[Model]:
        """Execute the mutated file and return the model's class. Exceptions of the file propagate."""
        tag = f"mutant_{self.start}_{abs(hash(self))}"
        module = _execute(self.file, self.source, tag, f"with a mistake in line {self.position.line}")
        if self.heir is not None:
            with _imported_as(f"{_PLAIN}{self.file.stem}", module):
                module = _execute(self.heir, self.heir.read_text(), f"{tag}_heir", "with a mistake in its base")
        model_class: type[Model] = getattr(module, self.class_name)
        return model_class


def _execute(path: Path, source: str, tag: str, remark: str) -> ModuleType:
    package, home = package_of(path)
    name = f"{package}.{tag}".lstrip(".")
    file = f"<{path.name} {remark}: {name}>"
    # The compiler reads the source of methods, and this source is in no file.
    linecache.cache[file] = (len(source), None, source.splitlines(keepends=True), file)

    module = sys.modules[name] = ModuleType(name)
    module.__file__ = str(path)
    module.__package__ = package
    with sibling_imports(path.parent, home), redirect_stdout(sys.stderr):
        exec(compile(source, file, "exec", dont_inherit=True), module.__dict__)
    return module


@contextmanager
def _imported_as(name: str, module: ModuleType) -> Iterator[None]:
    original = import_module(name)
    sys.modules[name] = module
    try:
        yield
    finally:
        sys.modules[name] = original


def mutants_of(model: type[Model]) -> list[Mutant]:
    """Return the mutants of a model's rules in source order, including rules of base classes in the same file.

    A shipped model also has those of the plain form that it derives from. Raise ``UsageError`` if the class is not
    defined in a file.
    """
    file = Path(getattr(sys.modules.get(model.__module__), "__file__", None) or "")
    if not file.is_file():
        raise UsageError(f"{model.__name__} is not defined in a file: mutants are changes in the source of a model")

    targets = _step_only_functions(model)
    mutants = []
    for base in model.__mro__[1:]:
        if base.__module__.startswith(_PLAIN) and not is_user_class(model):
            inherited = {name for name in targets if _runs_definition_of(model, base, name)}
            mutants += [replace(mutant, heir=file) for mutant in _mutants_in(model, base.__module__, inherited)]
    return mutants + _mutants_in(model, model.__module__, targets)


def _runs_definition_of(model: type[Model], base: type, name: str) -> bool:
    if name in vars(base) and getattr(model, name) is vars(base)[name]:
        return True
    heirs = model.__mro__[: model.__mro__.index(base)]
    return all(calls_base(vars(heir)[name], name) for heir in heirs if name in vars(heir))


def _is_borrowed(model: type[Model], module: str, method: ast.FunctionDef) -> bool:
    """Return whether the model takes a method from its plain form, in place of the one that ``module`` defines."""
    return not module.startswith(_PLAIN) and getattr(getattr(model, method.name), "__module__", "").startswith(_PLAIN)


def _mutants_in(model: type[Model], module: str, targets: set[str]) -> list[Mutant]:
    file = Path(sys.modules[module].__file__ or "")
    source = file.read_bytes()
    starts = list(accumulate(map(len, source.splitlines(keepends=True)), initial=0))
    tree = ast.parse(source)
    functions = _functions(model, module, tree)
    mutable = [function for name, definitions in functions.items() if name in targets for function in definitions]
    if not is_user_class(model):
        mutable = [
            function for function in mutable if function in tree.body or not _is_borrowed(model, module, function)
        ]

    mutants = []
    for function in mutable:
        for node, kind, text in mutations_in(function):
            assert node.end_lineno is not None and node.end_col_offset is not None
            start = starts[node.lineno - 1] + node.col_offset
            end = starts[node.end_lineno - 1] + node.end_col_offset
            is_parenthesized = source[start - 1 : start] + source[end : end + 1] == b"()"
            if is_parenthesized and text.startswith("("):
                text = text[1:-1]
            mutants.append(Mutant(file, class_name=model.__name__, kind=kind, start=start, end=end, text=text))

    return sorted(dict.fromkeys(mutants), key=lambda mutant: (mutant.start, mutant.end))


Functions = dict[str, list[ast.FunctionDef]]


def _functions(model: type[Model], module: str, tree: ast.Module) -> Functions:
    """Return a module's top-level functions and the methods that it contributes to ``model``."""
    functions: Functions = {}
    for body in (tree.body, *_class_bodies(model, module, tree)):
        for node in body:
            if isinstance(node, ast.FunctionDef):
                functions.setdefault(node.name, []).append(node)
    return functions


def _class_bodies(model: type[Model], module: str, tree: ast.Module) -> list[list[ast.stmt]]:
    names = {base.__name__ for base in model.__mro__ if base.__module__ == module}
    return [node.body for node in tree.body if isinstance(node, ast.ClassDef) and node.name in names]


def _step_only_functions(model: type[Model]) -> set[str]:
    """Return the names of the functions, in any file, that rules call but declarations and properties do not."""
    functions: Functions = {}
    declared: list[ast.stmt] = []
    for module in dict.fromkeys(base.__module__ for base in model.__mro__ if base not in Model.__mro__):
        tree = ast.parse(Path(sys.modules[module].__file__ or "").read_bytes())
        for name, definitions in _functions(model, module, tree).items():
            functions.setdefault(name, []).extend(definitions)
        for body in _class_bodies(model, module, tree):
            declared += [node for node in body if not _defines_method(model, node)]

    observers = {*_OBSERVER_METHODS, *model.invariant_names, *model.temporal_names, *identifiers_in(declared)}
    return _call_closure(functions, {*model.rule_names}) - _call_closure(functions, observers)


def _defines_method(model: type[Model], node: ast.stmt) -> bool:
    match node:
        case ast.Assign(targets=[ast.Name(id=name)], value=ast.Attribute(attr=borrowed)):
            return name == borrowed and isinstance(getattr(model, name, None), FunctionType)
    return isinstance(node, ast.FunctionDef)


def _call_closure(functions: Functions, names: set[str]) -> set[str]:
    """Return the functions in ``names`` and all that they call transitively."""
    reached: set[str] = set()
    while names := (names & functions.keys()) - reached:
        reached |= names
        names = identifiers_in(
            statement for name in names for function in functions[name] for statement in function.body
        )
    return reached


# Mutation operators.


def mutations_in(function: ast.FunctionDef) -> Iterator[Mutation]:
    for decorator in function.decorator_list:
        if isinstance(decorator, ast.Call) and ast.unparse(decorator.func).endswith("timeout"):
            yield from _mutate_timeout({keyword.arg: keyword.value for keyword in decorator.keywords})
    for outer in (node for statement in function.body for node in ast.walk(statement)):
        if isinstance(outer, ast.stmt):
            yield from _mutate_statement(outer)
        for node in (child for child in ast.iter_child_nodes(outer) if isinstance(child, ast.expr)):
            for kind, mutated in _mutate_expression(node):
                text = ast.unparse(mutated)
                if _needs_parentheses(mutated, outer):
                    text = f"({text})"
                yield node, kind, text


def _mutate_timeout(arguments: dict[str | None, ast.expr]) -> Iterator[Mutation]:
    if "after" not in arguments:
        return
    after = arguments["after"]
    duration = after.body if isinstance(after, ast.Lambda) else after
    ends = duration.elts if isinstance(duration, ast.Tuple | ast.List) else [duration]
    for kind, operator in (("a duration is doubled", ast.Mult()), ("a duration is halved", ast.FloorDiv())):
        texts = [ast.unparse(ast.BinOp(end, operator, ast.Constant(2))) for end in ends]
        yield duration, kind, texts[0] if len(ends) == 1 else f"({', '.join(texts)})"
    if len(ends) > 1:
        yield duration, "a range of durations is its shortest", ast.unparse(ends[0])


def _needs_parentheses(inner: ast.AST, outer: ast.AST) -> bool:
    kinds = (type(inner), type(outer))
    return all(kind in _PRECEDENCE for kind in kinds) and _PRECEDENCE.index(kinds[0]) <= _PRECEDENCE.index(kinds[1])


def _mutate_statement(node: ast.stmt) -> Iterator[Mutation]:
    match node:
        case ast.Expr(ast.Call(ast.Name("when"))):
            yield node, "a guard is dropped", "pass"
        case ast.Expr(ast.Call(ast.Name("restart_timer"))):
            yield node, "a timer is not restarted", "pass"
        case ast.Expr(ast.Call(ast.Attribute(attr="send") | ast.Attribute(ast.Attribute(), "broadcast"))):
            yield node, "a message is not sent", "pass"
            yield node, "a message is sent twice", f"{ast.unparse(node)}; {ast.unparse(node)}"
        case ast.Expr(ast.Call()):
            yield node, "a call is dropped", "pass"
        case ast.Assign([ast.Attribute() | ast.Subscript() | ast.Tuple()]) | ast.AugAssign():
            yield node, "a variable is not set", "pass"


def _mutate_expression(node: ast.expr) -> Iterator[tuple[str, ast.expr]]:
    match node:
        case ast.Compare(left, [operator], right):
            for kind, second in _COMPARISONS[type(operator)]:
                yield kind, ast.Compare(left, [second], right)
        case ast.BoolOp(operator, values):
            if isinstance(operator, ast.And):
                yield "and is or", ast.BoolOp(ast.Or(), values)
            else:
                yield "or is and", ast.BoolOp(ast.And(), values)
            for k in range(len(values)):
                rest = [*values[:k], *values[k + 1 :]]
                yield "a condition is dropped", ast.BoolOp(operator, rest) if len(rest) > 1 else rest[0]
        case ast.UnaryOp(ast.Not(), operand):
            yield "not is dropped", operand
        case ast.BinOp(left, ast.Add() | ast.Sub() as operator, right):
            inverse = ast.Sub() if isinstance(operator, ast.Add) else ast.Add()
            yield "plus and minus are mixed up", ast.BinOp(left, inverse, right)
        case ast.Call(ast.Name(name), arguments, keywords) if name in _OPPOSITES:
            yield f"{name} is {_OPPOSITES[name]}", ast.Call(ast.Name(_OPPOSITES[name]), arguments, keywords)
        case ast.Call(ast.Attribute(attr=name), [ast.Name() as a, ast.Name() as b, *others]) if (
            a.id != b.id and name != "broadcast"
        ):
            swapped = ast.Call(node.func, [b, a, *others], node.keywords)
            kind = "the wrong peer" if name == "send" else "two arguments are mixed up"
            yield kind, swapped
