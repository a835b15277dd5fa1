"""Structs of the kernel language: fields of 64 bits that kernels and Python know by the same names.

A struct is declared once, as a class with a type for each field: a number, an array, another struct, or ``Structs`` of
these one behind the other; all but numbers are kept as addresses. Kernels write ``shard.states``, and so does Python,
of memory that it has described: ``Shard(memory).states``.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar, Generic, Self, TypeVar

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

_LINE = 8  # words of a line of the cache


@dataclass(frozen=True)
class Field:
    """place: in words. kind: its type, as it is written. count: of numbers that stand there themselves, or 0."""

    place: int
    kind: str
    count: int = 0

    def __get__(self, struct: Struct | None, owner: type[Struct]) -> Any:
        if struct is None:
            return self
        if self.count:
            return struct.memory[self.place : self.place + self.count]
        return int(struct.memory[self.place]) & (_WORD if self.kind == "Word" else -1)

    def __set__(self, struct: Struct, value: Any) -> None:
        struct.memory[self.place] = (as_number(value) + _SIGN & _WORD) - _SIGN


@dataclass(frozen=True)
class _Placed:
    count: int = 0
    has_line: bool = False


def inside(count: int) -> Any:
    """For an array that is no address: so many numbers stand in the struct itself."""
    return _Placed(count)


def on_a_line() -> Any:
    """For a number that many threads write: it has a line of the cache to itself."""
    return _Placed(has_line=True)


class Struct:
    """A struct at an address. One that is derived from another has the fields of that first, and may stand for it."""

    fields: ClassVar[dict[str, Field]] = {}
    size: ClassVar[int] = 0
    """How many numbers it takes."""
    bytes: ClassVar[int] = 0
    memory: Any
    address: int

    def __init_subclass__(cls, lines: bool = False) -> None:
        """lines: it takes whole lines of the cache."""
        cls.fields, place = dict(cls.fields), cls.size
        for name, kind in cls.__annotations__.items():
            placed = cls.__dict__.get(name, _Placed())
            place = _next_line(place) if placed.has_line else place
            cls.fields[name] = Field(place, kind, placed.count)
            setattr(cls, name, cls.fields[name])
            place = _next_line(place + 1) if placed.has_line else place + max(1, placed.count)
        cls.size = _next_line(place) if lines else place
        cls.bytes = 8 * cls.size
        if cls.__name__ in structs:
            raise TypeError(f"there are two structs {cls.__name__}, and kernels know them by their names")
        structs[cls.__name__] = cls

    @classmethod
    def new(cls, **values: Any) -> Self:
        """A struct with memory of its own."""
        import numpy as np

        made = cls(np.zeros(cls.size, np.int64))
        made.set(**values)
        return made

    def __init__(self, memory: NDArray[np.int64] | int) -> None:
        """memory: ``size`` numbers; in kernels an address."""
        self.__dict__.update(memory=memory, address=as_number(memory))

    def __int__(self) -> int:
        return self.address

    def __setattr__(self, name: str, value: Any) -> None:
        if name not in self.fields:
            raise AttributeError(f"{type(self).__name__} has no field {name}")
        super().__setattr__(name, value)

    def copy(self) -> Self:
        """The same in memory of its own."""
        return type(self)(self.memory.copy())

    def set(self, **values: Any) -> None:
        """Write fields; arrays stand for their addresses."""
        for name, value in values.items():
            setattr(self, name, value)


_SIGN = 1 << 63
_WORD = (1 << 64) - 1

structs: dict[str, type[Struct]] = {}
"""All structs by name."""

S = TypeVar("S", bound=Struct)


class Structs(Generic[S]):
    """Structs one behind the other."""

    def __getitem__(self, place: int) -> S:
        raise NotImplementedError


def as_number(value: Any) -> int:
    """What a kernel is given for a value: the address of an array or of a struct, or the number that it is."""
    if isinstance(value, (int, Struct)):
        return int(value)
    array = getattr(value, "ctypes", None)
    return int(value if array is None else array.data)


def _next_line(place: int) -> int:
    return -(-place // _LINE) * _LINE
