"""The syntax tree of a model while it is being rewritten."""

import ast
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import cached_property, wraps
from random import Random
from typing import Any

from tests.laws.question import Question

CLOCK_PARAMETERS = {"latency", "slow_links", "longest_stall", "resolution", "early_timeouts", "leader_within"}


class Draft:
    def __init__(self, question: Question) -> None:
        self.module = ast.parse(question.source)
        self.model = [node for node in self.module.body if isinstance(node, ast.ClassDef)][-1]
        self.parameters = dict(question.parameters)
        self.random = Random(str(question))

    @property
    def methods(self) -> list[ast.FunctionDef]:
        return [node for node in self.model.body if isinstance(node, ast.FunctionDef)]

    @property
    def declarations(self) -> dict[str, ast.Assign]:
        return {ast.unparse(node.targets[0]): node for node in self.model.body if isinstance(node, ast.Assign)}

    @property
    def durations(self) -> list[ast.keyword]:
        return [word for call in calls(self.model, "timeout") for word in call.keywords if word.arg == "after"]

    @property
    def node_type(self) -> str:
        return "Node" if "Node" in self.declarations else f"{ast.unparse(self.model.bases[-1])}.Node"

    @cached_property
    def meaningful_names(self) -> set[str]:
        """The names to which the manual gives a meaning.

        They are those of the base classes and of the clock, those of properties, and ``slips`` for a fault ``slip``.
        """
        imported: dict[str, Any] = {}
        exec("\n".join(ast.unparse(node) for node in find(self.module, ast.ImportFrom)), imported)
        names = {name for base in self.model.bases for name in dir(imported[ast.unparse(base)])}
        for method in self.methods:
            marks = {node.id for mark in method.decorator_list for node in find(mark, ast.Name)}
            if "fault" in marks:
                names |= {method.name, f"{method.name}s", f"{method.name}es"}
            elif marks and not marks & {"rule", "timeout", "receive"}:
                names.add(method.name)
        return names | CLOCK_PARAMETERS | {"Node"} | {name for name in self.declarations if name.startswith("__")}

    def uses(self, name: str) -> list[ast.Name | ast.Attribute]:
        """Where the source refers to a member of the model: by its bare name in the class, or as an attribute."""
        in_class = [node for node in self.model.body if not isinstance(node, ast.FunctionDef)]
        in_class += [mark for method in self.methods for mark in method.decorator_list]
        bare = [node for part in in_class for node in find(part, ast.Name) if node.id == name]

        owners = ("self", "m", "before", "after", self.model.name)
        attributes = (node for node in find(self.module, ast.Attribute) if node.attr == name)
        return bare + [node for node in attributes if ast.unparse(node.value) in owners]

    def substitute(self, old: ast.AST, *new: ast.AST) -> None:
        """Replace an expression by another, or a statement by any number."""
        for parent in ast.walk(self.module):
            for field, value in ast.iter_fields(parent):
                if value is old:
                    setattr(parent, field, *new)
                    return
                if isinstance(value, list) and old in value:
                    place = value.index(old)
                    value[place : place + 1] = new
                    return

    def add_to_module(self, text: str) -> None:
        self.module.body.insert(self.module.body.index(self.model), statement(text))

    def add_first(self, text: str) -> None:
        self.model.body.insert(1 if ast.get_docstring(self.model) else 0, statement(text))

    def add_last(self, text: str) -> None:
        self.model.body.append(statement(text))


def rewriting(edit: Callable[..., None]) -> Callable[..., Question]:
    """Turn a function that edits a draft into one from a question to a question."""

    @wraps(edit)
    def rewrite(question: Question, *arguments: Any) -> Question:
        draft = Draft(question)
        edit(draft, *arguments)
        return replace(question, source=ast.unparse(draft.module), parameters=tuple(draft.parameters.items()))

    return rewrite


def statement(text: str) -> ast.stmt:
    return ast.parse(text).body[0]


def expression(text: str) -> ast.expr:
    return ast.parse(text, mode="eval").body


def find(tree: ast.AST, kind: Any) -> list[Any]:
    return [node for node in ast.walk(tree) if isinstance(node, kind)]


def is_call(node: ast.AST, *names: str) -> bool:
    return isinstance(node, ast.Call) and ast.unparse(node.func) in names


def calls(tree: ast.AST, *names: str) -> list[ast.Call]:
    return [node for node in ast.walk(tree) if is_call(node, *names)]


def numbers(*trees: ast.AST) -> Iterator[ast.Constant]:
    return (node for tree in trees for node in find(tree, ast.Constant) if type(node.value) is int)
