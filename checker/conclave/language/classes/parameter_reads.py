"""Records which parameters a model has been seen to read. ``probing.py`` makes it read them.

A ``Param`` with the name of a fault is the model's own if the author's code reads it::

    class Lease(Election):
        drift_rate = Param(0.01)

        @cached_property
        def margin(self):
            return 1000 * self.drift_rate  # or self.parameters["drift_rate"]

Conclave takes values from the same dictionary, and its reads must not count. The author's functions and Conclave's call
each other, so only the call stack tells them apart. ``current_read`` finds the reader there, at whatever depth, and
``Read.is_by_author`` judges it.
"""

import inspect
from collections.abc import Iterator, Mapping
from types import FrameType
from typing import Any, NamedTuple

from conclave.language.classes.bytecode import is_environment_class
from conclave.language.params import Parameter

OWN_PARAMETERS = "__conclave_own_parameters__"
"""Attribute of a model class: the parameters that have the name of a fault, but that the model reads."""
IS_PROBE = "__conclave_is_probe__"
"""Attribute of a model class that exists only to observe its reads."""


def own_parameters(cls: type) -> frozenset[str]:
    return getattr(cls, OWN_PARAMETERS, frozenset())


class Read(NamedTuple):
    """One read of a parameter's value."""

    module: str
    """The name of the module whose code reads it."""
    is_attribute: bool
    """True for ``model.name``, and false for ``model.parameters[name]``."""

    def is_by_author(self, cls: type) -> bool:
        """Conclave looks up all parameters by key, but only its base classes read a fault as an attribute."""
        if self.is_attribute:
            return all(base.__module__ != self.module for base in cls.__mro__ if is_environment_class(base))
        return not self.module.startswith("conclave.")


def current_read() -> Read:
    """Return the read that is under way. The reader is the innermost caller that does not merely fetch the value."""
    is_attribute = False
    frame = inspect.currentframe()
    while frame is not None:
        if frame.f_code is Parameter.__get__.__code__:
            is_attribute = True
        elif _module_of(frame) != __name__:
            return Read(_module_of(frame), is_attribute)
        frame = frame.f_back
    raise AssertionError("a parameter is read without a caller")


class WatchedValues(dict[str, Any]):
    """The ``parameters`` of a probe. They notice if the author's code takes a value from them."""

    def __init__(self, cls: type, values: Mapping[str, Any]) -> None:
        super().__init__(values)
        self._cls = cls

    def __getitem__(self, name: str) -> Any:
        self._note_read(name)
        return super().__getitem__(name)

    def get(self, name: str, default: Any = None) -> Any:
        self._note_read(name)
        return super().get(name, default)

    def __iter__(self) -> Iterator[str]:
        # Without this override, ``dict(values)`` and ``**values`` would bypass ``__getitem__``.
        return super().__iter__()

    def _note_read(self, name: str) -> None:
        if name in own_parameters(self._cls) and current_read().is_by_author(self._cls):
            getattr(self._cls, name).was_read = True


def _module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))
