"""Reads the docstring of a public name, and the members of a class.

A docstring has a summary, further paragraphs, a paragraph with a line ``name: meaning`` for each argument, and last an
example. ``Example::`` announces a script, and ``Example, in a model::`` a part of the body of a class. The docstring
of a value or an attribute is the string that follows its assignment, which only the source has.
"""

import ast
import inspect
import re
import sys
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from itertools import pairwise

_EXAMPLE = re.compile(r"\n\nExample(, in a model)?::\n\n")
_ARGUMENT = re.compile(r"^(\w+(?:, \w+)*): ", re.M)


@dataclass(frozen=True)
class Docstring:
    """paragraphs: as Markdown, beginning with the summary. explained: the names of its lines ``name: meaning``."""

    paragraphs: list[str]
    explained: list[str]
    example: str
    is_in_model: bool


@dataclass(frozen=True)
class Member:
    """A definition in a class or a module. ``usage`` is its name, with the parameters of a method."""

    name: str
    usage: str
    doc: str
    is_method: bool = False


def parse_docstring(doc: str) -> Docstring:
    prose, *rest = _EXAMPLE.split(doc, maxsplit=1)
    in_model, example = rest or (None, "")
    blocks = prose.split("\n\n")
    lists = [block for block in blocks[1:] if _ARGUMENT.match(block)]
    explained = [name for block in lists for names in _ARGUMENT.findall(block) for name in names.split(", ")]
    paragraphs = [_markdown(_as_list(block) if block in lists else block) for block in blocks]
    return Docstring(paragraphs, explained, textwrap.dedent(example), bool(in_model))


def _as_list(arguments: str) -> str:
    return _ARGUMENT.sub(lambda names: f"- `{names[1].replace(', ', '`, `')}`: ", arguments)


def _markdown(block: str) -> str:
    """Return a paragraph as one line, or a list with a line for each item."""
    items = re.split(r"^[-*] ", block.replace("``", "`"), flags=re.M)
    return "\n- ".join(" ".join(item.split()) for item in items).strip()


def value_docstring(module: str, name: str) -> str:
    return next((one.doc for one in _definitions(_statements(module)) if one.name == name), "")


def members_of(cls: type) -> list[Member]:
    """Return the public methods and attributes in the body of a class, with those that only type checkers see."""
    classes = (node for node in _statements(cls.__module__) if isinstance(node, ast.ClassDef))
    body = next(node.body for node in classes if node.name == cls.__name__)
    members = {one.name: one for one in _definitions(body) if not one.name.startswith("_")}  # the last overload
    return list(members.values())


@cache
def _statements(module: str) -> list[ast.stmt]:
    return ast.parse(inspect.getsource(sys.modules[module])).body


def _definitions(body: list[ast.stmt]) -> Iterator[Member]:
    for node, following in pairwise([*body, ast.Pass()]):
        match node:
            case ast.If():
                yield from _definitions(node.body)
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                yield Member(node.name, _usage(node), ast.get_docstring(node) or "", is_method=True)
            case ast.Assign(targets=[ast.Name(name)]) | ast.AnnAssign(target=ast.Name(name)):
                yield Member(name, name, _text_of(following))


def _text_of(statement: ast.stmt) -> str:
    match statement:
        case ast.Expr(ast.Constant(str(text))):
            return inspect.cleandoc(text)
    return ""


def _usage(method: ast.FunctionDef | ast.AsyncFunctionDef) -> str:
    if "property" in map(ast.unparse, method.decorator_list):
        return method.name
    for node in ast.walk(method.args):
        if isinstance(node, ast.arg):
            node.annotation = None
    parameters = re.sub(r"^(self|cls)\b(, )?", "", ast.unparse(method.args))
    prefix = "async " if isinstance(method, ast.AsyncFunctionDef) else ""
    return f"{prefix}{method.name}({parameters})"
