"""Which Python a model may use: every construct outside of it is refused with its place and a remedy."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from conclave.base.errors import ModelMistake
from conclave.frontend.source import FunctionSource

_GENERATORS = ("any", "all", "sum", "min", "max", "set", "frozenset")

_REFUSED: dict[type[ast.AST], tuple[str, str]] = {
    ast.While: ("a while loop", "loop over a finite domain: for j in self.Node: ..."),
    ast.Try: ("try", "test the condition with if before; a mistake in a model should stop the check"),
    ast.TryStar: ("try", "test the condition with if before; a mistake in a model should stop the check"),
    ast.Raise: ("raise", "disable the step with when(...), or state the condition as an @invariant"),
    ast.With: ("with", "rules have no resources: remove it"),
    ast.Lambda: ("a lambda", "write a helper method"),
    ast.ListComp: (
        "a list comprehension",
        "use any, all, sum, min or max over a generator, or a set: {j for j in ...}",
    ),
    ast.DictComp: ("a dict comprehension", "assign element by element in a for loop"),
    ast.Dict: ("a dict", "use a Record or a Map"),
    ast.List: ("a list", "use a tuple for constants, a Set, Bag or Fifo for collections"),
    ast.JoinedStr: ("an f-string", "rules do not compute text: remove it"),
    ast.Await: ("await", "a rule is one atomic step: make two rules of it"),
    ast.Yield: ("yield", "a rule is one atomic step: make two rules of it"),
    ast.YieldFrom: ("yield from", "a rule is one atomic step: make two rules of it"),
    ast.AsyncFunctionDef: ("async", "a rule is one atomic step: make two rules of it"),
    ast.AsyncFor: ("async", "remove it"),
    ast.AsyncWith: ("async", "remove it"),
    ast.Global: ("global", "keep state in variables of the model"),
    ast.Nonlocal: ("nonlocal", "keep state in variables of the model"),
    ast.Import: ("an import", "import at the top of the file"),
    ast.ImportFrom: ("an import", "import at the top of the file"),
    ast.NamedExpr: (":=", "assign on a line of its own"),
    ast.Starred: ("*", "write the elements one by one"),
    ast.Match: ("match", "use if / elif / else"),
    ast.FunctionDef: ("a function inside a function", "write a helper method"),
    ast.ClassDef: ("a class inside a function", "define it at the top of the file"),
}

_JUDGED = frozenset(
    (
        ast.BinOp,
        ast.AugAssign,
        ast.Constant,
        ast.Assign,
        ast.For,
        ast.comprehension,
        ast.Call,
        ast.Attribute,
        ast.GeneratorExp,
        ast.SetComp,
        ast.Slice,
        ast.Assert,
        ast.Delete,
    )
)
"""Constructs of which some are refused: see ``_judge``."""

_BINARY = (ast.Add, ast.Sub, ast.Mult, ast.FloorDiv, ast.Mod, ast.BitOr, ast.BitAnd, ast.BitXor, ast.LShift, ast.RShift)


def constructs_refused(source: FunctionSource) -> Iterator[ModelMistake]:
    """Every construct in the parameters and the body of a function that the language does not have."""
    arguments = source.tree.args
    if arguments.vararg or arguments.kwarg or arguments.kwonlyargs or arguments.defaults:
        yield ModelMistake(
            f"{source.name} has optional, keyword-only or collected parameters",
            "give a method of a model plain parameters only",
            source.position(source.tree),
        )
    if not any(map(_judge, source.nodes)):
        return
    for statement in source.body:
        if isinstance(statement, ast.Raise) and "NotImplementedError" in ast.unparse(statement):
            yield ModelMistake(
                f"{source.name} is not written yet: {source.function.__qualname__} leaves it to the model",
                f"write def {source.name}({', '.join(source.parameters)}): ... in the model",
                source.position(source.tree),
            )
            return
        yield from _walk(statement, source)


def _walk(node: ast.AST, source: FunctionSource) -> Iterator[ModelMistake]:
    found = _judge(node)
    if found is not None:
        what, remedy = found
        yield ModelMistake(f"{what} is not part of the language of models", remedy, source.position(node))
        return
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
        return  # a docstring, or an ellipsis
    for field, value in ast.iter_fields(node):
        if field == "annotation" or (field == "msg" and isinstance(node, ast.Assert)):
            continue
        for child in value if isinstance(value, list) else (value,):
            if isinstance(child, ast.AST):
                yield from _walk(child, source)


def _judge(node: ast.AST) -> tuple[str, str] | None:
    """What is wrong with this node itself, and the remedy; None if nothing is."""
    refused = _REFUSED.get(type(node))
    if refused is not None or type(node) not in _JUDGED:
        return refused
    if isinstance(node, ast.BinOp | ast.AugAssign) and not isinstance(node.op, _BINARY):
        if isinstance(node.op, ast.Div):
            return "/", "use // (whole numbers only)"
        return f"the operator {type(node.op).__name__}", "use + - * // % & | ^ << >> on numbers, | & - ^ on sets"
    if isinstance(node, ast.Constant) and isinstance(node.value, float | complex | bytes):
        return f"{node.value!r}", "use whole numbers within declared ranges"
    if isinstance(node, ast.Assign) and len(node.targets) > 1:
        return "a chained assignment", "assign on two lines"
    if isinstance(node, ast.For) and not isinstance(node.target, ast.Name):
        return "a loop over pairs", "loop over one name, and nest loops for several"
    if isinstance(node, ast.comprehension):
        if node.is_async:
            return "async", "remove it"
        if not isinstance(node.target, ast.Name):
            return "a generator over pairs", "use one name for each for"
    if isinstance(node, ast.Attribute):
        return _judge_attribute(node)
    if isinstance(node, ast.GeneratorExp | ast.SetComp) and any(map(_is_super, _inside(node))):
        return "super() inside a generator, where Python does not know the model,", "call it in a method of its own"
    if isinstance(node, ast.Slice) and node.step is not None:
        return "a slice with a step", "loop over the elements"
    if isinstance(node, ast.Call):
        return _judge_call(node)
    if isinstance(node, ast.Delete) and not all(isinstance(target, ast.Subscript) for target in node.targets):
        return "del of something other than an element of a queue", "assign another value, or use discard or clear"
    if isinstance(node, ast.Assert):
        return _judge_assertion(node)
    return None


def _judge_attribute(node: ast.Attribute) -> tuple[str, str] | None:
    if isinstance(node.ctx, ast.Store) and _is_super(node.value):
        return "an assignment through super()", f"write self.{node.attr}"
    if node.attr.startswith("__") and not node.attr.endswith("__"):
        return f"{node.attr}, a name that Python changes in each class,", f"write one underscore: {node.attr[1:]}"
    return None


def _is_super(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "super"


def _inside(generator: ast.GeneratorExp | ast.SetComp) -> Iterator[ast.AST]:
    """What Python executes in a function of its own: all but what the first loop is over."""
    first = generator.generators[0].iter
    outside = set(ast.walk(first))
    return (node for node in ast.walk(generator) if node not in outside)


def _judge_assertion(node: ast.Assert) -> tuple[str, str] | None:
    """Its words are for people: Python makes them where it fails, and the compiler never looks at them."""
    if not __debug__:
        return "assert under python -O, which skips it,", "run Python without -O, and without PYTHONOPTIMIZE"
    if node.msg is not None and any(isinstance(part, ast.Call) for part in ast.walk(node.msg)):
        return "a call in the words of an assertion", 'name values only: assert self.x < 3, f"x is {self.x}"'
    return None


def _judge_call(node: ast.Call) -> tuple[str, str] | None:
    if any(keyword.arg is None for keyword in node.keywords):
        return "**", "write the arguments one by one"
    generators = [arg for arg in node.args if isinstance(arg, ast.GeneratorExp)]
    if generators and not (isinstance(node.func, ast.Name) and node.func.id in _GENERATORS):
        return "a generator outside of any, all, sum, min and max", "wrap it in one of these"
    return None
