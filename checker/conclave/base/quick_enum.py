"""Enumerations for inner loops: looking up a member of an ``Enum`` in a dict is four times slower."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from enum import Enum as QuickEnum
else:

    class QuickEnum:
        """Each uppercase attribute of a subclass becomes a singleton instance with that ``value``."""

        def __init__(self, name, value):
            self.name = name
            self.value = value

        def __init_subclass__(cls):
            for name, value in list(vars(cls).items()):
                if name.isupper():
                    setattr(cls, name, cls(name, value))

        def __reduce__(self):
            return getattr, (type(self), self.name)

        def __repr__(self):
            return f"{type(self).__name__}.{self.name}"


__all__ = ["QuickEnum"]
