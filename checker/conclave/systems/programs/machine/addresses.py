"""The built-in ``id`` of a program."""

from typing import Any


class Address(int):
    """The real address. A state has in its place which object that is, since libraries use it as a key."""

    __slots__ = ()

    def __reduce__(self) -> Any:
        return int, (int(self),)


def address_of(obj: object, /) -> int:
    return Address(id(obj))
