"""Decides whether a method that nothing calls is a misspelling of one that Conclave or a base class would call."""

import ast
import difflib
import inspect
from collections.abc import Mapping
from functools import lru_cache

from conclave.base.syntax import statements_in

_LIKE_A_HOOK = 0.8
_LIKE_A_METHOD = 0.88
"""Of the many inherited methods, some resemble any helper, so only a slip of about one letter counts."""
_NAMING: dict[type, str] = {ast.Attribute: "attr", ast.Name: "id", ast.Constant: "value"}


def mentioned_in_file(file: str) -> frozenset[object]:
    """Return the attributes, names and constants that the code of a file mentions."""
    return _mentioned_in_tree(statements_in(file)[0])


@lru_cache(maxsize=32)
def _mentioned_in_tree(module: ast.AST) -> frozenset[object]:
    return frozenset(getattr(node, _NAMING[type(node)]) for node in ast.walk(module) if type(node) in _NAMING)


def differs_in_style(name: str, other: str) -> bool:
    """Return whether two names differ only in case and inner underscores, as ``leaderOf`` and ``leader_of`` do."""
    return name != other and not name.startswith("_") and _letters(name) == _letters(other)


def intended_method(
    name: str, method: object, hooks: Mapping[str, object], inherited: Mapping[str, object]
) -> str | None:
    """Return the missing hook or the inherited method that has nearly this name, and as many parameters."""
    if name[-1].isdigit() or not inspect.isfunction(method):  # a numbered variant is kept aside on purpose
        return None
    count = method.__code__.co_argcount
    for members, cutoff in ((hooks, _LIKE_A_HOOK), (inherited, _LIKE_A_METHOD)):
        fitting = [key for key, member in members.items() if _parameter_count(member) == count]
        for match in difflib.get_close_matches(name.lower(), fitting, n=1, cutoff=cutoff):
            return match
    return None


def _parameter_count(member: object) -> int | None:
    return inspect.unwrap(member).__code__.co_argcount if inspect.isfunction(member) else None


def _letters(name: str) -> str:
    return name.replace("_", "").lower()
