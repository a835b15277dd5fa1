"""Sizes that an author leaves open: a queue, bag or link without a capacity, and the range of ``int``.

A bound model always has finite types, so each open size has a value in it. A step that needs more ends in an
``Overflow``, and ``checking/sizing.py`` searches again with more room. Nothing else may depend on an open size.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, TypeVar

from conclave.base.errors import ModelFault, ModelMistake, Position

M = TypeVar("M")

SIZES = "__sizes__"
"""The key under which ``model.parameters`` holds the sizes that were enlarged, so that copies of a model have them."""

INT = "int"
"""The size of ``int``: the numbers from 0 that it holds. One range serves all, so that their types are equal."""
NEGATIVE = "-int"
"""The numbers below 0 that ``int`` holds."""

FIRST = 4
"""The numbers of ``int``, and the room of a queue or bag, in the first search."""
ENDLESS = 1 << 62
"""What an ``Overflow`` needs that knows that no room suffices; its words say why."""
ROOMY = 256
"""The room of queues, bags and links in a model that is only interpreted."""


@dataclass(frozen=True)
class Size:
    """A bound of a type. is_open: whether the author left it out. keyword: how the author would give it, if at all."""

    name: str
    is_open: bool = True
    keyword: str = ""

    @property
    def is_in_state(self) -> bool:
        """Whether a state shows how much of it is taken: so with collections and ``int``, not with a model's own."""
        return bool(self.keyword) or self.name in (INT, NEGATIVE)


class Overflow(ModelFault):
    """A step needs more room than a size allows: ``needed`` at least."""

    def __init__(self, problem: str, size: Size, needed: int, position: Position | None = None) -> None:
        super().__init__(problem, position)
        self.size = size
        self.needed = needed

    def __reduce__(self) -> tuple[Any, ...]:
        return Overflow, (self.problem, self.size, self.needed, self.position)

    def at(self, position: Position | None) -> ModelFault:
        return Overflow(self.problem, self.size, self.needed, position)


def size_of(model: Any, name: str, first: int, keyword: str = "") -> int:
    """The value that an open size has in a model: ``first``, until a step has needed more."""
    value: int = enlarged(model).get(name, first)
    vars(model).setdefault("__open__", {})[Size(name, True, keyword)] = value
    return value


def room_of(model: Any, declaration: Any, keyword: str, given: int | None, first: int = FIRST) -> tuple[Size, int]:
    """The size of a queue, bag or network, and its value. given: what the author has said, if anything."""
    name = next((path for path, one in declarations(type(model)) if one is declaration), type(declaration).__name__)
    if given is not None and name not in enlarged(model):
        return Size(name, False, keyword), given
    return Size(name, True, keyword), size_of(model, name, first, keyword)


def open_sizes(model: Any) -> dict[Size, int]:
    """The open sizes of a model, with the values that they have in it."""
    return dict(vars(model).get("__open__", {}))


def enlarged(model: Any) -> Mapping[str, int]:
    """The sizes that were set for a model, by name."""
    found: Mapping[str, int] = model.parameters.get(SIZES, {})
    return found


def resized(model: M, sizes: Mapping[str, int]) -> M:
    """The same configuration with other sizes; raises ``ModelMistake`` where its types cannot be so large."""
    bound: Any = model
    again = type(model)(**{**bound.parameters, SIZES: {**enlarged(model), **sizes}})
    vars(again)["__given__"] = bound.__given__
    return again


def roomy(model: M) -> M:
    """The same configuration with far more room than runs need that are made one by one. It is not to be compiled."""
    sizes = open_sizes(model)
    for bits in (20, 14, 10, 8, 6, 4) if sizes else ():  # several numbers may have to fit into one message
        more = {size.name: max(value, ROOMY) for size, value in sizes.items() if size.keyword}
        more |= {size.name: max(value, 1 << bits) for size, value in sizes.items() if size.name in (INT, NEGATIVE)}
        with suppress(ModelMistake):
            return resized(model, more)
    return model


def sizes_in_words(model: Any) -> list[str]:
    """The open sizes as one would write them: "net capacity=4", "int as Range(0, 16)"."""
    sizes = open_sizes(model)
    return [
        f"int as Range({-sizes[Size(NEGATIVE)]}, {value})"
        if size.name == INT
        else f"{size.name} {size.keyword}={value}"
        if size.keyword
        else f"{size.name}={value}"
        for size, value in sizes.items()
        if size.name != NEGATIVE
    ]


def declarations(model: Any) -> Iterator[tuple[str, Any]]:
    """The declarations of the variables of a class, and those inside of them, each with a name for its place."""
    for name, declaration in getattr(model, "declared_variables", {}).items():
        yield from parts_of(declaration, name)


def parts_of(declaration: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """A declaration and those inside of it. Collections inside of one another get different names."""
    yield path, declaration
    inside = f"{path}[]" if hasattr(declaration, "capacity") or hasattr(declaration, "most") else path
    for value in vars(declaration).values():
        named = value if isinstance(value, dict) else dict(enumerate(value)) if isinstance(value, tuple | list) else {}
        for key, part in (named or {0: value}).items():
            if hasattr(type(part), "resolve"):
                yield from parts_of(part, f"{inside}.{key}" if isinstance(key, str) else inside)
