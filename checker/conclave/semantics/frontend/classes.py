"""What Python's patterns and subscripts make of a class. The back ends share these rules."""

from types import GenericAlias
from typing import Any, Generic, get_origin

from conclave.base.numerals import plural

# The interpreter decides by these bits of ``type.__flags__``, which inheritance and ``register`` set.
_SEQUENCE = 1 << 5
_MAPPING = 1 << 6
_MATCH_SELF = 1 << 22


class InvalidPattern(Exception):
    """Python raises ``TypeError`` if an instance of the class meets this class pattern."""


def is_sequence_class(cls: type) -> bool:
    """Return whether a sequence pattern may match the instances of a class."""
    return bool(cls.__flags__ & _SEQUENCE)


def is_mapping_class(cls: type) -> bool:
    """Return whether a mapping pattern may match the instances of a class."""
    return bool(cls.__flags__ & _MAPPING)


def matches_itself(cls: type) -> bool:
    """Return whether the positional subpattern in ``cls(pattern)`` meets the whole subject, as for ``int``."""
    return bool(cls.__flags__ & _MATCH_SELF) and not hasattr(cls, "__match_args__")


def matched_attributes(cls: Any, positional: int, keywords: tuple[str, ...]) -> tuple[str, ...]:
    """Return the attributes that a class pattern reads, given the number of its positional subpatterns."""
    if not isinstance(cls, type):
        raise InvalidPattern("a pattern of something that is no class")

    names = getattr(cls, "__match_args__", ())
    if type(names) is not tuple and positional:
        raise InvalidPattern(f"a pattern of {cls.__name__}, whose __match_args__ is no tuple")
    most = 1 if matches_itself(cls) else len(names)
    if positional > most:
        raise InvalidPattern(f"{cls.__name__}(...) takes at most {plural(most, 'pattern')} without a name")

    attributes = (*names[:positional], *keywords)
    if len(set(attributes)) < len(attributes):
        raise InvalidPattern(f"{cls.__name__}(...) has two patterns for one field")
    return attributes


def is_type_form(value: Any) -> bool:
    """Return whether an object is a class, or a type such as ``list[int]``, ``int | None`` or a ``NewType``."""
    return isinstance(value, type) or type(value).__module__ == "typing" or get_origin(value) is not None


def without_type_arguments(callee: Any) -> Any:
    """Return the class that ``Box[int]`` calls, and any other callee as it is."""
    origin = get_origin(callee)
    is_generic = isinstance(origin, type) and (type(callee) is GenericAlias or Generic in origin.__mro__)
    return origin if is_generic else callee
